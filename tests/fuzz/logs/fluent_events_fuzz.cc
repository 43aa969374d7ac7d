// Events of Fluentd and Fluent Bit: whoever finds where one ends can read it, and what is taken is
// good OTLP.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/formats/message_pack.h"
#include "components/otelcol/receiver/fluentforward/events.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  MessagePackScanner scanner;
  if (scanner.scan(bytes) != MessagePackScanner::State::complete) return 0;
  const auto event = receiver_fluentforward::read_event(bytes.substr(0, scanner.size()));
  if (!event) return 0;
  ASSERT(otlp::check_and_count(otlp::Signal::logs, event->logs.encoded) == event->logs.items);
  // Without compression, only the tag is written more than once.
  if (!bytes.contains("compressed"))
    ASSERT(event->logs.encoded.size() <= (event->logs.items + 16) * (size + 64));
  return 0;
}
