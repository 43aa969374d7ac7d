#include "components/loki/source/docker/follower_check.h"

#include <algorithm>

namespace alloy::loki::source_docker {
namespace {

constexpr double slices_per_file = 16;
constexpr int slivers_per_file = 256;
constexpr double sliver_bytes_min = 4096;
constexpr double bytes_per_nanosecond_max = 0.5;  // Docker never writes a log faster.
constexpr Duration jitter_max = 50ms;
constexpr Duration silence_max = 1s;
// The engine decodes only the records that are asked for, so the cost follows the reader's lag.
constexpr size_t record_counts[] = {16, 256, 4096, 65536, FollowerCheck::all_records};
constexpr size_t answer_bytes_max = 8 << 20;
constexpr Duration request_timeout = 30s;
constexpr int rest_per_failed_time = 10;  // Limits the share of time that hanging probes take.

}  // namespace

Task<Result<std::vector<int64_t>>> fetch_times(DockerEngine* engine, std::string path,
                                               LogStream::Form form, LatestRun run,
                                               StopToken stop) {
  CO_TRY(std::string url, co_await engine->url_of(std::move(path), stop));
  std::vector<int64_t> times;
  LogStream log(form);
  log.set_latest_run(run);
  log.observe([&times](int64_t time_ns, size_t) {
    if (times.empty() || time_ns > times.back()) times.push_back(time_ns);
  });
  int status = 0;
  size_t size = 0;
  net::Request request{.url = std::move(url), .timeout = request_timeout, .body_size_max = 0};
  request.on_head = [&status](const net::Response& head) {
    status = head.status;
    return Result<>();
  };
  request.on_body = [&](std::string_view bytes) -> Result<> {
    std::vector<LogLine> lines;
    TRY(log.feed(bytes, lines));
    log.flush(SteadyTime::max(), lines);
    size += bytes.size();
    return size < answer_bytes_max ? Result<>() : fail("the answer is long enough");
  };
  (void)co_await engine->client()->fetch(std::move(request), std::move(stop));
  if (status == 200) co_return times;
  // With 409, the container is being removed.
  co_return fail("the engine didn't send the log",
                 status == 404 || status == 409 ? ErrorKind::not_found : ErrorKind::failed);
}

// A time gap hints at lost lines if it is long for this log, or the reader didn't wait that long.
void FollowerCheck::note_record(int64_t time_ns, size_t bytes) {
  if (latest_ns_ == 0) latest_ns_ = slice_began_ns_ = std::max<int64_t>(time_ns, 0);
  if (time_ns > latest_ns_) {
    const Duration pause(time_ns - latest_ns_);
    const Duration unseen = pause - std::exchange(waited_, {});
    const Duration probed = std::exchange(probed_, probed_ - std::min(probed_, pause));
    const Duration slice =
        std::max(last_slice_.value_or(0s), Duration(latest_ns_ - slice_began_ns_));
    const bool fits_file =
        static_cast<double>(pause.count()) * bytes_per_nanosecond_max >= file_bytes_;
    if (time_ns > backlog_ns_ && fits_file &&
        (pause > slice || unseen - probed > jitter_max || interrupts_burst(pause)))
      suspects_.push_back({latest_ns_, time_ns, last_slice_ && unseen / 4 > slice});
    latest_ns_ = time_ns;
    sliver_.time += std::min(pause, sliver_.longest_pause);
    sliver_.longest_pause = std::max(pause, sliver_.longest_pause);
  }
  awaited_ns_ = 0;
  sliver_.bytes += static_cast<double>(bytes);
  if (sliver_.bytes >= std::max(file_bytes_ / slivers_per_file, sliver_bytes_min))
    last_sliver_ = std::exchange(sliver_, {}).time;
  slice_bytes_ += static_cast<double>(bytes);
  if (slice_bytes_ * slices_per_file < file_bytes_) return;
  last_slice_ = Duration(latest_ns_ - std::exchange(slice_began_ns_, latest_ns_));
  slice_bytes_ = 0;
  interruption_ = {};
  checks_silence_ = true;
}

// Early in a burst, the measured log rate is too low. So a pause also counts if a quarter of a file
// could be written during it at the latest rate. Similar pauses cost one probe per time slice.
bool FollowerCheck::interrupts_burst(Duration pause) {
  if (!last_sliver_ || pause / 2 <= interruption_) return false;
  const double slivers = std::min<double>(slivers_per_file, file_bytes_ / sliver_bytes_min);
  if (pause / (slivers / 4) <= std::max(*last_sliver_, sliver_.time)) return false;
  interruption_ = pause;
  return true;
}

bool FollowerCheck::is_real(const Pause& pause) const {
  const auto to = std::ranges::upper_bound(real_times_, pause.from_ns);
  return to != real_times_.begin() && to != real_times_.end() && *to == pause.to_ns;
}

Task<Result<std::vector<int64_t>>> FollowerCheck::probe(size_t records, int64_t since_ns,
                                                        StopToken stop) {
  const SteadyTime began = clock_.steady();
  auto times = co_await fetch_(records, since_ns, std::move(stop));
  const Duration taken = clock_.steady() - began;
  probed_ += taken;
  if (!times) retry_at_ = clock_.steady() + rest_per_failed_time * taken;
  is_removed_ = !times && times.error().kind() == ErrorKind::not_found;
  co_return times;
}

// A response with a gap is only abandoned if Docker still has the records before the gap's end.
Task<FollowerCheck::Verdict> FollowerCheck::judge_pause(Pause pause, StopToken stop) {
  if (is_real(pause)) co_return Verdict::whole;
  for (const size_t records : record_counts) {
    if (is_removed_ || pause.to_ns <= oldest_ns_ || clock_.steady() < retry_at_) break;
    // If a request has a start time, the engine may leave out its archived files.
    const bool is_all = records == all_records;
    auto times = co_await probe(records, is_all ? 0 : pause.from_ns, stop);
    if (!times) break;
    if (times->empty()) continue;
    real_times_ = *std::move(times);
    if (is_real(pause)) {
      has_lost_ = false;
      co_return Verdict::whole;
    }
    if (is_all) oldest_ns_ = real_times_.front();
    const bool is_cut = !is_all && real_times_.back() <= pause.from_ns;
    if (!is_cut && real_times_.front() < pause.to_ns) co_return Verdict::ask_again;
  }
  if (is_removed_) co_return pause.is_likely_file ? Verdict::lost : Verdict::whole;
  // At a stop, the read position must not skip lines that the next start can still fetch.
  co_return stop.stop_requested() ? Verdict::ask_again : Verdict::unknown;
}

Task<FollowerCheck::Verdict> FollowerCheck::judge(StopToken stop) {
  Verdict verdict = Verdict::whole;
  for (const Pause& pause : std::exchange(suspects_, {})) {
    const Verdict found = co_await judge_pause(pause, stop);
    if (found == Verdict::ask_again) co_return found;
    if (found != Verdict::whole && !std::exchange(has_lost_, true)) verdict = found;
  }
  if (!real_times_.empty() && real_times_.back() <= latest_ns_)
    real_times_ = std::vector<int64_t>();
  co_return verdict;
}

SteadyTime FollowerCheck::deadline(SteadyTime now) const {
  return checks_silence_ && latest_ns_ > 0 ? now + silence_max : SteadyTime::max();
}

Task<bool> FollowerCheck::is_stuck(StopToken stop) {
  const auto times = co_await probe(1, latest_ns_, std::move(stop));
  checks_silence_ = times && !times->empty() && times->back() > std::max(latest_ns_, backlog_ns_);
  co_return checks_silence_&& std::exchange(awaited_ns_, times->back()) != 0;
}

}  // namespace alloy::loki::source_docker
