// Fields for what is simply a member of a message: text_field<&Span::name>("name").
#pragma once

#include "ottl/paths.h"
#include "text/hex.h"

namespace alloy::ottl {

// Returns the context's current message of the given type.
template <class Message>
const otlp::Lazy<Message>& message(Context& context);
template <>
inline const otlp::Lazy<otlp::Resource>& message(Context& context) {
  return *context.resource;
}
template <>
inline const otlp::Lazy<otlp::Scope>& message(Context& context) {
  return *context.scope;
}
template <>
inline const otlp::Lazy<otlp::Span>& message(Context& context) {
  return *context.span;
}
template <>
inline const otlp::Lazy<otlp::SpanEvent>& message(Context& context) {
  return *context.event;
}
template <>
inline const otlp::Lazy<otlp::Metric>& message(Context& context) {
  return context.metric();
}
template <>
inline const otlp::Lazy<otlp::Exemplar>& message(Context& context) {
  return *context.exemplar;
}
template <>
inline const otlp::Lazy<otlp::LogRecord>& message(Context& context) {
  return *context.log;
}

template <class T>
struct MemberOf;
template <class Class, class Member>
struct MemberOf<Member Class::*> {
  using Message = Class;
  using Type = Member;
};

template <auto member>
auto& read_member(Context& context) {
  return message<typename MemberOf<decltype(member)>::Message>(context).read().*member;
}
template <auto member>
auto& edit_member(Context& context) {
  return message<typename MemberOf<decltype(member)>::Message>(context).edit().*member;
}

template <auto member>
constexpr Field text_field(std::string_view name) {
  return {.name = name,
          .get = [](Context& c) { return Value::text(read_member<member>(c)); },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const std::string_view text, expect_text(value));
            edit_member<member>(c) = text;
            return {};
          }};
}

template <auto member>
constexpr Field integer_field(std::string_view name) {
  return {
      .name = name,
      .get =
          [](Context& c) { return Value::integer(static_cast<int64_t>(read_member<member>(c))); },
      .set = [](Context& c, const Value& value) -> Result<> {
        TRY(const int64_t number, expect_integer(value));
        using Type = MemberOf<decltype(member)>::Type;
        edit_member<member>(c) = static_cast<Type>(number);
        return {};
      }};
}

// A field that presents a member with Unix nanoseconds as a time.
template <auto member>
constexpr Field time_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const auto time = static_cast<int64_t>(read_member<member>(c));
                return Value::time(Moment::of_nanoseconds(time));
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const int64_t time, expect_time(value));
            edit_member<member>(c) = static_cast<uint64_t>(time);
            return {};
          }};
}

template <auto member>
constexpr Field map_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                // The attributes can be edited in place once the message is marked as changed.
                return Value(AnyValue::of(const_cast<Attributes&>(read_member<member>(c))));
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const Attributes* map, expect_map(value));
            AnyValue source = AnyValue::of(*const_cast<Attributes*>(map));
            Attributes& into = edit_member<member>(c);
            if (&into != map) into = source.deep_copy(c.scratch).as_map();
            return {};
          },
          .edit_map = [](Context& c) -> Attributes* { return &edit_member<member>(c); }};
}

template <auto member, ValueKind kind>
constexpr Field id_field(std::string_view name) {
  return {.name = name,
          .get = [](Context& c) { return Value::id(kind, read_member<member>(c)); },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const std::string_view bytes, expect_id(value, kind));
            edit_member<member>(c) = bytes;
            return {};
          }};
}

// A field that presents an id in hexadecimal. A missing id reads as zeros.
template <auto member, ValueKind kind>
constexpr Field id_text_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const Value id = Value::id(kind, read_member<member>(c));
                return Value::text(c.scratch.keep(std::string_view(to_hex(id.id_bytes()))));
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const std::string_view text, expect_text(value));
            TRY(const std::string bytes, bytes_of_hex(text, kind == ValueKind::span_id ? 8 : 16));
            edit_member<member>(c) = c.scratch.keep(std::string_view(bytes));
            return {};
          }};
}

// The cache of an item, in which statements can store values. Each context has its own.
inline constexpr Field cache_field = {
    .name = "cache",
    .get = [](Context& c) { return Value(AnyValue::of(c.cache)); },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const Attributes* map, expect_map(value));
      if (map == &c.cache) return {};
      c.cache = AnyValue::of(*const_cast<Attributes*>(map)).deep_copy(c.scratch).as_map();
      return {};
    },
    .edit_map = [](Context& c) -> Attributes* { return &c.cache; }};

}  // namespace alloy::ottl
