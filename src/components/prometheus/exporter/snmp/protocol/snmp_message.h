// Encodes requests to SNMP agents and parses their responses: RFC 3416, in the envelopes of
// versions 1, 2c and 3.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "components/prometheus/exporter/snmp/protocol/ber.h"

namespace alloy::net {

struct SnmpVariable {
  enum class Kind : unsigned char { none, number, bytes, object_id, address };

  ObjectId id;
  Kind kind = Kind::none;  // `none` if the agent has no such object, or no next one.
  double number = 0;
  std::string bytes;  // The value of a string or an IPv4 address.
  ObjectId object;

  bool operator==(const SnmpVariable&) const = default;
};

struct SnmpPdu {
  // Tags of RFC 3416, section 3.
  enum class Type : uint8_t {
    get = 0xa0,
    get_next = 0xa1,
    response = 0xa2,
    bulk = 0xa5,
    report = 0xa8
  };

  Type type = Type::get;
  int32_t request_id = 0;
  int32_t error_status = 0;  // In a bulk request: the number of variables that aren't repeated.
  int32_t error_index = 0;   // In a bulk request: SNMP's max-repetitions.
  std::vector<SnmpVariable> variables;
};

std::string write_snmp_pdu(const SnmpPdu& pdu);
Result<SnmpPdu> read_snmp_pdu(std::string_view bytes);

// The envelope of versions 1 (0 on the wire) and 2c (1).
std::string write_snmp_message(int version, std::string_view community, const SnmpPdu& pdu);
Result<SnmpPdu> read_snmp_message(std::string_view message);

}  // namespace alloy::net
