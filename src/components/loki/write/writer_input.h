// The receiver that loki.write exports: hands what comes to every outbox.
#pragma once

#include <string>
#include <utility>

#include "base/memory/memory_budget.h"
#include "base/metrics.h"
#include "components/loki/write/outbox.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "components/shared/outgoing/writer_input.h"

namespace alloy::loki::write {

class WriterInput final : public outgoing::WriterInput<LogBatch, Outbox>,
                          public outgoing::LeadsLinesToDestinations {
 public:
  WriterInput(std::string name, MemoryBudget* memory, Clock& clock, MetricRegistry& metrics)
      : outgoing::WriterInput<LogBatch, Outbox>(std::move(name)),
        memory_(memory),
        clock_(clock),
        metrics_(metrics),
        received_(metrics.counter("alloy_writer_received_entries_total",
                                  "Entries that were taken in.", flow::in(flow::logs))) {}

  outgoing::OutputIdentity line_destinations() const override { return destinations(); }

 private:
  // Refuses while the queue or the memory is full, so that the sources wait.
  Result<> take(const LogBatch& batch) override;
  bool waits_for_memory(const LogBatch& batch);

  MemoryBudget* memory_;  // If null, memory never counts as full.
  Clock& clock_;
  std::atomic<SteadyTime> refusing_since_ = SteadyTime::max();
  MetricRegistry& metrics_;
  Counter& received_;
};

}  // namespace alloy::loki::write
