// Label sets as text: borrowed, immutable and shared, or under construction.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace alloy {

// A label with borrowed text.
struct Label {
  std::string_view name;
  std::string_view value;

  friend bool operator==(const Label&, const Label&) = default;
};

inline constexpr std::string_view metric_name_label = "__name__";

// An immutable label set, sorted by name, without empty values' special meaning: what was put in
// stays. Copies share its memory.
class LabelSet {
 public:
  LabelSet() = default;
  // Sorts the labels. Of several with one name, the last one stays.
  explicit LabelSet(std::vector<Label> labels);
  // Creates a set from labels that are sorted by name, without duplicates.
  static LabelSet from_sorted(std::span<const Label> labels);
  // Like from_sorted(), but shares the text of the labels that this set has too.
  LabelSet changed_to(std::span<const Label> labels) const;

  size_t size() const { return data_ ? header().count : 0; }
  bool empty() const { return size() == 0; }
  Label operator[](size_t index) const;
  // Returns the label's value, or an empty text if there is no such label.
  std::string_view get(std::string_view name) const;
  // Returns the index of the label, or size().
  size_t find(std::string_view name) const;
  bool has(std::string_view name) const { return find(name) != size(); }
  std::vector<Label> labels() const;

  // Returns XXH64 (seed 0) over name 0xff value 0xff of each label. The cluster distributes targets
  // by this hash.
  uint64_t hash() const;
  // Formats the labels as {a="1", b="2"}, sorted by name, for diagnostics and debug output.
  std::string describe() const;

  friend bool operator==(const LabelSet& left, const LabelSet& right);

 private:
  // In one allocation: the header, the ends of names and values in the text, the text.
  struct Header {
    uint32_t count : 31;
    uint32_t is_overlay : 1;  // If set, the header is the start of an Overlay.
  };
  struct Overlay;
  struct Ends {
    uint32_t name;
    uint32_t value;
  };
  const Header& header() const { return *reinterpret_cast<const Header*>(data_.get()); }
  const Overlay* overlay() const;
  Label own_label(size_t index) const;
  const Ends* ends() const { return reinterpret_cast<const Ends*>(data_.get() + sizeof(Header)); }
  const char* text() const { return reinterpret_cast<const char*>(ends() + size()); }

  std::shared_ptr<const std::byte[]> data_;
};

// Formats the labels as {a="1", b="2"}, in the given order.
std::string describe(std::span<const Label> labels);
// Like describe(), but cuts long texts and long lists, for messages about untrusted input.
std::string describe_briefly(std::span<const Label> labels);

// A label set under construction: sorted by name, small, and free of allocations in a loop that
// reuses it. Text given to it must outlive the use unless it went through keep().
class LabelBuilder {
 public:
  LabelBuilder() = default;
  LabelBuilder(const LabelBuilder&) = delete;
  LabelBuilder& operator=(const LabelBuilder&) = delete;

  // Starts over. Labels that are not sorted are sorted; repeated names keep the last value.
  void reset(std::span<const Label> labels = {});

  std::span<const Label> labels() const { return labels_; }
  // Returns the label's value, or an empty text if there is no such label.
  std::string_view get(std::string_view name) const;
  bool has(std::string_view name) const;
  // Adds or replaces the label; an empty value removes it.
  void set(std::string_view name, std::string_view value);
  // Adds or replaces the label, also with an empty value.
  void put(std::string_view name, std::string_view value);
  void erase(std::string_view name);
  template <class Predicate>
  void erase_if(Predicate predicate) {
    std::erase_if(labels_, predicate);
  }
  // Copies text into memory that lives until the next reset().
  std::string_view keep(std::string_view text);

  LabelSet build() const { return LabelSet::from_sorted(labels_); }

 private:
  std::vector<Label>::iterator lower_bound(std::string_view name);

  std::vector<Label> labels_;
  std::vector<std::unique_ptr<char[]>> blocks_;  // All blocks but the last are full.
  size_t block_used_ = 0;
  size_t block_size_ = 0;
};

}  // namespace alloy
