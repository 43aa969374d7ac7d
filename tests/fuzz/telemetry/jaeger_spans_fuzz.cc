// Spans of Jaeger's clients in each of their encodings: what is taken is good OTLP. The first byte
// chooses the encoding.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/receiver/jaeger/protobuf_batch.h"
#include "components/otelcol/receiver/jaeger/thrift_batch.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::otelcol;
  using Protocol = ThriftReader::Protocol;
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data + 1), size - 1);
  const int choice = data[0] % 4;
  const auto spans = choice == 0   ? receiver_jaeger::read_thrift_batch(bytes)
                     : choice == 1 ? receiver_jaeger::read_thrift_call(Protocol::binary, bytes)
                     : choice == 2 ? receiver_jaeger::read_thrift_call(Protocol::compact, bytes)
                                   : receiver_jaeger::read_post_spans(bytes);
  if (spans) ASSERT(otlp::check_and_count(otlp::Signal::traces, spans->encoded) == spans->items);
  return 0;
}
