// For backends whose format repeats the resource with each item: a request with a large resource
// and many small items would become far more than there is memory.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/exporting/request_sender.h"

namespace alloy::otelcol {

// Returns the size of the telemetry if each item has its own copy of what it shares with others.
uint64_t unfolded_size(otlp::Signal signal, std::string_view encoded);

struct Pieces {
  std::vector<otlp::Part> parts;  // In order. Each is small even when it is unfolded.
  size_t refused = 0;  // Items of resources that are too large for their number of items.
};
Pieces cut_to_unfolded_size(otlp::Signal signal, std::string_view encoded);

// Gives large requests to another sender in pieces, one after another. All others pass unchanged.
class PiecewiseSender final : public RequestSender {
 public:
  // `signals` are those whose format repeats the resource.
  explicit PiecewiseSender(std::shared_ptr<RequestSender> sender,
                           std::vector<otlp::Signal> signals = {otlp::Signal::traces,
                                                                otlp::Signal::metrics,
                                                                otlp::Signal::logs})
      : sender_(std::move(sender)), signals_(std::move(signals)) {}

  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override;
  otlp::ClientKeys client_keys() const override { return sender_->client_keys(); }

 private:
  const std::shared_ptr<RequestSender> sender_;
  const std::vector<otlp::Signal> signals_;
};

}  // namespace alloy::otelcol
