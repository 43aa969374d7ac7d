// Keeps copies of a singleton's state on all nodes of a cluster, since any of them may run it next.
// Find it with options().services.find<StateCopies>(); it is null without clustering.
//
// Each node that has run the singleton has a text of its own, which only it changes. So there are
// no conflicts here: the component joins the texts.
#pragma once

#include <map>
#include <optional>

#include "base/executor.h"
#include "base/log.h"
#include "base/mutex.h"
#include "cluster/roles.h"
#include "services/cluster/cluster.h"

namespace alloy {

class HttpClusterCalls;

// All functions may be called from any thread. An id is the global one of a component.
class StateCopies {
 public:
  // A node that doesn't answer is awaited for this long.
  static constexpr Duration wait_max = 3s;

  // The peers are sorted by name. They include viewers, since the last node may leave before its
  // successor takes part. All constructor arguments must outlive this object.
  using Peers = std::function<std::vector<cluster::Peer>()>;
  StateCopies(Cluster& cluster, HttpClusterCalls& calls, Clock& clock, Peers peers);

  // Reads what the last run has left in the storage folder, and blocks for that. The task then
  // sends and saves until it is stopped.
  Task<> resume(const std::string& storage_path, Executor& executor, Logger logger, StopToken stop);

  void replace(const std::string& id, std::string text, Duration lifetime);
  // Returns false if this process has no text that it could append to.
  bool append(const std::string& id, std::string_view more);

  // Tells whether all other nodes have sent their copies. The first call asks for them.
  bool is_up_to_date();
  // Returns the copies that other nodes sent for this id. The end of one may still be on its way.
  std::vector<std::string> texts_of(const std::string& id) const;
  // Returns a number that changes whenever another node adds to these texts.
  uint64_t news_of(const std::string& id) const;

  // take_question() and take_parts() handle the messages of other nodes.
  Result<> take_question(std::string_view message);
  Result<> take_parts(std::string_view message);

 private:
  using Key = std::pair<std::string, std::string>;  // The component id and the writing node.
  struct Copy {
    uint64_t version = 0;  // Increases whenever the text is replaced.
    uint64_t expires_ms = 0;
    uint64_t news = 0;
    bool is_own = false;
    std::string text;
  };
  struct Contact {
    // The version and the size of each copy that the peer has.
    std::map<Key, std::pair<uint64_t, size_t>> has;
    uint64_t process = 0;    // The id of the peer's process that last asked for copies.
    bool wants_all = false;  // If false, the peer only gets the texts that this node writes.
    bool has_answered = false;
    bool is_sending = false;
    bool is_asking = false;
    std::optional<SteadyTime> awaited_until;
    SteadyTime kept_until = SteadyTime::min();
    SteadyTime next_sending = SteadyTime::min();
  };

  Task<> run(std::string path, Executor* executor, Logger logger, StopToken stop);
  void begin_calls(TaskGroup& calling, const StopToken& stop);
  Task<> ask(std::string node, StopToken stop);
  Task<> send(std::string node);
  Task<Result<bool>> call(std::string node, const char* id, std::string message);
  const Key* next_for(const Contact& contact) const REQUIRES(mutex_);
  std::optional<std::string> take_changed();
  uint64_t now_ms() const { return static_cast<uint64_t>(to_unix_milliseconds(clock_.wall())); }

  Cluster& cluster_;
  HttpClusterCalls& calls_;
  Clock& clock_;
  const Peers peers_;
  const uint64_t process_ = static_cast<uint64_t>(clock_.wall().time_since_epoch().count());
  Event has_work_;

  mutable Mutex mutex_;
  std::map<Key, Copy> copies_ GUARDED_BY(mutex_);
  std::map<std::string, Contact> contacts_ GUARDED_BY(mutex_);
  uint64_t news_ GUARDED_BY(mutex_) = 0;
  bool is_wanted_ GUARDED_BY(mutex_) = false;
  bool has_changed_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy
