// Reads the labels of a stored position, for a log whose target is gone.
#pragma once

#include <optional>

#include "components/shared/positions.h"
#include "signals/labels.h"

namespace alloy {

// Parses the labels in a position's key. Returns nothing unless LabelSet::describe() wrote them.
std::optional<LabelSet> labels_of_position(const PositionKey& key);

}  // namespace alloy
