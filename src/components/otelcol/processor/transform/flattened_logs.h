// Edits log records as if each had a resource and a scope to itself, which is `flatten_data`.
#pragma once

#include <functional>
#include <string>

#include "components/otelcol/shared/processing/edited_batch.h"

namespace alloy::otelcol::transform {

// The copies may be far larger than the batch, so `edit` gets them in pieces. Returns the encoded
// result, in which equal resources and scopes with the same schema are joined again.
Result<std::string> edit_flattened(const otlp::Batch& logs, Clock& clock,
                                   const std::function<Result<>(EditedBatch&)>& edit);

}  // namespace alloy::otelcol::transform
