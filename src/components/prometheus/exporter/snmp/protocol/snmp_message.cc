#include "components/prometheus/exporter/snmp/protocol/snmp_message.h"

#include <bit>
#include <optional>

#include "text/big_endian.h"

namespace alloy::net {
namespace {

// Tags of RFC 2578, section 7.1, and RFC 3416, section 3.
constexpr uint8_t ip_address = 0x40;
constexpr uint8_t counter32 = 0x41;
constexpr uint8_t gauge32 = 0x42;
constexpr uint8_t time_ticks = 0x43;
constexpr uint8_t opaque = 0x44;
constexpr uint8_t counter64 = 0x46;
constexpr uint8_t unsigned32 = 0x47;

// A float or double in an opaque value, as net-snmp wraps them.
std::optional<double> read_opaque(std::string_view content) {
  if (content.size() < 3 || content[0] != '\x9f') return std::nullopt;
  const char kind = content[1];
  content.remove_prefix(3);
  const uint64_t bits = from_big_endian(content);
  if (kind == '\x78' && content.size() == 4)
    return std::bit_cast<float>(static_cast<uint32_t>(bits));
  if (kind == '\x79' && content.size() == 8) return std::bit_cast<double>(bits);
  return std::nullopt;
}

Result<SnmpVariable> read_variable(std::string_view bytes) {
  ber::Reader reader(bytes);
  SnmpVariable variable;
  TRY(const std::string_view name, reader.next(ber::object_id));
  TRY(variable.id, ber::read_object_id(name));
  TRY(const ber::Element value, reader.next());
  using Kind = SnmpVariable::Kind;
  switch (value.tag) {
    case ber::integer: {
      TRY(const int64_t number, ber::read_integer(value.content));
      variable.kind = Kind::number;
      variable.number = static_cast<double>(number);
      break;
    }
    case counter32:
    case gauge32:
    case time_ticks:
    case counter64:
    case unsigned32: {
      TRY(const uint64_t number, ber::read_unsigned(value.content));
      variable.kind = Kind::number;
      variable.number = static_cast<double>(number);
      break;
    }
    case ber::octets:
      variable.kind = Kind::bytes;
      variable.bytes = value.content;
      break;
    case ip_address:
      variable.kind = Kind::address;
      variable.bytes = value.content;
      break;
    case opaque:
      if (const auto number = read_opaque(value.content)) {
        variable.kind = Kind::number;
        variable.number = *number;
      } else {
        variable.kind = Kind::bytes;
        variable.bytes = value.content;
      }
      break;
    case ber::object_id: {
      TRY(variable.object, ber::read_object_id(value.content));
      variable.kind = Kind::object_id;
      break;
    }
    default:  // The tags noSuchObject, noSuchInstance, endOfMibView and null have no value.
      break;
  }
  return variable;
}

}  // namespace

std::string write_snmp_pdu(const SnmpPdu& pdu) {
  // Only requests are encoded, and their variables have no value.
  std::string variables;
  for (const SnmpVariable& variable : pdu.variables)
    variables +=
        ber::write(ber::sequence, ber::write_object_id(variable.id) + ber::write(ber::null, ""));
  return ber::write(static_cast<uint8_t>(pdu.type),
                    ber::write_integer(pdu.request_id) + ber::write_integer(pdu.error_status) +
                        ber::write_integer(pdu.error_index) + ber::write(ber::sequence, variables));
}

Result<SnmpPdu> read_snmp_pdu(std::string_view bytes) {
  TRY(const ber::Element outer, ber::Reader(bytes).next());
  SnmpPdu pdu{.type = static_cast<SnmpPdu::Type>(outer.tag)};
  ber::Reader reader(outer.content);
  TRY(const int64_t id, reader.next_integer());
  TRY(const int64_t status, reader.next_integer());
  TRY(const int64_t index, reader.next_integer());
  pdu.request_id = static_cast<int32_t>(id);
  pdu.error_status = static_cast<int32_t>(status);
  pdu.error_index = static_cast<int32_t>(index);
  TRY(const std::string_view variables, reader.next(ber::sequence));
  for (ber::Reader list(variables); !list.at_end();) {
    TRY(const std::string_view item, list.next(ber::sequence));
    TRY(auto variable, read_variable(item));
    pdu.variables.push_back(std::move(variable));
  }
  return pdu;
}

std::string write_snmp_message(int version, std::string_view community, const SnmpPdu& pdu) {
  return ber::write(ber::sequence, ber::write_integer(version) +
                                       ber::write(ber::octets, community) + write_snmp_pdu(pdu));
}

Result<SnmpPdu> read_snmp_message(std::string_view message) {
  TRY(const std::string_view content, ber::Reader(message).next(ber::sequence));
  ber::Reader reader(content);
  TRY(const int64_t version, reader.next_integer());
  if (version > 1) return fail("the answer has another version of SNMP", ErrorKind::invalid);
  TRY(reader.next(ber::octets));
  return read_snmp_pdu(reader.rest());
}

}  // namespace alloy::net
