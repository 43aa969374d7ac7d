// A label may pass from one customer's pipeline to another's. These functions tell such a change
// from a backend that has moved or has a new token.
#pragma once

#include <string>
#include <vector>

#include "components/shared/outgoing/storage/durable_queue.h"

namespace alloy::outgoing {

// Tells whether the folder is that of a component which an earlier load has removed.
bool was_removed(const QueueContext& context, const QueuePlace& place);

// A component that takes the label of a removed one may be that of another customer, so it only
// gets the backlogs of its own destinations, and those under the names of earlier releases.
std::vector<std::vector<size_t>> find_heirs_after_removal(const std::vector<std::string>& former,
                                                          const std::vector<NextOutput>& next);

// An address or a token is no move or renewal if it belonged to another component that has dropped
// it or was removed. `former` and `heir` are names of readers.
bool was_of_another(const QueueContext& context, const QueuePlace& place, const std::string& former,
                    const std::string& heir);

}  // namespace alloy::outgoing
