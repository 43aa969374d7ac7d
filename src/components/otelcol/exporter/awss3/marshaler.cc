#include "components/otelcol/exporter/awss3/marshaler.h"

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/any_value_json.h"
#include "signals/otlp/messages.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol::exporter_awss3 {
namespace {

using Logs = otlp::Lazy<otlp::Telemetry<otlp::LogRecord>>;

std::string bodies_of(std::string_view encoded) {
  Scratch scratch;
  const Logs logs(encoded, scratch);
  std::string text;
  for (const auto& resource : logs.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      for (const auto& record : scope.read().items) {
        record.read().body.append_text(text);
        text += '\n';
      }
    }
  }
  return text;
}

std::string json_text_of(const otlp::AnyValue& value) {
  std::string json;
  append_json_string(json, value.to_text());
  return json;
}

// Writes Sumo Logic's Installed Collector format: one line per record, with its attributes, its
// body as the message, and the resource's attributes as fields.
Result<std::string> sumo_lines_of(std::string_view encoded, OutputBudget& budget) {
  Scratch scratch;
  const Logs logs(encoded, scratch);
  OutputText text(budget);
  for (const auto& resource : logs.read().resources) {
    otlp::Attributes fields;
    for (const otlp::KeyValue& pair : resource.read().resource.read().attributes) {
      fields.push_back(scratch, pair);
    }
    std::string source;
    for (const auto& [attribute, member] :
         {std::pair{"_sourceName", "sourceName"}, std::pair{"_sourceHost", "sourceHost"},
          std::pair{"_sourceCategory", "sourceCategory"}}) {
      const otlp::AnyValue* value = fields.find(attribute);
      if (value == nullptr) {
        return fail(fmt::format("{} attribute does not exist", attribute), ErrorKind::invalid);
      }
      source += fmt::format(R"("{}":{},)", member, json_text_of(*value));
      fields.remove(attribute);
    }
    std::string fields_json;
    append_json(otlp::AnyValue::of(fields), fields_json);
    for (const auto& scope : resource.read().scopes) {
      for (const auto& record : scope.read().items) {
        otlp::Attributes message;
        for (const otlp::KeyValue& pair : record.read().attributes) {
          message.push_back(scratch, pair);
        }
        message.set(scratch, "log", record.read().body);
        std::string message_json;
        append_json(otlp::AnyValue::of(message), message_json);
        const std::string line =
            fmt::format("{{\"date\": \"{}\",{}\"fields\":{},\"message\":{}}}\n",
                        record.read().observed_time_unix_nano, source, fields_json, message_json);
        if (!text.add(line)) return std::string();
      }
    }
  }
  return text.take();
}

}  // namespace

Result<Marshaler> parse_marshaler(std::string_view name) {
  if (name == "otlp_json") return Marshaler::otlp_json;
  if (name == "otlp_proto") return Marshaler::otlp_proto;
  if (name == "sumo_ic") return Marshaler::sumo_ic;
  if (name == "body") return Marshaler::body;
  return fail("unknown marshaler", ErrorKind::invalid);
}

std::string_view suffix_of(Marshaler marshaler) {
  switch (marshaler) {
    case Marshaler::otlp_proto:
      return ".binpb";
    case Marshaler::body:
      return ".txt";
    default:
      return ".json";
  }
}

Result<std::string> marshal(Marshaler marshaler, otlp::Signal signal, std::string_view encoded,
                            OutputBudget& budget) {
  // Only Sumo Logic's format repeats data. Others stay one object of any size.
  if (marshaler == Marshaler::otlp_proto) return std::string(encoded);
  if (marshaler == Marshaler::otlp_json) {
    std::string json;
    wire::append_otlp_json(signal, encoded, json);
    budget.take_uncut(json.size());
    return json;
  }
  if (signal != otlp::Signal::logs) {
    return fail(fmt::format("{} can't be marshaled into {} format", otlp::name_of(signal),
                            marshaler == Marshaler::body ? "body" : "sumo_ic"),
                ErrorKind::invalid);
  }
  return marshaler == Marshaler::body ? bodies_of(encoded) : sumo_lines_of(encoded, budget);
}

}  // namespace alloy::otelcol::exporter_awss3
