// The receiver of loki.process: sends batches through the pipeline and passes on what comes out.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/linux/crash_note.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "components/loki/process/flush_order.h"
#include "components/loki/process/pipeline.h"
#include "components/loki/shared/lines_relay.h"
#include "components/loki/shared/live_logs.h"
#include "signals/log_batch_builder.h"

namespace alloy::loki::process {

class Processor final : public LinesRelay {
 public:
  Processor(SeriesStore& store, const Options& component);
  ~Processor() override;

  // A null pipeline leaves the present one. What the old one still holds back goes to the old
  // receivers, or to the new ones if those refuse it.
  void configure(std::unique_ptr<Pipeline> pipeline, outgoing::LineRoute::Next next,
                 outgoing::RuleDigests rules);
  // Passes on lines whose time has come. Errors are those of the receivers, which get the lines
  // again the next time.
  Result<> flush() {
    Result<> result;
    deferred_.run([&] { result = release_due(); });
    return result;
  }
  // Returns the time at which flush() has something to do, or none before more lines have come.
  std::optional<SteadyTime> next_flush();
  // Called, under a lock, when there is something to flush that wasn't there before.
  void set_wake(std::function<void()> wake) { wake_ = std::move(wake); }
  // Frees the buffers of earlier batches, and the streams that these remember.
  void give_back();
  // Passes on held lines and refuses further batches. Returns the number of lines that were lost
  // because no receiver accepted them and no source will send them again.
  uint64_t close();
  std::vector<StageCounts> counts() const;

 private:
  // A pipeline and the buffers of the threads that are in receive().
  struct Installed {
    std::unique_ptr<Pipeline> pipeline;
    std::vector<std::unique_ptr<Run>> free;
  };
  // Lines that were refused, until they are asked for again.
  struct Refused {
    LogBatchBuilder lines;
    // The batch's delivery is a weak reference, since a source may give the batch up or reroute it.
    std::weak_ptr<Delivery> of_batch;
    DeliveryPointer joined;  // Set if the lines include some that stages had held back.
    Refusal refusal;
    SteadyTime kept_until;
    int64_t read_at_ns = 0;
    size_t bytes = 0;
    uint64_t way = 0;   // Fan-outs use this id to know which receivers have the lines.
    std::string owner;  // The key of the route on which the lines were refused.
  };

  Result<> take_part(const LogBatch& batch, BatchPart part) override {
    Result<> result;
    const Suspects suspects = Suspects::of_this_thread();
    deferred_.run([&] { result = process(batch, suspects, part); });
    return result;
  }
  bool send_held() override;
  Result<> process(const LogBatch& batch, const Suspects& suspects, BatchPart part);
  bool is_memory_tight() const;
  bool keeps_too_much();
  Result<> release_due();
  Result<> send_refused_flushes(const DeliveryPointer& waiting);
  Admit force_refused_flushes();
  std::unique_ptr<Run> take_run(Installed& installed) REQUIRES(mutex_);
  enum class Holds : unsigned char { nothing, lines };
  Result<> send(Run& run, const LogBatch& batch, Holds holds);
  Result<> send_again(Refused& refused, const DeliveryPointer& waiting);
  Result<> pass_before(const DeliveryPointer& waiting, const LogBatch& out);
  std::unique_ptr<Refused> keep(const LogBatch& batch, const DeliveryPointer& of_batch,
                                const Error& refusal);
  bool drop_if_final(Refused& refused) const;
  void remember(std::unique_ptr<Refused> refused);
  void forget_abandoned() REQUIRES(refused_mutex_);
  // Passes on all lines that stages have buffered. Returns them if the receivers refuse them.
  std::unique_ptr<Refused> flush_all(Installed& installed, Admit admit) REQUIRES(mutex_);
  void show(std::string_view direction, std::span<const LogEntry> entries) const;

  SeriesStore& store_;
  Clock& clock_;
  MemoryBudget* const memory_;  // The budget may be null.
  const Logger logger_;
  const LiveLogs live_;
  DeferredWork deferred_;
  FlushOrder flush_order_;
  std::function<void()> wake_;

  mutable Mutex mutex_;  // This mutex is held while the pipeline runs.
  std::shared_ptr<Installed> installed_ GUARDED_BY(mutex_);
  std::optional<SteadyTime> announced_flush_ GUARDED_BY(mutex_);

  Mutex refused_mutex_;
  // The key is the incoming Delivery's origin() and way(), which identify a retried batch.
  std::map<std::pair<const Delivery*, uint64_t>, std::unique_ptr<Refused>> refused_
      GUARDED_BY(refused_mutex_);
  size_t refused_many_ GUARDED_BY(refused_mutex_) = 0;  // The map size that triggers a cleanup.
  std::vector<std::unique_ptr<Refused>> refused_flushes_ GUARDED_BY(refused_mutex_);
  SteadyTime flushes_from_ GUARDED_BY(refused_mutex_);
};

}  // namespace alloy::loki::process
