// The functions of expressions on lists and maps.
#include <algorithm>
#include <numeric>
#include <unordered_set>

#include "components/otelcol/shared/operators/expression_functions.h"
#include "components/otelcol/shared/operators/expression_times.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::operators {
namespace {

Result<Attributes> read_map(const AnyValue& value) {
  if (value.is(AnyKind::map) && time_value_of(value) == nullptr) return value.as_map();
  return refuse_argument(value, "map");
}

AnyValue list_of(std::span<const AnyValue> values, Scratch& scratch) {
  const AnyValue made = AnyValue::array(scratch);
  for (const AnyValue& each : values) made.as_array().push_back(scratch, each);
  return made;
}

// The arguments of a function that takes numbers and lists of them, at any depth.
Result<std::vector<AnyValue>> read_numbers(Values values) {
  std::vector<AnyValue> numbers;
  for (const AnyValue& value : values) {
    if (value.is(AnyKind::array)) {
      TRY(const std::vector<AnyValue> inner, read_numbers(value.as_array().span()));
      numbers.insert(numbers.end(), inner.begin(), inner.end());
    } else {
      TRY(read_number(value));
      numbers.push_back(value);
    }
  }
  return numbers;
}

template <int sign>
Result<AnyValue> extreme(Values values, Scope&) {
  TRY(const std::vector<AnyValue> numbers, read_numbers(values));
  if (numbers.empty()) return AnyValue();
  return *std::ranges::max_element(
      numbers, [](const AnyValue& a, const AnyValue& b) { return *compare(a, b) * sign < 0; });
}

Result<AnyValue> mean(Values values, Scope&) {
  TRY(const std::vector<AnyValue> numbers, read_numbers(values));
  if (numbers.empty()) return AnyValue::real(0);
  TRY(const AnyValue sum, sum_of(numbers));
  return AnyValue::real(*number_of(sum) / static_cast<double>(numbers.size()));
}

Result<AnyValue> median(Values values, Scope&) {
  TRY(const std::vector<AnyValue> given, read_numbers(values));
  if (given.empty()) return AnyValue::real(0);
  std::vector<double> numbers;
  for (const AnyValue& each : given) numbers.push_back(*number_of(each));
  std::ranges::sort(numbers);
  const size_t half = numbers.size() / 2;
  if (numbers.size() % 2 == 1) return AnyValue::real(numbers[half]);
  return AnyValue::real((numbers[half - 1] + numbers[half]) / 2);
}

enum class End : uint8_t { first, last };
template <End end>
Result<AnyValue> outermost(Values values, Scope&) {
  TRY(const ValueList list, read_list(values[0]));
  if (list.empty()) return AnyValue();
  return end == End::first ? list[0] : list.back();
}

Result<AnyValue> beginning_of_list(Values values, Scope& scope) {
  TRY(const ValueList list, read_list(values[0]));
  TRY(const int64_t count, read_integer(values[1]));
  if (count < 0) return fail(fmt::format("cannot take {} elements", count));
  const auto taken = std::min<size_t>(static_cast<size_t>(count), list.size());
  return list_of(list.span().first(taken), scope.scratch);
}

Result<AnyValue> reversed(Values values, Scope& scope) {
  TRY(const ValueList list, read_list(values[0]));
  const AnyValue made = list_of(list.span(), scope.scratch);
  std::reverse(made.as_array().begin(), made.as_array().end());
  return made;
}

Result<AnyValue> sorted(Values values, Scope& scope) {
  TRY(const ValueList list, read_list(values[0]));
  SortOrder order = SortOrder::rising;
  if (values.size() > 1) {
    TRY(order, read_sort_order(values[1]));
  }
  return sorted_by(list.span(), list.span(), order, scope.scratch);
}

Result<AnyValue> concatenated(Values values, Scope& scope) {
  const AnyValue made = AnyValue::array(scope.scratch);
  for (const AnyValue& value : values) {
    TRY(const ValueList list, read_list(value));
    for (const AnyValue& each : list) made.as_array().push_back(scope.scratch, each);
  }
  return made;
}

Result<AnyValue> without_repetitions(Values values, Scope& scope) {
  TRY(const ValueList list, read_list(values[0]));
  const AnyValue made = AnyValue::array(scope.scratch);
  std::unordered_set<std::string> known;
  for (const AnyValue& each : list) {
    // Numbers are equal by value, whatever their kind.
    std::string key(number_of(each) ? "number" : kind_name(each));
    key += without_times(each, TimeForm::printed, scope.scratch).to_text();
    if (known.insert(std::move(key)).second) made.as_array().push_back(scope.scratch, each);
  }
  return made;
}

// Lists only nest as deeply as expressions and JSON do.
void add_flat(const ValueList& list, const AnyValue& into, Scratch& scratch) {
  for (const AnyValue& each : list) {
    if (each.is(AnyKind::array)) {
      add_flat(each.as_array(), into, scratch);
    } else {
      into.as_array().push_back(scratch, each);
    }
  }
}
Result<AnyValue> flattened(Values values, Scope& scope) {
  TRY(const ValueList list, read_list(values[0]));
  const AnyValue made = AnyValue::array(scope.scratch);
  add_flat(list, made, scope.scratch);
  return made;
}

enum class MapPart : uint8_t { keys, values, both };
template <MapPart side>
Result<AnyValue> parts_of_map(Values values, Scope& scope) {
  TRY(const Attributes map, read_map(values[0]));
  const AnyValue made = AnyValue::array(scope.scratch);
  for (const otlp::KeyValue& each : map) {
    const AnyValue pair[] = {AnyValue::text(each.key), each.value};
    made.as_array().push_back(scope.scratch, side == MapPart::both ? list_of(pair, scope.scratch)
                                                                   : pair[static_cast<int>(side)]);
  }
  return made;
}

Result<AnyValue> map_of_pairs(Values values, Scope& scope) {
  TRY(const ValueList list, read_list(values[0]));
  const AnyValue made = AnyValue::map(scope.scratch);
  for (const AnyValue& each : list) {
    TRY(const ValueList pair, read_list(each));
    if (pair.size() != 2) return fail(fmt::format("invalid pair of {} elements", pair.size()));
    put(scope.scratch, made.as_map(), keep_text(scope.scratch, pair[0].to_text()).as_text(),
        pair[1]);
  }
  return made;
}

// Missing elements are nil.
Result<AnyValue> element_of(Values values, Scope&) {
  if (values[0].is(AnyKind::map) && values[1].is(AnyKind::text)) {
    const AnyValue* found = values[0].as_map().find(values[1].as_text());
    return found ? *found : AnyValue();
  }
  if (!values[0].is(AnyKind::array) || !values[1].is(AnyKind::integer)) return AnyValue();
  const auto size = static_cast<int64_t>(values[0].as_array().size());
  const int64_t at = values[1].as_integer() + (values[1].as_integer() < 0 ? size : 0);
  return at < 0 || at >= size ? AnyValue() : values[0].as_array()[static_cast<size_t>(at)];
}

constexpr FunctionDescription functions_of_lists[] = {
    {"max", 1, 100, extreme<1>},
    {"min", 1, 100, extreme<-1>},
    {"mean", 1, 100, mean},
    {"median", 1, 100, median},
    {"first", 1, 1, outermost<End::first>},
    {"last", 1, 1, outermost<End::last>},
    {"take", 2, 2, beginning_of_list},
    {"reverse", 1, 1, reversed},
    {"sort", 1, 2, sorted},
    {"concat", 1, 100, concatenated},
    {"uniq", 1, 1, without_repetitions},
    {"flatten", 1, 1, flattened},
    {"keys", 1, 1, parts_of_map<MapPart::keys>},
    {"values", 1, 1, parts_of_map<MapPart::values>},
    {"toPairs", 1, 1, parts_of_map<MapPart::both>},
    {"fromPairs", 1, 1, map_of_pairs},
    {"get", 2, 2, element_of},
};

}  // namespace

std::span<const FunctionDescription> list_functions() { return functions_of_lists; }

Result<AnyValue> sum_of(std::span<const AnyValue> numbers) {
  double sum = 0;
  uint64_t whole = 0;  // Wraps around, as integers of Go do.
  bool is_whole = true;
  for (const AnyValue& each : numbers) {
    TRY(const double number, read_number(each));
    sum += number;
    is_whole = is_whole && each.is(AnyKind::integer);
    if (is_whole) whole += static_cast<uint64_t>(each.as_integer());
  }
  return is_whole ? AnyValue::integer(static_cast<int64_t>(whole)) : AnyValue::real(sum);
}

Result<AnyValue> sorted_by(std::span<const AnyValue> keys, std::span<const AnyValue> values,
                           SortOrder order, Scratch& scratch) {
  for (const AnyValue& key : keys)
    if (!compare(key, keys.front())) return refuse_argument(key, kind_name(keys.front()));
  std::vector<size_t> places(keys.size());
  std::iota(places.begin(), places.end(), size_t{0});
  std::ranges::sort(places, [&](size_t a, size_t b) {
    const int compared = *compare(keys[a], keys[b]);
    if (compared == 0) return a < b;
    return order == SortOrder::rising ? compared < 0 : compared > 0;
  });
  const AnyValue made = AnyValue::array(scratch);
  for (const size_t place : places) made.as_array().push_back(scratch, values[place]);
  return made;
}

Result<SortOrder> read_sort_order(const AnyValue& value) {
  TRY(const std::string_view text, read_text(value));
  if (text == "asc") return SortOrder::rising;
  if (text == "desc") return SortOrder::falling;
  return fail(fmt::format("invalid order {}, expected asc or desc", text));
}

}  // namespace alloy::otelcol::operators
