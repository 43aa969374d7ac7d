#include "components/otelcol/receiver/datadog/logs.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include "base/ascii.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "components/otelcol/receiver/datadog/tags.h"
#include "components/otelcol/shared/json_value.h"
#include "components/otelcol/shared/receiving/span_ids.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/request_budget.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;

struct Name {
  std::string_view name;
  uint32_t number;
};

uint32_t severity_of(std::string_view status) {
  // Syslog's levels, as OpenTelemetry's data model maps them.
  static constexpr std::array<Name, 16> levels = {{{"trace", 1},
                                                   {"debug", 5},
                                                   {"info", 9},
                                                   {"informational", 9},
                                                   {"ok", 9},
                                                   {"notice", 10},
                                                   {"warn", 13},
                                                   {"warning", 13},
                                                   {"error", 17},
                                                   {"err", 17},
                                                   {"critical", 18},
                                                   {"crit", 18},
                                                   {"alert", 19},
                                                   {"emergency", 21},
                                                   {"emerg", 21},
                                                   {"fatal", 21}}};
  const std::string lowered = ascii::lower(trim(status));
  const auto known = std::ranges::find(levels, std::string_view(lowered), &Name::name);
  return known == levels.end() ? 0 : known->number;
}

constexpr std::array<std::string_view, 4> time_names = {"timestamp", "@timestamp", "date",
                                                        "_timestamp"};

// Parses a time given as a date, or as milliseconds in a number or text.
std::optional<uint64_t> time_of(const AnyValue& value) {
  std::optional<int64_t> milliseconds;
  if (value.is(AnyKind::integer)) milliseconds = value.as_integer();
  if (value.is(AnyKind::real) && std::abs(value.as_real()) < 9e12)
    milliseconds = static_cast<int64_t>(value.as_real());
  if (value.is(AnyKind::text)) {
    milliseconds = parse_integer(value.as_text());
    if (!milliseconds) {
      const auto time = parse_rfc3339(value.as_text());
      if (time) return static_cast<uint64_t>(time->time_since_epoch().count());
    }
  }
  constexpr int64_t milliseconds_max = 9'000'000'000'000;
  if (!milliseconds || *milliseconds <= 0 || *milliseconds > milliseconds_max) return std::nullopt;
  return static_cast<uint64_t>(*milliseconds) * 1'000'000;
}

// Parses a decimal id of up to 128 bits.
std::optional<TraceId> parse_decimal_id(std::string_view digits) {
  if (digits.empty() || digits.size() > 39) return std::nullopt;
  unsigned __int128 value = 0;
  for (const char c : digits) {
    if (c < '0' || c > '9') return std::nullopt;
    if (__builtin_mul_overflow(value, 10U, &value) ||
        __builtin_add_overflow(value, static_cast<unsigned>(c - '0'), &value))
      return std::nullopt;
  }
  return TraceId{static_cast<uint64_t>(value >> 64), static_cast<uint64_t>(value)};
}

class LogWriter {
 public:
  LogWriter(WallTime now, bool expand, size_t request_bytes)
      : now_(static_cast<uint64_t>(now.time_since_epoch().count())),
        expand_(expand),
        budget_(request_bytes) {}

  Result<> add(const JsonNode& node) {
    const AnyValue value = to_any_value(node, scratch());
    if (!value.is(AnyKind::map) || value.as_map().empty())
      return fail("a log is no JSON object with something in it", ErrorKind::invalid);
    Log log;
    for (const otlp::KeyValue& member : value.as_map()) {
      if (std::string_view* text = log.field(member.key)) {
        if (member.value.is(AnyKind::text)) *text = member.value.as_text();
      } else {
        put(scratch(), log.others, member.key, member.value);
      }
    }
    // The tags, and a JSON message that is expanded, become attribute lists, which are charged
    // here.
    constexpr size_t value_bytes = 96;
    budget_.add_bytes(value_bytes * std::ranges::count(log.tags, ','));
    const bool expands = expand_ && trim(log.message).starts_with('{');
    if (expands) budget_.add_bytes(value_bytes * std::ranges::count(log.message, ','));
    TRY(budget_.check());
    if (expands) expand_message(log);
    write(log);
    return {};
  }
  otlp::Part build() const { return builder_.build(); }

 private:
  using Builder = TelemetryBuilder<otlp::LogRecord>;

  struct Log {
    std::string_view message;
    std::string_view status;
    std::string_view host;
    std::string_view service;
    std::string_view source;
    std::string_view tags;
    Attributes others;

    std::string_view* field(std::string_view name) {
      if (name == "message") return &message;
      if (name == "status") return &status;
      if (name == "hostname") return &host;
      if (name == "service") return &service;
      if (name == "ddsource") return &source;
      return name == "ddtags" ? &tags : nullptr;
    }
  };

  Scratch& scratch() { return builder_.scratch(); }

  // Agents pass a program's output on as text. If that is JSON, its fields override the agent's.
  void expand_message(Log& log) {
    const auto document = JsonDocument::parse(log.message);
    if (!document) return;
    const AnyValue inner = to_any_value(document->root(), scratch());
    if (!inner.is(AnyKind::map)) return;
    Attributes& members = inner.as_map();
    const auto take = [&](std::initializer_list<std::string_view> names, std::string_view& text) {
      bool is_found = false;
      for (const std::string_view name : names) {
        const AnyValue* known = members.find(name);
        if (known == nullptr) continue;
        // Some programs write their levels as numbers.
        const std::string_view value = text_of(members, name);
        if (!is_found && !value.empty()) text = value;
        is_found = true;
        members.remove(name);
      }
    };
    take({"message"}, log.message);
    take({"status", "level", "severity"}, log.status);
    take({"hostname", "host"}, log.host);
    take({"service"}, log.service);
    take({"ddsource"}, log.source);
    members.remove("ddtags");
    // The message's own time takes precedence over the agent's.
    const bool has_time = std::ranges::any_of(
        time_names, [&](std::string_view name) { return members.find(name) != nullptr; });
    if (has_time) {
      for (const std::string_view name : time_names) log.others.remove(name);
    }
    for (const otlp::KeyValue& member : members)
      put(scratch(), log.others, member.key, member.value);
  }

  // Returns a string or integer attribute as text, and "" for other types.
  std::string_view text_of(const Attributes& attributes, std::string_view name) {
    const AnyValue* value = attributes.find(name);
    if (value == nullptr) return {};
    if (value->is(AnyKind::text)) return value->as_text();
    return value->is(AnyKind::integer) ? scratch().keep(std::string_view(value->to_text()))
                                       : std::string_view();
  }

  // Datadog writes ids as decimal numbers, OpenTelemetry's own as hexadecimal ones.
  static std::optional<TraceId> id_of(std::string_view text) {
    const bool is_hexadecimal = text.find_first_of("abcdefABCDEF") != std::string_view::npos;
    if (text.size() > 39 || text.empty()) return std::nullopt;
    return is_hexadecimal && text.size() <= 32 ? parse_trace_id(text) : parse_decimal_id(text);
  }

  void set_trace(const Attributes& others, otlp::LogRecord& record) {
    if (auto trace = id_of(text_of(others, "dd.trace_id")); trace && *trace != TraceId()) {
      if (trace->high == 0) trace->high = parse_id(text_of(others, "_dd.p.tid")).value_or(0);
      record.trace_id = keep_id(scratch(), *trace);
    }
    if (const auto span = id_of(text_of(others, "dd.span_id")); span && span->low != 0)
      record.span_id = keep_id(scratch(), span->low);
  }

  Builder::ScopeItems& scope_of(const Attributes& attributes) {
    std::string key;
    append_key(attributes, key);
    Builder::ScopeItems*& scope = scopes_[key];
    if (scope != nullptr) return *scope;
    Builder::ResourceItems& resource = builder_.add_resource();
    if (!attributes.empty()) resource.resource.edit().attributes = attributes;
    scope = &builder_.add_scope(resource);
    return *scope;
  }

  void write(const Log& log) {
    TagAttributes attributes;
    attributes.set_host(log.host, scratch());
    for (const std::string_view tag : split(log.tags, ',')) attributes.add(tag, scratch());
    const auto set = [&](std::string_view name, std::string_view value) {
      if (!value.empty()) put(scratch(), attributes.resource, name, AnyValue::text(value));
    };
    set("service.name", log.service);
    set("service.name", text_of(log.others, "dd.service"));
    set("deployment.environment.name", text_of(log.others, "dd.env"));
    set("service.version", text_of(log.others, "dd.version"));

    otlp::LogRecord& record = builder_.add(scope_of(attributes.resource));
    record.body = AnyValue::text(log.message);
    record.observed_time_unix_nano = now_;
    for (const std::string_view name : time_names) {
      const AnyValue* value = log.others.find(name);
      const auto time = value == nullptr ? std::nullopt : time_of(*value);
      if (!time) continue;
      record.time_unix_nano = *time;
      break;
    }
    record.severity_text = log.status;
    record.severity_number = severity_of(log.status);
    set_trace(log.others, record);
    if (!log.source.empty())
      put(scratch(), record.attributes, "datadog.ddsource", AnyValue::text(log.source));
    for (const otlp::KeyValue& each : attributes.item)
      put(scratch(), record.attributes, each.key, each.value);
    for (const otlp::KeyValue& each : log.others) {
      static constexpr std::array<std::string_view, 6> used = {
          "dd.trace_id", "dd.span_id", "_dd.p.tid", "dd.service", "dd.env", "dd.version"};
      if (std::ranges::find(used, each.key) == used.end() &&
          std::ranges::find(time_names, each.key) == time_names.end())
        put(scratch(), record.attributes, translate_name(each.key, scratch()), each.value);
    }
  }

  const uint64_t now_;
  const bool expand_;
  otlp::RequestBudget budget_;
  Builder builder_;
  std::map<std::string, Builder::ScopeItems*, std::less<>> scopes_;  // Keyed by the resource.
};

}  // namespace

Result<otlp::Part> read_logs(std::string_view json, WallTime now, bool expand) {
  TRY(const auto document, JsonDocument::parse(json));
  LogWriter writer(now, expand, json.size());
  if (document.root().is_array()) {
    for (const JsonNode& node : document.root().elements()) TRY(writer.add(node));
  } else {
    TRY(writer.add(document.root()));
  }
  return writer.build();
}

}  // namespace alloy::otelcol::receiver_datadog
