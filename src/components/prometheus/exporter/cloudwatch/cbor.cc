#include "components/prometheus/exporter/cloudwatch/cbor.h"

#include <bit>
#include <cmath>

#include "text/big_endian.h"

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

constexpr int depth_max = 32;
constexpr uint8_t indefinite = 31;
constexpr uint8_t end_mark = 0xff;

// Decodes a half-precision float: one bit of sign, five of exponent and ten of fraction.
double from_half(uint16_t bits) {
  const int exponent = (bits >> 10) & 31;
  const double fraction = bits & 1023;
  const double value = exponent == 0    ? std::ldexp(fraction, -24)
                       : exponent == 31 ? (fraction == 0 ? INFINITY : NAN)
                                        : std::ldexp(fraction + 1024, exponent - 25);
  return (bits & 0x8000) != 0 ? -value : value;
}

class Parser {
 public:
  explicit Parser(std::string_view bytes) : rest_(bytes) {}

  Result<CborValue> value() {
    if (rest_.empty()) return broken();
    if (++depth_ > depth_max) return fail("CBOR that is nested too deeply", ErrorKind::invalid);
    const auto first = static_cast<uint8_t>(rest_[0]);
    rest_.remove_prefix(1);
    auto result = value_of(first >> 5, first & 31);
    --depth_;
    return result;
  }

 private:
  static std::unexpected<Error> broken() { return fail("broken CBOR", ErrorKind::invalid); }

  // Reads the numeric argument that follows an item's first byte.
  Result<uint64_t> argument(uint8_t extra) {
    if (extra < 24) return extra;
    const size_t size = size_t{1} << (extra - 24);
    if (extra > 27 || rest_.size() < size) return broken();
    const uint64_t number = from_big_endian(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return number;
  }

  bool take_end() {
    if (rest_.empty() || static_cast<uint8_t>(rest_[0]) != end_mark) return false;
    rest_.remove_prefix(1);
    return true;
  }

  Result<CborValue> value_of(unsigned major, uint8_t extra) {
    if (major == 7) return simple(extra);
    const bool is_open = extra == indefinite;
    uint64_t size = 0;
    if (!is_open) {
      TRY(size, argument(extra));
    }
    switch (major) {
      case 0:
        return number(static_cast<double>(size));
      case 1:
        return number(-1 - static_cast<double>(size));
      case 2:
      case 3:
        return is_open ? pieces() : text(size);
      case 6:
        return value();  // Tags only mark a value as a time, which the caller already knows.
      default:
        return elements(major == 5, is_open, size);
    }
  }

  static CborValue number(double value) {
    return {.kind = CborValue::Kind::number, .number = value};
  }

  Result<CborValue> simple(uint8_t extra) {
    if (extra == 20 || extra == 21)
      return CborValue{.kind = CborValue::Kind::boolean, .number = extra == 21 ? 1.0 : 0.0};
    if (extra < 25) return CborValue();
    TRY(const uint64_t bits, argument(extra));
    if (extra == 25) return number(from_half(static_cast<uint16_t>(bits)));
    if (extra == 26) return number(std::bit_cast<float>(static_cast<uint32_t>(bits)));
    return number(std::bit_cast<double>(bits));
  }

  Result<CborValue> text(uint64_t size) {
    if (size > rest_.size()) return broken();
    CborValue result{.kind = CborValue::Kind::text, .text = std::string(rest_.substr(0, size))};
    rest_.remove_prefix(size);
    return result;
  }

  Result<CborValue> pieces() {
    CborValue whole{.kind = CborValue::Kind::text};
    while (!take_end()) {
      TRY(const CborValue piece, value());
      whole.text += piece.text;
    }
    return whole;
  }

  Result<CborValue> elements(bool is_map, bool is_open, uint64_t size) {
    CborValue result{.kind = is_map ? CborValue::Kind::map : CborValue::Kind::array};
    const uint64_t count = is_map ? size * 2 : size;
    if (size > rest_.size()) return broken();  // Each element takes at least one byte.
    while (is_open ? !take_end() : result.elements.size() < count) {
      TRY(CborValue element, value());
      result.elements.push_back(std::move(element));
    }
    if (is_map && result.elements.size() % 2 != 0) return broken();
    return result;
  }

  std::string_view rest_;
  int depth_ = 0;
};

}  // namespace

CborWriter& CborWriter::head(unsigned major, uint64_t size) {
  const auto put = [&](unsigned extra, int bytes) {
    bytes_ += static_cast<char>(major << 5 | extra);
    for (int i = bytes - 1; i >= 0; --i) bytes_ += static_cast<char>(size >> (8 * i));
  };
  if (size < 24) {
    put(static_cast<unsigned>(size), 0);
  } else if (size < 1ULL << 8) {
    put(24, 1);
  } else if (size < 1ULL << 16) {
    put(25, 2);
  } else if (size < 1ULL << 32) {
    put(26, 4);
  } else {
    put(27, 8);
  }
  return *this;
}

const CborValue& CborValue::operator[](std::string_view name) const {
  static const CborValue nothing;
  if (kind != Kind::map) return nothing;
  for (size_t i = 0; i + 1 < elements.size(); i += 2)
    if (elements[i].text == name) return elements[i + 1];
  return nothing;
}

Result<CborValue> parse_cbor(std::string_view bytes) { return Parser(bytes).value(); }

}  // namespace alloy::prometheus::exporter_cloudwatch
