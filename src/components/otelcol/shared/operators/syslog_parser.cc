#include "components/otelcol/shared/operators/syslog_parser.h"

#include <array>
#include <cctype>

#include <fmt/format.h>

#include "base/time/civil_time.h"
#include "components/otelcol/shared/operators/expression_values.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "text/go_strings.h"
#include "text/number_text.h"
#include "wire/syslog.h"

namespace alloy::otelcol::operators {
namespace {

// This temporary field holds the severity until finish() removes it.
constexpr std::string_view severity_key = "severity";
constexpr std::string_view timestamp_key = "timestamp";

struct SyslogSeverity {
  uint32_t number;
  std::string_view text;
};
constexpr std::array<SyslogSeverity, 8> syslog_severities = {{{21, "emerg"},
                                                              {19, "alert"},
                                                              {18, "crit"},
                                                              {17, "err"},
                                                              {13, "warning"},
                                                              {10, "notice"},
                                                              {9, "info"},
                                                              {5, "debug"}}};

AnyValue structured_data_of(const wire::SyslogMessage& message, Scratch& scratch) {
  const AnyValue data = AnyValue::map(scratch);
  for (const std::string_view element : message.elements)
    put(scratch, data.as_map(), element, AnyValue::map(scratch));
  for (const wire::SyslogParameter& parameter : message.parameters)
    if (const AnyValue* element = data.as_map().find(parameter.element))
      put(scratch, element->as_map(), parameter.name, keep_text(scratch, parameter.value));
  return data;
}

}  // namespace

SyslogParser::SyslogParser(Settings& settings, const OperatorContext& around)
    : Parser(settings, "syslog_parser", around),
      clock_(around.clock),
      counts_octets_(settings.flag("enable_octet_counting")),
      allows_no_priority_(settings.flag("allow_skip_pri_header")) {
  if (const int64_t octets = settings.integer("max_octets", 0); octets > 0)
    octets_max_ = static_cast<size_t>(octets);
  const std::string protocol = to_lower(settings.text("protocol"));
  if (protocol.empty()) {
    settings.refuse("missing field 'protocol'");
    return;
  }
  if (protocol == "rfc3164") {
    protocol_ = Protocol::rfc3164;
  } else if (protocol == "none") {
    protocol_ = Protocol::none;
  } else if (protocol != "rfc5424") {
    settings.refuse("unsupported protocol version: " + protocol);
    return;
  }
  const std::string trailer = settings.text("non_transparent_framing_trailer");
  if (trailer == "NUL") trailer_ = std::string(1, '\0');
  if (trailer == "LF") trailer_ = "\n";
  if (!trailer.empty() && trailer_.empty())
    settings.refuse("invalid non_transparent_framing_trailer '" + trailer + "'");
  if (counts_octets_ && !trailer_.empty())
    settings.refuse("only one of octet_counting or non_transparent_framing can be enabled");
  if (protocol_ != Protocol::rfc5424 && !trailer_.empty())
    settings.refuse("non_transparent_framing is only compatible with protocol rfc5424");
  auto zone = TimeZone::load(settings.text("location", "UTC"));
  if (!zone) {
    settings.refuse("failed to load location: " + zone.error().message());
    return;
  }
  zone_ = *std::move(zone);
}

Result<> SyslogParser::take_length(std::string_view& text) const {
  const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto length = parse_integer(text.substr(0, digits));
  if (protocol_ == Protocol::none) {
    if (length && digits < text.size()) text.remove_prefix(digits + 1);
    return {};
  }
  // Datagrams have no length, and share the parser with the messages of TCP.
  if (text.starts_with('<')) return {};
  if (!length || !text.substr(digits).starts_with(' '))
    return fail("the message doesn't begin with its length");
  if (static_cast<uint64_t>(*length) > octets_max_) {
    return fail(
        fmt::format("message length ({}) exceeds maximum length ({})", *length, octets_max_));
  }
  // The text may be shorter than its stated length, since receivers trim trailing blanks.
  text.remove_prefix(digits + 1);
  return {};
}

int64_t SyslogParser::time_of_stamp(int64_t time_ns) const {
  constexpr int64_t second_ns = 1'000'000'000;
  constexpr int64_t week_ns = 7 * 86'400 * second_ns;
  const int64_t seconds = floor_divide(time_ns, second_ns);
  time_ns += (zone_->to_unix(seconds) - seconds) * second_ns;
  if (time_ns <= clock_.wall().time_since_epoch().count() + week_ns) return time_ns;
  // The message must be from last year, since none is dated more than a week ahead.
  CivilDate date = civil_from_days(floor_divide(seconds, 86'400));
  const int64_t of_year = days_from_civil(date.year, date.month, date.day) -
                          days_from_civil(date.year - 1, date.month, date.day);
  return time_ns - of_year * 86'400 * second_ns;
}

Result<AnyValue> SyslogParser::parse(const AnyValue& value, Scratch& scratch) {
  TRY(std::string_view text, text_to_parse(value, "syslog"));
  if (counts_octets_) TRY(take_length(text));
  if (!trailer_.empty() && text.ends_with(trailer_)) text.remove_suffix(trailer_.size());
  const bool has_priority = text.starts_with('<') || !allows_no_priority_ || counts_octets_;
  std::string prefixed;
  if (!has_priority && protocol_ != Protocol::none) {
    prefixed = "<0>" + std::string(text);
    text = scratch.keep(std::string_view(prefixed));
  }
  wire::SyslogMessage message;
  if (protocol_ == Protocol::none) {
    wire::parse_syslog_line(text, message);
    if (message.priority.value_or(0) > 191) message.priority.reset();
    message.message = text;
  } else if (protocol_ == Protocol::rfc3164) {
    TRY(wire::parse_rfc3164(text, {.now_ns = clock_.wall().time_since_epoch().count()}, message));
  } else {
    TRY(wire::parse_rfc5424(text, message));
    // The Collector keeps the byte order mark in front of the message.
    const std::string_view head = text.substr(0, text.size() - message.message.size());
    if (head.ends_with("\xef\xbb\xbf")) message.message = text.substr(head.size() - 3);
  }
  const AnyValue made = AnyValue::map(scratch);
  const auto set = [&](std::string_view name, std::string_view part) {
    if (!part.empty()) put(scratch, made.as_map(), name, AnyValue::text(part));
  };
  const auto set_number = [&](std::string_view name, int64_t number) {
    put(scratch, made.as_map(), name, AnyValue::integer(number));
  };
  set("hostname", message.hostname);
  set("appname", message.app_name);
  set("proc_id", message.proc_id);
  set("msg_id", message.msg_id);
  set("message", message.message);
  if (protocol_ == Protocol::rfc5424) set_number("version", message.version);
  if (!message.elements.empty())
    put(scratch, made.as_map(), "structured_data", structured_data_of(message, scratch));
  if (has_priority && message.priority) {
    set_number("priority", *message.priority);
    set_number("facility", message.facility());
    set("facility_text", message.facility_name());
    set_number(severity_key, message.severity());
  }
  if (message.timestamp_ns) {
    const char first = text[std::min(text.find('>') + 1, text.size() - 1)];
    const bool is_stamp =
        protocol_ == Protocol::rfc3164 && std::isalpha(static_cast<unsigned char>(first));
    set_number(timestamp_key,
               is_stamp ? time_of_stamp(*message.timestamp_ns) : *message.timestamp_ns);
  }
  return made;
}

Result<> SyslogParser::finish(Entry& entry, Scratch&) {
  // The parser's fields are read where it has stored them, because a record may have attributes
  // with the same names elsewhere.
  const auto take = [&](std::string_view key) -> std::optional<int64_t> {
    const AnyValue* value = entry.attributes.find(key);
    if (value == nullptr || !value->is(AnyKind::integer)) return std::nullopt;
    const int64_t number = value->as_integer();
    entry.attributes.remove(key);
    return number;
  };
  const auto time = take(timestamp_key);
  // As in Grafana Alloy, the severity of a message without a time stays an attribute.
  if (!time && protocol_ != Protocol::none) return {};
  if (const auto severity = take(severity_key); severity && *severity >= 0 && *severity < 8) {
    entry.severity = syslog_severities[static_cast<size_t>(*severity)].number;
    entry.severity_text = syslog_severities[static_cast<size_t>(*severity)].text;
  }
  if (time && !reads_time()) entry.time_ns = static_cast<uint64_t>(*time);
  return {};
}

}  // namespace alloy::otelcol::operators
