// otelcol.exporter.elasticsearch sends log records and spans to Elasticsearch.
#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "components/otelcol/exporter/elasticsearch/arguments.h"
#include "components/otelcol/exporter/elasticsearch/documents.h"
#include "components/otelcol/shared/bulk/document_writer.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/partition_name.h"
#include "text/base64.h"

namespace alloy::otelcol::exporter_elasticsearch {
namespace {

std::string text_or_empty(const otlp::AnyValue* value) {
  return value == nullptr ? std::string() : value->to_text();
}

std::string chosen_by(const otlp::Attributes& attributes, std::string_view key,
                      DynamicArguments choice) {
  return text_or_empty(choice.enabled ? attributes.find(key) : nullptr);
}

constexpr std::string_view id_attribute = "elasticsearch.document_id";

// The hint marks items that are only meant for the connectors before the exporter.
bool is_indexed(const otlp::Attributes& attributes) {
  const otlp::AnyValue* hints = attributes.find("elasticsearch.mapping.hints");
  return hints == nullptr || !hints->is(otlp::AnyKind::array) ||
         std::ranges::none_of(hints->as_array(), [](const otlp::AnyValue& hint) {
           return hint.is(otlp::AnyKind::text) && hint.as_text() == "_noindex";
         });
}

// Follows the rules for the parts of a data stream's name (ECS, "Data Stream Fields").
std::string stream_part(std::string_view text, std::string_view also_forbidden,
                        std::string_view suffix) {
  constexpr size_t bytes_max = 100;
  constexpr std::string_view forbidden = "\\/*?\"<>| ,#:";
  std::string part = ascii::lower(text.substr(0, bytes_max - suffix.size()));
  for (char& c : part)
    if (forbidden.contains(c) || also_forbidden.contains(c)) c = '_';
  return part.append(suffix);
}

// The scope of a Collector's receiver or connector has its name: ".../receiver/filelogreceiver".
std::string dataset_of_scope(const otlp::Scope& scope) {
  if (const otlp::AnyValue* format = scope.attributes.find("encoding.format"))
    return format->to_text();
  const auto steps = split(scope.name, '/');
  for (size_t i = 2; i < steps.size(); ++i) {
    const std::string_view kind = steps[i - 1];
    if ((kind == "receiver" || kind == "connector") && steps[i].ends_with(kind))
      return std::string(steps[i]);
  }
  return "generic";
}

class ElasticsearchMapping final : public DocumentMapping {
 public:
  explicit ElasticsearchMapping(Arguments arguments) : arguments_(std::move(arguments)) {}

  bool add(const ItemOrigin& origin, const otlp::LogRecord& record,
           OutputList<BulkDocument>& documents) const override {
    if (!is_indexed(record.attributes)) return true;
    const std::string mode = mode_of(origin);
    const Destination destination = route("logs", mode, origin, record.attributes);
    BulkDocument document{
        .index = destination.index,
        .json = {},
        .id = chosen_by(record.attributes, id_attribute, arguments_.logs_dynamic_id),
        .pipeline = chosen_by(record.attributes, "elasticsearch.ingest_pipeline",
                              arguments_.logs_dynamic_pipeline)};
    if (const auto known = check_mode(mode); !known) {
      document.problem = known.error().message();
    } else if (mode == "otel") {
      document.json = otel_document(origin, record, destination);
    } else if (mode != "bodymap") {
      document.json =
          flat_document(origin, record, destination, prefixes_of(mode), documents.budget());
    } else if (record.body.is(otlp::AnyKind::map)) {
      DocumentWriter out(DocumentWriter::Bytes::hex);
      out.members(record.body.as_map().span());
      document.json = std::move(out).finish();
    } else {
      document.problem = "the mapping mode bodymap needs a body that is a map";
    }
    return documents.add(std::move(document));
  }

  bool add(const ItemOrigin& origin, const otlp::Span& span,
           OutputList<BulkDocument>& documents) const override {
    const std::string mode = mode_of(origin);
    const Destination destination = route("traces", mode, origin, span.attributes);
    BulkDocument document{
        .index = destination.index,
        .json = {},
        .id = chosen_by(span.attributes, id_attribute, arguments_.traces_dynamic_id)};
    const auto known = check_mode(mode);
    if (is_indexed(span.attributes)) {
      if (!known) {
        document.problem = known.error().message();
      } else if (mode == "otel") {
        document.json = otel_document(origin, span, destination);
      } else if (mode != "bodymap") {
        document.json =
            flat_document(origin, span, destination, prefixes_of(mode), documents.budget());
      } else {
        document.problem = "spans need the mapping mode otel, none or raw";
      }
      if (!documents.add(std::move(document))) return false;
    }
    if (!known || mode != "otel" || span.events.empty()) return true;
    // Each event is charged for its resource and scope, even if duplicate keys shrink its document.
    const size_t bytes_min =
        (otlp::bytes_of(origin.resource.attributes) + otlp::bytes_of(origin.scope.attributes)) / 2;
    return std::ranges::all_of(span.events, [&](const auto& event) {
      const otlp::Attributes& attributes = event.read().attributes;
      if (!is_indexed(attributes)) return true;
      const Destination of_event = route("logs", mode, origin, attributes);
      std::string json = otel_document(origin, span, event.read(), of_event);
      return documents.budget().take(bytes_min - std::min(bytes_min, json.size())) &&
             documents.add({.index = of_event.index,
                            .json = std::move(json),
                            .id = chosen_by(attributes, id_attribute, arguments_.traces_dynamic_id),
                            .is_item = false});
    });
  }

 private:
  static Prefixes prefixes_of(std::string_view mode) {
    return mode == "raw" ? Prefixes::without : Prefixes::with;
  }

  std::string mode_of(const ItemOrigin& origin) const {
    const otlp::AnyValue* own = origin.scope.attributes.find("elastic.mapping.mode");
    return own == nullptr ? arguments_.mapping.default_mode() : usual_mode_name(own->to_text());
  }

  Result<> check_mode(const std::string& mode) const {
    TRY(check_mapping_mode(mode));
    if (arguments_.mapping.allows(mode)) return {};
    return fail(fmt::format("the mapping mode {} is not in allowed_modes", mode));
  }

  Destination route(const std::string& type, std::string_view mode, const ItemOrigin& origin,
                    const otlp::Attributes& attributes) const {
    const auto attribute = [&](std::string_view key) {
      return text_or_empty(origin.find(attributes, key));
    };
    Destination found{type == "logs" ? arguments_.logs_index : arguments_.traces_index};
    if (found.index.empty()) found.index = attribute("elasticsearch.index");
    if (found.index.empty()) {
      const std::string dataset = attribute("data_stream.dataset");
      const std::string name_space = attribute("data_stream.namespace");
      found.type = type;
      found.dataset = stream_part(dataset.empty() ? dataset_of_scope(origin.scope) : dataset, "-",
                                  mode == "otel" ? ".otel" : "");
      found.name_space = stream_part(name_space.empty() ? "default" : name_space, "", "");
      found.index = fmt::format("{}-{}-{}", type, found.dataset, found.name_space);
    }
    const LogstashArguments& logstash = arguments_.logstash_format;
    if (!logstash.enabled) return found;
    return {found.index + logstash.prefix_separator +
            format_partition(logstash.date_format, *TimeZone::utc(), origin.now)};
  }

  const Arguments arguments_;
};

class ElasticsearchExporter final : public ExporterComponent<Arguments> {
 public:
  explicit ElasticsearchExporter(Options options)
      : ExporterComponent(std::move(options), "elasticsearch") {
    input().take_only({otlp::Signal::logs, otlp::Signal::traces});
  }

 private:
  Result<> check(const Arguments& arguments) const override {
    for (const std::string& endpoint : arguments.other_endpoints)
      TRY(check_bulk_endpoint(endpoint));
    return check_bulk_endpoint(arguments.client.endpoint);
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
    for (const std::string& other : arguments.other_endpoints) destination.add_url(other);
    destination.add_url(arguments.logs_index);
    destination.add_url(arguments.traces_index);
    destination.add_account(arguments.user);
    destination.add_secret(arguments.password.value);
    destination.add_secret(arguments.api_key.value);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    HttpClientArguments client = arguments.client;
    if (!arguments.api_key.empty()) {
      client.headers["Authorization"] = "ApiKey " + arguments.api_key.value;
    } else if (!arguments.user.empty()) {
      client.headers["Authorization"] =
          "Basic " +
          encode_base64(arguments.user + ":" + arguments.password.value, Base64Alphabet::standard);
    }
    return make_bulk_sender({.client = std::move(client),
                             .other_endpoints = arguments.other_endpoints,
                             .pipeline = arguments.pipeline,
                             .mapping = std::make_shared<ElasticsearchMapping>(arguments)},
                            options());
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_elasticsearch

namespace alloy {

extern constexpr ComponentType otelcol_exporter_elasticsearch = {
    .name = "otelcol.exporter.elasticsearch",
    .doc = "Sends log records and spans to Elasticsearch.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_elasticsearch::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_elasticsearch::ElasticsearchExporter>,
};

}  // namespace alloy
