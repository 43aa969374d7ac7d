// Functions over lists and objects. They pass secrets on unread, and refuse to measure, search or
// order one, because the result would tell something about it.
#include <algorithm>
#include <bit>
#include <map>
#include <unordered_map>

#include <fmt/format.h>

#include "base/text.h"
#include "text/find_text.h"
#include "values/bytes.h"
#include "values/convert.h"
#include "values/operators.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

constexpr uint64_t range_size_max = 1'000'000;

ChargedValue count_of(size_t count) {
  return ChargedValue::number(Number::integer(static_cast<int64_t>(count)));
}

bool is_bytes(const Value& value) {
  return value.is_array() && dynamic_cast<const Bytes*>(value.as_array().get()) != nullptr;
}

CallResult length(const Value& value, EvaluationBudget& budget) {
  if (value.is_array()) return count_of(value.as_array()->size());
  if (const ObjectPointer object = value.to_object()) return count_of(object->size());
  if (value.is_number()) return std::unexpected(wrong_type(0, value, ValueType::array));
  const auto text = to_text(value);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  if (!budget.take_steps(text->size() / 64)) return std::unexpected(spent(budget));
  size_t characters = 0;
  for (std::string_view rest = *text; !rest.empty(); next_code_point(rest)) ++characters;
  return count_of(characters);
}

CallResult keys(const ObjectPointer& object, EvaluationBudget& budget) {
  ListBuilder list(budget);
  for (const Object::Member& member : object->members()) list.add_text(member.key);
  return list.finish();
}

CallResult values(const ObjectPointer& object, EvaluationBudget& budget) {
  ListBuilder list(budget);
  for (const Object::Member& member : object->members()) list.add(member.value);
  return list.finish();
}

CallResult lookup(const ObjectPointer& object, const std::string& key, const Value& otherwise,
                  EvaluationBudget&) {
  const Value* found = object->find(key);
  return ChargedValue::existing(found != nullptr && !found->is_null() ? *found : otherwise);
}

enum class Merging : unsigned char { flat, deep };

// Consecutive object values of the same key are merged recursively.
ChargedValue merge_deeply(std::span<const ObjectPointer> objects, EvaluationBudget& budget) {
  std::map<std::string_view, std::vector<ObjectPointer>> inner;
  ObjectBuilder merged(budget);
  for (const ObjectPointer& object : objects) {
    if (!budget.take_steps(object->size()) || !merged.add_all(*object)) break;
    for (const auto& [key, value] : object->members()) {
      if (ObjectPointer part = value.to_object()) {
        inner[key].push_back(std::move(part));
      } else {
        inner.erase(key);
      }
    }
  }
  for (const auto& [key, parts] : inner)
    if (parts.size() > 1) merged.add(key, merge_deeply(parts, budget).value());
  return merged.finish();
}

// Takes one list of objects, or the objects as arguments.
template <Merging merging>
CallResult merge_objects(Arguments arguments, EvaluationBudget& budget) {
  const bool is_list = arguments.size() == 1 && arguments[0].is_array();
  const size_t count = is_list ? arguments[0].as_array()->size() : arguments.size();
  std::vector<ObjectPointer> objects;
  ObjectBuilder merged(budget);
  for (size_t i = 0; i < count && budget.take_steps(1); ++i) {
    auto object = to_object(is_list ? arguments[0].as_array()->at(i) : arguments[i]);
    if (!object) {
      return std::unexpected(is_list
                                 ? CallError::in_argument(0, std::move(object).error().inside(i))
                                 : CallError::in_argument(i, std::move(object).error()));
    }
    if (merging == Merging::flat) merged.add_all(**object);
    if (merging == Merging::deep && budget.take_bytes((*object)->size() * sizeof(Object::Member)))
      objects.push_back(*std::move(object));
  }
  return merging == Merging::flat ? merged.finish() : merge_deeply(objects, budget);
}

// Bytes from Base64 decoding are searched as a text, unless `part` is a number.
CallResult contains_part(const Value& whole, const Value& part, EvaluationBudget& budget) {
  if (whole.is_null()) return ChargedValue::boolean(false);
  if (whole.is_array() && (part.is_number() || !is_bytes(whole))) {
    for (size_t i = 0; i < whole.as_array()->size(); ++i) {
      const Value element = whole.as_array()->at(i);
      if (!take_comparison(budget, element, part) || are_equal(element, part))
        return ChargedValue::boolean(true);
    }
    return ChargedValue::boolean(false);
  }
  // Null is refused: it mostly comes from a misspelt key, and as "" it would match any text.
  if (part.is_null()) return std::unexpected(wrong_type(1, part, ValueType::string));
  const auto wanted = to_text(part);
  if (!wanted) return std::unexpected(CallError::in_argument(1, wanted.error()));
  if (const ObjectPointer object = whole.to_object())
    return ChargedValue::boolean(object->find(*wanted) != nullptr);
  const auto text = to_text(whole);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  return ChargedValue::boolean(find_text(*text, *wanted) != std::string_view::npos);
}

CallResult range(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.empty() || arguments.size() > 3)
    return std::unexpected(
        CallError::failed(fmt::format("expected 1 to 3 args, got {}", arguments.size())));
  std::vector<int64_t> given;
  for (const Value& value : arguments) {
    if (!value.is_number() ||
        !(Number::integer(value.as_number().as_integer()) == value.as_number()))
      return std::unexpected(wrong_argument(given.size(), value, "should be a whole number"));
    given.push_back(value.as_number().as_integer());
  }
  const int64_t end = given.size() == 1 ? given[0] : given[1];
  const int64_t step = given.size() == 3 ? given[2] : 1;
  if (step == 0) return std::unexpected(wrong_argument(2, arguments[2], "is no step"));
  const int64_t first = given.size() == 1 ? 0 : given[0];
  const __int128 distance = step > 0 ? __int128{end} - first : __int128{first} - end;
  const __int128 stride = step > 0 ? __int128{step} : -__int128{step};
  const __int128 count = std::max<__int128>((distance + stride - 1) / stride, 0);
  if (count > range_size_max)
    return std::unexpected(
        CallError::failed(fmt::format("makes more than {} numbers", range_size_max)));
  const auto size = static_cast<size_t>(count);
  return ChargedValue::make(budget, value_overhead_bytes + size * sizeof(Value), [&] {
    std::vector<Value> list;
    list.reserve(size);
    for (__int128 next = first; list.size() < size; next += step)
      list.push_back(Value::integer(static_cast<int64_t>(next)));
    return Value::array(std::move(list));
  });
}

bool comes_before(const Value& left, const Value& right) {
  if (left.is_string()) return left.as_string() < right.as_string();
  // This type holds every integer and every floating-point number exactly.
  const auto exactly = [](Number number) -> long double {
    if (number.kind() == NumberKind::floating) return number.as_floating();
    if (number.kind() == NumberKind::integer) return static_cast<long double>(number.as_integer());
    return static_cast<long double>(number.as_unsigned());
  };
  return exactly(left.as_number()) < exactly(right.as_number());
}

// Returns the elements of a list if they are all numbers or all texts, and charges for comparing
// each of them `comparisons` times.
Converted<std::vector<Value>> to_comparable(const Value& value, size_t comparisons,
                                            EvaluationBudget& budget) {
  const auto list = to_array(value);
  if (!list) return std::unexpected(list.error());
  std::vector<Value> elements;
  for (size_t i = 0; i < (*list)->size(); ++i) {
    Value element = to_plain((*list)->at(i), budget);
    if (is_bytes(element)) element = copy_text(budget, *to_text(element)).value();
    const uint64_t read = comparisons * (value_overhead_bytes + unshared_size(element).bytes);
    if (!budget.take_bytes(sizeof(Value)) ||
        !budget.take_steps(read / EvaluationBudget::bytes_per_step))
      return std::vector<Value>();
    const Value& first = elements.empty() ? element : elements.front();
    const ValueType wanted = first.is_number() ? ValueType::number : ValueType::string;
    if (element.type() != wanted)
      return std::unexpected(ValueError::wrong_type(element, wanted).inside(i));
    if (element.is_number() && !equal(element, element))
      return std::unexpected(ValueError::failed(element, "is not a number").inside(i));
    elements.push_back(std::move(element));
  }
  return elements;
}

CallResult sort_list(const Value& list, EvaluationBudget& budget) {
  const size_t size = list.is_array() ? list.as_array()->size() : 0;
  auto elements = to_comparable(list, static_cast<size_t>(std::bit_width(size)), budget);
  if (!elements) return std::unexpected(CallError::in_argument(0, std::move(elements).error()));
  return ChargedValue::make(budget, value_overhead_bytes, [&] {
    std::ranges::sort(*elements, comes_before);
    return Value::array(*std::move(elements));
  });
}

enum class Extreme : unsigned char { least, greatest };

// Takes one list, or its elements as arguments.
template <Extreme wanted>
CallResult extreme(Arguments arguments, EvaluationBudget& budget) {
  const bool is_list = arguments.size() == 1 && arguments[0].is_array();
  auto elements = to_comparable(
      is_list ? arguments[0] : Value::array({arguments.begin(), arguments.end()}), 2, budget);
  if (!elements) {
    ValueError& error = elements.error();
    const size_t index = is_list ? 0 : std::get<size_t>(std::exchange(error.path, {}).front());
    return std::unexpected(CallError::in_argument(index, std::move(error)));
  }
  if (elements->empty()) return std::unexpected(CallError::failed("needs at least one value"));
  return ChargedValue::existing(wanted == Extreme::least
                                    ? *std::ranges::min_element(*elements, comes_before)
                                    : *std::ranges::max_element(*elements, comes_before));
}

CallResult distinct(const ArrayPointer& list, EvaluationBudget& budget) {
  constexpr uint64_t entry_bytes = 64;
  std::unordered_multimap<size_t, Value> seen;
  ListBuilder elements(budget);
  for (size_t i = 0; i < list->size() && !budget.is_spent(); ++i) {
    const Value element = list->at(i);
    const size_t hash = hash_value(element, budget);
    const auto [begin, end] = seen.equal_range(hash);
    const bool is_seen = std::any_of(begin, end, [&](const auto& other) {
      return !budget.take_steps(1) || !take_comparison(budget, other.second, element) ||
             are_equal(other.second, element);
    });
    if (!is_seen && budget.take_bytes(entry_bytes) && elements.add(element))
      seen.emplace(hash, element);
  }
  return elements.finish();
}

bool append_flat(const Array& list, ListBuilder& flat, EvaluationBudget& budget) {
  for (size_t i = 0; i < list.size(); ++i) {
    Value element = list.at(i);
    if (element.is_array()
            ? !budget.take_steps(1) || !append_flat(*element.as_array(), flat, budget)
            : !flat.add(std::move(element)))
      return false;
  }
  return true;
}

CallResult flatten(const ArrayPointer& list, EvaluationBudget& budget) {
  ListBuilder flat(budget);
  append_flat(*list, flat, budget);
  return flat.finish();
}

}  // namespace

size_t hash_value(const Value& value, EvaluationBudget& budget) {
  if (!budget.take_steps(1) || !take_reading(budget, value)) return 0;
  if (value.is_string()) return std::hash<std::string>()(value.as_string());
  if (value.is_number()) return std::hash<double>()(value.as_number().as_floating());
  if (const SecretText* secret = value.secret()) return std::hash<std::string>()(secret->text());
  size_t hash = 0;
  if (const ObjectPointer object = value.to_object()) {
    for (const Object::Member& member : object->members()) {
      if (!budget.take_steps(member.key.size() / EvaluationBudget::bytes_per_step)) break;
      hash += (std::hash<std::string>()(member.key) | 1) * (hash_value(member.value, budget) + 1);
    }
  }
  for (size_t i = 0; value.is_array() && i < value.as_array()->size() && !budget.is_spent(); ++i)
    hash = hash * 31 + hash_value(value.as_array()->at(i), budget);
  return hash;
}

Value collection_functions() {
  return make_namespace({{"contains", typed_function<contains_part, as_it_is, as_it_is>()},
                         {"distinct", typed_function<distinct, to_array>()},
                         {"flatten", typed_function<flatten, to_array>()},
                         {"keys", typed_function<keys, to_object>()},
                         {"length", typed_function<length, as_it_is>()},
                         {"lookup", typed_function<lookup, to_object, to_text, as_it_is>()},
                         {"max", function(&extreme<Extreme::greatest>)},
                         {"merge", function(&merge_objects<Merging::flat>)},
                         {"merge_deep", function(&merge_objects<Merging::deep>)},
                         {"min", function(&extreme<Extreme::least>)},
                         {"range", function(&range)},
                         {"sort", typed_function<sort_list, as_it_is>()},
                         {"values", typed_function<values, to_object>()}});
}

}  // namespace alloy::stdlib
