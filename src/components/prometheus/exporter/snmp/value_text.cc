#include "components/prometheus/exporter/snmp/value_text.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "base/time/civil_time.h"
#include "text/hex.h"

namespace alloy::prometheus::exporter_snmp {
namespace {

std::string hex(std::string_view bytes) {
  return bytes.empty() ? "" : "0x" + ascii::upper(to_hex(bytes));
}

// The text with U+FFFD for each run of bytes that aren't UTF-8.
std::string readable(std::string_view bytes) {
  if (is_utf8(bytes)) return std::string(bytes);
  constexpr char32_t replacement = 0xFFFD;
  std::string text;
  bool is_valid = true;
  while (!bytes.empty()) {
    const std::string_view before = bytes;
    const char32_t code_point = next_code_point(bytes);
    const bool was_valid =
        std::exchange(is_valid, code_point != replacement || before.size() - bytes.size() > 1);
    if (is_valid || was_valid) append_utf8(text, code_point);
  }
  return text;
}

// Some devices send addresses that are too short or empty. The rest of them is 0.
std::string complete(std::string_view bytes, size_t size) {
  std::string all(bytes);
  all.resize(size);
  return all;
}

std::string physical(std::string_view bytes) {
  std::string text;
  for (const char c : complete(bytes, 6))
    text += fmt::format("{}{:02X}", text.empty() ? "" : ":", static_cast<unsigned char>(c));
  return text;
}

std::string ipv4(std::string_view bytes) {
  std::string text;
  for (const char c : complete(bytes, 4))
    text += fmt::format("{}{}", text.empty() ? "" : ".", static_cast<unsigned char>(c));
  return text;
}

std::string ipv6(std::string_view given) {
  const std::string bytes = complete(given, 16);
  std::string text;
  for (size_t i = 0; i + 1 < bytes.size(); i += 2)
    text +=
        fmt::format("{}{:02X}{:02X}", text.empty() ? "" : ":", static_cast<unsigned char>(bytes[i]),
                    static_cast<unsigned char>(bytes[i + 1]));
  return text;
}

// Formats a text. If nothing else is known, the size of an address tells its kind.
std::string text_of_bytes(std::string_view bytes, ValueType type) {
  switch (type) {
    case ValueType::display_string:
      return readable(bytes);
    case ValueType::physical_address:
      return physical(bytes);
    case ValueType::ipv4_address:
      return ipv4(bytes);
    case ValueType::ipv6_address:
      return ipv6(bytes);
    case ValueType::address:
    case ValueType::address_without_size:
      return bytes.size() == 16 ? ipv6(bytes) : ipv4(bytes);
    case ValueType::lldp_port:
      return bytes.size() == 6 ? physical(bytes) : readable(bytes);
    case ValueType::gauge:
    case ValueType::counter:
      return std::to_string(bytes.empty() ? 0 : static_cast<unsigned char>(bytes[0]));
    default:
      return hex(bytes);
  }
}

std::string bytes_of(std::span<const uint32_t> numbers) {
  std::string bytes;
  for (const uint32_t number : numbers) bytes += static_cast<char>(number);
  return bytes;
}

// Consumes `count` numbers and pads them with zeros, since some devices omit trailing zeros.
std::vector<uint32_t> take(std::span<const uint32_t>& numbers, size_t count) {
  const auto present = numbers.first(std::min(count, numbers.size()));
  numbers = numbers.subspan(present.size());
  std::vector<uint32_t> taken(present.begin(), present.end());
  taken.resize(std::min(count, object_id_size_max));
  return taken;
}

std::string take_address(std::span<const uint32_t>& numbers, const Index& index) {
  const bool has_size = index.type == ValueType::address;
  const std::vector<uint32_t> head = take(numbers, has_size ? 2 : 1);
  const auto type = find_type(index.type, head[0]);
  if (type) return take_index(numbers, {.type = *type});
  std::string bytes = bytes_of(head);
  bytes += bytes_of(take(numbers, has_size ? head[1] : numbers.size()));
  return hex(bytes);
}

}  // namespace

std::optional<ValueType> find_type(ValueType type, int64_t kind) {
  if (type == ValueType::lldp_port) {
    if (kind == 3) return ValueType::physical_address;
    const bool is_text = kind == 1 || kind == 2 || kind == 5 || kind == 7;
    return is_text ? std::optional(ValueType::display_string) : std::nullopt;
  }
  if (kind == 1) return ValueType::ipv4_address;
  return kind == 2 ? std::optional(ValueType::ipv6_address) : std::nullopt;
}

std::string text_of(const net::SnmpVariable& variable, ValueType type, const EnumValues& values) {
  using Kind = net::SnmpVariable::Kind;
  switch (variable.kind) {
    case Kind::number: {
      const auto known = values.find(static_cast<int64_t>(variable.number));
      const bool has_name = type == ValueType::enum_info && known != values.end();
      return has_name ? known->second : format_double(variable.number);
    }
    case Kind::bytes:
      return text_of_bytes(variable.bytes, type);
    case Kind::address:
      return ipv4(variable.bytes);
    case Kind::object_id:
      return write_object_id(variable.object);
    case Kind::none:
      break;
  }
  return "";
}

std::string take_index(std::span<const uint32_t>& numbers, const Index& index) {
  switch (index.type) {
    case ValueType::physical_address:
      return physical(bytes_of(take(numbers, 6)));
    case ValueType::ipv4_address:
      return ipv4(bytes_of(take(numbers, 4)));
    case ValueType::ipv6_address:
      return ipv6(bytes_of(take(numbers, 16)));
    case ValueType::address:
    case ValueType::address_without_size:
      return take_address(numbers, index);
    case ValueType::display_string:
    case ValueType::octet_string:
    case ValueType::lldp_port: {
      size_t size = index.fixed_size;
      if (index.is_implied) {
        size = numbers.size();
      } else if (size == 0) {
        size = take(numbers, 1)[0];
      }
      return text_of_bytes(bytes_of(take(numbers, size)), index.type);
    }
    default: {
      const uint32_t number = take(numbers, 1)[0];
      const auto known = index.values.find(number);
      const bool has_name = index.type == ValueType::enum_info && known != index.values.end();
      return has_name ? known->second : std::to_string(number);
    }
  }
}

std::optional<double> read_date(std::string_view bytes) {
  if (bytes.size() != 8 && bytes.size() != 11) return std::nullopt;
  const auto byte = [&](size_t i) {
    return static_cast<int>(static_cast<unsigned char>(bytes[i]));
  };
  // Devices without a clock send zeros. Month 0 is the December before.
  const int months = (byte(0) * 256 + byte(1)) * 12 + byte(2) - 1;
  const int64_t days =
      days_from_civil(floor_divide(months, 12), (months + 12) % 12 + 1, 1) + byte(3) - 1;
  double seconds = static_cast<double>(days * 86400 + byte(4) * 3600 + byte(5) * 60 + byte(6));
  if (bytes.size() == 11) {
    if (bytes[8] != '+' && bytes[8] != '-') return std::nullopt;
    const int offset = byte(9) * 3600 + byte(10) * 60;
    seconds += bytes[8] == '+' ? -offset : offset;
  }
  return seconds;
}

std::optional<double> read_ntp_time(std::string_view bytes) {
  constexpr double seconds_until_1970 = 2'208'988'800;
  if (bytes.size() != 8) return std::nullopt;
  double seconds = 0;
  for (const char c : bytes.substr(0, 4)) seconds = seconds * 256 + static_cast<unsigned char>(c);
  return seconds - seconds_until_1970;
}

std::optional<double> read_patterned_date(const std::string& text, const std::string& pattern) {
  std::tm parts = {};
  const char* end = ::strptime(text.c_str(), pattern.c_str(), &parts);
  if (end == nullptr || *end != 0) return std::nullopt;
  return static_cast<double>(::timegm(&parts));
}

}  // namespace alloy::prometheus::exporter_snmp
