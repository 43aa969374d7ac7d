// loki.source.cloudflare pulls the logs of a zone from Cloudflare, window by window.
#include <charconv>
#include <map>
#include <sstream>

#include <fmt/format.h>

#include "base/backoff.h"
#include "base/mutex.h"
#include "base/system/environment.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/source/cloudflare/fields.h"
#include "components/loki/source/cloudflare/passed_lines.h"
#include "components/shared/cursors/saved_positions.h"
#include "net/http/client/answer_stream.h"
#include "net/url.h"
#include "services/identity.h"
#include "signals/log_batch_builder.h"
#include "text/json_document.h"

namespace alloy::loki::source_cloudflare {
namespace {

struct Arguments {
  Secret api_token;
  std::string zone_id;
  std::map<std::string, std::string> labels;
  int64_t workers = 3;
  Duration pull_range = 1min;
  FieldsType fields_type = FieldsType::standard;
  std::vector<std::string> additional_fields;
  std::vector<LogsReceiverPointer> forward_to;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::api_token>("api_token", "Token for the API."),
        required<&T::zone_id>("zone_id", "Id of the zone."),
        optional<&T::labels>("labels", "Labels to add to every entry."),
        optional<&T::workers>("workers", "Maximum number of parallel requests."),
        optional<&T::pull_range>("pull_range", "Length of a time window."),
        optional<&T::fields_type>("fields_type",
                                  "Fields to request: default, minimal, extended, all or custom."),
        optional<&T::additional_fields>("additional_fields",
                                        "Fields to request in addition to those of `fields_type`."),
        required<&T::forward_to>("forward_to", "Components that receive the entries."));
  }
  Result<> validate() const {
    if (pull_range <= 0s) return fail("pull_range must be a positive duration", ErrorKind::invalid);
    if (workers < 1) return fail("workers must be greater than zero", ErrorKind::invalid);
    return {};
  }
};

// Cloudflare's logs are only complete after this delay.
constexpr Duration delay = 1min;
constexpr Duration save_interval = 1s;
constexpr Duration pull_timeout = 10min;
constexpr Duration pause_min = 1s;
constexpr Duration pause_max = 10s;
constexpr size_t line_size_max = 16 << 20;
constexpr size_t refusal_size_max = 64 << 10;

struct Range {
  WallTime start;
  WallTime end;
};

std::vector<Range> split(Range whole, int64_t parts) {
  std::vector<Range> ranges;
  const Duration length = (whole.end - whole.start) / parts;
  for (int64_t i = 0; i < parts; ++i)
    ranges.push_back(
        {whole.start + i * length, i == parts - 1 ? whole.end : whole.start + (i + 1) * length});
  return ranges;
}

int64_t timestamp_of(std::string_view line, WallTime now) {
  const auto document = JsonDocument::parse(line);
  if (!document) return now.time_since_epoch().count();
  const int64_t time = document->root()["EdgeStartTimestamp"].integer();
  return document->check() && time != 0 ? time : now.time_since_epoch().count();
}

struct DebugInfo {
  bool ready = false;
  std::map<std::string, std::string> details;

  static constexpr auto schema() {
    return fields(required<&DebugInfo::ready>("ready", "Whether the component is pulling logs."),
                  required<&DebugInfo::details>("target_info", "State of the requests."));
  }
};

class Cloudflare final : public AwaitingComponentWith<Arguments> {
 public:
  explicit Cloudflare(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  // The settings that only change with the arguments.
  struct Target {
    Arguments arguments;
    PositionKey key;
    std::string fields;
    SeriesRef labels;
  };
  using TargetPointer = std::shared_ptr<const Target>;

  Task<> pull_windows(TargetPointer target, StopToken stop);
  // A part of a time window, with the result of pulling it.
  struct Part {
    Range range;
    PassedLines passed = {};
    Result<> result = fail("not pulled", ErrorKind::stopped);
  };
  Task<Result<>> pull_parts(TargetPointer target, std::vector<Part>* parts, StopToken stop);
  Task<> pull_part(TargetPointer target, Part* part, StopToken stop);
  Task<Result<>> pull_once(TargetPointer target, Part* part, StopToken stop);
  Task<Result<>> hand_on(TargetPointer target, std::string text, PassedLines* passed,
                         StopToken stop);
  std::optional<WallTime> position_of(const Target& target) const;
  Task<> save_positions(StopToken stop);
  void set_error(std::string error);
  TargetPointer current_target() const;

  SeriesStore& store_;
  const std::shared_ptr<Forwarder> forwarder_;
  Counter& entries_;
  Counter& skipped_;
  Gauge& last_end_;
  PositionsOwner owner_{options()};
  std::shared_ptr<PositionsFile> positions_;
  std::shared_ptr<net::HttpClient> client_;
  Event changed_;
  mutable Mutex mutex_;
  TargetPointer target_ GUARDED_BY(mutex_);
  std::string error_ GUARDED_BY(mutex_);
};

Cloudflare::Cloudflare(Options options)
    : AwaitingComponentWith(std::move(options)),
      store_(this->options().services.get<SeriesStore>()),
      forwarder_(Forwarder::create(this->options())),
      entries_(this->options().metrics.counter(
          "loki_source_cloudflare_target_entries_total",
          "Total number of successful entries sent via the cloudflare target.",
          flow::in(flow::logs))),
      skipped_(this->options().metrics.counter(
          "loki_source_cloudflare_target_skipped_ranges_total",
          "Total number of ranges of time that Cloudflare keeps no more.",
          flow::lost(flow::logs, "too_old"))),
      last_end_(this->options().metrics.gauge(
          "loki_source_cloudflare_target_last_requested_end_timestamp",
          "The last cloudflare request end timestamp fetched. This allows to calculate how far the "
          "target is behind.")) {}

Task<Result<>> Cloudflare::update(Arguments arguments) {
  if (positions_ == nullptr) {
    CO_TRY(positions_, co_await open_saved_positions(options()));
    const auto* identity = options().services.find<Identity>();
    net::HttpClientOptions client;
    if (identity != nullptr) client.user_agent = identity->user_agent;
    client.proxy.from_environment = true;
    CO_TRY(client_, net::HttpClient::create(options().executor.any(), std::move(client)));
  }
  auto target = std::make_shared<Target>();
  for (const std::string& field : fields_of(arguments.fields_type, arguments.additional_fields))
    target->fields += (target->fields.empty() ? "" : ",") + field;
  LabelBuilder labels;
  for (const auto& [name, value] : arguments.labels) labels.set(name, value);
  target->labels = store_.intern(labels.labels());
  target->key = {"cursor-" + arguments.zone_id, labels.build().describe()};
  forwarder_->route().set_receivers(arguments.forward_to, outgoing::no_targets);
  target->arguments = std::move(arguments);
  const MutexLock lock(mutex_);
  target_ = std::move(target);
  changed_.notify();
  co_return Result<>();
}

Task<> Cloudflare::run(StopToken stop) {
  co_await owner_.inherit(*positions_, stop);
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(Forwarder::run(forwarder_, stop));
  tasks.spawn(save_positions(stop));
  while (!stop.stop_requested()) {
    StopSource end;
    const std::stop_callback pass_on(stop, [&end] { end.request_stop(); });
    TaskGroup pulling(options().strand, TaskGroup::Strands::shared);
    const TargetPointer target = current_target();
    pulling.spawn(pull_windows(target, end.get_token()));
    while (!stop.stop_requested() && target == current_target()) co_await changed_.wait(stop);
    end.request_stop();
    co_await pulling.join();
  }
  co_await tasks.join();
  (void)co_await run_blocking(options().executor.blocking(),
                              [positions = positions_] { return positions->save(); });
  owner_.leave();
}

PositionKey key_of_pulled(const Arguments& arguments) {
  return {"cursor-" + arguments.zone_id, "pulled"};
}

// Returns the end of the next time window to pull, or nothing before the first pull.
std::optional<WallTime> Cloudflare::position_of(const Target& target) const {
  const auto text = positions_->get(target.key);
  int64_t ns = 0;
  if (text) std::from_chars(text->data(), text->data() + text->size(), ns);
  // Unlike the position, this stored entry doesn't depend on `pull_range` and `labels`. It is used
  // unless another program has advanced the position since.
  int64_t pulled_ns = 0;
  int64_t next_ns = 0;
  std::istringstream(positions_->get(key_of_pulled(target.arguments)).value_or("")) >> pulled_ns >>
      next_ns;
  if (pulled_ns != 0 && ns <= next_ns)
    return WallTime(std::chrono::nanoseconds(pulled_ns)) + target.arguments.pull_range;
  if (ns == 0) return std::nullopt;
  return WallTime(std::chrono::nanoseconds(ns));
}

Task<> Cloudflare::pull_windows(TargetPointer target, StopToken stop) {
  const SteadyTime began = clock().steady();
  const Duration length = target->arguments.pull_range;
  std::optional<WallTime> next = position_of(*target);
  Backoff backoff(pause_min, pause_max);
  constexpr int64_t workers_max = 256;
  if (target->arguments.workers > workers_max)
    logger().warn("workers is above its limit, which is used instead", {{"limit", workers_max}});
  std::vector<Part> parts;  // The current window's parts, kept until all have succeeded.
  while (!stop.stop_requested()) {
    const WallTime latest = clock().wall() - delay;
    // Pulling a window before it is due would repeat logs. A position more than one window ahead
    // was stored while the clock was wrong.
    if (next && *next > latest && *next <= latest + length) {
      co_await clock().sleep(*next - latest, stop);
      continue;
    }
    // The first window ends where pulling began, also if the clock was set meanwhile.
    const WallTime wanted = next.value_or(clock().wall() - (clock().steady() - began));
    const WallTime end = parts.empty() ? std::min(wanted, latest) : parts.back().range.end;
    const Range window{end - length, end};
    // A reload or restart before the first success must not begin at a later time.
    if (!next && parts.empty()) {
      positions_->put(key_of_pulled(target->arguments),
                      fmt::format("{} {}", window.start.time_since_epoch().count(),
                                  end.time_since_epoch().count()));
    }
    if (parts.empty()) {
      for (const Range& range : split(window, std::min(target->arguments.workers, workers_max))) {
        parts.push_back({.range = range});
      }
    }
    const auto pulled = co_await pull_parts(target, &parts, stop);
    // Logs that were delivered while the component was stopping must not be repeated.
    if (!pulled && stop.stop_requested()) break;
    set_error(pulled ? "" : pulled.error().message());
    if (!pulled) {
      logger().error("failed to pull logs", {{"err", pulled.error()},
                                             {"start", format_rfc3339(window.start)},
                                             {"end", format_rfc3339(window.end)}});
      report_outage(pulled.error().message());
      co_await clock().sleep(backoff.next(), stop);
      continue;
    }
    parts.clear();
    report_healthy("pulling logs");
    backoff.reset();
    last_end_.set(static_cast<double>(end.time_since_epoch().count()) / 1e9);
    next = end + length;
    const int64_t next_ns = next->time_since_epoch().count();
    positions_->put(target->key, std::to_string(next_ns));
    positions_->put(key_of_pulled(target->arguments),
                    fmt::format("{} {}", end.time_since_epoch().count(), next_ns));
  }
}

// Each worker pulls a part of the window. Parts that have succeeded aren't pulled again.
Task<Result<>> Cloudflare::pull_parts(TargetPointer target, std::vector<Part>* parts,
                                      StopToken stop) {
  TaskGroup workers(options().strand, TaskGroup::Strands::shared);
  for (Part& part : *parts) {
    if (!part.result) workers.spawn(pull_part(target, &part, stop));
  }
  co_await workers.join();
  for (const Part& part : *parts) CO_TRY(part.result);
  co_return Result<>();
}

// Only what has failed is pulled again.
Task<> Cloudflare::pull_part(TargetPointer target, Part* part, StopToken stop) {
  const Range range = part->range;
  constexpr int tries = 5;
  Backoff backoff(pause_min, pause_max);
  for (int i = 0; i < tries && !stop.stop_requested(); ++i) {
    if (i > 0) co_await clock().sleep(backoff.next(), stop);
    part->result = co_await pull_once(target, part, stop);
    if (part->result) co_return;
    const std::string& message = part->result.error().message();
    if (message.contains("too early: logs older than")) {
      logger().warn("failed iterating over logs, out of cloudflare range, not retrying",
                    {{"err", part->result.error()},
                     {"start", format_rfc3339(range.start)},
                     {"end", format_rfc3339(range.end)}});
      skipped_.add(1);
      part->result = {};
      co_return;
    }
  }
}

Task<Result<>> Cloudflare::pull_once(TargetPointer target, Part* part, StopToken stop) {
  part->passed.begin_attempt();
  std::string base = environment("ALLOY_CLOUDFLARE_API_URL");
  if (base.empty()) base = "https://api.cloudflare.com/client/v4";
  const std::string query = net::encode_query({{"start", format_rfc3339(part->range.start)},
                                               {"end", format_rfc3339(part->range.end)},
                                               {"fields", target->fields},
                                               {"timestamps", "unixnano"}});
  net::Request request{
      .url = fmt::format("{}/zones/{}/logs/received?{}", base, target->arguments.zone_id, query),
      .timeout = pull_timeout,
      .body_size_max = 0};
  request.headers.add("Authorization", "Bearer " + target->arguments.api_token.value);
  const auto stream = std::make_shared<net::AnswerStream>();
  StopSource give_up;
  const std::stop_callback pass_on(stop, [&give_up] { give_up.request_stop(); });
  TaskGroup filling(options().strand, TaskGroup::Strands::shared);
  filling.spawn(net::AnswerStream::fill(stream, client_, std::move(request), give_up.get_token()));
  Result<> result;
  std::string unread;
  while (result) {
    auto bytes = co_await stream->read(stop);
    if (!bytes) result = std::unexpected(bytes.error());
    if (!bytes) break;
    const bool is_end = bytes->empty();
    unread += *bytes;
    const bool is_refusal = stream->status() != 200;
    if (is_refusal && (is_end || unread.size() > refusal_size_max))
      result = fail(fmt::format("HTTP status {}: {}", stream->status(),
                                std::string_view(unread).substr(0, refusal_size_max)));
    if (!result || (is_refusal && !is_end)) continue;
    const size_t whole = is_end ? unread.size() : unread.rfind('\n') + 1;
    if (whole == 0 && unread.size() > line_size_max) result = fail("a line is too long");
    if (whole > 0) {
      result = co_await hand_on(target, unread.substr(0, whole), &part->passed, stop);
    }
    unread.erase(0, whole);
    if (is_end) break;
  }
  give_up.request_stop();
  co_await filling.join();
  co_return result;
}

Task<Result<>> Cloudflare::hand_on(TargetPointer target, std::string text, PassedLines* passed,
                                   StopToken stop) {
  struct Batch {
    std::string text;
    std::vector<LogEntry> entries;
  };
  const auto batch = std::make_shared<Batch>();
  batch->text = std::move(text);
  for (const std::string_view line : alloy::split(batch->text, '\n')) {
    if (line.empty() || !passed->is_new(line)) continue;
    batch->entries.push_back({.labels = target->labels.get(),
                              .timestamp_ns = timestamp_of(line, clock().wall()),
                              .line = line});
  }
  if (batch->entries.empty()) co_return Result<>();
  CO_TRY(co_await Forwarder::deliver(forwarder_, batch->entries, batch, Duration::max(), stop));
  entries_.add(static_cast<double>(batch->entries.size()));
  co_return Result<>();
}

Task<> Cloudflare::save_positions(StopToken stop) {
  while (co_await clock().sleep(save_interval, stop) == Wake::elapsed) {
    const auto saved = co_await run_blocking(
        options().executor.blocking(), [positions = positions_] { return positions->save(); });
    if (!saved) logger().error("error writing positions file", {{"error", saved.error()}});
  }
}

Cloudflare::TargetPointer Cloudflare::current_target() const {
  const MutexLock lock(mutex_);
  return target_;
}

void Cloudflare::set_error(std::string error) {
  const MutexLock lock(mutex_);
  error_ = std::move(error);
}

std::optional<Described> Cloudflare::debug_info() const {
  const MutexLock lock(mutex_);
  return described(DebugInfo{.ready = error_.empty(),
                             .details = {{"zone_id", target_->arguments.zone_id},
                                         {"error", error_},
                                         {"position", positions_->get(target_->key).value_or("")},
                                         {"fields", target_->fields}}});
}

}  // namespace
}  // namespace alloy::loki::source_cloudflare

namespace alloy {

extern constexpr ComponentType loki_source_cloudflare = {
    .name = "loki.source.cloudflare",
    .doc = "Pulls the logs of a zone from Cloudflare.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::source_cloudflare::Arguments>,
    .create = create<loki::source_cloudflare::Cloudflare>,
};

}  // namespace alloy
