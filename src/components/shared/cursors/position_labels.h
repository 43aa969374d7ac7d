// Reads the labels of a stored position, for a log whose target is gone.
#pragma once

#include <optional>

#include "components/shared/positions.h"
#include "signals/labels.h"

namespace alloy {

// Returns nothing if LabelSet::describe() can't have written them.
std::optional<LabelSet> labels_of_position(const PositionKey& key);

}  // namespace alloy
