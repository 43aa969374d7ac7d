// Checks the addresses of targets that are written in a configuration, for `validate --strict`.
#pragma once

#include <vector>

#include "schema/fields.h"
#include "signals/targets.h"

namespace alloy {

// Reports the targets of the attribute `targets` that can never be scraped.
std::vector<FieldError> check_addresses(const TargetList& targets);

}  // namespace alloy
