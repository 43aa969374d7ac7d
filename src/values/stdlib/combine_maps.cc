#include "values/stdlib/combine_maps.h"

#include <algorithm>
#include <deque>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>

#include "values/secret.h"

namespace alloy::stdlib {
namespace {

// The arguments of combine_maps, checked.
struct Combination {
  ArrayPointer left;
  ArrayPointer right;
  ArrayPointer conditions;
  bool keeps_unmatched = false;
};

// A target takes ten times its size as an object, so it is only made one while it is looked at.
class CombinedArray final : public MeasuredArray {
 public:
  // These return false if the budget is spent.
  bool add(const Value& element, EvaluationBudget& budget) {
    return add({element, Value()}, alloy::unshared_size(element), budget);
  }
  bool add_joined(const Value& left, const Value& right, EvaluationBudget& budget);

  size_t size() const override { return elements_.size(); }
  Value at(size_t index) const override;
  ValueSize unshared_size() const override { return size_; }

 private:
  struct Element {
    Value left;
    Value right;  // Null if `left` is the whole element.
  };
  bool add(Element element, ValueSize size, EvaluationBudget& budget);

  std::deque<Element> elements_;  // A vector would take three times the memory while growing.
  ValueSize size_{.bytes = value_overhead_bytes, .depth = 1};
};

bool CombinedArray::add(Element element, ValueSize size, EvaluationBudget& budget) {
  size_ = {size_.bytes + sizeof(Value) + size.bytes, std::max(size_.depth, size.depth + 1)};
  if (!budget.require_size(size_.bytes, size_.depth) || !budget.take_bytes(sizeof(Element)) ||
      !budget.take_steps(elements_.size() % 4 == 3 ? 1 : 0))
    return false;
  elements_.push_back(std::move(element));
  return true;
}

bool CombinedArray::add_joined(const Value& left, const Value& right, EvaluationBudget& budget) {
  // at() merges lazily and isn't charged to a budget, so only small objects are deferred to it.
  constexpr size_t deferred_members_max = 256;
  const uint64_t bytes_before = budget.bytes();
  ObjectBuilder both(budget);
  both.add_all(*left.to_object());
  both.add_all(*right.to_object());
  const Value joined = both.finish().value();
  if (budget.is_spent()) return false;
  if (!left.is_capsule() || joined.as_object()->size() > deferred_members_max)
    return add(joined, budget);
  budget.release_down_to(bytes_before + value_overhead_bytes);
  return add({left, right}, alloy::unshared_size(joined), budget);
}

Value CombinedArray::at(size_t index) const {
  const auto& [left, right] = elements_[index];
  if (right.is_null()) return left;
  std::vector<Object::Member> members;
  for (const ObjectPointer& side : {left.to_object(), right.to_object()})
    members.insert(members.end(), side->members().begin(), side->members().end());
  return Value::object(Object::sorted(std::move(members)));
}

// Charges like read_object(), for an object that is dropped before the next one is read.
ObjectPointer glance_at(const Value& value, EvaluationBudget& budget) {
  const uint64_t bytes_before = budget.bytes();
  ObjectPointer object = read_object(value, budget);
  budget.release_down_to(bytes_before);
  return object;
}

std::expected<void, CallError> check_objects(Arguments arguments, size_t index,
                                             EvaluationBudget& budget) {
  const Value& argument = arguments[index];
  if (!argument.is_array()) return std::unexpected(wrong_type(index, argument, ValueType::array));
  const Array& array = *argument.as_array();
  for (size_t i = 0; i < array.size() && !budget.is_spent(); ++i) {
    const Value element = array.at(i);
    if (glance_at(element, budget) != nullptr) continue;
    return std::unexpected(CallError::in_argument(
        index, ValueError::wrong_type(element, ValueType::object).inside(i)));
  }
  return {};
}

std::expected<Combination, CallError> read_combination(Arguments arguments,
                                                       EvaluationBudget& budget) {
  if (arguments.size() != 3 && arguments.size() != 4) {
    return std::unexpected(CallError::plain(
        fmt::format("combine_maps: expected 3 or 4 arguments, got {}", arguments.size())));
  }
  Combination combination;
  for (const size_t side : {0, 1})
    if (auto checked = check_objects(arguments, side, budget); !checked)
      return std::unexpected(std::move(checked).error());
  combination.left = arguments[0].as_array();
  combination.right = arguments[1].as_array();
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
    if (budget.is_spent()) return false;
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
    if (budget.is_spent()) return std::nullopt;
    const Value* member = object.find(condition.as_string());
    if (member == nullptr || !take_reading(budget, condition)) return std::nullopt;
    hash = hash * 31 + hash_value(*member, budget);
  }
  return hash;
}

}  // namespace

ObjectPointer read_object(const Value& value, EvaluationBudget& budget) {
  ObjectPointer object = value.to_object();
  budget.take_steps(1);
  if (object != nullptr && !value.is_object())
    budget.take_bytes(object->size() * sizeof(Object::Member));
  return object;
}

CallResult combine_maps(Arguments arguments, EvaluationBudget& budget) {
  const auto combination = read_combination(arguments, budget);
  if (!combination) return std::unexpected(combination.error());
  const auto& [lefts, rights, conditions, keeps_unmatched] = *combination;
  // Right-hand objects and their indices.
  using Candidates = std::vector<std::pair<size_t, Value>>;
  std::unordered_map<size_t, Candidates> rights_by_hash;
  for (size_t i = 0; i < rights->size() && !budget.is_spent(); ++i) {
    const Value right = rights->at(i);
    if (budget.is_spent()) break;  // Past the budget, a lazy list gives null.
    if (const auto hash = joining_hash(*glance_at(right, budget), *conditions, budget))
      rights_by_hash[*hash].emplace_back(i, right);
  }
  const auto combined = std::make_shared<CombinedArray>();
  const Candidates none;
  for (size_t i = 0; i < lefts->size() && !budget.is_spent(); ++i) {
    const Value left = lefts->at(i);
    if (budget.is_spent()) break;
    const ObjectPointer members = glance_at(left, budget);
    size_t next = 0;
    // This keeps the left object once for each right one that doesn't match, as Grafana Alloy does.
    const auto pass_over_until = [&](size_t end) {
      while (keeps_unmatched && next < end && combined->add(left, budget)) ++next;
    };
    const auto hash = joining_hash(*members, *conditions, budget);
    const auto found = hash ? rights_by_hash.find(*hash) : rights_by_hash.end();
    for (const auto& [index, right] : found != rights_by_hash.end() ? found->second : none) {
      if (budget.is_spent()) break;
      if (!should_join(*members, *glance_at(right, budget), *conditions, budget)) continue;
      pass_over_until(index);
      next = index + 1;
      combined->add_joined(left, right, budget);
    }
    pass_over_until(rights->size());
  }
  return ChargedValue::make(budget, value_overhead_bytes, [&] { return Value::array(combined); });
}

}  // namespace alloy::stdlib
