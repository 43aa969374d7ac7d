#include "components/otelcol/shared/processing/item_counts.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/otelcol/shared/processing/offer.h"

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

const ItemCounts::Metrics& ItemCounts::metrics(otlp::Signal signal) {
  Metrics& found = metrics_[static_cast<size_t>(signal)];
  std::call_once(found.once, [&] {
    const bool has_own_names = processor_.empty();
    const std::string_view kind = has_own_names ? "component" : "processor";
    MetricLabels labels = {{"otel_signal", std::string(otlp::name_of(signal))}};
    if (!has_own_names) labels.emplace_back("processor", processor_);
    found.incoming = &registry_.counter(fmt::format("otelcol_{}_incoming_items_total", kind),
                                        "Number of items passed to the processor.",
                                        flow::in(flow_signal_of(signal)), labels);
    found.outgoing = &registry_.counter(fmt::format("otelcol_{}_outgoing_items_total", kind),
                                        "Number of items emitted from the processor.",
                                        flow::out(flow_signal_of(signal)), labels);
    if (has_own_names) return;
    found.duration = &registry_.histogram(
        "otelcol_processor_internal_duration_seconds",
        "Duration of time taken to process a batch of telemetry data through the processor.",
        duration_bounds, labels);
  });
  return found;
}

void ItemCounts::add_incoming(const otlp::Batch& batch) {
  if (Offer::terms().is_half) return;
  metrics(batch.signal).incoming->add(static_cast<double>(batch.items));
}

void ItemCounts::add_outgoing(const otlp::Batch& batch) {
  metrics(batch.signal).outgoing->add(static_cast<double>(batch.items));
}

void ItemCounts::add_duration(otlp::Signal signal, std::chrono::steady_clock::duration duration) {
  if (Histogram* histogram = metrics(signal).duration) {
    histogram->observe(std::chrono::duration<double>(duration).count());
  }
}

std::unexpected<Error> count_rejection(MetricRegistry& metrics, otlp::Signal signal, size_t items,
                                       Error error) {
  // A batch that will be retried in halves isn't counted yet. Halves count when finally refused.
  if (error.is_too_large() && !error.refused_items() && Offer::terms().may_be_halved)
    return std::unexpected(std::move(error));
  const char* reason = error.is_too_large()                 ? "too_large"
                       : error.kind() == ErrorKind::full    ? "full"
                       : error.kind() == ErrorKind::stopped ? "stopped"
                                                            : "not_processable";
  metrics
      .counter("otelcol_processor_rejected_items_total",
               "Items that the component did not take. Their sender was told.",
               flow::refused(flow_signal_of(signal)),
               {{"otel_signal", std::string(otlp::name_of(signal))}, {"reason", reason}})
      .add(static_cast<double>(items));
  return std::unexpected(std::move(error));
}

}  // namespace alloy::otelcol
