// Selects the programs that Beyla instruments, and those that get an SDK.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/beyla/ebpf/selectors.h"
#include "schema/fields.h"

namespace alloy::beyla::ebpf {

struct RouteHarvesterAdvanced {
  Duration java_harvest_delay = 0s;

  static constexpr auto schema() {
    using T = RouteHarvesterAdvanced;
    return fields(optional<&T::java_harvest_delay>(
        "java_harvest_delay", "Delay before a Java program is searched for routes."));
  }
};

struct Discovery {
  bool bpf_pid_filter_off = false;
  std::vector<ServiceSelector> default_exclude_instrument;
  std::vector<ServiceSelector> default_exclude_services;
  int64_t default_otlp_grpc_port = 0;
  std::vector<std::string> disabled_route_harvesters;
  std::vector<ServiceSelector> exclude_instrument;
  std::optional<bool> exclude_otel_instrumented_services;
  bool exclude_otel_instrumented_services_span_metrics = false;
  std::vector<ServiceSelector> exclude_services;
  std::vector<std::string> excluded_linux_system_paths;
  std::vector<ServiceSelector> instrument;
  Duration min_process_age = 0s;
  Duration poll_interval = 0s;
  RouteHarvesterAdvanced route_harvester_advanced;
  Duration route_harvester_timeout = 0s;
  std::vector<ServiceSelector> services;
  bool skip_go_specific_tracers = false;
  std::vector<ServiceSelector> survey;

  static constexpr auto schema() {
    using T = Discovery;
    return fields(
        optional<&T::bpf_pid_filter_off>("bpf_pid_filter_off",
                                         "Whether to process events of all processes."),
        blocks<&T::default_exclude_instrument>("default_exclude_instrument",
                                               "Processes that are excluded by default."),
        blocks<&T::default_exclude_services>("default_exclude_services",
                                             "Deprecated: the same with regular expressions."),
        optional<&T::default_otlp_grpc_port>(
            "default_otlp_grpc_port",
            "Port that identifies processes which export telemetry over gRPC."),
        optional<&T::disabled_route_harvesters>(
            "disabled_route_harvesters", "Languages whose programs are not searched for routes."),
        blocks<&T::exclude_instrument>("exclude_instrument", "Processes to exclude."),
        optional<&T::exclude_otel_instrumented_services>(
            "exclude_otel_instrumented_services",
            "Whether to exclude processes that export telemetry themselves."),
        optional<&T::exclude_otel_instrumented_services_span_metrics>(
            "exclude_otel_instrumented_services_span_metrics",
            "Whether to exclude their span metrics as well."),
        blocks<&T::exclude_services>("exclude_services",
                                     "Deprecated: processes to exclude, as regular expressions."),
        optional<&T::excluded_linux_system_paths>("excluded_linux_system_paths",
                                                  "Folders whose programs are excluded."),
        blocks<&T::instrument>("instrument", "Processes to instrument."),
        optional<&T::min_process_age>("min_process_age", "Minimum age of a process."),
        optional<&T::poll_interval>("poll_interval", "How often to look for new processes."),
        block<&T::route_harvester_advanced>("route_harvester_advanced",
                                            "How to search programs for routes."),
        optional<&T::route_harvester_timeout>("route_harvester_timeout",
                                              "Timeout for the search for routes."),
        blocks<&T::services>("services",
                             "Deprecated: processes to instrument, as regular expressions."),
        optional<&T::skip_go_specific_tracers>(
            "skip_go_specific_tracers", "Whether to instrument Go programs like all others."),
        blocks<&T::survey>("survey", "Processes to count without instrumenting them."));
  }
};

struct OtelExportedSignals {
  std::optional<bool> logs;
  std::optional<bool> metrics;
  std::optional<bool> traces;

  static constexpr auto schema() {
    using T = OtelExportedSignals;
    return fields(optional<&T::logs>("logs", "Whether to export logs."),
                  optional<&T::metrics>("metrics", "Whether to export metrics."),
                  optional<&T::traces>("traces", "Whether to export traces."));
  }
};

struct Resources {
  bool add_k8s_ip_attribute = false;
  bool add_k8s_uid_attributes = false;
  std::map<std::string, std::string> attributes;
  bool use_k8s_labels_for_resource_attributes = false;

  static constexpr auto schema() {
    using T = Resources;
    return fields(optional<&T::add_k8s_ip_attribute>("add_k8s_ip_attribute",
                                                     "Whether to add the IP address of the pod."),
                  optional<&T::add_k8s_uid_attributes>(
                      "add_k8s_uid_attributes", "Whether to add the UIDs of Kubernetes objects."),
                  optional<&T::attributes>("attributes", "Attributes of the telemetry."),
                  optional<&T::use_k8s_labels_for_resource_attributes>(
                      "use_k8s_labels_for_resource_attributes",
                      "Whether pod labels determine the name and version of a service."));
  }
};

struct Webhook {
  std::string external_deployment_name;

  static constexpr auto schema() {
    using T = Webhook;
    return fields(optional<&T::external_deployment_name>(
        "external_deployment_name", "Name of an external Deployment that adds the SDKs."));
  }
};

struct Injector {
  std::vector<std::string> enabled_sdks;
  std::vector<ServiceSelector> exclude_instrument;
  std::string exporter_otlp_endpoint;
  std::string exporter_otlp_protocol;
  std::string image_version;
  std::vector<ServiceSelector> instrument;
  OtelExportedSignals otel_exported_signals;
  Resources resources;
  std::vector<std::string> trace_propagators;
  Sampler trace_sampler;
  Webhook webhook;
  bool disable_auto_restart = false;
  std::vector<std::string> propagators;
  Sampler sampler;

  static constexpr auto schema() {
    using T = Injector;
    return fields(
        optional<&T::enabled_sdks>("enabled_sdks", "Languages for which SDKs are added."),
        blocks<&T::exclude_instrument>("exclude_instrument", "Processes to exclude."),
        optional<&T::exporter_otlp_endpoint>("exporter_otlp_endpoint",
                                             "Address to which the programs send their telemetry."),
        optional<&T::exporter_otlp_protocol>(
            "exporter_otlp_protocol", "Protocol with which the programs send their telemetry."),
        optional<&T::image_version>("image_version",
                                    "Version of the image that contains the SDKs."),
        blocks<&T::instrument>("instrument", "Processes to instrument."),
        block<&T::otel_exported_signals>("otel_exported_signals",
                                         "Signals that the programs export."),
        block<&T::resources>("resources", "Resource attributes of the telemetry."),
        optional<&T::trace_propagators>("trace_propagators",
                                        "Formats in which traces are propagated."),
        block<&T::trace_sampler>("trace_sampler", "Which traces to keep."),
        block<&T::webhook>("webhook", "The webhook that changes pods."),
        optional<&T::disable_auto_restart>(
            "disable_auto_restart", "Whether to leave running pods unchanged until they restart."),
        optional<&T::propagators>("propagators", "Another name of `trace_propagators`.").ours(),
        block<&T::sampler>("sampler", "Another name of `trace_sampler`.").ours());
  }
};

}  // namespace alloy::beyla::ebpf
