// otelcol.exporter.opensearch sends log records and spans to OpenSearch.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/exporter/opensearch/simple_schema.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/partition_name.h"

namespace alloy::otelcol::exporter_opensearch {
namespace {

struct MappingArguments {
  std::string mode = "ss4o";

  static constexpr auto schema() {
    return fields(optional<&MappingArguments::mode>("mode", "Schema of the documents.")
                      .refused("Only the Simple Schema for Observability is supported."));
  }
  bool operator==(const MappingArguments&) const = default;
};

struct Arguments {
  HttpClientArguments client;
  std::string dataset = "default";
  std::string name_space = "namespace";
  std::string logs_index;
  std::string logs_index_fallback = "unknown";
  std::string logs_index_time_format;
  std::string traces_index;
  std::string traces_index_fallback = "unknown";
  std::string traces_index_time_format;
  std::string bulk_action = "create";
  std::string pipeline;
  MappingArguments mapping;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required_block<&T::client>("client", "HTTP client for a node of the cluster."),
        optional<&T::dataset>("dataset", "Names the source of the telemetry."),
        optional<&T::name_space>("namespace", "Names the group to which it belongs."),
        optional<&T::logs_index>("logs_index",
                                 "Index of log records, in which `%{key}` stands for an attribute; "
                                 "by default `ss4o_logs-DATASET-NAMESPACE`."),
        optional<&T::logs_index_fallback>("logs_index_fallback",
                                          "Text for an attribute that a record lacks."),
        optional<&T::logs_index_time_format>(
            "logs_index_time_format",
            "Appends a dash and the time of sending in UTC, made of yyyy, yy, MM, dd, HH, mm, ss."),
        optional<&T::traces_index>(
            "traces_index", "The same for spans; by default `ss4o_traces-DATASET-NAMESPACE`."),
        optional<&T::traces_index_fallback>("traces_index_fallback", "The same for spans."),
        optional<&T::traces_index_time_format>("traces_index_time_format", "The same for spans."),
        optional<&T::bulk_action>("bulk_action", "Action of the Bulk API: `create` or `index`."),
        optional<&T::pipeline>("pipeline", "Ingest pipeline for the documents."),
        block<&T::mapping>("mapping", "How telemetry becomes documents."),
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."));
  }
  Result<> validate() const {
    if (bulk_action != "create" && bulk_action != "index")
      return fail("bulk_action must be create or index", ErrorKind::invalid);
    if (dataset.empty() || name_space.empty())
      return fail("dataset and namespace must not be empty", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

std::string strftime_format_of(std::string_view format) {
  constexpr std::pair<std::string_view, std::string_view> directives[] = {
      {"yyyy", "%Y"}, {"yy", "%y"}, {"MM", "%m"}, {"dd", "%d"},
      {"HH", "%H"},   {"mm", "%M"}, {"ss", "%S"}, {"%", "%%"}};
  std::string out;
  while (!format.empty()) {
    const auto* const found = std::ranges::find_if(
        directives, [&](const auto& each) { return format.starts_with(each.first); });
    const bool is_directive = found != std::end(directives);
    out += is_directive ? found->second : format.substr(0, 1);
    format.remove_prefix(is_directive ? found->first.size() : 1);
  }
  return out;
}

struct IndexName {
  std::string pattern;
  std::string fallback;
  std::string time_format;  // A strftime format.

  std::string of(const ItemOrigin& origin, const otlp::Attributes& attributes) const {
    std::string name;
    std::string_view rest = pattern;
    for (;;) {
      const size_t begin = rest.find("%{");
      const size_t end = rest.find('}', begin);
      if (end == std::string_view::npos) break;
      const std::string value =
          look_up(origin, attributes, rest.substr(begin + 2, end - begin - 2));
      name.append(rest.substr(0, begin)).append(value.empty() ? fallback : value);
      rest.remove_prefix(end + 1);
    }
    name += rest;
    if (time_format.empty()) return name;
    return name + "-" + format_partition(time_format, *TimeZone::utc(), origin.now);
  }

  static std::string look_up(const ItemOrigin& origin, const otlp::Attributes& attributes,
                             std::string_view key) {
    if (const otlp::AnyValue* value = origin.find(attributes, key)) return value->to_text();
    if (key == "scope.name") return std::string(origin.scope.name);
    if (key == "scope.version") return std::string(origin.scope.version);
    return {};
  }
};

class SimpleSchemaMapping final : public DocumentMapping {
 public:
  explicit SimpleSchemaMapping(const Arguments& given)
      : stream_{given.dataset, given.name_space},
        logs_{pattern_or_default(given.logs_index, "logs"), given.logs_index_fallback,
              strftime_format_of(given.logs_index_time_format)},
        traces_{pattern_or_default(given.traces_index, "traces"), given.traces_index_fallback,
                strftime_format_of(given.traces_index_time_format)} {}

  bool add(const ItemOrigin& origin, const otlp::LogRecord& record,
           OutputList<BulkDocument>& documents) const override {
    return documents.add(
        {logs_.of(origin, record.attributes), log_document(origin, record, stream_)});
  }
  bool add(const ItemOrigin& origin, const otlp::Span& span,
           OutputList<BulkDocument>& documents) const override {
    return documents.add(
        {traces_.of(origin, span.attributes), span_document(origin, span, stream_)});
  }

 private:
  std::string pattern_or_default(const std::string& pattern, std::string_view signal) const {
    if (!pattern.empty()) return pattern;
    return fmt::format("ss4o_{}-{}-{}", signal, stream_.dataset, stream_.name_space);
  }

  const DataStream stream_;
  const IndexName logs_;
  const IndexName traces_;
};

class OpenSearchExporter final : public ExporterComponent<Arguments> {
 public:
  explicit OpenSearchExporter(Options options)
      : ExporterComponent(std::move(options), "opensearch") {
    input().take_only({otlp::Signal::logs, otlp::Signal::traces});
  }

 private:
  Result<> check(const Arguments& arguments) const override {
    return check_bulk_endpoint(arguments.client.endpoint);
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
    for (const std::string* part : {&arguments.dataset, &arguments.name_space,
                                    &arguments.logs_index, &arguments.traces_index})
      destination.add_url(*part);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    return make_bulk_sender({.client = arguments.client,
                             .action = arguments.bulk_action,
                             .pipeline = arguments.pipeline,
                             .mapping = std::make_shared<SimpleSchemaMapping>(arguments)},
                            options());
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_opensearch

namespace alloy {

extern constexpr ComponentType otelcol_exporter_opensearch = {
    .name = "otelcol.exporter.opensearch",
    .doc = "Sends log records and spans to OpenSearch.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_opensearch::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_opensearch::OpenSearchExporter>,
};

}  // namespace alloy
