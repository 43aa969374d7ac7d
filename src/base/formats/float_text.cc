#include "base/formats/float_text.h"

#include <charconv>
#include <cmath>
#include <iterator>
#include <string_view>

namespace alloy {

std::string format_float(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  char buffer[400];
  // Most numbers are small and whole, and need no search for their shortest form.
  if (std::fabs(value) < 1e6 && value == std::trunc(value) && !std::signbit(value)) {
    return {buffer, std::to_chars(buffer, std::end(buffer), static_cast<int>(value)).ptr};
  }
  auto end = std::to_chars(buffer, std::end(buffer), value, std::chars_format::scientific).ptr;
  const std::string_view scientific(buffer, end);
  int exponent = 0;
  std::string_view digits = scientific.substr(scientific.find('e') + 1);
  if (digits.starts_with('+')) digits.remove_prefix(1);
  std::from_chars(digits.data(), digits.data() + digits.size(), exponent);
  if (exponent < -4 || exponent >= 6) return std::string(scientific);
  end = std::to_chars(buffer, std::end(buffer), value, std::chars_format::fixed).ptr;
  return {buffer, end};
}

}  // namespace alloy
