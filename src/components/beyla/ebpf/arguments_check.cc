// Checks the arguments as Beyla does, so that errors are reported with the configuration.
#include <algorithm>
#include <initializer_list>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/error_context.h"
#include "base/text.h"
#include "components/beyla/ebpf/arguments.h"
#include "text/number_text.h"

namespace alloy::beyla::ebpf {
namespace {

using Names = std::initializer_list<std::string_view>;

constexpr Names instrumentations = {"*",    "amqp",  "couchbase", "dns",       "genai", "gpu",
                                    "grpc", "http",  "kafka",     "memcached", "mongo", "mqtt",
                                    "nats", "redis", "sql",       "sunrpc"};
constexpr Names features = {"*",
                            "all",
                            "application",
                            "application_host",
                            "application_jvm",
                            "application_process",
                            "application_runtime",
                            "application_service_graph",
                            "application_span",
                            "application_span_otel",
                            "application_span_sizes",
                            "ebpf",
                            "network",
                            "network_flow_packets",
                            "network_inter_zone",
                            "stats",
                            "stats_tcp_failed_connections",
                            "stats_tcp_io",
                            "stats_tcp_retransmits",
                            "stats_tcp_rtt"};
// These features need a process to instrument.
constexpr Names process_features = {"*",
                                    "all",
                                    "application",
                                    "application_host",
                                    "application_process",
                                    "application_service_graph",
                                    "application_span",
                                    "application_span_otel",
                                    "application_span_sizes"};
constexpr Names samplers = {"always_off",
                            "always_on",
                            "parentbased_always_off",
                            "parentbased_always_on",
                            "parentbased_traceidratio",
                            "traceidratio"};
constexpr Names printers = {"counter", "disabled", "json", "json_indent", "text"};

std::string list(Names names) { return fmt::format("{}", fmt::join(names, ", ")); }

Result<> check_names(std::string_view what, const std::vector<std::string>& given, Names known) {
  for (const std::string& name : given) {
    if (!contains(known, name))
      return fail(fmt::format("{}: invalid value {}", what, quote(name)), ErrorKind::invalid);
  }
  return {};
}

Result<> check(const Sampler& sampler) {
  const auto refuse = [&](std::string_view why) {
    return fail(fmt::format("invalid arg {} for sampler {}: {}", quote(sampler.arg),
                            quote(sampler.name), why),
                ErrorKind::invalid);
  };
  if (sampler.name.empty()) return {};
  if (!contains(samplers, sampler.name)) {
    return fail(fmt::format("invalid sampler name {}. Valid values are: {}", quote(sampler.name),
                            list(samplers)),
                ErrorKind::invalid);
  }
  if (!sampler.name.ends_with("traceidratio")) return {};
  if (sampler.arg.empty()) {
    return fail(
        fmt::format("sampler {} requires an arg parameter with a ratio value between 0 and 1",
                    quote(sampler.name)),
        ErrorKind::invalid);
  }
  const auto ratio = parse_double(sampler.arg);
  if (!ratio) return refuse("must be a valid decimal number");
  if (!(*ratio >= 0 && *ratio <= 1)) return refuse("ratio must be between 0 and 1 (inclusive)");
  return {};
}

bool selects_something(const ServiceSelector& selector) {
  const PodSelector& pod = selector.kubernetes;
  const std::string* texts[] = {&selector.open_ports, &selector.exe_path,    &selector.cmd_args,
                                &pod.name_space,      &pod.pod_name,         &pod.deployment_name,
                                &pod.replicaset_name, &pod.statefulset_name, &pod.daemonset_name,
                                &pod.owner_name};
  return !pod.pod_labels.empty() ||
         std::ranges::any_of(texts, [](const std::string* text) { return !text->empty(); });
}

Result<> check_selectors(std::string_view what, const std::vector<ServiceSelector>& selectors) {
  for (size_t i = 0; i < selectors.size(); ++i) {
    if (selects_something(selectors[i])) continue;
    return fail(fmt::format("invalid {} configuration: discovery.services[{}] must define at least "
                            "one of: open_ports, exe_path, cmd_args, or kubernetes configuration",
                            what, i),
                ErrorKind::invalid);
  }
  return {};
}

Result<> check_samplers(std::string_view what, const std::vector<ServiceSelector>& selectors) {
  for (size_t i = 0; i < selectors.size(); ++i) {
    auto checked = check(selectors[i].sampler);
    if (checked) continue;
    return std::unexpected(std::move(checked).error().with_context(
        fmt::format("invalid sampler configuration in discovery.{}[{}]", what, i)));
  }
  return {};
}

Result<> check_discovery(const Discovery& discovery, bool needs_processes) {
  if (needs_processes) {
    if (discovery.services.empty() && discovery.survey.empty() && discovery.instrument.empty()) {
      return fail(
          "discovery.services, discovery.instrument, or discovery.survey is required when "
          "application features are enabled",
          ErrorKind::invalid);
    }
    TRY(check_selectors("discovery", discovery.services));
    TRY(check_selectors("survey", discovery.survey));
    TRY(check_selectors("instrument", discovery.instrument));
  }
  TRY(check_selectors("exclude_services", discovery.exclude_services));
  TRY(check_selectors("exclude_instrument", discovery.exclude_instrument));
  TRY(check_selectors("default_exclude_instrument", discovery.default_exclude_instrument));
  TRY(check_samplers("services", discovery.services));
  TRY(check_samplers("instrument", discovery.instrument));
  return check_samplers("survey", discovery.survey);
}

}  // namespace

std::string enum_error(CudaMode, std::string_view text) {
  return fmt::format("invalid value {} (valid: auto, on, off)", quote(text));
}

Result<> Arguments::validate() {
  if (trace_printer.empty()) trace_printer = "disabled";
  if (!contains(printers, trace_printer)) {
    return fail(fmt::format("trace_printer: invalid value {}. Valid values are: {}",
                            quote(trace_printer), list(printers)),
                ErrorKind::invalid);
  }
  TRY(check_names("metrics.instrumentations", metrics.instrumentations, instrumentations));
  TRY(check_names("metrics.features", metrics.features, features));
  TRY(check_names("traces.instrumentations", traces.instrumentations, instrumentations));
  TRY(with_context(check(traces.sampler), "invalid global sampler configuration"));
  if ((!traces.instrumentations.empty() || !traces.sampler.name.empty()) && !output) {
    return fail(
        "traces block is defined but output section is missing. When using traces configuration, "
        "you must define an output block",
        ErrorKind::invalid);
  }
  TRY(check_discovery(discovery, std::ranges::any_of(metrics.features, [](const auto& feature) {
                        return contains(process_features, feature);
                      })));
  if (internal_metrics.exporter == "otel" && (!output || output->metrics.empty())) {
    return fail("internal_metrics.exporter = \"otel\" requires output.metrics to be configured",
                ErrorKind::invalid);
  }
  return {};
}

}  // namespace alloy::beyla::ebpf
