// Spans of Zipkin's clients in each of their forms: what is taken is good OTLP. The first byte
// chooses the form.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/receiver/zipkin/formats.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol::receiver_zipkin;
  if (size == 0) return 0;
  const std::string_view body(reinterpret_cast<const char*>(data + 1), size - 1);
  const int choice = data[0] % 4;
  const auto tags = data[0] & 0x80 ? TagTypes::parsed : TagTypes::text;
  const auto spans = choice == 0   ? read_v2_json(body, tags)
                     : choice == 1 ? read_v2_protobuf(body, tags)
                     : choice == 2 ? read_v1_json(body, tags, 1)
                                   : read_v1_thrift(body);
  if (spans) ASSERT(otlp::check_and_count(otlp::Signal::traces, spans->encoded) == spans->items);
  return 0;
}
