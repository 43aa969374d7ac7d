// For backends with a format of their own, in which a small request may become far more than there
// is memory. Such a request is halved until each piece fits into an OutputBudget.
#pragma once

#include <atomic>
#include <memory>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "components/otelcol/shared/exporting/request_sender.h"

namespace alloy::otelcol {

// A task that sends a piece. It returns nothing if the backend took the piece.
using Sending = Task<std::optional<Refusal>>;

class PieceWriter {
 public:
  virtual ~PieceWriter() = default;

  // Makes the backend's form of a piece, and returns the task that sends it. That task never runs
  // if the budget is exceeded, and a ceiling of memory may end this by an exception. So writing
  // alone must change nothing. It is called side by side.
  virtual Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) = 0;
  // Fetches data that write() depends on. It is called first in each attempt.
  virtual Sending prepare(StopToken /*stop*/) { co_return std::nullopt; }
  // Tells whether write() reads the resource and the scope again for each item. That takes time
  // even if little is written, so it counts as the minimum cost of a piece.
  virtual bool repeats_resources(otlp::Signal /*signal*/) const { return true; }
  virtual otlp::ClientKeys client_keys() const { return {}; }

 protected:
  // Returns the writer that sent the piece's first part. Sent parts are only counted, and a reload
  // may come between them. So a writer whose arguments affect the parts must build them with the
  // first writer's arguments, and send them with its own address and credentials.
  template <class Writer>
  static Writer& first_writer(const ExportRequest& piece, Writer& self) {
    auto* const first = dynamic_cast<Writer*>(piece.first_writer);
    return first != nullptr ? *first : self;
  }
};

// Sends the pieces one after another, and refuses the items that are beyond the limits.
class PiecewiseSender final : public RequestSender {
 public:
  PiecewiseSender(std::shared_ptr<PieceWriter> writer, const OutputLimits& limits)
      : writer_(std::move(writer)), limits_(limits) {}

  Sending send(ExportRequest request, StopToken stop) override;
  otlp::ClientKeys client_keys() const override { return writer_->client_keys(); }
  const PieceWriter& writer() const { return *writer_; }

 private:
  struct Written;
  struct Cutting;

  Task<Written> write(ExportRequest piece, Cutting* cutting, StopToken stop);
  Sending send_pieces(ExportRequest request, Cutting* cutting, StopToken stop);

  const std::shared_ptr<PieceWriter> writer_;
  const OutputLimits limits_;
  std::atomic<size_t> bytes_under_way_ = 0;
};

}  // namespace alloy::otelcol
