// The block that any component, custom component or foreach may have beside its own arguments:
//
//   lifecycle { enabled = locals.sends_logs }
#pragma once

#include <vector>

#include "schema/fields.h"
#include "syntax/ast.h"
#include "values/evaluate.h"

namespace alloy::runtime {

struct Lifecycle {
  bool is_enabled = true;
  bool is_singleton = false;

  static constexpr auto schema() {
    return fields(optional<&Lifecycle::is_enabled>("enabled", "Whether the component runs."),
                  optional<&Lifecycle::is_singleton>(
                      "singleton", "Whether it runs on only one node of a cluster."));
  }
};

bool is_lifecycle(const syntax::Statement* statement);
// Tells from the text of a component's body whether it can be a singleton.
bool may_be_singleton(syntax::Body body);
bool is_always_singleton(syntax::Body body);
// Returns the message for a block that refers to a singleton without being one.
std::string describe_use_of_singleton(std::string_view id);
// Returns the statements of a component's body without its lifecycle block.
std::vector<const syntax::Statement*> without_lifecycle(syntax::Body body);
// Decodes the lifecycle block in a component's body. Without one, the defaults apply.
Evaluated<Lifecycle> decode_lifecycle(syntax::Body body, const Evaluation& evaluation);

// Returns the schema of a body that has only a lifecycle block, for checks without evaluation.
const Schema& lifecycle_holder_schema();

}  // namespace alloy::runtime
