#include "components/otelcol/receiver/splunkhec/events.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include <fmt/format.h>

#include "base/formats/float_text.h"
#include "ottl/json_text.h"
#include "signals/otlp/request_budget.h"
#include "text/go_strings.h"
#include "text/plain_number.h"

namespace alloy::otelcol::receiver_splunkhec {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;

constexpr std::string_view no_data = R"({"text":"No data","code":5})";
constexpr std::string_view too_large = R"({"text":"Request entity too large","code":27})";
constexpr std::string_view metric_prefix = "metric_name:";

std::unexpected<Error> refuse(std::string_view answer) {
  return fail(std::string(answer), ErrorKind::invalid);
}

// The next of several JSON values that stand one behind the other; the rest stays in `text`.
std::string_view take_json(std::string_view& text) {
  size_t end = 0;
  int depth = 0;
  bool is_quoted = false;
  for (; end < text.size(); ++end) {
    const char c = text[end];
    if (is_quoted) {
      if (c == '\\') ++end;
      if (c == '"') is_quoted = false;
    } else if (c == '"') {
      is_quoted = true;
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if ((c == '}' || c == ']') && --depth <= 0) {
      ++end;
      break;
    }
  }
  const std::string_view value = text.substr(0, end);
  text.remove_prefix(value.size());
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  return value;
}

// Clients send seconds, milliseconds, microseconds or nanoseconds; the size tells which.
uint64_t time_of_number(double time) {
  if (!(time > 0) || time >= 18e18) return 0;
  const double unit_ns = time >= 1e16 ? 1 : time >= 1e13 ? 1e3 : time >= 1e10 ? 1e6 : 1e9;
  return static_cast<uint64_t>(time * unit_ns);
}

// Returns "cpu.idle" for the key "metric_name:cpu.idle", and an empty text for other keys.
std::string_view metric_name_of(std::string_view key) {
  if (!key.starts_with(metric_prefix)) return {};
  const std::string_view name = key.substr(metric_prefix.size());
  const auto is_start = [](char c) {
    return std::isalpha(static_cast<unsigned char>(c)) || c == '.' || c == ':';
  };
  const bool is_name = !name.empty() && is_start(name[0]) && std::ranges::all_of(name, [&](char c) {
    return is_start(c) || std::isdigit(static_cast<unsigned char>(c)) || c == '_' || c == '\\' ||
           c == '-';
  });
  return is_name && !name.contains("metric_name") ? name : std::string_view();
}

struct Event {
  Origin origin;
  uint64_t time_ns = 0;
  AnyValue event;
  Attributes fields;
};

Result<Event> read_event(const AnyValue& value) {
  if (!value.is(AnyKind::map)) return refuse(invalid_format);
  Event event;
  for (const otlp::KeyValue& member : value.as_map()) {
    if (member.value.is(AnyKind::none)) continue;
    const std::string key = to_lower(member.key);
    std::string_view* text = key == "source"       ? &event.origin.source
                             : key == "sourcetype" ? &event.origin.sourcetype
                             : key == "index"      ? &event.origin.index
                             : key == "host"       ? &event.origin.host
                                                   : nullptr;
    if (text != nullptr) {
      if (!member.value.is(AnyKind::text)) return refuse(invalid_format);
      *text = member.value.as_text();
    } else if (key == "event") {
      event.event = member.value;
    } else if (key == "fields") {
      if (!member.value.is(AnyKind::map)) return refuse(invalid_format);
      event.fields = member.value.as_map();
    } else if (key == "time") {
      const auto time = member.value.is(AnyKind::real) ? member.value.as_real()
                        : member.value.is(AnyKind::text)
                            ? parse_plain<double>(member.value.as_text())
                            : std::optional<double>(0);
      if (!time) return refuse(invalid_format);
      event.time_ns = time_of_number(*time);
    }
  }
  return event;
}

bool is_flat(const AnyValue& value) {
  if (value.is(AnyKind::map)) return false;
  if (!value.is(AnyKind::array)) return true;
  for (const AnyValue& element : value.as_array())
    if (element.is(AnyKind::map) || element.is(AnyKind::array)) return false;
  return true;
}

bool is_metric(const Event& event) {
  if (event.event.is(AnyKind::text) && event.event.as_text() == "metric") return true;
  return std::ranges::any_of(event.fields, [](const otlp::KeyValue& field) {
    return field.key == "metric_name" || !metric_name_of(field.key).empty();
  });
}

// Groups events that have the same origin.
template <class Item>
class Writer {
 public:
  using Builder = TelemetryBuilder<Item>;

  explicit Writer(const Context& context) : context_(context) {}

  Builder& builder() { return builder_; }
  typename Builder::ScopeItems& scope_of(const Origin& origin) {
    std::string key;
    for (const auto part : {origin.host, origin.source, origin.sourcetype, origin.index})
      (key += part) += '\0';
    typename Builder::ScopeItems*& scope = scopes_[key];
    if (scope != nullptr) return *scope;
    auto& resource = builder_.add_resource();
    const auto set = [&](std::string_view name, std::string_view value) {
      if (value.empty()) return;
      put(builder_.scratch(), resource.resource.edit().attributes, name, AnyValue::text(value));
    };
    set(context_.names->host, origin.host);
    set(context_.names->source, origin.source);
    set(context_.names->sourcetype, origin.sourcetype);
    set(context_.names->index, origin.index);
    set("com.splunk.hec.access_token", context_.access_token);
    return *(scope = &builder_.add_scope(resource));
  }

 private:
  const Context& context_;
  Builder builder_;
  std::map<std::string, typename Builder::ScopeItems*, std::less<>> scopes_;
};

void add_log(const Event& event, Writer<otlp::LogRecord>& writer) {
  otlp::LogRecord& record = writer.builder().add(writer.scope_of(event.origin));
  record.body = event.event;
  record.time_unix_nano = event.time_ns;
  record.attributes = event.fields;
}

// Fields with numbers or numeric texts become gauges; the other fields are their attributes.
void add_metrics(const Event& event, Writer<otlp::Metric>& writer, otlp::RequestBudget& budget) {
  Scratch& scratch = writer.builder().scratch();
  Attributes attributes;
  size_t attribute_bytes = 0;
  std::string_view single_name;
  for (const otlp::KeyValue& field : event.fields) {
    if (field.key == "metric_name" && field.value.is(AnyKind::text))
      single_name = field.value.as_text();
    if (field.key.starts_with("metric_name") || field.key == "_value" || field.key.empty() ||
        field.value.is(AnyKind::none))
      continue;
    const std::string text =
        field.value.is(AnyKind::real) ? format_float(field.value.as_real()) : field.value.to_text();
    constexpr size_t field_bytes_min = 16;
    attribute_bytes += std::max(field.key.size() + text.size(), field_bytes_min);
    put(scratch, attributes, field.key, AnyValue::text(scratch.keep(std::string_view(text))));
  }
  otlp::ScopeItems<otlp::Metric>* scope = nullptr;
  for (const otlp::KeyValue& field : event.fields) {
    const std::string_view name = single_name.empty()     ? metric_name_of(field.key)
                                  : field.key == "_value" ? single_name
                                                          : std::string_view();
    if (name.empty()) continue;
    const auto value = field.value.is(AnyKind::real)   ? field.value.as_real()
                       : field.value.is(AnyKind::text) ? parse_plain<double>(field.value.as_text())
                                                       : std::nullopt;
    if (!value) continue;
    if (!budget.add_repeated(attribute_bytes)) return;
    if (scope == nullptr) scope = &writer.scope_of(event.origin);
    otlp::Metric& metric = writer.builder().add(*scope);
    metric.name = name;
    auto& point = writer.builder().append(metric.gauge.edit().points);
    point.attributes = attributes;
    point.time_unix_nano = event.time_ns;
    point.value = otlp::NumberValue::of(*value);
  }
}

}  // namespace

Result<Telemetry> read_events(std::string_view body, const Context& context) {
  Scratch scratch;
  Writer<otlp::LogRecord> logs(context);
  Writer<otlp::Metric> metrics(context);
  otlp::RequestBudget budget(body.size());
  size_t count = 0;
  const auto add = [&](const AnyValue& value) -> Result<> {
    TRY(const Event event, read_event(value));
    for (const otlp::KeyValue& field : event.fields) {
      if (is_flat(field.value)) continue;
      return refuse(fmt::format(
          R"({{"text":"Error in handling indexed fields","code":15,"invalid-event-number":{}}})",
          count));
    }
    ++count;
    if (!budget.add_bytes(context.access_token.size())) return refuse(too_large);
    if (is_metric(event)) {
      if (!context.takes_metrics) return refuse("\"Unsupported metric event\"");
      add_metrics(event, metrics, budget);
      if (budget.is_exceeded()) return refuse(too_large);
      return {};
    }
    if (event.event.is(AnyKind::none))
      return refuse(R"({"text":"Event field is required","code":12})");
    if (event.event.is(AnyKind::text) && event.event.as_text().empty())
      return refuse(R"({"text":"Event field cannot be blank","code":13})");
    if (!context.takes_logs) return refuse("\"Unsupported log event\"");
    add_log(event, logs);
    return {};
  };
  for (std::string_view rest = body; !rest.empty();) {
    const auto value = ottl::parse_json_text(take_json(rest), scratch);
    if (!value) return refuse(invalid_format);
    if (!value->is(AnyKind::array)) {
      TRY(add(*value));
      continue;
    }
    if (value->as_array().empty()) return refuse(no_data);
    // A JSON array must be the only top-level value of the body.
    if (count > 0 || !rest.empty()) return refuse(invalid_format);
    for (const AnyValue& element : value->as_array()) TRY(add(element));
  }
  if (count == 0) return refuse(no_data);
  return Telemetry{.logs = logs.builder().build(), .metrics = metrics.builder().build()};
}

Result<otlp::Part> read_raw(std::string_view body, Splitting splitting, const Origin& origin,
                            uint64_t time_ns, const Context& context) {
  Writer<otlp::LogRecord> writer(context);
  auto& scope = writer.scope_of(origin);
  const auto add = [&](std::string_view text) {
    otlp::LogRecord& record = writer.builder().add(scope);
    record.body = AnyValue::text(text);
    record.time_unix_nano = time_ns;
  };
  if (splitting == Splitting::none) {
    add(body);
    return writer.builder().build();
  }
  otlp::RequestBudget budget(body.size());
  while (!body.empty()) {
    const size_t end = std::min(body.find('\n'), body.size());
    std::string_view line = body.substr(0, end);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!budget.add_bytes(sizeof(otlp::LogRecord))) return refuse(too_large);
    add(line);
    body.remove_prefix(std::min(end + 1, body.size()));
  }
  return writer.builder().build();
}

}  // namespace alloy::otelcol::receiver_splunkhec
