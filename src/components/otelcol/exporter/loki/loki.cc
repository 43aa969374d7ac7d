// otelcol.exporter.loki turns log records of OpenTelemetry into entries for loki components.
#include "base/contains.h"
#include "components/otelcol/exporter/loki/log_line.h"
#include "components/otelcol/exporter/loki/record_labels.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "components/otelcol/shared/processing/batch_parts.h"
#include "components/otelcol/shared/processing/converter_component.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "signals/log_batch_builder.h"
#include "signals/otlp/batch_cost.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::exporter_loki {
namespace {

struct Arguments {
  std::vector<LogsReceiverPointer> forward_to;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::forward_to>("forward_to", "Components that receive the entries."));
  }
  bool operator==(const Arguments&) const = default;
};

LineFormat format_of(const otlp::Attributes& attributes, const otlp::Attributes& resource) {
  constexpr std::string_view format_hint = "loki.format";
  const otlp::AnyValue* hint = resource.find(format_hint);
  if (hint == nullptr) hint = attributes.find(format_hint);
  const std::string name = hint == nullptr ? "" : hint->to_text();
  return name == "logfmt" ? LineFormat::logfmt : name == "raw" ? LineFormat::raw : LineFormat::json;
}

size_t count_values(const otlp::Attributes& attributes);

size_t count_values(const otlp::AnyValue& value) {
  size_t count = 1;
  if (value.is(otlp::AnyKind::map)) count += count_values(value.as_map());
  if (value.is(otlp::AnyKind::array))
    for (const otlp::AnyValue& element : value.as_array()) count += count_values(element);
  return count;
}

size_t count_values(const otlp::Attributes& attributes) {
  size_t count = 0;
  for (const otlp::KeyValue& pair : attributes) count += count_values(pair.value);
  return count;
}

using Logs = otlp::Lazy<otlp::Telemetry<otlp::LogRecord>>;

// Each line repeats the attributes of its resource and scope. Sorting and writing one costs more
// than copying its few bytes, so each is charged a fixed extra size.
void charge_repeated_values(const Logs& logs, otlp::RequestBudget& budget) {
  constexpr size_t value_bytes = 16;
  for (const auto& resource : logs.read().resources) {
    const size_t of_resource = count_values(resource.read().resource.read().attributes);
    for (const auto& scope : resource.read().scopes) {
      const size_t values = of_resource + count_values(scope.read().scope.read().attributes);
      budget.add_bytes(values * scope.read().items.size() * value_bytes);
    }
  }
}

class Input final : public ExportedReceiver<otlp::Batch>,
                    public LeadsToDestinations,
                    public outgoing::LineRules {
 public:
  explicit Input(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        LineRules(options.services),
        store_(options.services.get<SeriesStore>()),
        clock_(options.clock),
        metrics_(options.metrics),
        limits_(OutputLimits::of(options.services)),
        not_logs_(options.metrics.counter("otelcol_exporter_loki_ignored_items_total",
                                          "Items that came here and aren't log records.",
                                          flow::left_out(flow::logs, "other_signal"))),
        received_(options.metrics.counter("otelcol_exporter_loki_entries_total",
                                          "Log records that came here.", flow::in(flow::logs))),
        converted_(options.metrics.counter("otelcol_exporter_loki_entries_processed",
                                           "Log records that became entries.",
                                           flow::out(flow::logs))),
        failed_(options.metrics.counter("otelcol_exporter_loki_entries_failed",
                                        "Log records that could not become entries.",
                                        flow::lost(flow::logs, "too_large"))),
        route_(options.services.find<outgoing::StoredData>()) {}

  void configure(Arguments arguments) {
    announce_rules({}, arguments.forward_to);
    route_.announce({arguments.forward_to});
    fanout_.set_receivers(arguments.forward_to);
    route_.set({std::move(arguments.forward_to)});
  }
  outgoing::OutputIdentity destinations(otlp::Signal) const override {
    outgoing::OutputIdentity all;
    for (const auto& [writer, tenants] : route_.writers())
      if (!writer.address.empty()) all.push_back(destination_of(writer, tenants));
    return all;
  }

 private:
  // The destination gets this input's name, the only part that earlier releases stored.
  outgoing::DestinationIdentity destination_of(outgoing::DestinationIdentity writer,
                                               const std::set<std::string>& tenants) const {
    writer.name = name();
    for (const std::string& tenant : tenants) add_stage_tenant(writer, tenant);
    return writer;
  }

  // Returns the writers that must not get the batch. Their numbers omit tenants that stages set.
  std::vector<uint64_t> excluded_writers(const otlp::Batch& batch) const {
    if (!batch.client || batch.client->withheld_from.empty()) return {};
    std::vector<uint64_t> numbers;
    for (const auto& [writer, tenants] : route_.writers()) {
      const uint64_t stored = number_of(destination_of(writer, tenants));
      if (contains(batch.client->withheld_from, stored)) numbers.push_back(number_of(writer));
      if (!outgoing::is_copy_for(batch.client->withheld_from, stored)) continue;
      using outgoing::copy_mark_of, outgoing::no_writer;
      numbers.insert(numbers.end(),
                     {copy_mark_of(number_of(writer)), no_writer, copy_mark_of(no_writer)});
    }
    return numbers;
  }

  Result<> take(const otlp::Batch& batch) override {
    if (batch.signal != otlp::Signal::logs) {  // Other signals are dropped, as in Grafana Alloy.
      not_logs_.add(static_cast<double>(batch.items));
      return {};
    }
    // Each line repeats the resource, so the cost is known before the first line is made.
    otlp::RequestBudget budget = limits_.budget_to_convert(batch.encoded.size());
    Scratch scratch;
    const Logs logs(batch.encoded, scratch);
    if (budget.add_items(batch.items) &&
        budget.add_bytes(otlp::repeated_bytes(batch) / otlp::copied_bytes_per_byte))
      charge_repeated_values(logs, budget);
    if (auto fits = budget.check(); !fits) {
      return count_rejection(metrics_, batch.signal, batch.items, std::move(fits).error());
    }
    const outgoing::Withholding withholding(excluded_writers(batch));
    Scratch scratch_of_record;
    size_t parts = 0;
    RestOfBatch rest(batch.delivery.get());
    LogBatchBuilder builder;
    size_t bytes = 0;  // The size of the lines in the builder.
    const int64_t now = clock_.wall().time_since_epoch().count();
    const auto send = [&] { return fanout_.receive(builder.batch(batch.delivery, now)); };
    received_.add(static_cast<double>(batch.items));
    OutputBudget for_keys(limits_.bytes_for_whole(batch.encoded.size()));
    for (const auto& resource_logs : logs.read().resources) {
      const otlp::Attributes& resource = resource_logs.read().resource.read().attributes;
      for (const auto& scope_logs : resource_logs.read().scopes) {
        const otlp::Scope& scope = scope_logs.read().scope.read();
        for (const auto& record : scope_logs.read().items) {
          scratch_of_record.reset();
          bytes += add(record.read(), resource, scope, scratch_of_record, for_keys, builder);
          if (bytes < std::min(batch_bytes_max, limits_.piece_bytes)) continue;
          TRY(pass_part(batch.delivery, {&fanout_, parts++}, send));
          rest.admit();
          builder.clear();
          bytes = 0;
        }
      }
    }
    return send();
  }

  // The attributes of a resource stand in the line of each of its records, so that a small request
  // may become very much text, which goes on in several batches.
  static constexpr size_t batch_bytes_max = 16 << 20;

  // Returns the size of the line.
  size_t add(const otlp::LogRecord& record, const otlp::Attributes& resource,
             const otlp::Scope& scope, Scratch& scratch, OutputBudget& for_keys,
             LogBatchBuilder& builder) {
    const LabelledRecord labelled = label_record(record, resource, scratch);
    std::string line;
    const bool fits = append_line({record, labelled.attributes, labelled.resource, scope},
                                  format_of(record.attributes, resource), line, for_keys);
    (fits ? converted_ : failed_).add();
    if (!fits) return 0;
    uint64_t time = record.time_unix_nano;
    if (time == 0) time = record.observed_time_unix_nano;
    if (time == 0) time = static_cast<uint64_t>(clock_.wall().time_since_epoch().count());
    std::vector<Label> labels;
    for (const auto& [name, value] : labelled.labels) {
      if (!value.empty()) labels.push_back({name, value});
    }
    builder.entries().push_back({.labels = builder.hold(store_.intern(labels)),
                                 .timestamp_ns = static_cast<int64_t>(time),
                                 .line = builder.keep(line)});
    return line.size();
  }

  SeriesStore& store_;
  Clock& clock_;
  MetricRegistry& metrics_;
  const OutputLimits limits_;
  Counter& not_logs_;
  Counter& received_;
  Counter& converted_;
  Counter& failed_;
  LogsFanout fanout_;
  outgoing::LineRoute route_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_loki

namespace alloy {

extern constexpr ComponentType otelcol_exporter_loki = {
    .name = "otelcol.exporter.loki",
    .doc = "Converts OpenTelemetry log records to entries for loki components.",
    .stability = Stability::generally_available,
    .is_pure = true,
    .arguments = &schema_of<otelcol::exporter_loki::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<
        otelcol::ConverterComponent<otelcol::exporter_loki::Input,
                                    otelcol::exporter_loki::Arguments, otelcol::ConsumerExports>>,
};

}  // namespace alloy
