#include "components/loki/source/docker/container_tail.h"

#include <tuple>

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/text.h"
#include "signals/log_batch_builder.h"

namespace alloy::loki::source_docker {
namespace {

constexpr Duration restart_interval = 5s;
constexpr Duration poll_interval = 1s;
constexpr int last_attempts_max = 12;  // These attempts outlast a restart of Docker.
// The engine is expected to send what it has of an open line within this time.
constexpr Duration backlog_time_max = 30s;
constexpr Duration open_line_wait = 60s;
constexpr size_t error_size_max = 64 << 10;

// Strips the delivered text from a line at the position's time. Returns false if none is left.
bool remove_counted(LogLine& line, OutputPlace& known) {
  if (known.count > 0) {
    if (!line.is_open) --known.count;
    return false;
  }
  const size_t size = std::min(known.open_bytes, line.text.size());
  line.text.erase(0, size);
  known.open_bytes = line.is_open ? known.open_bytes - size : 0;
  return true;
}

// Compares a line with the partial line buffered when a response broke off. Returns false if the
// line doesn't repeat that text, because the Docker engine has deleted it.
bool remove_repeated(LogLine& held, const LogLine& line) {
  if (held.text.empty() || line.timestamp_ns < held.timestamp_ns) return true;
  const bool is_repeated =
      line.timestamp_ns == held.timestamp_ns &&
      (line.text.starts_with(held.text) || (line.is_open && held.text.starts_with(line.text)));
  if (is_repeated) held.text.erase(0, line.text.size());
  return is_repeated;
}

void move_behind(const LogLine& line, Place& reached) {
  if (!line.is_open) {
    ++reached.followers[static_cast<size_t>(line.output)];
    if (line.timestamp_ns >= reached.latest().timestamp_ns) reached.followers = {};
  }
  OutputPlace& place = reached.of(line.output);
  if (line.timestamp_ns < place.timestamp_ns) return;
  if (line.timestamp_ns > place.timestamp_ns) place = {.timestamp_ns = line.timestamp_ns};
  if (!line.is_open) ++place.count;
  place.open_bytes = line.is_open ? place.open_bytes + line.text.size() : 0;
}

bool is_old_docker(const DockerEngine& engine) {
  return engine.has_api_before("1.42") && !engine.is_podman();
}

}  // namespace

bool ContainerTail::Answer::remove_known(LogLine& line) {
  OutputPlace& known = skipped.of(line.output);
  uint64_t& followers = skipped.followers[static_cast<size_t>(line.output)];
  const bool is_new =
      line.timestamp_ns == known.timestamp_ns
          ? remove_counted(line, known)
          : line.timestamp_ns > known.timestamp_ns || (has_passed_latest && followers == 0);
  if (line.is_open) return is_new;
  if (is_new) skipped.followers = {};
  if (has_passed_latest && followers > 0) --followers;
  has_passed_latest |= is_new || skipped.latest() == OutputPlace{.timestamp_ns = line.timestamp_ns};
  return is_new;
}

void count_gap(MetricRegistry& metrics, std::string reason) {
  metrics
      .counter("loki_source_docker_log_gaps_total", "Number of places where a log may lack lines.",
               {{"reason", std::move(reason)}})
      .add();
}

ContainerTail::ContainerTail(Environment environment, Logger logger,
                             std::shared_ptr<DockerEngine> engine, std::string container_id,
                             LabelSet labels, const RelabelRulesPointer& rules)
    : environment_(std::move(environment)),
      logger_(std::move(logger)),
      engine_(std::move(engine)),
      container_id_(std::move(container_id)),
      labels_(std::move(labels)),
      labels_text_(labels_.describe()),
      standard_output_(series_of("stdout", rules)),
      standard_error_(series_of("stderr", rules)),
      place_(environment_.places->get(container_id_)) {}

// If the rules drop the target, the series has no labels, as in Grafana Alloy.
SeriesRef ContainerTail::series_of(std::string_view output,
                                   const RelabelRulesPointer& rules) const {
  LabelBuilder labels;
  labels.reset(labels_.labels());
  labels.set("__meta_docker_container_log_stream", output);
  if (rules && !rules->apply(labels)) labels.reset();
  labels.erase_if(
      [](const Label& label) { return label.name.starts_with("__") || label.value.empty(); });
  return environment_.store.intern(labels.labels());
}

Task<> ContainerTail::run(std::shared_ptr<ContainerTail> self, StopToken stop) {
  Clock& clock = self->environment_.clock;
  const std::stop_callback pass_on(stop, [&self] { self->reading_.request_stop(); });
  const StopToken reading = self->reading_.get_token();
  int last_attempts = last_attempts_max;
  for (bool is_last = false; !is_last && !reading.stop_requested();) {
    is_last = self->is_leaving_;
    if (clock.steady() >= self->due_) co_await self->let_go(stop);
    const auto followed = co_await self->follow(reading);
    self->set_running(false);
    if (reading.stop_requested()) break;
    if (self->next_from_) {
      is_last = false;
      continue;
    }
    if (!followed) {
      if (followed.error().kind() == ErrorKind::not_found) {
        if (std::exchange(self->has_rest_, false)) {
          count_gap(self->environment_.metrics, "removed");
          self->logger_.warn("a container was removed before its log was read to its end");
        }
        self->logger_.info("container no longer exists, stopping tailer",
                           {{"err", followed.error()}});
        self->set_error(followed.error().message());
        break;
      }
      if (self->status().last_error != followed.error().message())
        self->logger_.error("could not fetch logs for container", {{"err", followed.error()}});
      self->set_error(followed.error().message());
      if (is_last && self->has_rest_) {
        is_last = --last_attempts == 0;
        self->is_given_up_ = is_last;
        if (!is_last) co_await clock.sleep(restart_interval, reading);
      }
    }
    const Duration pause = self->is_polled_ ? poll_interval : restart_interval;
    if (!self->is_leaving_) co_await clock.sleep(pause, reading);
  }
  if (self->is_given_up_ && self->end_read_.empty()) {
    self->has_rest_ = false;
    count_gap(self->environment_.metrics, "removed");
    self->logger_.warn("the engine keeps failing, so the rest of a former target's log is left");
  }
  // The container still runs, so its target may return and complete the unfinished lines.
  if (self->answer_ && reading.stop_requested())
    co_await clock.sleep(self->due_ - clock.steady(), stop);
  if (!stop.stop_requested()) co_await self->let_go(stop);
}

// Passes on the open lines of an answer that has broken off.
Task<> ContainerTail::let_go(StopToken stop) {
  if (!answer_) co_return;
  std::vector<LogLine> pieces;
  answer_->log.observe(nullptr);
  answer_->log.cut_off(pieces);
  if (!co_await hand_on(std::move(pieces), stop)) co_return;
  pieces = {std::exchange(answer_->held[0], {}), std::exchange(answer_->held[1], {})};
  std::erase_if(pieces, [](const LogLine& piece) { return piece.text.empty(); });
  answer_->skipped = {};
  (void)co_await hand_on(std::move(pieces), std::move(stop));
  answer_.reset();
}

void ContainerTail::begin_answer(LogStream::Form form) {
  auto engine = engine_->is_podman() ? LogStream::Engine::podman : LogStream::Engine::docker;
  if (is_old_docker(*engine_) && !is_polled_) engine = LogStream::Engine::old_follower;
  const auto former = std::exchange(
      answer_, std::make_unique<Answer>(LogStream(form, environment_.memory, engine), place_));
  std::vector<LogLine> pieces;
  if (former) former->log.observe(nullptr);
  if (former) former->log.cut_off(pieces);
  for (LogLine& piece : pieces) {
    if (!former->remove_known(piece) || !piece.is_open) continue;
    LogLine& held = answer_->held[static_cast<size_t>(piece.output)];
    piece.text.insert(0, held.text);
    held = std::move(piece);
  }
  for (size_t i = 0; former && i < former->held.size(); ++i)
    if (!answer_->held[i].text.starts_with(former->held[i].text))
      answer_->held[i] = std::move(former->held[i]);
  answer_->log.set_latest_run(latest_run_);
  answer_->log.observe([this](int64_t time_ns, size_t bytes) {
    // A run's last line may lack its line break, so lines of the next run can overtake it.
    answer_->has_begun |= place_.may_be_latest(time_ns);
    if (check_) check_->note_record(time_ns, bytes);
  });
}

Task<> ContainerTail::leave(std::shared_ptr<ContainerTail> self, StopToken stop) {
  self->is_leaving_ = true;
  for (int attempt = 0; attempt < last_attempts_max; ++attempt) {
    const auto about =
        co_await self->engine_->get(fmt::format("/containers/{}/json", self->container_id_), stop);
    if (about && about->root()["State"]["Running"].boolean()) self->reading_.request_stop();
    // The engine still serves an open request after the container has been removed.
    if (about || about.error().kind() == ErrorKind::not_found) co_return;
    co_await self->environment_.clock.sleep(restart_interval, stop);
    if (stop.stop_requested()) co_return;
  }
  self->is_given_up_ = true;
  self->reading_.request_stop();
}

// Before version 23, the engine's follower skips a file if one is compressed before it has left it,
// or rotated while it sends a backlog. So backlogs are polled, and so are files of up to a
// megabyte, for which that is cheap. Only a follower gets the end of a container with --rm.
void ContainerTail::note_rotation(JsonNode host_config) {
  rotation_ = read_rotation(host_config["LogConfig"]);
  const bool is_small = rotation_.file_bytes > 0 && rotation_.file_bytes <= 1 << 20;
  is_polled_ = ((rotation_.compresses && is_small) || next_from_) &&
               engine_->has_api_before("1.42") && !host_config["AutoRemove"].boolean();
}

void ContainerTail::begin_check(LogStream::Form form, bool is_alive) {
  const int64_t backlog_ns = std::max<int64_t>(environment_.clock.wall().time_since_epoch().count(),
                                               check_ ? check_->backlog_ns() : 0);
  check_.reset();
  if (!is_alive || is_polled_ || !rotation_.keeps_files || rotation_.file_bytes <= 0) return;
  check_.emplace(environment_.clock, rotation_.file_bytes, backlog_ns,
                 [this, form](size_t records, int64_t since_ns, StopToken stop) {
                   return fetch_times(engine_.get(), logs_path(since_ns, records), form,
                                      latest_run_, std::move(stop));
                 });
}

// Reads more of the response. Returns nothing at the deadline, or if it stalls and a retry is due.
Task<Result<std::optional<std::string>>> ContainerTail::await_bytes(
    net::AnswerStream* stream, StreamRoom::Seat* seat, std::optional<SteadyTime> deadline,
    StopToken stop) {
  Clock& clock = environment_.clock;
  if (deadline) deadline = seat->postpone(*deadline);
  while (!next_from_) {
    const SteadyTime now = clock.steady();
    const bool checks = check_ && check_->deadline(now) < deadline.value_or(SteadyTime::max());
    const auto bytes =
        co_await stream->await_bytes(&clock, checks ? check_->deadline(now) : deadline, stop);
    if (check_) check_->note_wait(clock.steady() - now);
    if (bytes) {
      co_await seat->admit(*bytes, stop);
      co_return co_await stream->read(stop);
    }
    if (!checks) break;
    if (co_await check_->is_stuck(stop)) CO_TRY(ask_again(From::place));
  }
  co_return std::nullopt;
}

Task<bool> ContainerTail::has_skipped_files(StopToken stop) {
  const auto verdict = co_await check_->judge(std::move(stop));
  if (verdict == FollowerCheck::Verdict::lost) {
    count_gap(environment_.metrics, "removed");
    logger_.warn("a container was removed while its reader was behind, so lines may be missing");
  } else if (verdict == FollowerCheck::Verdict::unknown) {
    count_gap(environment_.metrics, "rotated");
    logger_.warn("the engine can't confirm a pause in the log, so lines may be missing");
  }
  co_return verdict == FollowerCheck::Verdict::ask_again;
}

// A response starts with the last line already read, as long as Docker still has that line.
bool ContainerTail::begins_behind_place(const std::vector<LogLine>& lines) const {
  return !lines.empty() && !answer_->has_begun && place_.latest().timestamp_ns > 0 &&
         lines.front().timestamp_ns > place_.latest().timestamp_ns;
}

// A response with a gap drops its unfinished lines, which would advance the position.
Result<> ContainerTail::ask_again(From from) {
  next_from_ = from;
  if (!answer_->has_held()) due_ = environment_.clock.steady() + open_line_wait;
  answer_->has_begun = true;  // Only the next answer can tell whether there is a gap.
  std::vector<LogLine> dropped;
  answer_->log.finish(dropped);
  return {};
}

std::string ContainerTail::logs_path(int64_t since_ns, std::optional<size_t> last_records) const {
  // Podman reads the time as a floating-point number, and sends only what is later.
  const int64_t margin_ns = engine_->is_podman() ? 1000 : 0;
  since_ns = std::max<int64_t>(since_ns - margin_ns, 0);
  std::string since = seconds_text(since_ns);
  if (const int64_t rest = since_ns % second_ns; rest != 0) since += fmt::format(".{:09}", rest);
  std::string tail = last_records ? std::to_string(*last_records) : "";
  if (last_records == FollowerCheck::all_records) tail = "all";
  return fmt::format(
      "/containers/{}/logs?follow={:d}&since={}&stderr=1&stdout=1&tail={}&timestamps=1",
      container_id_, !is_polled_ && !last_records, since, tail);
}

// Reads the container's logs once, until they end.
Task<Result<>> ContainerTail::follow(StopToken stop) {
  auto inspected = co_await engine_->get(fmt::format("/containers/{}/json", container_id_), stop);
  if (inspected) note_rotation(inspected->root()["HostConfig"]);
  from_ = std::exchange(next_from_, std::nullopt).value_or(From::place);
  if (rotation_.compresses && place_.is_within_line()) from_ = From::beginning;
  has_rest_ |= is_leaving_ && end_read_.empty() && !inspected &&
               inspected.error().kind() != ErrorKind::not_found;
  CO_TRY(std::optional<JsonDocument> about, std::move(inspected));
  const JsonNode state = about->root()["State"];
  const bool has_terminal = about->root()["Config"]["Tty"].boolean();
  const bool is_alive = state["Running"].boolean();
  const std::string finished(state["FinishedAt"].text());
  latest_run_ = {std::string(state["StartedAt"].text()), &environment_.clock};
  CO_TRY(about->check());
  about.reset();  // Freed now, since the log may be followed for days.
  // A stopped container whose log was read to the end has no new lines. The engine's clock and ours
  // need not agree.
  if (!is_alive && !finished.empty() && finished == end_read_) co_return Result<>();
  if (is_alive && is_leaving_) co_return Result<>();
  end_read_.clear();
  set_running(true);
  int64_t since_ns = has_terminal ? place_.since_ns : place_.since_for_both_ns();
  if (from_ == From::beginning) since_ns = 0;
  CO_TRY(std::string url, co_await engine_->url_of(logs_path(since_ns, std::nullopt), stop));
  TaskGroup filling(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  const auto stream = StreamRoom::make_stream();
  StopSource give_up;
  const std::stop_callback pass_on(stop, [&give_up] { give_up.request_stop(); });
  net::Request request{.url = std::move(url), .timeout = 0s, .body_size_max = 0};
  filling.spawn(
      net::AnswerStream::fill(stream, engine_->client(), std::move(request), give_up.get_token()));
  const auto form = has_terminal ? LogStream::Form::terminal : LogStream::Form::frames;
  begin_check(form, is_alive);
  const auto read = co_await this->read(stream, form, is_alive, give_up.get_token());
  // With 501, the log driver keeps nothing. With 409, the container is being removed.
  const auto code = stream->status();
  has_rest_ = !read && code != 501 &&
              (has_rest_ || code == 200 || (is_leaving_ && code != 404 && code != 409));
  has_rest_ |= next_from_ || (is_alive && is_polled_);
  if (read && !is_alive && !answer_ && !next_from_) end_read_ = finished;
  if (answer_ && !answer_->log.holds_text() && !answer_->has_held()) answer_.reset();
  give_up.request_stop();
  co_await filling.join();
  co_return read;
}

Task<Result<>> ContainerTail::read(std::shared_ptr<net::AnswerStream> stream, LogStream::Form form,
                                   bool is_alive, StopToken stop) {
  StreamRoom::Seat seat(environment_.room, *stream);
  std::string refusal;
  std::optional<SteadyTime> backlog_end;  // Set once the response has begun.
  while (true) {
    if (!seat.keep(backlog_end ? answer_->log.open_bytes() : 0))
      CO_TRY(co_await hand_on_open(SteadyTime::max(), stop));
    std::optional<SteadyTime> deadline = answer_ ? std::optional(due_) : std::nullopt;
    if (backlog_end && !answer_->has_held()) deadline = answer_->log.deadline();
    CO_TRY(const auto next, co_await await_bytes(stream.get(), &seat, deadline, stop));
    if (!next && (!backlog_end || next_from_)) co_return Result<>();
    if (!next) {
      CO_TRY(co_await hand_on_open(answer_->has_held() ? SteadyTime::max() : *deadline, stop));
      if (answer_->has_held()) co_return Result<>();  // The next round sends the held text.
      continue;
    }
    const std::string& bytes = *next;
    if (stream->status() != 200) {
      refusal.append(bytes, 0, error_size_max - refusal.size());
      if (!bytes.empty()) continue;
      co_return std::unexpected(
          docker_engine_error(stream->status(), stream->status_line(), refusal));
    }
    std::vector<LogLine> lines;
    const SteadyTime now = environment_.clock.steady();
    if (!backlog_end) {
      backlog_end = now + backlog_time_max;
      const bool was_broken = !is_polled_ && from_ == From::place;
      if (was_broken && answer_ && answer_->has_held()) co_await let_go(stop);
      begin_answer(form);
    }
    LogStream& log = answer_->log;
    Place& skipped = answer_->skipped;
    for (const Output output : {Output::standard, Output::error})
      if (now > seat.postpone(*backlog_end))
        limit_skipping(skipped.of(output), log.held_bytes(output));
    const Result<> fed = log.feed(bytes, lines, now);
    const auto is_known = [&](const LogLine& line) {
      return line.timestamp_ns < skipped.of(line.output).timestamp_ns;
    };
    if (std::ranges::any_of(lines, is_known)) backlog_end = now + backlog_time_max;
    if (bytes.empty() && is_polled_) log.take_rest(lines);
    // An engine that shuts down ends its answers properly, and may leave its containers running.
    const bool stays_open = bytes.empty() && is_alive && fed && log.is_within_long_line();
    if (bytes.empty() && !stays_open) log.finish(lines);
    // If its oldest archive is older than the time asked for, the engine leaves out all archives.
    if (rotation_.compresses && from_ == From::place &&
        (begins_behind_place(lines) || (!lines.empty() && place_.has_only_second()) ||
         (stays_open && !answer_->has_begun && place_.since_ns > 0)))
      co_return ask_again(From::beginning);
    if (check_ && co_await has_skipped_files(stop)) co_return ask_again(From::place);
    set_error("");
    note_untimed(log.take_untimed());
    CO_TRY(co_await hand_on(std::move(lines), stop));
    if (!answer_->has_held()) due_ = log.deadline().value_or(now + open_line_wait);
    CO_TRY(fed);
    if (stays_open) co_return Result<>();
    if (bytes.empty()) break;
  }
  co_await let_go(stop);
  co_return Result<>();
}

// Passes on the text of the unfinished lines that are due by `due_until`.
Task<Result<>> ContainerTail::hand_on_open(SteadyTime due_until, StopToken stop) {
  std::vector<LogLine> pieces;
  answer_->log.flush(due_until, pieces);
  co_return co_await hand_on(std::move(pieces), std::move(stop));
}

struct ContainerTail::Batch {
  std::vector<LogLine> lines;
  std::vector<LogEntry> entries;
};

Task<Result<>> ContainerTail::deliver(std::shared_ptr<Batch> batch, StopToken stop) {
  co_return co_await Forwarder::deliver(environment_.forwarder, batch->entries, batch,
                                        Duration::max(), stop, {.reader = &route_});
}

Task<Result<>> ContainerTail::hand_on(std::vector<LogLine> lines, StopToken stop) {
  Place& skipped = answer_->skipped;
  const auto batch = std::make_shared<Batch>();
  Place reached = place_;
  size_t empty_lines = 0;
  if (begins_behind_place(lines)) {
    count_gap(environment_.metrics, "rotated");
    logger_.warn("the log was rotated while it wasn't followed, so lines may be missing");
  }
  answer_->has_begun |= !lines.empty();
  for (LogLine& line : lines) {
    const bool is_before_place =
        !answer_->has_passed_latest && line.timestamp_ns < skipped.since_ns;
    if ((from_ == From::beginning && is_before_place) || !answer_->remove_known(line)) continue;
    // No line after the first new one can have been delivered before.
    if (!line.is_open) limit_skipping(skipped.of(other_than(line.output)), line.other_held_bytes);
    empty_lines += line.text.empty() && reached.of(line.output).open_bytes == 0 && !line.is_open;
    move_behind(line, reached);
    LogLine& held = answer_->held[static_cast<size_t>(line.output)];
    if (!remove_repeated(held, line)) batch->lines.push_back(std::exchange(held, {}));
    if (!line.text.empty()) batch->lines.push_back(std::move(line));
  }
  for (const LogLine& line : batch->lines) {
    if (line.is_open) environment_.split_lines.add();
    batch->entries.push_back(
        {.labels = line.output == Output::standard ? standard_output_.get() : standard_error_.get(),
         .timestamp_ns = line.timestamp_ns,
         .line = line.text});
  }
  if (batch->entries.empty() && reached.outputs == place_.outputs) co_return Result<>();
  if (!batch->entries.empty()) {
    const auto delivered = co_await deliver(batch, stop);
    // The unfinished lines would move the position past the undelivered entries.
    if (!delivered) answer_.reset();
    CO_TRY(delivered);
  }
  environment_.entries.add(static_cast<double>(batch->entries.size()));
  environment_.empty_lines.add(static_cast<double>(empty_lines));
  reached.set_since(batch->lines, answer_->log.open_since());
  place_ = reached;
  environment_.places->put(container_id_, labels_text_, place_);
  co_return Result<>();
}

// The delivered bytes of an open line are skipped by their number. If the engine has deleted the
// beginning of the line since, that would skip new text.
void ContainerTail::limit_skipping(OutputPlace& known, size_t held_bytes) const {
  if (known.open_bytes <= held_bytes) return;
  known.open_bytes = held_bytes;
  logger_.warn("the engine has deleted the beginning of an open line, so a part may be missing");
}

void ContainerTail::note_untimed(uint64_t lines) {
  if (lines == 0) return;
  logger_.error("could not extract timestamp, skipping lines", {{"count", std::to_string(lines)}});
  environment_.parsing_errors.add(static_cast<double>(lines));
}

ContainerTail::Status ContainerTail::status() const {
  const MutexLock lock(mutex_);
  return {.is_running = is_running_,
          .last_error = last_error_,
          .position = environment_.places->text(container_id_, labels_text_)};
}

void ContainerTail::set_running(bool is_running) {
  const MutexLock lock(mutex_);
  is_running_ = is_running;
}

void ContainerTail::set_error(std::string error) {
  const MutexLock lock(mutex_);
  last_error_ = std::move(error);
}

}  // namespace alloy::loki::source_docker
