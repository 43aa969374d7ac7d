// Passes the reason for a failure on to the nodes that wait for the failed one.
#pragma once

#include <string_view>

#include "base/clock.h"
#include "runtime/nodes/node.h"

namespace alloy::runtime {

// Returns the failure of a node that needs the export at `path`. `awaited` may be null.
Outcome waiting_for(std::string_view path, const Node* awaited);

// Sets Node::failure. `awaited` is null unless the node only failed because `awaited` has failed.
void note_outcome(Node& node, const Outcome& outcome, const Node* awaited, Clock& clock);

}  // namespace alloy::runtime
