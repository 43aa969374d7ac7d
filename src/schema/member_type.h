// Descriptions of the C++ types that arguments and exports are made of, for the functions that walk
// schemas. They are made in schema/describe.h.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "values/value_error.h"

namespace alloy {

struct MemberType;
struct Schema;

enum class MemberKind : unsigned char {
  boolean,
  integer,
  floating,
  string,
  duration,
  byte_size,
  enumeration,
  secret,
  optional_secret,
  any,
  list,
  map,
  optional,
  structure,
  custom,
};

struct ListOperations {
  size_t (*size)(const void* list);
  void* (*element)(void* list, size_t index);
  // Replaces the content by `size` default elements.
  void (*assign)(void* list, size_t size);
};

struct MapOperations {
  using Visit = void (*)(void* context, const std::string& key, const void* value);

  size_t (*size)(const void* map);
  void (*clear)(void* map);
  // The value of the key, a default one if the key is new.
  void* (*insert)(void* map, std::string key);
  // Returns the value for the key, or null.
  const void* (*find)(const void* map, const std::string& key);
  // Calls `visit` for each member in the order of the keys.
  void (*each)(const void* map, void* context, Visit visit);
};

struct OptionalOperations {
  // Returns the content, or null.
  void* (*get)(void* optional);
  void* (*emplace)(void* optional);
  void (*reset)(void* optional);
};

// One spelling of an enumerator.
struct EnumEntry {
  int64_t value;
  std::string_view name;
};

struct EnumOperations {
  std::span<const EnumEntry> entries;
  int64_t (*get)(const void* member);
  void (*set)(void* member, int64_t value);
  // Returns the message for a text that isn't an enumerator.
  std::string (*unknown)(std::string_view text);
};

struct CustomOperations {
  Converted<> (*decode)(const Value& value, void* member);
  // Tells whether the value can be decoded, by decoding it into a temporary.
  Converted<> (*try_decode)(const Value& value);
  Value (*encode)(const void* member);
  bool (*equal)(const void* left, const void* right);
  bool (*is_zero)(const void* member);
  void (*reset)(void* member);
};

struct MemberType {
  MemberKind kind;
  ValueType value_type;        // The corresponding type in the configuration language.
  std::string_view name = {};  // The name in the docs; composed for lists and maps.
  uint8_t size = 0;            // The size of a number type in bytes.
  bool is_comparable = true;   // Tells whether the API can detect members that equal their default.
  bool is_signed = false;      // Only applies to integer types.
  const MemberType* element = nullptr;  // The element type of a list, map or optional.
  const ListOperations* list = nullptr;
  const MapOperations* map = nullptr;
  const OptionalOperations* optional = nullptr;
  const EnumOperations* enumeration = nullptr;
  const CustomOperations* custom = nullptr;
  const Schema& (*schema)() = nullptr;  // Only set for struct types.
};

}  // namespace alloy
