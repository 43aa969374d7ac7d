#include "components/otelcol/receiver/zipkin/v2_span.h"

#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/receiving/resource_names.h"
#include "text/json/json_parser.h"
#include "text/plain_number.h"

namespace alloy::otelcol::receiver_zipkin {
namespace {

using otlp::AnyValue;
using otlp::Attributes;

// OpenTelemetry's exporter for Zipkin says in this tag which attribute has named the service.
constexpr std::string_view service_name_source = "otlp.service.name.source";

// Removes a tag and returns its value; its data is null if the tag doesn't exist.
std::string_view take(otlp::List<Tag>& tags, std::string_view key) {
  std::string_view value;
  tags.erase_if([&](const Tag& tag) {
    if (tag.key != key) return false;
    value = tag.value.data() == nullptr ? "" : tag.value;
    return true;
  });
  return value;
}

uint32_t v2_kind_of(const V2Span& span, otlp::List<Tag>& tags) {
  if (span.kind == "SERVER") return 2;
  if (span.kind == "CLIENT") return 3;
  if (span.kind == "PRODUCER") return 4;
  if (span.kind == "CONSUMER") return 5;
  return take(tags, "span.kind") == "internal" ? 1 : 0;
}

void set_v2_status(otlp::List<Tag>& tags, otlp::Span& span) {
  const std::string_view code = take(tags, "otel.status_code");
  if (code.data() != nullptr) {
    otlp::Status& status = span.status.edit();
    // Other spellings, such as "OK", mean nothing to Grafana Alloy.
    if (code == "Ok" || code == "STATUS_CODE_OK") status.code = 1;
    if (code == "Error" || code == "STATUS_CODE_ERROR") status.code = 2;
    status.message = take(tags, "otel.status_description");
  }
  // The tag "error" marks a failed span. It is removed unless its value describes the error.
  tags.erase_if([&](const Tag& tag) {
    if (tag.key != "error") return false;
    span.status.edit().code = 2;
    return tag.value == "true";
  });
}

// Reads attributes as the Zipkin exporter writes them: a JSON object and a dropped count.
Result<> read_attributes(std::string_view json, std::string_view dropped, Scratch& scratch,
                         Attributes& attributes, uint32_t& dropped_count) {
  const auto object = parse_json(json, scratch);
  if (!object || !(object->is_object() || object->is_null()))
    return fail(fmt::format("attributes are no JSON object: {}", quote_abridged(json)));
  if (object->is_object()) {
    for (const JsonMember& member : object->as_object()) {
      const JsonValue& value = member.value;
      if (value.is_text()) {
        put(scratch, attributes, member.name, AnyValue::text(value.as_text()));
      } else if (value.kind() == JsonKind::boolean) {
        put(scratch, attributes, member.name, AnyValue::boolean(value.as_boolean()));
      } else if (value.is_number()) {
        const double number = value.as_number();
        const bool is_whole = std::trunc(number) == number && std::abs(number) < 9e18;
        put(scratch, attributes, member.name,
            is_whole ? AnyValue::integer(static_cast<int64_t>(number)) : AnyValue::real(number));
      }
    }
  }
  const auto [end, error] =
      std::from_chars(dropped.data(), dropped.data() + dropped.size(), dropped_count);
  if (error == std::errc() && end == dropped.data() + dropped.size()) return {};
  return fail(fmt::format("not a number of dropped attributes: {}", quote_abridged(dropped)));
}

// Parses a link of the form "<trace id>|<span id>|<trace state>|<attributes>|<dropped>".
Result<> read_link(std::string_view text, Scratch& scratch, otlp::Span& span) {
  const auto parts = split(text, '|');
  if (parts.size() < 5) return {};
  const auto trace = parse_trace_id(parts[0]);
  const auto id = parse_id(parts[1]);
  if (!trace || !id) return fail(fmt::format("invalid id in a link: {}", quote_abridged(text)));
  auto& link = span.links.push_back(scratch, otlp::Lazy<otlp::SpanLink>::create(scratch)).edit();
  link.trace_id = keep_id(scratch, *trace);
  link.span_id = keep_id(scratch, *id);
  link.trace_state = parts[2];
  const std::string_view json(parts[3].data(),
                              static_cast<size_t>(parts.back().data() - 1 - parts[3].data()));
  return read_attributes(json, parts.back(), scratch, link.attributes,
                         link.dropped_attributes_count);
}

// Parses an event of the form "<name>" or "<name>|<attributes>|<dropped>".
Result<> read_event(const Annotation& annotation, Scratch& scratch, otlp::Span& span) {
  auto& event = span.events.push_back(scratch, otlp::Lazy<otlp::SpanEvent>::create(scratch)).edit();
  event.time_unix_nano = annotation.time_ns;
  const size_t first = annotation.value.find('|');
  const size_t last = annotation.value.rfind('|');
  event.name = annotation.value.substr(0, first);
  if (first == last) return {};
  return read_attributes(annotation.value.substr(first + 1, last - first - 1),
                         annotation.value.substr(last + 1), scratch, event.attributes,
                         event.dropped_attributes_count);
}

void set_endpoints(const V2Span& from, Scratch& scratch, Attributes& attributes) {
  const auto set = [&](std::string_view key, std::string_view text) {
    if (!text.empty()) put(scratch, attributes, key, AnyValue::text(text));
  };
  const auto set_port = [&](std::string_view key, int64_t port) {
    if (port > 0) put(scratch, attributes, key, AnyValue::integer(port));
  };
  set("network.local.address", from.local.ipv4);
  set("network.local.address", from.local.ipv6);
  set_port("net.host.port", from.local.port);
  set("service.peer.name", from.remote.service);
  set("network.peer.address", from.remote.ipv4);
  set("network.peer.address", from.remote.ipv6);
  set_port("net.peer.port", from.remote.port);
}

}  // namespace

otlp::AnyValue typed_value(std::string_view text, TagTypes types) {
  if (types == TagTypes::text || text.empty()) return AnyValue::text(text);
  if (text == "true" || text == "false") return AnyValue::boolean(text == "true");
  const bool is_digit_last = text.back() >= '0' && text.back() <= '9';
  if (text.find_first_not_of("-.0123456789") != std::string_view::npos || !is_digit_last)
    return AnyValue::text(text);
  if (text.find('.') == std::string_view::npos) {
    const auto integer = parse_plain<int64_t>(text);
    return integer ? AnyValue::integer(*integer) : AnyValue::text(text);
  }
  const bool has_whole_part = !text.starts_with('.') && !text.starts_with("-.");
  const auto real = parse_plain<double>(text);
  return has_whole_part && real ? AnyValue::real(*real) : AnyValue::text(text);
}

V2Writer::Builder::ScopeItems& V2Writer::scope_of(std::string_view service, otlp::List<Tag>& tags) {
  std::string_view name_attribute = take(tags, service_name_source);
  if (name_attribute.empty()) name_attribute = "service.name";
  otlp::List<Tag> of_resource;
  if (!service.empty()) of_resource.push_back(scratch(), {name_attribute, service});
  Tag scope{take(tags, "otel.library.name"), take(tags, "otel.library.version")};
  if (const auto name = take(tags, "otel.scope.name"); !name.empty()) scope.key = name;
  if (const auto version = take(tags, "otel.scope.version"); !version.empty())
    scope.value = version;
  tags.erase_if([&](const Tag& tag) {
    if (!is_resource_attribute(tag.key)) return false;
    if (service.empty() || tag.key != name_attribute) of_resource.push_back(scratch(), tag);
    return true;
  });
  key_.clear();
  const auto add_to_key = [this](const Tag& tag) {
    for (const std::string_view part : {tag.key, tag.value}) (key_ += part) += '\0';
  };
  for (const Tag& tag : of_resource) add_to_key(tag);
  const size_t resource_key_size = key_.size();
  add_to_key(scope);
  if (const auto known = scopes_.find(key_); known != scopes_.end()) return *known->second;
  Builder::ResourceItems*& resource = resources_[key_.substr(0, resource_key_size)];
  if (resource == nullptr) {
    resource = &builder_.add_resource();
    Attributes& attributes = resource->resource.edit().attributes;
    for (const Tag& tag : of_resource)
      put(scratch(), attributes, tag.key, AnyValue::text(tag.value));
  }
  Builder::ScopeItems& items = builder_.add_scope(*resource);
  if (!scope.key.empty()) items.scope.edit().name = scope.key;
  if (!scope.value.empty()) items.scope.edit().version = scope.value;
  scopes_[key_] = &items;
  return items;
}

Result<> V2Writer::add(V2Span from) {
  otlp::List<Tag>& tags = from.tags;  // Tags that are used up here don't become attributes.
  otlp::Span& span = builder_.add(scope_of(from.local.service, tags));
  span.trace_id = keep_id(scratch(), from.trace);
  span.span_id = keep_id(scratch(), from.id);
  if (from.parent != 0 && from.parent != from.id)
    span.parent_span_id = keep_id(scratch(), from.parent);
  span.trace_state = take(tags, "w3c.tracestate");
  span.name = from.name;
  span.kind = v2_kind_of(from, tags);
  set_v2_status(tags, span);
  for (int i = 0; i < 128; ++i) {
    const std::string_view link = take(tags, fmt::format("otlp.link.{}", i));
    if (link.data() == nullptr) break;
    TRY(read_link(link, scratch(), span));
  }
  for (const Tag& tag : tags)
    put(scratch(), span.attributes, tag.key, typed_value(tag.value, tag_types_));
  set_endpoints(from, scratch(), span.attributes);
  if (from.start_ns == 0) {
    put(scratch(), span.attributes, "otel.zipkin.absentField.startTime", AnyValue::boolean(true));
  }
  span.start_time_unix_nano = from.start_ns;
  span.end_time_unix_nano = from.start_ns + from.duration_ns;
  for (const Annotation& annotation : from.annotations)
    TRY(read_event(annotation, scratch(), span));
  return {};
}

}  // namespace alloy::otelcol::receiver_zipkin
