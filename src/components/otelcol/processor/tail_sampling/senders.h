// Remembers who sent which spans of a trace, so that they go on under the name of their sender.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "signals/otlp/batch.h"

namespace alloy::otelcol::tail_sampling {

inline constexpr size_t batch_bytes_max = 1 << 20;  // A new batch begins beyond this size.

// The spans of one sender that follow each other among the encoded spans of a trace.
struct SenderShare {
  std::shared_ptr<const std::string> sender;  // The client's encoded identity, or null.
  uint64_t bytes = 0;
  int64_t spans = 0;
};
// The list is empty if no span has a sender, which is the usual case.
using SenderShares = std::vector<SenderShare>;

// Gathers the spans of many traces into one batch per sender.
class SpansBySender {
 public:
  void add(std::string_view encoded, int64_t spans, const SenderShares& shares) {
    bytes_ += encoded.size();
    if (shares.empty()) return append({}, encoded, spans);
    for (const SenderShare& share : shares) {
      append(share.sender ? *share.sender : std::string(), encoded.substr(0, share.bytes),
             share.spans);
      encoded.remove_prefix(share.bytes);
    }
  }
  size_t bytes() const { return bytes_; }
  std::map<std::string, otlp::Part>& parts() { return parts_; }

 private:
  void append(const std::string& sender, std::string_view encoded, int64_t spans) {
    otlp::Part& part = parts_[sender];
    // A batch of this size is likely to fill up. Growing it step by step would touch three times as
    // much memory.
    constexpr size_t eighth = batch_bytes_max / 8;
    if (part.encoded.size() > eighth) part.encoded.reserve(batch_bytes_max + eighth);
    part.encoded += encoded;
    part.items += static_cast<size_t>(spans);
  }

  std::map<std::string, otlp::Part> parts_;
  size_t bytes_ = 0;
};

}  // namespace alloy::otelcol::tail_sampling
