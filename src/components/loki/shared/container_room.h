// Decides which containers a component reads. If memory has no room for all, they take turns, and
// their engine or kubelet keeps the lines meanwhile.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/memory/target_room.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"

namespace alloy::loki {

// Use it on the component's strand.
class ContainerRoom {
 public:
  struct Reports {
    std::function<void()> count_gap;
    std::function<void(std::string problem)> set_problem;  // An empty text ends the problem.
  };
  ContainerRoom(const Options& options, const Forwarder& forwarder, Reports reports)
      : clock_(options.clock),
        logger_(options.logger),
        forwarder_(forwarder),
        reports_(std::move(reports)) {}

  // Waits until the targets have changed, or containers that wait can get a reader. Returns false
  // at a stop.
  Task<bool> await_pass(Event* changed, StopToken stop);
  // Tells whether the container's turn is over, so that its reader has to end before admit().
  bool gives_way(const std::string& container) const { return giving_way_.contains(container); }
  // Returns those of the `unread` containers that get a reader, and since when each is wanted.
  // `present` others have one. A container that has gone while it waited counts as a gap, unless
  // it `is_read`.
  std::multimap<std::string, SteadyTime> admit(
      std::multiset<std::string> unread, size_t present,
      const std::function<bool(const std::string& container)>& is_read);
  // Tells whether containers wait. Any thread may ask.
  bool is_short() const { return reported_ > 0; }

 private:
  static constexpr size_t reader_bytes = 48 << 10;
  struct Container {
    std::string id;
    SteadyTime wanted_since;
  };

  void end_turns();
  void report(size_t gone);

  Clock& clock_;
  const Logger logger_;
  const Forwarder& forwarder_;
  const Reports reports_;
  TargetRoom room_{reader_bytes};
  // In both lists, the first has been there for the longest time.
  std::vector<Container> waiting_;
  std::vector<Container> reading_;
  std::set<std::string> giving_way_;
  SteadyTime next_turn_;
  size_t present_ = 0;
  std::atomic<size_t> reported_ = 0;
};

}  // namespace alloy::loki
