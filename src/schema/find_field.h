// Finding the field that a statement means.
#pragma once

#include <string_view>

#include "schema/fields.h"

namespace alloy {

// A field and the struct it belongs to: inlined fields belong to a member of the struct that was
// searched.
struct FoundField {
  const Field* field = nullptr;
  void* owner = nullptr;
  // For one-of blocks, the chosen alternative: a field of the list's elements.
  const Field* alternative = nullptr;

  explicit operator bool() const { return field != nullptr; }
  void* member() const { return field->member(owner); }
};

// The attribute or block of the name, in the struct and everything inlined into it. One-of blocks
// are found by their full name ("stage.json"). `object` may be null where only the description
// matters.
FoundField find_field(const Schema& schema, void* object, std::string_view name);

// The field for the label; none if the block takes no label.
FoundField find_label(const Schema& schema, void* object);

// Returns the schema of the struct, or of the structs, that a field holds; null if it holds none.
const Schema* schema_inside(const Field& field);

// Returns the type of a list's elements, or the type itself, without optionals.
const MemberType& element_or_self(const MemberType& type);

// Tells whether only a component can provide a value of the type, such as a receiver.
bool is_capsule_type(const MemberType& type);

}  // namespace alloy
