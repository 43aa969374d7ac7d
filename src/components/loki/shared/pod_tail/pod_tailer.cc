#include "components/loki/shared/pod_tail/pod_tailer.h"

#include <charconv>

#include <fmt/format.h>

#include "base/backoff.h"
#include "components/loki/shared/pod_tail/pod_state.h"
#include "components/shared/kubernetes/api/informer.h"
#include "components/shared/kubernetes/times.h"
#include "net/url.h"
#include "signals/log_batch_builder.h"

namespace alloy::loki {
namespace {

// A connection is renewed from time to time: some servers fall silent on old ones.
constexpr Duration connection_lifetime = 1h;
constexpr Duration pod_timeout = 30s;
constexpr Duration backoff_min = 10ms;
constexpr Duration backoff_max = 45s;
constexpr double backoff_jitter = 0.3;
// The pause is shorter for a container that is about to run: its log may be rotated soon after.
constexpr Duration start_pause_max = 1500ms;
// The kubelet restarts a container at once after its first crash, and may remove that log a second
// later. So a new container is asked for more often, for a while.
constexpr Duration first_run_pause_max = 300ms;
constexpr Duration first_run_wait = 30s;
// A container that is new to us is read from its previous run on, if that has ended so recently.
constexpr Duration crash_age_max = 60s;
// One that ends earlier, without a line, is repeated ever more seldom.
constexpr Duration connection_lasts = 10s;
// A stream is checked this often for lines that have stopped arriving.
constexpr Duration silence_interval = 1s;
// While so much waits for the receivers, no more is read.
constexpr size_t waiting_bytes_max = size_t{256} << 10;
constexpr int64_t nanoseconds_a_microsecond = 1000;
constexpr std::string_view exact_prefix = "cursor-exact-";

std::optional<PodLogPosition> find_position(const PositionsFile& positions,
                                            const PositionKey& key) {
  PositionKey found = key;
  auto text = positions.get(key);
  if (!text) {
    // The same container under other labels.
    for (auto& [other, value] : positions.all_of(key.path)) {
      if (text && value.size() <= text->size() && value <= *text) continue;
      found = other;
      text = value;
    }
  }
  if (!text) return std::nullopt;
  int64_t microseconds = 0;
  std::from_chars(text->data(), text->data() + text->size(), microseconds);
  if (microseconds == 0) return std::nullopt;
  // The exact one, unless another program has gone on since.
  if (const auto exact = positions.get(PodTailer::exact_key(found)))
    if (const auto position = parse_exact_position(*exact))
      if (position->last_ns / nanoseconds_a_microsecond == microseconds) return position;
  return PodLogPosition{.last_ns = microseconds * nanoseconds_a_microsecond, .lines_at_last = 0};
}

// Tells whether the API server is out of reach (0) or refuses us. Other answers are about one
// container, which may not have started yet, or about its node.
bool concerns_all_logs(int status) {
  constexpr int statuses[] = {0, 401, 403, 429, 502, 503, 504};
  return std::ranges::find(statuses, status) != std::end(statuses);
}

}  // namespace

// The bytes that come, from the client's strand to the tailer's.
class PodTailer::Stream {
 public:
  Result<> take_head(const net::Response& response) {
    const std::lock_guard lock(mutex_);
    status_ = response.status;
    status_line_ = response.status_line;
    return {};
  }
  Result<> take(std::string_view piece) {
    const std::lock_guard lock(mutex_);
    waiting_ += piece;
    if (waiting_.size() > waiting_bytes_max) throttle_->close();
    progress_.notify();
    return {};
  }
  // `is_complete`: the server said that this was all.
  void end(Result<> result, bool is_complete) {
    const std::lock_guard lock(mutex_);
    is_complete_ = is_complete && status_ == 200;
    if (result && status_ != 200)
      result = std::unexpected(kubernetes::status_error(status_, status_line_, waiting_));
    if (status_ != 200) waiting_.clear();
    result_ = std::move(result);
    progress_.notify();
  }

  // On the tailer's strand. What has come since the last time; whether that is the end.
  bool swap(std::string& bytes) {
    bool is_over = false;
    {
      const std::lock_guard lock(mutex_);
      if (status_ == 200) bytes.append(std::exchange(waiting_, {}));
      is_over = result_.has_value();
    }
    throttle_->open();
    return is_over;
  }
  Result<> result() const {
    const std::lock_guard lock(mutex_);
    return *result_;
  }
  bool is_complete() const {
    const std::lock_guard lock(mutex_);
    return is_complete_;
  }
  int status() const {
    const std::lock_guard lock(mutex_);
    return status_;
  }
  bool has_begun() const { return status() == 200; }
  Event& progress() { return progress_; }
  const std::shared_ptr<net::Throttle>& throttle() const { return throttle_; }

 private:
  const std::shared_ptr<net::Throttle> throttle_ = std::make_shared<net::Throttle>();
  Event progress_;
  mutable std::mutex mutex_;  // Guards everything below.
  int status_ = 0;
  std::string status_line_;
  std::string waiting_;
  std::optional<Result<>> result_;
  bool is_complete_ = false;
};

// Entries and the memory that they lie in.
struct PodTailer::Batch {
  std::string text;
  LogBatchBuilder builder;
};

PodTailer::PodTailer(const PodTailEnvironment& environment, PodTailSettings settings,
                     PodTarget target)
    : environment_(environment),
      settings_(std::move(settings)),
      target_(std::move(target)),
      key_(target_.position_key()),
      labels_(environment.store.intern(target_.labels.labels())),
      began_(environment.clock.steady()),
      logger_(environment.logger.with({{"target", target_.id()}})),
      position_(find_position(*environment.positions, key_)) {
  // The log may stay silent until the labels change again.
  if (position_) save(*position_);
}

PositionKey PodTailer::exact_key(const PositionKey& key) {
  return {std::string(exact_prefix) + key.path, key.labels};
}

bool PodTailer::is_exact(const PositionKey& key) {
  // The path of any other position begins with "cursor-" too.
  return key.path.starts_with(exact_prefix) &&
         key.path.substr(exact_prefix.size()).starts_with("cursor-");
}

PodTailer::Status PodTailer::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

std::optional<uint64_t> PodTailer::load() {
  const std::lock_guard lock(mutex_);
  return volume_.load(environment_.clock.wall());
}

void PodTailer::report(WallTime when, std::string error) {
  const std::lock_guard lock(mutex_);
  status_ = {.last_error = std::move(error), .last_entry = when};
}

Task<> PodTailer::run(StopToken stop) {
  logger_.info("tailer running");
  Backoff backoff(backoff_min, backoff_max);
  // The container may have crashed already. Once its next run has moved the position, it is too
  // late to ask for that log.
  co_await look_up_name(stop);
  const int64_t recent_ns = (environment_.clock.wall() - crash_age_max).time_since_epoch().count();
  if (!position_ && runs_ && runs_->previous_ended_ns.value_or(0) < recent_ns) restarts_ = 0;
  Name name = Name::ours;
  while (!stop.stop_requested() && name != Name::taken) {
    if (name == Name::ours && restarts_ > 0) co_await catch_up(stop);
    const auto result = name == Name::ours ? co_await tail(Run::current, stop)
                                           : Result<>(fail("the pod doesn't exist"));
    if (stop.stop_requested()) break;
    if (!result) {
      const bool is_repeated = status().last_error == result.error().message();
      report(environment_.clock.wall(), result.error().message());
      if (!is_repeated) logger_.warn("tailer stopped; will retry", {{"err", result.error()}});
    } else if (co_await has_ended(stop)) {
      logger_.info("container terminated, stopping tailer");
      break;
    }
    if (std::exchange(has_worked_, false)) backoff.reset();
    Duration pause = backoff.next();
    if (runs_ && std::exchange(runs_->is_about_to_run, false)) {
      const bool is_new =
          runs_->restart_count == 0 && environment_.clock.steady() - began_ < first_run_wait;
      pause = std::min(pause, is_new ? first_run_pause_max : start_pause_max);
    }
    co_await environment_.clock.sleep(jittered(pause, backoff_jitter), stop);
    if (!stop.stop_requested()) name = co_await look_up_name(stop);
    if (name == Name::free) environment_.health.recover(this);
  }
  environment_.health.recover(this);
  logger_.info("tailer exited");
}

// Reads what the run before the current one wrote after the position. The kubelet keeps no others.
Task<> PodTailer::catch_up(StopToken stop) {
  // The run that was followed last is not counted, though its end may be missing.
  if (const int64_t missed = std::exchange(restarts_, 0) - 2; missed > 0) {
    environment_.gaps("restarted").add(static_cast<double>(missed));
    logger_.warn("the logs of some runs of the container are out of reach", {{"runs", missed}});
  }
  // The current run waits meanwhile, since it would move the position past these lines.
  auto read = co_await tail(Run::previous, stop);
  for (Duration pause = 250ms; !read && !is_answer_final_ && pause <= 4s; pause *= 2) {
    if (co_await environment_.clock.sleep(pause, stop) != Wake::elapsed) co_return;
    read = co_await tail(Run::previous, stop);
  }
  if (read || stop.stop_requested()) co_return;
  if (!position_ || !is_answer_final_) environment_.gaps("restarted").add();
  logger_.warn("could not read the log of the previous run", {{"err", read.error()}});
}

// Where the pod can't be read, its log is tried anyway.
Task<PodTailer::Name> PodTailer::look_up_name(StopToken stop) {
  const auto pod = co_await settings_.client->get(
      kubernetes::core_path(target_.name_space, "pods", target_.pod), pod_timeout, std::move(stop));
  if (!pod) co_return pod.error().kind() == ErrorKind::not_found ? Name::free : Name::ours;
  if (is_another_pod(*pod, target_.uid)) co_return Name::taken;
  if (const auto runs = read_container_runs(*pod, target_.container)) {
    // At the first look, it isn't known which run was read, so only the last restart counts.
    restarts_ = runs_ ? runs->restart_count - runs_->restart_count
                      : std::min<int64_t>(runs->restart_count, 1);
    runs_ = runs;
  }
  co_return Name::ours;
}

std::string PodTailer::log_url(Run run) const {
  std::string url = settings_.client->url() +
                    kubernetes::core_path(target_.name_space, "pods", target_.pod) +
                    "/log?container=" + net::escape_query(target_.container) +
                    (run == Run::current ? "&follow=true" : "&previous=true");
  if (position_) {
    url +=
        "&sinceTime=" + net::escape_query(kubernetes::format_time_in_seconds(position_->last_ns));
  } else if (settings_.tail_from_end) {
    // The server counts back from its own time: ours may be wrong, and lines would be missing until
    // it is right.
    const auto elapsed = environment_.clock.steady() - began_;
    url += fmt::format("&sinceSeconds={}", elapsed / std::chrono::seconds(1) + 1);
  }
  return url + "&timestamps=true";
}

// One connection, to its end. Its end is no error, nor is that of its lifetime.
Task<Result<>> PodTailer::tail(Run run, StopToken stop) {
  Stream stream;
  net::Request request{.url = log_url(run), .timeout = connection_lifetime, .body_size_max = 0};
  request.throttle = stream.throttle();
  request.on_head = [this, &stream](const net::Response& head) {
    if (head.is_success()) settings_.opened->notify();
    if (!concerns_all_logs(head.status)) environment_.health.recover(this);
    return stream.take_head(head);
  };
  request.on_body = [&stream](std::string_view piece) { return stream.take(piece); };
  StopSource give_up;
  const std::stop_callback pass_on(stop, [&give_up] { give_up.request_stop(); });
  struct Fetch {
    static Task<> run(net::HttpClient* client, net::Request wanted, StopToken until, Stream* into) {
      auto response = co_await client->fetch(std::move(wanted), std::move(until));
      const bool is_old =
          !response && response.error().kind() == ErrorKind::timeout && into->has_begun();
      into->end(response || is_old ? Result<>() : std::unexpected(response.error()),
                response.has_value());
    }
  };
  TaskGroup fetching(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  fetching.spawn(
      Fetch::run(&settings_.client->http(), std::move(request), give_up.get_token(), &stream));
  PodLogReader reader(position_.value_or(PodLogPosition{}));
  rhythm_.pause();
  const SteadyTime began = environment_.clock.steady();
  auto result = co_await hand_on(&stream, &reader, give_up.get_token());
  // Proxies cut the connections of silent logs.
  if (stream.has_begun() && environment_.clock.steady() - began >= connection_lasts)
    has_worked_ = true;
  give_up.request_stop();
  stream.throttle()->open();
  co_await fetching.join();
  is_answer_final_ = stream.is_complete() || stream.status() == 400 || stream.status() == 404;
  if (!result && !stop.stop_requested() &&
      (concerns_all_logs(stream.status()) || kubernetes::is_silence(result.error())))
    environment_.health.fail(this, result.error().message());
  co_return result;
}

Task<Result<>> PodTailer::hand_on(Stream* stream, PodLogReader* reader, StopToken stop) {
  std::string rest;
  std::vector<PodLogLine> lines;
  bool is_over = false;
  while (!is_over) {
    const bool may_fall_silent = settings_.misses_rotation->load();
    const Wake wake = co_await stream->progress().wait(
        stop, may_fall_silent ? silence_interval : Duration::max());
    if (wake == Wake::stopped) co_return Result<>();
    if (wake == Wake::elapsed) {
      if (rhythm_.is_broken(environment_.clock.steady())) co_return Result<>();
      continue;
    }
    auto batch = std::make_shared<Batch>();
    batch->text = std::move(rest);
    is_over = stream->swap(batch->text);
    // A line that was cut off comes again as a whole, one that the log really ends with doesn't.
    const bool is_at_end = is_over && stream->is_complete();
    lines.clear();
    const size_t used = reader->read(
        batch->text, is_at_end ? PodLogReader::Part::last : PodLogReader::Part::more_to_come,
        environment_.clock.wall().time_since_epoch().count(), lines);
    rest = batch->text.substr(used);
    if (!lines.empty()) {
      const std::lock_guard lock(mutex_);
      volume_.add(WallTime(Duration(lines.front().timestamp_ns)), used);
    }
    for (const PodLogLine& line : lines)
      batch->builder.entries().push_back(
          {.labels = &*labels_, .timestamp_ns = line.timestamp_ns, .line = line.text});
    CO_TRY(co_await deliver(batch, reader, stop));
  }
  if (!reader->server_error().empty()) co_return fail(reader->server_error());
  co_return stream->result();
}

Task<Result<>> PodTailer::deliver(std::shared_ptr<Batch> batch, PodLogReader* reader,
                                  StopToken stop) {
  if (const uint64_t dropped = reader->take_dropped(); dropped > 0) {
    environment_.dropped_lines.add(static_cast<double>(dropped));
    logger_.warn("dropped lines that are older than those before them", {{"lines", dropped}});
  }
  // A run that began after the position can't have that line. Its time is cut to seconds.
  if (reader->take_gap() && position_ && runs_ && runs_->started_ns &&
      (runs_->restart_count == 0 || Duration(position_->last_ns - *runs_->started_ns) > 1s)) {
    environment_.gaps("rotated").add();
    logger_.warn("the log was rotated while it wasn't followed, so lines may be missing");
  }
  if (batch->builder.entries().empty()) co_return Result<>();
  has_worked_ = true;
  rhythm_.note(environment_.clock.steady());
  CO_TRY(co_await Forwarder::deliver(environment_.forwarder, batch->builder.entries(), batch,
                                     Duration::max(), std::move(stop)));
  commit(reader->position());
  co_return Result<>();
}

void PodTailer::save(const PodLogPosition& position) {
  environment_.positions->put(key_, std::to_string(position.last_ns / nanoseconds_a_microsecond));
  environment_.positions->put(exact_key(key_), format_exact_position(position));
}

void PodTailer::commit(const PodLogPosition& position) {
  if (position.last_ns == 0) return;  // No line has had a time.
  position_ = position;
  save(position);
  report(WallTime(std::chrono::nanoseconds(position.last_ns)), "");
}

Task<bool> PodTailer::has_ended(StopToken stop) {
  const auto pod = co_await settings_.client->get(
      kubernetes::core_path(target_.name_space, "pods", target_.pod), pod_timeout, std::move(stop));
  if (!pod) {
    logger_.warn("could not get pod info; will retry tailing", {{"err", pod.error()}});
    co_return false;
  }
  const auto ended =
      has_container_ended(*pod, target_.container, target_.uid, environment_.clock.wall());
  if (!ended)
    logger_.warn("could not determine if container terminated; will retry tailing",
                 {{"err", ended.error()}});
  co_return ended.value_or(false);
}

}  // namespace alloy::loki
