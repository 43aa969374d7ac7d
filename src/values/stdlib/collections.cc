// Functions over lists and objects. They pass secrets on unread, and refuse to measure, search or
// order one, because the result would tell something about it.
#include <algorithm>
#include <unordered_set>

#include <fmt/format.h>

#include "base/text.h"
#include "values/convert.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

using Arguments = std::span<const Value>;

constexpr uint64_t range_size_max = 1'000'000;

CallResult length(const Value& value) {
  if (value.is_array()) return Value::integer(static_cast<int64_t>(value.as_array()->size()));
  if (const ObjectPointer object = value.to_object())
    return Value::integer(static_cast<int64_t>(object->size()));
  if (value.is_number()) return std::unexpected(wrong_type(0, value, ValueType::array));
  const auto text = to_text(value);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  int64_t characters = 0;
  for (std::string_view rest = *text; !rest.empty(); next_code_point(rest)) ++characters;
  return Value::integer(characters);
}

CallResult keys(const ObjectPointer& object) {
  std::vector<Value> list;
  for (const Object::Member& member : object->members()) list.push_back(Value::string(member.key));
  return Value::array(std::move(list));
}

CallResult values(const ObjectPointer& object) {
  std::vector<Value> list;
  for (const Object::Member& member : object->members()) list.push_back(member.value);
  return Value::array(std::move(list));
}

CallResult lookup(const ObjectPointer& object, const std::string& key, const Value& otherwise) {
  const Value* found = object->find(key);
  return found != nullptr && !found->is_null() ? *found : otherwise;
}

CallResult merge_objects(Arguments arguments) {
  std::vector<Object::Member> members;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const auto object = to_object(arguments[i]);
    if (!object) return std::unexpected(CallError::in_argument(i, object.error()));
    std::ranges::copy((*object)->members(), std::back_inserter(members));
  }
  return Value::object(Object::sorted(std::move(members)));
}

CallResult contains_part(const Value& whole, const Value& part) {
  if (whole.is_null()) return Value::boolean(false);
  if (whole.is_array()) {
    for (size_t i = 0; i < whole.as_array()->size(); ++i)
      if (equal(whole.as_array()->at(i), part)) return Value::boolean(true);
    return Value::boolean(false);
  }
  const auto wanted = to_text(part);
  if (!wanted) return std::unexpected(CallError::in_argument(1, wanted.error()));
  if (const ObjectPointer object = whole.to_object())
    return Value::boolean(object->find(*wanted) != nullptr);
  const auto text = to_text(whole);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  return Value::boolean(text->contains(*wanted));
}

CallResult range(Arguments arguments) {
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
  std::vector<Value> list;
  for (int64_t next = given.size() == 1 ? 0 : given[0]; step > 0 ? next < end : next > end;) {
    if (list.size() == range_size_max)
      return std::unexpected(
          CallError::failed(fmt::format("makes more than {} numbers", range_size_max)));
    list.push_back(Value::integer(next));
    if (__builtin_add_overflow(next, step, &next)) break;
  }
  return Value::array(std::move(list));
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

// Returns the elements of a list if they are all numbers or all strings.
Converted<std::vector<Value>> to_comparable(const Value& value) {
  const auto list = to_array(value);
  if (!list) return std::unexpected(list.error());
  std::vector<Value> elements;
  for (size_t i = 0; i < (*list)->size(); ++i) {
    const Value& element = elements.emplace_back((*list)->at(i));
    const ValueType wanted = elements.front().is_number() ? ValueType::number : ValueType::string;
    if (element.type() != wanted)
      return std::unexpected(ValueError::wrong_type(element, wanted).inside(i));
    if (!equal(element, element))
      return std::unexpected(ValueError::failed(element, "is not a number").inside(i));
  }
  return elements;
}

CallResult sort_list(std::vector<Value> elements) {
  std::ranges::sort(elements, comes_before);
  return Value::array(std::move(elements));
}

enum class Extreme : unsigned char { least, greatest };

// Takes one list, or its elements as arguments.
template <Extreme wanted>
CallResult extreme(Arguments arguments) {
  const bool is_list = arguments.size() == 1 && arguments[0].is_array();
  auto elements =
      to_comparable(is_list ? arguments[0] : Value::array({arguments.begin(), arguments.end()}));
  if (!elements) {
    ValueError& error = elements.error();
    const size_t index = is_list ? 0 : std::get<size_t>(std::exchange(error.path, {}).front());
    return std::unexpected(CallError::in_argument(index, std::move(error)));
  }
  if (elements->empty()) return std::unexpected(CallError::failed("needs at least one value"));
  return wanted == Extreme::least ? *std::ranges::min_element(*elements, comes_before)
                                  : *std::ranges::max_element(*elements, comes_before);
}

// Equal values have equal hashes.
size_t hash_value(const Value& value) {
  if (value.is_string()) return std::hash<std::string>()(value.as_string());
  if (value.is_number()) return std::hash<double>()(value.as_number().as_floating());
  if (const SecretText* secret = value.secret()) return std::hash<std::string>()(secret->text());
  size_t hash = 0;
  if (const ObjectPointer object = value.to_object()) {
    for (const Object::Member& member : object->members())
      hash += (std::hash<std::string>()(member.key) | 1) * (hash_value(member.value) + 1);
  }
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    hash = hash * 31 + hash_value(value.as_array()->at(i));
  return hash;
}

CallResult distinct(const ArrayPointer& list) {
  std::unordered_set<Value, decltype(&hash_value), decltype(&equal)> seen(0, &hash_value, &equal);
  std::vector<Value> elements;
  for (size_t i = 0; i < list->size(); ++i)
    if (const auto [element, is_new] = seen.insert(list->at(i)); is_new)
      elements.push_back(*element);
  return Value::array(std::move(elements));
}

void append_flat(const Array& list, std::vector<Value>& flat) {
  for (size_t i = 0; i < list.size(); ++i) {
    Value element = list.at(i);
    if (element.is_array()) {
      append_flat(*element.as_array(), flat);
    } else {
      flat.push_back(std::move(element));
    }
  }
}

CallResult flatten(const ArrayPointer& list) {
  std::vector<Value> flat;
  append_flat(*list, flat);
  return Value::array(std::move(flat));
}

}  // namespace

Value collection_functions() {
  return make_namespace({{"contains", typed_function<contains_part, as_it_is, as_it_is>()},
                         {"distinct", typed_function<distinct, to_array>()},
                         {"flatten", typed_function<flatten, to_array>()},
                         {"keys", typed_function<keys, to_object>()},
                         {"length", typed_function<length, as_it_is>()},
                         {"lookup", typed_function<lookup, to_object, to_text, as_it_is>()},
                         {"max", function(&extreme<Extreme::greatest>)},
                         {"merge", function(&merge_objects)},
                         {"min", function(&extreme<Extreme::least>)},
                         {"range", function(&range)},
                         {"sort", typed_function<sort_list, to_comparable>()},
                         {"values", typed_function<values, to_object>()}});
}

}  // namespace alloy::stdlib
