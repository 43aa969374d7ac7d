// Remembers the guards in the text of a block that runs. If a later text fails, nothing else tells
// that its server is meant to keep somebody else out now.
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
  // The `for_each` of a dynamic block switches the guards in it, and is in doubt if it fails.
  enum class Switch : unsigned char { off, in_doubt, on };
  struct Guard {
    std::string name;
    Switch state = Switch::on;
    std::optional<Value> value;  // Empty if the expression fails.
    bool lets_in = false;        // The field admits clients, so removing it keeps them out.
  };

  void note(const Schema& schema, syntax::Body applied, const Evaluation& evaluation,
            Fields fields = Fields::marked);
  void note_empty() { noted_.emplace(); }
  // Returns a warning if the text has a guard that the noted one lacks or has with another value,
  // or else an empty text. A guard that was off counts as new from the state `wanted` on.
  std::string find_new(const Schema& schema, syntax::Body failed, const Evaluation& evaluation,
                       Switch wanted) const;

 private:
  std::optional<std::vector<Guard>> noted_;  // A block that never ran has nothing to compare.
  Fields fields_ = Fields::marked;
};

}  // namespace alloy
