// otelcol.receiver.awscloudwatch fetches logs from AWS CloudWatch.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "components/otelcol/receiver/awscloudwatch/log_service.h"
#include "components/otelcol/receiver/awscloudwatch/progress.h"
#include "components/otelcol/receiver/awscloudwatch/recent_events.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/clouds/page_tokens.h"
#include "net/url.h"

namespace alloy::otelcol::receiver_awscloudwatch {

Result<> Arguments::validate() const {
  const auto refuse = [](std::string problem) { return fail(problem, ErrorKind::invalid); };
  if (region.empty()) return refuse("no region was specified");
  if (!imds_endpoint.empty() && !net::parse_url(imds_endpoint)) {
    return refuse("unable to parse URI for imds_endpoint: " + imds_endpoint);
  }
  if (logs.max_events_per_request <= 0) {
    return refuse("event limit is improperly configured, value must be greater than 0");
  }
  if (logs.poll_interval < 1s) {
    return refuse("poll interval is incorrect, it must be a duration greater than one second");
  }
  if (logs.groups.autodiscover && !logs.groups.named.empty()) {
    return refuse(
        "both autodiscover and named configs are configured, Only one or the other is "
        "permitted");
  }
  if (logs.groups.autodiscover && logs.groups.autodiscover->limit <= 0) {
    return refuse(
        "the limit of autodiscovery of log groups is improperly configured, value must "
        "be greater than 0");
  }
  return {};
}

namespace {

// Log events may arrive this long after their timestamp.
constexpr int64_t late_milliseconds = 60'000;
// Consecutive requests overlap by at least this many milliseconds, whatever the interval.
constexpr int64_t overlap_min = 10'000;

int64_t milliseconds_of(WallTime time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

class CloudWatchReceiver final : public FetchingReceiver<Arguments> {
 public:
  explicit CloudWatchReceiver(Options options)
      : FetchingReceiver(std::move(options), "awscloudwatch") {}

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    if (!forwarder().has(otlp::Signal::logs)) co_return;
    const auto service = LogService::create(*arguments, options());
    if (!service) {
      logger().error("failed to start receiver", {{"err", service.error().message()}});
      report_unhealthy(service.error().message());
      co_return;
    }
    const std::string folder = arguments->storage
                                   ? arguments->storage->claim_folder(options().id, options())
                                   : options().data_path;
    progress_ = co_await run_blocking(options().executor.blocking(),
                                      [folder] { return Progress::load(folder); });
    recent_ = co_await run_blocking(options().executor.blocking(),
                                    [folder] { return RecentEvents::take(folder); });
    account_ = co_await (*service)->account(stop);
    do {
      const auto polled = co_await poll(*service, arguments, stop);
      if (stop.stop_requested()) break;
      if (polled) {
        report_healthy("reading");
      } else {
        logger().error("there was an error during the poll", {{"err", polled.error().message()}});
        report_outage(polled.error().message());
      }
    } while (co_await clock().sleep(arguments->logs.poll_interval, stop) != Wake::stopped);
    const auto left = co_await run_blocking(options().executor.blocking(),
                                            [&] { return RecentEvents::leave(folder, recent_); });
    if (!left)
      logger().warn("late events may be missed at the next start", {{"err", left.error()}});
  }

  Task<Result<std::vector<Selection>>> select(std::shared_ptr<LogService> service,
                                              const Arguments* arguments, StopToken stop) {
    const GroupArguments& groups = arguments->logs.groups;
    std::vector<Selection> selections;
    for (const NamedArguments& named : groups.named) {
      std::ranges::move(selections_of(named.group_name, named.streams),
                        std::back_inserter(selections));
    }
    if (!groups.named.empty()) co_return selections;
    const DiscoveryArguments wanted = groups.autodiscover.value_or(DiscoveryArguments());
    if (wanted.include_linked_accounts && account_.empty())
      account_ = co_await service->account(stop);
    CO_TRY(const auto found, co_await service->groups(wanted, account_, stop));
    for (const std::string& group : found) {
      std::ranges::move(selections_of(group, wanted.streams), std::back_inserter(selections));
    }
    co_return selections;
  }

  void forget_other_than(const std::vector<Selection>& selections) {
    std::set<std::string> keys;
    for (const Selection& selection : selections) keys.insert(selection.key());
    progress_.limit_others(keys);
    std::erase_if(recent_, [&](const auto& each) { return !keys.contains(each.first); });
  }

  // An error in one group doesn't prevent the others from being read.
  Task<Result<>> poll(std::shared_ptr<LogService> service, const Arguments* arguments,
                      StopToken stop) {
    CO_TRY(const auto selections, co_await select(service, arguments, stop));
    forget_other_than(selections);
    const int64_t end = milliseconds_of(clock().wall());
    Result<> result;
    for (const Selection& selection : selections) {
      const std::string key = selection.key();
      int64_t next = progress_.of(key).value_or(first_time(arguments->logs, end));
      // The clock was ahead when the position was saved.
      if (next > end) next = end - late_milliseconds;
      const auto read = co_await read_group(service, &selection, &next, end, arguments, stop);
      // Save the position even after an error, so that forwarded events aren't read again.
      progress_.set(key, next);
      if (std::exchange(has_passed_on_, false)) {
        if (auto saved = co_await save_progress(); !saved) result = std::move(saved);
      }
      if (stop.stop_requested()) co_return result;
      if (!read) {
        result = fail(fmt::format("log group {}: {}", selection.group, read.error().message()));
      }
    }
    CO_TRY(co_await save_progress());
    co_return result;
  }
  Task<Result<>> save_progress() {
    const Progress saved = progress_;
    co_return co_await run_blocking(options().executor.blocking(),
                                    [saved] { return saved.save(); });
  }

  int64_t first_time(const LogArguments& logs, int64_t now) const {
    if (logs.initial_lookback > 0s) return now - logs.initial_lookback / 1ms;
    if (logs.start_from.empty()) return 0;
    const auto time = TimeLayout("2006-01-02T15:04:05Z07:00").parse(logs.start_from);
    if (time) return time->seconds * 1000;
    logger().error("Unable to parse start time", {{"start_from", logs.start_from}});
    return 0;
  }

  // Reads from `next` on, and moves it behind what was passed on.
  Task<Result<>> read_group(std::shared_ptr<LogService> service, const Selection* selection,
                            int64_t* next, int64_t end, const Arguments* arguments,
                            StopToken stop) {
    RecentEvents& recent = recent_[selection->key()];
    const int64_t overlap =
        std::clamp<int64_t>(arguments->logs.poll_interval / 1ms, overlap_min, late_milliseconds);
    const int64_t start = recent.start(*next, overlap);
    int64_t last = -1;
    std::string token;
    PageTokens tokens;
    do {
      CO_TRY(auto page, co_await service->events(selection, {start, end}, token, stop));
      std::erase_if(page.events, [&](const LogEvent& event) { return recent.contains(event); });
      if (!page.events.empty()) {
        const otlp::Part part = make_logs(page.events, selection->group, arguments->region);
        if (!co_await pass_on(otlp::Signal::logs, part.encoded, part.items, "", stop)) {
          co_return fail("stopped", ErrorKind::stopped);
        }
        has_passed_on_ = true;
      }
      for (const LogEvent& event : page.events) {
        recent.add(event);
        last = std::max(last, event.milliseconds);
      }
      // Pages are in the order of time, and the next one may begin with the same millisecond.
      *next = std::max(*next, last);
      recent.forget_before(*next - overlap);
      token = page.next;
      CO_TRY(tokens.add(token));
    } while (!token.empty());
    *next = std::max({*next, last + 1, end - late_milliseconds});
    co_return Result<>();
  }

  otlp::Part make_logs(const std::vector<LogEvent>& events, const std::string& group,
                       const std::string& region) const {
    using otlp::AnyValue;
    const auto parts = split(group, ':');  // An ARN is arn:aws:logs:REGION:ACCOUNT:log-group:NAME.
    const std::string_view name = parts.size() == 7 ? parts[6] : std::string_view(group);
    const std::string_view account = parts.size() == 7 ? parts[4] : std::string_view(account_);
    TelemetryBuilder<otlp::LogRecord> logs;
    std::map<std::string_view, TelemetryBuilder<otlp::LogRecord>::ScopeItems*> streams;
    const auto observed =
        static_cast<uint64_t>(milliseconds_of(clock().wall())) * uint64_t{1'000'000};
    for (const LogEvent& event : events) {
      auto& stream = streams[event.stream];
      if (stream == nullptr) {
        auto& resource = logs.add_resource();
        otlp::Attributes& attributes = resource.resource.edit().attributes;
        put(logs.scratch(), attributes, "aws.region", AnyValue::text(region));
        put(logs.scratch(), attributes, "cloudwatch.log.group.name", AnyValue::text(name));
        if (!account.empty()) {
          put(logs.scratch(), attributes, "cloud.account.id", AnyValue::text(account));
        }
        if (!event.stream.empty()) {
          put(logs.scratch(), attributes, "cloudwatch.log.stream", AnyValue::text(event.stream));
        }
        stream = &logs.add_scope(resource);
      }
      otlp::LogRecord& record = logs.add(*stream);
      record.time_unix_nano = static_cast<uint64_t>(event.milliseconds) * 1'000'000;
      record.observed_time_unix_nano = observed;
      record.body = AnyValue::text(event.message);
      put(logs.scratch(), record.attributes, "id", AnyValue::text(event.id));
    }
    return logs.build();
  }

  Progress progress_;
  RecentEvents::BySelection recent_;
  bool has_passed_on_ = false;  // Events were passed on since progress_ was saved.
  std::string account_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_awscloudwatch

namespace alloy {

extern constexpr ComponentType otelcol_receiver_awscloudwatch = {
    .name = "otelcol.receiver.awscloudwatch",
    .doc = "Reads logs from AWS CloudWatch.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_awscloudwatch::Arguments>,
    .create = create<otelcol::receiver_awscloudwatch::CloudWatchReceiver>,
};

}  // namespace alloy
