#include "wire/faro_fields.h"

#include <algorithm>
#include <span>
#include <xxhash.h>

#include <fmt/format.h>

#include "base/text.h"
#include "text/json/json_value.h"
#include "text/logfmt.h"

namespace alloy::wire {
namespace {

std::string text_of(const FaroTime& time) {
  static const TimeLayout layout("2006-01-02 15:04:05.999999999 -0700 MST");
  return layout.format(time.time);
}

template <class T>
FaroFields begin(const T& item, std::string_view kind) {
  FaroFields fields;
  fields.set("timestamp", text_of(item.timestamp));
  fields.set("kind", kind);
  return fields;
}

}  // namespace

FaroFields::Field& FaroFields::field(std::string name) {
  // Duplicates are no longer removed after this many fields, so that a page with a hundred thousand
  // attributes can't block a processor.
  constexpr size_t searched_max = 256;
  const auto searched = std::span(fields_).first(std::min(fields_.size(), searched_max));
  const auto known = std::ranges::find(searched, name, &Field::name);
  if (known != searched.end()) return *known;
  return fields_.emplace_back(Field{.name = std::move(name), .text = {}, .number = std::nullopt});
}

void FaroFields::set(std::string name, std::string_view text) {
  if (text.empty()) return;
  Field& changed = field(std::move(name));
  changed.text = text;
  changed.number.reset();
}

void FaroFields::set(std::string name, double number) { field(std::move(name)).number = number; }

void FaroFields::add(const FaroAttributes& attributes, std::string_view prefix) {
  for (const auto& [name, value] : attributes) set(fmt::format("{}{}", prefix, name), value);
}

void FaroFields::add(const FaroFields& fields, std::string_view prefix) {
  for (const Field& each : fields.fields_) {
    std::string name = fmt::format("{}{}", prefix, each.name);
    each.number ? set(std::move(name), *each.number) : set(std::move(name), each.text);
  }
}

std::optional<std::string> FaroFields::find(std::string_view name) const {
  const auto known = std::ranges::find(fields_, name, &Field::name);
  if (known == fields_.end()) return std::nullopt;
  return known->number ? format_double(*known->number) : known->text;
}

std::string FaroFields::to_logfmt() const {
  std::string line;
  for (const Field& each : fields_)
    append_logfmt_pair(each.name, each.number ? format_double(*each.number) : each.text, line);
  return line;
}

std::string FaroFields::to_json() const {
  std::vector<const Field*> sorted;
  for (const Field& each : fields_) sorted.push_back(&each);
  std::ranges::sort(sorted, {}, &Field::name);
  std::string line = "{";
  for (const Field* each : sorted) {
    if (line.size() > 1) line += ',';
    append_json_text(each->name, line);
    line += ':';
    if (each->number) {
      append_json(JsonValue::number(*each->number), line);
    } else {
      append_json_text(each->text, line);
    }
  }
  return line + "}";
}

std::string describe(const FaroException& exception) {
  std::string text = fmt::format("{}: {}", exception.type, exception.value);
  if (!exception.stack_trace) return text;
  for (const FaroFrame& frame : *exception.stack_trace) {
    text += fmt::format("\n  at {} ({}{}{}:{}:{})", frame.function, frame.module,
                        frame.module.empty() ? "" : "|", frame.filename, frame.line, frame.column);
  }
  return text;
}

void add_trace(const FaroTraceContext& trace, FaroFields& fields) {
  fields.set("traceID", trace.trace_id);
  fields.set("spanID", trace.span_id);
}

void add_app(const FaroMeta& meta, FaroFields& fields) {
  fields.set("sdk_name", meta.sdk.name);
  fields.set("sdk_version", meta.sdk.version);
  std::string integrations;
  for (const FaroNameAndVersion& each : meta.sdk.integrations) {
    if (!integrations.empty()) integrations += ',';
    integrations += fmt::format("{}:{}", each.name, each.version);
  }
  fields.set("sdk_integrations", integrations);
  fields.set("app_name", meta.app.name);
  fields.set("app_namespace", meta.app.name_space);
  fields.set("app_release", meta.app.release);
  fields.set("app_version", meta.app.version);
  fields.set("app_environment", meta.app.environment);
}

void add_visit(const FaroMeta& meta, FaroFields& fields) {
  fields.set("user_email", meta.user.email);
  fields.set("user_id", meta.user.id);
  fields.set("user_username", meta.user.username);
  fields.add(meta.user.attributes, "user_attr_");
  fields.set("session_id", meta.session.id);
  fields.add(meta.session.attributes, "session_attr_");
  fields.set("page_id", meta.page.id);
  fields.set("page_url", meta.page.url);
  fields.add(meta.page.attributes, "page_attr_");
  fields.set("browser_name", meta.browser.name);
  fields.set("browser_version", meta.browser.version);
  fields.set("browser_os", meta.browser.system);
  fields.set("browser_mobile", meta.browser.is_mobile ? "true" : "false");
  fields.set("browser_userAgent", meta.browser.user_agent);
  fields.set("browser_language", meta.browser.language);
  fields.set("browser_viewportWidth", meta.browser.viewport_width);
  fields.set("browser_viewportHeight", meta.browser.viewport_height);
}

FaroFields fields_of(const FaroLog& log) {
  FaroFields fields = begin(log, "log");
  fields.set("message", log.message);
  fields.set("level", log.level);
  fields.add(log.context, "context_");
  add_trace(log.trace, fields);
  return fields;
}

FaroFields fields_of(const FaroException& exception) {
  FaroFields fields = begin(exception, "exception");
  fields.set("type", exception.type);
  fields.set("value", exception.value);
  fields.set("stacktrace", describe(exception));
  fields.set("hash", std::to_string(XXH3_64bits(exception.value.data(), exception.value.size())));
  fields.add(exception.context, "context_");
  add_trace(exception.trace, fields);
  return fields;
}

FaroFields fields_of(const FaroEvent& event) {
  FaroFields fields = begin(event, "event");
  fields.set("event_name", event.name);
  fields.set("event_domain", event.domain);
  fields.add(event.attributes, "event_data_");
  add_trace(event.trace, fields);
  return fields;
}

// Each value is added twice: under its own name for people, and as a number for queries.
FaroFields fields_of(const FaroMeasurement& measurement) {
  FaroFields fields = begin(measurement, "measurement");
  fields.set("type", measurement.type);
  for (const auto& [name, value] : measurement.values) fields.set(name, fmt::format("{:f}", value));
  add_trace(measurement.trace, fields);
  fields.add(measurement.context, "context_");
  for (const auto& [name, value] : measurement.values)
    fields.set(fmt::format("value_{}", name), value);
  return fields;
}

FaroFields fields_of(const FaroMeta& meta) {
  FaroFields fields;
  add_app(meta, fields);
  add_visit(meta, fields);
  fields.set("view_name", meta.view_name);
  return fields;
}

}  // namespace alloy::wire
