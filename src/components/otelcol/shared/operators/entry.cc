#include "components/otelcol/shared/operators/entry.h"

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/attributes_filler.h"
#include "signals/otlp/value_depth.h"

namespace alloy::otelcol::operators {
namespace {

std::unexpected<Error> refuse_field(std::string_view text, std::string_view why) {
  return fail(fmt::format("invalid field {}: {}", quote_abridged(text), why), ErrorKind::invalid);
}

// Splits a field path such as "a.b", "a['b.c']" or `a["b.c"].d` into its keys.
Result<std::vector<std::string>> split_keys(std::string_view text) {
  std::vector<std::string> keys;
  for (std::string_view rest = text; !rest.empty();) {
    if (rest.front() != '[') {
      const size_t end = std::min(rest.find_first_of(".["), rest.size());
      if (end == 0) return refuse_field(text, "a key is empty");
      keys.emplace_back(rest.substr(0, end));
      rest.remove_prefix(end);
    } else {
      const char quote = rest.size() > 1 ? rest[1] : '\0';
      const size_t end = rest.find(quote, 2);
      if ((quote != '"' && quote != '\'') || end == std::string_view::npos ||
          end + 1 >= rest.size() || rest[end + 1] != ']')
        return refuse_field(text, "brackets have a key in quotes");
      keys.emplace_back(rest.substr(2, end - 2));
      rest.remove_prefix(end + 2);
    }
    if (rest.starts_with('.')) {
      rest.remove_prefix(1);
      if (rest.empty()) return refuse_field(text, "a key is empty");
    }
  }
  return keys;
}

void merge(Attributes& into, const AnyValue& map, Scratch& scratch) {
  // A hash table only pays off for many keys.
  constexpr size_t searched_max = 256;
  if (map.as_map().size() <= searched_max) {
    // Reserving once avoids growing the list several times.
    if (map.as_map().size() > into.size()) into.reserve(scratch, into.size() + map.as_map().size());
    for (const otlp::KeyValue& each : map.as_map()) into.set(scratch, each.key, each.value);
    return;
  }
  otlp::AttributesFiller filler(into, scratch);
  for (const otlp::KeyValue& each : map.as_map()) filler.set(each.key, each.value);
}

AnyValue keep_value(const AnyValue& value, Scratch& scratch) {
  switch (value.kind()) {
    case AnyKind::text:
      return AnyValue::text(scratch.keep(value.as_text()));
    case AnyKind::bytes:
      return AnyValue::bytes(scratch.keep(value.as_bytes()));
    case AnyKind::array: {
      const AnyValue made = AnyValue::array(scratch);
      for (const AnyValue& element : value.as_array())
        made.as_array().push_back(scratch, keep_value(element, scratch));
      return made;
    }
    case AnyKind::map: {
      const AnyValue made = AnyValue::map(scratch);
      for (const otlp::KeyValue& each : value.as_map())
        made.as_map().push_back(scratch, {scratch.keep(each.key), keep_value(each.value, scratch)});
      return made;
    }
    default:
      return value;
  }
}

}  // namespace

Entry keep_entry(const Entry& entry, Scratch& scratch) {
  Entry kept = entry;
  kept.body = keep_value(entry.body, scratch);
  const auto keep_all = [&](const Attributes& attributes) {
    Attributes copy;
    for (const otlp::KeyValue& each : attributes)
      copy.push_back(scratch, {scratch.keep(each.key), keep_value(each.value, scratch)});
    return copy;
  };
  kept.attributes = keep_all(entry.attributes);
  kept.resource = keep_all(entry.resource);
  for (std::string_view* text :
       {&kept.severity_text, &kept.trace_id, &kept.span_id, &kept.scope_name})
    if (!text->empty()) *text = scratch.keep(*text);
  return kept;
}

Field Field::parent() const {
  Field around = *this;
  if (!around.keys_.empty()) around.keys_.pop_back();
  return around;
}

Field Field::child(std::string_view key) const {
  Field inside = *this;
  inside.keys_.emplace_back(key);
  return inside;
}

Result<Field> Field::parse(std::string_view text, FieldRoots roots) {
  TRY(auto keys, split_keys(text));
  if (keys.empty()) return refuse_field(text, "it is empty");
  Root root{};
  if (keys.front() == "body") {
    root = Root::body;
  } else if (keys.front() == "attributes") {
    root = Root::attributes;
  } else if (keys.front() == "resource") {
    root = Root::resource;
  } else {
    return refuse_field(text, "it begins with none of body, attributes and resource");
  }
  keys.erase(keys.begin());
  if (keys.empty() && root != Root::body && roots == FieldRoots::only_body)
    return refuse_field(text, "it needs the name of one attribute");
  Field field(root, std::move(keys));
  field.text_ = text;
  return field;
}

Attributes* Field::map_of_last(Entry& entry, Scratch* scratch) const {
  Attributes* map = root_ == Root::attributes ? &entry.attributes
                    : root_ == Root::resource ? &entry.resource
                                              : nullptr;
  if (map == nullptr) {
    if (!entry.body.is(AnyKind::map)) {
      if (scratch == nullptr) return nullptr;
      entry.body = AnyValue::map(*scratch);
    }
    map = &entry.body.as_map();
  }
  for (size_t i = 0; i + 1 < keys_.size(); ++i) {
    const AnyValue* next = map->find(keys_[i]);
    if (next == nullptr || !next->is(AnyKind::map)) {
      if (scratch == nullptr) return nullptr;
      map->set(*scratch, scratch->keep(std::string_view(keys_[i])), AnyValue::map(*scratch));
      next = map->find(keys_[i]);
    }
    map = &next->as_map();
  }
  return map;
}

const AnyValue* Field::get(Entry& entry, Scratch& scratch) const {
  if (keys_.empty()) {
    if (root_ == Root::body) return entry.body.is(AnyKind::none) ? nullptr : &entry.body;
    Attributes& map = root_ == Root::attributes ? entry.attributes : entry.resource;
    return scratch.make(AnyValue::of(map).deep_copy(scratch));
  }
  const Attributes* map = map_of_last(entry, nullptr);
  return map == nullptr ? nullptr : map->find(keys_.back());
}

Result<> Field::check_depth(const AnyValue& value) const {
  return otlp::check_depth(value, keys_.size());
}

Result<> Field::set(Entry& entry, const AnyValue& value, Scratch& scratch) const {
  if (keys_.empty()) {
    if (root_ == Root::body) {
      if (value.is(AnyKind::map) && entry.body.is(AnyKind::map)) {
        merge(entry.body.as_map(), value, scratch);
      } else {
        entry.body = value;
      }
      return {};
    }
    if (!value.is(AnyKind::map)) return fail("cannot set the root to anything but a map");
    merge(root_ == Root::attributes ? entry.attributes : entry.resource, value, scratch);
    return {};
  }
  TRY(check_depth(value));
  Attributes& map = *map_of_last(entry, &scratch);
  const AnyValue* known = map.find(keys_.back());
  if (value.is(AnyKind::map) && known != nullptr && known->is(AnyKind::map)) {
    merge(known->as_map(), value, scratch);
  } else {
    map.set(scratch, scratch.keep(std::string_view(keys_.back())), value);
  }
  return {};
}

bool Field::remove(Entry& entry) const {
  if (keys_.empty()) {
    if (root_ == Root::body) {
      const bool was_there = !entry.body.is(AnyKind::none);
      entry.body = {};
      return was_there;
    }
    (root_ == Root::attributes ? entry.attributes : entry.resource).clear();
    return true;
  }
  Attributes* map = map_of_last(entry, nullptr);
  return map != nullptr && map->remove(keys_.back());
}

}  // namespace alloy::otelcol::operators
