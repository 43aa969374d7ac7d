#include "components/otelcol/exporter/syslog/message.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"

namespace alloy::otelcol::exporter_syslog {
namespace {

constexpr std::string_view priority_default = "165";  // Facility local4, severity notice.
constexpr std::string_view nil = "-";

std::string attribute(const otlp::LogRecord& record, std::string_view name,
                      std::string_view missing) {
  const otlp::AnyValue* value = record.attributes.find(name);
  return value == nullptr ? std::string(missing) : value->to_text();
}

// Records without a time of their own have that of their arrival.
std::string time_of(const otlp::LogRecord& record, std::string_view layout) {
  constexpr uint64_t nanoseconds = 1'000'000'000;
  const uint64_t time =
      record.time_unix_nano != 0 ? record.time_unix_nano : record.observed_time_unix_nano;
  return TimeLayout(layout).format({.seconds = static_cast<int64_t>(time / nanoseconds),
                                    .nanoseconds = static_cast<int32_t>(time % nanoseconds)});
}

std::vector<const otlp::KeyValue*> sorted(const otlp::Attributes& attributes) {
  std::vector<const otlp::KeyValue*> pairs;
  for (const otlp::KeyValue& pair : attributes) pairs.push_back(&pair);
  std::ranges::sort(pairs, {}, [](const otlp::KeyValue* pair) { return pair->key; });
  return pairs;
}

// Formats the structured data as in RFC 5424, section 6.3.
std::string structured_data_of(const otlp::LogRecord& record) {
  const otlp::AnyValue* value = record.attributes.find("structured_data");
  std::string text;
  if (value != nullptr && value->is(otlp::AnyKind::map)) {
    for (const otlp::KeyValue* element : sorted(value->as_map())) {
      if (!element->value.is(otlp::AnyKind::map)) continue;
      text += '[';
      text += element->key;
      for (const otlp::KeyValue* parameter : sorted(element->value.as_map())) {
        text += fmt::format(" {}=", parameter->key);
        // A newline in the text would end the syslog message.
        for (const char c : quote(parameter->value.to_text())) {
          if (c == ']') text += '\\';
          text += c;
        }
      }
      text += ']';
    }
  }
  return text.empty() ? std::string(nil) : text;
}

std::string format_5424(const otlp::LogRecord& record) {
  const std::string message = attribute(record, "message", "");
  return fmt::format(
      "<{}>{} {} {} {} {} {} {}{}{}\n", attribute(record, "priority", priority_default),
      attribute(record, "version", "1"), time_of(record, "2006-01-02T15:04:05.999999Z07:00"),
      attribute(record, "hostname", nil), attribute(record, "appname", nil),
      attribute(record, "proc_id", nil), attribute(record, "msg_id", nil),
      structured_data_of(record), message.empty() ? "" : " ", message);
}

std::string format_3164(const otlp::LogRecord& record) {
  const std::string message = attribute(record, "message", "");
  std::string tag = attribute(record, "appname", "");
  if (!tag.empty()) tag += message.empty() ? ":" : ": ";
  return fmt::format("<{}>{} {} {}{}\n", attribute(record, "priority", priority_default),
                     time_of(record, "Jan _2 15:04:05"), attribute(record, "hostname", nil), tag,
                     message);
}

}  // namespace

std::string format_message(Protocol protocol, const otlp::LogRecord& record) {
  return protocol == Protocol::rfc5424 ? format_5424(record) : format_3164(record);
}

}  // namespace alloy::otelcol::exporter_syslog
