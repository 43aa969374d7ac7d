// Remembers the authentication settings in a running block's text. If a later text fails, only they
// show that its server is now meant to refuse other clients.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "schema/fields.h"
#include "syntax/ast.h"
#include "values/evaluate.h"

namespace alloy {

class GuardsInText {
 public:
  enum class Fields : unsigned char { marked, all };
  // A dynamic block's `for_each` turns its authentication settings on or off; `in_doubt` if it
  // fails.
  enum class Switch : unsigned char { off, in_doubt, on };
  struct Guard {
    std::string name;
    Switch state = Switch::on;
    std::optional<Value> value;  // Empty if the expression fails.
    bool lets_in = false;        // Without this field, clients are refused.
  };

  void note(const Schema& schema, syntax::Body applied, const Evaluation& evaluation,
            Fields fields = Fields::marked);
  void note_empty() { noted_.emplace(); }
  // Returns a warning if the failed text adds or changes an authentication setting, or else an
  // empty text. A setting that was off counts as new from the state `wanted` on.
  std::string find_new(const Schema& schema, syntax::Body failed, const Evaluation& evaluation,
                       Switch wanted) const;

 private:
  std::optional<std::vector<Guard>> noted_;  // Unset if the block never ran.
  Fields fields_ = Fields::marked;
};

}  // namespace alloy
