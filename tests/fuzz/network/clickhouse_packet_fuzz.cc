// Whatever a ClickHouse server says, reading its packets makes progress or ends.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/exporter/clickhouse/native_protocol.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  for (;;) {
    const auto packet = alloy::otelcol::exporter_clickhouse::read_server_packet(rest);
    if (!packet || !*packet) return 0;
    ASSERT((*packet)->bytes > 0 && (*packet)->bytes <= rest.size());
    rest.remove_prefix((*packet)->bytes);
  }
}
