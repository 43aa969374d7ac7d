// Reads and writes struct members through their type descriptions, for all schema functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/fields.h"
#include "values/number.h"

namespace alloy {

Number read_number(const MemberType& type, const void* member);
// Integers wrap around and fractions are cut off where the type is too small for the number.
void write_number(const MemberType& type, Number number, void* member);

// The spelling of the member's enumerator; empty if it has none.
std::string_view enum_name(const MemberType& type, const void* member);

// Sets the member to its zero value, as null does. That may differ from its default.
void set_zero(const MemberType& type, void* member);
bool is_zero(const MemberType& type, const void* member);

// Tells whether all members of the struct are zero.
bool is_zero(const Schema& schema, const void* object);

// Returns the type inside any optionals.
const MemberType& without_optional(const MemberType& type);

template <class T>
T& as_member(void* member) {
  return *static_cast<T*>(member);
}
template <class T>
const T& as_member(const void* member) {
  return *static_cast<const T*>(member);
}

}  // namespace alloy
