// Events as Splunk's clients send them: what is taken is good OTLP.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/receiver/splunkhec/events.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol::receiver_splunkhec;
  const AttributeNames names;
  const Context context{.names = &names, .access_token = "t"};
  const auto telemetry = read_events({reinterpret_cast<const char*>(data), size}, context);
  if (!telemetry) return 0;
  ASSERT(otlp::check_and_count(otlp::Signal::logs, telemetry->logs.encoded) ==
         telemetry->logs.items);
  ASSERT(otlp::check_and_count(otlp::Signal::metrics, telemetry->metrics.encoded) ==
         telemetry->metrics.items);
  return 0;
}
