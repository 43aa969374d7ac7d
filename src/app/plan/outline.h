// A configuration reduced to what a plan compares: its blocks by their global ids, each with a flat
// list of arguments. Declared components and dynamic blocks are expanded, and components that are
// switched off are left out, as far as the text decides these things (see terms.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/output/masked_source.h"
#include "base/error.h"
#include "syntax/source.h"
#include "text/evaluation_budget.h"

namespace alloy::app::plan {

struct Setting {
  std::string meaning;  // For comparisons only: it may contain secrets.
  std::string shown;
};

struct OutlinedBlock {
  std::string name;                         // "loki.write"
  std::map<std::string, Setting> settings;  // The key is a path: "endpoint[0].url".
  // It is a foreach or an imported component, so only running it shows which components it has.
  bool has_hidden_components = false;
};

// The blocks in a template of a foreach have ids like "foreach.a/*/loki.write.b".
using Outline = std::map<std::string, OutlinedBlock>;

// Fails if a text can't be parsed, or is too much work.
Result<Outline> make_outline(const std::vector<syntax::SourcePointer>& sources,
                             const FindSchema& find_schema, EvaluationBudget& budget);

std::unexpected<Error> too_much_work(std::string_view reason);

}  // namespace alloy::app::plan
