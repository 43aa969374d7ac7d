#include "component/role.h"

#include <set>

#include "base/contains.h"
#include "component/component.h"
#include "schema/find_field.h"

namespace alloy {
namespace {

constexpr std::array<std::string_view, 4> receiver_type_names = {
    "storage.Appendable", "loki.LogsReceiver", "otelcol.Consumer", "pyroscope.Appendable"};

using FieldTest = bool (*)(const Field& field);

// `seen` is needed because some schemas contain themselves.
bool has_field_below(std::span<const Field> fields, FieldTest test, std::set<const Schema*>& seen) {
  return std::ranges::any_of(fields, [&](const Field& field) {
    if (field.kind == FieldKind::inlined) return has_field_below(field.inlined_fields, test, seen);
    const Schema* const inside = schema_inside(field);
    return test(field) || (inside != nullptr && seen.insert(inside).second &&
                           has_field_below(inside->fields, test, seen));
  });
}

bool has_field_below(std::span<const Field> fields, FieldTest test) {
  std::set<const Schema*> seen;
  return has_field_below(fields, test, seen);
}

bool holds_receiver(const Field& field) { return is_receiver_type(element_or_self(*field.type)); }
bool holds_listening_address(const Field& field) { return field.is_listening_address; }

// As in Grafana Alloy, this receiver declares an input that it never has.
bool has_null_input(const ComponentType& type) {
  return type.name == "otelcol.receiver.googlecloudpubsub";
}

}  // namespace

Role role_of(const ComponentType& type) {
  const bool has_outputs = has_field_below(type.arguments->fields, holds_receiver);
  // A component that exports targets is no processor or destination, even if it has an input.
  if (takes_telemetry(type) && !find_field(*type.exports, nullptr, "targets") &&
      !has_null_input(type))
    return has_outputs ? Role::processor : Role::destination;
  return has_outputs ? Role::source : Role::other;
}

bool is_receiver_type(const MemberType& type) { return contains(receiver_type_names, type.name); }

bool takes_telemetry(const ComponentType& type) {
  return type.exports != nullptr && has_field_below(type.exports->fields, holds_receiver);
}

bool listens(const ComponentType& type) {
  return has_field_below(type.arguments->fields, holds_listening_address);
}

bool is_listening_argument(const ComponentType& type, std::string_view name) {
  const FoundField found = find_field(*type.arguments, nullptr, name);
  return found && has_field_below({found.field, 1}, holds_listening_address);
}

}  // namespace alloy
