#include "schema/guards.h"

#include <fmt/format.h>

#include "schema/member_access.h"

namespace alloy {
namespace {

bool is_written_empty(const MemberType& type, const void* member) {
  if (type.kind != MemberKind::optional) return is_zero(type, member);
  const void* content = type.optional->get(const_cast<void*>(member));
  return content != nullptr && is_zero(*type.element, content);
}

// Returns the dotted name of the guard, or nothing.
std::string find_empty_guard(const Schema& schema, const void* object);

std::string find_empty_guard(const MemberType& type, const void* member) {
  if (type.kind == MemberKind::structure) return find_empty_guard(type.schema(), member);
  if (type.kind == MemberKind::optional) {
    const void* content = type.optional->get(const_cast<void*>(member));
    return content != nullptr ? find_empty_guard(*type.element, content) : std::string();
  }
  if (type.kind != MemberKind::list) return {};
  for (size_t i = 0; i < type.list->size(member); ++i) {
    const void* element = type.list->element(const_cast<void*>(member), i);
    if (std::string name = find_empty_guard(*type.element, element); !name.empty()) return name;
  }
  return {};
}

std::string find_empty_guard(const Schema& schema, const void* object) {
  for (const Field& field : schema.fields) {
    const void* member = field.member_of(object);
    if (field.is_guard && is_written_empty(*field.type, member)) return std::string(field.name);
    if (field.kind == FieldKind::attribute) continue;
    std::string inner = find_empty_guard(*field.type, member);
    if (inner.empty()) continue;
    return field.name.empty() ? inner : fmt::format("{}.{}", field.name, inner);
  }
  return {};
}

}  // namespace

Result<> check_guards(const Schema& schema, const void* object) {
  const std::string name = find_empty_guard(schema, object);
  if (name.empty()) return {};
  return fail(fmt::format("{} is set but empty, so every client is refused", name),
              ErrorKind::invalid);
}

}  // namespace alloy
