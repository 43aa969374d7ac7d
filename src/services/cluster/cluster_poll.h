// Lets a component ask all other nodes of a cluster for a short text. Find it with
// options().services.find<ClusterPoll>(); it is null without clustering.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/task.h"
#include "services/cluster/cluster.h"

namespace alloy {

class ClusterPoll {
 public:
  // Produces the reply. It may be called from several threads at once.
  using Reply = std::function<std::string()>;
  // The replies by node name. The error not_found means that the node doesn't serve the id.
  using Replies = std::map<std::string, Result<std::string>>;

  // A longer reply is an error for the node that has asked.
  static constexpr size_t reply_bytes_max = 32 << 10;

  virtual ~ClusterPoll() = default;
  // Registers `reply` to answer polls for this id, for as long as the subscription lives.
  [[nodiscard]] virtual Cluster::Subscription reply(std::string id, Reply reply) = 0;
  // Also asks members that don't take part. It returns within a few seconds.
  virtual Task<Replies> ask_all(std::string id) = 0;
};

}  // namespace alloy
