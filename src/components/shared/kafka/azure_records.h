// Splits messages from Azure Event Hubs, which are JSON objects with an array "records" of logs.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::kafka {

// Returns the raw text of each record, or none if the message has no "records". Fails if the
// message isn't a JSON object or "records" isn't an array.
Result<std::vector<std::string>> split_azure_records(std::string_view message);

}  // namespace alloy::kafka
