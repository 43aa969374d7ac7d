#include "convert/agent/agent.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/agent/context.h"
#include "convert/agent/substitution.h"
#include "convert/settings.h"
#include "convert/source_file.h"

namespace alloy::convert::agent {
namespace {

constexpr std::string_view root_fields[] = {"server",     "metrics", "integrations",
                                            "traces",     "logs",    "agent_management",
                                            "prometheus", "loki",    "tempo"};

struct Flags {
  bool has_newer_integrations = false;
  bool expands_environment = false;
};

// Only these flags of the agent's command line change the meaning of the file.
Flags read_flags(const std::vector<std::string>& arguments) {
  Flags flags;
  for (size_t i = 0; i < arguments.size(); ++i) {
    std::string_view name = arguments[i];
    name.remove_prefix(std::min(name.find_first_not_of('-'), name.size()));
    const std::string value = i + 1 < arguments.size() ? arguments[i + 1] : std::string();
    if (name == "enable-features") {
      const auto features = split(value, ',');
      flags.has_newer_integrations =
          std::ranges::find(features, "integrations-next") != features.end();
    }
    if (name == "config.expand-env") flags.expands_environment = value != "false";
  }
  return flags;
}

// Settings of `metrics` that have no counterpart.
void check_metrics(const Context& context) {
  const YamlNode& metrics = context.part(context.root, "metrics");
  for (const std::string_view name :
       {"wal_cleanup_age", "wal_cleanup_period", "scraping_service", "scraping_service_client",
        "instance_restart_backoff", "instance_mode", "http_disable_keepalives",
        "http_idle_conn_timeout"})
    if (const YamlNode* given = metrics.find(name))
      context.diagnostics.add_unsupported(fmt::format("{} metrics config", name), given->line);
  if (metrics.find("wal_directory") != nullptr)
    context.diagnostics.add(Severity::warning,
                            "The converter does not support converting the provided metrics "
                            "wal_directory config: Use the run command flag --storage.path "
                            "instead.");
}

void check_level(const Context& context) {
  constexpr std::string_view levels[] = {"", "debug", "info", "warn", "error"};
  const std::string_view level = context.part(context.root, "server").text_of("log_level");
  if (std::ranges::find(levels, level) == std::end(levels))
    context.reader.refuse(
        fmt::format("error loading config file convert: unrecognized log level {}", quote(level)));
}

// The agent still reads three sections under the names that they had at first.
void rename_old_sections(YamlNode& root, SourceReader& reader) {
  constexpr Rename sections[] = {{"prometheus", "metrics"}, {"loki", "logs"}, {"tempo", "traces"}};
  for (const auto& [old_name, name] : sections) {
    if (root.find(old_name) == nullptr) continue;
    if (root.find(name) == nullptr) {
      Settings(root).rename(old_name, name);
    } else {
      reader.refuse(fmt::format("at most one of {} and {} should be specified", old_name, name));
    }
  }
}

void convert_all(const Context& context, const Flags& flags) {
  context.reader.check_names(context.root, "config.Config", root_fields);
  check_keys(context, flags.has_newer_integrations);
  check_level(context);
  convert_metrics(context);
  convert_logs(context);
  convert_server(context);
  flags.has_newer_integrations ? convert_next_integrations(context) : convert_integrations(context);
  convert_traces(context);
  context.diagnostics.add(Severity::warning,
                          "Please review your agent command line flags and ensure they are set in "
                          "your Alloy config file where necessary.");
  check_metrics(context);
  check_integrations(context, flags.has_newer_integrations);
  if (const YamlNode* given = context.root.find("agent_management"))
    context.diagnostics.add_unsupported("agent_management config", given->line);
}

}  // namespace

Conversion convert(const Input& input) {
  Conversion result;
  const auto refuse = [&](std::string_view why) {
    result.diagnostics = {};
    result.diagnostics.add(Severity::critical,
                           fmt::format("failed to parse Static config: {}", why));
  };
  const Flags flags = read_flags(input.extra_arguments);
  std::string text(input.text);
  if (flags.expands_environment) {
    auto expanded = substitute(text);
    if (!expanded) {
      refuse(
          fmt::format("error loading config file convert: unable to substitute config with "
                      "environment variables: {}",
                      expanded.error().message()));
      return result;
    }
    text = *std::move(expanded);
  }
  auto root = read_source_file(text);
  if (!root) {
    refuse(root.error().message());
    return result;
  }
  SourceReader reader;
  rename_old_sections(*root, reader);
  std::vector<Component> components;
  convert_all({.root = *root,
               .catalogue = input.catalogue,
               .purpose = input.purpose,
               .reader = reader,
               .diagnostics = result.diagnostics,
               .components = components},
              flags);
  if (const auto right = reader.result(); !right) {
    refuse(right.error().message());
    return result;
  }
  finish(std::move(components), input.catalogue, result);
  return result;
}

}  // namespace alloy::convert::agent
