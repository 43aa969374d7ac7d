// Messages of Kafka in all encodings: what is taken is good OTLP. The first byte picks the
// encoding.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "components/otelcol/receiver/kafka/messages.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol::receiver_kafka;
  constexpr std::array<std::pair<otlp::Signal, const char*>, 10> encodings = {
      {{otlp::Signal::traces, "jaeger_json"},
       {otlp::Signal::traces, "jaeger_proto"},
       {otlp::Signal::traces, "zipkin_json"},
       {otlp::Signal::traces, "zipkin_proto"},
       {otlp::Signal::traces, "zipkin_thrift"},
       {otlp::Signal::logs, "json"},
       {otlp::Signal::logs, "text"},
       {otlp::Signal::logs, "text_utf-16le"},
       {otlp::Signal::metrics, "otlp_json"},
       {otlp::Signal::logs, "azure_resource_logs"}}};
  if (size == 0) return 0;
  const auto& [signal, encoding] = encodings[data[0] % encodings.size()];
  const std::string_view message(reinterpret_cast<const char*>(data) + 1, size - 1);
  std::string encoded;
  const auto content = message_reader_of(signal, encoding).value()(message, 5, encoded);
  if (!content) return 0;
  ASSERT(otlp::check_and_count(signal, encoded) == content->items);
  (void)add_to_resources(signal, {{"kafka.header.a", "b"}}, encoded);
  ASSERT(otlp::check_and_count(signal, encoded) == content->items);
  return 0;
}
