// The metadata of a target's families, and which of it receivers have not been told yet.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "signals/metrics/metric_batch.h"

namespace alloy::prometheus::scrape {

class FamilyCache {
 public:
  // Starts a scrape. Clears the cache if most of it can't be in a response of this size.
  void begin(size_t body_bytes);
  // Each of these setters also makes `family` the current family.
  void set_type(std::string_view family, FamilyType type);
  void set_help(std::string_view family, std::string_view help);
  void set_unit(std::string_view family, std::string_view unit);

  // Returns the index of the current family. A family keeps its index.
  size_t current() const { return position_; }
  // The result is valid until the cache is next changed.
  FamilyMetadata metadata(size_t place) const;
  // Tells whether a series with this name belongs to the family.
  bool has_series(size_t place, std::string_view name) const;
  // Returns the index of the known family that a series with this name belongs to.
  std::optional<size_t> find_of_series(std::string_view name);

  bool is_told(size_t place) const { return families_[place].told == families_[place].version; }
  // Marks the current metadata for sending. mark_told() confirms that it was sent.
  void tell(size_t place) { families_[place].telling = families_[place].version; }
  // Tells whether a family has got another type since begin().
  bool has_new_type() const { return has_new_type_; }
  void mark_told();
  void mark_untold();
  void clear() { *this = {}; }

  size_t size() const { return families_.size(); }
  size_t bytes() const;

 private:
  struct Family {
    std::string name;
    FamilyType type = FamilyType::unknown;
    std::string help;
    std::string unit;
    uint32_t version = 1;  // Rises with each change of the metadata.
    uint32_t telling = 0;  // `telling` and `told` each hold a `version`, or 0.
    uint32_t told = 0;
  };
  // Returns the index of the family with this name, or size() if there is none.
  size_t place_of(std::string_view name) const;
  Family& find_or_add(std::string_view name);

  std::vector<Family> families_;  // The families in the order of their first appearance.
  std::map<std::string, size_t, std::less<>> places_;  // Indexes all but the first few families.
  size_t position_ = 0;  // The position of the current family. The next one usually follows it.
  bool has_new_type_ = false;
  // Series of one name follow each other, so find_of_series() remembers its last answer.
  std::string last_sought_;
  std::optional<size_t> last_found_;
};

}  // namespace alloy::prometheus::scrape
