// Fuzzes the parser of dnsmasq's answers about itself.
#include <cstddef>
#include <cstdint>

#include "components/prometheus/exporter/dnsmasq/counters.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)alloy::prometheus::exporter_dnsmasq::read_answer(
      {reinterpret_cast<const char*>(data), size}, 7);
  return 0;
}
