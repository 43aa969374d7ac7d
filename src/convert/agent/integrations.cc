// Converts the `integrations` of Grafana Agent to exporters, each with its own scrape.
#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

#include "convert/agent/context.h"
#include "convert/agent/exporters.h"
#include "convert/otelcol/settings_reader.h"
#include "convert/prometheus/remote_write.h"
#include "convert/prometheus/scrape.h"
#include "convert/settings.h"
#include "syntax/literal.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert::agent {
namespace {

constexpr std::string_view prefix = "integrations";

// Settings that each integration can have in addition to those of its exporter.
constexpr std::array<std::string_view, 10> common_settings = {"enabled",
                                                              "instance",
                                                              "autoscrape",
                                                              "extra_labels",
                                                              "relabel_configs",
                                                              "metric_relabel_configs",
                                                              "scrape_interval",
                                                              "scrape_timeout",
                                                              "scrape_integration",
                                                              "wal_truncate_frequency"};

constexpr Outline older_settings[] = {
    {"", "config.Common", "*", "autoscrape extra_labels wal_truncate_frequency"}};
constexpr Outline newer_settings[] = {
    {"", "common.MetricsConfig", "*",
     "enabled relabel_configs metric_relabel_configs scrape_interval scrape_timeout "
     "scrape_integration wal_truncate_frequency"},
    {"autoscrape", "autoscrape.Config",
     "enable metrics_instance scrape_interval scrape_timeout relabel_configs "
     "metric_relabel_configs"}};

// The exporter for CloudWatch has maps here, which are taken apart before a schema sees them.
constexpr Outline cloudwatch_outlines[] = {
    {"discovery", "cloudwatch_exporter.DiscoveryConfig", "exported_tags jobs"},
    {"discovery/jobs/*/custom_tags/*", "cloudwatch_exporter.Tag", "key value"},
    {"discovery/jobs/*/search_tags/*", "cloudwatch_exporter.Tag", "key value"},
    {"static/*/custom_tags/*", "cloudwatch_exporter.Tag", "key value"},
    {"static/*/dimensions/*", "cloudwatch_exporter.Dimension", "name value"},
    {"custom_namespace/*/custom_tags/*", "cloudwatch_exporter.Tag", "key value"}};

// The destination of an exporter's metrics, and the settings of the scrape.
struct Target {
  std::string job;  // The job label, such as "integrations/node_exporter".
  std::string targets;
  std::string receiver;
  const YamlNode& global;
};

YamlNode rule(std::string_view target_label, std::string_view replacement,
              std::string_view source = {}) {
  YamlNode node;
  node.kind = YamlNode::Kind::map;
  Settings settings(node);
  if (!source.empty()) {
    YamlNode sources;
    sources.kind = YamlNode::Kind::list;
    sources.items.push_back(text_node(std::string(source)));
    settings.set("source_labels", std::move(sources));
  }
  settings.set("target_label", text_node(std::string(target_label)));
  settings.set("replacement", text_node(std::string(replacement)));
  return node;
}

// Appends one rule for each label, in the order of their names.
void add_label_rules(const YamlNode& labels, YamlNode& rules) {
  std::vector<YamlMember> sorted = labels.members;
  std::ranges::sort(sorted, {}, &YamlMember::key);
  for (const YamlMember& label : sorted)
    rules.items.push_back(rule(label.key, label.value.text, "__address__"));
}

bool names_job(const YamlNode& rules) {
  return std::ranges::any_of(
      rules.items, [](const YamlNode& each) { return each.text_of("target_label") == "job"; });
}

// Adds the exporter's component and returns its id.
std::string add_exporter(const Context& context, const Exporter& exporter, const YamlNode& source,
                         std::string_view label_name) {
  Component component{fmt::format("prometheus.exporter.{}", exporter.component), {}};
  component.arguments.label = label_of(prefix, label_name);
  if (exporter.component == "cloudwatch") context.check(source, cloudwatch_outlines);
  YamlNode settings = source;
  for (const std::string_view name : common_settings) {
    // With several brokers, the exporter for Kafka needs to be told its instance.
    if (name != "instance" || exporter.component != "kafka") Settings(settings).remove(name);
  }
  // The statsd mapping is refused, because it would need a separate file.
  if (const YamlNode* mapping = source.find("mapping_config"))
    context.diagnostics.add(
        Severity::error, "mapping_config is not supported in statsd_exporter integrations config",
        mapping->line);
  reshape(exporter, settings);
  const Schema* schema = find_arguments(context.catalogue, component.name);
  if (schema == nullptr) {
    context.reader.refuse(fmt::format("this program has no {}", component.name));
  } else {
    otelcol::SettingsReader(context.reader, context.diagnostics, exporter.name,
                            [](std::string_view) { return ""; })
        .read(settings, *schema, component.arguments);
  }
  const std::string id = component.id();
  context.components.push_back(std::move(component));
  return id;
}

void add_scrape(const Context& context, const YamlNode& scrape, const Target& target,
                std::optional<Component> remote_write, std::string summary) {
  prometheus::Blocks blocks;
  const std::string_view job = std::string_view(target.job).substr(prefix.size() + 1);
  prometheus::convert_scrape({.config = scrape,
                              .global = target.global,
                              .label = label_of(prefix, job),
                              .receiver = target.receiver,
                              .targets = target.targets,
                              .catalogue = context.catalogue},
                             context.reader, blocks);
  if (remote_write) {
    blocks.remote_writes.push_back(*std::move(remote_write));
    blocks.remote_write_summary = std::move(summary);
  }
  blocks.describe(context.diagnostics);
  for (Component& component : std::move(blocks).in_order())
    context.components.push_back(std::move(component));
}

// The writers that all integrations share.
Component make_remote_write(const Context& context, const YamlNode& configs,
                            const YamlNode& global) {
  YamlNode with_defaults = configs;
  for (YamlNode& config : with_defaults.items) {
    Settings settings(config);
    settings.set_default("send_exemplars", "true");
    settings.at("queue_config").set_default("retry_on_http_429", "true");
  }
  return prometheus::convert_remote_writes(&with_defaults, global, std::string(prefix),
                                           context.catalogue, context.reader);
}

void note_unknown(const Context& context, const YamlMember& member) {
  context.diagnostics.add(
      Severity::error,
      fmt::format(
          "The converter does not support converting the provided {} integration (line {}).",
          member.key, member.line));
}

YamlNode scrape_config(const YamlNode& settings, std::string_view job, YamlNode rules) {
  YamlNode scrape;
  scrape.kind = YamlNode::Kind::map;
  Settings made(scrape);
  made.set("job_name", text_node(std::string(job)));
  for (const std::string_view name :
       {"scrape_interval", "scrape_timeout", "metric_relabel_configs"})
    if (const YamlNode* given = settings.find(name)) made.set(name, *given);
  made.set("relabel_configs", std::move(rules));
  return scrape;
}

YamlNode rules_of(const YamlNode& settings) {
  const YamlNode* given = settings.find("relabel_configs");
  YamlNode rules = given == nullptr ? YamlNode() : *given;
  rules.kind = YamlNode::Kind::list;
  return rules;
}

}  // namespace

void convert_integrations(const Context& context) {
  const YamlNode& integrations = context.part(context.root, "integrations");
  const YamlNode& global = context.part(context.part(context.root, "metrics"), "global");
  const YamlNode* writes = integrations.find("prometheus_remote_write");
  if (writes == nullptr || writes->items.empty()) writes = global.find("remote_write");
  bool is_first = true;
  for (const Exporter& exporter : exporters()) {
    const YamlNode* settings = integrations.find(exporter.name);
    if (settings == nullptr || !settings->is_true("enabled")) continue;
    const bool is_scraped = settings->find("scrape_integration") != nullptr
                                ? settings->is_true("scrape_integration")
                                : !integrations.says("scrape_integrations", false);
    if (!is_scraped) {
      context.diagnostics.add(Severity::critical,
                              fmt::format("The converter does not support handling integrations "
                                          "which are not being scraped: {}.",
                                          exporter.name));
      continue;
    }
    context.check(*settings, older_settings);
    const std::string id = add_exporter(context, exporter, *settings, exporter.name);
    if (writes == nullptr || writes->items.empty())
      context.diagnostics.add(Severity::critical,
                              "The converter does not support handling integrations which are not "
                              "connected to a remote_write.");
    YamlNode rules = rules_of(*settings);
    const bool has_job = names_job(rules);
    if (const std::string_view instance = settings->text_of("instance"); !instance.empty())
      rules.items.push_back(rule("instance", instance));
    const std::string job = fmt::format("{}/{}", prefix, exporter.name);
    if (!has_job) rules.items.push_back(rule("job", job));
    std::optional<Component> remote_write;
    if (std::exchange(is_first, false) && writes != nullptr && !writes->items.empty())
      remote_write = make_remote_write(context, *writes, global);
    YamlNode scrape = scrape_config(*settings, job, std::move(rules));
    if (const YamlNode* tls = integrations.find("http_tls_config"))
      Settings(scrape).set("tls_config", *tls);
    add_scrape(context, scrape,
               {.job = job,
                .targets = id + ".targets",
                .receiver = fmt::format("prometheus.remote_write.{}.receiver", prefix),
                .global = global},
               std::move(remote_write),
               fmt::format("Converted {} remote_write[s] \"\" into...",
                           writes == nullptr ? 0 : writes->items.size()));
  }
}

namespace {

void add_event_handler(const Context& context, const YamlNode& settings) {
  Component events{"loki.source.kubernetes_events", {}};
  events.arguments.label = label_of(prefix, "eventhandler");
  std::string receiver =
      fmt::format("loki.write.{}.receiver", label_of("logs", settings.text_of("logs_instance")));
  if (const YamlNode* labels = settings.find("extra_labels")) {
    Component relabel{"loki.relabel", {}};
    relabel.arguments.label = events.arguments.label;
    relabel.arguments.set("forward_to", Expression{fmt::format("[{}]", receiver)});
    YamlNode rules;
    rules.kind = YamlNode::Kind::list;
    add_label_rules(*labels, rules);
    if (const Schema* schema = find_arguments(context.catalogue, relabel.name))
      add_relabel_rules(&rules, "rule", *schema, context.reader, relabel.arguments);
    receiver = relabel.id() + ".receiver";
    context.components.push_back(std::move(relabel));
  }
  events.arguments.set("forward_to", Expression{fmt::format("[{}]", receiver)});
  if (const std::string_view name_space = settings.text_of("namespace"); !name_space.empty())
    events.arguments.set("namespaces", Value::array({Value::string(name_space)}));
  if (const std::string_view format = settings.text_of("log_format"); !format.empty())
    events.arguments.set("log_format", Value::string(format));
  if (const std::string_view file = settings.text_of("kubeconfig_path"); !file.empty())
    events.arguments.block("client").set("kubeconfig_file", Value::string(file));
  for (const std::string_view name : {"send_timeout", "informer_resync", "flush_interval"})
    if (const YamlNode* given = settings.find(name))
      context.diagnostics.add_unsupported(fmt::format("eventhandler {} config", name), given->line);
  context.components.push_back(std::move(events));
}

void add_faro_receiver(const Context& context, const YamlNode& settings) {
  Component faro{"faro.receiver", {}};
  faro.arguments.label = label_of(prefix, "app_agent_receiver");
  YamlNode ours = settings;
  Settings moved(ours);
  for (const std::string_view name : common_settings) moved.remove(name);
  for (const std::string_view name : {"logs_instance", "traces_instance", "logs_send_timeout"})
    moved.remove(name);
  moved.rename("logs_labels", "extra_log_labels");
  // The integration's defaults differ from those of the component.
  Settings server = moved.at("server");
  server.rename("host", "listen_address");
  server.rename("port", "listen_port");
  server.set_default("max_allowed_payload_size", "5000000");
  Settings limits = server.at("rate_limiting");
  limits.rename("rps", "rate");
  limits.rename("burstiness", "burst_size");
  limits.set_default("rate", "100");
  limits.set_default("burst_size", "50");
  Settings maps = moved.at("sourcemaps");
  maps.rename("filesystem", "location");
  maps.set_default("download", "false");
  if (const Schema* schema = find_arguments(context.catalogue, faro.name)) {
    otelcol::SettingsReader(context.reader, context.diagnostics, "app_agent_receiver",
                            [](std::string_view) { return ""; })
        .read(ours, *schema, faro.arguments);
  } else {
    context.reader.refuse("this program has no faro.receiver");
  }
  // Grafana Alloy's converter writes these attributes even if they are empty.
  if (!faro.arguments.has("extra_log_labels"))
    faro.arguments.set("extra_log_labels", Expression{"{}"});
  faro.arguments.set("log_format", Expression{R"("")"});
  Draft& output = faro.arguments.block("output");
  const std::string_view logs = settings.text_of("logs_instance");
  output.set("logs", Expression{logs.empty() ? "[]"
                                             : fmt::format("[loki.write.{}.receiver]",
                                                           label_of("logs", logs))});
  output.set("traces", Expression{"[]"});
  if (!settings.text_of("traces_instance").empty())
    context.diagnostics.add_unsupported("app_agent_receiver traces_instance config", settings.line);
  context.components.push_back(std::move(faro));
}

// The default settings for scraping integrations.
struct Autoscrape {
  const YamlNode& usual;
  const YamlNode& own;

  const YamlNode* find(std::string_view name) const {
    const YamlNode* given = own.find(name);
    return given != nullptr ? given : usual.find(name);
  }
  std::string text(std::string_view name, std::string_view otherwise) const {
    const YamlNode* given = find(name);
    return std::string(given == nullptr ? otherwise : std::string_view(given->text));
  }
};

void convert_next(const Context& context, const Exporter& exporter, const YamlNode& settings,
                  const YamlNode& usual) {
  context.check(settings, newer_settings);
  const std::string_view instance = settings.text_of("instance");
  const std::string id =
      add_exporter(context, exporter, settings, instance.empty() ? exporter.name : instance);
  const Autoscrape scraping{usual, context.part(settings, "autoscrape")};
  YamlNode rules = rules_of(scraping.own);
  const bool has_job = names_job(rules);
  add_label_rules(context.part(settings, "extra_labels"), rules);
  if (const YamlNode* enable = scraping.find("enable");
      enable != nullptr && enable->boolean() == false)
    context.diagnostics.add(Severity::warning,
                            fmt::format("integration {} is scraped although autoscrape is disabled",
                                        exporter.newer_name()),
                            enable->line);
  if (!instance.empty()) rules.items.push_back(rule("instance", instance));
  if (!has_job)
    rules.items.push_back(rule("job", fmt::format("{}/{}", prefix, exporter.newer_name())));
  YamlNode wanted = scraping.own;
  Settings made(wanted);
  for (const std::string_view name : {"scrape_interval", "scrape_timeout"})
    if (const YamlNode* given = scraping.find(name)) made.set(name, *given);
  const std::string metrics = scraping.text("metrics_instance", "default");
  const YamlNode& configs = context.part(context.part(context.root, "metrics"), "configs");
  const bool is_known = std::ranges::any_of(
      configs.items, [&](const YamlNode& each) { return each.text_of("name") == metrics; });
  if (!is_known)
    context.diagnostics.add(
        Severity::critical,
        fmt::format("integration {} is looking for an undefined metrics config: {}",
                    exporter.newer_name(), metrics));
  const std::string job =
      fmt::format("{}/{}", prefix, instance.empty() ? exporter.newer_name() : instance);
  add_scrape(
      context, scrape_config(wanted, job, std::move(rules)),
      {.job = job,
       .targets = id + ".targets",
       .receiver = fmt::format("prometheus.remote_write.{}.receiver", label_of("metrics", metrics)),
       .global = context.part(context.part(context.root, "metrics"), "global")},
      std::nullopt, "");
}

}  // namespace

void convert_next_integrations(const Context& context) {
  const YamlNode& integrations = context.part(context.root, "integrations");
  const YamlNode& usual = context.part(context.part(integrations, "metrics"), "autoscrape");
  for (const YamlNode& receiver :
       context.reader.items(integrations.find("app_agent_receiver_configs"), "Config"))
    add_faro_receiver(context, receiver);
  if (const YamlNode* events = integrations.find("eventhandler"))
    add_event_handler(context, *events);
  for (const std::string_view name : next_order()) {
    const Exporter& exporter = *std::ranges::find(exporters(), name, &Exporter::name);
    if (const YamlNode* single = integrations.find(exporter.newer_name()))
      convert_next(context, exporter, *single, usual);
    const std::string list = fmt::format("{}_configs", exporter.newer_name());
    if (!exporter.may_repeat) continue;
    for (const YamlNode& config : context.reader.items(integrations.find(list), "Config"))
      convert_next(context, exporter, config, usual);
  }
}

void check_integrations(const Context& context, bool are_newer) {
  constexpr std::array<std::string_view, 11> others = {"metrics",
                                                       "labels",
                                                       "scrape_integrations",
                                                       "prometheus_remote_write",
                                                       "http_tls_config",
                                                       "eventhandler",
                                                       "app_agent_receiver_configs",
                                                       "integration_restart_backoff",
                                                       "replace_instance_label",
                                                       "use_hostname_label",
                                                       "wal_truncate_frequency"};
  for (const YamlMember& member : context.part(context.root, "integrations").members) {
    const auto exporter = std::ranges::find_if(exporters(), [&](const Exporter& each) {
      return member.key == each.name ||
             (are_newer && (member.key == each.newer_name() ||
                            member.key == fmt::format("{}_configs", each.newer_name())));
    });
    const bool is_exporter = exporter != exporters().end();
    const bool is_known = is_exporter || std::ranges::find(others, member.key) != others.end();
    if (!is_known) note_unknown(context, member);
    if (is_exporter && are_newer && member.key == exporter->name &&
        member.key != exporter->newer_name())
      report_error(member.line,
                   stdlib::describe_unknown_key(member.key, "integrations.SubsystemOptions"),
                   context.purpose, context.reader, context.diagnostics);
    if (is_exporter && !are_newer && member.value.find("enabled") == nullptr)
      context.diagnostics.add(Severity::warning,
                              fmt::format("{} is left out: it lacks `enabled: true`", member.key),
                              member.line);
    if (is_exporter && !are_newer && !member.value.is_true("enabled"))
      context.diagnostics.add(
          Severity::warning,
          fmt::format("disabled integrations do nothing and are not included in the output: {}.",
                      member.key));
  }
}

}  // namespace alloy::convert::agent
