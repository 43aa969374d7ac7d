#include "components/otelcol/receiver/kubeletstats/summary.h"

#include <algorithm>

#include "base/contains.h"
#include "base/time/time_text.h"
#include "components/otelcol/receiver/kubeletstats/catalog.h"
#include "signals/otlp/request_budget.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_kubeletstats {
namespace {

constexpr double billion = 1e9;

template <class Map>
const Map::mapped_type* find_details(const Map& map, std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

// What the kubelet doesn't know is left out.
class SummaryReader {
 public:
  SummaryReader(const Selection& selection, const NodeDetails& details,
                const SwitchedMetricsBuilder::Origin& origin, size_t summary_bytes)
      : selection_(selection),
        details_(details),
        origin_(origin),
        builder_(catalog, selection.switches, origin),
        budget_(summary_bytes) {}

  void add_node(JsonNode node) {
    if (!wants(Group::node)) return;
    const std::string_view name = node["nodeName"].text();
    begin(node, {{"k8s.node.name", name}});
    add_usage("k8s.node.", node, node["fs"]);
    add_whole("k8s.node.filesystem.inode.count", node["fs"]["inodes"]);
    add_whole("k8s.node.filesystem.inode.free", node["fs"]["inodesFree"]);
    add_network("k8s.node.", node["network"], selection_.all_interfaces.node);
    for (const JsonNode system : node["systemContainers"].elements()) {
      if (!budget_.add_repeated(name.size())) return;
      begin(system,
            {{"k8s.node.name", name}, {"k8s.node.system_container.name", system["name"].text()}});
      const std::string prefix = "k8s.node.system_container.";
      add_cpu(prefix, system["cpu"]);
      add_whole(prefix + "memory.usage", system["memory"]["usageBytes"]);
      add_whole(prefix + "memory.working_set", system["memory"]["workingSetBytes"]);
    }
  }

  void add_pod(JsonNode stats) {
    const JsonNode reference = stats["podRef"];
    const PodDetails* known = find_details(details_.pods, reference["uid"].text());
    const Pod pod = {reference["uid"].text(), reference["name"].text(),
                     reference["namespace"].text(), known != nullptr ? *known : unknown_pod_};
    if (wants(Group::pod)) {
      begin_in(pod, stats);
      add_usage("k8s.pod.", stats, stats["ephemeral-storage"]);
      add_shares("k8s.pod.", stats, pod.details.allowance);
      add_network("k8s.pod.", stats["network"], selection_.all_interfaces.pod);
    }
    for (const JsonNode container : stats["containers"].elements())
      if (wants(Group::container) && charge(pod)) add_container(pod, container);
    for (const JsonNode volume : stats["volume"].elements())
      if (wants(Group::volume) && charge(pod)) add_volume(pod, volume);
  }

  Result<Summary> finish() {
    TRY(budget_.check());
    return Summary{.metrics = builder_.build(), .unlabelled = std::move(unlabelled_)};
  }

 private:
  // The document owns the texts.
  struct Pod {
    std::string_view uid;
    std::string_view name;
    std::string_view name_space;
    const PodDetails& details;
  };

  bool wants(Group group) const { return contains(selection_.groups, group); }
  // Charges the budget for a pod's names, which are repeated for each of its parts.
  bool charge(const Pod& pod) {
    return budget_.add_items(1) &&
           budget_.add_repeated(pod.uid.size() + pod.name.size() + pod.name_space.size());
  }

  void begin(JsonNode stats, SwitchedMetricsBuilder::Attributes attributes) {
    builder_.begin_resource(attributes);
    builder_.set_start(parse_rfc3339(stats["startTime"].text()).value_or(origin_.start));
  }
  void begin_in(const Pod& pod, JsonNode stats) {
    begin(stats, {{"k8s.pod.uid", pod.uid},
                  {"k8s.pod.name", pod.name},
                  {"k8s.namespace.name", pod.name_space}});
  }

  void add_container(const Pod& pod, JsonNode stats) {
    const std::string_view name = stats["name"].text();
    const ContainerDetails* details = find_details(pod.details.containers, name);
    const bool wants_id = contains(selection_.extra_labels, ExtraLabel::container_id);
    if (wants_id && (details == nullptr || details->id.empty()))
      return unlabelled_.push_back(fmt::format("{}/{}", pod.name, name));
    if (wants_id && !budget_.add_repeated(details->id.size())) return;
    begin_in(pod, stats);
    builder_.add_to_resource("k8s.container.name", name);
    if (wants_id) builder_.add_to_resource("container.id", details->id);
    add_usage("container.", stats, stats["rootfs"]);
    add_shares("k8s.container.", stats, details != nullptr ? details->allowance : Allowance());
    for (const std::string_view part : {"rootfs", "logs"})
      add_whole("k8s.container.ephemeral_storage.usage", stats[part]["usedBytes"],
                {{"fs.type", part}});
  }

  void add_volume(const Pod& pod, JsonNode stats) {
    const std::string_view name = stats["name"].text();
    const VolumeDetails* details = find_details(pod.details.volumes, name);
    const bool wants_type = contains(selection_.extra_labels, ExtraLabel::volume_type);
    if (wants_type && details == nullptr)
      return unlabelled_.push_back(fmt::format("{}/{}", pod.name, name));
    begin_in(pod, stats);
    builder_.add_to_resource("k8s.volume.name", name);
    if (wants_type)
      for (const auto& [key, value] : details->attributes)
        if (budget_.add_repeated(value.size())) builder_.add_to_resource(key, value);
    add_whole("k8s.volume.available", stats["availableBytes"]);
    add_whole("k8s.volume.capacity", stats["capacityBytes"]);
    add_whole("k8s.volume.inodes", stats["inodes"]);
    add_whole("k8s.volume.inodes.free", stats["inodesFree"]);
    add_whole("k8s.volume.inodes.used", stats["inodesUsed"]);
    add_whole("k8s.pod.volume.usage", stats["usedBytes"]);
  }

  void add_cpu(const std::string& prefix, JsonNode cpu) {
    if (const JsonNode time = cpu["usageCoreNanoSeconds"])
      builder_.add(prefix + "cpu.time", time.number() / billion);
    if (const JsonNode cores = cpu["usageNanoCores"])
      builder_.add(prefix + "cpu.usage", cores.number() / billion);
  }

  void add_usage(const std::string& prefix, JsonNode stats, JsonNode filesystem) {
    if (const auto start = parse_rfc3339(stats["startTime"].text()); start > WallTime()) {
      const auto age = std::chrono::floor<std::chrono::seconds>(origin_.now - *start);
      builder_.add(prefix + "uptime", std::max<int64_t>(age.count(), 0));
    }
    add_cpu(prefix, stats["cpu"]);
    const JsonNode memory = stats["memory"];
    add_whole(prefix + "memory.available", memory["availableBytes"]);
    add_whole(prefix + "memory.usage", memory["usageBytes"]);
    add_whole(prefix + "memory.rss", memory["rssBytes"]);
    add_whole(prefix + "memory.working_set", memory["workingSetBytes"]);
    add_whole(prefix + "memory.page_faults", memory["pageFaults"]);
    add_whole(prefix + "memory.major_page_faults", memory["majorPageFaults"]);
    add_whole(prefix + "filesystem.available", filesystem["availableBytes"]);
    add_whole(prefix + "filesystem.capacity", filesystem["capacityBytes"]);
    add_whole(prefix + "filesystem.usage", filesystem["usedBytes"]);
  }

  void add_shares(const std::string& prefix, JsonNode stats, const Allowance& allowance) {
    const auto add = [&](const std::string& name, double used, double Amounts::* amount) {
      for (const auto& [suffix, whole] : {std::pair{".node.utilization", details_.capacity},
                                          std::pair{"_limit_utilization", allowance.limits},
                                          std::pair{"_request_utilization", allowance.requests}})
        if (whole.*amount > 0) builder_.add(name + suffix, used / whole.*amount);
    };
    if (const JsonNode cores = stats["cpu"]["usageNanoCores"])
      add(prefix + "cpu", cores.number() / billion, &Amounts::cores);
    if (const JsonNode bytes = stats["memory"]["usageBytes"])
      add(prefix + "memory", bytes.number(), &Amounts::bytes);
  }

  // The members of `network` itself describe the default interface.
  void add_network(const std::string& prefix, JsonNode network, bool wants_all) {
    for (const JsonNode each :
         wants_all ? network["interfaces"].elements() : std::vector{network}) {
      const auto add = [&](const char* metric, JsonNode number, std::string_view direction) {
        add_whole(prefix + metric, number,
                  {{"interface", each["name"].text()}, {"direction", direction}});
      };
      add("network.io", each["rxBytes"], "receive");
      add("network.io", each["txBytes"], "transmit");
      add("network.errors", each["rxErrors"], "receive");
      add("network.errors", each["txErrors"], "transmit");
    }
  }

  // The kubelet's numbers are unsigned, and the largest one stands for "no limit".
  void add_whole(std::string_view metric, JsonNode number,
                 SwitchedMetricsBuilder::Attributes attributes = {}) {
    if (!number) return;
    builder_.add(metric, static_cast<int64_t>(std::clamp(number.number(), 0.0, 9e18)), attributes);
  }

  const Selection& selection_;
  const NodeDetails& details_;
  const PodDetails unknown_pod_;
  const SwitchedMetricsBuilder::Origin origin_;
  SwitchedMetricsBuilder builder_;
  otlp::RequestBudget budget_;
  std::vector<std::string> unlabelled_;
};

}  // namespace

bool Selection::wants_any(std::string_view end) const {
  return std::ranges::any_of(switches.metrics, [&](const auto& entry) {
    return entry.second.enabled && entry.first.ends_with(end);
  });
}

bool Selection::needs_pods() const {
  return !extra_labels.empty() || wants_any("_limit_utilization") ||
         wants_any("_request_utilization");
}

Result<Summary> read_summary(std::string_view json, const Selection& selection,
                             const NodeDetails& details,
                             const SwitchedMetricsBuilder::Origin& origin) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode node = document.root()["node"];
  if (!node) return fail("the kubelet's answer is no summary: it has no node");
  SummaryReader reader(selection, details, origin, json.size());
  reader.add_node(node);
  for (const JsonNode pod : document.root()["pods"].elements()) reader.add_pod(pod);
  TRY(document.check());
  return reader.finish();
}

}  // namespace alloy::otelcol::receiver_kubeletstats
