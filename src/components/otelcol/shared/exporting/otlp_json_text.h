// The JSON form of a request, for exporters that can't cut it. The text may be eleven times the
// request's size, so one that exceeds its budget is only measured, and made again when it is used.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol {

class OtlpJsonText {
 public:
  OtlpJsonText(otlp::Signal signal, std::string_view encoded, const OutputLimits& limits)
      : signal_(signal), encoded_(encoded) {
    OutputBudget budget(limits.piece_bytes);
    OutputText text(budget);
    pass_on([&](std::string_view piece) {
      size_ += piece.size();
      if (!text.add(piece)) text.take();
    });
    if (!budget.is_exceeded()) kept_ = text.take();
  }

  size_t size() const { return size_; }
  bool fits_budget() const { return kept_.has_value(); }
  void pass_on(const wire::TakePiece& take) const {
    wire::write_otlp_json(signal_, encoded_, take);
  }
  // A text beyond the budget gets its exact size at once, since growing would take three times
  // that.
  std::string whole() && {
    if (kept_) return *std::move(kept_);
    std::string text;
    text.reserve(size_);
    wire::append_otlp_json(signal_, encoded_, text);
    return text;
  }

 private:
  const otlp::Signal signal_;
  const std::string_view encoded_;  // The caller of the constructor owns the request.
  size_t size_ = 0;
  std::optional<std::string> kept_;
};

}  // namespace alloy::otelcol
