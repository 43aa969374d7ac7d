// The arguments of prometheus.aggregate.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/shared/clustering_arguments.h"
#include "signals/metrics_receiver.h"

namespace alloy::prometheus::aggregate {

struct RuleArguments {
  std::string match;
  std::optional<std::vector<std::string>> by;
  std::optional<std::vector<std::string>> without;
  std::string type = "auto";
  std::vector<std::string> outputs = {"sum"};
  std::vector<double> quantiles;
  std::string prefix;
  bool keep_input = false;
  bool end_input = false;

  static constexpr auto schema() {
    using T = RuleArguments;
    return fields(
        required<&T::match>("match", "Selector of the series to aggregate, as in PromQL."),
        optional<&T::by>("by", "Labels that the results keep."),
        optional<&T::without>("without", "Labels that the results lose."),
        optional<&T::type>("type", "Type of the series: auto, counter or gauge."),
        optional<&T::outputs>("outputs", "What to compute: sum, min, max, average or count."),
        optional<&T::quantiles>("quantiles", "Quantiles to compute, between 0 and 1."),
        optional<&T::prefix>("prefix", "Text in front of the names of the results."),
        optional<&T::keep_input>("keep_input", "Whether the matched series are passed on too."),
        optional<&T::end_input>("end_input",
                                "Whether the matched gauges have been sent until now, and need "
                                "staleness markers. Only set it while the rule is rolled out."));
  }
  Result<> validate() const;
};

struct Arguments {
  std::vector<MetricsReceiverPointer> forward_to;
  Duration interval = 1min;
  Duration stale_after = 5min;
  Duration max_delay = 30s;
  std::optional<Duration> max_overlap;
  int64_t max_series = 5'000'000;
  std::string replica_label;
  std::vector<RuleArguments> rules;
  ClusteringArguments clustering;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::forward_to>("forward_to", "Components that receive the metrics."),
        optional<&T::interval>("interval", "Time between two samples of a result."),
        optional<&T::stale_after>("stale_after", "How long a series without samples counts."),
        optional<&T::max_delay>("max_delay", "How long a result waits for an overdue sample."),
        optional<&T::max_overlap>("max_overlap",
                                  "How long the process that this one replaces may go on. By "
                                  "default 30s in the pod of a Deployment, and otherwise 0s."),
        optional<&T::max_series>("max_series", "Number of matched series to remember."),
        optional<&T::replica_label>(
            "replica_label",
            "Label that tells senders of the same series apart. Only one of them counts."),
        blocks<&T::rules>("rule", "What to aggregate. The first rule that matches applies."),
        block<&T::clustering>("clustering", "Aggregates across the nodes of a cluster."));
  }
  Result<> validate() const;
};

// Tells whether Kubernetes gives such a name to the pods of a Deployment.
bool is_named_by_deployment(std::string_view host);

}  // namespace alloy::prometheus::aggregate
