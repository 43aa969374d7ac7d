#include "components/loki/source/docker/container_tail.h"

#include <charconv>
#include <tuple>

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/text.h"
#include "signals/log_batch_builder.h"

namespace alloy::loki::source_docker {
namespace {

constexpr Duration restart_interval = 5s;
// The engine is expected to send what it has of an open line within this time.
constexpr Duration backlog_time_max = 30s;
constexpr Duration open_line_wait = 60s;
constexpr int64_t second_ns = 1'000'000'000;
constexpr size_t error_size_max = 64 << 10;
constexpr std::string_view cursor_prefix = "cursor-";
// A position that doesn't count its followers takes all older lines for known.
constexpr uint64_t all_followers = uint64_t{1} << 62;

PositionKey key_of(const std::string& container_id, const std::string& labels) {
  return {std::string(cursor_prefix) + container_id, labels};
}

int64_t to_integer(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string seconds_text(int64_t timestamp_ns) { return std::to_string(timestamp_ns / second_ns); }

// Removes what is known of a line with the time of the place. Returns false if that is all of it.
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

// Compares a line with the text that was held of its output when an answer broke off. Returns false
// if the line doesn't repeat that, because the engine has deleted it.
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

Result<std::shared_ptr<Places>> Places::open(const std::string& folder,
                                             outgoing::StoredData* stored) {
  TRY(auto seconds, PositionsFile::open(folder + "/positions.yml", stored));
  TRY(auto exact, PositionsFile::open(folder + "/positions_exact.yml", stored));
  return std::shared_ptr<Places>(new Places(std::move(seconds), std::move(exact)));
}

Place Places::get(const std::string& container_id) const {
  Place furthest;
  for (const auto& [key, seconds] : seconds_->all_of(key_of(container_id, "").path)) {
    const Place place = get(key, seconds);
    if (std::pair(place.latest(), place.followers) >
        std::pair(furthest.latest(), furthest.followers))
      furthest = place;
  }
  return furthest;
}

Place Places::get(const PositionKey& key, const std::string& seconds) const {
  // It is a time and a count for each of: where to go on, stdout and stderr. The open bytes of both
  // come next, then their followers. Earlier releases wrote only the first pair. It is ignored if
  // another program has changed the other file.
  const std::string exact = exact_->get(key).value_or("");
  const std::vector<std::string_view> words = split(exact, ' ');
  const auto count_at = [&](size_t index, uint64_t otherwise) {
    return index < words.size() ? static_cast<uint64_t>(to_integer(words[index])) : otherwise;
  };
  const auto pair_at = [&](size_t index) {
    if (index + 1 >= words.size()) index = 0;
    return OutputPlace{to_integer(words[index]), count_at(index + 1, 0)};
  };
  if (words.size() >= 2 && seconds_text(pair_at(0).timestamp_ns) == seconds) {
    Place place{pair_at(0).timestamp_ns, {pair_at(2), pair_at(4)}};
    for (size_t i = 0; i < place.outputs.size(); ++i) {
      place.outputs[i].open_bytes = count_at(6 + i, 0);
      place.followers[i] = count_at(8 + i, all_followers);
    }
    return place;
  }
  const OutputPlace both{.timestamp_ns = to_integer(seconds) * second_ns};
  return {both.timestamp_ns, {both, both}, {all_followers, all_followers}};
}

void Places::put(const std::string& container_id, const std::string& labels, Place place) {
  const PositionKey key = key_of(container_id, labels);
  const auto& [out, error] = place.outputs;
  uint64_t count = 0;
  for (const OutputPlace& output : place.outputs)
    count += output.timestamp_ns == place.since_ns ? output.count : 0;
  exact_->put(
      key, fmt::format("{} {} {} {} {} {} {} {} {} {}", place.since_ns, count, out.timestamp_ns,
                       out.count, error.timestamp_ns, error.count, out.open_bytes, error.open_bytes,
                       place.followers[0], place.followers[1]));
  seconds_->put(key, seconds_text(place.since_ns));
}

void Places::forget(const std::string& container_id) {
  for (PositionsFile* file : {seconds_.get(), exact_.get()})
    for (const auto& [key, position] : file->all_of(key_of(container_id, "").path))
      file->remove(key);
}

std::set<std::string> Places::containers() const {
  std::set<std::string> ids;
  for (const auto& [key, position] : seconds_->all())
    if (key.path.starts_with(cursor_prefix)) ids.insert(key.path.substr(cursor_prefix.size()));
  return ids;
}

std::string Places::text(const std::string& container_id, const std::string& labels) const {
  return seconds_->get(key_of(container_id, labels)).value_or("");
}

std::vector<PositionsOwner::File> Places::files() const {
  const auto explain = [](const PositionKey& key) {
    const std::string_view path = key.path;
    return PositionsOwner::Entry{
        path.substr(path.starts_with(cursor_prefix) ? cursor_prefix.size() : 0)};
  };
  return {{.positions = exact_.get(), .name = "positions_exact.yml", .explain = explain},
          {.positions = seconds_.get(), .explain = explain}};
}

void count_gap(MetricRegistry& metrics, std::string reason) {
  metrics
      .counter("loki_source_docker_log_gaps_total", "Number of places where a log may lack lines.",
               {{"reason", std::move(reason)}})
      .add();
}

Result<> Places::save() {
  TRY(exact_->save());
  return seconds_->save();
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

// Without labels, if the rules drop the target, as Grafana Alloy does it.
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
  int last_attempts = 12;  // They outlast a restart of the engine.
  for (bool is_last = false; !is_last && !reading.stop_requested();) {
    is_last = self->is_leaving_;
    if (clock.steady() >= self->due_) co_await self->let_go(stop);
    const auto followed = co_await self->follow(reading);
    self->set_running(false);
    if (reading.stop_requested()) break;
    if (!followed) {
      if (followed.error().kind() == ErrorKind::not_found) {
        if (self->is_cut_) {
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
      if (is_last && self->is_cut_) {
        is_last = --last_attempts == 0;
        if (is_last) count_gap(self->environment_.metrics, "removed");
        if (!is_last) co_await clock.sleep(restart_interval, reading);
      }
    }
    if (!self->is_leaving_) co_await clock.sleep(restart_interval, reading);
  }
  // The container still runs, so its target may come back for the whole lines.
  if (self->answer_ && reading.stop_requested())
    co_await clock.sleep(self->due_ - clock.steady(), stop);
  if (!stop.stop_requested()) co_await self->let_go(stop);
}

// Passes on the open lines of an answer that has broken off.
Task<> ContainerTail::let_go(StopToken stop) {
  if (!answer_) co_return;
  std::vector<LogLine> pieces;
  answer_->log.cut_off(pieces);
  if (!co_await hand_on(std::move(pieces), stop)) co_return;
  pieces = {std::exchange(answer_->held[0], {}), std::exchange(answer_->held[1], {})};
  std::erase_if(pieces, [](const LogLine& piece) { return piece.text.empty(); });
  answer_->skipped = {};
  (void)co_await hand_on(std::move(pieces), std::move(stop));
  answer_.reset();
}

void ContainerTail::begin_answer(LogStream::Form form) {
  const auto engine = engine_->is_podman() ? LogStream::Engine::podman : LogStream::Engine::docker;
  const auto former = std::exchange(
      answer_, std::make_unique<Answer>(LogStream(form, environment_.memory, engine), place_));
  std::vector<LogLine> pieces;
  if (former) former->log.cut_off(pieces);
  for (LogLine& piece : pieces) {
    if (!former->remove_known(piece)) continue;
    LogLine& held = answer_->held[static_cast<size_t>(piece.output)];
    piece.text.insert(0, held.text);
    held = std::move(piece);
  }
}

Task<> ContainerTail::leave(std::shared_ptr<ContainerTail> self, StopToken stop) {
  self->is_leaving_ = true;
  const auto about = co_await self->engine_->get(
      fmt::format("/containers/{}/json", self->container_id_), std::move(stop));
  // The engine still serves an open request after the container has been removed.
  const bool has_ended = about ? !about->root()["State"]["Running"].boolean()
                               : about.error().kind() == ErrorKind::not_found;
  if (!has_ended) self->reading_.request_stop();
}

std::string ContainerTail::logs_path() const {
  // Podman reads the time as a floating-point number, and sends only what is later.
  const int64_t margin_ns = engine_->is_podman() ? 1000 : 0;
  const int64_t since_ns = std::max<int64_t>(place_.since_ns - margin_ns, 0);
  std::string since = seconds_text(since_ns);
  if (const int64_t rest = since_ns % second_ns; rest != 0) since += fmt::format(".{:09}", rest);
  return fmt::format("/containers/{}/logs?follow=1&since={}&stderr=1&stdout=1&tail=&timestamps=1",
                     container_id_, since);
}

// Once through the logs, until they end.
Task<Result<>> ContainerTail::follow(StopToken stop) {
  CO_TRY(const auto about,
         co_await engine_->get(fmt::format("/containers/{}/json", container_id_), stop));
  const JsonNode state = about.root()["State"];
  const bool has_terminal = about.root()["Config"]["Tty"].boolean();
  const bool is_alive = state["Running"].boolean();
  const std::string finished(state["FinishedAt"].text());
  CO_TRY(about.check());
  // One that has ended has nothing new to say since we have read to the end. The engine's clock and
  // ours need not agree.
  if (!is_alive && !finished.empty() && finished == end_read_) co_return Result<>();
  if (is_alive && is_leaving_) co_return Result<>();
  set_running(true);
  CO_TRY(std::string url, co_await engine_->url_of(logs_path(), stop));
  TaskGroup filling(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  const auto stream = std::make_shared<net::AnswerStream>(StreamRoom::unread_bytes_min);
  StopSource give_up;
  const std::stop_callback pass_on(stop, [&give_up] { give_up.request_stop(); });
  net::Request request{.url = std::move(url), .timeout = 0s, .body_size_max = 0};
  filling.spawn(
      net::AnswerStream::fill(stream, engine_->client(), std::move(request), give_up.get_token()));
  const auto form = has_terminal ? LogStream::Form::terminal : LogStream::Form::frames;
  const auto read = co_await this->read(stream, form, is_alive, give_up.get_token());
  is_cut_ = !read && (is_cut_ || stream->status() == 200);
  if (read && !is_alive && !answer_) end_read_ = finished;
  if (answer_ && !answer_->log.holds_text() && !answer_->has_held()) answer_.reset();
  give_up.request_stop();
  co_await filling.join();
  co_return read;
}

Task<Result<>> ContainerTail::read(std::shared_ptr<net::AnswerStream> stream, LogStream::Form form,
                                   bool is_alive, StopToken stop) {
  StreamRoom::Seat seat(environment_.room);
  std::string refusal;
  std::optional<SteadyTime> backlog_end;  // It is set once this answer has begun.
  while (true) {
    if (backlog_end) CO_TRY(co_await make_room(&seat, stream.get(), stop));
    std::optional<SteadyTime> deadline = answer_ ? std::optional(due_) : std::nullopt;
    if (backlog_end && !answer_->has_held()) deadline = answer_->log.deadline();
    CO_TRY(const auto next, co_await stream->read_until(&environment_.clock, deadline, stop));
    seat.begin_delivery();
    if (!next && !backlog_end) co_return Result<>();
    if (!next) {
      std::vector<LogLine> pieces;
      answer_->log.flush(answer_->has_held() ? SteadyTime::max() : *deadline, pieces);
      CO_TRY(co_await hand_on(std::move(pieces), stop));
      if (answer_->has_held()) co_return Result<>();  // The next round passes it on.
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
      if (answer_ && answer_->has_held()) co_await let_go(stop);
      begin_answer(form);
    }
    LogStream& log = answer_->log;
    Place& skipped = answer_->skipped;
    for (const Output output : {Output::standard, Output::error})
      if (now > *backlog_end) limit_skipping(skipped.of(output), log.held_bytes(output));
    const Result<> fed = log.feed(bytes, lines, now);
    const auto is_known = [&](const LogLine& line) {
      return line.timestamp_ns < skipped.of(line.output).timestamp_ns;
    };
    if (std::ranges::any_of(lines, is_known)) backlog_end = now + backlog_time_max;
    // An engine that shuts down ends its answers properly, and may leave its containers running.
    if (bytes.empty() && is_alive && fed && log.is_within_long_line()) co_return Result<>();
    if (bytes.empty()) log.finish(lines);
    set_error("");
    note_untimed(log.take_untimed());
    CO_TRY(co_await hand_on(std::move(lines), stop));
    if (!answer_->has_held()) due_ = log.deadline().value_or(now + open_line_wait);
    CO_TRY(fed);
    if (bytes.empty()) break;
  }
  co_await let_go(stop);
  co_return Result<>();
}

Task<Result<>> ContainerTail::make_room(StreamRoom::Seat* seat, net::AnswerStream* stream,
                                        StopToken stop) {
  LogStream& log = answer_->log;
  const size_t open_bytes = log.held_bytes(Output::standard) + log.held_bytes(Output::error);
  if (co_await seat->admit(stream, open_bytes, stop)) co_return Result<>();
  std::vector<LogLine> pieces;
  log.flush(SteadyTime::max(), pieces);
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
  // An answer begins with the last known line, as long as the engine has that.
  if (!lines.empty() && !std::exchange(answer_->has_lines, true) && place_.latest().count > 0 &&
      lines.front().timestamp_ns > place_.latest().timestamp_ns) {
    count_gap(environment_.metrics, "rotated");
    logger_.warn("the log was rotated while it wasn't followed, so lines may be missing");
  }
  for (LogLine& line : lines) {
    if (!answer_->remove_known(line)) continue;
    // Nothing that comes after a new line can have been delivered.
    if (!line.is_open) limit_skipping(skipped.of(other_than(line.output)), line.other_held_bytes);
    move_behind(line, reached);
    LogLine& held = answer_->held[static_cast<size_t>(line.output)];
    if (!remove_repeated(held, line)) batch->lines.push_back(std::exchange(held, {}));
    if (!line.text.empty()) batch->lines.push_back(std::move(line));
  }
  for (const LogLine& line : batch->lines) {
    if (line.is_open) {
      environment_.metrics
          .counter("loki_source_docker_split_lines_total",
                   "Number of pieces that were passed on before their line had ended.")
          .add();
    }
    batch->entries.push_back(
        {.labels = line.output == Output::standard ? standard_output_.get() : standard_error_.get(),
         .timestamp_ns = line.timestamp_ns,
         .line = line.text});
  }
  if (batch->entries.empty() && reached.outputs == place_.outputs) co_return Result<>();
  if (!batch->entries.empty()) {
    const auto delivered = co_await deliver(batch, stop);
    // The open lines would move the position past these.
    if (!delivered) answer_.reset();
    CO_TRY(delivered);
  }
  environment_.entries.add(static_cast<double>(batch->entries.size()));
  const int64_t latest_ns = reached.latest().timestamp_ns;
  reached.since_ns = std::min(latest_ns, answer_->log.open_since().value_or(latest_ns));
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
