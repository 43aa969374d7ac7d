#include "components/otelcol/receiver/k8s_cluster/services.h"

#include <algorithm>

#include "components/otelcol/receiver/k8s_cluster/cluster_state.h"
#include "components/otelcol/receiver/k8s_cluster/kinds.h"

namespace alloy::otelcol::k8s_cluster {
namespace {

// The key is the condition, which is a string literal, and the zone.
using EndpointCounts = std::map<std::pair<std::string_view, std::string>, int64_t>;

// A slice has no metrics of its own; its service reports them.
struct ObservedSlice final : ObservedObject {
  static constexpr bool is_entity = false;

  std::string service;
  std::string address_type;
  EndpointCounts counts;
  bool operator==(const ObservedSlice&) const = default;

  void add_metrics(const Collection&, SwitchedMetricsBuilder&) const override {}
};

ObservedSlice read_slice(JsonNode object) {
  ObservedSlice slice;
  slice.service = object["metadata"]["labels"]["kubernetes.io/service-name"].text();
  slice.address_type = read_name(object["addressType"]);
  for (const JsonNode endpoint : object["endpoints"].elements()) {
    const JsonNode conditions = endpoint["conditions"];
    const std::string zone(endpoint["zone"].text());
    // Conditions that aren't set get the defaults that the Kubernetes API defines.
    const bool is_ready = !conditions["ready"] || conditions["ready"].boolean();
    const bool is_serving = conditions["serving"] ? conditions["serving"].boolean() : is_ready;
    const bool is_terminating = conditions["terminating"].boolean();
    slice.counts[{"ready", zone}] += is_ready ? 1 : 0;
    slice.counts[{"serving", zone}] += is_serving ? 1 : 0;
    slice.counts[{"terminating", zone}] += is_terminating ? 1 : 0;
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
    std::map<std::string_view, EndpointCounts> totals;
    for (auto [each, end] = collection.slices.equal_range(key()); each != end; ++each) {
      const auto& slice = static_cast<const ObservedSlice&>(*each->second);
      for (const auto& [which, count] : slice.counts) totals[slice.address_type][which] += count;
    }
    for (const auto& [address_type, counts] : totals) {
      for (const auto& [which, count] : counts) {
        builder.add("k8s.service.endpoint.count", count,
                    {{"k8s.service.endpoint.address_type", address_type},
                     {"k8s.service.endpoint.condition", which.first},
                     {"k8s.service.endpoint.zone", which.second}});
      }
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

const Texts& selector_of(const ObservedObject& service) {
  return static_cast<const ObservedService&>(service).selector;
}

}  // namespace

void ServiceIndex::replace(const ObservedPointer& before, const ObservedPointer& after) {
  if (before != nullptr) {
    for (const auto& label : selector_of(*before)) {
      const auto found = by_label_.find({before->meta.name_space, label});
      if (found == by_label_.end()) continue;
      found->second.erase(before);
      if (found->second.empty()) by_label_.erase(found);
    }
  }
  if (after == nullptr || selector_of(*after).empty()) return;
  const std::string& name_space = after->meta.name_space;
  const auto rarest = std::ranges::min_element(selector_of(*after), {}, [&](const auto& label) {
    const auto found = by_label_.find({name_space, label});
    return found == by_label_.end() ? 0 : found->second.size();
  });
  by_label_[{name_space, *rarest}].insert(after);
}

std::vector<std::string> ServiceIndex::names_selecting(const kubernetes::ObjectMeta& pod) const {
  std::vector<std::string> names;
  Texts labels = pod.labels;
  std::ranges::sort(labels);
  const auto has_label = [&](const auto& label) {
    return std::ranges::binary_search(labels, label);
  };
  for (const auto& label : labels) {
    const auto found = by_label_.find({pod.name_space, label});
    if (found == by_label_.end()) continue;
    for (const ObservedPointer& service : found->second)
      if (std::ranges::all_of(selector_of(*service), has_label))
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
