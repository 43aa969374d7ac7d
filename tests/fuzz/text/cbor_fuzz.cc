// CBOR as CloudWatch answers it.
#include <cstddef>
#include <cstdint>

#include "components/prometheus/exporter/cloudwatch/cbor.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)alloy::prometheus::exporter_cloudwatch::parse_cbor(
      {reinterpret_cast<const char*>(data), size});
  return 0;
}
