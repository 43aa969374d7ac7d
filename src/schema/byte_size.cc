#include "schema/byte_size.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <optional>

#include <fmt/format.h>

namespace alloy {
namespace {

struct Unit {
  char letter;
  int shift;
};

constexpr std::array<Unit, 6> units = {
    {{'E', 60}, {'P', 50}, {'T', 40}, {'G', 30}, {'M', 20}, {'K', 10}}};

// Returns the bit shift of "B", or of a letter plus `suffix`: "iB" or "B", never both in one size.
std::optional<int> shift_of(std::string_view name, std::string_view suffix) {
  if (name == "B") return 0;
  const auto* unit = std::ranges::find_if(units, [&](const Unit& known) {
    return name.starts_with(known.letter) && name.substr(1) == suffix;
  });
  return unit == units.end() ? std::nullopt : std::optional(unit->shift);
}

bool is_of_number(char c) { return c == '.' || (c >= '0' && c <= '9'); }

std::unexpected<Error> invalid(std::string_view text) {
  return fail(fmt::format("units: invalid {}", text), ErrorKind::invalid);
}

Result<ByteSize> parse_with(std::string_view text, std::string_view suffix) {
  std::string_view rest = text;
  const bool is_negative = rest.starts_with('-');
  if (is_negative || rest.starts_with('+')) rest.remove_prefix(1);
  if (rest == "0") return ByteSize{};
  if (rest.empty()) return invalid(text);
  double total = 0;
  while (!rest.empty()) {
    const auto unit_start = std::ranges::find_if_not(rest, is_of_number);
    const std::string number(rest.begin(), unit_start);
    char* stop = nullptr;
    const double count = std::strtod(number.c_str(), &stop);
    if (number.empty() || stop != number.c_str() + number.size()) return invalid(text);
    const std::string_view unit(unit_start, std::find_if(unit_start, rest.end(), is_of_number));
    const std::optional<int> shift = shift_of(unit, suffix);
    if (!shift) {
      return fail(fmt::format("units: unknown unit {} in {}", unit, text), ErrorKind::invalid);
    }
    rest.remove_prefix(number.size() + unit.size());
    total += std::ldexp(count, *shift);
  }
  if (total >= std::ldexp(1.0, 63)) return invalid(text);
  const auto bytes = static_cast<int64_t>(total);
  return ByteSize{is_negative ? -bytes : bytes};
}

}  // namespace

Result<ByteSize> parse_byte_size(std::string_view text) {
  auto size = parse_with(text, "iB");
  return size ? size : parse_with(text, "B");
}

std::string format_byte_size(ByteSize size) {
  if (size.bytes == 0) return "0B";
  std::string out = size.bytes < 0 ? "-" : "";
  uint64_t rest =
      size.bytes < 0 ? 0 - static_cast<uint64_t>(size.bytes) : static_cast<uint64_t>(size.bytes);
  for (const Unit& unit : units) {
    uint64_t count = rest >> unit.shift;
    if (count > 0) out += fmt::format("{}{}iB", count, unit.letter);
    rest -= count << unit.shift;
  }
  if (rest > 0) out += fmt::format("{}B", rest);
  return out;
}

}  // namespace alloy
