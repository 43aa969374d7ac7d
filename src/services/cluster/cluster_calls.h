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
  // Takes a message; from any thread, several at a time. After an error the sender keeps it.
  using Take = std::function<Result<>(std::string_view message)>;

  virtual ~ClusterCalls() = default;
  // Hands on what other nodes send to this id, for as long as the subscription lives.
  [[nodiscard]] virtual Cluster::Subscription serve(std::string id, Take take) = 0;
  // Returns once the node has taken the message. Kind not_found: it has nobody of that id.
  virtual Task<Result<>> send(std::string node, std::string id, std::string message) = 0;
};

}  // namespace alloy
