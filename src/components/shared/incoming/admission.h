// The one entrance for pushed data. Every listening component has an Admission, and all that its
// servers read passes through it. It promises memory to a request before the request is read,
// counts what it refuses, and makes the component unhealthy meanwhile.
//
// HTTP passes through admitted_http.h, TCP and UDP through line_server.h, and gRPC through a
// net::grpc::CallGate that hands out tickets.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "base/memory/memory_allowance.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "component/component.h"
#include "net/http/server/request_memory.h"

namespace alloy::incoming {

// An Admission is thread-safe, and must outlive the component's servers.
class Admission {
 public:
  // The requests in progress of one component may have this size together, with or without a limit
  // of the program's memory.
  static constexpr uint64_t in_progress_bytes_max = uint64_t{1} << 30;
  // A request is in memory this many times: as it came, as it was parsed, as it is passed on, and
  // in a queue's record.
  static constexpr uint64_t copies = 4;

  static constexpr std::string_view program_ends = "the program is ending, try again later";

  explicit Admission(const Options& options);

  // Holds the memory reserved for one request, or for a connection's incomplete message.
  class Ticket final : public net::RequestMemory {
   public:
    explicit Ticket(Admission& admission) : admission_(admission) {}
    ~Ticket() override { release(); }
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    Result<> reserve(uint64_t request_bytes) override {
      return reserve(request_bytes, request_bytes * copies);
    }
    // Only received bytes count as in progress, so that an announced size can't block other
    // requests.
    Result<> expect(Progress progress) override {
      return reserve(progress.arrived_bytes, progress.announced_bytes * copies);
    }
    // Reserves an explicit amount of memory for a request. A failure is counted, and leaves the
    // ticket with at most its previous reservation.
    Result<> reserve(uint64_t request_bytes, uint64_t memory_bytes);
    // Waits for the memory, at most for `timeout`. Only a final failure is counted.
    Task<Result<>> reserve_with_timeout(uint64_t request_bytes, Duration timeout, StopToken stop);
    // Waits like Admission::wait_for_rested_thread(). After a failure, has_refused() is true.
    Task<Result<>> wait_for_rested_thread();
    bool has_refused() const override { return !refusal_.empty(); }
    // Tells whether the last refusal was temporary, so that the sender should retry.
    bool is_told_to_retry() const { return has_refused() && refusal_ != "too_large"; }
    bool is_refused_for_end() const { return refusal_ == "ending"; }
    void release();

   private:
    // Returns the reason for a refusal, or an empty text.
    std::string_view try_to_reserve(uint64_t request_bytes, uint64_t memory_bytes);

    Admission& admission_;
    MemoryAllowance::Share share_;
    uint64_t memory_bytes_ = 0;
    std::string_view refusal_;  // The reason for the last refusal; a string literal.
  };

  // Call this between reading and processing a request. A thread that has computed for long pauses
  // briefly, so that many costly requests can't delay health checks and scrapes. At shutdown, a
  // request that would have to pause twice fails.
  Task<Result<>> wait_for_rested_thread() const;
  // Returns the memory budget, or null if there is no memory limit.
  MemoryBudget* memory() const { return memory_; }
  // Tells whether reading from streams must pause. wait_for_memory() waits until it can resume.
  bool holds_streams_back() { return is_at_least(MemoryLevel::full); }
  Task<> wait_for_memory(StopToken stop);
  // Tells whether datagrams must be dropped now for lack of memory. That is the last resort, since
  // their senders can't wait.
  bool drops_datagrams();
  // Counts a request that is refused for lack of memory, and makes the component unhealthy.
  void note_refusal(std::string_view reason);
  // Counts a connection that a server has closed, by the names of net::Rejection.
  void count_closed(std::string_view reason);
  void count_overflow(uint32_t datagrams, FlowMeaning meaning);
  // Makes the component healthy again if nothing was refused for a while. The program calls it
  // every few seconds.
  void recover();

 private:
  bool is_at_least(MemoryLevel level) { return memory_ != nullptr && memory_->is_at_least(level); }
  void note_shortage();

  MemoryBudget* const memory_;  // Null if there is no limit.
  MetricRegistry& metrics_;
  ComponentHost& host_;
  Clock& clock_;
  const StopToken program_stop_;
  MemoryAllowance in_progress_{in_progress_bytes_max};
  Mutex mutex_;
  // The time of the last refusal, while the component is unhealthy.
  std::optional<SteadyTime> refused_at_ GUARDED_BY(mutex_);
  // This member comes last, because its callback calls recover().
  std::shared_ptr<void> recovering_;
};

}  // namespace alloy::incoming
