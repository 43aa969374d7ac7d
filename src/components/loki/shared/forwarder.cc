#include "components/loki/shared/forwarder.h"

#include "base/memory/memory_budget.h"

namespace alloy::loki {
namespace {

constexpr uint64_t disk_bytes_max = uint64_t{1} << 30;

Counter& dropped_held_batches(MetricRegistry& metrics, std::string reason) {
  return metrics.counter("alloy_held_log_batches_dropped_total",
                         "Batches of lines that waited on disk for others and were lost.",
                         flow::lost(flow::logs), {{"reason", std::move(reason)}});
}

}  // namespace

// Some entries on their way to the receivers.
class Forwarder::Entries final : public incoming::OwnedBatch {
 public:
  Entries(Forwarder& forwarder, std::span<const LogEntry> entries,
          std::shared_ptr<const void> memory)
      : forwarder_(forwarder),
        entries_(entries),
        memory_(std::move(memory)),
        read_at_ns_(forwarder.clock().wall().time_since_epoch().count()) {}

  Result<> hand_on(const DeliveryPointer& delivery) const override {
    return forwarder_.fanout_.receive(
        {.entries = entries_, .delivery = delivery, .read_at_ns = read_at_ns_});
  }
  std::string pack() const override { return write_held_batch(entries_, forwarder_.store_); }

 private:
  Forwarder& forwarder_;
  const std::span<const LogEntry> entries_;
  const std::shared_ptr<const void> memory_;  // The memory that the entries point into.
  const int64_t read_at_ns_;
};

std::shared_ptr<Forwarder> Forwarder::create(const Options& options) {
  auto* store = options.services.find<SeriesStore>();
  ASSERT(store != nullptr);
  auto* stored = options.services.find<outgoing::StoredData>();
  auto forwarder =
      std::make_shared<Forwarder>(options.clock, options.executor, options.logger, options.metrics,
                                  *store, options.data_path + "/held", disk_bytes_max, stored);
  if (stored == nullptr) return forwarder;
  const std::string id = options.global_id();
  const auto set_aside = [stored, id, &metrics = options.metrics](std::string packed) -> Result<> {
    TRY(stored->refused().add(id, {.answer = "the program has ended twice while it worked on them",
                                   .items_name = std::string(incoming::held_items_name),
                                   .info = {.counts = {1}},
                                   .payload = std::move(packed)}));
    dropped_held_batches(metrics, "harmful").add();
    return stored->refused().sync(id);
  };
  const auto* memory = options.services.find<MemoryBudget>();
  uint64_t growth = 64 << 20;
  if (memory != nullptr && memory->limit() > 0) growth = std::min(growth, memory->limit() / 4);
  forwarder->set_watching({stored->crash_folder(), growth, set_aside});
  return forwarder;
}

Forwarder::Forwarder(Clock& clock, Executor& executor, Logger logger, MetricRegistry& metrics,
                     SeriesStore& store, std::string folder, uint64_t held_bytes_max,
                     outgoing::StoredData* stored)
    : incoming::Forwarder(clock, executor, std::move(logger),
                          dropped_held_batches(metrics, "unreadable"), std::move(folder),
                          held_bytes_max, stored),
      store_(store) {}

Task<Result<>> Forwarder::deliver(std::shared_ptr<Forwarder> self,
                                  std::span<const LogEntry> entries,
                                  std::shared_ptr<const void> memory, Duration timeout,
                                  StopToken stop) {
  if (entries.empty()) co_return Result<>();
  const auto owned_batch = std::make_shared<const Entries>(*self, entries, std::move(memory));
  const auto outcome =
      co_await incoming::Forwarder::deliver(self, owned_batch, timeout, std::move(stop));
  if (!outcome.refusal.is_permanent) co_return outcome.result;
  // It has been counted, and would be refused again. A source with a timeout has a client,
  // which hears of it.
  if (timeout == Duration::max()) co_return Result<>();
  co_return fail(outcome.refusal.message, ErrorKind::invalid);
}

Result<incoming::OwnedBatchPointer> Forwarder::open(std::string packed) {
  const auto batch = std::make_shared<LogBatchBuilder>();
  TRY(read_held_batch(packed, store_, *batch));
  return std::make_shared<const Entries>(*this, batch->entries(), batch);
}

}  // namespace alloy::loki
