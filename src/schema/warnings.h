// Finds settings that are valid but don't do what their author means. `validate --strict` reports
// these warnings, and `run` logs them.
#pragma once

#include <string_view>

#include "base/log.h"
#include "schema/fields.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "values/evaluate.h"

namespace alloy {

// Warns of fields that are marked as ignored, of guards that are literally empty, and of texts like
// "${NAME}", which nothing expands. It evaluates nothing.
syntax::Diagnostics find_warnings(const Schema& schema, syntax::Body body, std::string_view file);

// A block whose text was checked before only gets warnings about evaluated values, such as a secret
// "team-" + sys.env("UNSET") of which only the literal part is left.
enum class WarnOf : bool { values, everything };
void log_warnings(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                  WarnOf what, const Logger& logger);

}  // namespace alloy
