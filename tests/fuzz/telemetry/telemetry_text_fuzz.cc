// Telemetry of any content, printed as otelcol.exporter.debug does. The first byte chooses the
// signal.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "components/otelcol/exporter/debug/telemetry_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  if (size == 0) return 0;
  const auto signal = static_cast<otlp::Signal>(data[0] % otlp::signal_count);
  const std::string_view encoded(reinterpret_cast<const char*>(data + 1), size - 1);
  const auto items = otlp::check_and_count(signal, encoded);
  if (!items) return 0;
  otelcol::OutputBudget budget(otelcol::OutputLimits::piece_bytes_max);
  const std::string brief = otelcol::exporter_debug::brief_text(signal, encoded, budget);
  const std::string full = otelcol::exporter_debug::full_text(signal, encoded, budget);
  if (*items > 0 && (brief.empty() || full.empty())) std::abort();
  return 0;
}
