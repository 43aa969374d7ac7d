#include "components/otelcol/processor/tail_sampling/judge.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>

#include <fmt/format.h>

namespace alloy::otelcol::tail_sampling {
namespace {

Counter& decisions(const Options& component, std::string_view prefix, MetricLabels labels) {
  return component.metrics.counter(
      fmt::format("otelcol_processor_tail_sampling_{}count_traces_sampled_total", prefix),
      "Decisions about traces", std::move(labels));
}

}  // namespace

Judge::Rule::Rule(Policy made, const Options& component)
    : policy(std::move(made)),
      label(label_of(component, policy.name)),
      matches(decisions(component, "",
                        {label,
                         {"sampled", policy.is_drop ? "false" : "true"},
                         {"decision", policy.is_drop ? "dropped" : "sampled"}})),
      others(decisions(component, "", {label, {"sampled", "false"}, {"decision", "not_sampled"}})),
      executions(component.metrics.counter(
          "otelcol_processor_tail_sampling_sampling_policy_execution_count_total",
          "Total number of executions of a specific sampling policy", {label})),
      microseconds(component.metrics.counter(
          "otelcol_processor_tail_sampling_sampling_policy_execution_time_sum_microseconds_total",
          "Total time spent (in microseconds) executing a specific sampling policy", {label})) {}

MetricLabel Judge::label_of(const Options& component, std::string_view policy) {
  return {"policy", fmt::format("{}.{}", component.id, policy)};
}

Judge::Judge(const Options& component)
    : component_(component),
      kept_(decisions(component, "global_", {{"sampled", "true"}, {"decision", "sampled"}})),
      not_kept_(
          decisions(component, "global_", {{"sampled", "false"}, {"decision", "not_sampled"}})),
      dropped_(decisions(component, "global_", {{"sampled", "false"}, {"decision", "dropped"}})),
      errors_(component.metrics.counter(
          "otelcol_processor_tail_sampling_sampling_policy_evaluation_error_total",
          "Count of sampling policy evaluation errors")) {}

Result<std::shared_ptr<const Judge>> Judge::create(const Settings& settings,
                                                   const Options& component) {
  std::shared_ptr<Judge> judge(new Judge(component));
  judge->is_first_match_enough_ = settings.is_first_match_enough;
  std::vector<std::unique_ptr<Rule>> others;  // These are evaluated after the drop policies.
  std::set<std::string> names;
  for (const PolicyArguments& each : settings.policies) {
    TRY(Policy policy, Policy::create(each, {component.clock, component.logger}));
    if (!names.insert(policy.name).second) {
      component.logger.warn(
          "two policies have the same name, so they share their metrics; Grafana Alloy would not "
          "start",
          {{"policy", policy.name}});
    }
    auto& rules = policy.is_drop ? judge->rules_ : others;
    rules.push_back(std::make_unique<Rule>(std::move(policy), component));
  }
  std::ranges::move(others, std::back_inserter(judge->rules_));
  return judge;
}

bool Judge::keeps(Trace& trace) const {
  bool is_kept = false;
  for (const std::unique_ptr<Rule>& rule : rules_) {
    const auto start = std::chrono::steady_clock::now();
    const auto matches = rule->policy.matches(trace);
    const std::chrono::duration<double, std::micro> duration =
        std::chrono::steady_clock::now() - start;
    rule->executions.add();
    rule->microseconds.add(duration.count());
    if (!matches) {
      ++rule->failed;
      errors_.add();
      component_.logger.error("sampling policy error",
                              {{"policy", rule->policy.name}, {"err", matches.error()}});
      continue;
    }
    if (*matches) ++rule->matched;
    (*matches ? rule->matches : rule->others).add();
    if (*matches && rule->policy.is_drop) {
      dropped_.add();
      return false;
    }
    is_kept = is_kept || *matches;
    if (is_kept && is_first_match_enough_) break;
  }
  (is_kept ? kept_ : not_kept_).add();
  return is_kept;
}

PolicyTotals Judge::totals() const {
  PolicyTotals totals;
  for (const std::unique_ptr<Rule>& rule : rules_) {
    const std::string& name = rule->policy.name;
    auto total = std::ranges::find(totals.policies, name, &PolicyTotal::policy);
    if (total == totals.policies.end()) {
      total = totals.policies.insert(total, {.policy = name, .dropped = std::nullopt});
    }
    total->matched += rule->matched;
    total->failed += rule->failed;
    if (rule->policy.is_drop) total->dropped = total->dropped.value_or(0) + rule->matched;
  }
  return totals;
}

}  // namespace alloy::otelcol::tail_sampling
