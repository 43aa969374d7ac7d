// Reading and writing along the keys of a path.
#include <fmt/format.h>

#include "ottl/expression.h"
#include "ottl/key_index.h"
#include "signals/otlp/value_depth.h"

namespace alloy::ottl {
namespace {

// Prevents a number in a statement from filling the memory with nulls.
constexpr int64_t list_created_max = 65'536;

std::unexpected<Error> not_indexable(const AnyValue& container, const Value& key) {
  return fail(fmt::format("a {} can't be indexed with a {}", type_name(container), type_name(key)));
}

AnyValue* find_attribute(Attributes& map, std::string_view key, const Context& context) {
  if (context.keys == nullptr) [[likely]]
    return map.find(key);
  return context.keys->find(map, key, context.scratch);
}

// Returns the element for writing, and creates missing ones.
Result<AnyValue*> make_element(AnyValue& container, const Value& key, Scratch& scratch) {
  if (container.is(AnyKind::none)) {
    if (key.is(AnyKind::text)) {
      container = AnyValue::map(scratch);
    } else if (key.is(AnyKind::integer)) {
      const int64_t index = key.any().as_integer();
      if (index < 0 || index >= list_created_max) return fail("index out of range");
      container = AnyValue::array(scratch);
      for (int64_t i = 0; i <= index; ++i) container.as_array().push_back(scratch, AnyValue());
    }
  }
  if (container.is(AnyKind::map) && key.is(AnyKind::text)) {
    Attributes& map = container.as_map();
    const std::string_view name = key.any().as_text();
    if (AnyValue* known = map.find(name)) return known;
    return &map.push_back(scratch, {name, AnyValue()}).value;
  }
  if (container.is(AnyKind::array) && key.is(AnyKind::integer)) {
    const int64_t index = key.any().as_integer();
    AnyArray& list = container.as_array();
    if (index < 0 || index >= list.size()) {
      return fail(fmt::format("index {} out of bounds", index));
    }
    return &list[static_cast<size_t>(index)];
  }
  return not_indexable(container, key);
}

// Checks whether all elements on the path exist or can be created, so that a failure changes
// nothing.
Result<> check_way(const AnyValue* container, std::span<const Value> keys) {
  for (const Value& key : keys) {
    if (!key.is(AnyKind::text) && !key.is(AnyKind::integer)) {
      return fail(fmt::format("a {} is no key", type_name(key)));
    }
    if (container == nullptr || container->is(AnyKind::none)) {
      container = nullptr;
      if (!key.is(AnyKind::integer)) continue;
      const int64_t index = key.any().as_integer();
      if (index < 0 || index >= list_created_max) return fail("index out of range");
    } else if (container->is(AnyKind::map) && key.is(AnyKind::text)) {
      container = container->as_map().find(key.any().as_text());
    } else if (container->is(AnyKind::array) && key.is(AnyKind::integer)) {
      const int64_t index = key.any().as_integer();
      if (index < 0 || index >= container->as_array().size()) {
        return fail(fmt::format("index {} out of bounds", index));
      }
      container = &container->as_array()[static_cast<size_t>(index)];
    } else {
      return not_indexable(*container, key);
    }
  }
  return {};
}

// The destination is emptied first, so a value that contains the destination is copied without it.
void assign(AnyValue& place, const AnyValue& value, Scratch& scratch) {
  if (value.is(AnyKind::map)) {
    if (place.is(AnyKind::map) && &place.as_map() == &value.as_map()) return;
    place = AnyValue::map(scratch);
    Attributes& into = place.as_map();
    into = value.deep_copy(scratch).as_map();
  } else if (value.is(AnyKind::array)) {
    if (place.is(AnyKind::array) && &place.as_array() == &value.as_array()) return;
    place = AnyValue::array(scratch);
    AnyArray& into = place.as_array();
    into = value.deep_copy(scratch).as_array();
  } else {
    place = value;
  }
}

}  // namespace

Result<Value> element_of(const Value& container, const Value& key, MissingKey missing) {
  const AnyValue& any = container.any();
  if (container.is(AnyKind::map) && key.is(AnyKind::text)) {
    if (const AnyValue* found = any.as_map().find(key.any().as_text())) return Value(*found);
    if (missing == MissingKey::is_nil) return Value();
    return fail("key not found in map");
  }
  if (container.is(AnyKind::array) && key.is(AnyKind::integer)) {
    const int64_t index = key.any().as_integer();
    if (index < 0 || index >= any.as_array().size()) {
      return fail(fmt::format("index {} out of bounds", index));
    }
    return Value(any.as_array()[static_cast<size_t>(index)]);
  }
  return fail(fmt::format("a {} can't be indexed with a {}", type_name(container), type_name(key)));
}

Path::Path(const Field& field, std::vector<ExpressionPointer> keys)
    : field_(field), keys_(std::move(keys)) {
  if (keys_.size() != 1 || !is_plain() || field_.edit_map == nullptr) return;
  const Value* key = keys_[0]->constant();
  if (key != nullptr && key->is(AnyKind::text)) attribute_ = key->any().as_text();
}

Result<Value> Path::evaluate(Context& context) const {
  if (keys_.empty()) return field_.get(context);
  if (!attribute_) return evaluate_keyed(context);
  const Value map = field_.get(context);
  if (!map.is(AnyKind::map)) return evaluate_keyed(context);
  const AnyValue* found = find_attribute(map.any().as_map(), *attribute_, context);
  return Result<Value>(std::in_place, found != nullptr ? *found : AnyValue());
}

Result<Value> Path::evaluate_keyed(Context& context) const {
  size_t next = 0;
  Value value;
  if (field_.get_key != nullptr) {
    TRY(const Value key, keys_[next++]->evaluate(context));
    TRY(const std::string_view name, expect_text(key));
    value = field_.get_key(context, name);
    if (value.is_nil()) return value;
  } else {
    value = field_.get(context);
  }
  for (; next < keys_.size(); ++next) {
    Value made;
    const Value* key = keys_[next]->constant();
    if (key == nullptr) {
      TRY(made, keys_[next]->evaluate(context));
      key = &made;
    }
    if (value.is(AnyKind::map) && key->is(AnyKind::text)) {
      // Elements below a missing key are missing as well, but an existing null can't be indexed.
      const AnyValue* found = value.any().as_map().find(key->any().as_text());
      if (found == nullptr) return Value();
      value = *found;
    } else {
      TRY(value, element_of(value, *key, MissingKey::is_nil));
    }
  }
  return value;
}

Result<Value> Path::edit(Context& context) const {
  if (field_.edit_map != nullptr) {
    field_.edit_map(context);
  } else if (field_.edit_value != nullptr) {
    field_.edit_value(context);
  }
  return evaluate(context);
}

bool Path::has(Context& context, const Value& value) const {
  if (value.is(AnyKind::map) || value.is(AnyKind::array) || !value.is(ValueKind::any)) return false;
  const auto now = evaluate(context);
  return now && now->is(ValueKind::any) && now->any() == value.any();
}

Result<> Path::set(Context& context, const Value& value) const {
  if (keys_.empty()) {
    if (field_.set == nullptr) return fail(fmt::format("{} is read only", field_.name));
    if (value.is(ValueKind::any)) TRY(otlp::check_depth(value.any(), 0));
    if (context.keys != nullptr && value.is(AnyKind::map)) context.keys->forget();
    return field_.set(context, value);
  }
  if (field_.set_key != nullptr) {
    TRY(const Value key, keys_[0]->evaluate(context));
    TRY(const std::string_view name, expect_text(key));
    return field_.set_key(context, name, value);
  }
  if (!value.is(ValueKind::any)) {
    // As in Grafana Alloy, assigning a time or an id makes a new key empty, and fails for an
    // existing key.
    if (const auto present = evaluate(context); present && present->is_nil())
      return set_keyed(context, AnyValue());
    return fail(fmt::format("a {} is no value of telemetry", type_name(value)));
  }
  return set_keyed(context, value.any());
}

Result<> Path::set_keyed(Context& context, const AnyValue& value) const {
  if (attribute_ && !value.is(AnyKind::map) && !value.is(AnyKind::array)) {
    Attributes& map = *field_.edit_map(context);
    if (AnyValue* known = find_attribute(map, *attribute_, context)) {
      *known = value;
    } else {
      map.push_back(context.scratch, {*attribute_, value});
    }
    return {};
  }
  TRY(otlp::check_depth(value, keys_.size()));
  otlp::List<Value> keys;
  keys.reserve(context.scratch, static_cast<uint32_t>(keys_.size()));
  for (const ExpressionPointer& each : keys_) {
    TRY(const Value key, each->evaluate(context));
    keys.push_back(context.scratch, key);
  }
  AnyValue root;
  if (field_.edit_map != nullptr) {
    root = AnyValue::of(*field_.edit_map(context));
  } else if (field_.edit_value != nullptr) {
    root = *field_.edit_value(context);
    if (!root.is(AnyKind::map) && !root.is(AnyKind::array)) return not_indexable(root, keys[0]);
  } else {
    return fail(fmt::format("{} is read only", field_.name));
  }
  TRY(check_way(&root, keys.span()));
  AnyValue* place = &root;
  for (const Value& key : keys) {
    TRY(place, make_element(*place, key, context.scratch));
  }
  assign(*place, value, context.scratch);
  return {};
}

}  // namespace alloy::ottl
