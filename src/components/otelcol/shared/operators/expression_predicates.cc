// The functions of expressions that test or transform each element of a list:
//   filter(list, # > 1)
#include <algorithm>
#include <unordered_map>

#include "components/otelcol/shared/operators/expression_functions.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::operators {
namespace {

enum class Collection : uint8_t {
  all,
  any,
  one,
  none,
  count,
  filter,
  find,
  find_index,
  find_last,
  find_last_index,
  // The functions below compute a value per element, while those above test a condition.
  map,
  sum,
  sort_by,
  group_by,
  reduce,
};
struct CollectionName {
  std::string_view name;
  Collection what;
  size_t arguments_max = 2;
};
constexpr CollectionName collection_names[] = {
    {"all", Collection::all},
    {"any", Collection::any},
    {"one", Collection::one},
    {"none", Collection::none},
    {"count", Collection::count},
    {"filter", Collection::filter},
    {"find", Collection::find},
    {"findIndex", Collection::find_index},
    {"findLast", Collection::find_last},
    {"findLastIndex", Collection::find_last_index},
    {"map", Collection::map},
    {"sum", Collection::sum},
    {"sortBy", Collection::sort_by, 3},
    {"groupBy", Collection::group_by},
    {"reduce", Collection::reduce, 3},
};

class PredicateCall final : public Node {
 public:
  // The extra argument `more` may be null.
  PredicateCall(Collection what, NodePointer list, NodePointer predicate, NodePointer more)
      : what_(what),
        list_(std::move(list)),
        predicate_(std::move(predicate)),
        more_(std::move(more)) {}

  Result<AnyValue> evaluate(Scope& scope) const override {
    TRY(const AnyValue given, list_->evaluate(scope));
    TRY(const ValueList list, read_list(given));
    if (what_ == Collection::reduce) return reduce(list, scope);
    return what_ < Collection::map ? answer(list, scope) : make(list, scope);
  }

 private:
  Result<AnyValue> ask(const ValueList& list, size_t at, Scope& inner) const {
    inner.element = &list[at];
    inner.index = static_cast<int64_t>(at);
    return predicate_->read(inner);
  }

  Result<AnyValue> answer(const ValueList& list, const Scope& scope) const {
    const bool is_backwards =
        what_ == Collection::find_last || what_ == Collection::find_last_index;
    const AnyValue picked = AnyValue::array(scope.scratch);
    int64_t count = 0;
    Scope inner = scope;
    for (size_t i = 0; i < list.size(); ++i) {
      const size_t at = is_backwards ? list.size() - 1 - i : i;
      TRY(const AnyValue value, ask(list, at, inner));
      if (!value.is(AnyKind::boolean)) return refuse_argument(value, "bool");
      if (!value.as_boolean()) {
        if (what_ == Collection::all) return AnyValue::boolean(false);
        continue;
      }
      ++count;
      if (what_ == Collection::any) return AnyValue::boolean(true);
      if (what_ == Collection::none) return AnyValue::boolean(false);
      if (what_ == Collection::find || what_ == Collection::find_last) return list[at];
      if (what_ == Collection::find_index || what_ == Collection::find_last_index)
        return AnyValue::integer(static_cast<int64_t>(at));
      if (what_ == Collection::filter) picked.as_array().push_back(scope.scratch, list[at]);
    }
    switch (what_) {
      case Collection::all:
      case Collection::none:
        return AnyValue::boolean(true);
      case Collection::any:
        return AnyValue::boolean(false);
      case Collection::one:
        return AnyValue::boolean(count == 1);
      case Collection::count:
        return AnyValue::integer(count);
      case Collection::filter:
        return picked;
      default:
        return AnyValue();  // No element matched.
    }
  }

  Result<AnyValue> make(const ValueList& list, Scope& scope) const {
    const AnyValue made = AnyValue::array(scope.scratch);
    Scope inner = scope;
    for (size_t i = 0; i < list.size(); ++i) {
      TRY(const AnyValue value, ask(list, i, inner));
      made.as_array().push_back(scope.scratch, value);
    }
    const std::span<const AnyValue> values = made.as_array().span();
    if (what_ == Collection::map) return made;
    if (what_ == Collection::sum) return sum_of(values);
    if (what_ == Collection::group_by) return group(list, values, scope.scratch);
    SortOrder order = SortOrder::rising;
    if (more_) {
      TRY(const AnyValue wanted, more_->evaluate(scope));
      TRY(order, read_sort_order(wanted));
    }
    return sorted_by(values, list.span(), order, scope.scratch);
  }

  // A map from each value to the elements that have it.
  static AnyValue group(const ValueList& list, std::span<const AnyValue> values, Scratch& scratch) {
    const AnyValue groups = AnyValue::map(scratch);
    std::unordered_map<std::string_view, AnyValue> known;
    for (size_t i = 0; i < list.size(); ++i) {
      const std::string_view key = keep_text(scratch, values[i].to_text()).as_text();
      const auto [group, is_new] = known.try_emplace(key, AnyValue());
      if (is_new) {
        group->second = AnyValue::array(scratch);
        groups.as_map().push_back(scratch, {key, group->second});
      }
      group->second.as_array().push_back(scratch, list[i]);
    }
    return groups;
  }

  // Folds the list, starting with the given initial value or else with the first element.
  Result<AnyValue> reduce(const ValueList& list, Scope& scope) const {
    Scope inner = scope;
    if (more_) {
      TRY(inner.accumulated, more_->evaluate(scope));
    } else if (!list.empty()) {
      inner.accumulated = list[0];
    }
    for (size_t i = more_ ? 0 : 1; i < list.size(); ++i) {
      TRY(inner.accumulated, ask(list, i, inner));
    }
    return inner.accumulated;
  }

  Collection what_;
  NodePointer list_;
  NodePointer predicate_;
  NodePointer more_;
};

const CollectionName* find_collection(std::string_view name) {
  const auto* found = std::ranges::find(collection_names, name, &CollectionName::name);
  return found == std::end(collection_names) ? nullptr : found;
}

}  // namespace

bool takes_predicate(std::string_view name) { return find_collection(name) != nullptr; }

std::vector<std::string_view> predicate_function_names() {
  std::vector<std::string_view> names;
  for (const CollectionName& each : collection_names) names.push_back(each.name);
  return names;
}

Result<NodePointer> make_predicate_call(std::string_view name, std::vector<NodePointer> arguments) {
  const CollectionName& known = *find_collection(name);
  const bool is_optional = known.what == Collection::count || known.what == Collection::sum;
  if (is_optional && arguments.size() == 1) arguments.push_back(make_variable("#"));
  if (arguments.size() < 2 || arguments.size() > known.arguments_max) {
    return fail(fmt::format("wrong number of arguments to call {}", name), ErrorKind::invalid);
  }
  return std::make_unique<PredicateCall>(known.what, std::move(arguments[0]),
                                         std::move(arguments[1]),
                                         arguments.size() > 2 ? std::move(arguments[2]) : nullptr);
}

}  // namespace alloy::otelcol::operators
