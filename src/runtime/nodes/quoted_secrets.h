// Hides the parts of secrets that an error quotes. A parser doesn't know that its input, such as a
// connection string or a document in YAML, is a secret, but the schema of the block does.
#pragma once

#include "runtime/nodes/node.h"

namespace alloy::runtime {

// A module whose text is a secret has that text in this variable, which no expression can spell.
inline constexpr std::string_view secret_text_name = "secret text";

// `schema` is null for a block that is no built-in component.
void hide_quoted_secrets(Failure& failure, const Schema* schema, const BlockContext& context);
// Hides secrets in the errors for a module's text. `variables` are the module's, or null.
void hide_quoted_secrets(syntax::Diagnostics& diagnostics, const Scope* variables);

}  // namespace alloy::runtime
