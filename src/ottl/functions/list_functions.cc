// Converters of lists and maps.
#include <algorithm>

#include <fmt/format.h>

#include "base/formats/number_order.h"
#include "ottl/function.h"
#include "signals/otlp/attributes_filler.h"
#include "text/find_text.h"

namespace alloy::ottl {
namespace {

// Elements after the first non-nil one are not evaluated.
Result<Value> coalesce(const Call& call, Context& context) {
  if (const auto* elements = call.elements_of(0)) {
    for (const ExpressionPointer& element : *elements) {
      TRY(const Value value, element->evaluate(context));
      if (!value.is_nil()) return value;
    }
    return Value();
  }
  TRY(const std::vector<Value> values, call.values(0, context));
  const auto found = std::ranges::find_if(values, [](const Value& each) { return !each.is_nil(); });
  return found == values.end() ? Value() : *found;
}

std::string warn_of_coalesce(const Call& call) {
  const auto* elements = call.elements_of(0);
  return elements != nullptr && elements->empty() ? "Coalesce requires at least one argument" : "";
}

Result<Value> contains_value(const Call& call, Context& context) {
  TRY(const AnyArray* list, call.list(0, context));
  TRY(const Value wanted, call.value(1, context));
  return Value::boolean(
      std::ranges::any_of(*list, [&](const AnyValue& each) { return compare('=', each, wanted); }));
}

Result<Value> index_of(const Call& call, Context& context) {
  TRY(const Value source, call.value(0, context));
  TRY(const Value wanted, call.value(1, context));
  if (source.is(AnyKind::text)) {
    if (!wanted.is(AnyKind::text)) return fail("a text is looked for in a text");
    const size_t found = find_text(source.any().as_text(), wanted.any().as_text());
    return Value::integer(found == std::string_view::npos ? -1 : static_cast<int64_t>(found));
  }
  if (!source.is(AnyKind::array)) {
    return fail(fmt::format("unsupported type: {}", type_name(source)));
  }
  const AnyArray& list = source.any().as_array();
  for (uint32_t i = 0; i < list.size(); ++i) {
    if (compare('=', list[i], wanted)) return Value::integer(i);
  }
  return Value::integer(-1);
}

Result<Value> keys_of(const Call& call, Context& context) {
  TRY(const Attributes* map, call.map(0, context));
  AnyValue keys = AnyValue::array(context.scratch);
  for (const otlp::KeyValue& pair : *map) {
    keys.as_array().push_back(context.scratch, AnyValue::text(pair.key));
  }
  return Value(keys);
}

Result<Value> values_of(const Call& call, Context& context) {
  TRY(const Attributes* map, call.map(0, context));
  AnyValue values = AnyValue::array(context.scratch);
  for (const otlp::KeyValue& pair : *map) values.as_array().push_back(context.scratch, pair.value);
  return Value(values);
}

Result<Value> length_of(const Call& call, Context& context) {
  TRY(const Value value, call.value(0, context));
  if (value.is(ValueKind::part) && value.part_size() >= 0) return Value::integer(value.part_size());
  const AnyValue& any = value.any();
  if (value.is(AnyKind::text) || value.is(AnyKind::bytes)) {
    return Value::integer(static_cast<int64_t>(any.as_text().size()));
  }
  if (value.is(AnyKind::array)) return Value::integer(any.as_array().size());
  if (value.is(AnyKind::map)) return Value::integer(any.as_map().size());
  return fail(fmt::format("unsupported type: {}", type_name(value)));
}

bool is_compound(const AnyValue& value) {
  return value.is(AnyKind::array) || value.is(AnyKind::map) || value.is(AnyKind::bytes);
}
bool is_number(const AnyValue& value) {
  return value.is(AnyKind::integer) || value.is(AnyKind::real);
}

Result<Value> sorted(const Call& call, Context& context) {
  TRY(const AnyArray* list, call.list(0, context));
  if (list->empty()) return Value(AnyValue::array(context.scratch));
  const AnyValue copy = AnyValue::of(*const_cast<AnyArray*>(list)).deep_copy(context.scratch);
  AnyArray& elements = copy.as_array();
  // An unsortable list from the data is returned as it is. A literal one is an error.
  const auto compounds = static_cast<size_t>(std::ranges::count_if(elements, is_compound));
  if (compounds > 0 && compounds < elements.size() && call.elements_of(0) != nullptr) {
    return fail("lists, maps and bytes can't be sorted among other values");
  }
  if (compounds > 0) return Value(copy);
  const bool is_falling = call.literal_text(1) == "desc";
  const auto sort_by = [&](const auto& is_before) {
    std::ranges::sort(elements, [&](const AnyValue& left, const AnyValue& right) {
      return is_falling ? is_before(right, left) : is_before(left, right);
    });
  };
  const auto is_whole = [](const AnyValue& each) { return each.is(AnyKind::integer); };
  if (std::ranges::all_of(elements, is_whole)) {
    sort_by([](const AnyValue& left, const AnyValue& right) {
      return left.as_integer() < right.as_integer();
    });
  } else if (std::ranges::all_of(elements, is_number)) {
    sort_by([](const AnyValue& left, const AnyValue& right) {
      return RisingNumbers()(Value(left).as_number(), Value(right).as_number());
    });
  } else {
    sort_by([](const AnyValue& left, const AnyValue& right) {
      // A long text may be compared with every other element, so it isn't copied.
      return (left.is(AnyKind::text) ? left.as_text() : std::string_view(left.to_text())) <
             (right.is(AnyKind::text) ? right.as_text() : std::string_view(right.to_text()));
    });
  }
  return Value(copy);
}

Result<std::shared_ptr<const void>> check_order(const Call& call) {
  const std::string_view order = call.literal_text(1, "asc");
  if (order == "asc" || order == "desc") return nullptr;
  return fail(
      fmt::format("invalid arguments: {}. Order should be either \"asc\" or \"desc\"", order));
}

Result<const AnyValue*> follow(const AnyValue& from, const std::vector<std::string_view>& path) {
  const AnyValue* value = &from;
  for (const std::string_view key : path) {
    value = value->is(AnyKind::map) ? value->as_map().find(key) : nullptr;
    if (value == nullptr) return fail(fmt::format("the key {} is missing in an element", key));
  }
  return value;
}

Result<Value> slice_to_map(const Call& call, Context& context) {
  TRY(const AnyArray* list, call.list(0, context));
  if (call.has(1) && call.literal_texts(1).empty())
    return fail("key path must contain at least one element");
  AnyValue map = AnyValue::map(context.scratch);
  otlp::AttributesFiller members(map.as_map(), context.scratch);
  for (uint32_t i = 0; i < list->size(); ++i) {
    const AnyValue& element = (*list)[i];
    std::string_view name;
    if (call.has(1)) {
      TRY(const AnyValue* key, follow(element, call.literal_texts(1)));
      if (!key->is(AnyKind::text)) return fail("a key must be a string");
      name = key->as_text();
    } else {
      name = context.scratch.keep(std::string_view(std::to_string(i)));
    }
    TRY(const AnyValue* value, follow(element, call.literal_texts(2)));
    members.set(name, *value);
  }
  return Value(map);
}

// Tells whether any data point of the metric has the attribute, and the value if one is given.
Result<Value> has_attribute_on_point(const Call& call, Context& context) {
  TRY(const std::string_view key, call.text(0, context));
  std::optional<std::string_view> wanted;
  if (call.name() == "HasAttrOnDatapoint") {
    TRY(wanted, call.text(1, context));
  }
  bool has_any = false;
  otlp::visit_data(context.metric().read(), [&](const auto& data) {
    for (const auto& point : data.read().points) {
      const AnyValue* value = point.read().attributes.find(key);
      has_any |= value && (!wanted || (value->is(AnyKind::text) && value->as_text() == *wanted));
    }
  });
  return Value::boolean(has_any);
}

}  // namespace

std::span<const Function> list_functions() {
  static constexpr Function functions[] = {
      {"HasAttrKeyOnDatapoint", "key:\"text\"", has_attribute_on_point, nullptr,
       only(Level::metric), Dialect::conditions},
      {"HasAttrOnDatapoint", "key:\"text\" expected_val:\"text\"", has_attribute_on_point, nullptr,
       only(Level::metric), Dialect::conditions},
      {.name = "Coalesce",
       .parameters = "values:anys",
       .run = coalesce,
       .find_warning = warn_of_coalesce},
      {"ContainsValue", "target:list item:any", contains_value},
      {"Index", "target:any value:any", index_of},
      {"Keys", "target:map", keys_of},
      {"Values", "target:map", values_of},
      {"Len", "target:any", length_of},
      {"Sort", "target:list order?:\"text\"", sorted, check_order},
      {"SliceToMap", "target:list key_path?:\"texts\" value_path?:\"texts\"", slice_to_map}};
  return functions;
}

}  // namespace alloy::ottl
