// Compresses (packs) requests that are full, and appends them to the log.
//
// Compressing a request takes longer than filling it, so the thread that fills a request packs it
// afterwards, while other threads keep filling. Requests enter the log in the order in which they
// became full. Until then a request stays in its own file, so a crash of the process loses nothing.
// The log only borrows a request from that file, without copying, if the reader is about to finish
// it.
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

// These buffers are reused to pack one request after another.
struct PackingSpace {
  std::string packed;
  std::string merged;
};

// Builds the payload of a request's log record from the bytes in its file, and may change `info`.
// The result points into `bytes` or `space`. The function is called without the outbox's lock.
using Pack = std::function<std::string_view(std::span<char> bytes, queue::RecordInfo& info,
                                            PackingSpace& space)>;

struct FullRequest {
  explicit FullRequest(queue::OpenBatch::Options options) : batch(std::move(options)) {}

  queue::OpenBatch batch;  // The batch as of its last commit.
  Pack pack;
  // The acknowledgements of the batches that wouldn't yet survive the end of the process.
  std::vector<DeliveryPointer> deliveries;

 private:
  friend class FullRequests;
  enum class State : unsigned char { waiting, being_packed, packed };

  State state_ = State::waiting;
  PackingSpace space_;
  queue::RecordInfo info_;
  std::string_view payload_;
};

// All methods are thread-safe.
class FullRequests {
 public:
  explicit FullRequests(std::shared_ptr<queue::Log> log);

  // Returns a finished request whose empty file can be reused, or null if there is none. If too
  // many requests are queued, it first compresses them and waits for space.
  std::unique_ptr<FullRequest> take_spare();
  // Takes back an unused spare request, which will be reused after all other spares.
  void put_back(std::unique_ptr<FullRequest> spare);
  // Queues the next request for the log, without packing or appending it.
  void add(std::unique_ptr<FullRequest> request);
  // Packs and appends the requests that no thread has started to pack. Requests that other threads
  // are packing, and those behind them, may not be in the log yet when this returns.
  void work();
  // Returns when everything that was added before is in the log, written if possible.
  void finish();
  // Removes the files of the spare requests, and frees the packing buffers.
  void give_back();

 private:
  class Spares;
  class Borrowed;

  void append(std::unique_ptr<FullRequest> request);
  bool lend(std::unique_ptr<FullRequest>& request);

  const std::shared_ptr<queue::Log> log_;
  // The pool of spare objects is shared with the requests that the log still holds.
  const std::shared_ptr<Spares> spares_;
  Mutex mutex_;
  std::deque<std::unique_ptr<FullRequest>> line_ GUARDED_BY(mutex_);
  // A thread is appending to the log. It also takes the requests that are packed meanwhile.
  bool is_appending_ GUARDED_BY(mutex_) = false;
  uint64_t added_ GUARDED_BY(mutex_) = 0;
  uint64_t appended_ GUARDED_BY(mutex_) = 0;
  ConditionVariable moved_;  // This is notified when requests were appended to the log.
};

}  // namespace alloy::outgoing
