#include "text/patterns/match_pace.h"

#include <algorithm>

#include "base/duration.h"
#include "base/reached_limits.h"
#include "base/system/thread_time.h"
#include "base/text.h"

namespace alloy {
namespace {

// Matching a shorter text can't take long, so it isn't timed.
constexpr size_t paced_bytes_min = 4096;
constexpr size_t lookahead_bytes_min = 256;
constexpr Duration time_per_series = 10ms;
// On a slow machine, a short match and the look at the CPU time take a few microseconds.
constexpr Duration time_per_match = std::chrono::microseconds(20);
constexpr Duration time_per_byte = std::chrono::microseconds(1);

// The clock on the wall is cheap to read, but a busy machine must not change any result. So a
// series has to be too slow by the thread's CPU time as well.
struct Series {
  enum class Phase : unsigned char { by_wall, by_cpu, too_slow };

  Phase phase = Phase::by_wall;
  Duration time_left = time_per_series;

  Duration now() const {
    return phase == Phase::by_cpu ? cpu_time_of_thread()
                                  : std::chrono::steady_clock::now().time_since_epoch();
  }
  void note_match(Duration time, size_t bytes) {
    time_left += time_per_match + time_per_byte * static_cast<int64_t>(bytes) - time;
    if (time_left < 0s)
      *this = {.phase = phase == Phase::by_wall ? Phase::by_cpu : Phase::too_slow};
  }
};

}  // namespace

bool find_next_match(const RE2& pattern, std::string_view text, size_t start,
                     std::span<re2::StringPiece> groups) {
  const auto search_within = [&](size_t bytes) {
    return pattern.Match({text.data(), text.size()}, start, start + bytes, RE2::UNANCHORED,
                         groups.data(), static_cast<int>(groups.size()));
  };
  const auto progress = [&] { return static_cast<size_t>(groups[0].end() - text.data()) - start; };
  const size_t rest = text.size() - start;
  if (text.size() < paced_bytes_min) return search_within(rest);
  static thread_local constinit Series series;
  if (start == 0) {
    series = {};
    return search_within(rest);
  }
  if (series.phase == Series::Phase::too_slow) {
    for (size_t ahead = lookahead_bytes_min; 2 * ahead < rest; ahead *= 2)
      if (search_within(2 * ahead) && progress() <= ahead) return true;
    return search_within(rest);
  }
  const Duration before = series.now();
  if (!search_within(rest)) return false;
  series.note_match(series.now() - before, progress());
  if (series.phase == Series::Phase::too_slow) {
    ReachedLimits::note(ReachedLimits::Kind::short_lookahead,
                        "finding all matches in a text takes too long, so a match inside a longer "
                        "one may win in the rest of it",
                        {{"regex", abridged(pattern.pattern())}, {"text_bytes", text.size()}});
  }
  return true;
}

}  // namespace alloy
