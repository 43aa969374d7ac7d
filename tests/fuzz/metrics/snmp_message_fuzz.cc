// Messages of SNMP agents, which anybody on the network may forge. What can be read can be written,
// and is the same then.
#include <cstddef>
#include <cstdint>

#include "components/prometheus/exporter/snmp/protocol/snmp_message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto message = alloy::net::read_snmp_message({reinterpret_cast<const char*>(data), size});
  if (!message) return 0;
  const auto again = alloy::net::read_snmp_pdu(alloy::net::write_snmp_pdu(*message));
  ASSERT(again.has_value());
  ASSERT(again->variables.size() == message->variables.size());
  return 0;
}
