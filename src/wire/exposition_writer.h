// Writes metrics as Prometheus text, for people to read.
#pragma once

#include <string>

#include "base/formats/exposition_text.h"
#include "signals/metrics/metric_batch.h"
#include "signals/series.h"

namespace alloy::wire {

// Appends the batch, a line a sample, grouped under the metadata of its families. Once names,
// labels and help come to `bytes_max`, the other samples are left out.
void write_exposition(std::string& out, const MetricBatch& batch, const SeriesStore& store,
                      exposition::Dialect style, size_t bytes_max = SIZE_MAX);

}  // namespace alloy::wire
