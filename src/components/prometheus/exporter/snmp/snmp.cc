// prometheus.exporter.snmp asks devices over SNMP and exposes what they answer.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/executor.h"
#include "base/file.h"
#include "base/text.h"
#include "components/prometheus/exporter/snmp/built_in.h"
#include "components/prometheus/exporter/snmp/samples.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/probed_targets.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/url.h"
#include "text/patterns/glob.h"

namespace alloy::prometheus::exporter_snmp {
namespace {

struct TargetArguments {
  std::string name;
  std::string address;
  std::string module;
  std::string auth;
  std::string walk_params;
  std::string snmp_context;
  std::map<std::string, std::string> labels;

  static constexpr auto schema() {
    using T = TargetArguments;
    return fields(
        label<&T::name>("Name of the target, which its job has, too."),
        required<&T::address>("address", "Address of the device."),
        optional<&T::module>("module", "Modules to read, separated by commas."),
        optional<&T::auth>("auth", "Name of the login to use."),
        optional<&T::walk_params>("walk_params", "Name of the walk_param block to use."),
        optional<&T::snmp_context>("snmp_context", "Context to use instead of the login's."),
        optional<&T::labels>("labels", "Labels of the target."));
  }
};

struct WalkArguments {
  std::string name;
  uint32_t max_repetitions = 25;
  int retries = 3;
  Duration timeout = 5s;
  bool use_unconnected_udp_socket = false;

  static constexpr auto schema() {
    using T = WalkArguments;
    return fields(
        label<&T::name>("Name by which targets refer to it."),
        optional<&T::max_repetitions>("max_repetitions", "Maximum number of objects per response."),
        optional<&T::retries>("retries", "Number of retries."),
        optional<&T::timeout>("timeout", "Timeout for a response."),
        optional<&T::use_unconnected_udp_socket>("use_unconnected_udp_socket",
                                                 "Whether responses may come from another address.")
            .ignored("Only responses of the device are accepted."));
  }
};

struct Arguments {
  std::string config_file;
  int concurrency = 1;
  OptionalSecret config;
  std::string config_merge_strategy = "replace";
  std::vector<TargetArguments> target_blocks;
  std::vector<WalkArguments> walk_params;
  TargetList targets;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::config_file>(
            "config_file",
            "Path of a file with modules and logins, in the format of snmp_exporter."),
        optional<&T::concurrency>("concurrency", "Number of modules to read in parallel."),
        optional<&T::config>("config",
                             "Modules and logins as text, in the format of snmp_exporter.")
            .hidden(),
        optional<&T::config_merge_strategy>(
            "config_merge_strategy", "What to do with the built-in modules: replace or merge."),
        blocks<&T::target_blocks>("target", "A device to query."),
        blocks<&T::walk_params>("walk_param", "Settings for timeouts and retries."),
        optional<&T::targets>("targets", "Devices as a list, instead of `target` blocks."));
  }
  Result<> validate() const;
};

Result<> Arguments::validate() const {
  if (!config_file.empty() && !config.empty())
    return fail("config and config_file are mutually exclusive");
  if (!target_blocks.empty() && !targets.empty())
    return fail("the block `target` and the attribute `targets` are mutually exclusive");
  if (config_merge_strategy != "replace" && config_merge_strategy != "merge")
    return fail("config_merge_strategy must be `replace` or `merge`");
  for (const auto& target : targets) {
    if (!target.has("name")) return fail("all targets must have a `name`");
    if (!target.has("address") && !target.has("__address__"))
      return fail("all targets must have an `address` or an `__address__` label");
  }
  if (config.empty()) return {};
  if (const auto read = read_config(config.value); !read)
    return fail("invalid snmp_exporter config: " + read.error().message());
  return {};
}

TargetArguments read_target(const Target& labels) {
  TargetArguments target;
  const std::map<std::string_view, std::string*> known = {{"name", &target.name},
                                                          {"address", &target.address},
                                                          {"__address__", &target.address},
                                                          {"module", &target.module},
                                                          {"auth", &target.auth},
                                                          {"walk_params", &target.walk_params},
                                                          {"snmp_context", &target.snmp_context}};
  for (const auto& [key, value] : labels.labels()) {
    if (key == "target") continue;  // "target" is the SNMP address, not a label.
    const auto field = known.find(key);
    (field == known.end() ? target.labels[std::string(key)] : *field->second) = value;
  }
  return target;
}

Target make_target(const Target& base, const TargetArguments& target) {
  std::vector<Label> labels;
  for (const auto& [name, value] : target.labels) labels.push_back({name, value});
  // If several labels have the same name, the last one counts.
  for (const Label& label : base.labels()) labels.push_back(label);
  const std::string job = fmt::format("{}/{}", base.get("job"), target.name);
  labels.push_back({"job", job});
  const std::array<std::pair<std::string_view, const std::string*>, 6> parameters = {
      {{"__param_name", &target.name},
       {"__param_target", &target.address},
       {"__param_module", &target.module},
       {"__param_auth", &target.auth},
       {"__param_walk_params", &target.walk_params},
       {"__param_snmp_context", &target.snmp_context}}};
  for (const auto& [name, value] : parameters)
    if (!value->empty()) labels.push_back({name, *value});
  return Target(std::move(labels));
}

// Logins of version 3 cost some time to make.
using Users = std::map<std::string, std::shared_ptr<const net::SnmpUser>, std::less<>>;

Result<Users> make_users(const Config& config) {
  Users users;
  for (const auto& [name, auth] : config.auths) {
    if (auth.version != 3) continue;
    const bool is_signed = auth.security_level != "noAuthNoPriv";
    const bool is_private = auth.security_level == "authPriv";
    auto user = net::SnmpUser::create({.name = auth.username,
                                       .auth_protocol = is_signed ? auth.auth_protocol : "",
                                       .auth_password = auth.password,
                                       .priv_protocol = is_private ? auth.priv_protocol : "",
                                       .priv_password = auth.priv_password});
    if (!user) return std::unexpected(std::move(user).error().with_context("auth " + name));
    users.emplace(name, *std::move(user));
  }
  return users;
}

// The settings of one scrape.
struct Request {
  std::string address;
  std::string auth = "public_v2";
  std::string context;
  std::string walk;
  std::vector<std::string> modules;
};

Request read_request(std::string_view query) {
  Request request;
  for (auto& [name, value] : net::parse_query(query)) {
    if (value.empty()) continue;
    if (name == "target") request.address = value;
    if (name == "auth") request.auth = value;
    if (name == "snmp_context") request.context = value;
    if (name == "walk_params") request.walk = value;
    if (name != "module") continue;
    for (const std::string_view module : split(value, ','))
      if (!contains(request.modules, module)) request.modules.emplace_back(module);
  }
  if (request.modules.empty()) request.modules = {"if_mib"};
  return request;
}

class Snmp final : public MetricsSource {
 public:
  Snmp(Arguments arguments, Config config, Users users, AnyExecutor blocking)
      : arguments_(std::move(arguments)),
        config_(std::move(config)),
        users_(std::move(users)),
        blocking_(std::move(blocking)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  // The totals over all modules of a scrape.
  struct Sums {
    Result<> result;
    net::SnmpClient::Counts counts;
  };
  Result<WalkSettings> settings_of(const Module& module, const std::string& name) const;
  Task<> read_module(std::shared_ptr<const Request> request, std::string name, Scrape scrape,
                     Metrics* out, Sums* sums);
  Task<Result<>> ask(net::SnmpOptions options, std::string name,
                     std::shared_ptr<const Module> module, WalkSettings settings, Metrics* out,
                     Sums* sums) const;

  const Arguments arguments_;
  const Config config_;
  BuiltInModules built_in_;
  const Users users_;
  const AnyExecutor blocking_;
};

Result<WalkSettings> Snmp::settings_of(const Module& module, const std::string& name) const {
  if (name.empty()) return module.settings;
  const auto found = std::ranges::find(arguments_.walk_params, name, &WalkArguments::name);
  if (found == arguments_.walk_params.end())
    return fail("Unknown walk_params '" + name + "'", ErrorKind::invalid);
  return WalkSettings{.max_repetitions = std::max<uint32_t>(found->max_repetitions, 1),
                      .retries = std::max(found->retries, 0),
                      .timeout = found->timeout};
}

Task<Result<>> Snmp::ask(net::SnmpOptions options, std::string name,
                         std::shared_ptr<const Module> module, WalkSettings settings, Metrics* out,
                         Sums* sums) const {
  const SteadyTime start = real_clock().steady();
  const int version = options.version;
  const std::string address = options.address;
  CO_TRY(const auto client, co_await net::SnmpClient::connect(std::move(options), blocking_));
  const auto values = co_await read_device(client.get(), module, version, settings);
  const auto seconds = [&] {
    return std::chrono::duration<double>(real_clock().steady() - start).count();
  };
  const double walked = seconds();
  const net::SnmpClient::Counts& counts = client->counts();
  sums->counts.packets += counts.packets;
  sums->counts.retries += counts.retries;
  sums->counts.seconds.insert(sums->counts.seconds.end(), counts.seconds.begin(),
                              counts.seconds.end());
  if (!values)
    co_return fail(fmt::format("error walking target {}: {}", address, values.error().message()));
  add_samples(*module, *values, *out);
  const Metrics::Pairs labels = {{"module", name}};
  out->gauge("snmp_scrape_walk_duration_seconds", "Time SNMP walk/bulkwalk took.", labels, walked);
  out->gauge("snmp_scrape_packets_sent",
             "Packets sent for get, bulkget, and walk; including retries.", labels,
             static_cast<double>(counts.packets));
  out->gauge("snmp_scrape_packets_retried", "Packets retried for get, bulkget, and walk.", labels,
             static_cast<double>(counts.retries));
  out->gauge("snmp_scrape_pdus_returned", "PDUs returned from get, bulkget, and walk.", labels,
             static_cast<double>(values->size()));
  out->gauge("snmp_scrape_duration_seconds", "Total SNMP time scrape took (walk and processing).",
             labels, seconds());
  co_return Result<>();
}

Task<> Snmp::read_module(std::shared_ptr<const Request> request, std::string name, Scrape scrape,
                         Metrics* out, Sums* sums) {
  const auto module = find_module(config_, built_in_, name);
  if (!module) {
    sums->result = std::unexpected(module.error());
    co_return;
  }
  const auto auth = config_.auths.find(request->auth);
  if (auth == config_.auths.end()) {
    sums->result = fail("Unknown auth '" + request->auth + "'", ErrorKind::invalid);
    co_return;
  }
  const auto settings = settings_of(**module, request->walk);
  if (!settings) {
    sums->result = std::unexpected(settings.error());
    co_return;
  }
  std::string_view address = request->address;
  if (address.starts_with("udp://")) address.remove_prefix(6);
  const auto user = users_.find(request->auth);
  net::SnmpOptions options{
      .address = std::string(address),
      .version = auth->second.version,
      .community = auth->second.community,
      .user = user == users_.end() ? nullptr : user->second,
      .context = request->context.empty() ? auth->second.context_name : request->context,
      .retries = settings->retries,
      .timeout = settings->timeout,
      .deadline = scrape.deadline,
      .stop = scrape.stop};
  const auto asked = co_await ask(std::move(options), name, *module, *settings, out, sums);
  if (!asked) sums->result = asked;
}

Task<Result<>> Snmp::collect(Scrape scrape, Metrics* out) {
  const auto request = std::make_shared<const Request>(read_request(scrape.query));
  if (request->address.empty())
    co_return fail("'target' parameter must be specified once", ErrorKind::invalid);
  Sums sums;
  co_await run_side_by_side(
      request->modules.size(), static_cast<size_t>(std::max(arguments_.concurrency, 1)),
      [&](size_t i) { return read_module(request, request->modules[i], scrape, out, &sums); });
  CO_TRY(sums.result);
  Metrics::HistogramValues durations{.count = sums.counts.seconds.size()};
  double bound = 0.0001;
  for (int i = 0; i < 15; ++i, bound *= 2) durations.buckets[bound] = 0;
  for (const double seconds : sums.counts.seconds) {
    durations.sum += seconds;
    for (auto& [limit, below] : durations.buckets) below += seconds <= limit ? 1 : 0;
  }
  out->histogram("snmp_packet_duration_seconds", "A histogram of latencies for SNMP packets.", {},
                 durations);
  out->counter("snmp_packets_total", "Number of SNMP packet sent, including retries.", {},
               static_cast<double>(sums.counts.packets));
  out->counter("snmp_packet_retries_total", "Number of SNMP packet retries.", {},
               static_cast<double>(sums.counts.retries));
  out->gauge("snmp_request_in_flight", "Current number of SNMP scrapes being requested.", {}, 1);
  out->counter("snmp_unexpected_pdu_type_total", "Unexpected Go types in a PDU.", {}, 0);
  co_return Result<>();
}

// Reads all files that match a pattern. Later ones take precedence.
Result<Config> read_files(const std::string& pattern) {
  TRY(const Glob glob, Glob::parse(pattern));
  TRY(const std::vector<std::string> paths, glob.find());
  Config all;
  for (const std::string& path : paths) {
    TRY(const std::string text, read_file(path));
    TRY(Config config, read_config(text));
    for (auto& [name, auth] : config.auths) all.auths.insert_or_assign(name, std::move(auth));
    for (auto& [name, module] : config.modules)
      all.modules.insert_or_assign(name, std::move(module));
  }
  return all;
}

Result<Config> make_config(const Arguments& arguments, const Logger& logger) {
  Config config;
  if (!arguments.config_file.empty()) {
    auto read = read_files(arguments.config_file);
    if (!read)
      return fail("failed to load snmp config from file " + arguments.config_file + ": " +
                  read.error().message());
    config = *std::move(read);
  } else if (!arguments.config.empty()) {
    TRY(config, read_config(arguments.config.value));
  }
  const bool is_empty = config.auths.empty() && config.modules.empty();
  if (is_empty && !arguments.config_file.empty()) {
    logger.warn("No modules and logins in config_file, so the built-in ones are used",
                {{"config_file", arguments.config_file}});
  }
  if (!is_empty && arguments.config_merge_strategy == "replace") return config;
  // The user's entries take precedence over built-in ones with the same name.
  config.auths.insert(built_in_auths().begin(), built_in_auths().end());
  config.has_built_in_modules = true;
  return config;
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(Config config, make_config(arguments, options.logger));
  TRY(Users users, make_users(config));
  const auto targets = all_targets(arguments.target_blocks, arguments.targets, read_target);
  for (const TargetArguments& target : targets) {
    if (target.name.empty() || target.address.empty())
      return fail("failed to load snmp_targets; the `name` and `address` fields are mandatory");
  }
  return Exporter{.instance = options.global_id(),
                  .source = std::make_shared<Snmp>(std::move(arguments), std::move(config),
                                                   std::move(users), options.executor.blocking()),
                  .targets = [targets](const Target& own) {
                    std::vector<Target> made;
                    for (const TargetArguments& target : targets)
                      made.push_back(make_target(own, target));
                    return made;
                  }};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_snmp

namespace alloy {

extern constexpr ComponentType prometheus_exporter_snmp =
    exporter_type<prometheus::exporter_snmp::Arguments, prometheus::exporter_snmp::make>(
        "prometheus.exporter.snmp", "Exports metrics of devices that support SNMP.");

}  // namespace alloy
