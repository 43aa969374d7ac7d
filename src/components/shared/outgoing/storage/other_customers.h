// A label may pass from one customer's pipeline to another's. These functions tell such a change
// from a backend that has moved or has a new token.
#pragma once

#include <string>
#include <vector>

#include "components/shared/outgoing/storage/durable_queue.h"

namespace alloy::outgoing {

// Tells whether the folder is that of a component which an earlier load has removed. An item of a
// foreach that is missing doesn't count, since it may only be late.
bool was_removed(const QueueContext& context, const QueuePlace& place);

// A component that reuses a removed one's label may serve another customer. So it only inherits
// backlogs for its own destinations, and those stored by an earlier release.
std::vector<std::vector<size_t>> find_heirs_after_removal(const std::vector<std::string>& former,
                                                          const std::vector<NextOutput>& next);

// Tells whether the destination of the reader `heir` belonged to another component, which has
// dropped it or was removed. The backlog of the reader `former` must not follow to it then.
bool was_of_another(const QueueContext& context, const QueuePlace& place, const std::string& former,
                    const std::string& heir);

// Tells whether the reader `heir` leads only to other writers than the reader `former`. Behind
// otelcol.exporter.loki and .prometheus, all writers have that exporter's name, and look like one.
bool leads_to_other_writers(const StoredData& stored, const std::string& former,
                            const std::string& heir);

}  // namespace alloy::outgoing
