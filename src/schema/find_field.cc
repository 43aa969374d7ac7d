#include "schema/find_field.h"

namespace alloy {
namespace {

// Returns the alternative of a one-of block that a full name such as "stage.json" refers to.
const Field* find_alternative(const Field& one_of, std::string_view name) {
  if (!name.starts_with(one_of.name)) return nullptr;
  name.remove_prefix(one_of.name.size());
  if (!name.starts_with('.')) return nullptr;
  name.remove_prefix(1);
  for (const Field& field : one_of.type->element->schema().fields) {
    if (field.name == name) return &field;
  }
  return nullptr;
}

}  // namespace

FoundField find_field(const Schema& schema, void* object, std::string_view name) {
  for (const Field& field : schema.fields) {
    switch (field.kind) {
      case FieldKind::label:
        break;
      case FieldKind::inlined: {
        void* inner = object == nullptr ? nullptr : field.member(object);
        if (FoundField found = find_field(field.type->schema(), inner, name)) return found;
        break;
      }
      case FieldKind::one_of:
        if (const Field* alternative = find_alternative(field, name)) {
          return {&field, object, alternative};
        }
        break;
      default:
        if (field.name == name) return {&field, object};
    }
  }
  return {};
}

const MemberType& element_or_self(const MemberType& type) {
  const MemberType* inner = &type;
  while (inner->kind == MemberKind::optional || inner->kind == MemberKind::list)
    inner = inner->element;
  return *inner;
}

const Schema* schema_inside(const Field& field) {
  const MemberType& type = element_or_self(*field.type);
  return type.kind == MemberKind::structure ? &type.schema() : nullptr;
}

bool is_capsule_type(const MemberType& type) {
  return type.kind == MemberKind::custom && type.value_type == ValueType::capsule;
}

FoundField find_label(const Schema& schema, void* object) {
  for (const Field& field : schema.fields) {
    if (field.kind == FieldKind::label) return {&field, object};
    if (field.kind != FieldKind::inlined) continue;
    void* inner = object == nullptr ? nullptr : field.member(object);
    if (FoundField found = find_label(field.type->schema(), inner)) return found;
  }
  return {};
}

}  // namespace alloy
