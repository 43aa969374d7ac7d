// Finds what a block is allowed to say but doesn't do what its writer means. `validate --strict`
// reports these warnings, and `run` logs them.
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

// A block whose text is known only gets the warnings that depend on values: that of a secret of
// which only the written part is left, as of "team-" + sys.env("UNSET").
enum class WarnOf : bool { values, everything };
void log_warnings(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                  WarnOf what, const Logger& logger);

}  // namespace alloy
