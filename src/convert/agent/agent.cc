#include "convert/agent/agent.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "convert/agent/context.h"
#include "convert/agent/substitution.h"
#include "convert/cut_guards.h"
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

// Returns the path to the guard that is lost if `key` below `parent` is empty, or nothing. A
// section takes the guard in it along. `listener` is the nearest key of `listeners` around it.
std::vector<std::string_view> guard_at(std::string_view listener, std::string_view parent,
                                       std::string_view key) {
  if (key == "client_auth_type" || key == "client_ca" || key == "client_ca_file") return {key};
  if (parent == "server" && key == "http_tls_config") return {key, "client_ca_file"};
  if (listener == "syslog") {
    if (key == "ca" || key == "ca_file") return {key};
    if (key == "tls_config") return {key, "ca_file"};
  } else if (listener == "app_agent_receiver_configs") {
    if (key == "api_key") return {key};
    if (key == "server") return {key, "api_key"};
  } else if (listener == "receivers" || listener == "jaeger_remote_sampling") {
    if (key == "tls") return {key, "client_ca_file"};
    if (key == "grpc" || key == "http" || key == "thrift_http" || key.starts_with("zipkin"))
      return {key, "tls", "client_ca_file"};
  } else if (!listener.empty() && key == "server") {
    return {key, "http_tls_config", "client_ca_file"};
  }
  return {};
}

// Tells whether the file has a variable, or an alias, in the place of a value of this key.
bool has_variable_for(std::string_view key, std::string_view written) {
  for (size_t at = 0; (at = written.find(key, at)) != written.npos; at += key.size()) {
    const size_t colon = written.find_first_not_of("\"' ", at + key.size());
    if (colon == written.npos || written[colon] != ':') continue;
    const size_t value = written.find_first_not_of(" \t\r\n", colon + 1);
    if (value == written.npos || !std::string_view("$&*").contains(written[value])) continue;
    const auto column_of = [&](size_t offset) {
      size_t column = 0;
      while (column < offset && written[offset - column - 1] != '\n') ++column;
      return column;
    };
    if (!written.substr(at, value - at).contains('\n') || column_of(value) > column_of(at))
      return true;
  }
  return false;
}

// Marks client authentication settings that a variable has emptied, since they admit everyone.
struct LostGuards {
  const std::set<size_t>& gaps;
  std::string_view written;  // The caller's text, with its variables.
  std::set<size_t> lines = {};
  std::set<size_t> lines_of_partial_keys = {};

  void mark(YamlNode& node, std::string_view listener = "", std::string_view parent = "") {
    constexpr std::string_view listeners[] = {"syslog",
                                              "loki_push_api",
                                              "heroku_drain",
                                              "gcplog",
                                              "receivers",
                                              "jaeger_remote_sampling",
                                              "app_agent_receiver_configs"};
    for (YamlNode& item : node.items) {
      constexpr std::string_view path_in_item[] = {"", "server", "api_key"};
      const bool has_gap = gaps.contains(item.line) || gaps.contains(item.line - 1);
      if (parent == "app_agent_receiver_configs" && item.is_null() && has_gap)
        put(item, path_in_item, item.line);
      else
        mark(item, listener);
    }
    for (YamlMember& member : node.members) {
      const std::string_view key = member.key;
      // The receiver for Kafka is a client.
      if (listener == "receivers" && key.starts_with("kafka")) continue;
      mark(member.value, contains(listeners, key) ? key : listener, key);
      const auto path = guard_at(listener, parent, key);
      if (path.empty()) continue;
      // A guard's value may stand on the line below its key.
      const bool has_gap =
          gaps.contains(member.line) ||
          (path.size() == 1 && gaps.contains(member.line + 1) &&
           std::ranges::count(node.members, member.line + 1, &YamlMember::line) == 0);
      // A bare `grpc:` is usual, so a gap in its comment or beside it doesn't count.
      const bool is_protocol = path.size() > 2 && path[1] == "tls";
      if (!has_gap || (is_protocol && !has_variable_for(key, written))) continue;
      if (member.value.is_null() || (path.size() == 1 && trim(member.value.text).empty()))
        put(member.value, path, member.line);
      else if (key == "api_key" && gaps.contains(member.value.line))
        lines_of_partial_keys.insert(member.line);
      // The program's own server only uses its CA if it demands certificates.
      if (listener.empty() && key == "client_ca_file" &&
          node.text_of("client_auth_type") != "RequireAndVerifyClientCert")
        lines.erase(member.line);
    }
  }

  void put(YamlNode& value, std::span<const std::string_view> path, size_t line) {
    const YamlNode lost{
        .kind = YamlNode::Kind::scalar, .text = std::string(lost_guard), .line = line};
    lines.insert(line);
    value = lost;
    if (path.size() == 1) return;
    value = {.kind = YamlNode::Kind::map, .line = line};
    if (path.front() == "http_tls_config")
      value.members = {{"cert_file", line, lost}, {"key_file", line, lost}};
    value.members.push_back({std::string(path[1]), line, {}});
    put(value.members.back().value, path.subspan(1), line);
  }
};

Conversion refuse(std::string_view why) {
  Conversion result;
  result.diagnostics.add(Severity::critical, fmt::format("failed to parse Static config: {}", why));
  return result;
}

// Converts a text whose variables have been replaced.
Conversion convert_expanded(const Input& input, const Flags& flags, const std::set<size_t>& gaps,
                            std::string_view written) {
  auto root = read_source_file(input.text);
  if (!root) return refuse(root.error().message());
  LostGuards lost{gaps, written};
  lost.mark(*root);
  SourceReader reader;
  rename_old_sections(*root, reader);
  Conversion result;
  std::vector<Component> components;
  convert_all({.root = *root,
               .catalogue = input.catalogue,
               .purpose = input.purpose,
               .reader = reader,
               .diagnostics = result.diagnostics,
               .components = components},
              flags);
  if (const auto right = reader.result(); !right) return refuse(right.error().message());
  finish(std::move(components), input.catalogue, result);
  result.text = replace_text(result.text, quote(lost_guard), empty_variable, -1);
  if (!result.text.contains(empty_variable)) lost.lines.clear();
  for (const size_t line : lost.lines)
    result.diagnostics.add(Severity::warning,
                           "a variable that guards a server is empty, so it lets nobody in", line);
  for (const size_t line : lost.lines_of_partial_keys)
    result.diagnostics.add(Severity::warning,
                           "a variable at api_key is empty, so what is left is the key", line);
  return result;
}

}  // namespace

Conversion convert(const Input& input) {
  const Flags flags = read_flags(input.extra_arguments);
  Input expanded = input;
  std::set<size_t> gaps;
  if (flags.expands_environment) {
    auto text = substitute(input.text, &gaps);
    if (!text)
      return refuse(
          fmt::format("error loading config file convert: unable to substitute config with "
                      "environment variables: {}",
                      text.error().message()));
    expanded.text = *std::move(text);
    // The closing brace shows that the file isn't cut off, however short the value is.
    if (input.text.ends_with('}')) expanded.text += '\n';
    add_indirect_gaps(expanded.text, gaps);
  }
  const auto convert_text = [&](const Input& each) {
    return convert_expanded(each, flags, gaps, input.text);
  };
  if (!input.former_guards) return convert_text(expanded);
  // The search for a cut needs the expanded text, since the file itself need not be valid YAML.
  auto root = read_source_file(expanded.text);
  if (root) LostGuards{gaps, input.text}.mark(*root);
  return convert_without_cut_listener(std::move(expanded), root, convert_text);
}

bool expands_environment(const std::vector<std::string>& arguments) {
  return read_flags(arguments).expands_environment;
}

}  // namespace alloy::convert::agent
