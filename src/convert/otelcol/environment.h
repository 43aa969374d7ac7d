// Variables of the environment in an OpenTelemetry configuration: "${env:NAME}" and
// "${env:NAME:-otherwise}", also in the midst of a text. They stay variables with us.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "convert/otelcol/guards/hollow_credentials.h"
#include "text/yaml.h"
#include "values/value.h"

namespace alloy::convert::otelcol {

// Marks the variables in all texts of the tree; "$$" becomes "$". Fails for what is neither.
Result<> mark_variables(YamlNode& node);
bool has_variable(std::string_view text);
// Fails for a text of a source that would be taken for a marked one.
Result<> check_unmarked(std::string_view text);
// A variable as mark_variables() would leave it.
std::string marked_variable(std::string_view name);

// Finds the lines of a marked tree whose variables are all empty in this program's environment.
void add_hollow_lines(const YamlNode& marked, HollowLines& lines);

// Returns the position of the closing brace for the text that starts at `begin`, or npos.
size_t closing_brace(std::string_view text, size_t begin);

// A marked text as an expression for a value of this type.
std::string variable_expression(std::string_view text, ValueType type);
// The configuration with an expression for each string literal that has marks in it.
std::string with_variables(std::string_view configuration);

}  // namespace alloy::convert::otelcol
