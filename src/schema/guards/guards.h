// Decides what an empty guard means. A guard is a field with the mark guard(), and a std::optional.
//
// An empty value that shows in the file is a choice, and counts as not written. One from anywhere
// else (a variable that isn't set, a file, an export) is an accident: the optional then holds the
// empty value, and whoever serves clients refuses all of them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/fields.h"
#include "schema/find_field.h"
#include "syntax/ast.h"
#include "values/evaluate.h"

namespace alloy {

enum class EmptyChoice : unsigned char {
  none,      // The value isn't known to be empty.
  literal,   // The configuration says "" or null, here or where the module is used.
  left_out,  // The value is [], {}, or an optional argument that the module's user left out.
};

// `scope` is null if the block that instantiates the module isn't known.
EmptyChoice empty_choice_of(const syntax::Expression& expression, const Scope* scope);

// Tells whether the text shows that the collection is empty, also in the branch of an `if`.
Evaluated<bool> is_empty_by_choice(const syntax::Expression& collection,
                                   const Evaluation& evaluation);

// The name of an internal variable in each module's scope, which expressions can't refer to.
inline constexpr std::string_view empty_choices_name = "empty choices";
// Returns the value for `empty_choices_name`, from a `declare` and the block that instantiates it.
Value empty_choices_of(syntax::Body declared, const Scope& declarer, syntax::Body given,
                       const Scope& user);

// Decides what a just decoded authentication setting means if it is empty, by its expression.
void settle_guard(const FoundField& guard, const syntax::Expression& expression,
                  const Evaluation& evaluation);

// Handles a dynamic block that generated nothing by accident. If its content has authentication
// settings, the block is added anyway, with defaults and with those settings empty.
void shut_lost_block(const Schema& schema, void* object, const syntax::BlockStatement& content,
                     const Scope& scope);

// The error names the first empty guard, in the struct or in any of its blocks.
Result<> check_guards(const Schema& schema, const void* object);

// Returns the names of the written guards for each fixed port on which the struct has a server.
using GuardsByPort = std::map<std::string, std::set<std::string>>;
GuardsByPort guards_by_port(const Schema& schema, const void* object);

// Tells whether a server in `after` needs a port that a different server had in `before`.
bool reuses_own_port(const Schema& schema, const void* before, const void* after);

// Tells whether `after` has a security setting that `before` lacks, or has with another value.
bool has_new_guard(const Schema& schema, const void* before, const void* after);

std::string removed_guard_warning(std::string_view guard);
// Returns a warning for each access control setting that `before` has and `after` lacks.
std::vector<std::string> find_removed_guards(const Schema& schema, const void* before,
                                             const void* after);

}  // namespace alloy
