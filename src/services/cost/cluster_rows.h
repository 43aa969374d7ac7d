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

// The key is a node's name. A text that isn't its list as JSON makes it count as missing.
using NodeLists = std::map<std::string, std::string>;
// The counts are complete for at most `counted_max`.
net::ServerResponse add_up(const NodeLists& lists, std::string_view query, Duration counted_max);

class ClusterRows {
 public:
  // All three outlive it.
  ClusterRows(Cluster& cluster, ClusterCalls& calls, Meter& meter)
      : cluster_(cluster), calls_(calls), meter_(meter) {}

  // Takes the handler for this node's list, before run(). Returns one that also knows the cluster.
  net::Handler around(net::Handler own);
  // Answers the other nodes while the server, which outlives the task, trusts them.
  Task<> run(const HttpService* http, StopToken stop);

 private:
  struct Message {
    bool is_answer = false;
    uint64_t round = 0;
    std::string node;  // The sender.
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
  std::set<std::string> members_;                                   // Only run() uses it.
  std::atomic<SteadyTime> departed_ = real_clock().steady() - 24h;  // A node left then.
  net::Handler own_;
  Event asked_;
  StopSource stop_;
  Mutex mutex_;  // It also guards the members of each round.
  std::deque<Message> questions_ GUARDED_BY(mutex_);
  std::map<uint64_t, std::weak_ptr<Round>> rounds_ GUARDED_BY(mutex_);
};

}  // namespace alloy::cost
