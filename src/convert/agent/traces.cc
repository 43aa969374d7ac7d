// Converts `traces` of Grafana Agent, an OpenTelemetry Collector with its own names for inputs and
// outputs. Each configuration is first rewritten as a Collector configuration.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "convert/agent/context.h"
#include "convert/otelcol/collector.h"
#include "convert/prometheus/scrape.h"
#include "convert/settings.h"
#include "text/base64.h"

namespace alloy::convert::agent {
namespace {

YamlNode list_of(const std::vector<std::string>& texts) {
  YamlNode list;
  list.kind = YamlNode::Kind::list;
  for (const std::string& text : texts) list.items.push_back(text_node(text));
  return list;
}

// A header can't refer to a file, so the password file is read now, as the agent did at its start.
std::string password_of(const YamlNode& basic_auth, SourceReader& reader) {
  const std::string path(basic_auth.text_of("password_file"));
  if (path.empty()) return std::string(basic_auth.text_of("password"));
  const auto password = read_file(path);
  if (password) return std::string(trim(*password));
  reader.refuse(
      fmt::format("failed to load otelConfig from agent traces config: unable to load "
                  "password file {}: {}",
                  path, password.error().message()));
  return "";
}

// Rewrites one of the agent's traces configurations as a Collector configuration.
class TracesConfig {
 public:
  TracesConfig(const Context& context, const YamlNode& config)
      : context_(context), config_(config) {}

  YamlNode to_collector();

 private:
  const YamlNode& part(std::string_view name) const { return context_.part(config_, name); }
  bool has(std::string_view name) const { return config_.find(name) != nullptr; }
  void add_receivers();
  void add_exporters();
  void add_extensions();
  void add_processors();
  void add_span_metrics();
  void add_pipelines();
  YamlNode exporter_settings(const YamlNode& write, std::string_view compression) const;
  void note(Severity severity, std::string text) const {
    context_.diagnostics.add(severity, std::move(text));
  }

  const Context& context_;
  const YamlNode& config_;
  YamlNode root_;
  Settings out_{root_};
  std::vector<std::string> receivers_;
  std::vector<std::string>
      processors_;                  // The processors before the load balancer, if there is one.
  std::vector<std::string> later_;  // The processors after the load balancer.
  std::vector<std::string> exporters_;
  std::vector<std::string> extensions_;
  std::vector<std::string> everywhere_;  // Exporters that every pipeline gets.
  bool has_span_metrics_ = false;
};

// Receivers pass the sender's metadata to processors unless the configuration disables this.
void TracesConfig::add_receivers() {
  out_.set("receivers", part("receivers"));
  for (YamlMember& receiver : out_.at("receivers").node().members) {
    receivers_.push_back(receiver.key);
    if (!receiver.key.starts_with("otlp")) continue;
    Settings protocols = Settings(receiver.value).at("protocols");
    for (const std::string_view name : {"grpc", "http"})
      protocols.if_given(
          name, [](Settings protocol) { protocol.set_default("include_metadata", "true"); });
  }
}

YamlNode TracesConfig::exporter_settings(const YamlNode& write,
                                         std::string_view compression) const {
  YamlNode node;
  Settings settings(node);
  for (const std::string_view name : {"endpoint", "headers", "sending_queue", "retry_on_failure"})
    if (const YamlNode* given = write.find(name)) settings.set(name, *given);
  settings.set_default("endpoint", "");
  if (const YamlNode* basic = write.find("basic_auth"))
    settings.at("headers").set(
        "authorization",
        text_node("Basic " + encode_base64(fmt::format("{}:{}", basic->text_of("username"),
                                                       password_of(*basic, context_.reader)),
                                           Base64Alphabet::standard)));
  const std::string_view given = write.text_of("compression");
  settings.set("compression", text_node(std::string(given.empty() ? compression : given)));
  settings.at("retry_on_failure").set_default("max_elapsed_time", "60s");
  Settings tls = settings.at("tls");
  if (write.is_true("insecure")) {
    tls.set("insecure", text_node("true"));
  } else if (const YamlNode* given_tls = write.find("tls_config")) {
    for (const std::string_view name : {"ca_file", "cert_file", "key_file", "insecure_skip_verify"})
      if (const YamlNode* value = given_tls->find(name)) tls.set(name, *value);
  } else if (write.is_true("insecure_skip_verify")) {
    tls.set("insecure_skip_verify", text_node("true"));
  }
  return node;
}

void TracesConfig::add_exporters() {
  size_t index = 0;
  for (const YamlNode& write : context_.reader.items(config_.find("remote_write"), "RemoteWrite")) {
    const std::string_view format = write.text_of("format");
    if (!format.empty() && format != "otlp")
      note(Severity::error, fmt::format("The converter does not support converting the provided "
                                        "traces remote_write format {} (line {}).",
                                        format, write.line));
    const std::string id =
        fmt::format("{}/{}", write.text_of("protocol") == "http" ? "otlphttp" : "otlp", index++);
    YamlNode settings = exporter_settings(write, "gzip");
    if (const YamlNode* oauth2 = write.find("oauth2")) {
      std::string name = id;
      std::erase(name, '/');
      const std::string extension = fmt::format("oauth2client/{}", name);
      out_.at("extensions").set(extension, *oauth2);
      extensions_.push_back(extension);
      Settings(settings).set("auth", text_node(extension));
    }
    out_.at("exporters").set(id, std::move(settings));
    exporters_.push_back(id);
  }
}

void TracesConfig::add_extensions() {
  size_t index = 0;
  for (const YamlNode& sampling :
       context_.reader.items(config_.find("jaeger_remote_sampling"), "JaegerRemoteSampling")) {
    const std::string id = fmt::format("jaegerremotesampling/{}", index++);
    out_.at("extensions").set(id, sampling);
    extensions_.push_back(id);
  }
}

void TracesConfig::add_processors() {
  Settings all = out_.at("processors");
  if (has("scrape_configs")) {
    Settings discovery = all.at("@discovery");
    discovery.set("scrape_configs", part("scrape_configs"));
    if (has("prom_sd_operation_type"))
      discovery.set("operation_type", part("prom_sd_operation_type"));
    if (has("prom_sd_pod_associations"))
      discovery.set("pod_associations", part("prom_sd_pod_associations"));
    processors_.emplace_back("@discovery");
  }
  if (has("attributes")) {
    all.set("attributes", part("attributes"));
    processors_.emplace_back("attributes");
  }
  if (has("tail_sampling")) {
    all.set("tail_sampling", part("tail_sampling"));
    Settings sampling = all.at("tail_sampling");
    sampling.set_default("decision_wait", "5s");
    sampling.set_default("num_traces", "50000");
    size_t index = 0;
    sampling.each("policies", [&](Settings policy) {
      policy.set_default("name", fmt::format("{}/{}", policy.node().text_of("type"), index++));
    });
    later_.emplace_back("tail_sampling");
  }
  if (has("batch")) {
    all.set("batch", part("batch"));
    later_.emplace_back("batch");
  }
  if (part("service_graphs").is_true("enabled"))
    note(Severity::error,
         "The service_graphs processor for traces has no direct counterpart: the agent added its "
         "metrics to its own /metrics. otelcol.connector.servicegraph makes the same metrics and "
         "sends them on.");
  if (!has("automatic_logging")) return;
  const bool is_printed = part("automatic_logging").text_of("backend") == "stdout";
  note(is_printed ? Severity::warning : Severity::error,
       "automatic_logging for traces has no direct counterpart. What comes closest is "
       "otelcol.exporter.debug, which prints and doesn't send to Loki.");
  out_.at("exporters").at("debug");
  everywhere_.emplace_back("debug");
}

void TracesConfig::add_span_metrics() {
  if (!has("spanmetrics")) return;
  const YamlNode& metrics = part("spanmetrics");
  if (!metrics.text_of("handler_endpoint").empty())
    return note(Severity::error,
                "Cannot convert spanmetrics with a handler_endpoint: nothing exposes metrics at an "
                "address of their own. A metrics_instance can be converted.");
  Settings connector = out_.at("connectors").at("spanmetrics");
  for (const std::string_view name : {"dimensions", "dimensions_cache_size", "namespace",
                                      "aggregation_temporality", "metrics_flush_interval"})
    if (const YamlNode* given = metrics.find(name)) connector.set(name, *given);
  if (const YamlNode* buckets = metrics.find("latency_histogram_buckets"))
    connector.at("histogram").at("explicit").set("buckets", *buckets);
  Settings writer = out_.at("exporters").at("@metrics");
  for (const std::string_view name : {"metrics_instance", "const_labels"})
    if (const YamlNode* given = metrics.find(name)) writer.set(name, *given);
  everywhere_.emplace_back("spanmetrics");
  has_span_metrics_ = true;
}

void TracesConfig::add_pipelines() {
  Settings service = out_.at("service");
  if (!extensions_.empty()) service.set("extensions", list_of(extensions_));
  Settings pipelines = service.at("pipelines");
  const auto add = [&](const std::string& name, std::vector<std::string> receivers,
                       const std::vector<std::string>& processors,
                       std::vector<std::string> exporters) {
    std::ranges::copy(everywhere_, std::back_inserter(exporters));
    Settings traces = pipelines.at("traces" + name);
    traces.set("receivers", list_of(receivers));
    traces.set("processors", list_of(processors));
    traces.set("exporters", list_of(exporters));
    if (!has_span_metrics_) return;
    Settings metrics = pipelines.at("metrics" + name);
    metrics.set("receivers", list_of({"spanmetrics"}));
    metrics.set("exporters", list_of({"@metrics"}));
  };
  if (!has("load_balancing")) {
    std::vector<std::string> processors = processors_;
    std::ranges::copy(later_, std::back_inserter(processors));
    return add("", receivers_, processors, exporters_);
  }
  const YamlNode& balancing = part("load_balancing");
  Settings exporter = out_.at("exporters").at("loadbalancing");
  exporter.at("protocol")
      .set("otlp", exporter_settings(context_.part(balancing, "exporter"), "none"));
  exporter.set("resolver", context_.part(balancing, "resolver"));
  exporter.at("resolver").rename("kubernetes", "k8s");
  if (const YamlNode* key = balancing.find("routing_key")) exporter.set("routing_key", *key);
  const std::string_view port = balancing.text_of("receiver_port");
  out_.at("receivers")
      .at("otlp/lb")
      .at("protocols")
      .at("grpc")
      .set("endpoint", text_node(fmt::format("0.0.0.0:{}", port.empty() ? "4318" : port)));
  add("/0", receivers_, processors_, {"loadbalancing"});
  add("/1", {"otlp/lb"}, later_, exporters_);
}

YamlNode TracesConfig::to_collector() {
  add_receivers();
  add_exporters();
  add_extensions();
  add_processors();
  add_span_metrics();
  add_pipelines();
  return std::move(root_);
}

// Converts the discovery of the targets whose labels are added to spans.
void fill_discovery(const Context& context, const YamlNode& settings, Component& component) {
  TargetList targets;
  for (const YamlNode& scrape :
       context.reader.items(settings.find("scrape_configs"), "*config.ScrapeConfig")) {
    prometheus::check_scrape_outline(scrape, context.purpose, context.reader, context.diagnostics);
    prometheus::Blocks blocks;
    prometheus::convert_scrape(
        {.config = scrape,
         .global = {},
         .label = label_of(component.arguments.label, scrape.text_of("job_name")),
         .receiver = "",
         .catalogue = context.catalogue},
        context.reader, blocks);
    for (Component& made : blocks.discoveries) context.components.push_back(std::move(made));
    for (Component& made : blocks.relabelled_targets) context.components.push_back(std::move(made));
    if (blocks.scrapes.empty()) continue;
    const Draft::Entry* found =
        std::as_const(blocks.scrapes.front().component.arguments).find("targets");
    if (found != nullptr) targets.add(std::get<Expression>(found->content).text);
  }
  component.arguments.set("targets", targets.expression());
  component.arguments.set("operation_type",
                          Value::string(settings.find("operation_type") == nullptr
                                            ? "upsert"
                                            : settings.text_of("operation_type")));
  if (const YamlNode* given = settings.find("pod_associations")) {
    std::vector<Value> associations;
    for (const YamlNode& item : given->items) associations.push_back(Value::string(item.text));
    component.arguments.set("pod_associations", Value::array(std::move(associations)));
  }
}

// Sends to the prometheus.remote_write of one of the agent's metrics configurations.
void fill_metrics_exporter(const Context& context, const YamlNode& settings, Component& component) {
  std::string receiver = fmt::format("prometheus.remote_write.{}.receiver",
                                     label_of("metrics", settings.text_of("metrics_instance")));
  const YamlNode* labels = settings.find("const_labels");
  if (labels != nullptr && !labels->members.empty()) {
    Component relabel{"prometheus.relabel", {}};
    relabel.arguments.label = component.arguments.label;
    relabel.arguments.set("forward_to", Expression{fmt::format("[{}]", receiver)});
    std::vector<YamlMember> sorted = labels->members;
    std::ranges::sort(sorted, {}, &YamlMember::key);
    for (const YamlMember& label : sorted) {
      Draft& rule = relabel.arguments.add("rule");
      rule.set("target_label", Value::string(label.key));
      rule.set("replacement", Value::string(label.value.text));
    }
    receiver = relabel.id() + ".receiver";
    context.components.push_back(std::move(relabel));
  }
  // Grafana Alloy's converter writes a gc_frequency of 0s, although the component refuses it.
  if (context.purpose == Purpose::text)
    component.arguments.set("gc_frequency", Value::string("0s"));
  component.arguments.set("forward_to", Expression{fmt::format("[{}]", receiver)});
}

}  // namespace

void convert_traces(const Context& context) {
  const YamlNode& traces = context.part(context.root, "traces");
  const auto configs = context.reader.items(traces.find("configs"), "traces.InstanceConfig");
  for (const YamlNode& config : configs) {
    const YamlNode collector = TracesConfig(context, config).to_collector();
    otelcol::CollectorConverter converter(
        {.root = collector,
         .catalogue = context.catalogue,
         .label_prefix = std::string(configs.size() > 1 ? config.text_of("name") : ""),
         .purpose = context.purpose,
         .fill = [&](const YamlNode& settings, Component& component) {
           const bool is_discovery = component.name == "otelcol.processor.discovery";
           (is_discovery ? fill_discovery : fill_metrics_exporter)(context, settings, component);
         }});
    const auto converted = converter.convert(context.components, context.diagnostics);
    if (!converted)
      context.reader.refuse(fmt::format("failed to load otelConfig from agent traces config: {}",
                                        converted.error().message()));
  }
}

}  // namespace alloy::convert::agent
