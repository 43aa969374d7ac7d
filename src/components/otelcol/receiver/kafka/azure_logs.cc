#include "components/otelcol/receiver/kafka/azure_logs.h"

#include <algorithm>
#include <array>
#include <optional>
#include <unordered_map>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "components/shared/kafka/azure_records.h"
#include "net/http/http_message.h"
#include "ottl/json_text.h"
#include "text/plain_number.h"

namespace alloy::otelcol::receiver_kafka {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

constexpr std::string_view azure_scope =
    "github.com/open-telemetry/opentelemetry-collector-contrib/pkg/translator/azure";

enum class AzureForm : uint8_t {
  text,           // A text, omitted if empty.
  required_text,  // A text field that is written even if the input lacks it.
  integer,
  any,
};
struct AzureField {
  std::string_view name;
  std::string_view attribute;
  AzureForm form = AzureForm::text;
};
// The schema is documented as "Common and service-specific schemas for Azure resource logs".
constexpr AzureField azure_fields[] = {
    {"category", "azure.category", AzureForm::required_text},
    {"operationName", "azure.operation.name", AzureForm::required_text},
    {"operationVersion", "azure.operation.version"},
    {"correlationId", "azure.correlation.id"},
    {"tenantId", "azure.tenant.id"},
    {"resultType", "azure.result.type"},
    {"resultSignature", "azure.result.signature"},
    {"resultDescription", "azure.result.description"},
    {"durationMs", "azure.duration", AzureForm::integer},
    {"identity", "azure.identity", AzureForm::any},
    {"properties", "azure.properties", AzureForm::any},
    {"location", "cloud.region"},
    {"callerIpAddress", "network.peer.address"},
};

// Services differ in the letter case of names. Null is as good as missing.
AnyValue azure_member(const otlp::Attributes& record, std::string_view name) {
  AnyValue found;
  for (const otlp::KeyValue& each : record)
    if (!each.value.is(AnyKind::none) && net::equals_ignoring_case(each.key, name))
      found = each.value;
  return found;
}

// Some services write numbers where the schema has texts, and the other way round.
std::string_view azure_text(const AnyValue& value, Scratch& scratch) {
  if (value.is(AnyKind::text)) return value.as_text();
  return value.is(AnyKind::none) ? "" : scratch.keep(std::string_view(value.to_text()));
}

// Most services write RFC 3339, some leave out parts of it. Function apps write it the American
// way.
Result<uint64_t> read_azure_time(std::string_view text) {
  static const std::array<TimeLayout, 7> layouts = {
      TimeLayout("2006-01-02T15:04:05Z07:00"), TimeLayout("2006-01-02T15:04:05Z0700"),
      TimeLayout("2006-01-02T15:04:05"),       TimeLayout("2006-01-02T15:04Z07:00"),
      TimeLayout("2006-01-02T15:04"),          TimeLayout("2006-01-02"),
      TimeLayout("01/02/2006 15:04:05")};
  if (text.empty()) return fail("it has no time", ErrorKind::invalid);
  for (const TimeLayout& layout : layouts)
    if (const auto time = layout.parse(text))
      return static_cast<uint64_t>(time->unix_nanoseconds());
  return fail(fmt::format("not a time: {}", quote_abridged(text)), ErrorKind::invalid);
}

uint32_t azure_severity(std::string_view level) {
  if (level == "Informational") return 9;
  if (level == "Warning") return 13;
  if (level == "Error") return 17;
  if (level == "Critical") return 21;
  return static_cast<uint32_t>(std::max(parse_plain<int32_t>(level).value_or(0), 0));
}

void add_azure_field(const AzureField& field, const AnyValue& value, otlp::Attributes& attributes,
                     Scratch& scratch) {
  if (field.form == AzureForm::any) {
    if (!value.is(AnyKind::none)) put(scratch, attributes, field.attribute, value);
    return;
  }
  const std::string_view text = azure_text(value, scratch);
  if (field.form == AzureForm::integer) {
    if (const auto integer = parse_plain<int64_t>(text))
      put(scratch, attributes, field.attribute, AnyValue::integer(*integer));
  } else if (!text.empty() || field.form == AzureForm::required_text) {
    put(scratch, attributes, field.attribute, AnyValue::text(text));
  }
}

// The records of a message, grouped by their resources.
class AzureLogs {
 public:
  explicit AzureLogs(std::string_view program_version) : program_version_(program_version) {}

  // The text must live until build().
  Result<> add(std::string_view text) {
    Scratch& scratch = logs_.scratch();
    TRY(const AnyValue value, ottl::parse_json_text(text, scratch));
    if (!value.is(AnyKind::map)) return fail("it is no object", ErrorKind::invalid);
    const otlp::Attributes& fields = value.as_map();
    std::string_view time_text = azure_text(azure_member(fields, "time"), scratch);
    if (time_text.empty()) time_text = azure_text(azure_member(fields, "timeStamp"), scratch);
    TRY(const uint64_t time, read_azure_time(time_text));
    const std::string_view level = azure_text(azure_member(fields, "level"), scratch);

    const AnyValue resource = azure_member(fields, "resourceId");
    otlp::LogRecord& record = logs_.add(scope_of(azure_text(resource, scratch)));
    record.time_unix_nano = time;
    record.severity_text = level;
    record.severity_number = azure_severity(level);
    put(scratch, record.attributes, "cloud.provider", AnyValue::text("azure"));
    for (const AzureField& field : azure_fields)
      add_azure_field(field, azure_member(fields, field.name), record.attributes, scratch);
    return {};
  }

  otlp::Part build() const { return logs_.build(); }

 private:
  using ScopeItems = otlp::ScopeItems<otlp::LogRecord>;

  ScopeItems& scope_of(std::string_view resource_id) {
    ScopeItems*& scope = scopes_[resource_id];
    if (scope != nullptr) return *scope;
    auto& resource = logs_.add_resource();
    put(logs_.scratch(), resource.resource.edit().attributes, "azure.resource.id",
        AnyValue::text(resource_id));
    scope = &logs_.add_scope(resource);
    scope->scope.edit().name = azure_scope;
    scope->scope.edit().version = program_version_;
    return *scope;
  }

  TelemetryBuilder<otlp::LogRecord> logs_;
  std::unordered_map<std::string_view, ScopeItems*> scopes_;  // Keyed by resource id.
  const std::string_view program_version_;                    // The caller owns the text.
};

}  // namespace

Result<MessageContent> read_azure_logs(std::string_view message, std::string_view program_version,
                                       std::string& encoded) {
  TRY(const auto records, kafka::split_azure_records(message));
  AzureLogs logs(program_version);
  size_t left_out = 0;
  std::string problem;
  for (const std::string& record : records) {
    const auto added = logs.add(record);
    if (added) continue;
    ++left_out;
    problem = added.error().message();
  }
  const otlp::Part built = logs.build();
  encoded += built.encoded;
  MessageContent content{.items = built.items, .left_out = left_out, .problem = ""};
  if (left_out > 0) {
    content.problem = fmt::format("{} of {} records are left out, the last one because: {}",
                                  left_out, records.size(), problem);
  }
  if (records.empty()) {
    content.left_out = 1;
    content.problem = "the message has no records";
  }
  return content;
}

}  // namespace alloy::otelcol::receiver_kafka
