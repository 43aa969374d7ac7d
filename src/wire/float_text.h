// Numbers as expositions spell them: the floats that Go's strconv.ParseFloat takes, without its
// hexadecimal and underscored forms.
#pragma once

#include <bit>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::wire {

// The NaN that every "NaN" of an exposition becomes.
inline constexpr uint64_t normal_nan_bits = 0x7ff8000000000001;

// Errors read like those of Prometheus: strconv.ParseFloat: parsing "x": invalid syntax.
Result<double> parse_float(std::string_view text);

// The shortest spelling that reads back the same, as Go's format 'g' writes it: "1", "0.5",
// "1e+06".
std::string format_float(double value);
// A float as label values of buckets and quantiles have it: "1.0", "0.5", "1e+06", "+Inf".
std::string format_bucket_bound(double value);

namespace float_text_internal {

inline constexpr double powers_of_ten[] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                           1e8,  1e9,  1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
                                           1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};
inline constexpr uint32_t digit_factors[] = {1,       10,        100,        1'000,      10'000,
                                             100'000, 1'000'000, 10'000'000, 100'000'000};

// Appends up to eight digits to `number` and returns their end. They are read as one word, because
// the end of a loop over them would be mispredicted for nearly every number.
inline const char* append_word_of_digits(const char* text, uint64_t& number) {
  static_assert(std::endian::native == std::endian::little);
  uint64_t word = 0;
  std::memcpy(&word, text, sizeof word);
  word ^= 0x3030'3030'3030'3030;
  const uint64_t others = ((word + 0x7676'7676'7676'7676) | word) & 0x8080'8080'8080'8080;
  const int count = std::countr_zero(others) / 8;
  // Pads the digits with leading zeros. It takes two shifts, since one can't shift by 64 bits.
  word = word << (32 - 4 * count) << (32 - 4 * count);
  word = (word * 10 + (word >> 8)) & 0x00ff'00ff'00ff'00ff;
  word = (word * 100 + (word >> 16)) & 0x0000'ffff'0000'ffff;
  word = (word * 10'000 + (word >> 32)) & 0xffff'ffff;
  number = number * digit_factors[count] + word;
  return text + count;
}

// Reads "e+06" or "e-05", as Go writes exponents. Returns its end, or `text` if it isn't one.
inline const char* add_exponent(const char* text, int& exponent) {
  const auto digit = [text](size_t index) { return static_cast<unsigned char>(text[index] - '0'); };
  if ((text[1] != '+' && text[1] != '-') || digit(2) > 9 || digit(3) > 9) return text;
  exponent += (text[1] == '+' ? 1 : -1) * (10 * digit(2) + digit(3));
  return text + 4;
}

}  // namespace float_text_internal

// The following functions may read this many bytes, whatever the number's length.
inline constexpr size_t simple_number_bytes = 40;

// Appends up to 16 digits to `number` and returns their end.
inline const char* append_simple_digits(const char* text, uint64_t& number) {
  using float_text_internal::append_word_of_digits;
  return append_word_of_digits(append_word_of_digits(text, number), number);
}

// Reads a decimal for which one operation on doubles gives the exact result, as it does for nearly
// all. Returns its end, or null for anything else. The number is only complete if a blank or a
// newline follows.
[[gnu::always_inline]] inline const char* read_simple_decimal(const char* text, double& value) {
  using namespace float_text_internal;
  const bool is_negative = *text == '-';
  const char* const start = text + (is_negative ? 1 : 0);
  uint64_t mantissa = 0;
  const char* end = append_simple_digits(start, mantissa);
  auto digits = end - start;
  int exponent = 0;
  if (*end != '.' && *end != 'e') {
    // A whole number of up to 16 digits is rounded correctly by the conversion.
    value = static_cast<double>(static_cast<int64_t>(mantissa));
    if (is_negative) value = -value;
    return digits == 0 ? nullptr : end;
  }
  if (*end == '.') {
    const char* const fraction = end + 1;
    end = append_simple_digits(fraction, mantissa);
    digits += end - fraction;
    exponent = static_cast<int>(fraction - end);
  }
  if (*end == 'e') end = add_exponent(end, exponent);
  const auto power = static_cast<size_t>(std::abs(exponent));
  if (digits == 0 || digits > 19 || mantissa > (uint64_t{1} << 53)) return nullptr;
  if (power >= std::size(powers_of_ten)) return nullptr;
  value = static_cast<double>(static_cast<int64_t>(mantissa));
  value = exponent > 0 ? value * powers_of_ten[power] : value / powers_of_ten[power];
  if (is_negative) value = -value;
  return end;
}

}  // namespace alloy::wire
