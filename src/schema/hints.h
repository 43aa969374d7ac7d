// Notes for the errors that beginners make. The messages are those of Grafana Alloy, and a note
// says what to write instead. Each function returns no note if it has nothing to add.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/fields.h"

namespace alloy {

using Notes = std::vector<std::string>;

// For a name that the schema doesn't have: a similar name, or the block that has it.
Notes hint_at_unknown_name(const Schema& schema, std::string_view name);

// For a value, or an element of it, that an attribute of the type `wanted` refuses.
Notes hint_at_value(const MemberType& wanted, const Value& refused);

// For a reference to an export of the type `given` where `wanted` is needed.
Notes hint_at_export(const MemberType& wanted, const MemberType& given);

// For a reference that names no export of its component, or one that doesn't exist.
Notes hint_at_exports(const Schema* exports);

}  // namespace alloy
