// Hides the parts of secrets that an error quotes. A parser doesn't know that its input, such as a
// connection string or a document in YAML, is a secret, but the schema of the block does.
#pragma once

#include "runtime/nodes/node.h"

namespace alloy::runtime {

void hide_quoted_secrets(Failure& failure, const Schema& schema, const BlockContext& context);

}  // namespace alloy::runtime
