#include "components/prometheus/budget/moved_series.h"

#include <algorithm>

#include "components/prometheus/budget/ledger.h"
#include "components/prometheus/budget/place_notes.h"

namespace alloy::prometheus::budget {
namespace {

constexpr uint64_t seconds_mask = 511;

}  // namespace

MovedSeries::Index MovedSeries::read(std::span<const std::string> rows, int64_t since_ms) {
  Index index{since_ms};
  for (const std::string& row : rows) {
    std::vector<Note> notes;
    read_notes(row, notes);
    for (const Note& note : notes) {
      Ledger::for_each_place(note.places, [&](uint64_t hash, Duration idle) {
        const int64_t after_ms = note.time_ms - idle / 1ms - since_ms;
        if (after_ms < 0) return;
        const uint64_t seconds =
            std::min(static_cast<uint64_t>(after_ms + 999) / 1000, seconds_mask);
        index.places.push_back((hash & ~seconds_mask) | seconds);
      });
    }
  }
  index.places.shrink_to_fit();
  std::ranges::sort(index.places);
  return index;
}

void MovedSeries::forget_before(int64_t time_ms) {
  forgotten_ms_ = time_ms;
  std::erase_if(ended_ms_, [&](const auto& pair) { return pair.second < time_ms; });
}

bool MovedSeries::end(uint64_t hash, Target target, int64_t now_ms) {
  const auto next = std::ranges::upper_bound(index_.places, hash | seconds_mask);
  if (next == index_.places.begin() || (next[-1] ^ hash) > seconds_mask) return false;
  const int64_t passed_ms = index_.since_ms + static_cast<int64_t>(next[-1] & seconds_mask) * 1000;
  if (passed_ms < forgotten_ms_) return false;
  int64_t& ended_ms = ended_ms_[hash];
  // The target's previous node may not have reported its last scrapes.
  if (target == Target::known && passed_ms <= ended_ms) return false;
  ended_ms = now_ms;
  return true;
}

}  // namespace alloy::prometheus::budget
