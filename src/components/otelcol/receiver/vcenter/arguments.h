// The arguments of otelcol.receiver.vcenter.
#pragma once

#include <string>

#include "components/otelcol/receiver/vcenter/catalog.h"
#include "components/otelcol/shared/arguments/table_blocks.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/receiving/switches.h"
#include "values/secret.h"

namespace alloy::otelcol::receiver_vcenter {

// These two are blocks, in which Grafana Alloy requires `enabled` and knows nothing else.
struct MetricArguments : MetricSwitch {
  static constexpr auto schema() {
    using T = MetricSwitch;
    return fields(
        required<&T::enabled>("enabled", "Whether to create it."),
        optional<&T::attributes>("attributes", "Attributes to keep.").ours(),
        optional<&T::aggregation_strategy>("aggregation_strategy", "How to merge points.").ours());
  }
};

struct AttributeArguments : ResourceSwitch {
  static constexpr auto schema() {
    using T = ResourceSwitch;
    return fields(required<&T::enabled>("enabled", "Whether to create it."),
                  optional<&T::metrics_include>("metrics_include", "Values to report.").ours(),
                  optional<&T::metrics_exclude>("metrics_exclude", "Values to leave out.").ours());
  }
};

template <class Switch, const auto& table>
struct TableSwitches {
  std::array<Switch, table.size()> chosen;

  TableSwitches() {
    for (size_t i = 0; i < table.size(); ++i) chosen[i].enabled = table[i].is_usual;
  }
  static constexpr auto schema() { return blocks_of_table<TableSwitches, table>(); }
  const Switch& of(RowOf<table> row) const { return chosen[row.index]; }
  bool operator==(const TableSwitches&) const = default;
};

struct Arguments {
  std::string endpoint;
  std::string username;
  Secret password;
  TableSwitches<MetricArguments, known_metrics> metrics;
  TableSwitches<AttributeArguments, known_attributes> resource_attributes;
  Duration collection_interval = 1min;
  Duration initial_delay = 1s;
  Duration timeout = 0s;
  TlsClientArguments tls;
  int64_t max_query_metrics = 256;
  DebugMetricsArguments debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::endpoint>("endpoint", "URL of the vCenter server, or of an ESXi host."),
        required<&T::username>("username", "Name of the user."),
        required<&T::password>("password", "Password of the user."),
        block<&T::metrics>("metrics", "Metrics to create."),
        block<&T::resource_attributes>("resource_attributes", "Resource attributes to create."),
        optional<&T::collection_interval>("collection_interval", "How often to read the metrics."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first collection."),
        optional<&T::timeout>("timeout", "Timeout for a collection; 0 means none."),
        block<&T::tls>("tls", "TLS settings of the client."),
        optional<&T::max_query_metrics>("max_query_metrics",
                                        "Maximum number of performance metrics per query, as "
                                        "config.vpxd.stats.maxQueryMetrics on the server allows."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::receiver_vcenter
