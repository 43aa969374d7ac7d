// The part of `validate --strict` that has no counterpart in Grafana Alloy.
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

// The names of variables that exist somewhere in the text: arguments, and the items of a foreach.
using VariableNames = std::set<std::string, std::less<>>;

// Adds the strict findings to `found`, which holds those of the ordinary validation.
void validate_strictly(const Model& root, const ValidateOptions& options,
                       const VariableNames& variables, EvaluationBudget& budget,
                       syntax::Diagnostics& found);

}  // namespace alloy::runtime
