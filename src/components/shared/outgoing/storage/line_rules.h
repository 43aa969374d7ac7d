// Tracks the stages, rules and processors that log lines pass downstream of a component. They may
// mask or drop text, so a file whose target is removed along with one isn't read to its end.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/services.h"
#include "schema/fields.h"

namespace alloy {
class LogReaders;
}

namespace alloy::outgoing {

using RuleDigests = std::set<std::string>;

std::string digest_of_rule(const Schema& schema, const void* rule);

template <Structure Rule>
RuleDigests digests_of(const std::vector<Rule>& rules) {
  RuleDigests digests;
  for (const Rule& rule : rules) digests.insert(digest_of_rule(schema_of<Rule>, &rule));
  return digests;
}

// The base class of receivers that pass log lines on. It is thread-safe.
class LineRules {
 public:
  explicit LineRules(const Services& services) : readers_(services.find<LogReaders>()) {}
  virtual ~LineRules() = default;

  // A component calls this before it applies its rules. If a rule may have been removed, the call
  // waits for the batches that log readers have in flight.
  template <class Receiver>
  void announce_rules(RuleDigests own, const std::vector<std::shared_ptr<Receiver>>& receivers) {
    Links next;
    for (const auto& receiver : receivers)
      if (auto link = std::dynamic_pointer_cast<const LineRules>(receiver)) next.insert(link);
    replace(std::move(own), std::move(next));
  }
  RuleDigests rules_on_the_way() const;

 private:
  using Links = std::set<std::weak_ptr<const LineRules>, std::owner_less<>>;
  void replace(RuleDigests own, Links next);

  LogReaders* const readers_;  // Null if the component runs standalone.
  mutable Mutex rules_mutex_;
  RuleDigests own_ GUARDED_BY(rules_mutex_);
  Links next_ GUARDED_BY(rules_mutex_);
};

}  // namespace alloy::outgoing
