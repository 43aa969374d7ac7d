// prometheus.exporter.blackbox probes endpoints from outside: over HTTP, TCP, DNS, ICMP and gRPC.

#include <fmt/format.h>

#include "components/prometheus/exporter/blackbox/handler.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/probed_targets.h"
#include "net/tls/tls_material.h"
#include "services/identity.h"

namespace alloy::prometheus::exporter_blackbox {
namespace {

struct TargetArguments {
  std::string name;
  std::string address;
  std::string module;
  std::map<std::string, std::string> labels;

  static constexpr auto schema() {
    using T = TargetArguments;
    return fields(required<&T::name>("name", "Name of the target; part of its job label."),
                  required<&T::address>("address", "Address to probe."),
                  optional<&T::module>("module", "Module to use; http_2xx by default."),
                  optional<&T::labels>("labels", "Labels of the target."));
  }
};

struct Arguments {
  std::string config_file;
  OptionalSecret config;
  std::vector<TargetArguments> target_blocks;
  Duration probe_timeout_offset = 500ms;
  TargetList targets;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::config_file>("config_file", "Path of a YAML file with modules."),
        optional<&T::config>("config", "Modules as YAML.").hidden(),
        blocks<&T::target_blocks>("target", "A target to probe."),
        optional<&T::probe_timeout_offset>("probe_timeout_offset",
                                           "Time before the timeout of the scrape at which a probe "
                                           "gives up, so that it can report the failure."),
        optional<&T::targets>("targets", "Targets as a list, instead of `target` blocks."));
  }
  Result<> validate() const;
};

Result<> Arguments::validate() const {
  if (!config_file.empty() && !config.value.empty())
    return fail("config and config_file are mutually exclusive");
  if (config_file.empty() && config.value.empty()) return fail("config or config_file must be set");
  if (const auto modules = read_modules(config.value); !modules)
    return fail("invalid blackbox_exporter config: " + modules.error().message());
  if (!target_blocks.empty() && !targets.empty())
    return fail("the block `target` and the attribute `targets` are mutually exclusive");
  for (const auto& target : targets) {
    if (!target.has("name")) return fail("all targets must have a `name`");
    if (!target.has("address") && !target.has("__address__"))
      return fail("all targets must have an `address` or an `__address__` label");
  }
  return {};
}

TargetArguments read_target(const Target& labels) {
  TargetArguments target;
  target.address = labels.get(labels.has("address") ? "address" : "__address__");
  for (const auto& [key, value] : labels.labels()) {
    if (key == "name") {
      target.name = value;
    } else if (key == "module") {
      target.module = value;
    } else if (key != "address" && key != "__address__") {
      target.labels.emplace(key, value);
    }
  }
  return target;
}

Target make_target(const Target& base, const TargetArguments& target) {
  const std::string job = fmt::format("{}/{}", base.get("job"), target.name);
  std::vector<Label> labels;
  for (const auto& [name, value] : target.labels) labels.push_back({name, value});
  // If several labels have the same name, the last one counts.
  for (const Label& label : base.labels()) labels.push_back(label);
  labels.push_back({"job", job});
  labels.push_back({"__param_target", target.address});
  if (!target.module.empty()) labels.push_back({"__param_module", target.module});
  return Target(std::move(labels));
}

class Blackbox final : public MetricsHandler {
 public:
  explicit Blackbox(Prober prober) : prober_(std::make_shared<const Prober>(std::move(prober))) {}

  Task<net::ServerResponse> answer(net::ServerRequest request) override {
    return exporter_blackbox::answer(prober_, std::move(request));
  }

 private:
  const std::shared_ptr<const Prober> prober_;
};

Result<Modules> modules_of(const Arguments& arguments, const Logger& logger) {
  if (arguments.config_file.empty()) return read_modules(arguments.config.value, &logger);
  const std::string what = "failed to load blackbox config from file " + arguments.config_file;
  const auto text = net::read_file(arguments.config_file);
  if (!text) return fail(what + ": error reading config file: " + text.error().message());
  auto read = read_modules(*text, &logger);
  if (!read) return fail(what + ": error parsing config file: " + read.error().message());
  return read;
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(Modules read, modules_of(arguments, options.logger));
  const auto targets = all_targets(arguments.target_blocks, arguments.targets, read_target);
  for (const TargetArguments& target : targets)
    if (target.name.empty() || target.address.empty())
      return fail("failed to load blackbox_targets; the `name` and `address` fields are mandatory");
  const auto* identity = options.services.find<Identity>();
  return Exporter{.instance = options.global_id(),
                  .source = std::make_shared<Blackbox>(Prober{
                      .modules = std::move(read),
                      .timeout_offset = arguments.probe_timeout_offset,
                      .clients = std::make_shared<Clients>(options.executor.any()),
                      .blocking = options.executor.blocking(),
                      .user_agent = "Blackbox Exporter/" + (identity ? identity->version : "dev"),
                      .logger = options.logger}),
                  .targets = [targets](const Target& own) {
                    std::vector<Target> made;
                    for (const TargetArguments& target : targets)
                      made.push_back(make_target(own, target));
                    return made;
                  }};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_blackbox

namespace alloy {

extern constexpr ComponentType prometheus_exporter_blackbox =
    exporter_type<prometheus::exporter_blackbox::Arguments, prometheus::exporter_blackbox::make>(
        "prometheus.exporter.blackbox",
        "Probes endpoints from outside, over HTTP, TCP, DNS, ICMP and gRPC.");

}  // namespace alloy
