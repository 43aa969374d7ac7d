// For tests: the arguments of each OTLP component when it is fed requests of various shapes.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace alloy::app {

// The key is the last part of the component's name.
using ShapedArguments = std::multimap<std::string_view, std::string>;

inline constexpr std::string_view http_client = "client {\n endpoint = \"http://ADDRESS\"\n}\n";
inline constexpr std::string_view grpc_client =
    "client {\n endpoint = \"ADDRESS\"\n tls {\n insecure = true\n}\n}\n";

// An exporter's variant is listed if it has its own code for writing requests.
inline ShapedArguments exporter_arguments() {
  const std::string http(http_client);
  const std::string grpc(grpc_client);
  const std::string kafka = "brokers = [\"ADDRESS\"]\n protocol_version = \"2.0.0\"\n";
  const auto in_blocks = [](std::initializer_list<std::string_view> names, std::string_view body) {
    std::string text;
    for (const std::string_view name : names) text += fmt::format("{} {{\n{}\n}}\n", name, body);
    return text;
  };
  const std::string s3 = in_blocks({"s3_uploader"},
                                   "s3_bucket = \"b\"\n s3_prefix = \"p\"\n endpoint = "
                                   "\"http://ADDRESS\"\n s3_force_path_style = true");
  const std::string google = "endpoint = \"ADDRESS\"\n use_insecure = true\n";
  return {
      {"awss3", s3},
      {"awss3", s3 + in_blocks({"marshaler"}, "type = \"sumo_ic\"")},
      {"clickhouse", "endpoint = \"http://ADDRESS\""},
      {"datadog", "hostname = \"here\"\n api {\n api_key = \"k\"\n}\n" +
                      in_blocks({"metrics", "logs", "traces"}, "endpoint = \"http://ADDRESS\"")},
      {"debug", "verbosity = \"detailed\""},
      {"debug", "verbosity = \"normal\""},
      {"elasticsearch", http},
      {"elasticsearch", http + "mapping {\n mode = \"none\"\n}"},
      {"elasticsearch", http + "mapping {\n mode = \"raw\"\n}"},
      {"faro", http},
      {"file", "path = \"FOLDER/out\""},
      {"googlecloud", "project = \"p\"\n" + in_blocks({"metric", "trace"}, google) +
                          in_blocks({"log"}, google + "default_log_name = \"l\"")},
      {"googlecloudpubsub",
       "topic = \"projects/p/topics/t\"\n endpoint = \"ADDRESS\"\n insecure = true"},
      {"jaeger", grpc},
      {"kafka",
       kafka + "partition_logs_by_trace_id = true\n traces {\n encoding = \"jaeger_proto\"\n}"},
      {"kafka", kafka + in_blocks({"traces"}, "encoding = \"jaeger_json\"")},
      {"kafka", kafka + in_blocks({"traces"}, "encoding = \"zipkin_json\"")},
      {"kafka", kafka + in_blocks({"traces"}, "encoding = \"zipkin_proto\"")},
      {"loadbalancing",
       "resolver {\n static {\n hostnames = [\"ADDRESS\"]\n}\n}\n protocol {\n otlp {\n client {\n "
       "tls {\n insecure = true\n}\n}\n}\n}"},
      {"loki", "forward_to = []"},
      {"nop", ""},
      {"opensearch", http},
      {"otlp", grpc},
      {"otlphttp", http},
      {"otlphttp", http + "encoding = \"json\""},
      {"prometheus", "forward_to = []\n resource_to_telemetry_conversion = true"},
      {"prometheus",
       "forward_to = []\n resource_to_telemetry_conversion = true\n collector_rules { }"},
      {"prometheus_endpoint", "endpoint = \"ADDRESS\"\n resource_to_telemetry_conversion = true"},
      {"splunkhec", http + "splunk {\n token = \"t\"\n}"},
      {"syslog", "endpoint = \"127.0.0.1\"\n port = PORT"},
      {"zipkin", http}};
}

// Each processor is set up to copy as much data as it can. `next` receives all its output.
inline ShapedArguments processor_arguments() {
  const std::string all = "\noutput {\n traces = [next]\n metrics = [next]\n logs = [next]\n}\n";
  const std::string metrics = "\noutput {\n metrics = [next]\n}\n";
  const std::string keys = R"(["k", "service.name"])";
  const auto per_key = [](std::string_view block, std::string_view name) {
    return fmt::format("{0} {{\n {1} = \"k\"\n}}\n{0} {{\n {1} = \"service.name\"\n}}\n", block,
                       name);
  };
  const auto per_signal = [](std::string_view body) {
    return fmt::format("spans {{\n{0}}}\ndatapoints {{\n{0}}}\nlogs {{\n{0}}}\n", body);
  };
  const std::string counted = "name = \"m\"\n" + per_key("attributes", "key");
  const auto route = [](std::string_view context, std::string_view signal) {
    return fmt::format(
        "route {{\n context = \"{0}\"\n condition = `IsMatch(attributes[\"k\"], \"1$\")`\n output "
        "{{\n {1} = [next]\n}}\n}}\n output {{\n {1} = [next]\n}}",
        context, signal);
  };
  return {
      {"attributes",
       "action {\n key = \"c\"\n from_attribute = \"k\"\n action = \"upsert\"\n}" + all},
      {"batch", "send_batch_size = 1\n send_batch_max_size = 1" + all},
      {"count", per_signal(counted) + "spanevents {\n" + counted + "}" + metrics},
      {"cumulativetodelta", "initial_value = \"keep\"" + all},
      {"deltatocumulative", all},
      {"discovery", "targets = []" + all},
      {"failover", "priority_level {" + all + "}"},
      {"filter", "traces {\n span = [`ToUpperCase(resource.attributes[\"k\"]) == name`]\n}" + all},
      {"forward", all},
      {"gen_ai_normalizer",
       "source {\n name = \"own\"\n mappings = {k = \"gen_ai.request.model\"}\n}" + all},
      {"groupbyattrs", "keys = " + keys + all},
      {"host_info", "host_identifiers = " + keys + metrics},
      {"interval", all},
      {"k8sattributes", "passthrough = true" + all},
      {"memory_limiter", "check_interval = \"1s\"\n limit = \"100GiB\"" + all},
      {"metric_start_time", "strategy = \"subtract_initial_point\"" + all},
      {"probabilistic_sampler", "sampling_percentage = 50" + all},
      {"redaction",
       "allowed_keys = [\"k\"]\n blocked_values = [\"t\"]\n summary = \"debug\"" + all},
      {"resourcedetection", "detectors = [\"env\"]" + all},
      {"routing", route("span", "traces")},
      {"routing", route("datapoint", "metrics")},
      {"routing", route("log", "logs")},
      {"servicegraph", "dimensions = " + keys + metrics},
      {"signaltometrics", per_signal(counted + "sum {\n value = \"1\"\n}\n") + metrics},
      {"span", "name {\n from_attributes = [\"k\", \"k\"]\n}" + all},
      {"spanlogs", "spans = true\n events = true\n span_attributes = " + keys +
                       "\n process_attributes = " + keys + "\noutput {\n logs = [next]\n}"},
      {"spanmetrics",
       "dimension {\n glob = \"*\"\n}\n histogram {\n explicit { }\n}\n events {\n enabled = "
       "true\n dimension {\n name = \"k\"\n}\n}" +
           metrics},
      {"tail_sampling", "policy {\n name = \"a\"\n type = \"always_sample\"\n}" + all},
      {"transform", R"(statements {
         trace  = [`set(spanevent.name, span.name)`, `set(span.name, resource.attributes["k"])`]
         metric = [`merge_maps(datapoint.attributes, resource.attributes, "upsert")`]
         log    = [`flatten(log.attributes)`, `set(log.body, resource.attributes)`]
       })" + all}};
}

}  // namespace alloy::app
