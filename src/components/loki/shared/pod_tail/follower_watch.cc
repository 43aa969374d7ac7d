#include "components/loki/shared/pod_tail/follower_watch.h"

#include <algorithm>

#include "components/shared/kubernetes/times.h"
#include "services/stop_either.h"

namespace alloy::loki {
namespace {

constexpr Duration silence_timeout_min = 1s;
constexpr Duration silence_timeout_max = 10min;
constexpr double silence_timeout_growth = 4;
constexpr double silence_timeout_jitter = 0.2;
// If each rotation stalls the response, the timeout resets to a multiple of the log's usual pause.
constexpr Duration usual_timeout_min = 6s;
constexpr int usual_pauses = 3;
constexpr int usual_weight = 16;
// A line may arrive this much later than the probe that has seen it.
constexpr Duration line_delay_max = 250ms;
constexpr Duration probe_timeout = 10s;

}  // namespace

Task<std::optional<int64_t>> fetch_line_time(kubernetes::ApiClient* client, std::string log_path,
                                             FileLine line, StopToken stop) {
  if (line == FileLine::last) log_path += "&tailLines=1";
  const auto text = co_await client->get(log_path + "&limitBytes=64&timestamps=true", probe_timeout,
                                         std::move(stop));
  if (!text) co_return std::nullopt;
  if (text->empty()) co_return no_line_ns;
  co_return kubernetes::parse_time(text->substr(0, text->find(' ')));
}

Task<> FollowerWatch::run(StopToken stop) {
  for (SteadyTime probed_at = began_; !stop.stop_requested() && !stuck_.stop_requested();) {
    const SteadyTime now = clock_.steady();
    const Duration left = std::max(waits_since_.value_or(now), probed_at) + silence_timeout_ - now;
    if (left > 0s) {
      const EitherStop pausing(stop, bytes_ == 0 ? first_bytes_.get_token() : StopToken());
      co_await clock_.sleep(server_.misses_rotation() ? std::min(left, usual_timeout_min) : left,
                            pausing.token());
      continue;
    }
    silence_timeout_ = jittered(grown_pause(silence_timeout_, silence_timeout_min,
                                            silence_timeout_max, silence_timeout_growth),
                                silence_timeout_jitter);
    if (co_await is_stuck(stop)) stuck_.request_stop();
    probed_at = clock_.steady();
  }
}

// The later parts of a long line have timestamps that the response omits, so a later timestamp
// alone proves nothing. The file must grow while the response is silent, or begin after our
// position.
Task<bool> FollowerWatch::is_stuck(StopToken stop) {
  const uint64_t bytes = bytes_;
  const SteadyTime asked = clock_.steady();
  const auto is_read = [this](int64_t time_ns) { return time_ns <= reader_.position().last_ns; };
  const auto last_ns = co_await server_.time_of(FileLine::last, stop);
  if (!last_ns) co_return false;
  const bool is_empty = bytes_ == 0 && last_ns == no_line_ns;
  if (is_empty) server_.on_empty();
  const bool has_grown = probed_ns_ && probed_ns_ != last_ns && last_ns != no_line_ns;
  if (bytes == bytes_) probed_ns_ = last_ns;
  if (is_empty || is_read(*last_ns)) {
    has_caught_up_ = true;
    co_return false;
  }
  bool is_rotated = false;
  if (bytes > 0 && (!has_caught_up_ || server_.misses_rotation())) {
    auto first_ns = last_ns;
    if (last_ns != no_line_ns) first_ns = co_await server_.time_of(FileLine::first, stop);
    has_caught_up_ |= first_ns && is_read(*first_ns);
    is_rotated = first_ns && !is_read(*first_ns) && !is_within_line_;
  }
  if (!has_grown && !is_rotated) co_return false;
  co_await clock_.sleep(line_delay_max + (clock_.steady() - asked), stop);
  has_caught_up_ |= is_read(*last_ns);
  if (bytes != bytes_ || stop.stop_requested()) co_return false;
  // The file was the current one when it was opened, and when its last line was written.
  const Duration age =
      std::max<Duration>(clock_.wall() - WallTime(Duration(reader_.position().last_ns)),
                         clock_.steady() - waits_since_.value_or(asked));
  if (is_rotated) next_file_until_ = std::max(began_, clock_.steady() - age) + file_life_min;
  co_return true;
}

void FollowerWatch::begin_wait(size_t open_bytes) {
  waits_since_ = clock_.steady();
  is_within_line_ = open_bytes > 0 || reader_.position().open_bytes > 0;
}

void FollowerWatch::end_wait(size_t new_bytes) {
  const Duration wait = clock_.steady() - *std::exchange(waits_since_, std::nullopt);
  waited_ += wait;
  if (new_bytes == 0) return;
  bytes_ += new_bytes;
  probed_ns_.reset();
  if (first_bytes_.request_stop()) silence_timeout_ = silence_timeout_min;
  if (server_.misses_rotation() && has_caught_up_)
    silence_timeout_ +=
        (std::max(usual_pauses * wait, usual_timeout_min) - silence_timeout_) / usual_weight;
}

// A skipped file shows as a gap between two timestamps. The gap is harmless if the reader was up to
// date and connected throughout it: the container was just silent.
std::optional<int64_t> FollowerWatch::find_suspect(std::span<const PodLogLine> lines) {
  std::optional<int64_t> suspect_ns;
  latest_ns_ = std::max(latest_ns_, reader_.first_ns().value_or(0));
  if (!has_caught_up_) waited_ = {};
  for (const PodLogLine& line : lines) {
    if (line.timestamp_ns > reader_.position().last_ns) continue;  // Skip an untimed line.
    const int64_t former_ns = std::exchange(latest_ns_, std::max(latest_ns_, line.timestamp_ns));
    const Duration unseen = Duration(latest_ns_ - former_ns) - std::exchange(waited_, {});
    if (!suspect_ns && unseen >= file_life_min) suspect_ns = latest_ns_;
  }
  return clock_.steady() < next_check_ ? std::nullopt : suspect_ns;
}

Task<bool> FollowerWatch::has_skipped_file(int64_t suspect_ns, StopToken stop) {
  const auto first_ns = co_await server_.time_of(FileLine::first, std::move(stop));
  if (first_ns) failed_checks_.reset();
  next_check_ = clock_.steady() + (first_ns ? file_life_min : failed_checks_.next());
  co_return first_ns >= suspect_ns;
}

}  // namespace alloy::loki
