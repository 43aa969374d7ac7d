// Finds the fields that are marked as ignored or refused, in schemas and in configurations.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/fields.h"

namespace alloy {

struct FieldAtPath {
  std::string path;  // For example "client > tls > cipher_suites".
  const Field* field;
};

// Returns all attributes and blocks of a schema, at any depth. What is inside of an ignored or
// refused block is left out, because the block's mark holds for it.
std::vector<FieldAtPath> fields_at_any_depth(const Schema& schema);

// Returns "has no effect" or "isn't supported", and an empty text for a field that works.
std::string_view support_phrase(Support support);

// Returns a field's description, followed by a remark if it is unsupported or has no effect.
std::string full_description(const Field& field);

// Returns the message for a configuration that sets a marked field under this name.
std::string unsupported_message(const Field& field, std::string_view name);

}  // namespace alloy
