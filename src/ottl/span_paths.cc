// The paths of spans and their events.
#include "ottl/message_fields.h"
#include "ottl/trace_state_members.h"
#include "signals/otlp/span_enums.h"

namespace alloy::ottl {
namespace {

using otlp::Lazy;
using otlp::Messages;
using otlp::Span;
using otlp::SpanEvent;
using otlp::Status;

constexpr std::string_view kinds[] = {"Unspecified", "Internal", "Server",
                                      "Client",      "Producer", "Consumer"};

template <const std::string_view (&names)[6]>
constexpr Field kind_text_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const uint32_t kind = c.span->read().kind;
                return Value::text(kind < 6 ? names[kind] : std::string_view());
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const std::string_view text, expect_text(value));
            const auto* found = std::ranges::find(names, text);
            if (found == std::end(names)) return fail("unknown span kind");
            c.span->edit().kind = static_cast<uint32_t>(found - std::begin(names));
            return {};
          }};
}

template <auto member, PartKind kind>
constexpr Field list_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const auto& list = read_member<member>(c);
                return Value::part(kind, &list, list.size());
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            if (!value.is(ValueKind::part) || value.part_kind() != kind) {
              return fail("expects a list of its own kind");
            }
            using List = MemberOf<decltype(member)>::Type;
            const List* source = static_cast<const List*>(value.part_object());
            List& into = edit_member<member>(c);
            if (source == &into) return {};
            List copied;
            for (const auto& each : *source) copied.push_back(c.scratch, each.copy());
            into = copied;
            return {};
          }};
}

Value trace_state_member(Context& context, std::string_view key) {
  const auto members = TraceStateMembers::parse(context.span->read().trace_state);
  return members ? Value::text(members->find(key)) : Value();
}

// As in Grafana Alloy, nothing happens if the result would be invalid.
Result<> set_trace_state_member(Context& context, std::string_view key, const Value& value) {
  TRY(const std::string_view text, expect_text(value));
  auto members = TraceStateMembers::parse(context.span->read().trace_state);
  if (!members || !members->set(key, text)) return {};
  context.span->edit().trace_state = context.scratch.keep(std::string_view(members->text()));
  return {};
}

constexpr Field trace_state_field() {
  Field field = text_field<&Span::trace_state>("trace_state");
  field.get_key = trace_state_member;
  field.set_key = set_trace_state_member;
  return field;
}

constexpr Field status_field = {
    .name = "status",
    .get = [](Context& c) { return Value::part(PartKind::span_status, &c.span->read().status); },
    .set = [](Context& c, const Value& value) -> Result<> {
      if (!value.is(ValueKind::part) || value.part_kind() != PartKind::span_status) {
        return fail("expects a status");
      }
      const Status copied = static_cast<const Lazy<Status>*>(value.part_object())->read();
      c.span->edit().status.edit() = copied;
      return {};
    }};

constexpr Field status_code_field = {
    .name = "status.code",
    .get = [](Context& c) { return Value::integer(c.span->read().status.read().code); },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const int64_t code, expect_integer(value));
      c.span->edit().status.edit().code = static_cast<uint32_t>(code);
      return {};
    }};

constexpr Field status_message_field = {
    .name = "status.message",
    .get = [](Context& c) { return Value::text(c.span->read().status.read().message); },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const std::string_view text, expect_text(value));
      c.span->edit().status.edit().message = text;
      return {};
    }};

constexpr Field span_flags_field = {
    .name = "flags",
    .get = [](Context& c) { return Value::integer(c.span->read().flags); },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const int64_t flags, expect_integer(value));
      if (flags < 0 || flags > UINT32_MAX) return fail("flags are a number of 32 bits");
      c.span->edit().flags = static_cast<uint32_t>(flags);
      return {};
    }};

}  // namespace

std::span<const Field> span_fields() {
  static constexpr Field fields[] = {
      id_field<&Span::trace_id, ValueKind::trace_id>("trace_id"),
      id_text_field<&Span::trace_id, ValueKind::trace_id>("trace_id.string"),
      id_field<&Span::span_id, ValueKind::span_id>("span_id"),
      id_text_field<&Span::span_id, ValueKind::span_id>("span_id.string"),
      id_field<&Span::parent_span_id, ValueKind::span_id>("parent_span_id"),
      id_text_field<&Span::parent_span_id, ValueKind::span_id>("parent_span_id.string"),
      trace_state_field(),
      text_field<&Span::name>("name"),
      integer_field<&Span::kind>("kind"),
      kind_text_field<kinds>("kind.string"),
      kind_text_field<otlp::span_kind_names>("kind.deprecated_string"),
      time_field<&Span::start_time_unix_nano>("start_time"),
      integer_field<&Span::start_time_unix_nano>("start_time_unix_nano"),
      time_field<&Span::end_time_unix_nano>("end_time"),
      integer_field<&Span::end_time_unix_nano>("end_time_unix_nano"),
      map_field<&Span::attributes>("attributes"),
      integer_field<&Span::dropped_attributes_count>("dropped_attributes_count"),
      list_field<&Span::events, PartKind::span_events>("events"),
      integer_field<&Span::dropped_events_count>("dropped_events_count"),
      list_field<&Span::links, PartKind::span_links>("links"),
      integer_field<&Span::dropped_links_count>("dropped_links_count"),
      status_field,
      status_code_field,
      status_message_field,
      span_flags_field,
      cache_field};
  return fields;
}

std::span<const Field> event_fields() {
  static constexpr Field fields[] = {
      time_field<&SpanEvent::time_unix_nano>("time"),
      integer_field<&SpanEvent::time_unix_nano>("time_unix_nano"),
      text_field<&SpanEvent::name>("name"),
      map_field<&SpanEvent::attributes>("attributes"),
      integer_field<&SpanEvent::dropped_attributes_count>("dropped_attributes_count"),
      {.name = "event_index", .get = [](Context& c) { return Value::integer(c.event_index); }},
      cache_field};
  return fields;
}

}  // namespace alloy::ottl
