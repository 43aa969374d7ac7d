#include "net/grpc/metadata.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "net/http/client/authorization.h"
#include "text/base64.h"

namespace alloy::net::grpc {
namespace {

constexpr uint64_t timeout_number_max = 99'999'999;

struct Unit {
  char letter;
  Duration length;
};
constexpr std::array<Unit, 6> units = {{{'n', std::chrono::nanoseconds(1)},
                                        {'u', std::chrono::microseconds(1)},
                                        {'m', std::chrono::milliseconds(1)},
                                        {'S', std::chrono::seconds(1)},
                                        {'M', std::chrono::minutes(1)},
                                        {'H', std::chrono::hours(1)}}};

// Decodes base64, with or without padding.
std::optional<std::string> decode_binary_value(std::string_view text) {
  if (text.size() % 4 == 0) {
    for (int i = 0; i < 2 && text.ends_with('='); ++i) text.remove_suffix(1);
  }
  if (text.size() % 4 == 1) return std::nullopt;
  return decode_unpadded_base64(text);
}

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
}

}  // namespace

bool is_reserved(std::string_view name) {
  static constexpr std::array<std::string_view, 11> reserved = {"content-type",
                                                                "user-agent",
                                                                "grpc-message-type",
                                                                "grpc-encoding",
                                                                "grpc-accept-encoding",
                                                                "grpc-message",
                                                                "grpc-status",
                                                                "grpc-timeout",
                                                                "te",
                                                                "grpc-status-details-bin",
                                                                "host"};
  return name.starts_with(':') || std::ranges::find(reserved, name) != std::end(reserved);
}

std::string encode_value(std::string_view name, std::string_view value) {
  if (!name.ends_with("-bin")) return std::string(value);
  std::string encoded = encode_base64(value);
  while (encoded.ends_with('=')) encoded.pop_back();
  return encoded;
}

Result<std::string> decode_value(std::string_view name, std::string_view value) {
  if (!name.ends_with("-bin")) return std::string(value);
  auto decoded = decode_binary_value(value);
  if (!decoded) {
    return fail(fmt::format("malformed binary metadata \"{}\" in header \"{}\"", value, name),
                ErrorKind::invalid);
  }
  return *std::move(decoded);
}

Result<> check_metadata(const Headers& metadata) {
  for (const Header& field : metadata) {
    if (field.name.empty()) return fail("there is an empty key in the header", ErrorKind::invalid);
    if (!std::ranges::all_of(field.name, is_name_character)) {
      return fail(fmt::format("header key \"{}\" contains illegal characters not in [0-9a-z-_.]",
                              field.name),
                  ErrorKind::invalid);
    }
    const bool is_text =
        field.name.ends_with("-bin") ||
        std::ranges::all_of(field.value, [](char c) { return c >= ' ' && c <= '~'; });
    if (!is_text) {
      return fail(
          fmt::format("header key \"{}\" contains value with non-printable ASCII characters",
                      field.name),
          ErrorKind::invalid);
    }
  }
  return {};
}

std::string encode_timeout(Duration timeout) {
  if (timeout <= Duration::zero()) return "0n";
  for (const Unit& unit : units) {
    const auto number = static_cast<uint64_t>((timeout - Duration(1)) / unit.length) + 1;
    if (number <= timeout_number_max) return fmt::format("{}{}", number, unit.letter);
  }
  return "99999999H";
}

Result<Duration> decode_timeout(std::string_view text) {
  const auto refuse = [&](std::string_view why) {
    return fail(fmt::format("transport: timeout {}: \"{}\"", why, text), ErrorKind::invalid);
  };
  if (text.size() < 2) return refuse("string is too short");
  if (text.size() > 9) return refuse("string is too long");
  const auto unit = std::ranges::find(units, text.back(), &Unit::letter);
  if (unit == units.end()) return refuse("unit is not recognized");
  uint64_t number = 0;
  const char* end = text.data() + text.size() - 1;
  const auto [stopped, code] = std::from_chars(text.data(), end, number);
  if (code != std::errc() || stopped != end) return refuse("is no number");
  if (number > static_cast<uint64_t>(Duration::max() / unit->length)) return Duration::max();
  return unit->length * static_cast<int64_t>(number);
}

bool is_grpc_content_type(std::string_view type) {
  constexpr std::string_view base = "application/grpc";
  if (!type.starts_with(base)) return false;
  return type.size() == base.size() || type[base.size()] == '+' || type[base.size()] == ';';
}

}  // namespace alloy::net::grpc
