// Whatever an API server says about an object of any kind, it becomes valid metrics and events.
#include <cstddef>
#include <cstdint>

#include "components/otelcol/receiver/k8s_cluster/cluster_catalog.h"
#include "components/otelcol/receiver/k8s_cluster/entity_events.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"
#include "components/otelcol/receiver/k8s_cluster/services.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace otelcol::k8s_cluster;
  const auto document = JsonDocument::parse({reinterpret_cast<const char*>(data), size});
  if (!document) return 0;
  std::array<kubernetes::ObjectTable, all_kinds.size()> tables;
  ClusterState cluster;
  for (size_t i = 0; i < all_kinds.size(); ++i) {
    const auto object = all_kinds[i]->for_entities.decode(document->root());
    tables[i][object->key()] = object;
    cluster.add_kind(*all_kinds[i], tables[i]);
  }

  const std::vector<std::string> types = {"Ready", "cpu", "memory"};
  const ClusterCatalog catalog(types, types);
  otelcol::Switches switches;
  for (const otelcol::MetricKind& metric : fixed_catalog.metrics)
    switches.metrics[std::string(metric.name)].enabled = true;
  otelcol::SwitchedMetricsBuilder builder(catalog.all(), switches, {});
  const Collection collection{catalog, slices_by_service(cluster)};
  for (const auto& [kind, object] : cluster.snapshot()) object->report(*kind, collection, builder);
  ASSERT(otlp::check_and_count(otlp::Signal::metrics, builder.build().encoded).has_value());

  EntityEvents events(cluster, 1s);
  events.repeat_all();
  const otlp::Part logs = events.take(all_kinds.size(), WallTime());
  ASSERT(otlp::check_and_count(otlp::Signal::logs, logs.encoded).has_value());
  return 0;
}
