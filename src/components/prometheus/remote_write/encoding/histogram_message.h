// Encodes native histograms for remote write; 1.0 and 2.0 share the message.
#pragma once

#include <cstdint>
#include <string>

#include "signals/metrics/native_histogram.h"

namespace alloy::prometheus::remote_write {

// The content of a prometheus.Histogram message.
std::string histogram_message(const NativeHistogram& histogram, int64_t timestamp_ms);

// Adds the histogram's start time, which only protocol 2.0 has.
void append_histogram_created(std::string& message, int64_t created_ms);

}  // namespace alloy::prometheus::remote_write
