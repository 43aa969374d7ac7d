// Converters that ask for types and convert between them.
#include <bit>
#include <cmath>
#include <numbers>

#include <fmt/format.h>

#include "ottl/function.h"
#include "text/hex.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

std::unexpected<Error> unsupported(const Value& value) {
  return fail(fmt::format("unsupported type: {}", type_name(value)));
}

template <AnyKind kind>
Result<Value> is_kind(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  // Data points, events and the like are lists, too.
  const bool is_part =
      kind == AnyKind::array && value.is(ValueKind::part) && value.part_size() >= 0;
  return Value::boolean(value.is(kind) || is_part);
}

bool is_empty_value(const Value& value) {
  if (value.is_id()) return value.id_bytes().find_first_not_of('\0') == std::string_view::npos;
  if (value.is(ValueKind::duration)) return value.as_duration() == 0;
  if (value.is(ValueKind::part)) return value.part_size() == 0;
  if (value.is(ValueKind::time)) return false;
  const AnyValue& any = value.any();
  switch (any.kind()) {
    case AnyKind::none:
      return true;
    case AnyKind::text:
    case AnyKind::bytes:
      return any.as_text().empty();
    case AnyKind::boolean:
    case AnyKind::integer:
      return any.as_integer() == 0;
    case AnyKind::real:
      return any.as_real() == 0;
    case AnyKind::array:
      return any.as_array().empty();
    case AnyKind::map:
      return any.as_map().empty();
  }
  return false;
}

Result<Value> is_empty(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  return Value::boolean(is_empty_value(value));
}

Result<Value> to_bool(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  if (value.is_nil() || value.is(AnyKind::boolean)) return value;
  if (value.is_number()) return Value::boolean(value.as_number() != 0);
  if (!value.is(AnyKind::text)) return unsupported(value);
  const std::string_view text = value.any().as_text();
  for (const std::string_view yes : {"1", "t", "T", "true", "TRUE", "True"}) {
    if (text == yes) return Value::boolean(true);
  }
  for (const std::string_view no : {"0", "f", "F", "false", "FALSE", "False"}) {
    if (text == no) return Value::boolean(false);
  }
  return fail("the text is no bool");
}

Result<Value> to_int(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  if (value.is_nil() || value.is(AnyKind::integer)) return value;
  if (value.is(AnyKind::boolean)) return Value::integer(value.any().as_boolean() ? 1 : 0);
  if (value.is(AnyKind::real)) {
    const double number = value.any().as_real();
    if (!(std::abs(number) < 0x1p63)) return Value();
    return Value::integer(static_cast<int64_t>(number));
  }
  if (!value.is(AnyKind::text)) return unsupported(value);
  const auto number = parse_integer(value.any().as_text());
  return number ? Value::integer(*number) : Value();
}

Result<Value> to_double(const Call& call, Context& context) { return call.as_real(0, context); }

Result<Value> to_string(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  if (value.is_nil()) return value;
  return Value::text(to_text(value, context.scratch));
}

// Returns the bytes of a text, or of a number in big-endian order. Nil has no bytes.
Result<std::string> bytes_of(const Value& value) {
  if (value.is_nil()) return std::string();
  if (value.is(AnyKind::text) || value.is(AnyKind::bytes)) {
    return std::string(value.any().as_text());
  }
  if (value.is(AnyKind::boolean)) return std::string(1, value.any().as_boolean() ? '\1' : '\0');
  if (!value.is_number()) return unsupported(value);
  const uint64_t bits = value.is(AnyKind::real) ? std::bit_cast<uint64_t>(value.any().as_real())
                                                : static_cast<uint64_t>(value.any().as_integer());
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(bits >> shift & 0xff);
  return bytes;
}

Result<Value> hex_digits_of(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  TRY(const std::string bytes, bytes_of(value));
  return made_text(to_hex(bytes), context);
}

// Rounds like Go's math.Log, of which std::log differs in the last digit. Both follow "fdlibm":
// with x = 2^k * (1 + f) and s = f / (2 + f), log(1 + f) = 2 * atanh(s), which is a polynomial of
// s.
double natural_logarithm(double x) {
  if (std::isinf(x)) return x;
  constexpr double ln2_high = 6.93147180369123816490e-01;
  constexpr double ln2_low = 1.90821492927058770002e-10;
  int exponent = 0;
  double fraction = std::frexp(x, &exponent);
  if (fraction < std::numbers::sqrt2 / 2) {
    fraction *= 2;
    --exponent;
  }
  const double f = fraction - 1;
  const double k = exponent;
  const double s = f / (2 + f);
  const double s2 = s * s;
  const double s4 = s2 * s2;
  const double odd = s2 * (6.666666666666735130e-01 +
                           s4 * (2.857142874366239149e-01 +
                                 s4 * (1.818357216161805012e-01 + s4 * 1.479819860511658591e-01)));
  const double even = s4 * (3.999999999940941908e-01 +
                            s4 * (2.222219843214978396e-01 + s4 * 1.531383769920937332e-01));
  const double half_square = 0.5 * f * f;
  return k * ln2_high - ((half_square - (s * (half_square + (odd + even)) + k * ln2_low)) - f);
}

Result<Value> logarithm(const Call& call, Context& context) {
  TRY(const Value value, to_double(call, context));
  if (value.is_nil()) return fail("a number is expected, not nil");
  if (!(value.any().as_real() > 0)) return fail("the logarithm needs a number above 0");
  return Value::real(natural_logarithm(value.any().as_real()));
}

template <ValueKind kind, size_t size>
Result<Value> to_id(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  TRY(const std::string data, bytes_of(value));
  if (data.size() == size) return Value::id(kind, context.scratch.keep(std::string_view(data)));
  if (data.size() != 2 * size) {
    return fail(fmt::format("{} or {} bytes are expected, not {}", size, 2 * size, data.size()));
  }
  TRY(const std::string bytes, bytes_of_hex(data, size));
  return Value::id(kind, context.scratch.keep(std::string_view(bytes)));
}

Result<Value> parse_int(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const int64_t base, call.integer(1, context));
  if (base != 0 && (base < 2 || base > 36)) return fail(fmt::format("invalid base {}", base));
  const auto number = parse_integer(text, static_cast<int>(base));
  if (!number) return fail("the text is no number of the base");
  return Value::integer(*number);
}

// Refuses a literal that can't be converted when the statement is compiled.
template <auto convert>
Result<std::shared_ptr<const void>> check_literal(const Call& call) {
  if (!call.is_constant(0)) return nullptr;
  Scratch scratch(256);
  Context context{.scratch = scratch, .clock = real_clock()};
  TRY(convert(call, context));
  return nullptr;
}

}  // namespace

std::span<const Function> type_functions() {
  static constexpr Function functions[] = {
      // Literals of another type are refused when the statement is read.
      {"IsBool", "target:bool", is_kind<AnyKind::boolean>},
      {"IsDouble", "target:real", is_kind<AnyKind::real>},
      {"IsInt", "target:int", is_kind<AnyKind::integer>},
      {"IsList", "target:any", is_kind<AnyKind::array>},
      {"IsMap", "target:map", is_kind<AnyKind::map>},
      {"IsString", "target:text", is_kind<AnyKind::text>},
      {"IsEmpty", "target:any", is_empty},
      {"Bool", "target:number", to_bool, check_literal<to_bool>},
      {"Int", "target:number", to_int},
      {"Double", "target:number", to_double, check_literal<to_double>},
      {"String", "target:any", to_string},
      {"Hex", "target:any", hex_digits_of, check_literal<hex_digits_of>},
      {"Log", "target:number", logarithm, check_literal<to_double>},
      {"SpanID", "target:any", to_id<ValueKind::span_id, 8>,
       check_literal<to_id<ValueKind::span_id, 8>>},
      {"TraceID", "target:any", to_id<ValueKind::trace_id, 16>,
       check_literal<to_id<ValueKind::trace_id, 16>>},
      {"ProfileID", "target:any", to_id<ValueKind::profile_id, 16>,
       check_literal<to_id<ValueKind::profile_id, 16>>},
      {"ParseInt", "target:text base:int", parse_int}};
  return functions;
}

}  // namespace alloy::ottl
