#include "values/same_value.h"

#include <algorithm>
#include <bit>

#include "values/bytes.h"

namespace alloy {
namespace {

bool is_same_number(Number left, Number right) {
  if (left.kind() != right.kind()) return false;
  if (left.kind() != NumberKind::floating) return left == right;
  return std::bit_cast<uint64_t>(left.as_floating()) ==
         std::bit_cast<uint64_t>(right.as_floating());
}

// Bytes can stand for a text, unlike a list of the same numbers.
bool is_same_list(const Array& left, const Array& right) {
  if (&left == &right) return true;
  const auto is_bytes = [](const Array& list) {
    return dynamic_cast<const Bytes*>(&list) != nullptr;
  };
  if (left.size() != right.size() || is_bytes(left) != is_bytes(right)) return false;
  if (const auto answer = left.equals(right)) return *answer;
  for (size_t i = 0; i < left.size(); ++i)
    if (!is_same(left.at(i), right.at(i))) return false;
  return true;
}

bool is_same_object(const Object& left, const Object& right) {
  return left.size() == right.size() &&
         std::ranges::all_of(left.members(), [&](const Object::Member& member) {
           const Value* const other = right.find(member.key);
           return other != nullptr && is_same(member.value, *other);
         });
}

}  // namespace

bool is_same(const Value& left, const Value& right) {
  if (left.type() != right.type()) return false;
  if (left.is_number()) return is_same_number(left.as_number(), right.as_number());
  if (left.is_array()) return is_same_list(*left.as_array(), *right.as_array());
  if (left.is_object()) return is_same_object(*left.as_object(), *right.as_object());
  return equal(left, right);
}

}  // namespace alloy
