#include "components/loki/shared/pod_tail/pod_tailer.h"

#include <array>

#include <fmt/format.h>

#include "base/backoff.h"
#include "components/loki/shared/pod_tail/answer_gap.h"
#include "components/shared/kubernetes/api/informer.h"
#include "components/shared/kubernetes/times.h"
#include "net/url.h"
#include "services/stop_either.h"

namespace alloy::loki {
namespace {

// A connection is renewed from time to time: some servers fall silent on old ones.
constexpr Duration connection_lifetime = 1h;
constexpr Duration backoff_min = 10ms;
constexpr Duration backoff_max = 45s;
constexpr double backoff_jitter = 0.3;
// The pause is shorter for a container that is about to run: its log may be rotated soon after.
constexpr Duration start_pause_max = 1500ms;
// The kubelet restarts a container at once after its first crash, and may remove that log a second
// later. So a new container is asked for more often, for a while.
constexpr Duration first_run_pause_max = 300ms;
constexpr Duration first_run_wait = 30s;
// A connection that ends sooner than this without a line is retried with growing pauses.
constexpr Duration connection_lasts = 10s;
constexpr size_t error_bytes_max = size_t{256} << 10;
constexpr Duration open_line_wait = 60s;

// Tells whether the API server is out of reach (0) or refuses us. Other answers are about one
// container, which may not have started yet, or about its node.
bool concerns_all_logs(int status) {
  constexpr int statuses[] = {0, 401, 403, 429, 502, 503, 504};
  return std::ranges::find(statuses, status) != std::end(statuses);
}

}  // namespace

// Entries and the memory that they lie in.
struct PodTailer::Batch {
  std::string text;
  std::vector<PodLogLine> lines;
  std::vector<LogEntry> entries;
};

// The state of one answer of the server.
struct PodTailer::Answer {
  Run run;
  PodLogReader reader;
  FollowerWatch watch;
  WallTime asked;
  bool is_next_file;  // The last response stalled, and no log file was skipped since.
  bool has_begun = false;
  std::optional<bool> is_of_later_run = std::nullopt;  // Decided by the response's first timestamp.
  std::string rest = {};                               // The unfinished last line.
};

PodTailer::PodTailer(const PodTailEnvironment& environment, PodTailSettings settings,
                     PodTarget target, SteadyTime wanted_since,
                     std::optional<int64_t> unread_since_ns)
    : environment_(environment),
      settings_(std::move(settings)),
      target_(std::move(target)),
      key_(target_.position_key()),
      labels_(environment.store.intern(target_.labels.labels())),
      began_(environment.clock.steady()),
      wanted_since_(wanted_since),
      logger_(environment.logger.with({{"target", target_.id()}})),
      unread_since_ns_(unread_since_ns) {
  if (const auto stored = find_position(*environment.positions, key_)) {
    position_ = stored->position;
    progress_ = stored->progress;
  }
  // The log may stay silent until the labels change again.
  save();
}

PodTailer::Status PodTailer::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

std::optional<uint64_t> PodTailer::load() {
  const MutexLock lock(mutex_);
  return volume_.load(environment_.clock.wall());
}

void PodTailer::report(WallTime when, std::string error) {
  const MutexLock lock(mutex_);
  status_ = {.last_error = std::move(error), .last_entry = when};
}

Task<> PodTailer::run(StopToken stop) {
  logger_.info("tailer running");
  StopSource reading;
  const std::stop_callback pass_on(stop, [&reading] { reading.request_stop(); });
  TaskGroup leaving(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  leaving.spawn(await_leaving(reading));
  co_await follow(reading.get_token());
  environment_.health.recover(this);
  // Keep the unfinished line a while: the container still runs, and its target may return.
  if (held_ && reading.stop_requested())
    co_await environment_.clock.sleep(*due_ - environment_.clock.steady(), stop);
  if (!stop.stop_requested()) co_await let_go(stop);
  if (!reading.stop_requested() && finishing_.stop_requested() && is_cut_ &&
      (position_ || !runs_)) {
    environment_.gaps("removed").add();
    logger_.warn("the log of a container that is no target any more could not be read to its end");
  }
  reading.request_stop();
  co_await leaving.join();
  logger_.info("tailer exited");
}

void PodTailer::leave() {
  route_.leave();
  left_.notify();
}

Task<> PodTailer::await_leaving(StopSource reading) {
  if (co_await left_.wait(reading.get_token()) == Wake::stopped) co_return;
  const auto pod = co_await fetch_pod(reading.get_token());
  // The kubelet still serves an open request after the pod has been removed.
  const bool has_stopped =
      pod ? is_another_pod(*pod, target_.uid) ||
                read_container_runs(*pod, target_.container).value_or(ContainerRuns{}).has_stopped
          : pod.error().kind() == ErrorKind::not_found;
  if (!pod && !has_stopped && !reading.stop_requested()) {
    environment_.gaps("removed").add();
    logger_.warn("left a container whose log may have had a rest", {{"err", pod.error()}});
  }
  (has_stopped ? finishing_ : reading).request_stop();
}

Task<> PodTailer::follow(StopToken stop) {
  Backoff backoff(backoff_min, backoff_max);
  Name name = co_await find_beginning(stop);
  for (bool is_last = false; !is_last && !stop.stop_requested() && name != Name::taken;) {
    is_last = finishing_.stop_requested();
    if (name == Name::free || is_overdue()) co_await let_go(stop);
    if (name == Name::ours && runs_) co_await catch_up(stop);
    Result<> result = fail(name == Name::free ? "the pod doesn't exist" : "can't look the pod up");
    if (name == Name::ours) result = co_await tail(Run::current, stop);
    if (stop.stop_requested()) break;
    if (!result) {
      const bool is_repeated = status().last_error == result.error().message();
      report(environment_.clock.wall(), result.error().message());
      if (!is_repeated) logger_.warn("tailer stopped; will retry", {{"err", result.error()}});
    } else if (!held_ && co_await has_ended(stop)) {
      logger_.info("container terminated, stopping tailer");
      break;
    }
    if (std::exchange(has_worked_, false)) backoff.reset();
    const EitherStop pausing(stop, finishing_.get_token());
    co_await environment_.clock.sleep(limit_pause(backoff.next()), pausing.token());
    if (!is_last && !stop.stop_requested()) name = co_await look_up_name(stop);
    if (name == Name::free) environment_.health.recover(this);
    // The final read can't wait for the pod lookup, and a repeated line is better than a lost one.
    if (name == Name::unknown && finishing_.stop_requested()) name = Name::ours;
  }
}

Duration PodTailer::limit_pause(Duration pause) {
  const SteadyTime now = environment_.clock.steady();
  if (runs_ && std::exchange(runs_->is_about_to_run, false)) {
    const bool is_new = runs_->restart_count == 0 && now - began_ < first_run_wait;
    pause = std::min(pause, is_new ? first_run_pause_max : start_pause_max);
  }
  pause = jittered(pause, backoff_jitter);
  return due_ ? std::min<Duration>(pause, *due_ - now) : pause;
}

// Reads the previous container run's lines after the position. The kubelet keeps no older runs.
Task<> PodTailer::catch_up(StopToken stop) {
  const int64_t current = runs_->restart_count;
  const int64_t previous = runs_->previous_run;
  if (progress_ && progress_->run == current) co_return;
  // The restart count may be reset when the node restarts.
  if (current <= (progress_ ? progress_->run : 0)) co_return set_progress({.run = current});
  // A saved position without a restart count doesn't prove that a container's logs were missed.
  const RunProgress from = progress_.value_or(RunProgress{previous, position_.has_value()});
  const bool is_read = from.run == previous && from.is_whole;
  expects_position_ = !progress_ || (from.run == previous && !from.is_whole);
  set_progress({.run = previous, .is_whole = is_read});
  if (const int64_t missed = previous - from.run - (from.is_whole ? 1 : 0); missed > 0) {
    environment_.gaps("restarted").add(static_cast<double>(missed));
    logger_.warn("the logs of some runs of the container are out of reach", {{"runs", missed}});
  }
  // Extend the held line's deadline, which would otherwise cut off the next answer.
  if (held_) due_ = environment_.clock.steady() + open_line_wait;
  // The current container's log waits, since reading it would move the position past these lines.
  auto read = co_await tail(Run::previous, stop);
  for (Duration pause = 250ms; !read && !is_answer_final_ && pause <= 4s; pause *= 2) {
    if (co_await environment_.clock.sleep(pause, stop) != Wake::elapsed) co_return;
    read = co_await tail(Run::previous, stop);
  }
  if (stop.stop_requested() || previous == current) co_return;
  set_progress({.run = current});
  if (read || (is_read && is_answer_final_)) co_return;
  environment_.gaps("restarted").add();
  logger_.warn("could not read the log of the previous run", {{"err", read.error()}});
}

// If the Pod object was never readable, its log is requested anyway. Otherwise a failed lookup
// matters, as the log may belong to a new pod with the same name.
Task<PodTailer::Name> PodTailer::look_up_name(StopToken stop) {
  const auto pod = co_await fetch_pod(std::move(stop));
  if (!pod && runs_ && pod.error().kind() != ErrorKind::not_found &&
      pod.error().kind() != ErrorKind::invalid) {
    environment_.health.fail(this, pod.error().message());
    co_return Name::unknown;
  }
  if (!pod) co_return pod.error().kind() == ErrorKind::not_found ? Name::free : Name::ours;
  if (is_another_pod(*pod, target_.uid)) co_return Name::taken;
  const auto runs = read_container_runs(*pod, target_.container);
  // A restart resets the backoff, or long pauses could miss the whole log of a later run.
  has_worked_ |= runs && runs_ && runs->restart_count != runs_->restart_count;
  if (runs) runs_ = runs;
  if (runs_ && runs_->started_ns) run_started_ns_ = *runs_->started_ns;
  check_early_line();
  co_return Name::ours;
}

std::string PodTailer::log_path() const {
  return kubernetes::core_path(target_.name_space, "pods", target_.pod) +
         "/log?container=" + net::escape_query(target_.container);
}

std::string PodTailer::log_url(Run run) const {
  std::string url = settings_.client->url() + log_path();
  if (run == Run::previous) url += "&previous=true";
  if (run == Run::current && !finishing_.stop_requested()) url += "&follow=true";
  if (position_) {
    const int64_t since_ns = position_->last_ns - disorder_max_ns;
    url += "&sinceTime=" + net::escape_query(kubernetes::format_time_in_seconds(since_ns));
  } else if (settings_.tail_from_end) {
    // The server counts back from its own time: ours may be wrong, and lines would be missing until
    // it is right.
    const auto elapsed = environment_.clock.steady() - wanted_since_;
    url += fmt::format("&sinceSeconds={}", elapsed / std::chrono::seconds(1) + 1);
  }
  return url + "&timestamps=true";
}

// Reads one connection to its end. Neither its closing nor the end of its lifetime is an error.
Task<Result<>> PodTailer::tail(Run run, StopToken stop) {
  const auto stream = StreamRoom::make_stream();
  net::Request request{.url = log_url(run), .timeout = connection_lifetime, .body_size_max = 0};
  request.on_head = [this](const net::Response& head) {
    if (head.is_success()) settings_.opened->notify();
    if (!concerns_all_logs(head.status)) environment_.health.recover(this);
    return Result<>();
  };
  StopSource give_up;
  const std::stop_callback pass_on(stop, [&give_up] { give_up.request_stop(); });
  TaskGroup fetching(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  fetching.spawn(net::AnswerStream::fill(stream, {settings_.client, &settings_.client->http()},
                                         std::move(request), give_up.get_token()));
  const SteadyTime began = environment_.clock.steady();
  const auto former = position_;
  Answer answer{
      .run = run,
      .reader = PodLogReader(position_.value_or(PodLogPosition{}), settings_.tail_from_end),
      .watch = {environment_.clock,
                answer.reader,
                {.time_of = std::bind_front(fetch_line_time, settings_.client.get(), log_path()),
                 .misses_rotation = [this] { return settings_.misses_rotation->load(); },
                 .on_empty = [&] { note_beginning(answer, no_line_ns); }}},
      .asked = environment_.clock.wall(),
      .is_next_file = began < next_file_until_};
  if (run == Run::current) fetching.spawn(answer.watch.run(give_up.get_token()));
  auto result = co_await read(stream.get(), &answer, give_up.get_token());
  if (answer.has_begun) next_file_until_ = answer.watch.next_file_until();
  has_worked_ |= answer.watch.stuck().stop_requested();
  const int status = stream->status();
  // Proxies cut the connections of silent logs.
  if (status == 200 && environment_.clock.steady() - began >= connection_lasts) has_worked_ = true;
  give_up.request_stop();
  co_await fetching.join();
  if (answer.is_of_later_run == true) co_return result;
  is_answer_final_ = (status == 200 && !is_cut_) || status == 400 || status == 404;
  if (status == 200 && progress_ && runs_) {
    // An error text alone doesn't prove the log complete, and a stopped container writes no more
    // lines.
    if (!is_cut_ && !stop.stop_requested() && (result || position_ != former))
      set_progress({.run = progress_->run, .is_whole = true});
    if (is_cut_ && run == Run::current && !runs_->has_stopped)
      set_progress({.run = progress_->run});
  }
  if (!result && !stop.stop_requested() &&
      (concerns_all_logs(status) || kubernetes::is_silence(result.error())))
    environment_.health.fail(this, result.error().message());
  co_return result;
}

Task<Result<>> PodTailer::read(net::AnswerStream* stream, Answer* answer, StopToken stop) {
  using enum PodLogReader::Part;
  StreamRoom::Seat seat(*environment_.room, *stream);
  PodLogReader& reader = answer->reader;
  std::string& rest = answer->rest;
  const EitherStop reading(stop, answer->watch.stuck());
  Result<std::optional<std::string>> next;
  for (bool goes_on = true; goes_on;) {
    answer->watch.begin_wait(rest.size());
    const auto bytes = co_await stream->await_bytes(&environment_.clock, due_, reading.token());
    answer->watch.end_wait(bytes.value_or(0));
    co_await seat.admit(bytes.value_or(0), stop);
    if (due_) due_ = seat.postpone(*due_);
    if (bytes) next = co_await stream->read(reading.token());
    if (!next || *next == "") break;
    rest += std::exchange(*next, std::nullopt).value_or("");
    const bool is_log = stream->status() == 200;
    if (is_log && answer->run == Run::current && !answer->is_of_later_run && rest.contains(' '))
      answer->is_of_later_run = co_await is_of_later_run(rest.substr(0, rest.find(' ')), stop);
    if (answer->is_of_later_run == true) co_return Result<>();
    if (is_log) CO_TRY(co_await hand_on(answer, more_to_come, stop));
    if (!seat.keep(is_log ? rest.size() : 0)) CO_TRY(co_await hand_on(answer, overdue, stop));
    goes_on = !is_overdue() && (is_log || rest.size() < error_bytes_max);
  }
  if (answer->watch.stuck().stop_requested()) next = std::nullopt;
  const int status = stream->status();
  if (status != 200) {
    if (!next) co_return std::unexpected(next.error());
    if (status == 0) co_return Result<>();
    co_return std::unexpected(kubernetes::status_error(status, stream->status_line(), rest));
  }
  is_cut_ = !next || *next != "";
  co_await hold(&reader, std::move(rest), stop);
  note_losses(*answer);
  if (held_ && held_->behind == reader.position() &&
      !answer->watch.find_suspect(std::array{PodLogLine{held_->timestamp_ns, held_->text}}))
    next_line_ns_ = held_->timestamp_ns;
  if (!is_cut_ && reader.server_error().empty()) note_beginning(*answer, no_line_ns);
  // The buffered line is only complete if the container had stopped; else it may end in an error
  // text.
  if (!is_cut_ && (answer->run == Run::previous || !runs_ || runs_->has_stopped))
    co_await let_go(stop);
  if (!is_cut_ && !reader.server_error().empty()) co_return fail(reader.server_error());
  if (!next && next.error().kind() != ErrorKind::timeout) co_return std::unexpected(next.error());
  co_return Result<>();
}

Task<Result<>> PodTailer::hand_on(Answer* answer, PodLogReader::Part part, StopToken stop) {
  PodLogReader* reader = &answer->reader;
  std::string* rest = &answer->rest;
  const auto batch = std::make_shared<Batch>(std::move(*rest));
  const std::string_view text = batch->text;
  const int64_t now_ns = environment_.clock.wall().time_since_epoch().count();
  size_t used = reader->read(text, part, now_ns, batch->lines);
  if (batch->lines.empty() && is_overdue())
    used += reader->read(text.substr(used), PodLogReader::Part::overdue, now_ns, batch->lines);
  *rest = used == 0 ? std::move(batch->text) : std::string(text.substr(used));
  note_losses(*answer);
  if (!batch->lines.empty()) {
    // The server no longer has the unfinished line that is being held back.
    if (held_ && held_->timestamp_ns != batch->lines.front().timestamp_ns) co_await let_go(stop);
    // More lines mean that the container's log wasn't finished, unless its status says it has
    // stopped.
    if (progress_ && runs_ && !runs_->has_stopped) set_progress({.run = progress_->run});
    const auto suspect_ns = answer->watch.find_suspect(batch->lines);
    CO_TRY(co_await deliver(batch, reader->position(), stop));
    if (suspect_ns && answer->run == Run::current &&
        co_await answer->watch.has_skipped_file(*suspect_ns, stop)) {
      environment_.gaps("rotated").add();
      logger_.warn("the log was rotated while its reader was behind, so lines may be missing");
    }
  }
  if (!held_ && (rest->empty() || is_overdue())) due_.reset();
  if (!due_ && !rest->empty()) due_ = environment_.clock.steady() + open_line_wait;
  co_return Result<>();
}

Task<> PodTailer::hold(PodLogReader* reader, std::string rest, StopToken stop) {
  std::vector<PodLogLine> lines;
  reader->read(rest, PodLogReader::Part::last, environment_.clock.wall().time_since_epoch().count(),
               lines);
  for (const PodLogLine& line : lines) {
    if (held_ && held_->timestamp_ns != line.timestamp_ns) co_await let_go(stop);
    held_ = {line.timestamp_ns, std::string(line.text), reader->position()};
    if (!due_) due_ = environment_.clock.steady() + open_line_wait;
  }
  if (!held_) due_.reset();
}

// Sends the held incomplete line. If it grows later, the read position shows which part is new.
Task<> PodTailer::let_go(StopToken stop) {
  if (!held_) co_return;
  const auto batch = std::make_shared<Batch>(held_->text);
  batch->lines.push_back({held_->timestamp_ns, batch->text});
  (void)co_await deliver(batch, held_->behind, std::move(stop));
}

void PodTailer::note_losses(Answer& answer) {
  PodLogReader& reader = answer.reader;
  if (const uint64_t dropped = reader.take_dropped(); dropped > 0) {
    environment_.dropped_lines.add(static_cast<double>(dropped));
    logger_.warn("dropped lines that are older than those before them", {{"lines", dropped}});
  }
  if (!reader.first_ns()) return;
  if (reader.take_gap() || !position_) note_beginning(answer, *reader.first_ns());
  answer.has_begun = true;
}

// Checks for lost lines if the response doesn't begin with the line that was read last.
void PodTailer::note_beginning(Answer& answer, int64_t first_ns) {
  if (std::exchange(answer.has_begun, true) || !runs_ || first_ns == next_line_ns_) return;
  if (position_ ? position_->lines_at_last == 0 : settings_.tail_from_end) return;
  const auto position_ns = position_.transform([](const auto& at) { return at.last_ns; });
  const AnswerGap gap = find_gap({.position_ns = position_ns,
                                  .first_ns = first_ns,
                                  .is_previous = answer.run == Run::previous,
                                  .follows_end = progress_ && progress_->is_whole,
                                  .asked_ns = answer.asked.time_since_epoch().count()},
                                 *runs_);
  const bool lacks_end = answer.run == Run::previous && position_ && first_ns != no_line_ns &&
                         std::exchange(expects_position_, false);
  if (!position_ && !runs_->started_ns && !runs_->previous_started_ns) {
    early_line_.reset();
    if (gap == AnswerGap::none && !counted_at_ns_ && first_ns != no_line_ns)
      early_line_ = {runs_->restart_count, first_ns};
  }
  if (gap == AnswerGap::none && !lacks_end) return;
  const int64_t at_ns = position_ns.value_or(0);
  if (answer.is_next_file || (next_file_until_ && Duration(first_ns - at_ns) < file_life_min))
    return;
  if (std::exchange(counted_at_ns_, at_ns) == at_ns) return;
  if (lacks_end) {
    environment_.gaps("restarted").add();
    logger_.warn("the end of a run of the container is out of reach, so lines may be missing");
  } else if (gap == AnswerGap::rotated) {
    environment_.gaps("rotated").add();
    logger_.warn("the log was rotated while it wasn't followed, so lines may be missing");
  } else {
    count_unseen_start();
  }
}

void PodTailer::count_unseen_start() {
  environment_.unseen_starts().add();
  logger_.info("the container was silent for a while, or a file was rotated unread");
}

Task<Result<>> PodTailer::deliver(std::shared_ptr<Batch> batch, PodLogPosition behind,
                                  StopToken stop) {
  has_worked_ = true;
  for (const PodLogLine& line : batch->lines)
    batch->entries.push_back(
        {.labels = &*labels_, .timestamp_ns = line.timestamp_ns, .line = line.text});
  {
    const MutexLock lock(mutex_);
    volume_.add(WallTime(Duration(batch->lines.front().timestamp_ns)), batch->text.size());
  }
  CO_TRY(co_await Forwarder::deliver(environment_.forwarder, batch->entries, batch, Duration::max(),
                                     std::move(stop), {.reader = &route_}));
  held_.reset();
  due_.reset();
  commit(behind);
  co_return Result<>();
}

void PodTailer::save() {
  if (position_) store_position(*environment_.positions, key_, {*position_, progress_});
}

void PodTailer::set_progress(RunProgress progress) {
  if (std::exchange(progress_, progress) != progress) save();
}

void PodTailer::commit(const PodLogPosition& position) {
  if (position.last_ns == 0) return;  // No line had a timestamp yet.
  position_ = position;
  save();
  report(WallTime(std::chrono::nanoseconds(position.last_ns)), "");
}

Task<bool> PodTailer::has_ended(StopToken stop) {
  const auto pod = co_await fetch_pod(std::move(stop));
  if (!pod) {
    logger_.warn("could not get pod info; will retry tailing", {{"err", pod.error()}});
    co_return false;
  }
  // The response may have been cut off, covered an earlier container, or ended in a rotated file.
  const auto runs = read_container_runs(*pod, target_.container);
  const bool has_rest =
      is_cut_ ||
      (runs && runs_ &&
       (runs->restart_count != runs_->restart_count || runs->has_stopped != runs_->has_stopped));
  if (has_rest && !is_another_pod(*pod, target_.uid)) co_return false;
  const auto ended =
      has_container_ended(*pod, target_.container, target_.uid, environment_.clock.wall());
  if (!ended)
    logger_.warn("could not determine if container terminated; will retry tailing",
                 {{"err", ended.error()}});
  co_return ended.value_or(false);
}

}  // namespace alloy::loki
