// Times, durations and time zones in expressions: timestamp > now() - duration('1h').
//
// AnyValue has no kinds for them. Inside an expression, they are maps with a single key that is
// recognized by its address, so nothing in a record can be taken for one. They become texts when
// they leave the expression.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "components/otelcol/shared/operators/expression_functions.h"
#include "ottl/value.h"

namespace alloy::otelcol::operators {

// Returns the time, duration or time zone (as its name) in `value`, or null for other values.
const ottl::Value* time_value_of(const AnyValue& value);
AnyValue make_time_value(const ottl::Value& value, Scratch& scratch);
// The time of a record, or Go's zero time for 0.
AnyValue time_of_record(uint64_t time_ns, Scratch& scratch);

// without_times() replaces times by texts, either as Go prints them or as in Go's JSON.
enum class TimeForm : uint8_t { printed, json };
AnyValue without_times(const AnyValue& value, TimeForm form, Scratch& scratch);

// Returns nothing if the operation doesn't exist for these values.
std::optional<AnyValue> calculate_times(std::string_view operation, const AnyValue& left,
                                        const AnyValue& right, Scratch& scratch);

std::span<const FunctionDescription> time_functions();
// Returns the methods of time values. Each takes its object as the first argument.
std::span<const FunctionDescription> time_methods();

}  // namespace alloy::otelcol::operators
