// otelcol.receiver.loki turns entries of loki components into log records of OpenTelemetry.
#include <algorithm>

#include "base/protobuf.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/converter_component.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "signals/log_parts.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::receiver_loki {
namespace {

struct Arguments {
  OutputArguments output;

  static constexpr auto schema() {
    return fields(
        required_block<&Arguments::output>("output", "Components that receive the records."));
  }
  bool operator==(const Arguments&) const = default;
};

struct Exports {
  LogsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives log entries."));
  }
};

class Converter final : public ExportedReceiver<LogBatch>,
                        public outgoing::LeadsLinesToDestinations,
                        public outgoing::LineRules {
 public:
  explicit Converter(const Options& options)
      : ExportedReceiver(options.global_id() + ".receiver"),
        LineRules(options.services),
        store_(options.services.get<SeriesStore>()),
        clock_(options.clock),
        metrics_(options.metrics),
        outputs_(options) {}
  void configure(const Arguments& arguments) {
    announce_rules({}, arguments.output.logs);
    outputs_.set(arguments.output);
  }
  outgoing::OutputIdentity line_destinations() const override {
    return outputs_.destinations(otlp::Signal::logs);
  }

 private:
  // Each record has a copy of its labels, so a small request can stand for much.
  Result<> take(const LogBatch& batch) override {
    const Series* last = nullptr;
    size_t bytes_of_last = 0;
    const auto label_bytes = [&](const LogEntry& entry) {
      if (std::exchange(last, entry.labels) == entry.labels) return bytes_of_last;
      bytes_of_last = 0;
      for (const Label& label : store_.labels_of(*last))
        bytes_of_last += otlp::RequestBudget::part_bytes + label.name.size() + label.value.size();
      return bytes_of_last;
    };
    size_t batch_bytes = 0;
    for (const LogEntry& entry : batch.entries) batch_bytes += sizeof entry + entry.line.size();
    otlp::RequestBudget budget(batch_bytes);
    for (const LogEntry& entry : batch.entries) {
      if (budget.add_bytes(label_bytes(entry))) continue;
      return count_rejection(metrics_, otlp::Signal::logs, batch.entries.size(),
                             budget.check().error());
    }
    return take_in_parts(
        this, batch,
        [&](const LogEntry& entry) { return bytes_of_entry(entry) + label_bytes(entry); },
        [&](const LogBatch& part, BatchPart) { return convert(part); });
  }

  // Each record is encoded at once, because its tree takes many times the size of its line.
  std::string encode(const LogBatch& batch) const {
    constexpr uint32_t records_field = 2;
    constexpr uint32_t scopes_field = 2;
    constexpr uint32_t resources_field = 1;
    Scratch scratch;
    std::string all;
    std::string one;
    for (const LogEntry& entry : batch.entries) {
      scratch.reset();
      const auto record = otlp::Lazy<otlp::LogRecord>::create(scratch);
      fill(record.edit(), entry, batch.read_at_ns, scratch);
      one.clear();
      record.append_to(one);
      protobuf::append_bytes_field(all, records_field, one);
    }
    for (const uint32_t field : {scopes_field, resources_field})
      protobuf::append_bytes_field(all, field, std::exchange(all, {}));
    return all;
  }

  Result<> convert(const LogBatch& batch) {
    std::string encoded = encode(batch);
    if (auto repaired = otlp::repair_texts(otlp::Signal::logs, encoded))
      encoded = *std::move(repaired);
    return outputs_.receive({.signal = otlp::Signal::logs,
                             .encoded = encoded,
                             .items = batch.entries.size(),
                             .delivery = batch.delivery,
                             .client = outgoing::Withholding::client()});
  }

  // Labels are attributes with a hint that lists them, so that otelcol.exporter.loki makes them
  // labels again.
  void fill(otlp::LogRecord& record, const LogEntry& entry, int64_t read_at_ns,
            Scratch& scratch) const {
    record.time_unix_nano = static_cast<uint64_t>(entry.timestamp_ns);
    // Using the read time makes a retried line encode to the same bytes, which routing needs.
    record.observed_time_unix_nano = static_cast<uint64_t>(
        read_at_ns != 0 ? read_at_ns : clock_.wall().time_since_epoch().count());
    record.body = otlp::AnyValue::text(entry.line);
    std::string hint;
    for (const Label& label : store_.labels_of(*entry.labels)) {
      const std::string_view value = scratch.keep(label.value);
      if (label.name == "filename") {
        const size_t slash = value.rfind('/');
        record.attributes.set(scratch, "log.file.path", otlp::AnyValue::text(value));
        record.attributes.set(scratch, "log.file.name",
                              otlp::AnyValue::text(value.substr(slash + 1)));
      }
      put(scratch, record.attributes, scratch.keep(label.name), otlp::AnyValue::text(value));
      hint += (hint.empty() ? "" : ",") + std::string(label.name);
    }
    if (!hint.empty()) {
      record.attributes.set(scratch, "loki.attribute.labels",
                            otlp::AnyValue::text(scratch.keep(std::string_view(hint))));
    }
    for (const Label& metadata : entry.structured_metadata) {
      put(scratch, record.attributes, metadata.name, otlp::AnyValue::text(metadata.value));
    }
  }

  SeriesStore& store_;
  Clock& clock_;
  MetricRegistry& metrics_;
  Outputs outputs_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_loki

namespace alloy {

extern constexpr ComponentType otelcol_receiver_loki = {
    .name = "otelcol.receiver.loki",
    .doc = "Converts entries of loki components to OpenTelemetry log records.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::receiver_loki::Arguments>,
    .exports = &schema_of<otelcol::receiver_loki::Exports>,
    .create = create<otelcol::ConverterComponent<otelcol::receiver_loki::Converter,
                                                 otelcol::receiver_loki::Arguments,
                                                 otelcol::receiver_loki::Exports>>,
};

}  // namespace alloy
