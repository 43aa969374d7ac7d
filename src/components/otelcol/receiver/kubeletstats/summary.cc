#include "components/otelcol/receiver/kubeletstats/summary.h"

#include <list>
#include <string>

#include "base/contains.h"
#include "components/otelcol/shared/receiving/metric_sheet.h"
#include "components/shared/kubernetes/times.h"
#include "signals/otlp/request_budget.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_kubeletstats {
namespace {

// The metrics of one node, pod, container or volume. What the kubelet doesn't know is left out.
class UsageSheet {
 public:
  UsageSheet(std::string_view prefix, const MetricSheet::Origin& origin, WallTime now)
      : prefix_(prefix), sheet_(origin, now) {}

  MetricSheet& sheet() { return sheet_; }

  void add_usage(JsonNode stats, JsonNode filesystem) {
    if (const JsonNode time = stats["cpu"]["usageCoreNanoSeconds"])
      sheet_.add(kind("cpu.time", "s", MetricKind::Type::counter), time.number() / 1e9);
    if (const JsonNode cores = stats["cpu"]["usageNanoCores"])
      sheet_.add(kind("cpu.usage", "{cpu}"), cores.number() / 1e9);
    const JsonNode memory = stats["memory"];
    add_gauge("memory.available", "By", memory["availableBytes"]);
    add_gauge("memory.usage", "By", memory["usageBytes"]);
    add_gauge("memory.rss", "By", memory["rssBytes"]);
    add_gauge("memory.working_set", "By", memory["workingSetBytes"]);
    add_gauge("memory.page_faults", "1", memory["pageFaults"]);
    add_gauge("memory.major_page_faults", "1", memory["majorPageFaults"]);
    add_gauge("filesystem.available", "By", filesystem["availableBytes"]);
    add_gauge("filesystem.capacity", "By", filesystem["capacityBytes"]);
    add_gauge("filesystem.usage", "By", filesystem["usedBytes"]);
    add_traffic(kind("network.io", "By", MetricKind::Type::counter), stats["network"], "Bytes");
    add_traffic(kind("network.errors", "1", MetricKind::Type::counter), stats["network"], "Errors");
  }

  void add_volume(JsonNode stats) {
    add_gauge("available", "By", stats["availableBytes"]);
    add_gauge("capacity", "By", stats["capacityBytes"]);
    add_gauge("inodes", "1", stats["inodes"]);
    add_gauge("inodes.free", "1", stats["inodesFree"]);
    add_gauge("inodes.used", "1", stats["inodesUsed"]);
  }

 private:
  // The kubelet's numbers are unsigned, and the largest one stands for "no limit".
  static int64_t whole(JsonNode number) {
    return static_cast<int64_t>(std::clamp(number.number(), 0.0, 9e18));
  }

  const MetricKind& kind(std::string_view name, std::string_view unit,
                         MetricKind::Type type = MetricKind::Type::gauge) {
    return kinds_.emplace_back(
        MetricKind{names_.emplace_back(prefix_ + std::string(name)), "", unit, type});
  }

  void add_gauge(std::string_view name, std::string_view unit, JsonNode number) {
    if (number) sheet_.add(kind(name, unit), whole(number));
  }

  void add_traffic(const MetricKind& metric, JsonNode network, const std::string& suffix) {
    for (const auto& [direction, prefix] :
         {std::pair{"receive", "rx"}, std::pair{"transmit", "tx"}}) {
      if (const JsonNode number = network[prefix + suffix])
        sheet_.add(metric, whole(number),
                   {{"interface", network["name"].text()}, {"direction", direction}});
    }
  }

  const std::string prefix_;
  // The sheet refers to their elements.
  std::list<std::string> names_;
  std::list<MetricKind> kinds_;
  MetricSheet sheet_;
};

MetricSheet::Origin origin_of(JsonNode started, std::string_view version, WallTime now) {
  const auto start = kubernetes::parse_time(started["startTime"].text());
  return {.scope =
              "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/"
              "kubeletstatsreceiver",
          .version = version,
          .start = start ? WallTime(std::chrono::nanoseconds(*start)) : now};
}

void begin_pod(JsonNode pod, MetricSheet& sheet) {
  const JsonNode reference = pod["podRef"];
  sheet.begin_resource({{"k8s.pod.uid", reference["uid"].text()},
                        {"k8s.pod.name", reference["name"].text()},
                        {"k8s.namespace.name", reference["namespace"].text()}});
}

}  // namespace

Result<otlp::Part> read_summary(std::string_view json, std::span<const Group> groups,
                                std::string_view version, WallTime now) {
  TRY(const auto document, JsonDocument::parse(json));
  otlp::RequestBudget budget(json.size());
  otlp::Part all;
  const auto add = [&](Group group, UsageSheet& usage) {
    if (!contains(groups, group)) return Result<>();
    const otlp::Part part = usage.sheet().build();
    all.encoded += part.encoded;
    all.items += part.items;
    budget.add_bytes(part.encoded.size());
    return budget.check();
  };
  const JsonNode node = document.root()["node"];
  if (!node) return fail("the kubelet's answer is no summary: it has no node");
  UsageSheet of_node("k8s.node.", origin_of(node, version, now), now);
  of_node.sheet().begin_resource({{"k8s.node.name", node["nodeName"].text()}});
  of_node.add_usage(node, node["fs"]);
  TRY(add(Group::node, of_node));
  for (const JsonNode pod : document.root()["pods"].elements()) {
    UsageSheet of_pod("k8s.pod.", origin_of(pod, version, now), now);
    begin_pod(pod, of_pod.sheet());
    of_pod.add_usage(pod, pod["ephemeral-storage"]);
    TRY(add(Group::pod, of_pod));
    for (const JsonNode container : pod["containers"].elements()) {
      UsageSheet usage("container.", origin_of(container, version, now), now);
      begin_pod(pod, usage.sheet());
      usage.sheet().add_to_resource("k8s.container.name", container["name"].text());
      usage.add_usage(container, container["rootfs"]);
      TRY(add(Group::container, usage));
    }
    for (const JsonNode volume : pod["volume"].elements()) {
      UsageSheet usage("k8s.volume.", origin_of(pod, version, now), now);
      begin_pod(pod, usage.sheet());
      usage.sheet().add_to_resource("k8s.volume.name", volume["name"].text());
      usage.add_volume(volume);
      TRY(add(Group::volume, usage));
    }
  }
  TRY(document.check());
  return all;
}

}  // namespace alloy::otelcol::receiver_kubeletstats
