// The arguments of beyla.ebpf. Their names are those of Beyla's own configuration, where
// beyla_config.h doesn't say otherwise.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/beyla/ebpf/discovery_arguments.h"
#include "components/beyla/ebpf/ebpf_arguments.h"
#include "components/beyla/ebpf/metrics_arguments.h"
#include "components/beyla/ebpf/network_arguments.h"
#include "components/beyla/ebpf/selectors.h"
#include "schema/fields.h"
#include "signals/otlp/consumer.h"

namespace alloy::beyla::ebpf {

struct Routes {
  std::string ignore_mode;
  std::vector<std::string> ignored_patterns;
  int64_t max_path_segment_cardinality = 0;
  std::vector<std::string> patterns;
  std::string unmatched;
  std::string wildcard_char;

  static constexpr auto schema() {
    using T = Routes;
    return fields(
        optional<&T::ignore_mode>("ignore_mode",
                                  "What to drop for `ignored_patterns`: all, traces or metrics."),
        optional<&T::ignored_patterns>("ignored_patterns", "Paths to ignore."),
        optional<&T::max_path_segment_cardinality>(
            "max_path_segment_cardinality",
            "Number of different values after which a part of a path becomes a wildcard."),
        optional<&T::patterns>("patterns",
                               "Routes, with parameters in braces, such as /user/{id}."),
        optional<&T::unmatched>("unmatched",
                                "How to name requests without a route: heuristic, path, wildcard, "
                                "unset or low-cardinality."),
        optional<&T::wildcard_char>("wildcard_char",
                                    "Character that replaces the variable parts of a path."));
  }
};

struct Traces {
  std::vector<std::string> instrumentations;
  Sampler sampler;

  static constexpr auto schema() {
    using T = Traces;
    return fields(
        optional<&T::instrumentations>(
            "instrumentations",
            "Protocols to instrument: http, grpc, sql, redis, kafka and others; by default all."),
        block<&T::sampler>("sampler", "Which traces to keep."));
  }
};

struct AttributeFilter {
  std::string attr;
  std::string match;
  std::string not_match;
  std::optional<int64_t> greater_than;
  std::optional<int64_t> greater_equals;
  std::optional<int64_t> equals;
  std::optional<int64_t> not_equals;
  std::optional<int64_t> less_equals;
  std::optional<int64_t> less_than;

  static constexpr auto schema() {
    using T = AttributeFilter;
    return fields(
        required<&T::attr>("attr", "Name of the attribute."),
        optional<&T::match>("match", "Pattern that the value must match."),
        optional<&T::not_match>("not_match", "Pattern that the value must not match."),
        optional<&T::greater_than>("greater_than", "The value must be greater than this number."),
        optional<&T::greater_equals>("greater_equals", "The value must be at least this number."),
        optional<&T::equals>("equals", "The value must equal this number."),
        optional<&T::not_equals>("not_equals", "The value must not equal this number."),
        optional<&T::less_equals>("less_equals", "The value must be at most this number."),
        optional<&T::less_than>("less_than", "The value must be less than this number."));
  }
};

struct Filters {
  std::vector<AttributeFilter> application;
  std::vector<AttributeFilter> network;

  static constexpr auto schema() {
    using T = Filters;
    return fields(blocks<&T::application>("application", "Which requests to keep."),
                  blocks<&T::network>("network", "Which network flows to keep."));
  }
};

struct InternalMetrics {
  Duration bpf_metric_scrape_interval = 0s;
  std::string exporter;

  static constexpr auto schema() {
    using T = InternalMetrics;
    return fields(optional<&T::bpf_metric_scrape_interval>(
                      "bpf_metric_scrape_interval",
                      "How often to read the metrics of the programs in the kernel."),
                  optional<&T::exporter>(
                      "exporter", "How to export these metrics: prometheus, otel or disabled."));
  }
};

struct JavaAgent {
  Duration attach_timeout = 0s;
  bool debug = false;
  bool debug_instrumentation = false;
  std::optional<bool> enabled;

  static constexpr auto schema() {
    using T = JavaAgent;
    return fields(
        optional<&T::attach_timeout>("attach_timeout", "Timeout for attaching the agent."),
        optional<&T::debug>("debug", "Whether the agent logs its actions."),
        optional<&T::debug_instrumentation>("debug_instrumentation",
                                            "Whether the agent logs the code that it changes."),
        optional<&T::enabled>("enabled", "Whether the feature is enabled."));
  }
};

struct NodeJs {
  std::optional<bool> enabled;

  static constexpr auto schema() {
    using T = NodeJs;
    return fields(optional<&T::enabled>("enabled", "Whether to instrument these programs."));
  }
};

struct JvmRuntimeMetrics {
  bool enabled = false;
  Duration sampling_interval = 0s;

  static constexpr auto schema() {
    using T = JvmRuntimeMetrics;
    return fields(
        optional<&T::enabled>("enabled", "Whether to collect these metrics."),
        optional<&T::sampling_interval>("sampling_interval", "How often to read these metrics."));
  }
};

struct OutputArguments {
  std::vector<ReceiverPointer<otlp::Batch>> metrics;
  std::vector<ReceiverPointer<otlp::Batch>> logs;
  std::vector<ReceiverPointer<otlp::Batch>> traces;

  static constexpr auto schema() {
    using T = OutputArguments;
    return fields(optional<&T::metrics>("metrics", "Components that receive metrics."),
                  optional<&T::logs>("logs", "Components that receive logs.")
                      .ignored("Beyla produces no logs."),
                  optional<&T::traces>("traces", "Components that receive traces."));
  }
};

struct Arguments {
  std::string beyla_path;
  std::string open_port;
  std::string executable_name;
  bool debug = false;
  std::string log_level;
  std::string trace_printer;
  bool enforce_sys_caps = false;
  Routes routes;
  Attributes attributes;
  Discovery discovery;
  Metrics metrics;
  Traces traces;
  Ebpf ebpf;
  Filters filters;
  std::optional<OutputArguments> output;
  Injector injector;
  Stats stats;
  InternalMetrics internal_metrics;
  JavaAgent javaagent;
  NodeJs nodejs;
  JvmRuntimeMetrics jvm_runtime_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::beyla_path>(
            "beyla_path", "Path of the Beyla program; by default it is searched for in PATH.")
            .ours(),
        optional<&T::open_port>("open_port", "Deprecated: use `discovery`. Port of the service."),
        optional<&T::executable_name>("executable_name",
                                      "Deprecated: use `discovery`. Executable of the service."),
        optional<&T::debug>("debug",
                            "Whether Beyla logs debug messages; `log_level` is more precise."),
        optional<&T::log_level>("log_level", "Log level of Beyla: debug, info, warn or error."),
        optional<&T::trace_printer>(
            "trace_printer",
            "How to print spans to the log: disabled, counter, text, json or json_indent."),
        optional<&T::enforce_sys_caps>("enforce_sys_caps",
                                       "Whether Beyla exits if it lacks a capability."),
        block<&T::routes>("routes", "How to turn URL paths into routes."),
        block<&T::attributes>("attributes", "Attributes of the telemetry."),
        block<&T::discovery>("discovery", "Which processes to instrument."),
        block<&T::metrics>("metrics", "Metrics that Beyla exports."),
        block<&T::traces>("traces", "Traces that Beyla creates."),
        block<&T::ebpf>("ebpf", "How to instrument programs."),
        block<&T::filters>("filters", "Which telemetry to keep."),
        block<&T::output>("output", "Destinations of traces and metrics."),
        block<&T::injector>("injector", "How to add OpenTelemetry SDKs to programs in Kubernetes."),
        block<&T::stats>("stats", "Statistics of network connections."),
        block<&T::internal_metrics>("internal_metrics", "Beyla's own metrics."),
        block<&T::javaagent>("javaagent", "The agent that Beyla adds to Java programs."),
        block<&T::nodejs>("nodejs", "Node.js programs."),
        block<&T::jvm_runtime_metrics>("jvm_runtime_metrics", "Metrics of Java virtual machines."));
  }
  Result<> validate();  // It is defined in arguments_check.cc.
};

}  // namespace alloy::beyla::ebpf
