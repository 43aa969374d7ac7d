// The part that differs between exporters: how a request is sent.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/task.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol {

class PieceWriter;

// The parts of a request that the backend refuses although the rest is sent. They are counted as
// lost.
struct LeftOut {
  size_t items = 0;
  Refusal why;             // Why the last items were left out.
  size_t taken_items = 0;  // Items that the backend has accepted, even if the rest fails.
  bool has_refused_parts = false;
  bool has_taken_parts = false;
  bool was_not_sent = false;  // No item remained to be sent.
  bool is_dead_end = false;   // Accepted, but only by full queues whose backends are down.
  // The finished parts, for backends that answer for all parts at once. Senders for other backends
  // count finished parts in `parts_sent`.
  std::vector<bool> done_parts;
  size_t done_pieces = 0;  // PiecewiseSender counts its finished pieces here.

  // Counts items that the backend's format can't represent.
  void add(size_t count, std::string problem) {
    if (count == 0) return;
    items += count;
    why = {
        .code = StatusCode::invalid_argument, .message = std::move(problem), .is_permanent = true};
  }
  // A sender that reports each part to is_done_with_part() calls this at the end instead of add().
  void add_rest(size_t count, std::string problem) {
    add(count, std::move(problem));
    was_not_sent = !has_taken_parts && !has_refused_parts;
  }
  // Tells whether the backend refuses the whole request.
  bool is_all() const { return has_refused_parts && !has_taken_parts; }
};

struct ExportRequest {
  otlp::Signal signal;
  std::string_view encoded;  // A TracesData, MetricsData or LogsData message.
  size_t items = 0;
  const otlp::ClientContext* client = nullptr;  // Null if the client is unknown.
  std::shared_ptr<std::string> memory;          // Owns `encoded`, for senders that keep it.
  // If a sender splits a request, this counts the parts that the backend has finished. It is kept
  // between attempts, so that nothing is sent twice. Null if there is only one attempt.
  size_t* parts_sent = nullptr;
  LeftOut* left_out = nullptr;            // The refused parts, kept between attempts.
  std::shared_ptr<void>* kept = nullptr;  // Other state that a sender keeps between attempts.
  // The writer that has made the parts which `parts_sent` counts; see PieceWriter::first_writer().
  PieceWriter* first_writer = nullptr;
  // If set, a sender that forwards requests in order calls this when the next request may start.
  std::function<void()> taken = nullptr;
  Admit admit = Admit::within_size;  // Passed to later queues when forwarding.

  // Returns the request as a batch marked as stored, for senders that pass it on to components.
  otlp::Batch as_stored_batch() const {
    otlp::Batch batch{
        .signal = signal, .encoded = encoded, .items = items, .is_stored = true, .memory = memory};
    if (client != nullptr) batch.client = std::make_shared<const otlp::ClientContext>(*client);
    return batch;
  }

  // Tells whether to continue with the next part after the backend's response for a part with this
  // many items. An error in one part must not delay the others.
  bool is_done_with_part(size_t part_items, const std::optional<Refusal>& refusal) const {
    if (refusal && !refusal->is_permanent) return false;
    ++*parts_sent;
    if (refusal) {
      left_out->items += part_items;
      left_out->why = *refusal;
      left_out->has_refused_parts = true;
    } else {
      left_out->taken_items += part_items;
      left_out->has_taken_parts = true;
    }
    return true;
  }
};

class RequestSender {
 public:
  virtual ~RequestSender() = default;
  // Returns nothing on success. Calls may be concurrent; `request` is borrowed until the call ends.
  virtual Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) = 0;
  // Returns the parts of ExportRequest::client that the sender uses. No others are stored or
  // passed.
  virtual otlp::ClientKeys client_keys() const { return {}; }
};

// Functions that read the state of a queue.
struct QueueReadings {
  std::function<double()> size;  // The size has the same unit as the capacity.
  std::function<double()> capacity;
  std::function<double()> in_flight;
  std::function<double()> items;  // Items count once for each output that waits for them.
};

// Observes the outcome of telemetry that is queued and sent. It is called from any thread.
class SendingObserver {
 public:
  virtual ~SendingObserver() = default;

  virtual void accepted(otlp::Signal, size_t /*items*/) {}
  // show() and sending() are called for each request that is built from accepted telemetry.
  virtual void show(const otlp::Batch&) {}
  virtual void sending(otlp::Signal, size_t /*items*/, size_t /*bytes*/) {}
  virtual void sent(otlp::Signal, size_t /*items*/) {}
  // Called when sending is given up, so that the items are lost.
  virtual void failed(otlp::Signal, size_t /*items*/, const Refusal&) {}
  // The queue has lost items; the reason is a word such as "queue_damaged".
  virtual void dropped(otlp::Signal signal, size_t items, std::string_view reason) {
    failed(signal, items,
           {.code = StatusCode::data_loss, .message = std::string(reason), .is_permanent = true});
  }
  // Called when a full queue has refused items, which their senders keep.
  virtual void not_queued(otlp::Signal, size_t /*items*/) {}
  virtual void watch_queue(otlp::Signal, QueueReadings) {}
};

}  // namespace alloy::otelcol
