// The policies of otelcol.processor.tail_sampling: which traces are kept.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/processor/tail_sampling/trace.h"
#include "components/otelcol/shared/processing/statement_errors.h"
#include "ottl/program.h"
#include "schema/fields.h"

namespace alloy::otelcol::tail_sampling {

struct LatencyArguments {
  int64_t threshold_ms = 0;
  int64_t upper_threshold_ms = 0;

  static constexpr auto schema() {
    using T = LatencyArguments;
    return fields(
        required<&T::threshold_ms>(
            "threshold_ms",
            "Minimum time between the first start and the last end of a span, in milliseconds."),
        optional<&T::upper_threshold_ms>("upper_threshold_ms",
                                         "Maximum duration in milliseconds; 0 means no limit."));
  }
  bool operator==(const LatencyArguments&) const = default;
};

struct NumericAttributeArguments {
  std::string key;
  int64_t min_value = 0;
  int64_t max_value = 0;
  bool invert_match = false;

  static constexpr auto schema() {
    using T = NumericAttributeArguments;
    return fields(required<&T::key>("key", "Attribute of a span or resource."),
                  required<&T::min_value>("min_value", "Minimum value; 0 means no limit."),
                  required<&T::max_value>("max_value", "Maximum value; 0 means no limit."),
                  optional<&T::invert_match>("invert_match",
                                             "Whether to match traces without such a value."));
  }
  bool operator==(const NumericAttributeArguments&) const = default;
};

struct ProbabilisticArguments {
  std::string hash_salt;
  double sampling_percentage = 0;

  static constexpr auto schema() {
    using T = ProbabilisticArguments;
    return fields(optional<&T::hash_salt>("hash_salt", "Changes which traces are chosen."),
                  required<&T::sampling_percentage>("sampling_percentage",
                                                    "Percentage of the traces to match."));
  }
  bool operator==(const ProbabilisticArguments&) const = default;
};

struct StatusCodeArguments {
  std::vector<std::string> status_codes;

  static constexpr auto schema() {
    return fields(required<&StatusCodeArguments::status_codes>(
        "status_codes", "Status of any span: OK, ERROR or UNSET."));
  }
  bool operator==(const StatusCodeArguments&) const = default;
};

struct StringAttributeArguments {
  std::string key;
  std::vector<std::string> values;
  bool enabled_regex_matching = false;
  int64_t cache_max_size = 0;
  bool invert_match = false;

  static constexpr auto schema() {
    using T = StringAttributeArguments;
    return fields(
        required<&T::key>("key", "Attribute of a span or resource."),
        required<&T::values>("values", "Texts or regular expressions, one of which must match."),
        optional<&T::enabled_regex_matching>("enabled_regex_matching",
                                             "Whether `values` are regular expressions."),
        optional<&T::cache_max_size>("cache_max_size",
                                     "Number of results of regular expressions to remember.")
            .ignored("Matching is as fast as looking up a result."),
        optional<&T::invert_match>("invert_match",
                                   "Whether to match traces without such a value."));
  }
  bool operator==(const StringAttributeArguments&) const = default;
};

struct RateLimitingArguments {
  int64_t spans_per_second = 0;
  int64_t burst_capacity = 0;

  static constexpr auto schema() {
    using T = RateLimitingArguments;
    return fields(
        required<&T::spans_per_second>("spans_per_second", "Maximum number of spans per second."),
        optional<&T::burst_capacity>(
            "burst_capacity",
            "Number of spans that may pass at once; 0 means those of two seconds."));
  }
  bool operator==(const RateLimitingArguments&) const = default;
};

struct BytesLimitingArguments {
  int64_t bytes_per_second = 0;
  int64_t burst_capacity = 0;

  static constexpr auto schema() {
    using T = BytesLimitingArguments;
    return fields(
        required<&T::bytes_per_second>("bytes_per_second", "Maximum number of bytes per second."),
        optional<&T::burst_capacity>(
            "burst_capacity",
            "Number of bytes that may pass at once; 0 means those of two seconds."));
  }
  bool operator==(const BytesLimitingArguments&) const = default;
};

struct SpanCountArguments {
  int32_t min_spans = 0;
  int32_t max_spans = 0;

  static constexpr auto schema() {
    using T = SpanCountArguments;
    return fields(required<&T::min_spans>("min_spans", "Minimum number of spans in a trace."),
                  optional<&T::max_spans>("max_spans",
                                          "Maximum number of spans in a trace; 0 means no limit."));
  }
  bool operator==(const SpanCountArguments&) const = default;
};

struct BooleanAttributeArguments {
  std::string key;
  bool value = false;
  bool invert_match = false;

  static constexpr auto schema() {
    using T = BooleanAttributeArguments;
    return fields(required<&T::key>("key", "Attribute of a span or resource."),
                  required<&T::value>("value", "Value of the attribute."),
                  optional<&T::invert_match>("invert_match",
                                             "Whether to match traces without such a value."));
  }
  bool operator==(const BooleanAttributeArguments&) const = default;
};

struct ConditionArguments {
  ottl::ErrorMode error_mode = ottl::ErrorMode::propagate;
  std::vector<std::string> span;
  std::vector<std::string> spanevent;

  static constexpr auto schema() {
    using T = ConditionArguments;
    return fields(
        required<&T::error_mode>("error_mode",
                                 "What to do if a condition fails: ignore, silent or propagate."),
        optional<&T::span>("span", "OTTL conditions for spans, one of which must match."),
        optional<&T::spanevent>("spanevent",
                                "OTTL conditions for span events, one of which must match."));
  }
  std::vector<FieldError> check_strictly() const {
    return joined(find_errors(ottl::Level::span, span),
                  find_errors(ottl::Level::spanevent, spanevent));
  }
  bool operator==(const ConditionArguments&) const = default;
};

struct TraceStateArguments {
  std::string key;
  std::vector<std::string> values;

  static constexpr auto schema() {
    using T = TraceStateArguments;
    return fields(required<&T::key>("key", "Key in the trace state of a span."),
                  required<&T::values>("values", "Accepted values."));
  }
  bool operator==(const TraceStateArguments&) const = default;
};

// Policies that can be used anywhere, including inside other policies.
struct SimplePolicy {
  std::string name;
  std::string type;
  std::optional<LatencyArguments> latency;
  std::optional<NumericAttributeArguments> numeric_attribute;
  std::optional<ProbabilisticArguments> probabilistic;
  std::optional<StatusCodeArguments> status_code;
  std::optional<StringAttributeArguments> string_attribute;
  std::optional<RateLimitingArguments> rate_limiting;
  std::optional<BytesLimitingArguments> bytes_limiting;
  std::optional<SpanCountArguments> span_count;
  std::optional<BooleanAttributeArguments> boolean_attribute;
  std::optional<ConditionArguments> ottl_condition;
  std::optional<TraceStateArguments> trace_state;

  static constexpr auto schema() {
    using T = SimplePolicy;
    return fields(
        required<&T::name>("name", "Name of the policy in metrics and messages."),
        required<&T::type>(
            "type", "always_sample, trace_flags, or the name of the block with the settings."),
        block<&T::latency>("latency", "Matches slow traces."),
        block<&T::numeric_attribute>("numeric_attribute", "Matches traces by a numeric attribute."),
        block<&T::probabilistic>("probabilistic", "Matches a share of the traces."),
        block<&T::status_code>("status_code", "Matches traces by the status of their spans."),
        block<&T::string_attribute>("string_attribute", "Matches traces by a text attribute."),
        block<&T::rate_limiting>("rate_limiting",
                                 "Matches traces up to a number of spans per second."),
        block<&T::bytes_limiting>("bytes_limiting",
                                  "Matches traces up to a number of bytes per second."),
        block<&T::span_count>("span_count", "Matches traces by their number of spans."),
        block<&T::boolean_attribute>("boolean_attribute", "Matches traces by a boolean attribute."),
        block<&T::ottl_condition>("ottl_condition", "Matches traces by OTTL conditions."),
        block<&T::trace_state>("trace_state", "Matches traces by their trace state."));
  }
  bool operator==(const SimplePolicy&) const = default;
};

struct NotArguments {
  SimplePolicy policy;

  static constexpr auto schema() {
    return fields(
        required_block<&NotArguments::policy>("not_sub_policy", "Policy that must not match."));
  }
  bool operator==(const NotArguments&) const = default;
};

struct JoinedPolicy {
  SimplePolicy policy;
  std::optional<NotArguments> opposite;

  static constexpr auto schema() {
    return fields(
        inlined<&JoinedPolicy::policy>(),
        block<&JoinedPolicy::opposite>("not", "Matches traces that don't match a policy.").ours());
  }
  bool operator==(const JoinedPolicy&) const = default;
};

struct AndArguments {
  std::vector<JoinedPolicy> policies;

  static constexpr auto schema() {
    return fields(required_blocks<&AndArguments::policies>("and_sub_policy",
                                                           "Policies that must all match."));
  }
  bool operator==(const AndArguments&) const = default;
};

struct DropArguments {
  std::vector<JoinedPolicy> policies;

  static constexpr auto schema() {
    return fields(required_blocks<&DropArguments::policies>("drop_sub_policy",
                                                            "Policies that must all match."));
  }
  bool operator==(const DropArguments&) const = default;
};

struct CompositePart {
  SimplePolicy policy;
  std::optional<AndArguments> all;

  static constexpr auto schema() {
    return fields(inlined<&CompositePart::policy>(),
                  block<&CompositePart::all>("and", "Matches traces that match several policies."));
  }
  bool operator==(const CompositePart&) const = default;
};

struct RateAllocation {
  std::string policy;
  int64_t percent = 0;

  static constexpr auto schema() {
    return fields(
        required<&RateAllocation::policy>("policy", "Name of a policy."),
        required<&RateAllocation::percent>("percent", "Percentage of the spans for the policy."));
  }
  bool operator==(const RateAllocation&) const = default;
};

struct CompositeArguments {
  int64_t max_total_spans_per_second = 0;
  std::vector<std::string> policy_order;
  std::vector<CompositePart> policies;
  std::vector<RateAllocation> rate_allocation;

  static constexpr auto schema() {
    using T = CompositeArguments;
    return fields(
        required<&T::max_total_spans_per_second>(
            "max_total_spans_per_second",
            "Maximum number of spans per second for all policies together."),
        required<&T::policy_order>("policy_order",
                                   "Names of the policies in their order; the first match counts."),
        blocks<&T::policies>("composite_sub_policy", "The policies."),
        blocks<&T::rate_allocation>("rate_allocation",
                                    "Shares of the policies; equal by default."));
  }
  bool operator==(const CompositeArguments&) const = default;
};

struct PolicyArguments {
  SimplePolicy policy;
  std::optional<CompositeArguments> composite;
  std::optional<AndArguments> all;
  std::optional<NotArguments> opposite;
  std::optional<DropArguments> drop;

  static constexpr auto schema() {
    using T = PolicyArguments;
    return fields(inlined<&T::policy>(),
                  block<&T::composite>("composite", "Combines several policies that share a rate."),
                  block<&T::all>("and", "Matches traces that match several policies."),
                  block<&T::opposite>("not", "Matches traces that don't match a policy."),
                  block<&T::drop>("drop", "Drops traces, whatever the other policies say."));
  }
  bool operator==(const PolicyArguments&) const = default;
};

// The context's members must outlive the policies.
struct PolicyContext {
  Clock& clock;
  const Logger& logger;
};

struct Policy {
  std::string name;
  bool is_drop = false;
  std::function<Result<bool>(Trace&)> matches;  // Not thread-safe.

  static Result<Policy> create(const PolicyArguments& arguments, const PolicyContext& around);
};

}  // namespace alloy::otelcol::tail_sampling
