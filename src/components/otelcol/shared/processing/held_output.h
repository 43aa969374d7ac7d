// The output of a processor that answers its clients long before it passes their data on, so that
// no client would resend it. The data goes through a queue, as in the batch processor. While no
// output takes anything, the processor refuses new input that can wait.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {

// The methods of this class may be called from any thread.
class HeldOutput final : private SendingObserver {
 public:
  // `component` must outlive this object. `send_held` is called on its strand before the tenant or
  // account changes, since the data that the processor holds belongs to the old one.
  HeldOutput(const Options& component, otlp::Signal signal, std::function<void()> send_held);

  void set_consumers(const std::vector<ConsumerPointer>& consumers);
  // Sends encoded telemetry on. `sender` is the client, as encoded by otlp::encode_client().
  void send(std::shared_ptr<std::string> encoded, size_t items, const std::string& sender);
  // Fails with kind `full` while the outputs refuse this sender's data, unless that would stall
  // other outputs of the component that sent the input.
  Result<> check_room(Delivery* input, std::string_view sender) const;
  // Returns `beyond_size` if any input since the last call has to be queued despite the size limit.
  Admit begin_round() const { return admitted_.exchange(Admit::within_size); }
  // While this is true, the processor should produce no more output.
  bool is_blocked(Admit admit) const { return queue_.is_backed_up(admit, std::nullopt); }
  // Sends until it is asked to stop, and leaves the rest on disk for the next start.
  Task<> run(StopToken stop) { return queue_.run(std::move(stop)); }
  Task<> follow_replacements(StopToken stop);

 private:
  void failed(otlp::Signal signal, size_t items, const Refusal& refusal) override;
  void dropped(otlp::Signal signal, size_t items, std::string_view reason) override;
  void watch_queue(otlp::Signal signal, QueueReadings readings) override;

  const Options& component_;
  const otlp::Signal signal_;
  const std::function<void()> send_held_;
  Event replaced_;
  mutable SignalQueue queue_;
  mutable std::atomic<Admit> admitted_ = Admit::within_size;
};

}  // namespace alloy::otelcol
