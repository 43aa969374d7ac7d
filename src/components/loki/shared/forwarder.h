// Passes on the lines of a log source until its receivers have accepted them and they are durable.
// If a receiver has to wait for more lines, the batch is stored in a file. Only then does the
// source continue, or respond to its client.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/loki/shared/held_batches.h"
#include "components/shared/incoming/held_files.h"
#include "components/shared/outgoing/storage/reader_route.h"

namespace alloy::loki {

struct BatchOrigin {
  // The target that the lines were read from. A source without targets needs none.
  const outgoing::ReaderRoute* reader = nullptr;
  // A client has pushed the lines, so they don't wait for a reload. A timeout implies this.
  bool is_pushed = false;
  // A refused batch leaves its Delivery here, for a client that sends the same lines again.
  std::shared_ptr<void>* kept = nullptr;
};

class Forwarder final {
 public:
  // Creates a component's only forwarder, which uses the component's data directory.
  static std::shared_ptr<Forwarder> create(const Options& options);
  // At most `held_bytes_max` may wait on disk; beyond that, deliver() waits.
  Forwarder(Clock& clock, Executor& executor, Logger logger, MetricRegistry& metrics,
            SeriesStore& store, std::string folder, uint64_t held_bytes_max,
            const Services& services);

  outgoing::SourceRoute& route() { return route_; }

  // Resends batches that an earlier process left, or that receivers lost after taking them. It must
  // run as long as the component, which delivers nothing before it has started.
  static Task<> run(std::shared_ptr<Forwarder> self, StopToken stop);

  // Passes the batch on, and retries while receivers refuse or lose it. Returns the last error
  // after `timeout` or a stop. `memory` keeps alive what the entries point to. If the tenant
  // changes meanwhile, a client is refused; without a timeout, the batch is kept for the former
  // tenant.
  static Task<Result<>> deliver(std::shared_ptr<Forwarder> self, std::span<const LogEntry> entries,
                                std::shared_ptr<const void> memory, Duration timeout,
                                StopToken stop, BatchOrigin origin = {});
  // Like deliver(), for a source that can't reread the batch. A stop stores it for the next start.
  static Task<Result<>> deliver_or_keep(std::shared_ptr<Forwarder> self,
                                        std::span<const LogEntry> entries, Duration timeout,
                                        StopToken stop);

 private:
  struct Attempt;
  struct Handover;

  static Handover begin_handover(const std::shared_ptr<Forwarder>& self,
                                 std::shared_ptr<void>* kept, bool has_client);
  static DeliveryPointer make_delivery(const std::shared_ptr<Forwarder>& self,
                                       std::shared_ptr<Attempt> attempt);
  Result<> refuse_for_good(Delivery& delivery, const Error& refusal) const;
  Result<> offer(const outgoing::LineOwner& read_for, const LogBatch& batch);
  void note_lost(uint64_t number);
  Result<> leave_to(std::string owner, std::span<const LogEntry> entries);
  bool hold(Attempt& attempt, std::span<const LogEntry> entries);
  static Task<std::optional<Result<>>> await_durable(std::shared_ptr<Forwarder> self,
                                                     std::shared_ptr<Attempt> attempt,
                                                     std::span<const LogEntry> entries,
                                                     Duration timeout, StopToken stop);
  static Task<> deliver_held(std::shared_ptr<Forwarder> self, uint64_t number, StopToken stop);
  bool read_held(uint64_t number, Attempt& attempt, LogBatchBuilder& lines);
  void keep_harmful(uint64_t number, const Attempt& attempt, std::string bytes);
  void keep_without_owner(uint64_t number, const std::string& former);
  bool has_lines_set_aside(const std::string& route);
  void count_dropped(std::string reason, double batches);

  Clock& clock_;
  Executor& executor_;
  const Logger logger_;
  MetricRegistry& metrics_;
  SeriesStore& store_;
  outgoing::StoredData* const stored_;  // If null, crashes aren't traced to batches.
  outgoing::SourceRoute route_;
  incoming::HeldFiles held_;
  // Only create() sets the next two members.
  std::string component_id_;
  uint64_t growth_bytes_max_ = 64 << 20;
  // Only run() uses the next two members.
  uint64_t harmful_bytes_ = 0;
  std::set<std::string> absent_owners_;
  StopSource begun_;  // Stopped once batches from before a restart are passed on.
  Event has_lost_;
  Mutex mutex_;
  std::set<uint64_t> lost_ GUARDED_BY(mutex_);
  // A copy of absent_owners_ from when run() last passed on all that it could.
  std::set<std::string> awaited_owners_ GUARDED_BY(mutex_);
};

}  // namespace alloy::loki
