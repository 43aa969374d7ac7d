#include "convert/otelcol/kinds.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/formats/closest_name.h"
#include "base/text.h"
#include "convert/otelcol/sources.h"
#include "convert/otelcol/substitutes.h"
#include "text/number_text.h"

namespace alloy::convert::otelcol {
namespace {

std::string plain(std::string_view type) {
  std::string name(type);
  std::erase(name, '_');
  return name;
}

// `client_auth` stays a block if it names files, or if the user name is a key without a password.
void reshape_basic(Settings settings) {
  // An empty reference becomes a list without users, as an error would keep the old users valid.
  const YamlNode* users = member_or_null(settings.node(), "htpasswd").find("inline");
  if (users != nullptr && users->tag == empty_reference_tag)
    settings.at("htpasswd").set("inline", text_node("# no users"));
  const YamlNode* client = settings.find("client_auth");
  if (client == nullptr || client->find("username_file") != nullptr ||
      client->find("password_file") != nullptr)
    return;
  // A password that a reference leaves empty stays an error, so that a reload keeps the former one.
  const YamlNode& password = member_or_null(*client, "password");
  const bool is_only_key = !client->text_of("username").empty() && password.text.empty() &&
                           password.tag != empty_reference_tag &&
                           password.tag != referenced_null_tag;
  if (!is_only_key) settings.lift("client_auth");
}

// Clients send the first token. A file takes precedence over the list.
void reshape_bearer(Settings settings) {
  if (!settings.node().text_of("filename").empty()) settings.remove("tokens");
  YamlNode* tokens = settings.find("tokens");
  if (tokens == nullptr || tokens->items.empty() || settings.has("token") ||
      settings.has("filename"))
    return;
  YamlNode first = std::move(tokens->items.front());
  tokens->items.erase(tokens->items.begin());
  settings.rename("tokens", "other_tokens");
  settings.set("token", std::move(first));
}

void reshape_headers(Settings settings) { settings.rename("headers", "header"); }

// Our component takes a list of values for each parameter.
void reshape_oauth2(Settings settings) {
  settings.if_given("endpoint_params", [](Settings parameters) {
    for (YamlMember& member : parameters.node().members) {
      if (!member.value.is_scalar()) continue;
      YamlNode list;
      list.kind = YamlNode::Kind::list;
      list.items.push_back(std::move(member.value));
      member.value = std::move(list);
    }
  });
}

void reshape_file_storage(Settings settings) {
  settings.set_default("create_directory", "false");
  settings.if_given("compaction", [](Settings compaction) {
    compaction.set_default("rebound_needed_threshold_mib", "100");
    compaction.set_default("rebound_trigger_threshold_mib", "10");
    compaction.set_default("max_transaction_size", "65536");
    compaction.set_default("check_interval", "5s");
  });
}

void reshape_remote_sampling(Settings settings) {
  reshape_http_server(settings.at("http"), "localhost:5778");
  reshape_grpc_server(settings.at("grpc"), "localhost:14250");
  settings.if_given("source", [](Settings source) {
    source.rename("contents", "content");
    source.if_given("remote", [](Settings remote) {
      reshape_grpc_client(remote);
      remote.set_default("compression", "");
      remote.set_default("write_buffer_size", "0");
    });
  });
}

// The check of pipelines has no effect in the Collector either, whose documentation warns of it.
void reshape_health_check(Settings settings) { settings.use_up("check_collector_pipeline"); }

constexpr Kind extensions[] = {
    {.section = Section::extension, .type = "ack", .is_our_own = true},
    {.section = Section::extension,
     .type = "healthcheck",
     .component = "otelcol.extension.health_check",
     .reshape = reshape_health_check,
     .is_substitute = true},
    {.section = Section::extension,
     .type = "memoryballast",
     .is_substitute = true,
     .why_left_out = "this program has no garbage collector"},
    {.section = Section::extension,
     .type = "opamp",
     .is_substitute = true,
     .is_our_own = true,
     .why_left_out = "this program doesn't speak OpAMP, so the server won't hear of it"},
    {.section = Section::extension,
     .type = "pprof",
     .component = "otelcol.extension.pprof",
     .is_substitute = true},
    {.section = Section::extension,
     .type = "zpages",
     .component = "otelcol.extension.zpages",
     .is_substitute = true},
    {.section = Section::extension,
     .type = "k8sleaderelector",
     .component = "otelcol.extension.k8s_leader_elector",
     .is_our_own = true},
    {Section::extension, "basicauth", "otelcol.auth.basic", "", reshape_basic},
    {.section = Section::extension,
     .type = "bearertokenauth",
     .component = "otelcol.auth.bearer",
     .reshape_further = reshape_bearer},
    {Section::extension, "headerssetter", "otelcol.auth.headers", "", reshape_headers},
    {Section::extension, "oauth2client", "otelcol.auth.oauth2", "", reshape_oauth2},
    {Section::extension, "sigv4auth", "otelcol.auth.sigv4"},
    {Section::extension, "filestorage", "otelcol.storage.file", "", reshape_file_storage},
    {Section::extension, "jaegerremotesampling", "otelcol.extension.jaeger_remote_sampling", "",
     reshape_remote_sampling},
};

struct CollectorDefault {
  Section section;
  std::string_view type;
  std::string_view name;
  std::string_view value;
};
constexpr CollectorDefault collector_defaults[] = {
    {Section::receiver, "datadog", "idle_series_cleanup_interval", "5m"},
    {Section::receiver, "datadog", "read_timeout", "1m"},
    {Section::receiver, "kafkametrics", "client_id", "otel-collector"},
    {Section::receiver, "vcenter", "collection_interval", "2m"},
    {Section::receiver, "vcenter", "max_query_metrics", "256"},
    {Section::exporter, "splunkhec", "splunk_app_name", "OpenTelemetry Collector Contrib"},
};

}  // namespace

std::span<const Kind> kinds_of(Section section) {
  switch (section) {
    case Section::extension:
      return extension_kinds;
    case Section::receiver:
      return receiver_kinds;
    case Section::processor:
      return processor_kinds;
    case Section::exporter:
      return exporter_kinds;
    case Section::connector:
      break;
  }
  return connector_kinds;
}

const std::span<const Kind> extension_kinds = extensions;

std::string_view name_of(Section section) {
  switch (section) {
    case Section::extension:
      return "extension";
    case Section::receiver:
      return "receiver";
    case Section::processor:
      return "processor";
    case Section::exporter:
      return "exporter";
    case Section::connector:
      break;
  }
  return "connector";
}

std::string key_of(Section section) { return fmt::format("{}s", name_of(section)); }

std::string_view spelled_type(const Kind& kind) {
  if (kind.section == Section::exporter && kind.type == "otlp") return "otlp_grpc";
  for (const std::string_view name :
       {"file_log", "file_storage", "fluent_forward", "headers_setter", "host_metrics",
        "http_check", "k8s_attributes", "k8s_objects", "kafka_metrics", "kubelet_stats",
        "load_balancing", "otlp_http", "resource_detection", "service_graph", "signal_to_metrics",
        "span_metrics", "splunk_hec", "tcp_log"})
    if (plain(name) == kind.type) return name;
  // For other types, our component's name has the underscores that the table leaves out.
  const std::string_view ours = kind.component.substr(kind.component.rfind('.') + 1);
  return plain(ours) == kind.type ? ours : kind.type;
}

std::string suggest_types(Section section, std::string_view type) {
  std::vector<std::string_view> names;
  for (const Kind& kind : kinds_of(section)) {
    if (kind.type.starts_with('@')) continue;
    names.push_back(spelled_type(kind));
  }
  std::ranges::sort(names);
  const std::string_view nearest = closest_name(type, names);
  if (!nearest.empty()) return fmt::format("did you mean {}?", quote(nearest));
  return fmt::format("this program has {}", fmt::join(names, ", "));
}

const Kind* find_kind(Section section, std::string_view type) {
  const std::string name = type == "otlp_grpc" ? "otlp" : plain(type);
  const auto known = kinds_of(section);
  const auto found = std::ranges::find(known, name, &Kind::type);
  return found == known.end() ? nullptr : &*found;
}

void reshape_grpc_server(Settings server, std::string_view endpoint) {
  server.set_default("endpoint", std::string(endpoint));
  server.rename_mebibytes("max_recv_msg_size_mib", "max_recv_msg_size");
  server.if_given("keepalive", [](Settings keepalive) {
    keepalive.at("server_parameters");
    keepalive.at("enforcement_policy");
  });
}

void reshape_http_server(Settings server, std::string_view endpoint) {
  server.set_default("endpoint", std::string(endpoint));
  for (const std::string_view name : {"idle_timeout", "write_timeout", "read_header_timeout"})
    server.set_default(name, "0s");
}

void reshape_grpc_client(Settings client) {
  client.if_given("keepalive", [](Settings keepalive) {
    keepalive.rename("time", "ping_wait");
    keepalive.rename("timeout", "ping_response_timeout");
    keepalive.rename("permit_without_stream", "ping_without_stream");
  });
  client.set_default("balancer_name", "round_robin");
}

void measure_batch_in_bytes(Settings queue, int64_t usual_min_size) {
  const auto number = [](Settings map, std::string_view name) {
    return parse_integer(map.node().text_of(name));
  };
  queue.if_given("batch", [&](Settings batch) {
    const int64_t max_size = number(batch, "max_size").value_or(0);
    const int64_t min_size = number(batch, "min_size").value_or(std::min(usual_min_size, max_size));
    if (batch.has("sizer") || (min_size == 0 && max_size == 0)) return;
    // The Collector refuses a batch that is larger than its queue, but earlier releases ran it.
    if (queue.has("sizer") && min_size > number(queue, "queue_size").value_or(1000)) return;
    batch.set_default("min_size", std::to_string(min_size));
    batch.set_default("sizer", "bytes");
  });
}

void add_collector_defaults(const Kind& kind, YamlNode& settings) {
  for (const auto& [section, type, name, value] : collector_defaults)
    if (section == kind.section && type == kind.type)
      Settings(settings).set_default(name, std::string(value));
}

// An invalid word keeps its case, or errors couldn't mask it as the value of a reference.
void lower_words_of_ottl(YamlNode& settings) {
  constexpr std::string_view words[] = {"propagate", "ignore",    "silent", "resource",  "scope",
                                        "span",      "spanevent", "metric", "datapoint", "log"};
  for (YamlNode& item : settings.items) lower_words_of_ottl(item);
  for (YamlMember& member : settings.members) {
    if (member.key == "value") continue;  // The keys below `value` are the user's data.
    std::string& text = member.value.text;
    const bool is_word = member.key == "error_mode" || member.key == "context";
    if (is_word && contains(words, ascii::lower(text))) text = ascii::lower(text);
    lower_words_of_ottl(member.value);
  }
}

void reshape_sections(Settings exporter) {
  exporter.if_given("sending_queue", [](Settings queue) {
    queue.if_given("batch", [](Settings batch) { batch.set_default("max_size", "0"); });
    if (queue.node().text_of("sizer") == "bytes") measure_batch_in_bytes(queue, 8192);
  });
  // Our components refuse a retry multiplier of 1, so cap the interval to keep it constant.
  exporter.if_given("retry_on_failure", [](Settings retry) {
    if (parse_double(retry.node().text_of("multiplier")) != 1.0) return;
    retry.use_up("multiplier");
    retry.use_up("max_interval");
    const YamlNode* first = retry.find("initial_interval");
    retry.set("max_interval", first != nullptr ? *first : text_node("0s"));
  });
  // Some exporters have their client settings in a nested section.
  for (const std::string_view name : {"http", "protocol", "otlp"})
    if (member_or_null(exporter.node(), name).is_map()) reshape_sections(exporter.at(name));
  // The Collector ignores `insecure` if a CA is given, and still verifies the server.
  exporter.if_given("tls", [](Settings tls) {
    if (!tls.node().text_of("ca_file").empty() || !tls.node().text_of("ca_pem").empty())
      tls.use_up("insecure");
  });
  if (const YamlNode* cookies = exporter.find("cookies"); cookies != nullptr && cookies->is_map())
    exporter.at("cookies").set_default("enabled", "true");
}

// An invalid word keeps its case, or errors couldn't mask it as the value of a reference.
void accept_any_case(Settings settings, std::string_view name,
                     std::initializer_list<std::string_view> words) {
  YamlNode* const value = settings.find(name);
  for (const std::string_view word : words)
    if (value != nullptr && ascii::lower(value->text) == ascii::lower(word)) value->text = word;
}

}  // namespace alloy::convert::otelcol
