// The state of a load that can be taken back (--config.on-failure=keep). Modules and nodes ask it
// what they may touch; the controller moves it through its phases (see load_or_keep.h).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "base/task.h"
#include "runtime/outcome.h"

namespace alloy::runtime {

class Node;

// From any thread.
class TentativeLoad {
 public:
  enum class Phase : unsigned char {
    none,
    // New components are built, and those that provide values are updated. Whatever passes
    // telemetry on, and each service, only has its new arguments checked.
    rehearsing,
    applying,
  };
  using Step = std::function<Task<>()>;
  using Update = std::function<Task<Outcome>()>;
  using Updates = std::map<std::string, Update>;  // By global id.
  // A component that wants a port which is in use, perhaps by one that this load removes.
  struct PortWish {
    std::shared_ptr<Node> node;  // Its address is the key, so it must stay alive.
    int port = 0;
    std::string message;
  };
  // The steps that were postponed, which follow when it is known which configuration stays.
  struct Rest {
    Updates updates;  // Only if the new one stays.
    std::vector<Step> stops;
    std::vector<Step> starts;
  };

  // For modules and nodes.

  bool is_under_way() const { return phase_ != Phase::none; }
  bool is_rehearsing() const { return phase_ == Phase::rehearsing; }
  // Tells whether the former configuration is being put back.
  bool is_restoring() const { return is_restoring_; }
  // Tells whether the new configuration is being judged.
  bool is_judging() const { return phase_ != Phase::none && !is_restoring_; }
  // After a failure, the rest of the load is only rehearsed.
  void note_failure();
  // These return false if no such load is under way: the caller then acts at once.
  bool postpone_stop(Step stop);
  bool postpone_start(Step start);
  // Notes an update that moves a listener to other addresses. A later one replaces it.
  void add_move(const std::string& global_id, Update move);
  // The same for an update that can't be taken back. Returns false if no load is being judged.
  bool postpone_update(const std::string& global_id, Update update);
  void add_port_wish(PortWish wish);
  // Such a node is left alone until the components that are removed have stopped.
  bool has_port_wish(const Node& node) const;

  // For the controller.

  void enter(Phase phase) { phase_ = phase; }
  void begin_restoring();
  Updates take_moves();
  std::vector<PortWish> port_wishes() const;
  Rest finish();

 private:
  std::atomic<Phase> phase_ = Phase::none;
  std::atomic<bool> is_restoring_ = false;
  mutable Mutex mutex_;
  Rest rest_ GUARDED_BY(mutex_);
  Updates moves_ GUARDED_BY(mutex_);
  std::map<const Node*, PortWish> port_wishes_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
