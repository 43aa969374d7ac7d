// loki.echo shows the log entries that it receives in the program's log.
#include <algorithm>

#include <fmt/format.h>

#include "base/time/civil_time.h"
#include "component/component.h"
#include "signals/logs_receiver.h"
#include "text/json/json_value.h"

namespace alloy::loki::echo {
namespace {

struct Arguments {
  static constexpr auto schema() { return fields(); }
};

struct Exports {
  LogsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the entries to print."));
  }
};

// Formats the labels as JSON, sorted by name.
std::string to_json(std::span<const Label> labels) {
  std::vector<Label> sorted(labels.begin(), labels.end());
  std::ranges::sort(sorted, {}, &Label::name);
  std::string json = "{";
  for (const Label& label : sorted) {
    if (json.size() > 1) json += ',';
    append_json_text(label.name, json);
    json += ':';
    append_json_text(label.value, json);
  }
  json += '}';
  return json;
}

// Formats a time with three decimals, as the program's log does.
std::string time_text(int64_t unix_ns) {
  const int64_t milliseconds = floor_divide(unix_ns, 1'000'000);
  const int64_t seconds = floor_divide(milliseconds, 1000);
  const CivilDate date = civil_from_days(floor_divide(seconds, 86400));
  const int64_t clock = seconds - floor_divide(seconds, 86400) * 86400;
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", date.year, date.month, date.day,
                     clock / 3600, clock / 60 % 60, clock % 60, milliseconds - seconds * 1000);
}

class Receiver final : public LogsReceiver {
 public:
  Receiver(const SeriesStore& store, Logger logger, std::string name)
      : store_(store), logger_(std::move(logger)), name_(std::move(name)) {}

  Result<> receive(const LogBatch& batch) override {
    entries_.add(static_cast<double>(batch.entries.size()));
    if (!logger_.is_enabled(LogLevel::info)) return {};
    for (const LogEntry& entry : batch.entries) {
      logger_.info("received log entry",
                   {{"entry", entry.line},
                    {"entry_timestamp", time_text(entry.timestamp_ns)},
                    {"labels", store_.describe(*entry.labels)},
                    {"structured_metadata", to_json(entry.structured_metadata)}});
    }
    return {};
  }
  std::string capsule_display() const override { return name_; }
  double entries_count() const { return entries_.value(); }

 private:
  const SeriesStore& store_;
  const Logger logger_;
  const std::string name_;
  // The counter isn't in the registry, since senders may keep the receiver longer.
  Counter entries_;
};

class Echo final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(Arguments arguments) override;

 private:
  std::shared_ptr<Receiver> receiver_;
};

Result<> Echo::update(Arguments) {
  if (receiver_ == nullptr) {
    const auto& store = options().services.get<SeriesStore>();
    receiver_ = std::make_shared<Receiver>(store, logger(), options().global_id() + ".receiver");
    options().metrics.function("loki_echo_entries_total", "Log entries that have arrived here.",
                               MetricType::counter, flow::out(flow::logs),
                               [receiver = receiver_] { return receiver->entries_count(); });
  }
  set_exports({.receiver = receiver_});
  return {};
}

}  // namespace
}  // namespace alloy::loki::echo

namespace alloy {

extern constexpr ComponentType loki_echo = {
    .name = "loki.echo",
    .doc = "Prints the log entries that it receives to the program's log.",
    .arguments = &schema_of<loki::echo::Arguments>,
    .exports = &schema_of<loki::echo::Exports>,
    .create = create<loki::echo::Echo>,
};

}  // namespace alloy
