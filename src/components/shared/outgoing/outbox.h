// Writes the data for endpoints with equal settings into requests: an open one for each tenant and
// lane, and a log for the finished ones. The log contains the requests exactly as they are sent.
// Items are written under the lock; the thread that has filled a request compresses it without the
// lock.
//
// Each signal derives its own, which takes batches and writes them: it asks for the open request of
// an item, seals one that is full, and leaves lanes, tenants, deadlines and files to this class.
#pragma once

#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/task.h"
#include "components/shared/outgoing/open_request.h"
#include "queue/log.h"

namespace alloy::outgoing {

class Outbox {
 public:
  virtual ~Outbox();
  Outbox(const Outbox&) = delete;
  Outbox& operator=(const Outbox&) = delete;

  // Finishes the open requests, full or not.
  void seal();
  // Deletes state that hasn't been used for a while, and the files of unused requests.
  void give_back();
  // Seals open requests when their deadline has passed, until asked to stop.
  static Task<> run(std::shared_ptr<Outbox> self, StopToken stop);

  const std::shared_ptr<queue::Log>& log() const { return options_.log; }

 protected:
  struct Options {
    std::shared_ptr<queue::Log> log;
    Clock& clock;
    Logger logger;
    queue::FileSystem* files = &queue::real_file_system();
    size_t capacity = 1 << 20;  // The initial size of a request's file, which grows when necessary.
    Duration wait_max = 1s;     // A request that is not full is finished after this time.
    size_t lanes = 1;
  };
  explicit Outbox(Options options);

  // Calls `write`, which writes a batch into requests. When this returns, the batch survives the
  // process, or its delivery is kept until it does.
  template <class Write>
  void take(const DeliveryPointer& delivery, Write write) {
    {
      lock_soon();
      const MutexLock lock(mutex_, std::adopt_lock);
      delivery_ = &delivery;
      write();
      commit();
      delivery_ = nullptr;
    }
    full_.work();
    prepare_spare();
    // A power loss may corrupt the file of an open request, so the data must go to the synced log.
    if (options_.log->is_synced()) seal();
  }

  // Returns the open request for items with this hash. The reference is valid until the next call.
  OpenRequest& find(const TenantPointer& tenant, uint64_t hash) REQUIRES(mutex_) {
    const size_t lane = lane_count_ == 1 ? 0 : hash % lane_count_;
    if (lane < tenant->lanes.size() && tenant->lanes[lane] != nullptr) [[likely]]
      return *tenant->lanes[lane];
    return open(tenant, lane);
  }
  // Call this after writing an item into the request and counting it in the request's info.
  void note(OpenRequest& request) REQUIRES(mutex_) {
    if (!request.is_dirty_) begin_to_write(request);
  }
  // Hands the request's data, if any, over for packing, and starts an empty request.
  void seal(OpenRequest& request) REQUIRES(mutex_);
  // Called if the request is empty and its file is too small for an item: enlarges the file.
  void enlarge(OpenRequest& request, size_t bytes) REQUIRES(mutex_);
  const std::vector<std::unique_ptr<OpenRequest>>& open_requests() const REQUIRES(mutex_) {
    return open_;
  }
  // Distributes new data over this many requests per tenant.
  void set_lanes(size_t lanes) REQUIRES(mutex_);
  // Requests that begin from now on wait for all earlier ones, whatever their lanes.
  void begin_generation() REQUIRES(mutex_) { ++generation_; }
  // Tells whether the number of open requests could double without exceeding the limit.
  bool has_room_for_lanes() const REQUIRES(mutex_);
  // Tells whether a further tenant would displace another tenant's open request. A batch must then
  // be written tenant by tenant, or each item would become a request of its own.
  bool is_crowded() const REQUIRES(mutex_);

  Clock& clock() const { return options_.clock; }
  const Logger& logger() const { return options_.logger; }

  mutable Mutex mutex_;  // Derived classes also guard their state with this mutex.

 private:
  virtual std::unique_ptr<OpenRequest> make_request(queue::OpenBatch::Options options) = 0;
  // Deletes state that hasn't been used for a while.
  virtual void sweep() REQUIRES(mutex_) {}

  void lock_soon() ACQUIRES(mutex_);
  void prepare_spare();
  std::unique_ptr<FullRequest> take_spare();
  queue::OpenBatch::Options next_file() REQUIRES(mutex_);
  OpenRequest& open(const TenantPointer& tenant, size_t lane) REQUIRES(mutex_);
  OpenRequest& take_oldest() REQUIRES(mutex_);
  void start(OpenRequest& request) REQUIRES(mutex_);
  void begin_to_write(OpenRequest& request) REQUIRES(mutex_);
  void commit() REQUIRES(mutex_);
  void close(OpenRequest& request) REQUIRES(mutex_);
  void sweep_all() REQUIRES(mutex_);
  // Seals the requests whose deadline has passed, and returns the next deadline.
  SteadyTime seal_due();

  const Options options_;
  FullRequests full_;
  Event opened_;       // Notified when a request gets its first item.
  Mutex spare_mutex_;  // May be locked while mutex_ is held.
  // The file for the next request is prepared in advance, because that takes as long as filling
  // half of the file.
  std::unique_ptr<FullRequest> spare_ GUARDED_BY(spare_mutex_);
  SteadyTime spare_checked_at_ GUARDED_BY(spare_mutex_);
  // The delivery of the current batch.
  const DeliveryPointer* delivery_ GUARDED_BY(mutex_) = nullptr;
  size_t lane_count_ GUARDED_BY(mutex_);
  // Requests of different generations may have the same series in different lanes.
  uint32_t generation_ GUARDED_BY(mutex_) = 0;
  std::vector<std::unique_ptr<OpenRequest>> open_ GUARDED_BY(mutex_);
  size_t next_file_ GUARDED_BY(mutex_) = 0;
  // The number of requests begun; each file records its own number.
  uint64_t begun_ GUARDED_BY(mutex_) = 0;
  SteadyTime swept_at_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing
