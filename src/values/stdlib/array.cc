// array.*: lists.
#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>

#include "values/secret.h"
#include "values/stdlib/combine_maps.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

// All elements of all arguments. Lists of a kind that can be joined as they are stay of that kind.
CallResult concat(Arguments arguments, EvaluationBudget& budget) {
  std::vector<ArrayPointer> parts;
  uint64_t bytes = 0;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (!arguments[i].is_array()) {
      return std::unexpected(wrong_type(i, arguments[i], ValueType::array));
    }
    parts.push_back(arguments[i].as_array());
    bytes += unshared_size(arguments[i]).bytes;
  }
  std::erase_if(parts, [](const ArrayPointer& part) { return part->size() == 0; });
  if (parts.size() == 1)
    return ChargedValue::make(budget, 0, [&] { return Value::array(parts[0]); });
  if (!budget.require_size(bytes, 0)) return std::unexpected(spent(budget));
  if (!parts.empty() && dynamic_cast<const MeasuredArray*>(parts[0].get()) == nullptr) {
    const ChargedValue joined = ChargedValue::make(budget, bytes, [&] {
      ArrayPointer of_their_kind = parts[0]->concatenate(parts);
      return of_their_kind != nullptr ? Value::array(std::move(of_their_kind)) : Value();
    });
    if (!joined.value().is_null()) return joined;
  }
  ListBuilder elements(budget);
  for (const ArrayPointer& part : parts)
    for (size_t i = 0; i < part->size() && elements.add(part->at(i));) ++i;
  return elements.finish();
}

// Objects grouped by the text of one of their members, in the order of these texts.
CallResult group_by(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.size() != 3) {
    return std::unexpected(
        CallError::plain(fmt::format("group_by: expected 3 arguments, got {}", arguments.size())));
  }
  constexpr ValueType types[] = {ValueType::array, ValueType::string, ValueType::boolean};
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (arguments[i].type() != types[i]) {
      return std::unexpected(wrong_type(i, arguments[i], types[i]));
    }
  }
  const Array& items = *arguments[0].as_array();
  const std::string& key = arguments[1].as_string();
  std::map<std::string, ListBuilder> groups;
  const auto add = [&](const std::string& name, const ObjectPointer& object) {
    const auto [group, is_new] = groups.try_emplace(name, budget);
    budget.take_steps(name.size() / 16);
    if (is_new) budget.take_bytes(sizeof(*group) + name.size());
    group->second.add(Value::object(object));
  };
  for (size_t i = 0; i < items.size() && take_reading(budget, arguments[1]); ++i) {
    Value item = items.at(i);
    ObjectPointer object = read_object(item, budget);
    if (object == nullptr) {
      return std::unexpected(
          CallError::in_argument(0, ValueError::wrong_type(item, ValueType::object).inside(i)));
    }
    const Value* value = object->find(key);
    if (value == nullptr) {
      bool drops_missing = arguments[2].as_boolean();
      if (!drops_missing) add("", object);
      continue;
    }
    if (!value->is_string()) {
      return std::unexpected(CallError::in_argument(
          0, ValueError::wrong_type(*value, ValueType::string).inside(key).inside(i)));
    }
    add(value->as_string(), object);
  }
  ListBuilder grouped(budget);
  for (auto& [name, members] : groups) {
    ObjectBuilder group(budget);
    group.add(key, copy_text(budget, name).value());
    group.add("items", members.finish().value());
    grouped.add(group.finish().value());
  }
  return grouped.finish();
}

}  // namespace

Value array_namespace() {
  return make_namespace({
      {"combine_maps", function(&combine_maps)},
      {"concat", function(&concat)},
      {"group_by", function(&group_by)},
  });
}

}  // namespace alloy::stdlib
