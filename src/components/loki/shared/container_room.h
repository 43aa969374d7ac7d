// Decides how many containers a component reads at once. The others wait for memory, while their
// engine or kubelet keeps the lines.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/memory/target_room.h"
#include "component/component.h"

namespace alloy::loki {

// Use it on the component's strand.
class ContainerRoom {
 public:
  struct Reports {
    std::function<void()> count_gap;
    std::function<void(std::string problem)> set_problem;  // An empty text clears the problem.
  };
  ContainerRoom(const Options& options, Reports reports)
      : clock_(options.clock), logger_(options.logger), reports_(std::move(reports)) {
    room_.keep_places(containers_of_node);
  }

  // Begins admitting the wanted containers that have no reader. `present` counts those with one.
  void begin(size_t present);
  // Returns since when the container has been wanted, or nothing if it has to wait.
  std::optional<SteadyTime> admit(const std::string& container);
  // Counts the containers that vanished while waiting to be read, unless `is_read` is true for
  // them.
  void end(const std::function<bool(const std::string& container)>& is_read);
  // Waits until targets change or memory is free for waiting containers. Returns false at a stop.
  Task<bool> await_pass(Event* changed, StopToken stop);
  // Tells whether containers wait for memory. It is thread-safe.
  bool is_short() const { return reported_ > 0; }

 private:
  // The memory per reader. An idle one uses a fifth; one with a backlog or its own TLS session,
  // all.
  static constexpr size_t reader_bytes = 256 << 10;
  // A node has up to 110 pods by default. Their logs are worth their readers' memory, so room is
  // kept for this many. Under a small limit, the program's own code could otherwise keep them out.
  static constexpr size_t containers_of_node = 256;
  struct Waiting {
    SteadyTime since;
    SteadyTime last_wanted;
  };

  Clock& clock_;
  const Logger logger_;
  const Reports reports_;
  TargetRoom room_{reader_bytes};
  std::map<std::string, Waiting> waiting_;
  SteadyTime pass_began_;
  size_t present_ = 0;
  std::atomic<size_t> reported_ = 0;
};

}  // namespace alloy::loki
