#include "components/otelcol/shared/processing/series_share.h"

#include <set>

#include "base/memory/memory_share.h"
#include "components/otelcol/shared/destinations.h"

namespace alloy::otelcol {
namespace {

// Stored destination names have always ended in the name of the Prometheus converter or exporter.
size_t count_prometheus_exporters(const OutputArguments& output) {
  std::set<std::string> exporters;
  for (const ConsumerPointer& consumer : output.metrics) {
    if (consumer == nullptr) continue;
    for (const auto& destination : destinations_of(*consumer, otlp::Signal::metrics)) {
      const std::string& name = destination.name;
      if (name.contains("otelcol.exporter.prometheus"))
        exporters.insert(name.substr(name.rfind(' ') + 1));
    }
  }
  return exporters.size();
}

}  // namespace

SeriesShare::SeriesShare(const Options& component, const OutputArguments& output, uint64_t parts,
                         Size size)
    : memory_(component.services.find<MemoryBudget>()),
      bytes_max_(bytes_of_share(memory_, {.parts = parts})) {
  constexpr size_t prometheus_series_bytes = 112;
  series_bytes_ = size.own_bytes + count_prometheus_exporters(output) * size.prometheus_series *
                                       prometheus_series_bytes;
}

// A large set of series stops growing before memory pressure refuses all input, whatever uses the
// memory. A connector that resets at each flush may grow back to its earlier size.
bool SeriesShare::is_used_up(size_t series, size_t further_bytes) {
  const size_t bytes = series * series_bytes_;
  if (bytes + further_bytes >= bytes_max_) return true;
  if (memory_ == nullptr || bytes <= std::max<uint64_t>(reached_bytes_, memory_->limit() / 16))
    return false;
  if (memory_->is_at_least(MemoryLevel::tight)) return true;
  reached_bytes_ = bytes;
  return false;
}

}  // namespace alloy::otelcol
