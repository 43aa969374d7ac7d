// Files with modules and logins for SNMP devices.
#include <cstddef>
#include <cstdint>

#include "components/prometheus/exporter/snmp/modules.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)alloy::prometheus::exporter_snmp::read_config({reinterpret_cast<const char*>(data), size});
  return 0;
}
