// The two kinds of sender that an exporter may use. A sender for a format other than protobuf OTLP
// always has an output budget.
#pragma once

#include <memory>
#include <utility>

#include "components/otelcol/shared/exporting/piecewise_sender.h"

namespace alloy::otelcol {

class BoundedSender {
 public:
  // Makes a sender for a backend that has its own format, or takes OTLP as JSON.
  static BoundedSender writing(std::shared_ptr<PieceWriter> writer) {
    return {std::move(writer), nullptr};
  }
  // For OTLP as protobuf, which is no larger than the request and so needs no budget.
  static BoundedSender passing_otlp(std::shared_ptr<RequestSender> sender) {
    return {nullptr, std::move(sender)};
  }

  std::shared_ptr<RequestSender> within(const OutputLimits& limits) const {
    if (writer_ == nullptr) return otlp_;
    return std::make_shared<PiecewiseSender>(writer_, limits);
  }

 private:
  BoundedSender(std::shared_ptr<PieceWriter> writer, std::shared_ptr<RequestSender> otlp)
      : writer_(std::move(writer)), otlp_(std::move(otlp)) {}

  std::shared_ptr<PieceWriter> writer_;
  std::shared_ptr<RequestSender> otlp_;
};

}  // namespace alloy::otelcol
