#include "components/otelcol/receiver/datadog/span.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/otelcol/receiver/datadog/span_names.h"
#include "components/otelcol/receiver/datadog/tags.h"
#include "components/otelcol/shared/json_value.h"
#include "text/number_text.h"
#include "text/plain_number.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyValue;

constexpr std::string_view schema_url = "https://opentelemetry.io/schemas/1.40.0";
// Tracers that don't know the fields for links and events write them as JSON into tags.
constexpr std::string_view links_tag = "_dd.span_links";
constexpr std::string_view events_tag = "events";
constexpr std::string_view exception_tag = "_dd.span_events.has_exception";

// A span takes at least this much memory, and so does a value in the JSON of a tag.
constexpr size_t written_span_bytes = 512;
constexpr size_t tag_value_bytes = 128;

uint32_t kind_of(const DatadogSpan& span) {
  const std::string_view kind = span.tag("span.kind");
  if (kind == "internal") return 1;
  if (kind == "server") return 2;
  if (kind == "client") return 3;
  if (kind == "producer") return 4;
  if (kind == "consumer") return 5;
  return span.type == "web" ? 2 : span.type == "http" ? 3 : 0;
}

// Ids are numbers, or hexadecimal texts.
std::optional<uint64_t> id_of(const JsonNode& node) {
  if (node.is_text()) return parse_id(node.text());
  return parse_plain<uint64_t>(node.scalar_text());
}

// Converts integers to doubles, since JSON has only one number type.
void make_reals(AnyValue& value) {
  if (value.is(otlp::AnyKind::integer)) {
    value = AnyValue::real(static_cast<double>(value.as_integer()));
  } else if (value.is(otlp::AnyKind::array)) {
    for (AnyValue& element : value.as_array()) make_reals(element);
  } else if (value.is(otlp::AnyKind::map)) {
    for (otlp::KeyValue& member : value.as_map()) make_reals(member.value);
  }
}

otlp::Attributes attributes_of(const JsonNode& node, Scratch& scratch) {
  AnyValue value = to_any_value(node, scratch);
  make_reals(value);
  return value.is(otlp::AnyKind::map) ? value.as_map() : otlp::Attributes();
}

Result<> read_link_texts(std::string_view json, Scratch& scratch, otlp::List<Link>& links) {
  TRY(const auto document, JsonDocument::parse(json));
  for (const JsonNode& node : document.root().elements()) {
    const JsonNode trace = node["trace_id"];
    const auto lower = trace.is_text() ? uint64_t{0} : id_of(trace);
    const auto upper = node["trace_id_high"] ? id_of(node["trace_id_high"]) : uint64_t{0};
    const auto whole = trace.is_text()  ? parse_trace_id(trace.text())
                       : lower && upper ? std::optional(TraceId{*upper, *lower})
                                        : std::nullopt;
    const auto span = id_of(node["span_id"]);
    if (!whole || !span) return fail("invalid id in a link");
    links.push_back(scratch, {.trace = *whole,
                              .span = *span,
                              .state = scratch.keep(node["tracestate"].text()),
                              .flags = static_cast<uint32_t>(node["flags"].integer()),
                              .attributes = attributes_of(node["attributes"], scratch)});
  }
  return document.check();
}

Result<> read_event_texts(std::string_view json, Scratch& scratch, otlp::List<Event>& events) {
  TRY(const auto document, JsonDocument::parse(json));
  for (const JsonNode& node : document.root().elements()) {
    events.push_back(scratch, {.time_ns = static_cast<uint64_t>(node["time_unix_nano"].integer()),
                               .name = scratch.keep(node["name"].text()),
                               .attributes = attributes_of(node["attributes"], scratch)});
  }
  return document.check();
}

std::optional<double> priority_of(const Chunk& chunk) {
  if (chunk.priority) return static_cast<double>(*chunk.priority);
  for (const DatadogSpan& span : chunk.spans)
    for (const Measure& measure : span.measures)
      if (measure.name == "_sampling_priority_v1") return measure.value;
  return std::nullopt;
}

}  // namespace

void UpperHalves::remember(uint64_t lower, uint64_t upper) {
  const MutexLock lock(mutex_);
  if (const auto known = by_lower_.find(lower); known != by_lower_.end()) {
    known->second->second = upper;
    entries_.splice(entries_.begin(), entries_, known->second);
    return;
  }
  entries_.emplace_front(lower, upper);
  by_lower_[lower] = entries_.begin();
  if (entries_.size() <= size_max_) return;
  by_lower_.erase(entries_.back().first);
  entries_.pop_back();
}

uint64_t UpperHalves::find(uint64_t lower) {
  const MutexLock lock(mutex_);
  const auto known = by_lower_.find(lower);
  if (known == by_lower_.end()) return 0;
  entries_.splice(entries_.begin(), entries_, known->second);
  return known->second->second;
}

void SpanWriter::set(otlp::Attributes& attributes, std::string_view name, std::string_view value) {
  if (!value.empty()) put(scratch(), attributes, name, AnyValue::text(value));
}

void SpanWriter::add(const TracerPayload& payload, std::string_view header_version,
                     std::string_view header_language) {
  if (!budget_.add_bytes(written_span_bytes + header_version.size() + header_language.size()))
    return;
  otlp::Attributes attributes;
  set(attributes, "container.id", payload.container_id);
  set(attributes, "telemetry.sdk.language", payload.language);
  set(attributes, "process.runtime.version", payload.language_version);
  set(attributes, "deployment.environment.name", payload.environment);
  set(attributes, "host.name", payload.host);
  set(attributes, "service.version", payload.version);
  set(attributes, "telemetry.sdk.name", "Datadog");
  set(attributes, "telemetry.sdk.version", payload.tracer_version);
  for (const Tag& tag : payload.tags)
    set(attributes, translate_name(tag.name, scratch()), tag.value);
  if (!header_version.empty()) {
    set(attributes, "telemetry.sdk.version",
        scratch().keep(std::string_view(fmt::format("Datadog-{}", header_version))));
  }
  set(attributes, "telemetry.sdk.language",
      header_language == ".NET" ? "dotnet" : scratch().keep(header_language));
  Scopes scopes;
  for (const Chunk& chunk : payload.chunks) add_chunk(payload, chunk, attributes, scopes);
}

SpanWriter::Builder::ScopeItems& SpanWriter::scope_of(std::string_view service,
                                                      const TracerPayload& payload,
                                                      const otlp::Attributes& attributes,
                                                      Scopes& scopes) {
  Builder::ScopeItems*& scope = scopes[service];
  if (scope != nullptr) return *scope;
  Builder::ResourceItems& resource = builder_.add_resource();
  resource.schema_url = schema_url;
  otlp::Attributes& own = resource.resource.edit().attributes;
  for (const otlp::KeyValue& each : attributes) {
    if (!budget_.add_repeated(each.key.size() + each.value.as_text().size())) break;
    own.push_back(scratch(), each);
  }
  put(scratch(), own, "service.name", AnyValue::text(service));
  scope = &builder_.add_scope(resource);
  scope->scope.edit().name = "Datadog";
  budget_.add_bytes(written_span_bytes + payload.tracer_version.size());
  scope->scope.edit().version = payload.tracer_version;
  return *scope;
}

void SpanWriter::add_chunk(const TracerPayload& payload, const Chunk& chunk,
                           const otlp::Attributes& attributes, Scopes& scopes) {
  for (const DatadogSpan& span : chunk.spans)
    if (const auto upper = parse_id(span.tag("_dd.p.tid")))
      upper_halves_.remember(span.trace, *upper);
  const std::optional<double> priority = priority_of(chunk);
  for (const DatadogSpan& span : chunk.spans) {
    const size_t values = std::ranges::count(span.tag(links_tag), ',') +
                          std::ranges::count(span.tag(events_tag), ',');
    if (!budget_.add_bytes(written_span_bytes + values * tag_value_bytes)) return;
    // Spans of database or queue calls have that system's name as their service name.
    const std::string_view base = span.tag("_dd.base_service");
    otlp::Span& added =
        builder_.add(scope_of(base.empty() ? span.service : base, payload, attributes, scopes));
    if (!base.empty()) set(added.attributes, "service.name", span.service);
    write(span, priority, added);
  }
}

void SpanWriter::write(const DatadogSpan& from, std::optional<double> priority, otlp::Span& span) {
  const auto as_text = [this](const auto& number) {
    return AnyValue::text(scratch().keep(std::string_view(fmt::to_string(number))));
  };
  span.trace_id = keep_id(scratch(), TraceId{upper_halves_.find(from.trace), from.trace});
  span.span_id = keep_id(scratch(), from.id);
  if (from.parent != 0) span.parent_span_id = keep_id(scratch(), from.parent);
  span.start_time_unix_nano = from.start_ns;
  span.end_time_unix_nano = from.start_ns + from.duration_ns;
  span.name = from.name;
  span.kind = kind_of(from);
  span.status.edit().code = from.error > 0 ? 2 : 1;
  put(scratch(), span.attributes, "dd.span.Resource", AnyValue::text(from.resource));
  if (priority) {
    put(scratch(), span.attributes, "sampling.priority",
        AnyValue::text(scratch().keep(std::string_view(fmt::format("{:f}", *priority)))));
  }
  put(scratch(), span.attributes, "datadog.span.id", as_text(from.id));
  put(scratch(), span.attributes, "datadog.trace.id", as_text(from.trace));
  write_links(from, span);
  write_events(from, span);
  for (const Tag& tag : from.tags) {
    if (tag.name.empty() || tag.name == links_tag || tag.name == events_tag ||
        tag.name == exception_tag)
      continue;
    put(scratch(), span.attributes, translate_name(tag.name, scratch()), AnyValue::text(tag.value));
  }
  for (const Measure& measure : from.measures) {
    if (!measure.name.empty()) {
      put(scratch(), span.attributes, translate_name(measure.name, scratch()),
          AnyValue::real(measure.value));
    }
  }
  if (span.kind >= 3 && span.attributes.find("server.address") == nullptr)
    set(span.attributes, "server.address", from.tag("peer.hostname"));
  follow_conventions(from, scratch(), span);
}

void SpanWriter::write_links(const DatadogSpan& from, otlp::Span& span) {
  otlp::List<Link> links = from.links;
  const std::string_view json = from.tag(links_tag);
  // Unreadable links stay an attribute, so that they aren't lost.
  if (links.empty() && !json.empty() && !read_link_texts(json, scratch(), links)) {
    links.clear();
    set(span.attributes, links_tag, json);
  }
  for (const Link& link : links) {
    otlp::SpanLink& added = builder_.append(span.links);
    added.trace_id = keep_id(scratch(), link.trace);
    added.span_id = keep_id(scratch(), link.span);
    added.trace_state = link.state;
    added.flags = link.flags;
    added.attributes = link.attributes;
  }
}

void SpanWriter::write_events(const DatadogSpan& from, otlp::Span& span) {
  otlp::List<Event> events = from.events;
  const std::string_view json = from.tag(events_tag);
  if (events.empty() && !json.empty() && !read_event_texts(json, scratch(), events)) {
    events.clear();
    set(span.attributes, events_tag, json);
  }
  for (const Event& event : events) {
    otlp::SpanEvent& added = builder_.append(span.events);
    added.time_unix_nano = event.time_ns;
    added.name = event.name;
    added.attributes = event.attributes;
  }
}

}  // namespace alloy::otelcol::receiver_datadog
