// Reference documentation from schemas.
#pragma once

#include <string>
#include <string_view>

#include "schema/fields.h"

namespace alloy {

// Markdown: a table of the attributes and a table of the blocks, then the same for every block.
// `heading` is the depth of the headings of blocks: "##" or more.
std::string reference_markdown(const Schema& schema, std::string_view heading = "##");

// Markdown: a table of what a component exports.
std::string exports_markdown(const Schema& schema);

// Returns the type as the documentation writes it: "list(string)", "map(secret)", "duration".
std::string type_text(const MemberType& type);

// A value as a configuration would spell it; empty for functions, and for capsules that can't be
// read as an object.
std::string spelled(const Value& value);

// Returns an optional attribute's default in configuration syntax, or "" if it isn't worth showing.
// `defaults` is a default instance of the field's struct.
std::string default_text(const Field& field, const void* defaults);

}  // namespace alloy
