// The standard library's explicit conversion functions.
#include "values/convert.h"

#include <array>

#include "base/contains.h"
#include "base/text.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

// Returns the text of a secret, for users who know that it doesn't need protection.
CallResult nonsensitive(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.size() != 1) return std::unexpected(wrong_count(1, arguments.size()));
  auto secret = to_secret(arguments[0]);
  if (!secret) return std::unexpected(CallError::in_argument(0, std::move(secret).error()));
  return copy_text(budget, secret->value);
}

CallResult convert_to_secret(const Secret& secret, EvaluationBudget& budget) {
  return copy_text(budget, secret.value, TextKind::secret);
}

// Returns the text of a number, a boolean or a string.
Converted<std::string> to_spelling(const Value& value) {
  if (value.is_boolean()) return value.as_boolean() ? "true" : "false";
  return to_text(value);
}

// A secret is returned unchanged, so it stays secret.
CallResult convert_to_string(const Value& value, EvaluationBudget& budget) {
  if (value.secret() != nullptr) return ChargedValue::existing(value);
  auto text = to_spelling(value);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  return copy_text(budget, *text);
}

// The conversions from text ignore surrounding blanks, such as the line end of a file.
CallResult convert_to_number(const std::string& text, EvaluationBudget&) {
  std::string_view digits = trim(text);
  const bool is_negative = digits.starts_with('-');
  if (is_negative || digits.starts_with('+')) digits.remove_prefix(1);
  const bool has_two_signs = digits.starts_with('-') || digits.starts_with('+');
  if (const auto number = to_number(Value::string(digits)); number && !has_two_signs) {
    if (number->kind() == NumberKind::floating) {
      return ChargedValue::number(
          Number::floating(is_negative ? -number->as_floating() : number->as_floating()));
    }
    if (number->as_integer() >= 0) {
      return ChargedValue::number(
          Number::integer(is_negative ? -number->as_integer() : number->as_integer()));
    }
    if (!is_negative) return ChargedValue::number(*number);
  }
  return std::unexpected(wrong_argument(0, Value::string(text), "doesn't spell a number"));
}

CallResult convert_to_bool(const std::string& text, EvaluationBudget&) {
  constexpr std::array<std::string_view, 4> yes = {"true", "True", "TRUE", "1"};
  constexpr std::array<std::string_view, 5> no = {"false", "False", "FALSE", "0", ""};
  if (contains(yes, trim(text))) return ChargedValue::boolean(true);
  if (contains(no, trim(text))) return ChargedValue::boolean(false);
  return std::unexpected(wrong_argument(0, Value::string(text), "doesn't spell true or false"));
}

}  // namespace

Value convert_namespace() { return make_namespace({{"nonsensitive", function(&nonsensitive)}}); }

// The namespace can be read as an object, so it keeps the members that it has in Grafana Alloy.
Value conversion_functions() {
  return make_namespace({{"to_bool", typed_function<convert_to_bool, to_spelling>()},
                         {"to_number", typed_function<convert_to_number, to_text>()},
                         {"to_secret", typed_function<convert_to_secret, to_secret>(
                                           Function::Arguments::all_but_never_shown)},
                         {"to_string", typed_function<convert_to_string, as_it_is>()}});
}

}  // namespace alloy::stdlib
