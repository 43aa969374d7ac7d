// The protobuf exposition (delimited io.prometheus.client.MetricFamily messages), rewritten as text
// (TextFormat::protobuf), so that one parser reads all formats. Native histograms have no text:
// each gets a line with its series, and its content stands beside it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "signals/metrics/native_histogram.h"
#include "wire/exposition.h"

namespace alloy::wire {

// A native histogram, and the offset of its placeholder line in the generated text.
struct NativeLine {
  size_t offset = 0;
  NativeHistogram histogram;
  std::vector<RawExemplar> exemplars;  // Their texts point into the protobuf message.
};

// How to read native histograms. Unwanted ones are read as classic histograms.
enum class NativeHistograms : unsigned char { ignored, alone, with_classic };

// Whether to read start times. They become lines with the suffix _created.
enum class StartTimes : unsigned char { ignored, as_lines };

// Appends the whole text to `text` and the native histograms to `natives`, in the order of their
// lines. Errors: what is wrong with the message; then the text has what stands before that.
Result<> write_as_text(std::string_view body, NativeHistograms mode, std::string& text,
                       std::vector<NativeLine>& natives,
                       StartTimes start_times = StartTimes::ignored);

}  // namespace alloy::wire
