// Acknowledgement from end to end: a source learns when what it handed on is durable.
//
// A batch may carry a Delivery. Whoever keeps entries beyond the call that brought them keeps the
// delivery too, until those entries are durable (in a queue on disk) or sent. Its last reference
// going away settles it; only then does the source commit its position. Who loses entries on the
// way says fail() before letting go. Entries that somebody was configured to drop are settled.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/status_code.h"

namespace alloy {

class Delivery;
using DeliveryPointer = std::shared_ptr<Delivery>;

// The reason why entries were not delivered, so that a source can answer its client with the
// backend's response.
struct Refusal {
  StatusCode code = StatusCode::unavailable;
  std::string message;
  std::optional<Duration> retry_after;  // How long the backend asks to wait.
  bool is_permanent = false;            // A retry would be refused too.
  bool is_too_large = false;            // A smaller batch may be accepted.
  bool is_postponed = false;            // A reload blocked the batch; no backend was tried.
  bool is_counted = false;              // An exporter has counted the entries as lost.
  size_t refused_items = 0;             // If nonzero, only this many items were refused.

  // Makes the refusal for the error of a receiver.
  static Refusal of(const Error& error);
};

// Tells the queues on the way how to treat the entries of a delivery.
enum class Admit : unsigned char {
  within_size,  // A queue at its configured size refuses the entries.
  beyond_size,  // Only disk space limits a queue, since a refusal would stall other outputs.
  unstored,     // The source has other backends, so it needs this backend's answer, not a queue's.
};

class Delivery : public std::enable_shared_from_this<Delivery> {
 public:
  enum class Outcome : unsigned char {
    delivered,
    failed,  // Not (all) entries are durable: the source hands them on again.
  };
  // One of the receivers of a fan-out. No two fan-outs have the same number.
  struct Branch {
    uint64_t fanout = 0;
    size_t receiver = 0;
    uint64_t way = 0;  // The path by which the batch reached the fan-out.
    bool operator==(const Branch&) const = default;
  };
  struct Settlement {
    Outcome outcome = Outcome::delivered;
    Refusal refusal;                           // Only set if the delivery failed.
    std::vector<Branch> failed_branches = {};  // Failed outputs that may accept a retry.

    // This conversion allows callbacks that take only the outcome.
    operator Outcome() const { return outcome; }
  };
  // Called once, from the thread that lets go last, which may be inside receive(): it only notes
  // the outcome. It takes a `const Delivery::Settlement&` or a `Delivery::Outcome`.
  using Settled = std::move_only_function<void(const Settlement&)>;

  static DeliveryPointer create(Settled settled);
  // Returns a delivery for a batch merged from several others, which settles all of theirs with its
  // outcome. Returns null if all are null.
  static DeliveryPointer join(std::vector<DeliveryPointer> deliveries);
  // Returns a child Delivery with the origin() of `parent`; if it fails, so does `parent`. After a
  // temporary failure, it calls `failed` before the source learns of it.
  static DeliveryPointer watch(DeliveryPointer parent, std::move_only_function<void()> failed);

  explicit Delivery(Settled settled) : settled_(std::move(settled)) {}
  ~Delivery();
  Delivery(const Delivery&) = delete;
  Delivery& operator=(const Delivery&) = delete;

  // Marks the delivery as failed. If there are several refusals, a temporary one takes precedence,
  // because its receiver may still accept the entries.
  void fail(Refusal refusal = {});
  bool has_failed() const { return failed_.load(std::memory_order_relaxed); }

  // Tells the source to wait for the outcome. Senders call it if they send at once and only store
  // the entries when the backend doesn't answer soon.
  void expect_answer() { whole().is_awaited_.store(true, std::memory_order_relaxed); }
  bool is_awaited() const { return whole().is_awaited_.load(std::memory_order_relaxed); }

  // A source calls mark_stored() if it keeps the entries on disk until they are accepted.
  void mark_stored() { whole().is_stored_.store(true, std::memory_order_relaxed); }
  bool is_stored() const { return whole().is_stored_.load(std::memory_order_relaxed); }
  // A fan-out calls this for entries that the source keeps on disk. No output may then make the
  // source wait for its backend.
  void mark_shared() { whole().is_shared_.store(true, std::memory_order_relaxed); }
  bool is_shared() const { return whole().is_shared_.load(std::memory_order_relaxed); }
  void set_admit(Admit admit) { whole().admit_.store(admit, std::memory_order_relaxed); }
  Admit admit() const { return whole().admit_.load(std::memory_order_relaxed); }
  // A queue that has taken the entries leaves a flag that tells whether its backend is down.
  void note_queue(std::shared_ptr<const std::atomic<bool>> is_stalled);
  // Tells whether a queue with a working backend took the entries, and would starve if the source
  // waited for another queue that refuses them.
  bool has_moving_queue() const;
  // Copies from `other` which queues took its entries, and whether its source asked to exceed their
  // size. That is needed because entries that wait in a component hold up the source's next batch.
  void learn_admission(const Delivery& other);

  // Returns the source's delivery, which stays the same when a refused batch comes again.
  DeliveryPointer origin() { return whole().shared_from_this(); }
  // Paths that split at a fan-out may meet again, so a component can get several different batches
  // with one delivery. Only the origin and the path together identify a retried batch.
  uint64_t way() const;
  // Returns the batch's route id (see way()) up to the fan-out whose output is being called.
  uint64_t way_before_fork() const;
  // A caller that passes a Delivery to several outputs holds a Fork during each output's call. It
  // is thread-local, so it must not live across a co_await.
  class Fork {
   public:
    // Output 0 keeps the batch's route id, so a reload that adds a fan-out changes no ids.
    Fork(const Delivery* delivery, const void* fanout, size_t output);
    // Restores the route id (see way()) of a batch that was kept after its call had returned.
    Fork(const Delivery* delivery, uint64_t way);
    ~Fork();
    Fork(const Fork&) = delete;
    Fork& operator=(const Fork&) = delete;

   private:
    friend Delivery;
    const Fork* const outer_;
    const Delivery* whole_ = nullptr;
    uint64_t way_ = 0;
  };

  // Tells a fan-out which receivers have already taken the batch when the source sends it again
  // because others refused it. For this to work, a component passes at most one batch on with the
  // delivery that it got. It gives any further one a Fork, or a delivery that holds the original.
  bool is_taken_by(const void* fanout, const void* receiver) const;
  void mark_taken_by(const void* fanout, std::shared_ptr<const void> receiver);
  // Forgets which receivers took the batch. Once all have it, the next batch must be a new one.
  void forget_takers(const void* fanout);

  // A receiver can accept a batch and report a failure later. A source that then retries calls this
  // before each attempt, with the outputs that failed in the last one. Fan-outs then give each
  // receiver its own acknowledgement, and skip those that have the batch.
  void follow_branches(std::vector<Branch> failed_before);
  bool follows_branches() const { return whole().follows_branches_; }
  bool skips(Branch branch) const;
  static DeliveryPointer for_branch(DeliveryPointer parent, Branch branch);

 private:
  // Returns the source's delivery, which has what all of its branches share.
  Delivery& whole() { return whole_ != nullptr ? *whole_ : *this; }
  const Delivery& whole() const { return whole_ != nullptr ? *whole_ : *this; }
  uint64_t way_from(const Fork* fork) const;

  Settled settled_;
  Delivery* whole_ = nullptr;  // The parent of a branch, kept alive by `settled_`.
  bool follows_branches_ = false;
  std::vector<Branch> failed_before_;
  std::atomic<bool> failed_ = false;
  std::atomic<bool> is_awaited_ = false;
  std::atomic<bool> is_stored_ = false;
  std::atomic<bool> is_shared_ = false;
  std::atomic<Admit> admit_ = Admit::within_size;
  std::atomic<bool> is_partly_taken_ = false;  // Tells whether any receiver has taken the batch.
  mutable Mutex mutex_;
  struct Taker {
    uint64_t way = 0;
    const void* fanout = nullptr;
    std::shared_ptr<const void> receiver;
  };
  std::vector<Taker> taken_by_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<const std::atomic<bool>>> stalled_queues_ GUARDED_BY(mutex_);
  std::optional<Refusal> refusal_ GUARDED_BY(mutex_);
  std::vector<Branch> failed_branches_ GUARDED_BY(mutex_);
};

}  // namespace alloy
