// The settings for instrumenting programs.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/beyla/ebpf/selectors.h"
#include "schema/fields.h"

namespace alloy::beyla::ebpf {

struct BufferSizes {
  int64_t http = 0;
  int64_t kafka = 0;
  int64_t mssql = 0;
  int64_t mysql = 0;
  int64_t postgres = 0;
  int64_t tcp = 0;

  static constexpr auto schema() {
    using T = BufferSizes;
    return fields(optional<&T::http>("http", "Limit for HTTP."),
                  optional<&T::kafka>("kafka", "Limit for Kafka."),
                  optional<&T::mssql>("mssql", "Limit for SQL Server."),
                  optional<&T::mysql>("mysql", "Limit for MySQL."),
                  optional<&T::postgres>("postgres", "Limit for PostgreSQL."),
                  optional<&T::tcp>("tcp", "Limit for other protocols."));
  }
};

struct LogServices {
  std::vector<ServiceSelector> service;

  static constexpr auto schema() {
    using T = LogServices;
    return fields(blocks<&T::service>("service", "Processes whose logs get trace ids."));
  }
};

struct LogEnricher {
  int64_t async_writer_channel_len = 0;
  int64_t async_writer_workers = 0;
  int64_t cache_size = 0;
  Duration cache_ttl = 0s;
  std::vector<LogServices> services;

  static constexpr auto schema() {
    using T = LogEnricher;
    return fields(optional<&T::async_writer_channel_len>("async_writer_channel_len",
                                                         "Number of lines that may wait."),
                  optional<&T::async_writer_workers>("async_writer_workers",
                                                     "Number of threads that write lines."),
                  optional<&T::cache_size>("cache_size", "Number of files in the cache."),
                  optional<&T::cache_ttl>("cache_ttl", "How long files stay in the cache."),
                  blocks<&T::services>("services", "Services whose logs get trace ids."));
  }
};

struct MapsConfig {
  int64_t global_scale_factor = 0;

  static constexpr auto schema() {
    using T = MapsConfig;
    return fields(optional<&T::global_scale_factor>(
        "global_scale_factor", "Power of two by which the tables in the kernel are enlarged."));
  }
};

struct Switch {
  bool enabled = false;

  static constexpr auto schema() {
    using T = Switch;
    return fields(optional<&T::enabled>("enabled", "Whether the feature is enabled."));
  }
};

struct DefaultAction {
  std::string body;
  std::string headers;

  static constexpr auto schema() {
    using T = DefaultAction;
    return fields(
        optional<&T::body>("body",
                           "What to do with bodies by default: include, exclude or obfuscate."),
        optional<&T::headers>(
            "headers", "What to do with headers by default: include, exclude or obfuscate."));
  }
};

struct Policy {
  DefaultAction default_action;
  std::string obfuscation_string;

  static constexpr auto schema() {
    using T = Policy;
    return fields(block<&T::default_action>("default_action", "What to do if no rule matches."),
                  optional<&T::obfuscation_string>("obfuscation_string",
                                                   "Text that replaces hidden values."));
  }
};

struct Match {
  bool case_sensitive = false;
  std::vector<std::string> methods;
  std::vector<std::string> obfuscation_json_paths;
  std::vector<std::string> patterns;
  std::vector<std::string> url_path_patterns;

  static constexpr auto schema() {
    using T = Match;
    return fields(
        optional<&T::case_sensitive>("case_sensitive", "Whether patterns are case-sensitive."),
        optional<&T::methods>("methods", "HTTP methods of the requests."),
        optional<&T::obfuscation_json_paths>("obfuscation_json_paths",
                                             "JSON paths of the values to hide in a body."),
        optional<&T::patterns>("patterns", "Names of headers."),
        optional<&T::url_path_patterns>("url_path_patterns", "URL paths of the requests."));
  }
};

struct Rules {
  std::string action;
  Match match;
  std::string scope;
  std::string type;

  static constexpr auto schema() {
    using T = Rules;
    return fields(optional<&T::action>("action", "What to do: include, exclude or obfuscate."),
                  block<&T::match>("match", "Which requests and parts the rule applies to."),
                  optional<&T::scope>(
                      "scope", "Messages that the rule applies to: request, response or all."),
                  optional<&T::type>("type", "Part that the rule applies to: headers or body."));
  }
};

struct Enrichment {
  bool enabled = false;
  Policy policy;
  std::vector<Rules> rules;
  std::vector<Rules> rule;

  static constexpr auto schema() {
    using T = Enrichment;
    return fields(optional<&T::enabled>("enabled", "Whether the feature is enabled."),
                  block<&T::policy>("policy", "The default policy."),
                  blocks<&T::rules>("rules", "Rules for parts of messages."),
                  blocks<&T::rule>("rule", "Another name of `rules`.").ours());
  }
};

struct Sqlpp {
  bool enabled = false;
  std::vector<std::string> endpoint_patterns;

  static constexpr auto schema() {
    using T = Sqlpp;
    return fields(
        optional<&T::enabled>("enabled", "Whether the feature is enabled."),
        optional<&T::endpoint_patterns>("endpoint_patterns", "URL paths of the servers."));
  }
};

// The settings for instrumenting calls to language models and related services.
struct GenAi {
  std::optional<Switch> openai;
  std::optional<Switch> anthropic;
  std::optional<Switch> gemini;
  std::optional<Switch> bedrock;
  std::optional<Switch> embedding;
  std::optional<Switch> mcp;
  std::optional<Switch> qwen;
  std::optional<Switch> rerank;
  std::optional<Switch> retrieval;

  static constexpr auto schema() {
    using T = GenAi;
    return fields(block<&T::openai>("openai", "OpenAI requests."),
                  block<&T::anthropic>("anthropic", "Anthropic requests."),
                  block<&T::gemini>("gemini", "Gemini requests."),
                  block<&T::bedrock>("bedrock", "Bedrock requests."),
                  block<&T::embedding>("embedding", "Requests for embeddings."),
                  block<&T::mcp>("mcp", "Model Context Protocol requests."),
                  block<&T::qwen>("qwen", "Qwen requests."),
                  block<&T::rerank>("rerank", "Requests for reranking."),
                  block<&T::retrieval>("retrieval", "Requests for retrieval."));
  }
};

struct HttpPayloads {
  Switch aws;
  Switch elasticsearch;
  Enrichment enrichment;
  GenAi inlined_genai;
  Switch graphql;
  Switch jsonrpc;
  Sqlpp sqlpp;
  GenAi genai;

  static constexpr auto schema() {
    using T = HttpPayloads;
    return fields(
        block<&T::aws>("aws", "AWS requests."),
        block<&T::elasticsearch>("elasticsearch", "Elasticsearch requests."),
        block<&T::enrichment>("enrichment", "Headers and bodies of HTTP messages."),
        inlined<&T::inlined_genai>(), block<&T::graphql>("graphql", "GraphQL queries."),
        block<&T::jsonrpc>("jsonrpc", "JSON-RPC requests."),
        block<&T::sqlpp>("sqlpp", "SQL++ queries."),
        block<&T::genai>(
            "genai", "Requests to language models; these blocks can also stand directly in `http`.")
            .ours());
  }
};

struct PayloadExtraction {
  HttpPayloads http;

  static constexpr auto schema() {
    using T = PayloadExtraction;
    return fields(block<&T::http>("http", "Limit for HTTP."));
  }
};

struct RedisDbCache {
  bool enabled = false;
  int64_t max_size = 0;

  static constexpr auto schema() {
    using T = RedisDbCache;
    return fields(
        optional<&T::enabled>("enabled", "Whether to remember the databases of connections."),
        optional<&T::max_size>("max_size", "Maximum number of entries."));
  }
};

// When to instrument CUDA. Earlier versions of this program took numbers.
enum class CudaMode : unsigned char { unset, if_found, always, never };

constexpr auto enum_names(CudaMode) {
  using enum CudaMode;
  return std::array{EnumName{if_found, "auto"}, EnumName{always, "on"}, EnumName{never, "off"},
                    EnumName{if_found, "2"},    EnumName{always, "1"},  EnumName{never, "0"},
                    EnumName{unset, ""}};
}

std::string enum_error(CudaMode, std::string_view text);  // It is defined in arguments_check.cc.

struct Ebpf {
  int64_t batch_length = 0;
  Duration batch_timeout = 0s;
  bool bpf_debug = false;
  std::string bpf_fs_path;
  BufferSizes buffer_sizes;
  std::string context_propagation;
  int64_t couchbase_db_cache_size = 0;
  bool disable_black_box_cp = false;
  Duration dns_request_timeout = 0s;
  std::string force_bpf_map_reader;
  bool heuristic_sql_detect = false;
  bool high_request_volume = false;
  Duration http_request_timeout = 0s;
  CudaMode instrument_cuda = CudaMode::unset;
  int64_t kafka_topic_uuid_cache_size = 0;
  LogEnricher log_enricher;
  MapsConfig maps_config;
  Duration max_transaction_time = 0s;
  int64_t mongo_requests_cache_size = 0;
  int64_t mssql_prepared_statements_cache_size = 0;
  int64_t mysql_prepared_statements_cache_size = 0;
  bool override_bpfloop_enabled = false;
  PayloadExtraction payload_extraction;
  int64_t postgres_prepared_statements_cache_size = 0;
  bool protocol_debug_print = false;
  RedisDbCache redis_db_cache;
  int64_t stats_wakeup_data_bytes = 0;
  bool track_request_headers = false;
  std::string traffic_control_backend;
  int64_t wakeup_len = 0;

  static constexpr auto schema() {
    using T = Ebpf;
    return fields(
        optional<&T::batch_length>("batch_length", "Number of spans that are passed on together."),
        optional<&T::batch_timeout>("batch_timeout", "How long to wait for more spans."),
        optional<&T::bpf_debug>("bpf_debug",
                                "Whether the programs in the kernel log debug messages."),
        optional<&T::bpf_fs_path>("bpf_fs_path", "Mount point of the BPF file system."),
        block<&T::buffer_sizes>("buffer_sizes", "Number of bytes of each message to inspect."),
        optional<&T::context_propagation>(
            "context_propagation",
            "How to propagate traces to other processes: all, headers, tcp or disabled."),
        optional<&T::couchbase_db_cache_size>("couchbase_db_cache_size",
                                              "Number of Couchbase databases to remember."),
        optional<&T::disable_black_box_cp>(
            "disable_black_box_cp", "Whether to disable the correlation of traces within a node."),
        optional<&T::dns_request_timeout>("dns_request_timeout", "Timeout for DNS responses."),
        optional<&T::force_bpf_map_reader>("force_bpf_map_reader",
                                           "How to read events from the kernel."),
        optional<&T::heuristic_sql_detect>("heuristic_sql_detect",
                                           "Whether to look for SQL in unknown protocols."),
        optional<&T::high_request_volume>("high_request_volume",
                                          "Whether to pass on spans as soon as a response begins."),
        optional<&T::http_request_timeout>("http_request_timeout", "Timeout for HTTP responses."),
        optional<&T::instrument_cuda>(
            "instrument_cuda", "Whether to instrument CUDA: on, off, or auto if it is found."),
        optional<&T::kafka_topic_uuid_cache_size>("kafka_topic_uuid_cache_size",
                                                  "Number of Kafka topics to remember."),
        block<&T::log_enricher>("log_enricher", "Adds trace ids to the logs of programs."),
        block<&T::maps_config>("maps_config", "Size of the tables in the kernel."),
        optional<&T::max_transaction_time>(
            "max_transaction_time",
            "Maximum duration of a request; longer ones are no longer followed."),
        optional<&T::mongo_requests_cache_size>("mongo_requests_cache_size",
                                                "Number of MongoDB requests to remember."),
        optional<&T::mssql_prepared_statements_cache_size>(
            "mssql_prepared_statements_cache_size",
            "Number of prepared SQL Server statements to remember."),
        optional<&T::mysql_prepared_statements_cache_size>(
            "mysql_prepared_statements_cache_size",
            "Number of prepared MySQL statements to remember."),
        optional<&T::override_bpfloop_enabled>(
            "override_bpfloop_enabled",
            "Whether to unroll loops for kernels that don't support them."),
        block<&T::payload_extraction>("payload_extraction",
                                      "Which contents of messages to extract."),
        optional<&T::postgres_prepared_statements_cache_size>(
            "postgres_prepared_statements_cache_size",
            "Number of prepared PostgreSQL statements to remember."),
        optional<&T::protocol_debug_print>("protocol_debug_print",
                                           "Whether to print unknown protocols to the log."),
        block<&T::redis_db_cache>("redis_db_cache",
                                  "Remembers the databases of Redis connections."),
        optional<&T::stats_wakeup_data_bytes>(
            "stats_wakeup_data_bytes",
            "Number of bytes of statistics after which Beyla is woken up."),
        optional<&T::track_request_headers>("track_request_headers",
                                            "Whether to search headers for trace ids."),
        optional<&T::traffic_control_backend>(
            "traffic_control_backend",
            "How to attach programs to network interfaces: auto, tc or tcx."),
        optional<&T::wakeup_len>("wakeup_len", "Number of events after which Beyla is woken up."));
  }
};

}  // namespace alloy::beyla::ebpf
