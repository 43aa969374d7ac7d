// The part of `validate --strict` that the real program has nothing like.
//
// Errors: expressions of the standard library alone that fail, whatever a struct refuses by itself,
// texts that don't parse (regular expressions, selectors, templates), exports and standard
// functions that there are not, and refused arguments. Warnings: components of whose exports
// nothing is used, and those of schema/warnings.h. What depends on the machine (files, environment)
// is never evaluated.
#pragma once

#include <set>

#include "runtime/validation/block_checks.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

// These names stand for a value somewhere: arguments, and the items of a foreach.
using VariableNames = std::set<std::string, std::less<>>;

// Adds to `found`, which holds what was found without being strict.
void validate_strictly(const Model& root, const ValidateOptions& options,
                       const VariableNames& variables, EvaluationBudget& budget,
                       syntax::Diagnostics& found);

}  // namespace alloy::runtime
