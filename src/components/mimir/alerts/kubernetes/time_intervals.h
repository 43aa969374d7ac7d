// Times at which routes are mute or active: in resources, and in Alertmanager's configuration.
#pragma once

#include "text/json_document.h"
#include "values/value.h"

namespace alloy::mimir::alerts_kubernetes {

// Converts a list of {times, weekdays, daysOfMonth, months, years}. Fails if Alertmanager would
// refuse it.
Result<Value> read_time_intervals(JsonNode list);

}  // namespace alloy::mimir::alerts_kubernetes
