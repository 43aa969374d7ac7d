// Log records as entries of Cloud Logging
// (cloud.google.com/logging/docs/reference/v2/rpc/google.logging.v2).
#include <array>

#include <fmt/format.h>

#include "base/formats/cut_at_character.h"
#include "base/formats/time_message.h"
#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/exporter/googlecloud/requests.h"
#include "net/url.h"
#include "text/hex.h"
#include "text/json_document.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_googlecloud {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

// cloud.google.com/logging/quotas: 256 KB an entry, 10 MB a request.
constexpr size_t entry_bytes_max = 256'000;
constexpr size_t request_bytes_max = 10'000'000;
constexpr uint32_t severity_error = 17;

constexpr std::string_view log_name_key = "gcp.log_name";
constexpr std::string_view source_location_key = "gcp.source_location";
constexpr std::string_view http_request_key = "gcp.http_request";
constexpr std::string_view trace_sampled_key = "gcp.trace_sampled";

uint32_t number_of_severity(std::string_view text) {
  std::string name;
  for (const char c : text) {
    name += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  constexpr std::array<std::pair<std::string_view, uint32_t>, 11> known = {{{"notice", 11},
                                                                            {"warning", 13},
                                                                            {"critical", 21},
                                                                            {"alert", 23},
                                                                            {"emergency", 24},
                                                                            {"trace", 1},
                                                                            {"debug", 5},
                                                                            {"info", 9},
                                                                            {"warn", 13},
                                                                            {"error", 17},
                                                                            {"fatal", 21}}};
  for (const auto& [word, number] : known) {
    if (name == word) return number;
    // OpenTelemetry has four grades of each severity, such as "info3".
    if (name.size() == word.size() + 1 && name.starts_with(word) && name.back() >= '2' &&
        name.back() <= '4') {
      return number + static_cast<uint32_t>(name.back() - '1');
    }
  }
  return 0;
}

// Converts a severity number to a google.logging.type.LogSeverity.
uint32_t severity_of(uint32_t number) {
  if (number == 0 || number > 24) return 0;
  if (number <= 8) return 100;
  if (number <= 10) return 200;
  if (number <= 12) return 300;
  if (number <= 16) return 400;
  if (number <= 20) return 500;
  if (number <= 22) return 600;
  return number == 23 ? 700 : 800;
}

std::string struct_bytes(const otlp::Attributes& map);

// Encodes a google.protobuf.Value, in which even a zero has to be written.
std::string value_bytes(const AnyValue& value) {
  std::string message;
  switch (value.kind()) {
    case AnyKind::none:
      protobuf::append_varint_field(message, 1, 0);
      break;
    case AnyKind::integer:
      protobuf::append_double_field(message, 2, static_cast<double>(value.as_integer()));
      break;
    case AnyKind::real:
      protobuf::append_double_field(message, 2, value.as_real());
      break;
    case AnyKind::boolean:
      protobuf::append_varint_field(message, 4, value.as_boolean() ? 1 : 0);
      break;
    case AnyKind::map:
      protobuf::append_bytes_field(message, 5, struct_bytes(value.as_map()));
      break;
    case AnyKind::array: {
      std::string list;
      for (const AnyValue& element : value.as_array()) {
        protobuf::append_bytes_field(list, 1, value_bytes(element));
      }
      protobuf::append_bytes_field(message, 6, list);
      break;
    }
    default:
      protobuf::append_bytes_field(message, 3, valid_utf8(value.to_text()));
  }
  return message;
}

// Encodes a map as a google.protobuf.Struct.
std::string struct_bytes(const otlp::Attributes& map) {
  std::string message;
  for (const otlp::KeyValue& pair : map) {
    std::string entry;
    protobuf::append_bytes_field(entry, 1, valid_utf8(pair.key));
    protobuf::append_bytes_field(entry, 2, value_bytes(pair.value));
    protobuf::append_bytes_field(message, 1, entry);
  }
  return message;
}

// An attribute that holds one of Google's message types is either a map or a JSON text.
Result<JsonDocument> json_of(const AnyValue& value) {
  std::string json;
  value.append_text(json);
  return JsonDocument::parse(json);
}

uint64_t whole_number(const JsonNode& node) {
  return static_cast<uint64_t>(parse_integer(node.scalar_text()).value_or(0));
}

ProtobufWriter source_location(const JsonNode& node) {
  ProtobufWriter message;
  message.text(1, node["file"].scalar_text());
  message.number(2, whole_number(node["line"]));
  message.text(3, node["function"].scalar_text());
  return message;
}

ProtobufWriter http_request(const JsonNode& node) {
  ProtobufWriter message;
  const auto add_text = [&](uint32_t field, const char* name) {
    const std::string text = node[name].scalar_text();
    if (!text.empty()) message.text(field, valid_utf8(text));
  };
  const auto add_number = [&](uint32_t field, const char* name) {
    message.number(field, whole_number(node[name]));
  };
  const auto add_flag = [&](uint32_t field, const char* name) {
    message.number(field, node[name].scalar_text() == "true" ? 1 : 0);
  };
  add_text(1, "requestMethod");
  add_text(2, "requestUrl");
  add_number(3, "requestSize");
  add_number(4, "status");
  add_number(5, "responseSize");
  add_text(6, "userAgent");
  add_text(7, "remoteIp");
  add_text(8, "referer");
  add_flag(9, "cacheHit");
  add_flag(10, "cacheValidatedWithOriginServer");
  add_flag(11, "cacheLookup");
  add_number(12, "cacheFillBytes");
  add_text(13, "serverIp");
  if (const auto latency = parse_duration(node["latency"].scalar_text()); latency) {
    message.message(14, time_message(static_cast<uint64_t>(latency->count())));
  }
  add_text(15, "protocol");
  return message;
}

// Encodes all fields of a log entry except its payload.
Result<ProtobufWriter> entry_frame(const otlp::LogRecord& record, const std::string& log_name,
                                   const std::string& project, Labels labels, WallTime now) {
  ProtobufWriter entry;
  uint64_t time = record.time_unix_nano;
  if (time == 0) time = record.observed_time_unix_nano;
  if (time == 0) time = static_cast<uint64_t>(now.time_since_epoch().count());
  entry.message(9, time_message(time));
  entry.text(12, fmt::format("projects/{}/logs/{}", project, net::escape_path_segment(log_name)));
  const uint32_t number = record.severity_number != 0 ? record.severity_number
                                                      : number_of_severity(record.severity_text);
  entry.number(10, severity_of(number));
  if (!record.trace_id.empty()) {
    entry.text(22, fmt::format("projects/{}/traces/{}", project, to_hex(record.trace_id)));
  }
  if (!record.span_id.empty()) entry.text(27, to_hex(record.span_id));
  bool is_sampled = (record.flags & 1) != 0;
  for (const otlp::KeyValue& pair : record.attributes) {
    if (pair.key == trace_sampled_key) {
      is_sampled |= pair.value.is(AnyKind::boolean) && pair.value.as_boolean();
    } else if (pair.key == source_location_key) {
      TRY(const auto document, json_of(pair.value));
      entry.message(23, source_location(document.root()));
    } else if (pair.key == http_request_key) {
      if (const auto document = json_of(pair.value)) {
        entry.message(7, http_request(document->root()));
      }
    } else if (!pair.key.starts_with("gcp.")) {
      labels.try_emplace(std::string(pair.key), valid_utf8(pair.value.to_text()));
    }
  }
  entry.number(30, is_sampled ? 1 : 0);
  if (!record.event_name.empty()) labels["event.name"] = record.event_name;
  write_labels(entry, 11, labels);
  return entry;
}

// A text that is too long for one entry is split into several linked entries.
bool add_text_entries(const ProtobufWriter& frame, std::string_view text, const std::string& uid,
                      OutputList<std::string>& entries) {
  const size_t room = entry_bytes_max - std::min(entry_bytes_max / 2, frame.bytes().size());
  std::vector<std::string_view> pieces;
  while (text.size() > room) {
    pieces.push_back(cut_at_character(text, room));
    text.remove_prefix(pieces.back().size());
  }
  pieces.push_back(text);
  for (size_t i = 0; i < pieces.size(); ++i) {
    ProtobufWriter entry = frame;
    entry.text(3, pieces[i]);
    if (pieces.size() > 1) {
      ProtobufWriter split;
      split.text(1, uid);
      split.number(2, i);
      split.number(3, pieces.size());
      entry.message(35, split);
    }
    if (!entries.add(entry.bytes())) return false;
  }
  return true;
}

// Returns false when the budget is exceeded.
bool add_entries(ProtobufWriter frame, const otlp::LogRecord& record, bool marks_errors,
                 OutputList<std::string>& entries) {
  constexpr std::string_view error_type =
      "type.googleapis.com/google.devtools.clouderrorreporting.v1beta1.ReportedErrorEvent";
  const AnyValue& body = record.body;
  const bool is_marked = marks_errors && record.severity_number >= severity_error;
  if (body.is(AnyKind::map) || is_marked) {
    Scratch scratch;
    otlp::Attributes payload;
    if (body.is(AnyKind::map)) {
      for (const otlp::KeyValue& pair : body.as_map()) payload.push_back(scratch, pair);
    } else {
      const std::string text = body.to_text();
      payload.push_back(scratch, {"message", AnyValue::text(scratch.keep(std::string_view(text)))});
    }
    if (is_marked) payload.set(scratch, "@type", AnyValue::text(error_type));
    frame.text(6, struct_bytes(payload));
    return entries.add(frame.bytes());
  }
  const std::string text = valid_utf8(body.to_text());
  if (text.empty()) {
    return entries.add(frame.bytes());
  }
  return add_text_entries(frame, text, fmt::format("{}-{}", record.time_unix_nano, text.size()),
                          entries);
}

// Entries of one project, cut into requests.
void add_requests(const std::string& project, const std::vector<std::string>& entries,
                  std::vector<GoogleRequest>& requests) {
  std::string body;
  size_t items = 0;
  const auto finish = [&] {
    if (items == 0) return;
    ProtobufWriter tail;
    tail.number(5, 1);  // Good entries are taken even if others are not.
    requests.push_back({"/google.logging.v2.LoggingServiceV2/WriteLogEntries", project,
                        body + tail.bytes(), items});
    body.clear();
    items = 0;
  };
  for (const std::string& entry : entries) {
    if (body.size() + entry.size() > request_bytes_max) finish();
    protobuf::append_bytes_field(body, 4, entry);
    ++items;
  }
  finish();
}

}  // namespace

GoogleRequests log_requests(std::string_view encoded, const LogArguments& arguments,
                            const ResourceLabels& resource_labels, const std::string& usual_project,
                            WallTime now, OutputBudget& budget) {
  GoogleRequests made;
  std::map<std::string, OutputList<std::string>> by_project;
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
  for (const auto& resource_logs : logs.read().resources) {
    const otlp::Resource& resource = resource_logs.read().resource.read();
    const ProtobufWriter resource_field =
        resource_message(monitored_resource_of(resource, Service::logging));
    const std::string project = project_of(resource, usual_project);
    const Labels of_resource = resource_labels.of(resource);
    auto& entries = by_project.try_emplace(project, budget).first->second;
    for (const auto& scope_logs : resource_logs.read().scopes) {
      if (scope_logs.read().items.empty()) continue;
      const otlp::Scope& scope = scope_logs.read().scope.read();
      Labels labels = of_resource;
      if (!scope.name.empty()) labels["instrumentation_source"] = scope.name;
      if (!scope.version.empty()) labels["instrumentation_version"] = scope.version;
      for (const auto& item : scope_logs.read().items) {
        const otlp::LogRecord& record = item.read();
        const AnyValue* own_name = record.attributes.find(log_name_key);
        const std::string name =
            own_name == nullptr ? arguments.default_log_name : own_name->to_text();
        auto frame = name.empty()
                         ? Result<ProtobufWriter>(
                               fail("no log name provided: set default_log_name, or the attribute "
                                    "gcp.log_name"))
                         : entry_frame(record, name, project, labels, now);
        if (!frame) {
          ++made.refused;
          made.problem = frame.error().message();
          continue;
        }
        frame->message(8, resource_field);
        if (!add_entries(*std::move(frame), record, arguments.error_reporting_type, entries))
          return {};
      }
    }
  }
  for (auto& [project, entries] : by_project) add_requests(project, entries.take(), made.requests);
  return made;
}

}  // namespace alloy::otelcol::exporter_googlecloud
