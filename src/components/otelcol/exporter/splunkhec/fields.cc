#include "components/otelcol/exporter/splunkhec/fields.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/any_value_json.h"
#include "text/json/json_value.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_splunkhec {
namespace {

constexpr std::string_view token_key = "com.splunk.hec.access_token";

// Writes a value as Grafana Alloy's encoder for Splunk does: 1e-07, \u003c.
void append_value(const otlp::AnyValue& value, std::string& out) {
  using otlp::AnyKind;
  const auto separate = [&out] {
    if (out.back() != '[' && out.back() != '{') out += ',';
  };
  if (value.is(AnyKind::text)) {
    append_json_text(value.as_text(), out, true, JsonDialect::json_iterator);
  } else if (value.is(AnyKind::real)) {
    const std::string number = format_double(value.as_real());
    out += std::isfinite(value.as_real()) ? number : json_text(number);
  } else if (value.is(AnyKind::array)) {
    out += '[';
    for (const otlp::AnyValue& element : value.as_array()) {
      separate();
      append_value(element, out);
    }
    out += ']';
  } else if (value.is(AnyKind::map)) {
    std::map<std::string_view, const otlp::AnyValue*> sorted;
    for (const otlp::KeyValue& pair : value.as_map()) sorted[pair.key] = &pair.value;
    out += '{';
    for (const auto& [name, member] : sorted) {
      separate();
      append_json_text(name, out, true, JsonDialect::json_iterator);
      out += ':';
      append_value(*member, out);
    }
    out += '}';
  } else {
    append_json(value, out);
  }
}

// Fields are flat: what is in maps gets longer names, and lists of anything but scalars are texts.
void add_field(std::string name, const otlp::AnyValue& value, Fields& fields,
               OutputBudget& budget) {
  using otlp::AnyKind;
  if (value.is(AnyKind::map)) {
    for (const otlp::KeyValue& pair : value.as_map()) {
      if (!budget.take(name.size())) return;
      add_field(fmt::format("{}.{}", name, pair.key), pair.value, fields, budget);
    }
    return;
  }
  const bool is_nested = value.is(AnyKind::array) &&
                         std::ranges::any_of(value.as_array(), [](const otlp::AnyValue& element) {
                           return element.is(AnyKind::array) || element.is(AnyKind::map);
                         });
  fields[std::move(name)] = is_nested ? json_text(json_of(value)) : json_of(value);
}

std::string seconds_of(uint64_t time_unix_nano) {
  constexpr double nanoseconds = 1e9;
  std::string text;
  append_json_number(static_cast<double>(time_unix_nano) / nanoseconds, text);
  return text;
}

}  // namespace

std::string json_of(const otlp::AnyValue& value) {
  std::string json;
  append_value(value, json);
  return json;
}

std::string json_text(std::string_view text) {
  std::string json;
  append_json_text(text, json, true, JsonDialect::json_iterator);
  return json;
}

void Origin::take(const otlp::Attributes& attributes, Values values, Fields& fields) {
  for (const otlp::KeyValue& pair : attributes) {
    if (pair.key == settings_.host_key) {
      host_ = pair.value.to_text();
    } else if (pair.key == settings_.source_key) {
      source_ = pair.value.to_text();
    } else if (pair.key == settings_.source_type_key) {
      source_type_ = pair.value.to_text();
    } else if (pair.key == settings_.index_key) {
      index_ = pair.value.to_text();
    } else if (pair.key == token_key) {
      token_ = pair.value.to_text();
    } else if (values == Values::texts) {
      fields[std::string(pair.key)] = json_text(pair.value.to_text());
    } else {
      add_field(std::string(pair.key), pair.value, fields, budget_);
    }
  }
}

std::string Origin::event(uint64_t time_unix_nano, std::string_view event,
                          const Fields& fields) const {
  if (budget_.is_exceeded()) return {};  // The item is refused, and its text would take far more.
  std::string json = R"({"event":)";
  json += event;
  if (!fields.empty()) {
    json += R"(,"fields":{)";
    for (const auto& [name, value] : fields) {
      if (json.back() != '{') json += ',';
      json += json_text(name);
      json += ':';
      json += value;
    }
    json += '}';
  }
  json += fmt::format(R"(,"host":{})", json_text(host_));
  const auto add = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) json += fmt::format(R"(,"{}":{})", name, json_text(value));
  };
  add("source", source_);
  add("sourcetype", source_type_);
  add("index", index_);
  if (time_unix_nano != 0) json += fmt::format(R"(,"time":{})", seconds_of(time_unix_nano));
  return json + "}";
}

}  // namespace alloy::otelcol::exporter_splunkhec
