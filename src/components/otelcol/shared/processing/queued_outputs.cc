#include "components/otelcol/shared/processing/queued_outputs.h"

#include <atomic>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "components/otelcol/shared/exporting/removed_batches.h"

namespace alloy::otelcol {
namespace {

// This limit exceeds an exporter's default concurrency. The exporter's queue takes the excess.
constexpr int64_t sends_at_once = 16;

// Passes requests on, and records whether the last one only met full queues with dead backends.
class WatchedOutput final : public Consumer, public LeadsToDestinations {
 public:
  WatchedOutput(ConsumerPointer next, std::string processor_id)
      : next_(std::move(next)), processor_id_(std::move(processor_id)) {}
  Result<> receive(const otlp::Batch& batch) override {
    const PassingProcessor passing(processor_id_);
    TRY(next_->receive(batch));
    is_dead_end_ =
        batch.delivery->admit() == Admit::beyond_size && !batch.delivery->has_moving_queue();
    return {};
  }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const override {
    return destinations_of(*next_, signal);
  }
  bool is_dead_end() const { return is_dead_end_; }

 private:
  const ConsumerPointer next_;
  const std::string processor_id_;
  std::atomic<bool> is_dead_end_ = false;
};

// Sends a queued request by passing it to a downstream component.
class OutputSender final : public RequestSender {
 public:
  OutputSender(ConsumerPointer next, const std::string& processor_id)
      : next_(std::make_shared<WatchedOutput>(std::move(next), processor_id)) {}
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override {
    auto refusal = co_await deliver(next_, request.as_stored_batch(), std::move(stop), request.kept,
                                    std::move(request.taken), request.admit);
    // Queues drop data to unblock a working output, so one that leads nowhere must not seem to
    // work.
    if (request.left_out != nullptr) request.left_out->is_dead_end = next_->is_dead_end();
    if (!refusal || !refusal->is_permanent || request.left_out == nullptr) co_return refusal;
    const size_t refused = refusal->refused_items;
    if (refused == 0 || refused >= request.items) co_return refusal;
    // The other items were accepted when the batch was sent in halves, so they don't count as lost.
    request.left_out->add(refused, std::move(refusal->message));
    request.left_out->has_refused_parts = request.left_out->has_taken_parts = true;
    co_return std::nullopt;
  }

 private:
  const std::shared_ptr<WatchedOutput> next_;
};

}  // namespace

SignalQueue::Settings settings_for_outputs(const std::vector<ConsumerPointer>& consumers,
                                           const std::string& processor_id) {
  SignalQueue::Settings settings{
      .queue = {.num_consumers = sends_at_once},
      .retry = {.initial_interval = 20ms, .max_interval = 1s, .max_elapsed_time = 0s},
      .sender = nullptr};
  // An output that is listed twice gets everything twice, so it needs two names.
  std::map<std::string, int> seen;
  for (const ConsumerPointer& consumer : consumers) {
    if (!consumer) continue;
    std::string name = consumer->capsule_display();
    if (const int count = ++seen[name]; count > 1 || name.empty())
      name += fmt::format("#{}", count);
    settings.outputs.push_back(
        {std::move(name), std::make_shared<OutputSender>(consumer, processor_id),
         [consumer](otlp::Signal signal) { return destinations_of(*consumer, signal); }});
  }
  return settings;
}

}  // namespace alloy::otelcol
