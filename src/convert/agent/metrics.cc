// Converts `metrics` and `logs` of Grafana Agent, which are lists of named Prometheus and Promtail
// configurations.
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "convert/agent/context.h"
#include "convert/agent/remote_write_name.h"
#include "convert/prometheus/remote_write.h"
#include "convert/prometheus/scrape.h"
#include "convert/promtail/promtail.h"
#include "convert/settings.h"
#include "syntax/literal.h"

namespace alloy::convert::agent {
namespace {

// Adds the agent's defaults where they differ from those of Prometheus.
YamlNode with_defaults(YamlNode config, std::string_view instance) {
  Settings settings(config);
  if (config.text_of("name").empty())
    settings.set("name", text_node(remote_write_name(instance, config)));
  settings.set_default("send_exemplars", "true");
  settings.at("queue_config").set_default("retry_on_http_429", "true");
  return config;
}

void convert_instance(const Context& context, const YamlNode& instance, const YamlNode& global) {
  const std::string_view name = instance.text_of("name");
  const YamlNode* given = instance.find("remote_write");
  if (given == nullptr || given->items.empty()) given = global.find("remote_write");
  YamlNode writes;
  writes.kind = YamlNode::Kind::list;
  std::vector<std::string> names;
  for (const YamlNode& config : context.reader.items(given, "*config.RemoteWriteConfig")) {
    writes.items.push_back(with_defaults(config, name));
    names.emplace_back(writes.items.back().text_of("name"));
  }
  prometheus::Blocks blocks;
  const std::string label = label_of("metrics", name);
  if (!writes.items.empty()) {
    blocks.remote_writes.push_back(prometheus::convert_remote_writes(
        &writes, global, label, context.catalogue, context.reader));
    blocks.remote_write_summary =
        fmt::format("Converted {} remote_write[s] {} into...", names.size(),
                    quote(fmt::format("{}", fmt::join(names, ","))));
  }
  const YamlNode& scrapes = context.part(instance, "scrape_configs");
  if (writes.items.empty() && !scrapes.items.empty()) {
    blocks.remote_writes.push_back(prometheus::remote_write_without_endpoint(
        scrapes, global, label, context.catalogue, context.reader, context.diagnostics));
    blocks.remote_write_summary = "Converted 0 remote_write[s] \"\" into...";
  }
  if (context.purpose == Purpose::text)
    prometheus::check_remote_writes(&writes, context.diagnostics);
  const std::string receiver = fmt::format("prometheus.remote_write.{}.receiver", label);
  for (const YamlNode& scrape :
       context.reader.items(instance.find("scrape_configs"), "*config.ScrapeConfig")) {
    const std::string job = fmt::format("{}_{}", name, scrape.text_of("job_name"));
    prometheus::convert_scrape({.config = scrape,
                                .global = global,
                                .label = label_of("metrics", job),
                                .receiver = receiver,
                                .catalogue = context.catalogue,
                                .purpose = context.purpose},
                               context.reader, blocks);
    prometheus::check_scrape_outline(scrape, context.purpose, context.reader, context.diagnostics);
    prometheus::check_scrape(scrape, context.purpose, context.diagnostics);
  }
  blocks.describe(context.diagnostics);
  for (Component& component : std::move(blocks).in_order())
    context.components.push_back(std::move(component));
}

void check_logs_config(const Context& context, const YamlNode& config, size_t index,
                       std::set<std::string>& names) {
  const std::string name(config.text_of("name"));
  const auto refuse = [&](std::string why) {
    context.reader.refuse("error in config file: " + why);
  };
  if (name.empty()) refuse(fmt::format("loki config index {} must have a name", index));
  if (!names.insert(name).second) refuse("found two Loki configs with name " + name);
  if (context.part(config, "positions").text_of("filename").empty() &&
      context.part(context.root, "logs").text_of("positions_directory").empty())
    refuse(
        fmt::format("cannot generate Loki positions file path for {} because "
                    "positions_directory is not configured",
                    name));
}

}  // namespace

std::string label_of(std::string_view what, std::string_view name) {
  return syntax::sanitize_identifier(name.empty() ? std::string(what)
                                                  : fmt::format("{}_{}", what, name));
}

void convert_metrics(const Context& context) {
  const YamlNode& metrics = context.part(context.root, "metrics");
  const YamlNode& global = context.part(metrics, "global");
  size_t index = 0;
  for (const YamlNode& instance :
       context.reader.items(metrics.find("configs"), "instance.Config")) {
    if (instance.text_of("name").empty())
      context.reader.refuse(fmt::format(
          "error in config file: error validating instance at index {}: missing instance name",
          index));
    ++index;
    convert_instance(context, instance, global);
  }
}

void convert_logs(const Context& context) {
  const YamlNode& logs = context.part(context.root, "logs");
  const std::string_view folder = logs.text_of("positions_directory");
  size_t index = 0;
  std::set<std::string> names;
  for (YamlNode config : context.reader.items(logs.find("configs"), "logs.InstanceConfig")) {
    Settings settings(config);
    const std::string name(config.text_of("name"));
    if (context.purpose == Purpose::text) check_logs_config(context, config, index++, names);
    if (!folder.empty())
      settings.at("positions").set_default("filename", fmt::format("{}/{}.yml", folder, name));
    const YamlNode& global = context.part(logs, "global");
    settings.set("global", global);
    if (context.part(config, "clients").items.empty() && global.find("clients") != nullptr)
      settings.set("clients", *global.find("clients"));
    promtail::convert_part({config, label_of("logs", name), context.catalogue, context.purpose},
                           context.reader, context.diagnostics, context.components);
  }
}

}  // namespace alloy::convert::agent
