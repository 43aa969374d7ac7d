#include "convert/agent/agent.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "convert/agent/context.h"
#include "convert/agent/substitution.h"
#include "convert/settings.h"
#include "convert/source_file.h"
#include "text/go_strings.h"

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

// Reports the settings of `metrics` that have no counterpart.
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

// A placeholder for an empty client authentication setting until the result is written. YAML can't
// contain it.
constexpr std::string_view lost_guard = "\x01lost";

bool ends_before_value(std::string_view line) {
  line = trim(line);
  return line.ends_with(':') || line.substr(line.rfind(' ') + 1).starts_with('&');
}

// Adds the YAML lines whose value comes from an empty variable via an anchor or the next line.
void add_indirect_gaps(std::string_view text, std::set<size_t>& gaps) {
  std::set<std::string_view> anchors;
  const std::vector<std::string_view> lines = split(text, '\n');
  for (size_t number = 1; number <= lines.size(); ++number) {
    const std::string_view line = lines[number - 1];
    const std::vector<std::string_view> words = split(trim(line), ' ');
    // The line is also checked whole, since " #" may be inside quotes and not begin a comment.
    const bool lacks_value =
        ends_before_value(line) || ends_before_value(line.substr(0, line.find(" #")));
    if (lacks_value && number < lines.size() && gaps.contains(number + 1) &&
        trim(lines[number]).empty())
      gaps.insert(number);
    for (std::string_view word : words) {
      word = trim(word, ",}]\r\t");
      if (word.starts_with('&') && gaps.contains(number)) anchors.insert(word.substr(1));
      if (word.starts_with('*') && anchors.contains(word.substr(1))) gaps.insert(number);
    }
  }
}

// Marks client authentication settings that a variable has emptied, since they admit everyone.
void mark_lost_guards(YamlNode& node, const std::set<size_t>& gaps, bool is_syslog = false) {
  constexpr std::string_view of_servers[] = {"client_auth_type", "client_ca", "client_ca_file"};
  for (YamlNode& item : node.items) mark_lost_guards(item, gaps);
  for (YamlMember& member : node.members) {
    YamlNode& value = member.value;
    mark_lost_guards(value, gaps, is_syslog || member.key == "syslog");
    const bool is_guard = contains(of_servers, std::string_view(member.key)) ||
                          (is_syslog && (member.key == "ca" || member.key == "ca_file"));
    // The value may stand on the line below its key.
    const bool has_gap =
        gaps.contains(member.line) ||
        (gaps.contains(member.line + 1) &&
         std::ranges::count(node.members, member.line + 1, &YamlMember::line) == 0);
    const YamlNode lost{
        .kind = YamlNode::Kind::scalar, .text = std::string(lost_guard), .line = member.line};
    if (is_guard && trim(value.text).empty() && has_gap) value = lost;
    if (member.key != "server") continue;
    for (YamlMember& section : value.members) {
      if (section.key != "http_tls_config" || !section.value.is_null() ||
          !gaps.contains(section.line))
        continue;
      section.value.kind = YamlNode::Kind::map;
      for (const char* key : {"cert_file", "key_file", "client_ca_file"})
        section.value.members.push_back({key, section.line, lost});
    }
  }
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
  std::set<size_t> gaps;
  if (flags.expands_environment) {
    auto expanded = substitute(text, &gaps);
    if (!expanded) {
      refuse(
          fmt::format("error loading config file convert: unable to substitute config with "
                      "environment variables: {}",
                      expanded.error().message()));
      return result;
    }
    text = *std::move(expanded);
    add_indirect_gaps(text, gaps);
  }
  auto root = read_source_file(text);
  if (!root) {
    refuse(root.error().message());
    return result;
  }
  mark_lost_guards(*root, gaps);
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
  if (result.text.contains(quote(lost_guard)))
    result.diagnostics.add(Severity::warning,
                           "a variable that guards a server is empty, so it lets nobody in");
  result.text = replace_text(result.text, quote(lost_guard), R"(sys.env(""))", -1);
  return result;
}

}  // namespace alloy::convert::agent
