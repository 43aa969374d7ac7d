// Reads what is measured of a span, and what decides its series, without decoding the span.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/connector/spanmetrics/arguments.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol::spanmetrics {

struct MeasuredSpan {
  // Spans with the same hash have the same dimensions. The opposite needn't be true.
  otlp::Digest dimensions;
  uint64_t nanoseconds = 0;
  uint64_t represented = 1;  // How many spans this sampled span represents.
  bool has_events = false;
};

// Returns the value of the dimension sampling.method.
std::string_view sampling_method(std::string_view trace_state);

// Used by one thread at a time.
class SpanReader {
 public:
  explicit SpanReader(std::shared_ptr<const Program> program);

  // `around` is the hash of the dimensions that come from the span's resource and scope.
  MeasuredSpan read(std::string_view span, const otlp::Digest& around);

 private:
  bool is_dimension(std::string_view key) const;

  std::shared_ptr<const Program> program_;
  otlp::UsedFields names_;
  std::vector<const SearchExpression*> globs_;  // Owned by `program_`.
  std::string fields_;                          // Room for the fields that dimensions are made of.
};

}  // namespace alloy::otelcol::spanmetrics
