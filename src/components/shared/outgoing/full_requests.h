// Requests that take no more items, on their way into the log.
//
// Compressing a request takes longer than filling it. So whoever fills one packs it afterwards,
// while others go on filling; into the log they go one after another, in the order in which they
// became full. Until the log has a request, its file keeps it: a process that dies loses nothing.
// The log only borrows a request from its file if the reader is about to finish it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "queue/log.h"
#include "queue/open_batch.h"
#include "signals/delivery.h"

namespace alloy::outgoing {

// Memory that requests are packed in, one after another.
struct PackingSpace {
  std::string packed;
  std::string merged;
};

// Makes the payload of the record that a request becomes, of the bytes in its file; may change the
// info. The payload is a part of the bytes or of the space. Called without the outbox's lock.
using Pack = std::function<std::string_view(std::span<char> bytes, queue::RecordInfo& info,
                                            PackingSpace& space)>;

struct FullRequest {
  explicit FullRequest(queue::OpenBatch::Options options) : batch(std::move(options)) {}

  queue::OpenBatch batch;  // As it was committed.
  Pack pack;
  // The deliveries of batches that wouldn't survive the end of the process.
  std::vector<DeliveryPointer> deliveries;

 private:
  friend class FullRequests;
  enum class State : unsigned char { waiting, being_packed, packed };

  State state_ = State::waiting;
  PackingSpace space_;
  queue::RecordInfo info_;
  std::string_view payload_;
};

// From any thread.
class FullRequests {
 public:
  explicit FullRequests(std::shared_ptr<queue::Log> log);

  // One that is through, whose empty file can be used again; null: there is none. While too many
  // are on their way, works on them and waits.
  std::unique_ptr<FullRequest> take_spare();
  // It was not needed: the last one to be taken again.
  void put_back(std::unique_ptr<FullRequest> spare);
  // The next one for the log. Only queues.
  void add(std::unique_ptr<FullRequest> request);
  // Packs what nobody has begun with. What others are packing may be on its way still.
  void work();
  // Returns when everything that was added before is in the log, written if possible.
  void finish();
  // Removes the files that wait for use.
  void give_back();

 private:
  class Spares;
  class Borrowed;

  void append(std::unique_ptr<FullRequest> request);
  bool lend(std::unique_ptr<FullRequest>& request);

  const std::shared_ptr<queue::Log> log_;
  const std::shared_ptr<Spares> spares_;  // Shared with requests that the log has borrowed.
  Mutex mutex_;
  std::deque<std::unique_ptr<FullRequest>> line_ GUARDED_BY(mutex_);
  // Somebody is, and goes on with what is packed meanwhile.
  bool is_appending_ GUARDED_BY(mutex_) = false;
  uint64_t added_ GUARDED_BY(mutex_) = 0;
  uint64_t appended_ GUARDED_BY(mutex_) = 0;
  ConditionVariable moved_;  // Some were appended.
};

}  // namespace alloy::outgoing
