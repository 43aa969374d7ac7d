#include "convert/promtail/promtail.h"

#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/outline.h"
#include "convert/prometheus/scrape.h"
#include "convert/promtail/clients.h"
#include "convert/promtail/scrape.h"
#include "convert/promtail/server.h"
#include "convert/source_file.h"

namespace alloy::convert::promtail {
namespace {

constexpr std::string_view root_fields[] = {
    "global",        "server",        "client",  "clients", "positions", "scrape_configs",
    "target_config", "limits_config", "options", "tracing", "wal"};
constexpr std::string_view default_positions = "/var/log/positions.yaml";

// These configuration sections are the same in Grafana Agent.
constexpr Outline part_outlines[] = {
    {"global/file_watch_config", "file.WatchConfig", "min_poll_frequency max_poll_frequency"},
    {"positions", "positions.Config", "filename", "sync_period ignore_invalid_yaml"},
    {"target_config", "file.Config", "sync_period stdin"},
    {"limits_config", "limit.Config",
     "readline_rate readline_burst readline_rate_enabled readline_rate_drop max_streams "
     "max_line_size max_line_size_truncate"},
    {"clients/*", "client.raw", "*", "stream_lag_labels"},
    {"clients/*/tls_config", "config.plain", "*", "max_version"},
    {"client/tls_config", "config.plain", "*", "max_version"},
    {"scrape_configs/*/kafka/authentication/tls_config", "config.plain",
     "ca cert key ca_file cert_file key_file server_name insecure_skip_verify min_version",
     "max_version"},
    {"scrape_configs/*/kafka/authentication/sasl_config", "scrapeconfig.KafkaSASLConfig",
     "mechanism user password use_tls ca cert key ca_file cert_file key_file server_name "
     "insecure_skip_verify min_version",
     "max_version"},
};

constexpr Outline own_outlines[] = {
    {"global", "config.GlobalConfig", "file_watch_config"},
    {"tracing", "tracing.Config", "enabled"},
    {"wal", "wal.Config", "enabled dir cleanSegmentsOlderThan watchConfig"},
    {"wal/watchConfig", "wal.WatchConfig", "minReadFrequency maxReadFrequency"},
    {"options", "config.Options", "", "stream_lag_labels"},
    {"server/http_tls_config", "server.TLSConfig",
     "cert key client_ca cert_file key_file client_auth_type client_ca_file"},
    {"server/grpc_tls_config", "server.TLSConfig",
     "cert key client_ca cert_file key_file client_auth_type client_ca_file"},
};

// Returns the member with this name, or an empty node if it is missing.
const YamlNode& part(const YamlNode& root, std::string_view name) {
  static const YamlNode none;
  const YamlNode* found = root.find(name);
  return found == nullptr ? none : *found;
}

void check_server(const YamlNode& server, Diagnostics& diagnostics) {
  if (server.is_true("profiling_enabled")) {
    diagnostics.add(Severity::warning,
                    "server.profiling_enabled is not supported - use Alloy's main HTTP server's "
                    "profiling endpoints instead");
  }
  if (!server.says("register_instrumentation", false)) {
    diagnostics.add(Severity::warning,
                    "Alloy's metrics are different from the metrics emitted by Promtail. If you "
                    "rely on Promtail's metrics, you must change your configuration, for example, "
                    "your alerts and dashboards.");
  }
  if (const auto level = server.text_of("log_level"); !level.empty() && level != "info") {
    diagnostics.add(Severity::warning,
                    "The converter does not support converting the provided server.log_level "
                    "config: The equivalent feature in Alloy is to use the logging config block to "
                    "set the level argument.");
  }
  if (!server.text_of("http_path_prefix").empty())
    diagnostics.add(Severity::error, "server.http_path_prefix is not supported");
  if (server.says("health_check_target", false)) {
    diagnostics.add(Severity::warning,
                    "server.health_check_target disabling is not supported in Alloy");
  }
}

void check_stdin(const YamlNode& root, Diagnostics& diagnostics) {
  if (part(root, "target_config").is_true("stdin")) {
    diagnostics.add(Severity::error,
                    "reading targets from stdin is not supported in Alloy configuration file");
  }
}

void check(const YamlNode& root, Diagnostics& diagnostics) {
  if (part(root, "wal").is_true("enabled"))
    diagnostics.add(Severity::error, "Promtail's WAL is currently not supported in Alloy");
  if (part(root, "limits_config").is_true("readline_rate_enabled")) {
    diagnostics.add(Severity::warning,
                    "limits_config rate limiting settings (readline_rate, readline_burst, "
                    "readline_rate_drop) have been converted to stage.limit stages in each "
                    "loki.process component. Unlike Promtail's global rate limiter, these limits "
                    "apply independently per pipeline rather than across all pipelines combined.");
  }
  if (part(root, "tracing").text_of("enabled") != "false") {
    diagnostics.add(Severity::warning,
                    "If you have a tracing set up for Promtail, it cannot be migrated to Alloy "
                    "automatically. Refer to the documentation on how to configure tracing in "
                    "Alloy.");
  }
  check_stdin(root, diagnostics);
  check_server(part(root, "server"), diagnostics);
}

std::vector<Component> convert_clients(const Part& part_of, SourceReader& reader) {
  const YamlNode& root = part_of.root;
  std::vector<YamlNode> configs;
  for (const YamlNode& client : reader.items(root.find("clients"), "client.Config"))
    configs.push_back(client);
  // `client` is the older way to configure a single client.
  if (const YamlNode& single = part(root, "client"); !single.text_of("url").empty())
    configs.push_back(single);
  const std::string_view streams = part(root, "limits_config").text_of("max_streams");
  std::vector<Component> components;
  for (const YamlNode& config : configs) {
    components.push_back(convert_client(config, numbered_label(part_of.label, components.size()),
                                        part_of.catalogue, reader));
    if (!streams.empty())
      components.back().arguments.set("max_streams", Value::string(std::string(streams)));
  }
  return components;
}

Shared read_shared(const YamlNode& root, Catalogue catalogue,
                   const std::vector<Component>& clients) {
  Shared shared{.limits = part(root, "limits_config"), .catalogue = catalogue};
  for (const Component& client : clients) shared.receivers.push_back(client.id() + ".receiver");
  const std::string_view positions = part(root, "positions").text_of("filename");
  shared.positions_file = positions.empty() ? default_positions : positions;
  shared.sync_period = part(root, "target_config").text_of("sync_period");
  const YamlNode& watch = part(part(root, "global"), "file_watch_config");
  for (std::string_view name : {"min_poll_frequency", "max_poll_frequency"}) {
    if (const auto given = watch.text_of(name); !given.empty())
      shared.file_watch.set(name, Value::string(std::string(given)));
  }
  return shared;
}

void convert_all(const Part& whole, std::string prefix, SourceReader& reader,
                 Diagnostics& diagnostics, std::vector<Component>& components) {
  check_outlines(whole.root, part_outlines, whole.purpose, reader, diagnostics);
  std::vector<Component> clients = convert_clients(whole, reader);
  if (const YamlNode& scrapes = part(whole.root, "scrape_configs");
      clients.empty() && !scrapes.items.empty())
    diagnostics.add(Severity::warning, "There are no clients, so the logs go nowhere",
                    scrapes.line);
  Shared shared = read_shared(whole.root, whole.catalogue, clients);
  shared.label_prefix = std::move(prefix);
  shared.purpose = whole.purpose;
  std::set<std::string_view> jobs;
  for (const YamlNode& scrape :
       reader.items(whole.root.find("scrape_configs"), "scrapeconfig.Config")) {
    const std::string_view job = scrape.text_of("job_name");
    if (!jobs.insert(job).second)
      reader.refuse(fmt::format("found multiple scrape configs with job name {}", quote(job)));
    prometheus::check_scrape_outline(scrape, whole.purpose, reader, diagnostics);
    convert_scrape(scrape, shared, reader, diagnostics, components);
  }
  for (Component& client : clients) components.push_back(std::move(client));
}

Conversion convert_root(const YamlNode& root, Catalogue catalogue, Purpose purpose) {
  Conversion result;
  SourceReader reader;
  reader.check_names(root, "promtailconvert.Config", root_fields);
  check_outlines(root, own_outlines, purpose, reader, result.diagnostics);
  check_own_server(part(root, "server"), purpose, reader, result.diagnostics);
  check(root, result.diagnostics);
  std::vector<Component> components;
  convert_all({root, "default", catalogue, purpose}, "", reader, result.diagnostics, components);
  if (auto right = reader.result(); !right) {
    result.diagnostics = {};
    result.diagnostics.add(Severity::critical, fmt::format("failed to parse Promtail config: {}",
                                                           right.error().message()));
    return result;
  }
  finish(std::move(components), catalogue, result);
  return result;
}

}  // namespace

Conversion convert(const Input& input) {
  if (auto refused = refuse_extra_arguments(input, "promtail")) return *std::move(refused);
  auto root = read_source_file(input.text);
  if (!root) {
    Conversion result;
    result.diagnostics.add(Severity::critical, fmt::format("failed to parse Promtail config: {}",
                                                           root.error().message()));
    return result;
  }
  return convert_root(*root, input.catalogue, input.purpose);
}

void convert_part(const Part& part, SourceReader& reader, Diagnostics& diagnostics,
                  std::vector<Component>& components) {
  if (part.purpose == Purpose::text) check_stdin(part.root, diagnostics);
  convert_all(part, part.label, reader, diagnostics, components);
}

}  // namespace alloy::convert::promtail
