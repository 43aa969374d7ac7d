// Handles the text form of floating-point numbers that aren't simple decimals.
#include "wire/float_text.h"

#include <charconv>
#include <cmath>
#include <cstdlib>

#include "base/ascii.h"
#include "base/formats/float_text.h"
#include "base/text.h"

namespace alloy::wire {

namespace {

std::unexpected<Error> refuse(std::string_view text, std::string_view why) {
  return fail("strconv.ParseFloat: parsing " + quote_abridged(text) + ": " + std::string(why),
              ErrorKind::invalid);
}

}  // namespace

Result<double> parse_float(std::string_view text) {
  if (text.find_first_of("pP_") != std::string_view::npos) {
    return fail("unsupported character in float", ErrorKind::invalid);
  }
  std::string_view digits = text;
  bool is_negative = false;
  if (!digits.empty() && (digits.front() == '+' || digits.front() == '-')) {
    is_negative = digits.front() == '-';
    digits.remove_prefix(1);
  }
  if (ascii::equals_ignoring_case(digits, "inf") ||
      ascii::equals_ignoring_case(digits, "infinity")) {
    return is_negative ? -INFINITY : INFINITY;
  }
  if (ascii::equals_ignoring_case(text, "nan")) return std::bit_cast<double>(normal_nan_bits);
  // std::from_chars accepts more texts that begin with a letter than Go does.
  if (digits.empty() || (digits.front() != '.' && (digits.front() < '0' || digits.front() > '9'))) {
    return refuse(text, "invalid syntax");
  }
  double value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (end != digits.data() + digits.size() || error == std::errc::invalid_argument) {
    return refuse(text, "invalid syntax");
  }
  if (error == std::errc::result_out_of_range) {
    value = std::strtod(std::string(digits).c_str(), nullptr);
    if (std::isinf(value)) return refuse(text, "value out of range");
  }
  return is_negative ? -value : value;
}

std::string format_float(double value) { return alloy::format_float(value); }

std::string format_bucket_bound(double value) {
  std::string text = format_float(value);
  if (std::isfinite(value) && text.find_first_of("e.") == std::string::npos) text += ".0";
  return text;
}

}  // namespace alloy::wire
