// Keeps the lines of a target from the tenant that a reload gives to other targets. A reload
// changes a writer before the source in front of it. So the readers of logs wait after a tenant
// has been replaced or a stage removed, until their source has applied the targets of that reload.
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
// A source passes this if its readers never continue with outdated arguments.
inline constexpr PendingTargets* no_targets = nullptr;

// The route from a log source to its receivers. It is thread-safe.
class SourceRoute {
 public:
  explicit SourceRoute(const Services& services = {});

  // Sets `pending` if a load is running. `change` may reroute the pipeline behind the receivers.
  void set_receivers(std::vector<LogsReceiverPointer> receivers, PendingTargets* pending,
                     const std::function<void()>& change = nullptr);
  // A source whose deliveries may outlive it calls this at its end. They end under the locks of
  // queues, and mustn't wait for a load there.
  void end() { subscription_.reset(); }
  std::string key() const { return route_.key(); }
  bool replaces(const std::string& former_key) const { return route_.replaces(former_key); }
  RuleDigests rules() const { return way_.rules_on_the_way(); }

  // Returns the owner of the lines that are read now, or null if the readers have to wait.
  LineOwner owner();
  // Refuses the batch while the readers have to wait, or if its owner has been replaced.
  Result<> pass(const std::string& owner, const LogBatch& batch);
  // Pushed lines never wait for a reload, because both the old and the new route are right for
  // them.
  Result<> pass_pushed(const LogBatch& batch) { return fanout_.receive(batch); }

  // Tells whether the readers may be those of a former configuration.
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

  const StoredData* const stored_;  // Null if standalone, like readers_.
  LogReaders* const readers_;
  // A source holds a copy while its targets are pending.
  const PendingTargets pending_ = std::make_shared<char>();
  LogsFanout fanout_;
  LineRoute route_{nullptr};   // No component is in front of a source.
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

  // Returns null if the reader has to wait.
  LineOwner owner() const;
  // Waits for owner(). Only a stop makes it fail.
  Task<Result<LineOwner>> await_owner(StopToken stop) const;
  // Notes that the target is gone, so that the rest of its log never goes to another tenant. If the
  // user may have removed it, reading also stops if the same reload removes a rule.
  enum class Cause : unsigned char { has_ended, may_be_unwanted };
  void leave(Cause cause = Cause::has_ended);
  void come_back();
  // Returns nothing unless the target has left.
  std::optional<std::string> last_owner() const;
  // Tells whether the target has left, and a finished reload has replaced its destination.
  bool is_cut_off() const;

 private:
  SourceRoute& source_;
  mutable Mutex mutex_;
  LineOwner last_owner_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing
