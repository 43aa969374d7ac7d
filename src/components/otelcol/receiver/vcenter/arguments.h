// The arguments of otelcol.receiver.vcenter.
#pragma once

#include <string>

#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "values/secret.h"

namespace alloy::otelcol::receiver_vcenter {

struct SwitchArguments {
  bool enabled = true;

  static constexpr auto schema() {
    return fields(required<&SwitchArguments::enabled>("enabled", "Whether to create it."));
  }
  bool operator==(const SwitchArguments&) const = default;
};

struct MetricSwitches {
#define METRIC(member, name, unit, kind, enabled, description) SwitchArguments member{enabled};
#define LAST_METRIC METRIC
#include "components/otelcol/receiver/vcenter/metrics.inc"
#undef LAST_METRIC
#undef METRIC

  static constexpr auto schema() {
    using T = MetricSwitches;
#define LAST_METRIC(member, name, unit, kind, enabled, description) \
  block<&T::member>(name, description)
#define METRIC(...) LAST_METRIC(__VA_ARGS__),
    return fields(
#include "components/otelcol/receiver/vcenter/metrics.inc"
    );
#undef METRIC
#undef LAST_METRIC
  }
  bool operator==(const MetricSwitches&) const = default;
};

struct ResourceSwitches {
  SwitchArguments datacenter_name;
  SwitchArguments cluster_name;
  SwitchArguments datastore_name;
  SwitchArguments host_name;
  SwitchArguments resource_pool_inventory_path;
  SwitchArguments resource_pool_name;
  SwitchArguments virtual_app_inventory_path;
  SwitchArguments virtual_app_name;
  SwitchArguments vm_id;
  SwitchArguments vm_name;
  SwitchArguments vm_template_id;
  SwitchArguments vm_template_name;

  static constexpr auto schema() {
    using T = ResourceSwitches;
    return fields(
        block<&T::datacenter_name>("vcenter.datacenter.name", "Name of the datacenter."),
        block<&T::cluster_name>("vcenter.cluster.name", "Name of the cluster."),
        block<&T::datastore_name>("vcenter.datastore.name", "Name of the datastore."),
        block<&T::host_name>("vcenter.host.name", "Name of the host."),
        block<&T::resource_pool_inventory_path>("vcenter.resource_pool.inventory_path",
                                                "Inventory path of the resource pool."),
        block<&T::resource_pool_name>("vcenter.resource_pool.name", "Name of the resource pool."),
        block<&T::virtual_app_inventory_path>("vcenter.virtual_app.inventory_path",
                                              "Inventory path of the vApp."),
        block<&T::virtual_app_name>("vcenter.virtual_app.name", "Name of the vApp."),
        block<&T::vm_id>("vcenter.vm.id", "Id of the virtual machine."),
        block<&T::vm_name>("vcenter.vm.name", "Name of the virtual machine."),
        block<&T::vm_template_id>("vcenter.vm_template.id", "Id of the template."),
        block<&T::vm_template_name>("vcenter.vm_template.name", "Name of the template."));
  }
  bool operator==(const ResourceSwitches&) const = default;
};

struct Arguments {
  std::string endpoint;
  std::string username;
  Secret password;
  MetricSwitches metrics;
  ResourceSwitches resource_attributes;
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
