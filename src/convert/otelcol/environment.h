// Handles environment variables in an OpenTelemetry configuration: "${env:NAME}" and
// "${env:NAME:-otherwise}", also inside a string. They stay variables in the result.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "convert/otelcol/guards/hollow_credentials.h"
#include "text/yaml.h"
#include "values/value.h"

namespace alloy::convert::otelcol {

// Marks the variables in all strings of the tree; "$$" becomes "$". Fails for schemes except "env".
Result<> mark_variables(YamlNode& node);
bool has_variable(std::string_view text);
// Fails if a source's text contains the characters that mark variables.
Result<> check_unmarked(std::string_view text);
// Returns a variable in the form that mark_variables() produces.
std::string marked_variable(std::string_view name);

// Finds the lines of a marked tree whose variables are all empty in this program's environment.
void add_hollow_lines(const YamlNode& marked, HollowLines& lines);

// Returns the position of the closing brace for the text that starts at `begin`, or npos.
size_t closing_brace(std::string_view text, size_t begin);

// Converts a text with marked variables to an expression of this type.
std::string variable_expression(std::string_view text, ValueType type);
// Replaces each string literal that has marked variables with an expression.
std::string with_variables(std::string_view configuration);

}  // namespace alloy::convert::otelcol
