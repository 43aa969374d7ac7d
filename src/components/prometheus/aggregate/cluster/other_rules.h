// Knows the rules that other members have or have lately had. A target that comes from such a
// member has gauges in a result that this node would send raw, or the other way round.
//
// The last member of a rollout may be back before anybody has scraped its targets. So each node
// also announces the rules of the members that have gone.
#pragma once

#include <map>
#include <utility>

#include "components/prometheus/aggregate/rules/rule.h"
#include "services/cluster/member_descriptions.h"

namespace alloy::prometheus::aggregate {

struct MemberRules {
  std::vector<RulePointer> rules;  // Empty if the node lacks this component.
  // The member has sent all that its rules pass on unaggregated, since before our rules came.
  bool have_sent_raw = false;

  bool operator==(const MemberRules&) const = default;
};

class OtherRules {
 public:
  // Asks whether a member routes samples as this node does, and has run since before `since_ms`.
  struct Query {
    std::string member;
    int64_t since_ms = 0;
  };

  void set_own(std::span<const RuleArguments> rules, int64_t now_ms);
  // Reads the rules that cluster members announce. Returns the queries that still need an answer.
  std::vector<Query> follow(const MemberDescriptions& members, int64_t now_ms);
  void confirm_ways(const std::string& member);

  std::vector<MemberRules> list(int64_t now_ms) const;
  // Returns what this node announces.
  std::string describe() const;
  // Returns why a set of rules was refused since the last call, or an empty text.
  std::string take_refusal() { return std::exchange(refusal_, {}); }

 private:
  struct Known {
    std::vector<RulePointer> rules;
    bool is_refused = false;  // Such a set is remembered so that it isn't compiled in every round.
    int64_t seen_ms = 0;
    bool is_present = false;
    bool have_sent_raw = false;
  };
  struct Member {
    std::string rules;
    int64_t next_query_ms = 0;
    int queries = 0;
    bool has_same_ways = false;
  };

  // Returns true if it is worth asking how the member routes its samples.
  bool read(std::string_view description, Member& member, int64_t now_ms);
  Known* note(std::string_view rules, int64_t seen_ms);

  // This node's rules, identified by their encoded arguments.
  std::string own_;
  int64_t since_ms_ = 0;  // When any node first got the rules that this node has.
  std::map<std::string, Known, std::less<>> known_;
  std::map<std::string, Member> members_;
  std::vector<std::string> names_;
  int64_t names_changed_ms_ = 0;
  std::string refusal_;
};

}  // namespace alloy::prometheus::aggregate
