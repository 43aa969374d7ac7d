// Calls between components on different nodes, as requests beside the cluster's protocol:
//
//   POST /api/v1/ckit/transport/component/<id>
//
// They have connections of their own, so that what is large never holds up what is urgent.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "cluster/gossip/http_transport.h"
#include "services/cluster/cluster_calls.h"
#include "services/cluster/cluster_poll.h"

namespace alloy {

class HttpClusterCalls final : public ClusterCalls, public ClusterPoll {
 public:
  struct Options {
    std::string cluster_name;
    std::shared_ptr<const net::TlsPeerContext> tls;         // Null disables TLS.
    std::function<std::vector<cluster::Peer>()> peers;      // This callback must be thread-safe.
    std::function<std::vector<cluster::Peer>()> all_peers;  // Like `peers`, plus viewer nodes.
  };
  HttpClusterCalls(AnyExecutor strand, Options options);

  Cluster::Subscription serve(std::string id, Take take) override;
  Task<Result<>> send(std::string node, std::string id, std::string message) override;
  Cluster::Subscription reply(std::string id, Reply reply) override;
  Task<Replies> ask_all(std::string id) override;
  // Sends to a node in any role. Returns false if it doesn't serve the id or such calls at all.
  Task<Result<bool>> offer(cluster::Address to, std::string id, std::string message);
  // Aborts the calls in progress. Call it once nothing sends any more.
  Task<> close();

  static bool is_for(std::string_view path);
  Task<net::ServerResponse> handle(net::ServerRequest request);

 private:
  using Answer = std::function<Result<std::string>(std::string_view message)>;
  struct Taker {
    Answer take;
    SharedMutex inside;  // Held for reading by whoever is in take().
    bool is_gone GUARDED_BY(inside) = false;
  };
  struct Takers {
    Mutex mutex;
    std::map<std::string, std::shared_ptr<Taker>, std::less<>> by_id GUARDED_BY(mutex);
  };

  Cluster::Subscription add_taker(std::string id, Answer take);
  Task<> ask(cluster::Address to, std::string id, Result<std::string>* reply);
  Task<Result<std::string>> fetch_reply(cluster::Address to, std::string id);
  Task<Result<std::unique_ptr<net::Http2Call>>> begin_call(cluster::Address to, std::string id,
                                                           std::string message);
  Task<Result<>> post(std::string node, std::string id, std::string message);
  Task<Result<int>> post_to(cluster::Address to, std::string id, std::string message);
  Task<Result<std::shared_ptr<net::Http2Peer>>> connected(cluster::Address to);
  Task<> close_connections();
  net::ServerResponse hand_over(std::string_view id, std::string_view message) const;

  const AnyExecutor strand_;
  const Options options_;
  const std::shared_ptr<Takers> takers_ = std::make_shared<Takers>();
  cluster::InboundBudget budget_;
  Gate gate_;
  std::map<cluster::Address, std::shared_ptr<net::Http2Peer>> connections_;  // Used on the strand.
};

}  // namespace alloy
