// otelcol.extension.own_metrics serves the program's metrics on a port of its own.
#include "base/contains.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"
#include "components/otelcol/extension/own_metrics/collector_metrics.h"
#include "components/otelcol/shared/serving/page_server.h"
#include "components/otelcol/shared/unit_words.h"
#include "services/http/metrics_endpoint.h"

namespace alloy::otelcol::extension_own_metrics {
namespace {

struct ResourceLabels {
  std::vector<std::string> included;
  std::vector<std::string> excluded;

  static constexpr auto schema() {
    using T = ResourceLabels;
    return fields(optional<&T::included>("included", "Names of the attributes; empty means all."),
                  optional<&T::excluded>("excluded", "Names of attributes to leave out."));
  }
  bool has(const std::string& key) const {
    return (included.empty() || contains(included, key)) && !contains(excluded, key);
  }
  bool operator==(const ResourceLabels&) const = default;
};

struct CollectorNames {
  CollectorIdentity identity;
  std::optional<ResourceLabels> resource_labels;
  bool exclusive = false;
  bool without_type_suffix = true;
  bool without_units = true;

  static constexpr auto schema() {
    using T = CollectorNames;
    return fields(
        inlined<&T::identity>(),
        optional<&T::exclusive>("exclusive",
                                "Whether to leave out this program's other names and labels."),
        optional<&T::without_type_suffix>("without_type_suffix",
                                          "Whether the names of counters lack `_total`."),
        optional<&T::without_units>("without_units", "Whether names lack their unit."),
        block<&T::resource_labels>("resource_labels",
                                   "Adds attributes of the resource to the Collector's series."));
  }
  bool operator==(const CollectorNames&) const = default;
};

struct Arguments {
  PageServerArguments server{.endpoint = "localhost:8888"};
  std::optional<CollectorNames> collector_names;

  static constexpr auto schema() {
    return fields(inlined<&Arguments::server>(),
                  block<&Arguments::collector_names>(
                      "collector_names",
                      "Serves the metrics under the names of an OpenTelemetry Collector."));
  }
  bool operator==(const Arguments&) const = default;
};

// A Collector that scrapes itself takes `job` and `instance` from the names with dots.
std::string label_name(const std::string& key, const AcceptedMetricsFormat& accepted) {
  std::string plain = exporter_prometheus_endpoint::Naming().label_name(key);
  const bool needs_escapes = key.find_first_of("\"\\\n") != std::string::npos;
  if (key == plain || needs_escapes || !accepted.content_type.ends_with("allow-utf-8"))
    return plain;
  return accepted.format == MetricsFormat::protobuf ? key : '"' + key + '"';
}

class CollectorPage final : public SelfMetrics {
 public:
  CollectorPage(const Services& services, const CollectorNames& names,
                const AcceptedMetricsFormat& accepted)
      : services_(services), names_(names) {
    for (const auto& [key, value] : names.identity.attributes(services.get<Identity>())) {
      const std::string name = label_name(key, accepted);
      if (name.empty()) continue;
      resource_[name] = value;
      if (names.resource_labels && names.resource_labels->has(key)) constant_[name] = value;
    }
  }

  MetricFamilies collect() const override {
    MetricFamilies all = services_.get<SelfMetrics>().collect();
    const RenamedFamilies renamed =
        add_collector_families(all, names_.identity, real_clock().wall());
    MetricFamilies page = {{"target_info", target_info()}};
    for (const auto& [name, family] : all) {
      const std::string_view theirs = collector_name_of(family);
      if (theirs.empty()) continue;
      add_renamed(family, std::string(theirs), page);
      // Earlier releases served the name with its unit suffix, so both spellings are served.
      if (names_.without_units && without_unit(theirs) != theirs)
        add_renamed(family, std::string(without_unit(theirs)), page);
    }
    for (const auto& [name, family] : renamed) add_renamed(family, name, page);
    if (!names_.exclusive) page.merge(all);
    return page;
  }

 private:
  void add_renamed(MetricFamily family, std::string name, MetricFamilies& page) const {
    const std::string_view unit = word_of_unit(collector_unit_of(collector_name_of(family)));
    name = exporter_prometheus_endpoint::Naming().label_name(name);
    if (!names_.without_units && !name.ends_with(unit)) name.append("_").append(unit);
    if (!names_.without_type_suffix && family.type == MetricType::counter) name += "_total";
    for (MetricSample& sample : family.samples) sample.name.replace(0, family.name.size(), name);
    family.name = name;
    if (names_.exclusive) join_components(family, names_.identity);
    for (MetricSample& sample : family.samples) {
      for (const auto& label : constant_)
        if (std::ranges::count(sample.labels, label.first, &MetricLabel::first) == 0)
          sample.labels.emplace_back(label);
      std::ranges::sort(sample.labels);
    }
    page.emplace(std::move(name), std::move(family));
  }

  MetricFamily target_info() const {
    return {"target_info",
            "Target metadata",
            MetricType::gauge,
            {{"target_info", MetricLabels(resource_.begin(), resource_.end()), 1}}};
  }

  const Services& services_;
  const CollectorNames& names_;
  std::map<std::string, std::string> resource_;  // These are the labels of target_info.
  std::map<std::string, std::string> constant_;
};

Task<net::ServerResponse> answer(const Services* services, Arguments arguments,
                                 net::ServerRequest request) {
  const auto* const metrics = services->find<SelfMetrics>();
  if (metrics == nullptr || request.path != "/metrics") co_return page_not_found();
  auto* const memory = services->find<MemoryBudget>();
  if (const auto& names = arguments.collector_names) {
    const auto accepted =
        accepted_metrics_format(request.headers.get("Accept"), OpenMetrics::not_offered);
    co_return metrics_response(CollectorPage(*services, *names, accepted), request.headers, memory);
  }
  co_return metrics_response(*metrics, request.headers, memory);
}

}  // namespace
}  // namespace alloy::otelcol::extension_own_metrics

namespace alloy {

extern constexpr ComponentType otelcol_extension_own_metrics = {
    .name = "otelcol.extension.own_metrics",
    .doc = "Serves the program's own metrics on a port of its own.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::extension_own_metrics::Arguments>,
    .create = create<otelcol::PageComponent<otelcol::extension_own_metrics::Arguments,
                                            otelcol::extension_own_metrics::answer>>,
};

}  // namespace alloy
