#include "runtime/component_roles.h"

#include <array>

#include "base/contains.h"
#include "schema/decode.h"
#include "schema/find_field.h"

namespace alloy::runtime {
namespace {

constexpr std::array<std::string_view, 8> address_names = {
    "address",     "endpoint",   "listen_addr", "listen_address",
    "listen_port", "listen_tcp", "listen_udp",  "port"};
// The deepest address is `protocols { grpc { endpoint } }`, and some schemas contain themselves.
constexpr int address_depth_max = 2;

// Includes the fields of inlined structs.
template <class Predicate>
bool has_field(std::span<const Field> fields, const Predicate& is_meant) {
  return std::ranges::any_of(fields, [&](const Field& field) {
    return field.kind == FieldKind::inlined ? has_field(field.inlined_fields, is_meant)
                                            : is_meant(field);
  });
}

bool holds_address(const Field& field, int depth = 0) {
  if (field.kind == FieldKind::attribute) return contains(address_names, field.name);
  const Schema* inside = schema_inside(field);
  return inside != nullptr && depth < address_depth_max &&
         has_field(
             inside->fields,
             [depth](const Field& inner) { return holds_address(inner, depth + 1); });
}

FoundField find_member(const ComponentType& type, const void* arguments, std::string_view name) {
  return find_field(*type.arguments, const_cast<void*>(arguments), name);
}

}  // namespace

bool provides_values(const ComponentType& type) {
  return type.exports != nullptr && has_field(type.exports->fields, [](const Field& field) {
           return !is_capsule_type(*field.type);
         });
}

bool takes_telemetry(const ComponentType& type) {
  return type.exports != nullptr && has_field(type.exports->fields, [](const Field& field) {
           return field.name == "receiver" || field.name == "input";
         });
}

bool is_listening_argument(const ComponentType& type, std::string_view name) {
  const bool has_outputs = find_member(type, nullptr, "forward_to").field != nullptr ||
                           find_member(type, nullptr, "output").field != nullptr;
  const bool is_source = has_outputs || type.name.starts_with("prometheus.exporter.");
  const FoundField found = find_member(type, nullptr, name);
  return is_source && !takes_telemetry(type) && found && holds_address(*found.field);
}

bool may_listen(const ComponentType& type) {
  return !provides_values(type) || has_field(type.exports->fields, [](const Field& field) {
    return field.name == "targets";
  });
}

}  // namespace alloy::runtime
