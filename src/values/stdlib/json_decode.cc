#include "values/stdlib/json_decode.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "values/stdlib/large_json.h"
#include "values/value_size.h"

namespace alloy::stdlib {
namespace {

struct ValueMaker {
  using Value = alloy::Value;
  using Member = Object::Member;
  static Value boolean(bool value) { return Value::boolean(value); }
  static Value integer(int64_t value) { return Value::integer(value); }
  static Value floating(double value) { return Value::floating(value); }
  static Value string(std::string text) { return Value::string(std::move(text)); }
  static Value array(std::vector<Value> elements) { return Value::array(std::move(elements)); }
  static Value object(std::vector<Member> members) {
    return Value::object(Object::sorted(std::move(members)));
  }
};

}  // namespace

Result<Value> decode_json(std::string_view text, JsonReader dialect) {
  if (dialect == JsonReader::standard && text.size() >= large_json_size) {
    if (std::string mistake = json_error(text); !mistake.empty())
      return fail(std::move(mistake), ErrorKind::invalid);
    return read_large_json(text);
  }
  return StrictJsonParser<ValueMaker>(text, dialect).run();
}

bool take_json_decoding(EvaluationBudget& budget, std::string_view text) {
  const auto values = static_cast<uint64_t>(
      std::ranges::count_if(text, [](char c) { return c == ',' || c == '[' || c == '{'; }));
  return budget.take_steps(values + text.size() / 32) &&
         budget.take_bytes(text.size() + values * (sizeof(Value) + value_overhead_bytes));
}

Value read_plain_json(std::string_view text) {
  auto value = StrictJsonParser<ValueMaker>(text, JsonReader::standard).run();
  ASSERT(value);
  return *std::move(value);
}

}  // namespace alloy::stdlib
