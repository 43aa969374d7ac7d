// Telemetry of any content: what passes the check can be decoded down to its values, and encoding
// everything anew gives as many items. The first byte chooses the signal.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "base/clock.h"
#include "ottl/walk.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  if (size == 0) return 0;
  const auto signal = static_cast<otlp::Signal>(data[0] % otlp::signal_count);
  const std::string_view encoded(reinterpret_cast<const char*>(data + 1), size - 1);
  const auto items = otlp::check_and_count(signal, encoded);
  if (!items) return 0;
  Scratch scratch;
  ManualClock clock;
  ottl::Telemetry telemetry(signal, encoded, scratch);
  for (const ottl::Level level : ottl::levels_of(signal)) {
    ottl::Context context{.scratch = scratch, .clock = clock};
    const auto visited = telemetry.visit(level, context, [&](ottl::Context& c) {
      c.resource->edit();
      if (level == ottl::Level::log) c.log->edit();
      if (level == ottl::Level::span) c.span->edit();
      if (level == ottl::Level::datapoint) c.point.visit([](const auto& point) { point.edit(); });
      return Result<ottl::Verdict>(ottl::Verdict::keep);
    });
    if (!visited) std::abort();
  }
  std::string again;
  telemetry.append_to(again);
  if (otlp::check_and_count(signal, again) != *items) std::abort();
  size_t parts = 0;
  for (const otlp::Part& part : otlp::split(signal, encoded, 3)) parts += part.items;
  if (parts != *items) std::abort();
  return 0;
}
