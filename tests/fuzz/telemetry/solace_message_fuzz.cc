// Fuzzes the AMQP messages of a Solace broker and the spans in them.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "components/otelcol/receiver/solace/amqp_link.h"
#include "components/otelcol/receiver/solace/spans.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::otelcol::receiver_solace;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto message = parse_message(text);
  for (const char* kind : {"receive", "egress", "move"}) {
    const std::string topic = std::string("_telemetry/broker/trace/") + kind + "/v1";
    for (const std::string_view span : {text, message ? std::string_view(message->data) : text}) {
      const auto part = broker_spans(topic, span);
      ASSERT(!part || alloy::otlp::check_and_count(alloy::otlp::Signal::traces, part->encoded));
    }
  }
  return 0;
}
