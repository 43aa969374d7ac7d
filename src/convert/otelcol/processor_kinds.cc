// Converts the processors and connectors of an OpenTelemetry Collector.
#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/older_filter.h"
#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {
namespace {

// The severity of a log by its number in OpenTelemetry's data model: "WARN", "INFO3".
std::string severity_name(std::string_view number) {
  constexpr std::array<std::string_view, 6> names = {"TRACE", "DEBUG", "INFO",
                                                     "WARN",  "ERROR", "FATAL"};
  constexpr size_t steps = 4;
  size_t value = 0;
  std::from_chars(number.data(), number.data() + number.size(), value);
  if (value == 0 || value > names.size() * steps) return std::string(number);
  const size_t step = (value - 1) % steps;
  const std::string_view name = names[(value - 1) / steps];
  return step == 0 ? std::string(name) : fmt::format("{}{}", name, step + 1);
}

void reshape_matcher(Settings matcher) {
  matcher.rename("attributes", "attribute");
  matcher.rename("resources", "resource");
  matcher.rename("libraries", "library");
  matcher.rename("log_severity_number", "log_severity");
  matcher.if_given("log_severity", [](Settings severity) {
    if (YamlNode* lowest = severity.find("min")) lowest->text = severity_name(lowest->text);
    severity.set_default("match_undefined", "false");
  });
  matcher.if_given("regexp", [](Settings regexp) {
    regexp.rename("cacheenabled", "cache_enabled");
    regexp.rename("cachemaxnumentries", "cache_max_num_entries");
  });
}

void reshape_matching(Settings settings) {
  settings.rename("actions", "action");
  // Helm charts switch a section off with null.
  for (const std::string_view name : {"include", "exclude"})
    if (const YamlNode* given = settings.find(name); given != nullptr && given->is_null())
      settings.use_up(name);
  settings.if_given("include", reshape_matcher);
  settings.if_given("exclude", reshape_matcher);
}

void reshape_batch(Settings settings) {
  settings.set_default("send_batch_size", "8192");
  settings.set_default("send_batch_max_size", "0");
}

void reshape_limiter(Settings settings) {
  settings.rename_mebibytes("limit_mib", "limit");
  settings.rename_mebibytes("spike_limit_mib", "spike_limit");
}

// If both a size and a percentage are set, as after merging files, the Collector uses the size.
void prefer_limit_in_bytes(Settings settings) {
  const std::string_view limit = settings.node().text_of("limit");
  if (limit.empty() || limit == "0MiB") return;
  settings.use_up("limit_percentage");
  settings.use_up("spike_limit_percentage");
}

// The Collector also accepts a flat list of conditions without a context.
void reshape_filter(Settings settings) {
  for (const std::string_view name : {"trace_conditions", "metric_conditions", "log_conditions"}) {
    YamlNode* conditions = settings.find(name);
    const bool is_flat = conditions != nullptr && conditions->is_list() &&
                         !conditions->items.empty() && conditions->items.front().is_scalar();
    if (!is_flat) continue;
    YamlNode group;
    Settings(group).set("conditions", std::move(*conditions));
    YamlNode groups;
    groups.kind = YamlNode::Kind::list;
    groups.items.push_back(std::move(group));
    settings.set(name, std::move(groups));
  }
}

// Puts statements that are listed without a context into a block of their own.
void reshape_transform(Settings settings) {
  for (const std::string signal : {"trace", "metric", "log"}) {
    const std::string name = signal + "_statements";
    YamlNode* statements = settings.find(name);
    const bool is_flat = statements != nullptr && statements->is_list() &&
                         !statements->items.empty() && statements->items.front().is_scalar();
    if (!is_flat) continue;
    YamlNode moved = std::move(*statements);
    settings.remove(name);
    settings.at("statements").set(signal, std::move(moved));
  }
}

void reshape_normalizer(Settings settings) { settings.rename("sources", "source"); }

void reshape_interval(Settings settings) { settings.rename("pass_through", "passthrough"); }

void reshape_sampling(Settings settings) { settings.rename("policies", "policy"); }

void reshape_kubernetes(Settings settings) {
  settings.set_default("auth_type", "serviceAccount");
  Settings extracted = settings.at("extract");
  if (!extracted.has("metadata")) {
    YamlNode usual;
    usual.kind = YamlNode::Kind::list;
    for (const char* name : {"container.image.name", "container.image.tag", "k8s.deployment.name",
                             "k8s.namespace.name", "k8s.node.name", "k8s.pod.name",
                             "k8s.pod.start_time", "k8s.pod.uid"})
      usual.items.push_back(text_node(name));
    extracted.set("metadata", std::move(usual));
  }
  settings.if_given("extract", [](Settings extract) {
    extract.rename("annotations", "annotation");
    extract.rename("labels", "label");
  });
  settings.if_given("filter", [](Settings filter) {
    filter.rename("fields", "field");
    filter.rename("labels", "label");
    if (const std::string_view name = filter.node().text_of("node_from_env_var"); !name.empty())
      filter.set("node", text_node(marked_variable(name)));
    filter.use_up("node_from_env_var");
  });
  settings.each("pod_association",
                [](Settings association) { association.rename("sources", "source"); });
  settings.if_given("exclude", [](Settings exclude) { exclude.rename("pods", "pod"); });
}

void reshape_redaction(Settings settings) {
  accept_any_case(settings, "hash_function", {"md5", "sha1", "sha3", "hmac-sha256", "hmac-sha512"});
}

void reshape_detection(Settings settings) {
  constexpr Rename detectors[] = {{"k8snode", "kubernetes_node"},
                                  {"k8s_api", "kubernetes_node"},
                                  {"elastic_beanstalk", "elasticbeanstalk"}};
  for (const auto& [theirs, ours] : detectors) {
    settings.rename(theirs, ours);
    YamlNode* list = settings.find("detectors");
    if (list == nullptr) continue;
    for (YamlNode& item : list->items)
      if (item.text == theirs) item.text = ours;
  }
  // The Collector's default differs from ours.
  for (const std::string_view name : {"kubernetes_node", "kubeadm"}) {
    const YamlNode* list = settings.find("detectors");
    if (list != nullptr &&
        std::ranges::find(list->items, name, &YamlNode::text) != list->items.end())
      settings.at(name).set_default("auth_type", "serviceAccount");
  }
  // Our blocks use Grafana Alloy's spelling of these attribute names.
  settings.if_given("gcp", [](Settings gcp) {
    gcp.if_given("resource_attributes", [](Settings attributes) {
      for (const std::string_view name : {"name", "region", "zone"})
        attributes.rename(fmt::format("gcp.gce.instance_group_manager.{}", name),
                          fmt::format("gcp.gce.instance.group_manager.{}", name));
    });
  });
  // The Collector only looks at the keys of this map.
  settings.if_given("consul", [](Settings consul) {
    YamlNode* meta = consul.find("meta");
    if (meta == nullptr || !meta->is_map()) return;
    YamlNode keys{.kind = YamlNode::Kind::list};
    for (const YamlMember& member : meta->members) keys.items.push_back(text_node(member.key));
    consul.use_up("meta");
    consul.set("meta", std::move(keys));
  });
}

void infer_contexts(Settings settings) {
  for (const char* name : {"trace_statements", "metric_statements", "log_statements"}) {
    settings.each(name, [](Settings group) {
      // Our component can't be given the context "exemplar"; it can only infer it.
      const std::string_view context = group.node().text_of("context");
      if (!context.empty() && context != "exemplar") return;
      group.use_up("context");
      group.set_default("infer_context", "true");
    });
  }
}

void forget_stale_series(Settings settings) { settings.set_default("max_staleness", "1h"); }

// Our sampler always decides on whole traces, so that strategy needs no setting.
void accept_usual_strategy(Settings settings) {
  if (settings.node().text_of("sampling_strategy") == "trace-complete")
    settings.use_up("sampling_strategy");
}

constexpr Kind resource_by_statements = {.section = Section::processor,
                                         .type = "resource",
                                         .component = "otelcol.processor.transform",
                                         .signals = "mlt",
                                         .is_substitute = true,
                                         .build = build_resource_statements};

constexpr Kind processors[] = {
    {.section = Section::processor,
     .type = "resourcedetection",
     .component = "otelcol.processor.resourcedetection",
     .signals = "mlt",
     .reshape = reshape_detection,
     .is_substitute = true},
    {.section = Section::processor,
     .type = "resource",
     .component = "otelcol.processor.attributes",
     .signals = "mlt",
     .is_substitute = true,
     .build = build_resource_processor,
     .portable = &resource_by_statements},
    {.section = Section::processor,
     .type = "genainormalizer",
     .component = "otelcol.processor.gen_ai_normalizer",
     .signals = "t",
     .reshape = reshape_normalizer,
     .is_our_own = true},
    {Section::processor, "attributes", "otelcol.processor.attributes", "mlt", reshape_matching},
    {Section::processor, "batch", "otelcol.processor.batch", "mlt", reshape_batch},
    {.section = Section::processor,
     .type = "cumulativetodelta",
     .component = "otelcol.processor.cumulativetodelta",
     .signals = "m",
     .reshape_further = forget_stale_series},
    {Section::processor, "deltatocumulative", "otelcol.processor.deltatocumulative", "m"},
    {.section = Section::processor,
     .type = "filter",
     .component = "otelcol.processor.filter",
     .signals = "mlt",
     .reshape = reshape_filter,
     .reshape_further = reshape_older_filter},
    {Section::processor, "groupbyattrs", "otelcol.processor.groupbyattrs", "mlt"},
    {Section::processor, "interval", "otelcol.processor.interval", "m", reshape_interval},
    {Section::processor, "k8sattributes", "otelcol.processor.k8sattributes", "mlt",
     reshape_kubernetes},
    {.section = Section::processor,
     .type = "memorylimiter",
     .component = "otelcol.processor.memory_limiter",
     .signals = "mlt",
     .reshape = reshape_limiter,
     .reshape_further = prefer_limit_in_bytes},
    {Section::processor, "metricstarttime", "otelcol.processor.metric_start_time", "m"},
    {Section::processor, "probabilisticsampler", "otelcol.processor.probabilistic_sampler", "lt"},
    {Section::processor, "redaction", "otelcol.processor.redaction", "mlt", reshape_redaction},
    {Section::processor, "span", "otelcol.processor.span", "t", reshape_matching},
    {.section = Section::processor,
     .type = "tailsampling",
     .component = "otelcol.processor.tail_sampling",
     .signals = "t",
     .reshape = reshape_sampling,
     .reshape_further = accept_usual_strategy},
    {Section::processor, "@discovery", "otelcol.processor.discovery", "mlt"},
    {.section = Section::processor,
     .type = "transform",
     .component = "otelcol.processor.transform",
     .signals = "mlt",
     .reshape = reshape_transform,
     .reshape_further = infer_contexts},
};

struct CountDefault {
  std::string_view section;
  std::string_view name;
  std::string_view description;
};
constexpr CountDefault counts[] = {
    {"spans", "trace.span.count", "The number of spans observed."},
    {"spanevents", "trace.span.event.count", "The number of span events observed."},
    {"metrics", "metric.count", "The number of metrics observed."},
    {"datapoints", "metric.datapoint.count", "The number of data points observed."},
    {"logs", "log.record.count", "The number of log records observed."},
};

void reshape_count(Settings settings) {
  for (const CountDefault& usual : counts) {
    if (!settings.has(usual.section))
      settings.at(usual.section)
          .at(usual.name)
          .set_default("description", std::string(usual.description));
    settings.list_by_name(usual.section, "name");
  }
}

void reshape_span_metrics(Settings settings) {
  settings.rename("dimensions", "dimension");
  settings.rename("calls_dimensions", "calls_dimension");
  Settings histogram = settings.at("histogram");
  histogram.rename("dimensions", "dimension");
  if (!histogram.has("exponential") || histogram.find("exponential")->says("enabled", false))
    histogram.at("explicit");
  settings.if_given("exemplars",
                    [](Settings exemplars) { exemplars.set_default("max_per_data_point", "5"); });
  Settings events = settings.at("events");
  events.rename("dimensions", "dimension");
  const YamlNode* dimensions = settings.find("dimension");
  if (!events.has("dimension") && dimensions != nullptr) events.set("dimension", *dimensions);
  constexpr std::string_view prefix = "AGGREGATION_TEMPORALITY_";
  YamlNode* temporality = settings.find("aggregation_temporality");
  if (temporality != nullptr && temporality->text.starts_with(prefix))
    temporality->text.erase(0, prefix.size());
}

constexpr Kind connectors[] = {
    {.section = Section::connector,
     .type = "forward",
     .component = "otelcol.connector.forward",
     .signals = "mlt",
     .is_our_own = true},
    {.section = Section::connector,
     .type = "routing",
     .component = "otelcol.connector.routing",
     .signals = "mlt",
     .build = build_routing_connector,
     .is_our_own = true},
    {.section = Section::connector,
     .type = "failover",
     .component = "otelcol.connector.failover",
     .signals = "mlt",
     .build = build_failover_connector,
     .is_our_own = true},
    {Section::connector, "count", "otelcol.connector.count", "m", reshape_count},
    {.section = Section::connector,
     .type = "servicegraph",
     .component = "otelcol.connector.servicegraph",
     .signals = "m",
     .takes = "t"},
    {Section::connector, "signaltometrics", "otelcol.connector.signaltometrics", "m"},
    {.section = Section::connector,
     .type = "spanmetrics",
     .component = "otelcol.connector.spanmetrics",
     .signals = "m",
     .reshape = reshape_span_metrics,
     .takes = "t"},
};

}  // namespace

const std::span<const Kind> processor_kinds = processors;
const std::span<const Kind> connector_kinds = connectors;

}  // namespace alloy::convert::otelcol
