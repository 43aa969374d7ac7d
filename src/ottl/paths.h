// The paths of each context: what they read, and what may be set.
#pragma once

#include <span>
#include <string_view>

#include "ottl/context.h"

namespace alloy::ottl {

// One path, such as status.code, without its context and its keys.
struct Field {
  std::string_view name;
  Value (*get)(Context& context) = nullptr;
  // Null: read only.
  Result<> (*set)(Context& context, const Value& value) = nullptr;
  // These return the map that keys after the path index, or a value that may become a map. The
  // enclosing message then counts as changed. If both are null, the path accepts no keys.
  Attributes* (*edit_map)(Context& context) = nullptr;
  AnyValue* (*edit_value)(Context& context) = nullptr;
  // These are set for the few paths that look up a string key in their own way.
  Value (*get_key)(Context& context, std::string_view key) = nullptr;
  Result<> (*set_key)(Context& context, std::string_view key, const Value& value) = nullptr;
};

std::span<const Field> fields_of(Level level);
// The fields of the otelcol context, which are available everywhere.
std::span<const Field> collector_fields();

// Returns the value of an OTTL enum symbol, if the context `level` has it.
std::optional<int64_t> enumerator(Level level, std::string_view name);

// These return the fields of one context each, for fields_of().
std::span<const Field> resource_fields();
std::span<const Field> scope_fields();
std::span<const Field> log_fields();
std::span<const Field> span_fields();
std::span<const Field> event_fields();
std::span<const Field> metric_fields();
std::span<const Field> point_fields();
std::span<const Field> exemplar_fields();

// These convert a value that is assigned to a path, and fail if it has the wrong type.
Result<std::string_view> expect_text(const Value& value);
Result<int64_t> expect_integer(const Value& value);
Result<double> expect_real(const Value& value);
Result<bool> expect_boolean(const Value& value);
Result<const Attributes*> expect_map(const Value& value);
Result<const AnyArray*> expect_list(const Value& value);
Result<int64_t> expect_time(const Value& value);  // Returns Unix nanoseconds.
Result<std::string_view> expect_id(const Value& value, ValueKind kind);

}  // namespace alloy::ottl
