// The output of a processor whose clients have their answer long before their data goes on, so that
// nobody else would send it again. What it makes goes through a queue, like the batches of the
// batch processor. While no output takes anything, the processor refuses new input.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {

// Its functions are called from any thread.
class HeldOutput final : private SendingObserver {
 public:
  // `component` outlives it. `send_held` is called on its strand before another tenant or account
  // takes the place of one, since what the processor holds belongs to the former one.
  HeldOutput(const Options& component, otlp::Signal signal, std::function<void()> send_held);

  void set_consumers(const std::vector<ConsumerPointer>& consumers);
  // `sender` is from otlp::encode_client().
  void send(std::shared_ptr<std::string> encoded, size_t items, const std::string& sender);
  // While this is true, the processor should neither take nor make more.
  bool is_blocked() const { return queue_.is_backed_up(); }
  // Fails with the kind `full` while it is blocked.
  Result<> check_room() const;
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
};

}  // namespace alloy::otelcol
