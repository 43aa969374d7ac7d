#include "components/otelcol/receiver/k8s_cluster/services.h"

#include <algorithm>

#include "components/otelcol/receiver/k8s_cluster/cluster_state.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

// The key is the type of the addresses, the condition and the zone.
using EndpointCounts = std::map<std::array<std::string, 3>, int64_t>;

// A slice has no metrics of its own; its service reports them.
struct ObservedSlice final : ObservedObject {
  static constexpr bool is_entity = false;

  std::string service;
  EndpointCounts counts;
  bool operator==(const ObservedSlice&) const = default;

  void add_metrics(const Collection&, SwitchedMetricsBuilder&) const override {}
};

ObservedSlice read_slice(JsonNode object) {
  ObservedSlice slice;
  slice.service = object["metadata"]["labels"]["kubernetes.io/service-name"].text();
  const std::string address_type = read_name(object["addressType"]);
  for (const JsonNode endpoint : object["endpoints"].elements()) {
    const JsonNode conditions = endpoint["conditions"];
    const std::string zone(endpoint["zone"].text());
    // Conditions that aren't set get the defaults that the Kubernetes API defines.
    const bool is_ready = !conditions["ready"] || conditions["ready"].boolean();
    const bool is_serving = conditions["serving"] ? conditions["serving"].boolean() : is_ready;
    const bool is_terminating = conditions["terminating"].boolean();
    slice.counts[{address_type, "ready", zone}] += is_ready ? 1 : 0;
    slice.counts[{address_type, "serving", zone}] += is_serving ? 1 : 0;
    slice.counts[{address_type, "terminating", zone}] += is_terminating ? 1 : 0;
  }
  return slice;
}

struct ObservedService final : ObservedObject {
  std::string type;
  std::string traffic_distribution;
  bool publishes_unready = false;
  size_t ingress_points = 0;
  Texts selector;
  bool operator==(const ObservedService&) const = default;

  void add_metrics(const Collection& collection, SwitchedMetricsBuilder& builder) const override {
    builder.add_to_resource("k8s.service.type", type);
    builder.add_to_resource("k8s.service.publish_not_ready_addresses",
                            otlp::AnyValue::boolean(publishes_unready));
    if (!traffic_distribution.empty())
      builder.add_to_resource("k8s.service.traffic_distribution", traffic_distribution);
    if (type == "LoadBalancer")
      builder.add("k8s.service.load_balancer.ingress.count", ingress_points);
    EndpointCounts total;
    for (auto [slice, end] = collection.slices.equal_range(key()); slice != end; ++slice) {
      for (const auto& [which, count] : static_cast<const ObservedSlice&>(*slice->second).counts)
        total[which] += count;
    }
    for (const auto& [which, count] : total) {
      const auto& [address_type, condition, zone] = which;
      builder.add("k8s.service.endpoint.count", count,
                  {{"k8s.service.endpoint.address_type", address_type},
                   {"k8s.service.endpoint.condition", condition},
                   {"k8s.service.endpoint.zone", zone}});
    }
  }

  std::vector<Entity> entities(const Kind& kind, const ClusterState& cluster) const override {
    std::vector<Entity> all = ObservedObject::entities(kind, cluster);
    all.front().add("k8s.service.selector.", selector);
    return all;
  }
};

ObservedService read_service(JsonNode object) {
  const JsonNode spec = object["spec"];
  ObservedService service;
  service.type = spec["type"].text();
  service.traffic_distribution = spec["trafficDistribution"].text();
  service.publishes_unready = spec["publishNotReadyAddresses"].boolean();
  service.ingress_points = object["status"]["loadBalancer"]["ingress"].elements().size();
  service.selector = read_texts(spec["selector"]);
  service.facts = read_annotations(object, "k8s.service.annotation.");
  return service;
}

}  // namespace

std::vector<std::string> services_that_select(const kubernetes::ObjectMeta& pod,
                                              const ClusterState& cluster) {
  std::vector<std::string> names;
  Texts labels = pod.labels;
  std::ranges::sort(labels);
  for (const auto& [key, service] : cluster.in_namespace(services, pod.name_space)) {
    const Texts& selector = static_cast<const ObservedService&>(*service).selector;
    const auto has_label = [&](const auto& label) {
      return std::ranges::binary_search(labels, label);
    };
    if (!selector.empty() && std::ranges::all_of(selector, has_label))
      names.push_back(service->meta.name);
  }
  return names;
}

Collection::Slices slices_by_service(const ClusterState& cluster) {
  Collection::Slices slices;
  for (const auto& [key, slice] : cluster.objects(endpoint_slices)) {
    const std::string& service = static_cast<const ObservedSlice&>(*slice).service;
    slices.emplace(kubernetes::object_key(slice->meta.name_space, service), slice);
  }
  return slices;
}

constexpr Kind services = make_kind<ObservedService, read_service>(
    {"Service", "k8s.service", "k8s.service.", "/api/v1", "services"});
constexpr Kind endpoint_slices = make_kind<ObservedSlice, read_slice>(
    {"EndpointSlice", "", "k8s.service.endpoint.", "/apis/discovery.k8s.io/v1", "endpointslices"});

}  // namespace alloy::otelcol::k8s_cluster
