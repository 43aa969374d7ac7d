// Adds up the lists of all nodes of a cluster, for /api/v1/cost?cluster=true.
//
// Calls between nodes have no reply, so a question and its answer are a call each. An answer only
// ever goes to a member.
#pragma once

#include <deque>
#include <map>

#include "base/mutex.h"
#include "net/http/http_message.h"
#include "services/cluster/cluster_calls.h"
#include "services/cost/meter.h"

namespace alloy {
class HttpService;
}

namespace alloy::cost {

// Maps each node's name to its list as JSON. A node with any other text counts as missing.
using NodeLists = std::map<std::string, std::string>;
// Adds up the nodes' lists. The counts are complete for a period of at most `counted_max`.
net::ServerResponse add_up(const NodeLists& lists, std::string_view query, Duration counted_max);

class ClusterRows {
 public:
  // All three arguments must outlive this object.
  ClusterRows(Cluster& cluster, ClusterCalls& calls, Meter& meter)
      : cluster_(cluster), calls_(calls), meter_(meter) {}

  // Wraps the handler for this node's list so that it can add up the cluster. Call before run().
  net::Handler around(net::Handler own);
  // Answers the other nodes while the server, which outlives the task, trusts them.
  Task<> run(const HttpService* http, StopToken stop);

 private:
  struct Message {
    bool is_answer = false;
    uint64_t round = 0;
    std::string node;  // The name of the sending node.
    std::string text;
  };
  struct Round {
    std::set<std::string> awaited;
    NodeLists lists;
    Event completed;
  };

  Task<net::ServerResponse> gather(std::string query);
  Task<net::ServerResponse> own_list(std::string query);
  Task<> send(std::string node, Message message);
  Result<> take(std::string_view encoded, const HttpService& http);
  void note_answer(Message answer);
  void note_members();

  Cluster& cluster_;
  ClusterCalls& calls_;
  Meter& meter_;
  std::set<std::string> members_;                                   // Only used by run().
  std::atomic<SteadyTime> departed_ = real_clock().steady() - 24h;  // When a node last left.
  net::Handler own_;
  Event asked_;
  StopSource stop_;
  Mutex mutex_;  // Also guards the fields of each Round.
  std::deque<Message> questions_ GUARDED_BY(mutex_);
  std::map<uint64_t, std::weak_ptr<Round>> rounds_ GUARDED_BY(mutex_);
};

}  // namespace alloy::cost
