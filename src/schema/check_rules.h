// Asks a struct's validate() about a block of which some attributes are only known when it runs.
#pragma once

#include <functional>
#include <optional>

#include "schema/fields.h"
#include "syntax/ast.h"
#include "values/evaluate.h"

namespace alloy {

using IsKnownExpression = std::function<bool(const syntax::Expression&)>;

// Returns the error that decoding the body will find whatever the unknown attributes turn out to
// be. The body is decoded twice, with different stand-ins for them, and an error only counts if it
// is the same both times and doesn't speak of them.
std::optional<EvaluationError> find_certain_error(const Schema& schema, syntax::Body body,
                                                  const Evaluation& evaluation,
                                                  const IsKnownExpression& is_known);

// Tells whether attributes of this type connect components: receivers, targets and rules.
bool is_wiring(const MemberType& type);

}  // namespace alloy
