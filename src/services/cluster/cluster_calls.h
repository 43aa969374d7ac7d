// Lets components with the same id on different nodes of a cluster talk to each other. Find it with
// options().services.find<ClusterCalls>(); it is null without clustering.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/task.h"
#include "services/cluster/cluster.h"

namespace alloy {

class ClusterCalls {
 public:
  static constexpr size_t message_bytes_max = 16 << 20;
  // Handles a message; calls may be concurrent. After an error the sender keeps the message.
  using Take = std::function<Result<>(std::string_view message)>;

  virtual ~ClusterCalls() = default;
  // Passes other nodes' messages for this id to `take`, while the subscription lives.
  [[nodiscard]] virtual Cluster::Subscription serve(std::string id, Take take) = 0;
  // Returns once the node has taken the message. Fails with not_found if it doesn't serve the id.
  virtual Task<Result<>> send(std::string node, std::string id, std::string message) = 0;
};

}  // namespace alloy
