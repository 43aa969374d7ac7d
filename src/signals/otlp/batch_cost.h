// Estimates from a batch's structure whether it is too costly for components to process.
#pragma once

#include <cstddef>

#include "base/error.h"
#include "signals/otlp/batch.h"

namespace alloy::otlp {

// Copies that are made and passed on in pieces take little memory, so this many of their bytes
// count as one in the budget of a request.
inline constexpr size_t copied_bytes_per_byte = 4;

// Returns the size of the resources and scopes if each item had its own copy of them.
size_t repeated_bytes(const Batch& batch);

// Fails like RequestBudget::check() if the batch has too many items, or if it would take seconds
// just to look at the resource of each item.
Result<> check_cost(const Batch& batch);

// Fails in the same way if one item, with what is around it, has megabytes of characters that JSON
// writes as six. No exporter can cut an item, and each holds several copies of what it becomes.
Result<> check_escapes(const Batch& batch);

}  // namespace alloy::otlp
