// Limits the size of the series that senders can add to a component's metrics page. A histogram
// repeats its labels on each line, so a series is charged for all its lines before it is created.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/memory/memory_share.h"
#include "base/metrics.h"

namespace alloy {

// This class isn't thread-safe.
class PageRoom {
 public:
  static constexpr size_t all_series_bytes_max = size_t{256} << 20;
  // Series with longer lines get a sixteenth of the room, so a few of them can't shut out the rest.
  static constexpr size_t usual_line_bytes_max = 4 << 10;

  struct Share {
    size_t bytes = 0;
    bool is_long = false;
  };
  static Share share_of(std::string_view name, const MetricLabels& labels, size_t lines) {
    constexpr size_t part_bytes = 32;
    size_t bytes = part_bytes + name.size();
    for (const auto& [label, value] : labels) bytes += part_bytes + label.size() + value.size();
    return {.bytes = bytes * lines, .is_long = bytes > usual_line_bytes_max};
  }

  // If the program scrapes the page itself, it also needs memory for the body and the series.
  enum class Reader : unsigned char { other_program, this_program };

  // `memory` is null where there is no budget. A scrape needs a few times the size of its page.
  explicit PageRoom(MemoryBudget* memory, size_t bytes_max = all_series_bytes_max,
                    Reader reader = Reader::other_program)
      : memory_(memory),
        bytes_max_(bytes_of_share(memory, {.parts = 4, .bytes_max = bytes_max})),
        copies_in_a_scrape_(reader == Reader::this_program ? 5 : 2) {}

  [[nodiscard]] bool take(Share share) {
    size_t& taken = share.is_long ? long_bytes_ : usual_bytes_;
    if (taken + share.bytes > (share.is_long ? bytes_max_ / 16 : bytes_max_)) return false;
    if (is_memory_short()) return false;
    taken += share.bytes;
    return true;
  }
  void give_back(Share share) { (share.is_long ? long_bytes_ : usual_bytes_) -= share.bytes; }

 private:
  // A series can take several times the memory of its lines, as for a summary. So a large page also
  // stops growing when the program has little memory left. Series stay in memory, so growth must
  // stop well before the level at which reading pauses, or reading would never resume. It must also
  // leave room to serve and scrape the page, or all series would be lost.
  bool is_memory_short() const {
    const size_t bytes = usual_bytes_ + long_bytes_;
    return memory_ != nullptr && bytes > memory_->limit() / 20 &&
           (memory_->is_at_least(MemoryLevel::tight) ||
            memory_->room() / copies_in_a_scrape_ < bytes);
  }

  MemoryBudget* memory_;
  size_t bytes_max_;
  size_t copies_in_a_scrape_;
  size_t usual_bytes_ = 0;
  size_t long_bytes_ = 0;
};

}  // namespace alloy
