#include "app/run_options.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include <fmt/format.h>

#include "app/peer_discovery.h"
#include "base/text.h"
#include "cluster/limits.h"
#include "cluster/plan.h"
#include "values/argument_credentials.h"

namespace alloy::app {
namespace {

constexpr std::string_view no_effect = "This flag is deprecated and has no effect.";

CustomValue stability_value(Stability& target) {
  CustomValue value = {.type = "<stability_level>",
                       .set = [&target](std::string_view text) -> Result<> {
                         TRY(target, parse_stability(text));
                         return {};
                       },
                       .text = [&target] { return quote(name_of(target)); }};
  for (auto level :
       {Stability::generally_available, Stability::public_preview, Stability::experimental})
    value.words.emplace_back(name_of(level));
  return value;
}

void add_feature_flags(FlagSet& flags, SourceOptions& o) {
  flags.add({"stability.level", stability_value(o.stability),
             "Minimum stability level of features to allow: generally-available, public-preview or "
             "experimental"});
  flags.add({"feature.community-components.enabled", &o.community_components,
             "Allow components that the community maintains"});
}

void add_source_flags(FlagSet& flags, SourceOptions& o) {
  flags.add({"config.format", &o.format,
             "The format of the source file. Supported formats: otelcol, prometheus, promtail, "
             "static."});
  flags.add({"config.bypass-conversion-errors", &o.bypass_conversion_errors,
             "Go on when the conversion reports errors that are not critical"});
  flags.add({"config.extra-args", &o.extra_args,
             "Command line of the source program that belongs to the converted configuration"});
  add_feature_flags(flags, o);
}

void add_change_flags(FlagSet& flags, RunOptions& o) {
  const CustomValue on_failure = {
      .type = "<policy>",
      .words = {"apply", "keep"},
      .set = [&o](std::string_view text) -> Result<> {
        if (text != "apply" && text != "keep")
          return fail("it must be apply or keep", ErrorKind::invalid);
        o.keeps_on_failure = text == "keep";
        return {};
      },
      .text = [&o] { return quote(o.keeps_on_failure ? "keep" : "apply"); }};
  flags.add({"config.on-failure", on_failure,
             "What to do with a reload in which a component fails: apply the rest of it, or keep "
             "the former configuration"});
  flags.add({"config.watch", &o.watches_config, "Reload when the configuration's files change"});
  flags.add({"config.lock-file", &o.lock_file,
             "File from `alloy lock` that says what import.git and import.http may load"});
}

void add_http_flags(FlagSet& flags, RunOptions& o) {
  flags.add({"server.http.listen-addr", &o.listen_address, "Address to listen on for HTTP"});
  flags.add({"server.http.memory-addr", &o.memory_address,
             "Address that stands for the HTTP server inside this process"});
  flags.add({"server.http.ui-path-prefix", &o.ui_path_prefix, "Path below which the UI is served"});
  flags.add({"server.http.enable-pprof", &o.enable_pprof, "Serve profiles at /debug/pprof"});
  flags.add({"server.http.disable-support-bundle", &o.disable_support_bundle,
             "Do not serve support bundles at /-/support"});
  flags.add({"server.http.enable-graphql", &o.enable_graphql, "Serve GraphQL queries at /graphql"});
  flags.add({"server.http.enable-graphql-playground", &o.enable_graphql_playground,
             "Serve a page to try GraphQL queries at /graphql/playground"});
}

void add_cluster_flags(FlagSet& flags, ClusterOptions& o) {
  flags.add({"cluster.enabled", &o.enabled, "Run as a member of a cluster"});
  flags.add({"cluster.node-name", &o.node_name, "Name of this node; default: the host's name"});
  flags.add({"cluster.advertise-address", &o.advertise_address,
             "Address at which other nodes reach this one"});
  flags.add({"cluster.join-addresses", &o.join_addresses,
             "Comma-separated addresses of nodes to join; not with --cluster.discover-peers"});
  flags.add({"cluster.discover-peers", &o.discover_peers,
             "Where to look for nodes to join; not with --cluster.join-addresses"});
  flags.add({"cluster.advertise-interfaces", &o.advertise_interfaces,
             "Network interfaces whose address is advertised; \"all\" for every one"});
  flags.add({"cluster.rejoin-interval", &o.rejoin_interval,
             "How often to look for nodes and join them again; 0 for never"});
  flags.add({"cluster.max-join-peers", &o.max_join_peers,
             "How many of the found nodes to join at a time; 0 for all"});
  flags.add({"cluster.name", &o.name, "Nodes with another cluster name can't join"});
  flags.add({"cluster.enable-tls", &o.enable_tls, "Use TLS between the nodes"});
  flags.add({"cluster.tls-ca-path", &o.tls_ca_path, "File of the certificate authority"});
  flags.add({"cluster.tls-cert-path", &o.tls_cert_path, "File of the certificate"});
  flags.add({"cluster.tls-key-path", &o.tls_key_path, "File of the private key"});
  flags.add({"cluster.tls-server-name", &o.tls_server_name, "Server name to verify"});
  flags.add({"cluster.wait-for-size", &o.wait_for_size,
             "How many nodes to wait for before work is shared; 0 for none"});
  flags.add({"cluster.wait-timeout", &o.wait_timeout,
             "How long to wait for the nodes; 0 for as long as it takes"});
  flags.add({"cluster.placement", &o.placement, "How targets are assigned to nodes: ring or load"});
  flags.add(
      {"cluster.node-weight", &o.node_weight, "How much load this node takes, from 10 to 1000"});
  flags.add({"cluster.node-zone", &o.node_zone, "Zone whose targets this node takes first"});
  flags.add({"cluster.zone-label", &o.zone_label, "Label that names the zone of a target"});
  flags.add({.name = "cluster.use-discovery-v1",
             .target = &o.use_discovery_v1,
             .usage = "Without effect",
             .deprecated = std::string(no_effect)});
}

Result<> check_placement(const ClusterOptions& o) {
  const auto invalid = [](std::string message) {
    return fail(std::move(message), ErrorKind::invalid);
  };
  if (o.placement != "ring" && o.placement != "load")
    return invalid(
        fmt::format("--cluster.placement must be ring or load, not {}", quote(o.placement)));
  if (o.node_weight < cluster::weight_min || o.node_weight > cluster::weight_max)
    return invalid(fmt::format("--cluster.node-weight must be between {} and {}",
                               cluster::weight_min, cluster::weight_max));
  if (std::max(o.node_zone.size(), o.zone_label.size()) > cluster::name_bytes_max)
    return invalid(
        fmt::format("--cluster.node-zone and --cluster.zone-label can't be longer than {} bytes",
                    cluster::name_bytes_max));
  const ClusterOptions usual;
  if (o.placement == "ring" && (o.node_weight != usual.node_weight ||
                                o.node_zone != usual.node_zone || o.zone_label != usual.zone_label))
    return invalid(
        "--cluster.node-weight, --cluster.node-zone and --cluster.zone-label need "
        "--cluster.placement=load");
  return {};
}

// Flags that are accepted only with --stability.level=experimental.
Result<> check_experimental(const RunOptions& o) {
  const std::array<std::pair<bool, std::string_view>, 3> flags = {{
      {o.direct_fanout, "feature.prometheus.direct-fanout.enabled"},
      {o.enable_graphql, "server.http.enable-graphql"},
      {o.enable_graphql_playground, "server.http.enable-graphql-playground"},
  }};
  for (const auto& [given, name] : flags) {
    if (given && o.source.stability != Stability::experimental)
      return fail(fmt::format("'--{}' can only be used at experimental stability level. "
                              "Use --stability.level=experimental to enable.",
                              name),
                  ErrorKind::invalid);
  }
  return {};
}

}  // namespace

FlagSet feature_flags(SourceOptions& options) {
  FlagSet flags;
  add_feature_flags(flags, options);
  return flags;
}

FlagSet source_flags(SourceOptions& options) {
  FlagSet flags;
  add_source_flags(flags, options);
  return flags;
}

FlagSet run_flags(RunOptions& o) {
  FlagSet flags;
  add_source_flags(flags, o.source);
  add_change_flags(flags, o);
  add_http_flags(flags, o);
  add_cluster_flags(flags, o.cluster);
  flags.add({"cost.count-always", &o.always_counts_cost,
             "Count for the page Cost also while nobody looks at it"});
  flags.add({"disable-reporting", &o.disable_reporting, "Do not report the use of components"});
  flags.add({"storage.path", &o.storage_path, "Directory where components keep their data"});
  flags.add({"storage.fsync", &o.storage_is_synced,
             "Acknowledge data only when it survives a loss of power"});
  flags.add({"feature.component-shutdown-deadline", &o.shutdown_deadline,
             "How long a component may take to stop; 0 for as long as it takes"});
  flags.add({"feature.prometheus.direct-fanout.enabled", &o.direct_fanout,
             "Pass metrics on without a label store"});
  flags.add({"windows.priority", &o.windows_priority, "Priority of the process on Windows"});
  flags.add({.name = "feature.prometheus.metric-validation-scheme",
             .target = &o.metric_validation_scheme,
             .usage = "Without effect",
             .deprecated = std::string(no_effect)});
  return flags;
}

std::string describe_flags(RunOptions options) {
  std::string out = "help=false\n";
  const FlagSet flags = run_flags(options);
  for (const Flag& flag : flags.all()) {
    std::string text = value_text(flag);
    std::erase(text, '"');
    out += fmt::format("{}={}\n", flag.name, without_credentials(text));
  }
  return out;
}

Result<> check_options(const RunOptions& o) {
  TRY(check_experimental(o));
  if (!o.cluster.join_addresses.empty() && !o.cluster.discover_peers.empty()) {
    std::vector<std::string> peers;
    for (auto peer : split(o.cluster.join_addresses, ',')) peers.push_back(quote(peer));
    return fail(fmt::format("at most one of join peers and discover peers may be set, got join "
                            "peers [{}] and discover peers {}",
                            fmt::join(peers, " "), quote(o.cluster.discover_peers)),
                ErrorKind::invalid);
  }
  TRY(check_placement(o.cluster));
  TRY(check_peer_discovery(o.cluster.discover_peers));
  if (o.cluster.name.size() > cluster::label_bytes_max)
    return fail(
        fmt::format("--cluster.name can't be longer than {} bytes", cluster::label_bytes_max),
        ErrorKind::invalid);
  if (o.cluster.node_name.size() > cluster::name_bytes_max)
    return fail(
        fmt::format("--cluster.node-name can't be longer than {} bytes", cluster::name_bytes_max),
        ErrorKind::invalid);
  if (o.cluster.max_join_peers < 0 || o.cluster.wait_for_size < 0)
    return fail("--cluster.max-join-peers and --cluster.wait-for-size can't be negative",
                ErrorKind::invalid);
  if (o.windows_priority != "normal")
    return fail("--windows.priority is only supported on Windows", ErrorKind::invalid);
  return {};
}

}  // namespace alloy::app
