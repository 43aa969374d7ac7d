#include "components/otelcol/shared/processing/series_share.h"

#include "base/memory/memory_share.h"
#include "components/otelcol/shared/destinations.h"

namespace alloy::otelcol {
namespace {

// The names of destinations are stored, and have always ended in that of the converter or the page.
bool leads_to_prometheus(const OutputArguments& output) {
  for (const ConsumerPointer& consumer : output.metrics) {
    if (consumer == nullptr) continue;
    for (const auto& destination : destinations_of(*consumer, otlp::Signal::metrics))
      if (destination.name.contains("otelcol.exporter.prometheus")) return true;
  }
  return false;
}

}  // namespace

SeriesShare::SeriesShare(const Options& component, const OutputArguments& output, uint64_t parts,
                         Size size)
    : series_bytes_(size.own_bytes) {
  constexpr size_t prometheus_series_bytes = 112;
  bytes_max_ = bytes_of_share(component.services.find<MemoryBudget>(), {.parts = parts});
  if (leads_to_prometheus(output))
    series_bytes_ += size.prometheus_series * prometheus_series_bytes;
}

}  // namespace alloy::otelcol
