// A list whose elements are found by their hashes. It suits tables of streams, which are filled and
// emptied many times per second if a label differs in each line: it keeps its memory, and its index
// is at most half full, so that the search for a new element ends soon.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace alloy::loki {

template <class Element>
class HashedList {
 public:
  // Returns the element with this hash that `is_wanted`, or null. It is valid until the next add().
  Element* find(uint64_t hash, auto is_wanted) {
    const uint32_t tag = tag_of(hash);
    for (size_t at = home(tag); slots_[at].number != 0; at = next(at)) {
      Element& element = elements_[slots_[at].number - 1];
      if (slots_[at].tag == tag && is_wanted(element)) return &element;
    }
    return nullptr;
  }
  Element& add(uint64_t hash, Element element) {
    if (2 * size() >= slots_.size()) grow();
    elements_.push_back(std::move(element));
    place({tag_of(hash), static_cast<uint32_t>(size())});
    return elements_.back();
  }
  // The time that this takes follows the number of elements, not the most that there ever were.
  void clear() {
    if (slots_.size() > slots_min + 16 * size()) {
      *this = {};
    } else {
      elements_.clear();
      std::ranges::fill(slots_, Slot());
    }
  }
  size_t size() const { return elements_.size(); }

 private:
  static constexpr size_t slots_min = 16;
  struct Slot {
    uint32_t tag = 0;
    uint32_t number = 0;  // The element's index plus one, or 0 in a free slot.
  };

  // Mixes all bits of the hash into the tag, so plain numbers can serve as hashes.
  static uint32_t tag_of(uint64_t hash) {
    return static_cast<uint32_t>(hash * 0x9e3779b97f4a7c15 >> 32);
  }
  size_t home(uint32_t tag) const { return uint64_t{tag} * slots_.size() >> 32; }
  size_t next(size_t at) const { return (at + 1) & (slots_.size() - 1); }
  void place(Slot slot) {
    size_t at = home(slot.tag);
    while (slots_[at].number != 0) at = next(at);
    slots_[at] = slot;
  }
  void grow() {
    for (const Slot slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size())))
      if (slot.number != 0) place(slot);
  }

  std::vector<Element> elements_;
  std::vector<Slot> slots_ = std::vector<Slot>(slots_min);  // The size is a power of two.
};

}  // namespace alloy::loki
