// array.*: lists.
#include <algorithm>
#include <map>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>

#include "values/secret.h"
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

// Returns the object that a value can be read as, and charges for making one of a capsule.
ObjectPointer read_object(const Value& value, EvaluationBudget& budget) {
  ObjectPointer object = value.to_object();
  budget.take_steps(1);
  if (object != nullptr && !value.is_object())
    budget.take_bytes(object->size() * sizeof(Object::Member));
  return object;
}

// The arguments of combine_maps, checked.
struct Combination {
  std::vector<ObjectPointer> left;
  std::vector<ObjectPointer> right;
  ArrayPointer conditions;
  bool keeps_unmatched = false;
};

std::expected<std::vector<ObjectPointer>, CallError> objects(std::span<const Value> arguments,
                                                             size_t index,
                                                             EvaluationBudget& budget) {
  const Value& argument = arguments[index];
  if (!argument.is_array()) {
    return std::unexpected(wrong_type(index, argument, ValueType::array));
  }
  std::vector<ObjectPointer> list;
  const Array& array = *argument.as_array();
  for (size_t i = 0; i < array.size() && !budget.is_spent(); ++i) {
    Value element = array.at(i);
    list.push_back(read_object(element, budget));
    if (list.back() == nullptr) {
      return std::unexpected(CallError::in_argument(
          index, ValueError::wrong_type(element, ValueType::object).inside(i)));
    }
  }
  return list;
}

std::expected<Combination, CallError> read_combination(Arguments arguments,
                                                       EvaluationBudget& budget) {
  if (arguments.size() != 3 && arguments.size() != 4) {
    return std::unexpected(CallError::plain(
        fmt::format("combine_maps: expected 3 or 4 arguments, got {}", arguments.size())));
  }
  Combination combination;
  auto left = objects(arguments, 0, budget);
  if (!left) return std::unexpected(std::move(left).error());
  combination.left = *std::move(left);
  auto right = objects(arguments, 1, budget);
  if (!right) return std::unexpected(std::move(right).error());
  combination.right = *std::move(right);
  if (!arguments[2].is_array()) {
    return std::unexpected(wrong_type(2, arguments[2], ValueType::array));
  }
  combination.conditions = arguments[2].as_array();
  if (combination.conditions->size() == 0) {
    return std::unexpected(CallError::in_argument(
        2, ValueError::failed(arguments[2], "combine_maps: merge conditions must not be empty")));
  }
  for (size_t i = 0; i < combination.conditions->size(); ++i) {
    Value condition = combination.conditions->at(i);
    if (condition.is_string()) continue;
    return std::unexpected(
        CallError::in_argument(2, ValueError::wrong_type(condition, ValueType::string).inside(i)));
  }
  if (arguments.size() == 4) {
    if (!arguments[3].is_boolean()) {
      return std::unexpected(wrong_type(3, arguments[3], ValueType::boolean));
    }
    combination.keeps_unmatched = arguments[3].as_boolean();
  }
  return combination;
}

// Tells whether two members are equal. Numbers must also have the same kind.
bool is_same(const Value& left, const Value& right) {
  if (left.is_number() && right.is_number() &&
      left.as_number().kind() != right.as_number().kind()) {
    return false;
  }
  return equal(left, right);
}

bool should_join(const Object& left, const Object& right, const Array& conditions,
                 EvaluationBudget& budget) {
  for (size_t i = 0; i < conditions.size(); ++i) {
    const Value condition = conditions.at(i);
    const std::string& key = condition.as_string();
    const Value* a = left.find(key);
    const Value* b = right.find(key);
    if (a == nullptr || b == nullptr || !budget.take_steps(1) || !take_comparison(budget, *a, *b) ||
        !is_same(*a, *b))
      return false;
  }
  return true;
}

// Objects that should be joined have the same hash. Returns nothing if a member is missing.
std::optional<size_t> joining_hash(const Object& object, const Array& conditions,
                                   EvaluationBudget& budget) {
  size_t hash = 0;
  for (size_t i = 0; i < conditions.size(); ++i) {
    const Value condition = conditions.at(i);
    const Value* member = object.find(condition.as_string());
    if (member == nullptr || !take_reading(budget, condition)) return std::nullopt;
    hash = hash * 31 + hash_value(*member, budget);
  }
  return hash;
}

// Pairs each object on the left with each on the right that agrees with it in all conditions.
CallResult combine_maps(Arguments arguments, EvaluationBudget& budget) {
  const auto combination = read_combination(arguments, budget);
  if (!combination) return std::unexpected(combination.error());
  const auto& [lefts, rights, conditions, keeps_unmatched] = *combination;
  std::unordered_map<size_t, std::vector<size_t>> rights_by_hash;
  for (size_t i = 0; i < rights.size() && !budget.is_spent(); ++i)
    if (const auto hash = joining_hash(*rights[i], *conditions, budget))
      rights_by_hash[*hash].push_back(i);
  ListBuilder combined(budget);
  const std::vector<size_t> none;
  for (size_t i = 0; i < lefts.size() && !budget.is_spent(); ++i) {
    const Value unmatched = keeps_unmatched ? arguments[0].as_array()->at(i) : Value();
    size_t next = 0;
    // This keeps the left object once for each right one that doesn't match, as Grafana Alloy does.
    const auto pass_over_until = [&](size_t end) {
      while (keeps_unmatched && next < end && combined.add(unmatched)) ++next;
    };
    const auto hash = joining_hash(*lefts[i], *conditions, budget);
    const auto found = hash ? rights_by_hash.find(*hash) : rights_by_hash.end();
    for (const size_t right : found != rights_by_hash.end() ? found->second : none) {
      if (!should_join(*lefts[i], *rights[right], *conditions, budget)) continue;
      pass_over_until(right);
      next = right + 1;
      ObjectBuilder both(budget);
      both.add_all(*lefts[i]);
      both.add_all(*rights[right]);
      combined.add(both.finish().value());
    }
    pass_over_until(rights.size());
  }
  return combined.finish();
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
