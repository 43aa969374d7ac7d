#include "components/otelcol/shared/processing/item_counts.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::otelcol {
namespace {

struct CountedType {
  std::string_view component;
  std::string_view name;  // The name of the type in metrics.
};
constexpr CountedType counted_types[] = {
    {"otelcol.processor.attributes.", "attributes"},
    {"otelcol.processor.cumulativetodelta.", "cumulative_to_delta"},
    {"otelcol.processor.filter.", "filter"},
    {"otelcol.processor.groupbyattrs.", "groupbyattrs"},
    {"otelcol.processor.k8sattributes.", "k8s_attributes"},
    {"otelcol.processor.memory_limiter.", "memory_limiter"},
    {"otelcol.processor.metric_start_time.", "metric_start_time"},
    {"otelcol.processor.probabilistic_sampler.", "probabilistic_sampler"},
    {"otelcol.processor.redaction.", "redaction"},
    {"otelcol.processor.resourcedetection.", "resource_detection"},
    {"otelcol.processor.span.", "span"},
    {"otelcol.processor.transform.", "transform"}};

// The bounds of OpenTelemetry's histograms that have none of their own.
const std::vector<double> duration_bounds = {0,   5,   10,   25,   50,   75,   100,  250,
                                             500, 750, 1000, 2500, 5000, 7500, 10000};

}  // namespace

ItemCounts::ItemCounts(const Options& options) : registry_(options.metrics) {
  const auto* type = std::ranges::find_if(counted_types, [&](const CountedType& each) {
    return options.id.starts_with(each.component);
  });
  if (type != std::end(counted_types)) processor_ = fmt::format("{}/{}", type->name, options.id);
}

const ItemCounts::Metrics* ItemCounts::metrics(otlp::Signal signal) {
  if (processor_.empty()) return nullptr;
  Metrics& found = metrics_[static_cast<size_t>(signal)];
  std::call_once(found.once, [&] {
    const MetricLabels labels = {{"otel_signal", std::string(otlp::name_of(signal))},
                                 {"processor", processor_}};
    found.incoming = &registry_.counter("otelcol_processor_incoming_items_total",
                                        "Number of items passed to the processor.", labels);
    found.outgoing = &registry_.counter("otelcol_processor_outgoing_items_total",
                                        "Number of items emitted from the processor.", labels);
    found.duration = &registry_.histogram(
        "otelcol_processor_internal_duration_seconds",
        "Duration of time taken to process a batch of telemetry data through the processor.",
        duration_bounds, labels);
  });
  return &found;
}

void ItemCounts::add_incoming(const otlp::Batch& batch) {
  if (const Metrics* found = metrics(batch.signal)) {
    found->incoming->add(static_cast<double>(batch.items));
  }
}

void ItemCounts::add_outgoing(const otlp::Batch& batch) {
  if (const Metrics* found = metrics(batch.signal)) {
    found->outgoing->add(static_cast<double>(batch.items));
  }
}

void ItemCounts::add_duration(otlp::Signal signal, std::chrono::steady_clock::duration duration) {
  if (const Metrics* found = metrics(signal)) {
    found->duration->observe(std::chrono::duration<double>(duration).count());
  }
}

}  // namespace alloy::otelcol
