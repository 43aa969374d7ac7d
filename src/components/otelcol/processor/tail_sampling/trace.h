// A waiting trace as policies see it. Its spans are only unpacked if somebody asks for them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "components/otelcol/processor/tail_sampling/waiting_traces.h"
#include "components/otelcol/shared/processing/edited_batch.h"

namespace alloy::otelcol::tail_sampling {

class Trace {
 public:
  // The trace must stay in `traces` while this object lives. It is unpacked into the buffer `room`.
  Trace(const WaitingTraces& traces, const TraceKey& key, Clock& clock, std::string& room)
      : traces_(traces), key_(key), clock_(clock), room_(room), outline_(traces.outline_of(key)) {}

  std::string_view id() const { return key_.id(); }
  const Outline& outline() const { return outline_; }
  int64_t span_count() const { return outline_.span_count; }
  // Returns the size of the trace's spans in bytes, as they were received.
  int64_t size() const { return static_cast<int64_t>(traces_.bytes_of(key_)); }

  // This and the next method fail if the spans can't be read from disk.
  const Result<std::string_view>& encoded() {
    if (encoded_) return *encoded_;
    room_.clear();
    const Result<> appended = traces_.append_spans(key_, room_);
    if (!appended) return encoded_.emplace(std::unexpected(appended.error()));
    return encoded_.emplace(room_);
  }
  Result<EditedBatch*> spans() {
    if (!encoded()) return std::unexpected(encoded().error());
    if (!spans_) {
      batch_.encoded = *encoded();
      batch_.items = static_cast<size_t>(span_count());
      spans_.emplace(batch_, clock_);
    }
    return &*spans_;
  }
  // Tells whether reading the spans from disk has failed.
  bool is_lost() const { return encoded_ && !*encoded_; }

 private:
  const WaitingTraces& traces_;
  const TraceKey key_;
  Clock& clock_;
  std::string& room_;
  const Outline& outline_;
  std::optional<Result<std::string_view>> encoded_;  // `room_` owns the bytes.
  otlp::Batch batch_;
  std::optional<EditedBatch> spans_;
};

}  // namespace alloy::otelcol::tail_sampling
