// Decides about traces by the policies, and counts what each of them said.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "components/otelcol/processor/tail_sampling/policies.h"
#include "components/otelcol/shared/processing/policy_totals.h"

namespace alloy::otelcol::tail_sampling {

class Judge {
 public:
  struct Settings {
    std::vector<PolicyArguments> policies;
    bool is_first_match_enough = false;
  };
  // `component` must outlive the judge.
  static Result<std::shared_ptr<const Judge>> create(const Settings& settings,
                                                     const Options& component);

  // The label of the metrics about a policy.
  static MetricLabel label_of(const Options& component, std::string_view policy);

  // Returns true if the trace is kept. Not from several threads at once.
  bool keeps(Trace& trace) const;
  // Returns the totals since the judge was created. This is thread-safe.
  PolicyTotals totals() const;

 private:
  struct Rule {
    Rule(Policy made, const Options& component);

    Policy policy;
    MetricLabel label;
    Counter& matches;  // Counts the matching traces.
    Counter& others;
    Counter& executions;
    Counter& microseconds;
    std::atomic<uint64_t> matched = 0;
    std::atomic<uint64_t> failed = 0;
  };

  explicit Judge(const Options& component);

  const Options& component_;
  bool is_first_match_enough_ = false;
  std::vector<std::unique_ptr<Rule>> rules_;  // Drop policies come first.
  Counter& kept_;
  Counter& not_kept_;
  Counter& dropped_;
  Counter& errors_;
};

}  // namespace alloy::otelcol::tail_sampling
