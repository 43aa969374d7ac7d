// The arguments that prometheus.operator.* have in common.
#pragma once

#include <string>
#include <vector>

#include "base/stability.h"
#include "components/shared/clustering_arguments.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "components/shared/kubernetes/label_selector.h"
#include "signals/metrics_receiver.h"
#include "signals/relabel.h"

namespace alloy::prometheus::operators {

struct ScrapeArguments {
  Duration default_interval = Duration::zero();
  Duration default_timeout = Duration::zero();
  uint64_t default_sample_limit = 0;
  bool scrape_native_histograms = false;
  bool scrape_classic_histograms = false;
  bool convert_classic_histograms_to_nhcb = false;
  uint64_t native_histogram_bucket_limit = 0;
  double native_histogram_min_bucket_factor = 0;
  bool honor_metadata = false;
  bool enable_type_and_unit_labels = false;
  bool start_timestamp_zero_ingestion = false;

  static constexpr auto schema() {
    using S = ScrapeArguments;
    return fields(optional<&S::default_interval>("default_scrape_interval",
                                                 "Default interval between scrapes; 0s means 1m."),
                  optional<&S::default_timeout>("default_scrape_timeout",
                                                "Default timeout for a scrape; 0s means 10s."),
                  optional<&S::default_sample_limit>(
                      "default_sample_limit",
                      "Default maximum number of samples per scrape; 0 means no limit."),
                  optional<&S::scrape_native_histograms>("scrape_native_histograms",
                                                         "Whether to scrape native histograms."),
                  optional<&S::scrape_classic_histograms>(
                      "scrape_classic_histograms",
                      "Whether to include classic histograms if native ones exist as well."),
                  optional<&S::convert_classic_histograms_to_nhcb>(
                      "convert_classic_histograms_to_nhcb",
                      "Whether to convert classic histograms to native ones with custom buckets."),
                  optional<&S::native_histogram_bucket_limit>(
                      "native_histogram_bucket_limit",
                      "Maximum number of buckets in a native histogram; larger ones are reduced."),
                  optional<&S::native_histogram_min_bucket_factor>(
                      "native_histogram_min_bucket_factor",
                      "Minimum growth factor between the buckets; finer buckets are reduced."),
                  optional<&S::honor_metadata>("honor_metadata",
                                               "Whether to pass on types, help texts and units."),
                  optional<&S::enable_type_and_unit_labels>(
                      "enable_type_and_unit_labels",
                      "Whether to add the type and unit as labels to each series."),
                  optional<&S::start_timestamp_zero_ingestion>(
                      "start_timestamp_zero_ingestion",
                      "Whether to add a zero sample at the time when a counter started."));
  }
  bool operator==(const ScrapeArguments&) const = default;
};

struct OperatorArguments {
  kubernetes::ClientArguments client;
  std::vector<MetricsReceiverPointer> forward_to;
  std::vector<std::string> namespaces;  // An empty name stands for all namespaces.
  std::string kubernetes_role = "endpoints";
  std::optional<kubernetes::LabelSelectorArguments> selector;
  ClusteringArguments clustering;
  std::vector<RelabelRule> rules;
  ScrapeArguments scrape;
  Duration informer_sync_timeout = 1min;

  static constexpr auto schema() {
    using A = OperatorArguments;
    return fields(
        block<&A::client>("client", "How to connect to the API server."),
        required<&A::forward_to>("forward_to", "Components that receive the metrics."),
        optional<&A::namespaces>("namespaces", "Namespaces to search; all by default."),
        optional<&A::kubernetes_role>(
            "kubernetes_role",
            "Kind of objects that lead to the targets of services: endpoints or endpointslice."),
        block<&A::selector>("selector", "Selects resources by their labels."),
        block<&A::clustering>("clustering", "How the nodes of a cluster share the targets."),
        blocks<&A::rules>(
            "rule",
            "Relabelling rules for the targets, applied before the rules of the resources."),
        block<&A::scrape>("scrape", "Defaults for resources that don't set these values."),
        optional<&A::informer_sync_timeout>("informer_sync_timeout",
                                            "Timeout for the first list of resources."));
  }
  Result<> validate();  // Fills in the namespaces.

  // Checks that the stability level allows the arguments.
  Result<> check_stability(Stability allowed) const;
};

}  // namespace alloy::prometheus::operators
