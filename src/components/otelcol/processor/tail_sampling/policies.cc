#include "components/otelcol/processor/tail_sampling/policies.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "text/patterns/search_expression.h"

namespace alloy::otelcol::tail_sampling {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Span;
using Matches = std::function<Result<bool>(Trace&)>;
using Measure = int64_t (Trace::*)() const;

constexpr const char* default_salt = "default-hash-seed";

// Calls `look(context)` for each span. Only the fields in `used` are decoded.
template <class Look>
Result<> each_span(Trace& trace, const otlp::UsedFields& used, const Look& look) {
  const auto visit = [&](ottl::Context& context) -> Result<ottl::Verdict> {
    look(context);
    return ottl::Verdict::keep;
  };
  TRY(EditedBatch * spans, trace.spans());
  return spans->visit(ottl::Level::span, visit, ottl::Hollow::keep, &used);
}

// Tells whether `matches(context)` is true for any span.
template <class Predicate>
Matches any_span(otlp::UsedFields used, Predicate matches) {
  return [used = std::move(used), matches = std::move(matches)](Trace& trace) -> Result<bool> {
    bool found = false;
    TRY(each_span(trace, used,
                  [&](const ottl::Context& context) { found = found || matches(context); }));
    return found;
  };
}
template <class Member, class Predicate>
Matches any_span(Member Span::* used, Predicate matches) {
  otlp::UsedFields fields;
  fields.add(used);
  return any_span(std::move(fields), std::move(matches));
}

// Tells whether `matches(value)` is true for the attribute of any span or resource.
template <class Predicate>
Matches any_attribute(const std::string& key, bool is_inverted, Predicate matches) {
  otlp::UsedFields used;
  used.add_attribute(&Span::attributes, key);
  return [used = std::move(used), key, matches = std::move(matches),
          is_inverted](Trace& trace) -> Result<bool> {
    bool found = false;
    const auto look = [&](const otlp::Attributes& attributes) {
      const AnyValue* value = found ? nullptr : attributes.find(key);
      found = found || (value != nullptr && matches(*value));
    };
    // Thousands of spans may share a long value, so each resource is only searched once.
    const char* last_resource = nullptr;
    TRY(each_span(trace, used, [&](const ottl::Context& context) {
      const char* const resource = context.resource->encoded().data();
      if (std::exchange(last_resource, resource) != resource)
        look(context.resource->read().attributes);
      if (!found) look(context.span->read().attributes);
    }));
    return found != is_inverted;
  };
}

Matches latency(const LatencyArguments& arguments) {
  return [arguments](Trace& trace) -> Result<bool> {
    const uint64_t start = trace.outline().start;
    const uint64_t end = trace.outline().end;
    const auto milliseconds = end > start ? static_cast<int64_t>((end - start) / 1'000'000) : 0;
    const bool is_below =
        arguments.upper_threshold_ms == 0 || milliseconds <= arguments.upper_threshold_ms;
    return milliseconds > arguments.threshold_ms && is_below;
  };
}

Matches probabilistic(const ProbabilisticArguments& arguments) {
  const double share = arguments.sampling_percentage / 100;
  // 2^64 doesn't fit into 64 bits, so a share of 100 % is a special case.
  const uint64_t threshold = share >= 1  ? UINT64_MAX
                             : share > 0 ? static_cast<uint64_t>(share * 0x1p64)
                                         : 0;
  const std::string salt = arguments.hash_salt.empty() ? default_salt : arguments.hash_salt;
  return [threshold, salt](Trace& trace) -> Result<bool> {
    uint64_t hash = 0xcbf29ce484222325;  // The hash function is FNV-1a.
    for (const std::string_view part : {std::string_view(salt), trace.id()}) {
      for (const char c : part) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    }
    return hash <= threshold;
  };
}

Result<Matches> status_code(const StatusCodeArguments& arguments) {
  uint8_t codes = 0;
  for (const std::string& name : arguments.status_codes) {
    constexpr std::string_view names[] = {"UNSET", "OK", "ERROR"};
    const auto* found = std::ranges::find(names, name);
    if (found == std::end(names)) {
      return fail(fmt::format("unknown status code \"{}\", supported: OK, ERROR, UNSET", name));
    }
    codes |= Outline::bit_of_status(static_cast<uint32_t>(found - names));
  }
  if (codes == 0) return fail("expected at least one status code to filter on");
  return Matches([codes](Trace& trace) -> Result<bool> {
    return (trace.outline().status_codes & codes) != 0;
  });
}

Result<Matches> string_attribute(const StringAttributeArguments& arguments) {
  std::vector<SearchExpression> expressions;
  if (arguments.enabled_regex_matching) {
    for (const std::string& value : arguments.values) {
      TRY(SearchExpression expression, SearchExpression::create(value));
      expressions.push_back(std::move(expression));
    }
  }
  return any_attribute(
      arguments.key, arguments.invert_match,
      [values = arguments.values, expressions = std::move(expressions)](const AnyValue& value) {
        if (!value.is(AnyKind::text) || value.as_text().empty()) return false;
        const std::string_view text = value.as_text();
        if (expressions.empty()) return std::ranges::find(values, text) != values.end();
        return std::ranges::any_of(
            expressions, [&](const auto& expression) { return expression.matches(text); });
      });
}

// A token bucket that refills at a steady rate.
class Bucket {
 public:
  Bucket(int64_t per_second, int64_t capacity, Clock& clock)
      : per_second_(static_cast<double>(per_second)),
        capacity_(static_cast<double>(capacity)),
        clock_(clock),
        filled_(clock.steady()),
        level_(capacity_) {}

  bool take(int64_t count) {
    const SteadyTime now = clock_.steady();
    level_ = std::min(capacity_,
                      level_ + per_second_ * std::chrono::duration<double>(now - filled_).count());
    filled_ = now;
    if (static_cast<double>(count) > level_) return false;
    level_ -= static_cast<double>(count);
    return true;
  }

 private:
  double per_second_;
  double capacity_;
  Clock& clock_;
  SteadyTime filled_;
  double level_;
};

Matches limiting(int64_t per_second, int64_t capacity, Measure size, Clock& clock) {
  return [bucket = std::make_shared<Bucket>(per_second, capacity, clock),
          size](Trace& trace) -> Result<bool> { return bucket->take((trace.*size)()); };
}

Result<Matches> condition(const ConditionArguments& arguments, const Logger& logger) {
  std::vector<std::shared_ptr<const ottl::Group>> groups;
  for (const auto& [level, conditions] :
       {std::pair(ottl::Level::span, &arguments.span),
        std::pair(ottl::Level::spanevent, &arguments.spanevent)}) {
    if (conditions->empty()) continue;
    TRY(ottl::Group group, ottl::Group::compile({.signal = otlp::Signal::traces,
                                                 .context = level,
                                                 .statements = {},
                                                 .conditions = *conditions,
                                                 .dialect = ottl::Dialect::conditions}));
    groups.push_back(std::make_shared<const ottl::Group>(std::move(group)));
  }
  if (groups.empty()) return fail("expected at least one OTTL condition to filter on");
  return [groups, mode = arguments.error_mode, &logger](Trace& trace) -> Result<bool> {
    bool found = false;
    ottl::Tally tally(logger);
    TRY(EditedBatch * spans, trace.spans());
    for (const auto& group : groups) {
      const auto visit = [&](ottl::Context& context) -> Result<ottl::Verdict> {
        if (!found) {
          TRY(found, group->holds(context, mode, tally));
        }
        return ottl::Verdict::keep;
      };
      TRY(spans->visit(group->level(), visit, ottl::Hollow::keep, group->used_fields()));
    }
    return found;
  };
}

Matches trace_state(const TraceStateArguments& arguments) {
  return any_span(&Span::trace_state, [arguments](const ottl::Context& context) {
    std::string_view state = context.span->read().trace_state;
    while (!state.empty()) {
      const size_t comma = std::min(state.find(','), state.size());
      std::string_view member = state.substr(0, comma);
      state.remove_prefix(std::min(comma + 1, state.size()));
      member.remove_prefix(std::min(member.find_first_not_of(" \t"), member.size()));
      member = member.substr(0, member.find_last_not_of(" \t") + 1);
      const size_t equals = member.find('=');
      if (equals == std::string_view::npos || member.substr(0, equals) != arguments.key) continue;
      return std::ranges::find(arguments.values, member.substr(equals + 1)) !=
             arguments.values.end();
    }
    return false;
  });
}

// A bound of 0 means no bound, unless both are 0. Non-integers count as 0, as in Grafana Alloy.
Matches numeric_attribute(const NumericAttributeArguments& arguments) {
  const bool is_zero = arguments.min_value == 0 && arguments.max_value == 0;
  const int64_t min = arguments.min_value == 0 && !is_zero ? INT64_MIN : arguments.min_value;
  const int64_t max = arguments.max_value == 0 && !is_zero ? INT64_MAX : arguments.max_value;
  return any_attribute(arguments.key, arguments.invert_match, [min, max](const AnyValue& value) {
    const int64_t number = value.is(AnyKind::integer) ? value.as_integer() : 0;
    return number >= min && number <= max;
  });
}

// As in Grafana Alloy, values of other types count as false.
Matches boolean_attribute(const BooleanAttributeArguments& arguments) {
  return any_attribute(arguments.key, arguments.invert_match,
                       [wanted = arguments.value](const AnyValue& value) {
                         return (value.is(AnyKind::boolean) && value.as_boolean()) == wanted;
                       });
}

Matches span_count(const SpanCountArguments& arguments) {
  return [arguments](Trace& trace) -> Result<bool> {
    return trace.span_count() >= arguments.min_spans &&
           (arguments.max_spans == 0 || trace.span_count() <= arguments.max_spans);
  };
}

// A policy without its block has the settings of an empty one.
Result<Matches> simple(const SimplePolicy& policy, const PolicyContext& around) {
  const auto limited = [&](int64_t per_second, int64_t burst, Measure size) {
    return limiting(per_second, burst > 0 ? burst : 2 * per_second, size, around.clock);
  };
  const std::string& type = policy.type;
  if (type == "always_sample") return Matches([](Trace&) -> Result<bool> { return true; });
  if (type == "latency") return latency(policy.latency.value_or(LatencyArguments()));
  if (type == "numeric_attribute") {
    return numeric_attribute(policy.numeric_attribute.value_or(NumericAttributeArguments()));
  }
  if (type == "probabilistic") {
    return probabilistic(policy.probabilistic.value_or(ProbabilisticArguments()));
  }
  if (type == "status_code") return status_code(policy.status_code.value_or(StatusCodeArguments()));
  if (type == "string_attribute") {
    return string_attribute(policy.string_attribute.value_or(StringAttributeArguments()));
  }
  if (type == "rate_limiting") {
    const auto [rate, burst] = policy.rate_limiting.value_or(RateLimitingArguments());
    return limited(rate, burst, &Trace::span_count);
  }
  if (type == "bytes_limiting") {
    const auto [rate, burst] = policy.bytes_limiting.value_or(BytesLimitingArguments());
    return limited(rate, burst, &Trace::size);
  }
  if (type == "span_count") return span_count(policy.span_count.value_or(SpanCountArguments()));
  if (type == "boolean_attribute") {
    return boolean_attribute(policy.boolean_attribute.value_or(BooleanAttributeArguments()));
  }
  if (type == "ottl_condition") {
    return condition(policy.ottl_condition.value_or(ConditionArguments()), around.logger);
  }
  if (type == "trace_state") return trace_state(policy.trace_state.value_or(TraceStateArguments()));
  if (type == "trace_flags") {
    return any_span(&Span::flags, [](const ottl::Context& context) {
      return (context.span->read().flags & 1) != 0;
    });
  }
  return fail(fmt::format("unknown sampling policy type {}", type));
}

Result<Matches> simple_or_not(const SimplePolicy& policy,
                              const std::optional<NotArguments>& opposite,
                              const PolicyContext& around) {
  if (policy.type != "not") return simple(policy, around);
  TRY(Matches matches, simple(opposite.value_or(NotArguments()).policy, around));
  return Matches([matches](Trace& trace) -> Result<bool> {
    TRY(const bool is_match, matches(trace));
    return !is_match;
  });
}

Result<Matches> all_of(const std::vector<JoinedPolicy>& policies, const PolicyContext& around) {
  std::vector<Matches> parts;
  for (const auto& [policy, opposite] : policies) {
    TRY(Matches part, simple_or_not(policy, opposite, around));
    parts.push_back(std::move(part));
  }
  return Matches([parts](Trace& trace) -> Result<bool> {
    for (const Matches& part : parts) {
      TRY(const bool matches, part(trace));
      if (!matches) return false;
    }
    return true;
  });
}

// Each policy has a share of the spans per second. The first match decides.
struct CompositeShare {
  Matches matches;
  double spans_max = 0;
  int64_t spans = 0;  // Spans that passed in the current second.
};

Result<Matches> composite(const CompositeArguments& arguments, const PolicyContext& around) {
  struct State {
    std::vector<CompositeShare> shares;
    int64_t second = 0;
  };
  auto state = std::make_shared<State>();
  const auto total = static_cast<double>(arguments.max_total_spans_per_second);
  for (const std::string& name : arguments.policy_order) {
    const auto part = std::ranges::find(arguments.policies, name,
                                        [](const CompositePart& each) { return each.policy.name; });
    if (part == arguments.policies.end()) {
      return fail(fmt::format("policy_order names \"{}\", which is no policy", name));
    }
    CompositeShare share;
    if (part->policy.type == "and") {
      TRY(share.matches, all_of(part->all.value_or(AndArguments()).policies, around));
    } else {
      TRY(share.matches, simple(part->policy, around));
    }
    const auto allocation =
        std::ranges::find(arguments.rate_allocation, name, &RateAllocation::policy);
    const bool has_own = allocation != arguments.rate_allocation.end() && allocation->percent > 0;
    const double part_of_total = has_own ? static_cast<double>(allocation->percent) / 100
                                         : 1 / static_cast<double>(arguments.policies.size());
    share.spans_max = total * std::min(part_of_total, 1.0);
    state->shares.push_back(std::move(share));
  }
  return Matches([state, &clock = around.clock](Trace& trace) -> Result<bool> {
    const int64_t second =
        std::chrono::duration_cast<std::chrono::seconds>(clock.steady().time_since_epoch()).count();
    if (std::exchange(state->second, second) != second) {
      for (CompositeShare& share : state->shares) share.spans = 0;
    }
    for (CompositeShare& share : state->shares) {
      TRY(const bool matches, share.matches(trace));
      if (!matches) continue;
      if (static_cast<double>(share.spans + trace.span_count()) > share.spans_max) return false;
      share.spans += trace.span_count();
      return true;
    }
    return false;
  });
}

Result<Matches> any_type(const PolicyArguments& arguments, const PolicyContext& around) {
  const std::string& type = arguments.policy.type;
  if (type == "composite") {
    return composite(arguments.composite.value_or(CompositeArguments()), around);
  }
  if (type == "and") return all_of(arguments.all.value_or(AndArguments()).policies, around);
  if (type == "drop") return all_of(arguments.drop.value_or(DropArguments()).policies, around);
  return simple_or_not(arguments.policy, arguments.opposite, around);
}

}  // namespace

Result<Policy> Policy::create(const PolicyArguments& arguments, const PolicyContext& around) {
  const std::string& name = arguments.policy.name;
  auto matches = any_type(arguments, around);
  if (!matches) {
    return fail(fmt::format("failed to create policy evaluator for \"{}\": {}", name,
                            matches.error().message()));
  }
  return Policy{
      .name = name, .is_drop = arguments.policy.type == "drop", .matches = *std::move(matches)};
}

}  // namespace alloy::otelcol::tail_sampling
