// Events of Fluentd and Fluent Bit: whoever finds where one ends can read it, and what is taken is
// good OTLP.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/receiver/fluentforward/events.h"
#include "components/otelcol/shared/receiving/message_pack.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  MessagePackScanner scanner;
  if (scanner.scan(bytes) != MessagePackScanner::State::complete) return 0;
  const auto event = receiver_fluentforward::read_event(bytes.substr(0, scanner.size()));
  if (event)
    ASSERT(otlp::check_and_count(otlp::Signal::logs, event->logs.encoded) == event->logs.items);
  return 0;
}
