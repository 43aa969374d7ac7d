// Keeps a target's lines from reaching a tenant that a reload has meant for other targets. A reload
// updates a writer before its source. So after a tenant is replaced or a stage removed, log readers
// pause until their source has applied that reload's targets.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/task.h"
#include "component/services.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "components/shared/outgoing/storage/line_rules.h"

namespace alloy::outgoing {

// This is the key of the route that lines were read for; see LineRoute::key().
using LineOwner = std::shared_ptr<const std::string>;

// A source keeps this until its readers match the targets of a reload: those of removed targets
// have called ReaderRoute::leave(), and the others have their new labels.
using PendingTargets = std::shared_ptr<const void>;
// Passed for the pending targets by a source whose readers never run with outdated arguments.
inline constexpr PendingTargets* no_targets = nullptr;

// The route from a log source to its receivers. It is thread-safe.
class SourceRoute {
 public:
  explicit SourceRoute(const Services& services = {});

  // Sets `pending` if a load is running. `change` may reroute the pipeline behind the receivers.
  void set_receivers(std::vector<LogsReceiverPointer> receivers, PendingTargets* pending,
                     const std::function<void()>& change = nullptr);
  // A source calls this at its end if its acknowledgements may outlive it. They complete under the
  // locks of queues, and mustn't wait for a reload there.
  void end() { subscription_.reset(); }
  std::string key() const { return route_.key(); }
  // Tells whether another tenant, account or pipeline has replaced a destination in this key().
  bool replaces(const std::string& former_key) const;
  RuleDigests rules() const { return way_.rules_on_the_way(); }

  // Returns the tenant or account of the lines being read, or null if the readers have to wait.
  LineOwner owner();
  // Refuses the batch while readers are paused, or if it was read for a replaced destination.
  Result<> pass(const std::string& owner, const LogBatch& batch);
  // Forwards pushed lines without waiting for a reload: the old and the new route both suit them.
  Result<> pass_pushed(const LogBatch& batch) { return fanout_.receive(batch); }

  // Tells whether the log readers may still be those of the previous configuration.
  bool is_undecided() const;
  // Tells whether readers wait for a reload's targets because a destination or rule was replaced.
  bool awaits_targets() { return follow().is_replaced; }

 private:
  friend class ReaderRoute;
  struct Followed {
    LineOwner owner;
    bool is_replaced = false;
    bool has_lost_rule = false;
  };
  Followed follow();
  bool changes_pipeline(const std::string& former_key, const std::string& next_key) const;

  const StoredData* const stored_;  // Null, like readers_, if no runtime provides it.
  LogReaders* const readers_;
  // A source holds a copy of this token until its readers match the targets of a reload.
  const PendingTargets pending_ = std::make_shared<char>();
  LogsFanout fanout_;
  LineRoute route_{nullptr};   // Null, since a source has no upstream component.
  LineRules way_{Services()};  // set_receivers() pauses the readers by itself.
  Mutex mutex_;
  std::vector<LogsReceiverPointer> receivers_ GUARDED_BY(mutex_);
  LineOwner owner_ GUARDED_BY(mutex_) = std::make_shared<std::string>();
  RuleDigests rules_ GUARDED_BY(mutex_);  // Changes together with owner_.
  // owner_ is up to date as long as StoredData has this version of the destinations.
  std::optional<uint64_t> version_ GUARDED_BY(mutex_);
  std::optional<SteadyTime> waiting_since_ GUARDED_BY(mutex_);
  std::shared_ptr<void> subscription_;
};

// Says whom the lines of one target belong to. It is thread-safe.
class ReaderRoute {
 public:
  // The source must outlive this object.
  explicit ReaderRoute(SourceRoute& source) : source_(source) {}

  // Returns the owner of the lines being read, or null if the reader has to wait.
  LineOwner owner() const;
  // Waits for owner(). Only a stop makes it fail.
  Task<Result<LineOwner>> await_owner(StopToken stop) const;
  // Notes that the target is gone, so that the rest of its log never goes to another tenant. If the
  // user may have removed it, reading also stops if the same reload removes a rule.
  enum class Cause : unsigned char { has_ended, may_be_unwanted };
  void leave(Cause cause = Cause::has_ended);
  void come_back();
  // Returns the last owner of the target's lines, or nothing unless the target has left.
  std::optional<std::string> last_owner() const;
  // Tells whether the target has left, and a finished reload has replaced its destination.
  bool is_cut_off() const;

 private:
  SourceRoute& source_;
  mutable Mutex mutex_;
  LineOwner last_owner_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing
