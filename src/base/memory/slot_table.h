// Keeps an entry for each slot of a series that a component has met.
//
// Slots are numbered across the whole program. In a plain array, each component would pay for the
// series of all others, and twice that while the array grows.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

namespace alloy {

// A new entry is `Entry{}`. The table isn't thread-safe.
template <class Entry>
class SlotTable {
 public:
  Entry& operator[](uint32_t slot) {
    Entry* entry = find(slot);
    return entry != nullptr ? *entry : add_page(slot);
  }
  // For a slot that hasn't been used, this returns null, or `Entry{}` if a neighbour has been.
  Entry* find(uint32_t slot) const {
    const size_t number = slot / page_entries;
    Page* page = number < pages_.size() ? pages_[number].get() : nullptr;
    return page != nullptr ? &(*page)[slot % page_entries] : nullptr;
  }
  // Calls `is_needed` for each entry, which it may change. Frees the pages without a needed one.
  void sweep(const auto& is_needed) {
    for (std::unique_ptr<Page>& page : pages_) {
      if (page == nullptr) continue;
      bool is_used = false;
      for (Entry& entry : *page) is_used = is_needed(entry) || is_used;
      if (!is_used) page.reset();
    }
  }
  void clear() { pages_ = Pages(); }

 private:
  static constexpr size_t page_entries = 256;
  using Page = std::array<Entry, page_entries>;
  using Pages = std::vector<std::unique_ptr<Page>>;

  [[gnu::noinline]] Entry& add_page(uint32_t slot) {
    const size_t number = slot / page_entries;
    if (number >= pages_.size()) pages_.resize(number + 1);
    pages_[number] = std::make_unique<Page>();
    return *find(slot);
  }

  Pages pages_;
};

}  // namespace alloy
