#include "components/otelcol/exporter/faro/payloads.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/protobuf.h"
#include "base/time/time_layout.h"
#include "signals/otlp/messages.h"
#include "text/json/json_builder.h"
#include "text/logfmt.h"
#include "text/number_text.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol::exporter_faro {
namespace {

using Pairs = std::map<std::string, std::string, std::less<>>;
// The name of a member in the payload and in a log line.
using Member = std::pair<std::string_view, std::string_view>;

std::string value_of(const Pairs& pairs, std::string_view name) {
  const auto found = pairs.find(name);
  return found == pairs.end() ? std::string() : found->second;
}

void add_members(const Pairs& pairs, std::initializer_list<Member> members, JsonObject& out) {
  for (const auto& [name, source] : members) out.optional_text(name, value_of(pairs, source));
}

// Returns the pairs whose names begin with `prefix`, with the prefix removed.
JsonObject with_prefix(const Pairs& pairs, std::string_view prefix) {
  JsonObject object;
  for (const auto& [name, value] : pairs) {
    if (name.starts_with(prefix)) object.text(name.substr(prefix.size()), value);
  }
  return object;
}

std::string text_attribute(const otlp::Attributes& resource, std::string_view name) {
  const otlp::AnyValue* value = resource.find(name);
  return value == nullptr || !value->is(otlp::AnyKind::text) ? std::string()
                                                             : std::string(value->as_text());
}

// The resource knows the application better than the line does.
JsonObject app_of(const Pairs& pairs, const otlp::Attributes& resource) {
  const auto either = [&](std::initializer_list<std::string_view> attributes,
                          std::string_view source) {
    for (const std::string_view name : attributes) {
      if (std::string text = text_attribute(resource, name); !text.empty()) return text;
    }
    return value_of(pairs, source);
  };
  JsonObject app;
  app.optional_text("name", either({"service.name", "app"}, "app_name"));
  app.optional_text("namespace", either({"service.namespace"}, "app_namespace"));
  app.optional_text("release", value_of(pairs, "app_release"));
  app.optional_text("version", either({"service.version"}, "app_version"));
  app.optional_text("environment", either({"deployment.environment"}, "app_environment"));
  app.optional_text("bundleId", text_attribute(resource, "app_bundle_id"));
  return app;
}

JsonList integrations_of(const std::string& list) {
  JsonList integrations;
  for (std::string_view rest = list; !rest.empty();) {
    const std::string_view each = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), each.size() + 1));
    const size_t colon = std::min(each.find(':'), each.size());
    JsonObject integration;
    integration.optional_text("name", each.substr(0, colon));
    integration.optional_text("version", each.substr(std::min(each.size(), colon + 1)));
    integrations.raw(integration.json());
  }
  return integrations;
}

// Browser brands come as one text, or as fields: browser_brand_0_brand, browser_brand_0_version.
std::string brands_of(const Pairs& pairs) {
  if (const auto found = pairs.find("browser_brands"); found != pairs.end())
    return json_string(found->second);
  JsonList brands;
  for (int i = 0;; ++i) {
    JsonObject brand;
    brand.optional_text("brand", value_of(pairs, fmt::format("browser_brand_{}_brand", i)));
    brand.optional_text("version", value_of(pairs, fmt::format("browser_brand_{}_version", i)));
    if (brand.empty()) break;
    brands.raw(brand.json());
  }
  return brands.empty() ? "null" : brands.json();
}

JsonObject browser_of(const Pairs& pairs) {
  JsonObject browser;
  browser.raw("brands", brands_of(pairs));
  add_members(pairs,
              {{"name", "browser_name"},
               {"version", "browser_version"},
               {"os", "browser_os"},
               {"language", "browser_language"},
               {"userAgent", "browser_userAgent"},
               {"viewportHeight", "browser_viewportHeight"},
               {"viewportWidth", "browser_viewportWidth"}},
              browser);
  if (value_of(pairs, "browser_mobile") == "true") browser.raw("mobile", "true");
  return browser;
}

JsonObject meta_of(const Pairs& pairs, const otlp::Attributes& resource) {
  JsonObject meta;
  meta.object("app", app_of(pairs, resource));
  meta.object("browser", browser_of(pairs));
  meta.raw("device", "{}");
  JsonObject geo;
  for (const std::string_view name :
       {"continent_iso", "country_iso", "subdivision_iso", "city", "asn_org", "asn_id"}) {
    geo.optional_text(name, value_of(pairs, fmt::format("geo_{}", name)));
  }
  meta.object("geo", geo);
  meta.raw("k6", value_of(pairs, "k6_isK6Browser") == "true" ? R"({"isK6Browser":true})" : "{}");
  meta.raw("os", "{}");
  JsonObject sdk;
  add_members(pairs, {{"name", "sdk_name"}, {"version", "sdk_version"}}, sdk);
  const JsonList integrations = integrations_of(value_of(pairs, "sdk_integrations"));
  if (!integrations.empty()) sdk.list("integrations", integrations);
  meta.object("sdk", sdk);
  JsonObject view;
  add_members(pairs, {{"name", "view_name"}}, view);
  meta.object("view", view);
  const auto add_with_attributes = [&](std::string_view name, std::string_view prefix,
                                       std::initializer_list<Member> members) {
    JsonObject object;
    add_members(pairs, members, object);
    const JsonObject attributes = with_prefix(pairs, prefix);
    if (!attributes.empty()) object.object("attributes", attributes);
    if (name == "session") object.raw("overrides", "{}");
    meta.object(name, object);
  };
  add_with_attributes("page", "page_attr_", {{"id", "page_id"}, {"url", "page_url"}});
  add_with_attributes("session", "session_attr_", {{"id", "session_id"}});
  add_with_attributes("user", "user_attr_",
                      {{"email", "user_email"}, {"id", "user_id"}, {"username", "user_username"}});
  return meta;
}

// Reads a time as receivers of the OpenTelemetry Collector write it, or as faro.receiver does.
Result<std::string> timestamp_of(const Pairs& pairs) {
  static const TimeLayout written("2006-01-02T15:04:05.999999999Z07:00");
  static const TimeLayout other("2006-01-02 15:04:05.999999999 -0700 MST");
  const auto found = pairs.find("timestamp");
  if (found == pairs.end()) return "0001-01-01T00:00:00Z";
  for (const TimeLayout* layout : {&written, &other}) {
    if (const auto time = layout->parse(found->second)) {
      return written.format({.seconds = time->seconds, .nanoseconds = time->nanoseconds});
    }
  }
  return fail("the timestamp is none: " + found->second, ErrorKind::invalid);
}

std::string stack_trace_of(const std::string& text, const std::string& header) {
  static const RE2 expression(R"((.+)?\s\((?:(.+)\|)?(.+)?:(\d+)?:(\d+)?\)$)");
  std::string_view rest = text;
  if (rest.starts_with(header)) rest.remove_prefix(header.size());
  JsonList frames;
  while (!rest.empty()) {
    constexpr std::string_view separator = "\n  at ";
    const std::string_view line = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(rest.size(), line.size() + separator.size()));
    std::array<std::string, 5> parts;
    if (!RE2::PartialMatch({line.data(), line.size()}, expression, &parts[0], &parts[1], &parts[2],
                           &parts[3], &parts[4])) {
      continue;
    }
    JsonObject frame;
    frame.optional_text("function", parts[0]);
    frame.optional_text("module", parts[1]);
    frame.optional_text("filename", parts[2]);
    // JSON has no numbers with a zero in front.
    const auto add_number = [&](std::string_view name, const std::string& digits) {
      const int64_t number = parse_integer(digits).value_or(0);
      if (number != 0) frame.number(name, number);
    };
    add_number("lineno", parts[3]);
    add_number("colno", parts[4]);
    frames.raw(frame.json());
  }
  return frames.empty() ? "{}" : JsonObject().list("frames", frames).json();
}

Result<std::string> values_of(const Pairs& pairs) {
  constexpr std::string_view prefix = "value_";
  JsonObject values;
  for (const auto& [name, text] : pairs) {
    if (!name.starts_with(prefix)) continue;
    const auto number = parse_double(text);
    if (!number) return fail("a value is no number: " + text, ErrorKind::invalid);
    std::string json;
    append_json_number(*number, json);
    values.raw(name.substr(prefix.size()), json);
  }
  return values.empty() ? std::string() : values.json();
}

enum class Kind : uint8_t { log, event, measurement, exception };
constexpr std::array<std::string_view, 4> kind_names = {"log", "event", "measurement", "exception"};
constexpr std::array<std::string_view, 4> list_names = {"logs", "events", "measurements",
                                                        "exceptions"};

Result<std::string> item_of(Kind kind, const Pairs& pairs) {
  JsonObject item;
  if (kind == Kind::log) {
    item.optional_text("message", value_of(pairs, "message"));
    constexpr std::array<std::string_view, 6> levels = {"trace", "debug",   "info",
                                                        "warn",  "warning", "error"};
    const std::string level = value_of(pairs, "level");
    if (std::ranges::find(levels, level) != levels.end()) item.optional_text("level", level);
  } else if (kind == Kind::event) {
    item.text("name", value_of(pairs, "event_name"));
    item.optional_text("domain", value_of(pairs, "event_domain"));
    const JsonObject attributes = with_prefix(pairs, "event_data_");
    if (!attributes.empty()) item.object("attributes", attributes);
  } else {
    item.optional_text("type", value_of(pairs, "type"));
  }
  if (kind == Kind::measurement) {
    TRY(const std::string values, values_of(pairs));
    if (!values.empty()) item.raw("values", values);
  }
  if (kind == Kind::exception) {
    const std::string value = value_of(pairs, "value");
    item.optional_text("value", value);
    if (const auto stack = pairs.find("stacktrace"); stack != pairs.end()) {
      item.raw("stacktrace", stack_trace_of(stack->second,
                                            fmt::format("{}: {}", value_of(pairs, "type"), value)));
    }
  }
  if (kind != Kind::event) {
    const JsonObject context = with_prefix(pairs, "context_");
    if (!context.empty()) item.object("context", context);
  }
  TRY(const std::string timestamp, timestamp_of(pairs));
  item.optional_text("timestamp", timestamp);
  JsonObject action;
  add_members(pairs,
              {{"id", "action_id"}, {"name", "action_name"}, {"parentId", "action_parent_id"}},
              action);
  item.object("action", action);
  JsonObject trace;
  trace.text("trace_id", value_of(pairs, "traceID"));
  trace.text("span_id", value_of(pairs, "spanID"));
  item.object("trace", trace);
  return item.json();
}

// Groups items by their Faro `meta` object, in the order in which they came.
class Grouped {
 public:
  explicit Grouped(OutputBudget& budget) : budget_(budget) {}

  void add(std::string meta, size_t kind, std::string_view item) {
    if (!budget_.take(item.size() + (places_.contains(meta) ? 0 : meta.size()))) return;
    const auto [place, is_new] = places_.try_emplace(std::move(meta), groups_.size());
    if (is_new) groups_.push_back({.meta = place->first, .lists = {}});
    Group& group = groups_[place->second];
    std::string& list = group.lists[kind];
    if (!list.empty()) list += ',';
    list += item;
    ++group.items;
  }

  std::vector<FaroPayload> payloads() const {
    std::vector<FaroPayload> payloads;
    for (const Group& group : groups_) {
      std::string json = fmt::format(R"({{"meta":{})", group.meta);
      for (size_t kind = 0; kind < list_names.size(); ++kind) {
        if (group.lists[kind].empty()) continue;
        json += fmt::format(R"(,"{}":[{}])", list_names[kind], group.lists[kind]);
      }
      payloads.push_back({.json = json + "}", .items = group.items});
    }
    return payloads;
  }

 private:
  struct Group {
    std::string_view meta;  // Points to a key of places_.
    std::array<std::string, list_names.size()> lists;
    size_t items = 0;
  };
  OutputBudget& budget_;
  std::map<std::string, size_t> places_;  // The index in groups_ for each Faro `meta` object.
  std::vector<Group> groups_;
};

Result<> add_record(std::string_view line, const otlp::Attributes& resource, Grouped& groups) {
  Scratch scratch;
  LogfmtReader reader(line, scratch);
  Pairs pairs;
  for (LogfmtReader::Pair pair; reader.next(pair);) pairs[std::string(pair.key)] = pair.value;
  if (reader.failed()) return fail("the log record is no logfmt", ErrorKind::invalid);
  const std::string name = value_of(pairs, "kind");
  const auto kind = std::ranges::find(kind_names, name);
  if (kind == kind_names.end()) {
    return fail(fmt::format("the log record has the kind \"{}\", which Faro does not know", name),
                ErrorKind::invalid);
  }
  const auto index = static_cast<size_t>(kind - kind_names.begin());
  TRY(const std::string item, item_of(static_cast<Kind>(index), pairs));
  groups.add(meta_of(pairs, resource).json(), index, item);
  return {};
}

}  // namespace

FaroPayloads log_payloads(std::string_view encoded, OutputBudget& budget) {
  FaroPayloads made;
  Grouped groups(budget);
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
  for (const auto& resource : logs.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      for (const auto& record : scope.read().items) {
        const auto added = add_record(record.read().body.to_text(),
                                      resource.read().resource.read().attributes, groups);
        if (budget.is_exceeded()) return {};
        if (added) continue;
        ++made.refused;
        made.problem = added.error().message();
      }
    }
  }
  made.payloads = groups.payloads();
  return made;
}

FaroPayloads trace_payloads(std::string_view encoded, OutputBudget& budget) {
  // The encoded items, by the description of the application.
  std::map<std::string, std::string> groups;
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> spans(encoded, scratch);
  for (const auto& resource_spans : spans.read().resources) {
    const otlp::Attributes& resource = resource_spans.read().resource.read().attributes;
    const Pairs sdk = {{"sdk_name", text_attribute(resource, "telemetry.sdk.name")},
                       {"sdk_version", text_attribute(resource, "telemetry.sdk.version")}};
    protobuf::append_bytes_field(groups[meta_of(sdk, resource).json()], 1,
                                 resource_spans.encoded());
  }

  OutputList<FaroPayload> payloads(budget);
  for (const auto& [meta, traces] : groups) {
    std::string json = fmt::format(R"({{"meta":{},"traces":)", meta);
    wire::append_otlp_json(otlp::Signal::traces, traces, json);
    if (!payloads.add(
            {.json = json + "}", .items = otlp::count_items(otlp::Signal::traces, traces)}))
      return {};
  }
  return {.payloads = payloads.take(), .problem = {}};
}

}  // namespace alloy::otelcol::exporter_faro
