// Groups of alerting and recording rules: in PrometheusRule resources, and as rulers have them.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/kubernetes/objects.h"

namespace alloy::rules {

struct Rule {
  std::string record;
  std::string alert;
  std::string expression;
  std::string pending;  // The field `for`. Durations are in Prometheus' format.
  std::string keep_firing_for;
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> annotations;
  bool operator==(const Rule&) const = default;
};

struct RuleGroup {
  std::string name;
  std::string interval;
  std::string query_offset;
  int64_t limit = 0;
  std::vector<Rule> rules;
  std::map<std::string, std::string> labels;
  std::vector<std::string> source_tenants;
  bool operator==(const RuleGroup&) const = default;

  // Returns the YAML that rulers accept.
  std::string to_yaml() const;
};

// The key is the namespace in the ruler.
using RuleGroups = std::map<std::string, std::vector<RuleGroup>>;

// Parses the response of a ruler.
Result<RuleGroups> parse_rule_groups(const std::string& yaml);

// A Kubernetes resource of the kind PrometheusRule.
struct RuleResource final : kubernetes::ClusterObject {
  std::vector<RuleGroup> groups;
  std::string problem;  // The reason why the resource is invalid, or empty.
  bool operator==(const RuleResource&) const = default;
};
extern const kubernetes::ObjectType rule_resource_type;

}  // namespace alloy::rules
