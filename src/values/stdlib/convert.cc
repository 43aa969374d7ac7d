// Conversions that have to be asked for.
#include "values/convert.h"

#include <array>

#include "base/contains.h"
#include "base/text.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

// Returns the text of a secret, for users who know that it doesn't need protection.
CallResult nonsensitive(std::span<const Value> arguments) {
  if (arguments.size() != 1) return std::unexpected(wrong_count(1, arguments.size()));
  auto secret = to_secret(arguments[0]);
  if (!secret) return std::unexpected(CallError::in_argument(0, std::move(secret).error()));
  return Value::string(std::move(secret->value));
}

CallResult convert_to_secret(Secret secret) { return encapsulate(std::move(secret)); }

// Returns the text of a number, a boolean or a string.
Converted<std::string> to_spelling(const Value& value) {
  if (value.is_boolean()) return value.as_boolean() ? "true" : "false";
  return to_text(value);
}

// A secret stays one.
CallResult convert_to_string(const Value& value) {
  if (value.secret() != nullptr && value.secret()->is_secret()) return value;
  auto text = to_spelling(value);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  return Value::string(*std::move(text));
}

// The two that read a text ignore blanks around it, such as the line end of a file.
CallResult convert_to_number(const std::string& text) {
  const std::string_view spelling = trim(text);
  const bool is_negative = spelling.starts_with('-') && !spelling.starts_with("--");
  if (const auto number = to_number(Value::string(spelling.substr(is_negative ? 1 : 0)))) {
    if (number->kind() == NumberKind::floating)
      return Value::floating(is_negative ? -number->as_floating() : number->as_floating());
    if (number->as_integer() >= 0)
      return Value::integer(is_negative ? -number->as_integer() : number->as_integer());
    if (!is_negative) return Value::number(*number);
  }
  return std::unexpected(wrong_argument(0, Value::string(text), "doesn't spell a number"));
}

CallResult convert_to_bool(const std::string& text) {
  constexpr std::array<std::string_view, 4> yes = {"true", "True", "TRUE", "1"};
  constexpr std::array<std::string_view, 5> no = {"false", "False", "FALSE", "0", ""};
  if (contains(yes, trim(text))) return Value::boolean(true);
  if (contains(no, trim(text))) return Value::boolean(false);
  return std::unexpected(wrong_argument(0, Value::string(text), "doesn't spell true or false"));
}

}  // namespace

Value convert_namespace() { return make_namespace({{"nonsensitive", function(&nonsensitive)}}); }

// The namespace can be read as an object, so it keeps the members that it has in Grafana Alloy.
Value conversion_functions() {
  return make_namespace({{"to_bool", typed_function<convert_to_bool, to_spelling>()},
                         {"to_number", typed_function<convert_to_number, to_text>()},
                         {"to_secret", typed_function<convert_to_secret, to_secret>()},
                         {"to_string", typed_function<convert_to_string, as_it_is>()}});
}

}  // namespace alloy::stdlib
