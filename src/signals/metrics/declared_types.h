// The metric types from the TYPE lines of one scrape. Few receivers need them, and only for new
// series, so adding a type is nearly free and the first lookup does the work.
#pragma once

#include <string_view>
#include <vector>

#include "signals/metrics/metric_batch.h"

namespace alloy {

// Tells whether a series with this name belongs to the family.
bool is_of_family(std::string_view name, std::string_view family, FamilyType type);

class DeclaredTypes {
 public:
  struct Family {
    std::string_view name;  // The text belongs to the caller of add().
    FamilyType type;
  };

  void add(std::string_view family, FamilyType type) {
    families_.push_back({family, type});
    is_sorted_ = false;
  }
  void clear() { families_.clear(); }
  std::span<const Family> families() const { return families_; }

  // Sorts the families. Until the next change, several threads may then look up types at once.
  void sort();
  // Returns the type of the family that a series with this name belongs to.
  FamilyType type_of(std::string_view name);

 private:
  std::vector<Family> families_;
  bool is_sorted_ = true;
};

}  // namespace alloy
