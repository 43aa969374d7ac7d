// Estimates the memory that a request takes when it is parsed. Two or three bytes can stand for a
// whole record, so the size of a request says little about that.
//
// The functions return 0 for requests that are too short to matter. They fail with the kind `full`
// if a request has more values than its otlp::RequestBudget allows. `sent_bytes` is its size
// with compression, or 0 for a single record: padding costs a sender nothing, and must not raise
// the budget.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/error.h"

namespace alloy::incoming {

// Estimates the memory for a request in JSON or in lines of text.
Result<uint64_t> weigh_text(std::string_view text, uint64_t sent_bytes = UINT32_MAX);
// Estimates the memory for a protobuf request by counting its nested messages without a schema.
Result<uint64_t> weigh_protobuf(std::string_view message, uint64_t sent_bytes = UINT32_MAX);

}  // namespace alloy::incoming
