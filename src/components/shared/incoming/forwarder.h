// Passes on the data of a source until its receivers have accepted it and it is durable. If a
// receiver has to wait for more data, the batch is stored in a file. Only then does the source
// continue, or respond to its client.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "components/shared/incoming/held_files.h"
#include "signals/delivery.h"

namespace alloy::incoming {

// A batch of any signal, with the memory that it points into.
class OwnedBatch {
 public:
  virtual ~OwnedBatch() = default;
  // To the receivers, see Receiver::receive().
  virtual Result<> hand_on(const DeliveryPointer& delivery) const = 0;
  // For a file; Forwarder::open() makes the same of it again.
  virtual std::string pack() const = 0;
};
using OwnedBatchPointer = std::shared_ptr<const OwnedBatch>;

// Each signal derives its own, which makes batches of what its sources have.
class Forwarder {
 public:
  virtual ~Forwarder() = default;

  // Hands on what an earlier process left, and what receivers lose after they have taken it. Runs
  // as long as the component, which delivers nothing before.
  static Task<> run(std::shared_ptr<Forwarder> self, StopToken stop);

  struct Outcome {
    Result<> result;
    Refusal refusal = {};  // The response of the backend, if it was requested.
  };
  // Hands it on, again as long as receivers refuse it or lose it, for at most `delivery_timeout` or
  // until asked to stop; the last error then.
  static Task<Outcome> deliver(std::shared_ptr<Forwarder> self, OwnedBatchPointer owned_batch,
                               Duration delivery_timeout, StopToken stop);

 protected:
  // `held_bytes_max` is how much may wait on disk; beyond, callers of deliver() do. `unreadable`
  // counts files that were damaged.
  Forwarder(Clock& clock, Executor& executor, Logger logger, Counter& unreadable,
            std::string folder, uint64_t held_bytes_max, outgoing::StoredData* stored)
      : clock_(clock),
        executor_(executor),
        logger_(std::move(logger)),
        unreadable_(unreadable),
        held_(std::move(folder), held_bytes_max, stored) {}

  Clock& clock() const { return clock_; }

  // `set_aside` gets a held batch that has ended the program twice; see CrashNote.
  struct Watching {
    std::string crash_folder;  // If it is empty, nothing is watched.
    uint64_t growth_bytes_max = 0;
    std::function<Result<>(std::string packed)> set_aside;
  };
  void set_watching(Watching watching) { watching_ = std::move(watching); }

 private:
  struct Attempt;

  virtual Result<OwnedBatchPointer> open(std::string packed) = 0;

  static DeliveryPointer make_delivery(const std::shared_ptr<Forwarder>& self,
                                       std::shared_ptr<Attempt> attempt);
  static Task<bool> hold(std::shared_ptr<Forwarder> self, std::shared_ptr<Attempt> attempt,
                         OwnedBatchPointer owned_batch);
  static Task<> deliver_held(std::shared_ptr<Forwarder> self, uint64_t number, StopToken stop);
  Result<OwnedBatchPointer> read_held(uint64_t number, Attempt& attempt);
  void settle_held(uint64_t number, Delivery::Outcome outcome);
  std::set<uint64_t> take_lost();
  void begin();
  Task<> wait_until_begun(StopToken stop, Duration delivery_timeout);

  Clock& clock_;
  Executor& executor_;
  const Logger logger_;
  Counter& unreadable_;
  HeldFiles held_;
  Watching watching_;
  uint64_t set_aside_bytes_ = 0;
  Event has_lost_;

  std::atomic<bool> has_begun_ = false;
  std::mutex mutex_;  // Guards everything below.
  std::set<uint64_t> lost_;
  std::vector<std::shared_ptr<Event>> waiting_;  // Until it has begun.
};

}  // namespace alloy::incoming
