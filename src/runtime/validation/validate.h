// Judges a configuration without running any of it: `alloy validate`.
//
// It finds what the text alone shows: unknown, repeated and missing blocks and attributes, literals
// of a wrong type, references that lead nowhere, cycles, and what the program's flags do not allow.
// Modules from elsewhere are not fetched; of them only the name is known.
//
// Grafana Alloy checks no more than that. With --strict, it also evaluates what is known before
// anything runs, and warns of exports that nothing uses (see validate_strict.h).
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/stability.h"
#include "component/component.h"
#include "runtime/config_source.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "text/evaluation_budget.h"

namespace alloy::runtime {

// A service of the program and the schema of its block, which is null if it can't be configured.
struct ServiceBlock {
  std::string_view name;
  const Schema* arguments = nullptr;
};

struct ValidateOptions {
  std::span<const ComponentType* const> components;
  std::span<const std::string_view> components_left_out;
  std::vector<ServiceBlock> services;
  Stability stability_min = Stability::generally_available;
  bool community_enabled = false;
  bool is_strict = false;
  // Includes the warnings of find_warnings(), which fail no validation unless the user wants it.
  bool finds_notes = true;
  // Checks a test file (see test_files.h). If it is null, test files are checked as configurations.
  syntax::Diagnostics (*check_test_file)(const syntax::SourcePointer& source,
                                         EvaluationBudget& budget) = nullptr;
  // The text comes from a client, so no message may tell anything about this machine.
  bool hides_machine = false;
};

// The limits for commands, which allow several times the work of one block in a load.
inline constexpr EvaluationLimits validation_limits = {.steps = 10 * EvaluationLimits().steps,
                                                       .bytes = 2 * EvaluationLimits().bytes};
// The limits for an interactive check, in the web pages or in an editor.
inline constexpr EvaluationLimits check_limits = {.steps = 5'000'000, .bytes = 64 << 20};
inline constexpr Duration check_time_max = std::chrono::seconds(10);

// Returns all problems of the configuration. The budget is raised for the size of the text. If it
// is spent, the check ends with an error that says so.
syntax::Diagnostics validate(const ConfigSource& source, const ValidateOptions& options,
                             EvaluationBudget& budget);
// This overload is for commands.
syntax::Diagnostics validate(const ConfigSource& source, const ValidateOptions& options);

// Gives the errors of a failed load the notes that strict validation has for their lines.
void add_notes(syntax::Diagnostics& errors, const ConfigSource& source, ValidateOptions options);

}  // namespace alloy::runtime
