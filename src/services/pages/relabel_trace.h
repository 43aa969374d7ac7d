// Follows labels through relabelling rules, one rule after another.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "signals/relabel.h"
#include "values/value.h"

namespace alloy::pages {

struct RuleStep {
  bool is_dropped = false;
  LabelSet labels;  // The labels after the rule.
};

class RelabelTrace {
 public:
  RelabelTrace(const RelabelRules& rules, LabelNameRules names);

  // Returns the rule that drops the labels, or nothing if they are kept in `labels`.
  std::optional<size_t> dropped_by(LabelBuilder& labels) const;
  // Applies the rule with this index alone.
  RuleStep step(size_t rule, const LabelSet& labels) const;

 private:
  std::vector<RelabelRulesPointer> rules_;  // Each element holds a single rule.
  LabelNameRules names_;
};

// "drop if job;instance matches a;.*": what a rule does, in a line.
std::string describe_rule(const RelabelRule& rule);

// The rules that a component exports; null if it exports none.
RelabelRulesPointer exported_rules(const Value& exports);

}  // namespace alloy::pages
