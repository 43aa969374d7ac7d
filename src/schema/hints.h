// Notes for the errors that beginners make. The messages are those of Grafana Alloy, and a note
// says what to write instead. Each function returns no note if it has nothing to add.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/fields.h"

namespace alloy {

using Notes = std::vector<std::string>;

// Returns notes for an unknown name: a similar name, or the block that has it.
Notes hint_at_unknown_name(const Schema& schema, std::string_view name);

// Returns notes for a value (or one of its elements) that doesn't fit the type `wanted`.
Notes hint_at_value(const MemberType& wanted, const Value& refused);

// Returns notes for a reference to an export of the type `given` where `wanted` is needed.
Notes hint_at_export(const MemberType& wanted, const MemberType& given);

// Returns notes for a reference that names no export, or an export that doesn't exist.
Notes hint_at_exports(const Schema* exports);

}  // namespace alloy
