// Fuzzes the reader of the positions that Grafana Alloy and the Collector keep for filelog.
#include "components/otelcol/receiver/filelog/checkpoints.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)alloy::otelcol::receiver_filelog::parse_checkpoints(
      {reinterpret_cast<const char*>(data), size});
  return 0;
}
