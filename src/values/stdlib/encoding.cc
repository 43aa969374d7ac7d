// encoding.*: values to texts and back.
#include <algorithm>

#include "text/base64.h"
#include "text/url_escape.h"
#include "values/bytes.h"
#include "values/secret.h"
#include "values/stdlib/contains_secret.h"
#include "values/stdlib/json_decode.h"
#include "values/stdlib/json_encode.h"
#include "values/stdlib/library.h"
#include "values/stdlib/yaml_decode.h"

namespace alloy::stdlib {
namespace {

// Calls `make` once the budget has paid `bytes`, which is an upper bound for its result.
template <class Make>
CallResult give(EvaluationBudget& budget, uint64_t bytes, Make make) {
  std::optional<CallError> mistake;
  const ChargedValue made = ChargedValue::make(budget, value_overhead_bytes + bytes, [&] {
    Result<Value> result = make();
    if (!result) mistake = CallError::failed(result.error().message());
    return std::move(result).value_or(Value());
  });
  if (mistake) return std::unexpected(*std::move(mistake));
  return made;
}

CallResult from_json(Texts arguments, EvaluationBudget& budget) {
  if (!take_json_decoding(budget, arguments[0])) return std::unexpected(spent(budget));
  return give(budget, 0, [&] { return decode_json(arguments[0]); });
}

// The parser charges for each node of its tree, which is larger than the value.
CallResult from_yaml(Texts arguments, EvaluationBudget& budget) {
  budget.take_steps(arguments[0].size() / 16);
  return give(budget, arguments[0].size(), [&] { return decode_yaml(arguments[0]); });
}

template <Base64Alphabet alphabet>
CallResult from_base64(Texts arguments, EvaluationBudget& budget) {
  return give(budget, arguments[0].size(), [&]() -> Result<Value> {
    TRY(std::string bytes, decode_base64(arguments[0], alphabet));
    return Value::array(std::make_shared<const Bytes>(std::move(bytes)));
  });
}

template <Base64Alphabet alphabet>
CallResult to_base64(Texts arguments, EvaluationBudget& budget) {
  return give(budget, arguments[0].size() / 3 * 4 + 4,
              [&] { return Value::string(encode_base64(arguments[0], alphabet)); });
}

CallResult url_encode(Texts arguments, EvaluationBudget& budget) {
  return give(budget, arguments[0].size() * 3,
              [&] { return Value::string(escape_url_part(arguments[0], UrlPart::query)); });
}

CallResult url_decode(Texts arguments, EvaluationBudget& budget) {
  return give(budget, arguments[0].size(), [&]() -> Result<Value> {
    TRY(std::string text, unescape_url_part(arguments[0], UrlPart::query));
    return Value::string(std::move(text));
  });
}

bool take_json_text(EvaluationBudget& budget, std::string_view text) {
  constexpr uint64_t escape_bytes = 6;
  const auto escapes = static_cast<uint64_t>(std::ranges::count_if(text, [](char c) {
    return c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&';
  }));
  return budget.take_steps(text.size() / 32) &&
         budget.take_bytes(text.size() + escapes * escape_bytes + 4);
}

// Charges for the JSON of a value before any of it is written.
bool take_json_encoding(EvaluationBudget& budget, const Value& value) {
  constexpr uint64_t number_bytes_max = 26;
  if (!budget.take_steps(1)) return false;
  if (value.is_string()) return take_json_text(budget, value.as_string());
  if (const SecretText* secret = value.secret()) return take_json_text(budget, secret->text());
  if (const ObjectPointer object = value.to_object()) {
    return std::ranges::all_of(object->members(), [&](const Object::Member& member) {
      return take_json_text(budget, member.key) && take_json_encoding(budget, member.value);
    });
  }
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    if (!take_json_encoding(budget, value.as_array()->at(i))) return false;
  return budget.take_bytes(number_bytes_max);
}

// A text with a secret in it is a secret, like that of string.format.
CallResult to_json(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.size() != 1) return std::unexpected(wrong_count(1, arguments.size()));
  if (!arguments[0].is_object()) {
    return std::unexpected(CallError::failed("jsonEncode only supports map"));
  }
  take_json_encoding(budget, arguments[0]);
  return give(budget, 0, [&]() -> Result<Value> {
    TRY(std::string text, encode_json(arguments[0]));
    if (contains_secret(arguments[0])) return encapsulate(Secret{std::move(text)});
    return Value::string(std::move(text));
  });
}

}  // namespace

Value encoding_namespace() {
  return make_namespace({
      {"from_URLbase64", text_function(1, &from_base64<Base64Alphabet::url>)},
      {"from_base64", text_function(1, &from_base64<Base64Alphabet::standard>)},
      {"from_json", text_function(1, &from_json)},
      {"from_yaml", text_function(1, &from_yaml)},
      {"to_URLbase64", text_function(1, &to_base64<Base64Alphabet::url>)},
      {"to_base64", text_function(1, &to_base64<Base64Alphabet::standard>)},
      {"to_json", function(&to_json)},
      {"url_decode", text_function(1, &url_decode)},
      {"url_encode", text_function(1, &url_encode)},
  });
}

}  // namespace alloy::stdlib
