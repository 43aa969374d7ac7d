// Parses Azure's messages in event hubs: JSON with "records", each a log of a resource, or anything
// that a customer writes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::loki::source_azure_event_hubs {

// A record that has what Azure's schema of resource logs demands.
struct ResourceLog {
  std::string category;
  std::optional<int64_t> timestamp_ns;  // Empty if the record's time is invalid.
};

struct Record {
  std::string text;                // The record's unchanged text.
  std::optional<ResourceLog> log;  // Empty for a custom record.
};

// Returns the records of a message. Fails if the message doesn't have the expected form.
Result<std::vector<Record>> parse_records(std::string_view message);

}  // namespace alloy::loki::source_azure_event_hubs
