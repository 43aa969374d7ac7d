// Splits the spans of a request by trace.
#pragma once

#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "components/otelcol/processor/tail_sampling/waiting_traces.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol::tail_sampling {

using SpansByTrace = std::vector<std::pair<TraceKey, Spans>>;

struct PlacedSpan {
  uint32_t trace = 0;  // The index among the traces of the request.
  const otlp::Lazy<otlp::ResourceItems<otlp::Span>>* resource = nullptr;
  const otlp::Lazy<otlp::ScopeItems<otlp::Span>>* scope = nullptr;
  std::string_view encoded;  // The batch owns the bytes.
};

// Each trace gets a copy of its resources, so all of them may be far larger than the request. They
// are encoded piece by piece.
class TraceSplitter {
 public:
  // Borrows the batch and the scratch memory.
  TraceSplitter(const otlp::Batch& batch, Scratch& scratch);

  // Fails if the copies would exceed the budget of the request.
  Result<> check() const;
  // Returns each trace of the request once, without its encoded spans.
  const std::vector<std::pair<TraceKey, Outline>>& traces() const { return traces_; }
  // Returns the next group of traces, or none at the end. An ordinary request is a single group.
  SpansByTrace next_piece();

 private:
  const size_t batch_bytes_;
  std::vector<std::pair<TraceKey, Outline>> traces_;
  std::vector<PlacedSpan> sorted_;  // The spans, sorted by trace.
  size_t next_trace_ = 0;
  size_t next_span_ = 0;
};

}  // namespace alloy::otelcol::tail_sampling
