// The functions of expressions on texts and numbers.
#include "components/otelcol/shared/operators/expression_functions.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/operators/expression_times.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "ottl/format_text.h"
#include "ottl/json_text.h"
#include "signals/otlp/any_value_json.h"
#include "text/base64.h"
#include "text/count_matches.h"
#include "text/find_text.h"
#include "text/go_strings.h"
#include "text/number_text.h"

namespace alloy::otelcol::operators {
namespace {

template <std::string (*change)(std::string_view)>
Result<AnyValue> changed_text(Values values, Scope& scope) {
  TRY(const std::string_view text, read_text(values[0]));
  return keep_text(scope.scratch, change(text));
}
std::string to_base64(std::string_view text) {
  return encode_base64(text, Base64Alphabet::standard);
}

Result<AnyValue> length(Values values, Scope&) {
  const AnyValue& value = values[0];
  if (value.is(AnyKind::array)) return AnyValue::integer(value.as_array().size());
  if (value.is(AnyKind::map) && time_value_of(value) == nullptr)
    return AnyValue::integer(value.as_map().size());
  if (value.is(AnyKind::bytes)) return AnyValue::integer(std::ssize(value.as_bytes()));
  if (!value.is(AnyKind::text)) return refuse_argument(value, "a text, list or map");
  int64_t characters = 0;
  for (std::string_view rest = value.as_text(); !rest.empty(); ++characters) next_code_point(rest);
  return AnyValue::integer(characters);
}

Result<AnyValue> to_integer(Values values, Scope&) {
  if (const auto number = number_of(values[0])) {
    if (values[0].is(AnyKind::integer)) return values[0];
    if (!(std::abs(*number) < 0x1p63)) return fail("the number is out of range");
    return AnyValue::integer(static_cast<int64_t>(*number));
  }
  TRY(const std::string_view text, read_text(values[0]));
  if (const auto integer = parse_integer(text)) return AnyValue::integer(*integer);
  return fail(fmt::format("invalid operation: int({})", quote_abridged(text)));
}

Result<AnyValue> to_real(Values values, Scope&) {
  if (const auto number = number_of(values[0])) return AnyValue::real(*number);
  TRY(const std::string_view text, read_text(values[0]));
  if (const auto real = parse_double(text)) return AnyValue::real(*real);
  return fail(fmt::format("invalid operation: float({})", quote_abridged(text)));
}

Result<AnyValue> to_string(Values values, Scope& scope) {
  if (values[0].is(AnyKind::text)) return values[0];
  const ottl::Value plain[] = {without_times(values[0], TimeForm::printed, scope.scratch)};
  return keep_text(scope.scratch, ottl::format_text("%v", plain));
}

template <double (*calculate)(double)>
Result<AnyValue> calculated(Values values, Scope&) {
  TRY(const double number, read_number(values[0]));
  return AnyValue::real(calculate(number));
}
Result<AnyValue> absolute(Values values, Scope&) {
  TRY(const double number, read_number(values[0]));
  if (!values[0].is(AnyKind::integer)) return AnyValue::real(std::abs(number));
  // The lowest integer has no positive counterpart, so abs() leaves it unchanged.
  const auto whole = static_cast<uint64_t>(values[0].as_integer());
  return AnyValue::integer(static_cast<int64_t>(values[0].as_integer() < 0 ? 0 - whole : whole));
}
double ceiling(double number) { return std::ceil(number); }
double floored(double number) { return std::floor(number); }
double rounded(double number) { return std::round(number); }
double binary_logarithm(double number) { return std::log2(number); }

Result<AnyValue> trimmed(Values values, Scope&) {
  TRY(const std::string_view text, read_text(values[0]));
  if (values.size() == 1) return AnyValue::text(trim_code_points(text, "", true, true));
  TRY(const std::string_view blanks, read_text(values[1]));
  return AnyValue::text(blanks.empty() ? text : trim_code_points(text, blanks, true, true));
}

enum class Side : uint8_t { begin, end };
template <Side side>
Result<AnyValue> without_affix(Values values, Scope&) {
  TRY(std::string_view text, read_text(values[0]));
  std::string_view affix = " ";
  if (values.size() > 1) {
    TRY(affix, read_text(values[1]));
  }
  if (side == Side::begin && text.starts_with(affix)) text.remove_prefix(affix.size());
  if (side == Side::end && text.ends_with(affix)) text.remove_suffix(affix.size());
  return AnyValue::text(text);
}
template <Side side>
Result<AnyValue> has_affix(Values values, Scope&) {
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const std::string_view affix, read_text(values[1]));
  return AnyValue::boolean(side == Side::begin ? text.starts_with(affix) : text.ends_with(affix));
}
template <Side side>
Result<AnyValue> index_of(Values values, Scope&) {
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const std::string_view part, read_text(values[1]));
  const size_t at = side == Side::begin ? find_text(text, part) : find_last_text(text, part);
  return AnyValue::integer(at == std::string_view::npos ? -1 : static_cast<int64_t>(at));
}

// Splits a text. With `keeps_separator`, each part keeps the separator at its end.
template <bool keeps_separator>
Result<AnyValue> parts_of_text(Values values, Scope& scope) {
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const std::string_view separator, read_text(values[1]));
  int64_t count = -1;
  if (values.size() > 2) {
    TRY(count, read_integer(values[2]));
  }
  TRY(scope.budget.charge(sizeof(AnyValue) * count_matches(text, separator, count)));
  const AnyValue made = AnyValue::array(scope.scratch);
  const std::vector<std::string_view> parts = split_text(text, separator, count);
  for (std::string_view part : parts) {
    const bool is_last = made.as_array().size() + 1 == parts.size();
    if (keeps_separator && !is_last) part = {part.data(), part.size() + separator.size()};
    made.as_array().push_back(scope.scratch, AnyValue::text(part));
  }
  return made;
}

Result<AnyValue> repeated_text(Values values, Scope& scope) {
  constexpr size_t bytes_max = 1 << 20;
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const int64_t count, read_integer(values[1]));
  if (count < 0) return fail("invalid argument for repeat");
  if (!text.empty() && static_cast<uint64_t>(count) > bytes_max / text.size())
    return fail("memory budget exceeded");
  std::string made;
  for (int64_t i = 0; i < count && !text.empty(); ++i) made += text;
  return keep_text(scope.scratch, made);
}

enum class Bits : uint8_t { both, either, one, not_both, left, right, unsigned_right };
template <Bits operation>
Result<AnyValue> combined_bits(Values values, Scope&) {
  TRY(const int64_t a, read_integer(values[0]));
  TRY(const int64_t b, read_integer(values[1]));
  const auto x = static_cast<uint64_t>(a);
  const auto y = static_cast<uint64_t>(b);
  if (operation < Bits::left) {
    return AnyValue::integer(static_cast<int64_t>(operation == Bits::both     ? x & y
                                                  : operation == Bits::either ? x | y
                                                  : operation == Bits::one    ? x ^ y
                                                                              : x & ~y));
  }
  if (b < 0) return fail(fmt::format("invalid operation: negative shift count {}", b));
  // As in Go, bits that are shifted beyond the ends are lost.
  if (y >= 64) return AnyValue::integer(operation == Bits::right && a < 0 ? -1 : 0);
  if (operation == Bits::right) return AnyValue::integer(a >> y);
  return AnyValue::integer(static_cast<int64_t>(operation == Bits::left ? x << y : x >> y));
}
Result<AnyValue> inverted_bits(Values values, Scope&) {
  TRY(const int64_t number, read_integer(values[0]));
  return AnyValue::integer(~number);
}

Result<AnyValue> joined_text(Values values, Scope& scope) {
  if (!values[0].is(AnyKind::array)) return refuse_argument(values[0], "array");
  std::string_view separator;
  if (values.size() > 1) {
    TRY(separator, read_text(values[1]));
  }
  TRY(scope.budget.charge(values[0].as_array().size() * separator.size()));
  std::string text;
  for (const AnyValue& element : values[0].as_array()) {
    TRY(const std::string_view part, read_text(element));
    if (&element != values[0].as_array().begin()) text += separator;
    text += part;
  }
  return keep_text(scope.scratch, text);
}

Result<AnyValue> replaced_text(Values values, Scope& scope) {
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const std::string_view from, read_text(values[1]));
  TRY(const std::string_view to, read_text(values[2]));
  int64_t count = -1;
  if (values.size() > 3) {
    TRY(count, read_integer(values[3]));
  }
  TRY(scope.budget.charge(count_matches(text, from, count) * to.size()));
  return keep_text(scope.scratch, replace_text(text, from, to, count));
}

// Indents JSON, with each member and element on a line of its own.
std::string indented(std::string_view json) {
  std::string out;
  size_t depth = 0;
  bool is_in_text = false;
  for (size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    if (!is_in_text && (c == '}' || c == ']')) {
      --depth;
      const bool is_empty = json[i - 1] == '{' || json[i - 1] == '[';
      if (!is_empty) (out += '\n').append(depth * 2, ' ');
    }
    out += c;
    if (c == '"') is_in_text = !is_in_text;
    if (is_in_text) {
      if (c == '\\') out += json[++i];
      continue;
    }
    const bool is_begin = c == '{' || c == '[';
    depth += is_begin;
    const bool has_more =
        is_begin && i + 1 < json.size() && json[i + 1] != '}' && json[i + 1] != ']';
    if (has_more || c == ',') (out += '\n').append(depth * 2, ' ');
    if (c == ':') out += ' ';
  }
  return out;
}

Result<AnyValue> to_json_text(Values values, Scope& scope) {
  std::string json;
  append_json(without_times(values[0], TimeForm::json, scope.scratch), json);
  return keep_text(scope.scratch, indented(json));
}
Result<AnyValue> from_json(Values values, Scope& scope) {
  TRY(const std::string_view text, read_text(values[0]));
  return ottl::parse_json_text(text, scope.scratch);
}
Result<AnyValue> from_base64(Values values, Scope& scope) {
  TRY(const std::string_view text, read_text(values[0]));
  TRY(const std::string bytes, decode_base64(text, Base64Alphabet::standard));
  return keep_text(scope.scratch, bytes);
}

Result<AnyValue> environment_variable(Values values, Scope& scope) {
  TRY(const std::string_view name, read_text(values[0]));
  const char* value = std::getenv(std::string(name).c_str());
  return keep_text(scope.scratch, value ? value : "");
}

Result<AnyValue> type_of_value(Values values, Scope&) {
  return AnyValue::text(kind_name(values[0]));
}

constexpr FunctionDescription functions[] = {
    {"len", 1, 1, length},
    {"int", 1, 1, to_integer},
    {"float", 1, 1, to_real},
    {"string", 1, 1, to_string},
    {"type", 1, 1, type_of_value},
    {"abs", 1, 1, absolute},
    {"log2", 1, 1, calculated<binary_logarithm>},
    {"ceil", 1, 1, calculated<ceiling>},
    {"floor", 1, 1, calculated<floored>},
    {"round", 1, 1, calculated<rounded>},
    {"lower", 1, 1, changed_text<to_lower>},
    {"upper", 1, 1, changed_text<to_upper>},
    {"trim", 1, 2, trimmed},
    {"trimPrefix", 1, 2, without_affix<Side::begin>},
    {"trimSuffix", 1, 2, without_affix<Side::end>},
    {"hasPrefix", 2, 2, has_affix<Side::begin>},
    {"hasSuffix", 2, 2, has_affix<Side::end>},
    {"indexOf", 2, 2, index_of<Side::begin>},
    {"lastIndexOf", 2, 2, index_of<Side::end>},
    {"split", 2, 3, parts_of_text<false>},
    {"splitAfter", 2, 3, parts_of_text<true>},
    {"repeat", 2, 2, repeated_text},
    {"bitand", 2, 2, combined_bits<Bits::both>},
    {"bitor", 2, 2, combined_bits<Bits::either>},
    {"bitxor", 2, 2, combined_bits<Bits::one>},
    {"bitnand", 2, 2, combined_bits<Bits::not_both>},
    {"bitnot", 1, 1, inverted_bits},
    {"bitshl", 2, 2, combined_bits<Bits::left>},
    {"bitshr", 2, 2, combined_bits<Bits::right>},
    {"bitushr", 2, 2, combined_bits<Bits::unsigned_right>},
    {"join", 1, 2, joined_text},
    {"replace", 3, 4, replaced_text},
    {"fromJSON", 1, 1, from_json},
    {"toJSON", 1, 1, to_json_text},
    {"toBase64", 1, 1, changed_text<to_base64>},
    {"fromBase64", 1, 1, from_base64},
    {"env", 1, 1, environment_variable},
};

class Call final : public Node {
 public:
  Call(Evaluate evaluate, std::vector<NodePointer> arguments)
      : evaluate_(evaluate), arguments_(std::move(arguments)) {}
  Result<AnyValue> evaluate(Scope& scope) const override {
    std::vector<AnyValue> values;
    values.reserve(arguments_.size());
    for (const NodePointer& argument : arguments_) {
      TRY(const AnyValue value, argument->read(scope));
      values.push_back(value);
    }
    return evaluate_(values, scope);
  }

 private:
  Evaluate evaluate_;
  std::vector<NodePointer> arguments_;
};

using Functions = std::span<const FunctionDescription>;
Result<NodePointer> make_known_call(std::initializer_list<Functions> known, std::string_view name,
                                    std::vector<NodePointer> arguments) {
  for (const Functions some : known) {
    for (const FunctionDescription& each : some) {
      if (each.name != name) continue;
      if (arguments.size() < each.arguments_min || arguments.size() > each.arguments_max) {
        return fail(fmt::format("wrong number of arguments to call {}", name), ErrorKind::invalid);
      }
      return std::make_unique<Call>(each.evaluate, std::move(arguments));
    }
  }
  return fail(fmt::format("unknown function {}", name), ErrorKind::invalid);
}

}  // namespace

Result<NodePointer> make_call(std::string_view name, std::vector<NodePointer> arguments) {
  if (takes_predicate(name)) return make_predicate_call(name, std::move(arguments));
  return make_known_call({functions, list_functions(), time_functions()}, name,
                         std::move(arguments));
}

std::vector<std::string_view> function_names() {
  std::vector<std::string_view> names = predicate_function_names();
  for (const Functions some :
       {Functions(functions), list_functions(), time_functions(), time_methods()}) {
    for (const FunctionDescription& each : some) names.push_back(each.name);
  }
  return names;
}

Result<NodePointer> make_method_call(std::string_view name, std::vector<NodePointer> arguments) {
  return make_known_call({time_methods()}, name, std::move(arguments));
}

}  // namespace alloy::otelcol::operators
