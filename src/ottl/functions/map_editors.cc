// Editors of values, lists and maps.
#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "ottl/function.h"
#include "signals/otlp/attributes_filler.h"
#include "signals/otlp/value_depth.h"
#include "text/evaluation_budget.h"

namespace alloy::ottl {
namespace {

Result<Value> set(const Call& call, Context& context) {
  TRY(const Value value, call.value(1, context));
  if (value.is_nil()) return unchanged();
  const Path& target = call.path(0);
  const bool is_there = target.has(context, value);
  if (is_there && target.is_plain()) return unchanged();
  TRY(target.set(context, value));
  return is_there ? unchanged() : Value();
}

Result<Value> append(const Call& call, Context& context) {
  std::vector<Value> added;
  if (call.has(1)) {
    TRY(const Value value, call.value(1, context));
    added.push_back(value);
  }
  if (call.has(2)) {
    TRY(const std::vector<Value> values, call.values(2, context));
    added.insert(added.end(), values.begin(), values.end());
  }
  if (!call.has(1) && !call.has(2)) return fail("at least one of value and values is needed");
  TRY(const Value target, call.path(0).edit(context));
  if (target.is(AnyKind::map)) return fail("a map is no list");
  AnyValue list = target.is(AnyKind::array) ? target.any() : AnyValue::array(context.scratch);
  if (!target.is(AnyKind::array) && !target.is_nil()) {
    if (!target.is(ValueKind::any)) return fail("what is there can't be in a list");
    list.as_array().push_back(context.scratch, target.any());
  }
  for (const Value& each : added) {
    if (!each.is(ValueKind::any)) {
      return fail(fmt::format("a {} can't be in a list", type_name(each)));
    }
    TRY(otlp::check_depth(each.any(), call.path(0).keys_count() + 1));
    list.as_array().push_back(context.scratch, each.any().deep_copy(context.scratch));
  }
  if (!target.is(AnyKind::array)) TRY(call.path(0).set(context, list));
  return Value();
}

std::string warn_of_append(const Call& call) {
  if (call.has(1) || call.has(2)) return {};
  return "at least one of the optional arguments ('value' or 'values') must be provided";
}

Result<Value> delete_index(const Call& call, Context& context) {
  TRY(const int64_t start, call.integer(1, context));
  int64_t end = start < INT64_MAX ? start + 1 : start;
  if (call.has(2)) {
    TRY(end, call.integer(2, context));
  }
  TRY(const Value target, call.path(0).edit(context));
  if (!target.is(AnyKind::array)) return fail("the target is no list");
  AnyArray& list = target.any().as_array();
  const int64_t size = list.size();
  if (start == 0 && end == 0) return unchanged();
  if (start < 0 || start >= size || end < start || end > size) {
    return fail(fmt::format("indices {} to {} are not in a list of {}", start, end, size));
  }
  std::copy(list.begin() + end, list.end(), list.begin() + start);
  list.resize_down(static_cast<uint32_t>(size - (end - start)));
  return Value();
}

// Removes the pairs for which `goes(pair)`. A map without any is not touched.
template <class Predicate>
Result<Value> remove_pairs(const Call& call, Context& context, const Predicate& goes) {
  TRY(const Attributes* found, call.map(0, context));
  if (std::ranges::none_of(*found, goes)) return unchanged();
  TRY(Attributes * map, call.edit_map(0, context));
  map->erase_if(goes);
  return Value();
}

Result<Value> delete_key(const Call& call, Context& context) {
  TRY(const std::string_view key, call.text(1, context));
  return remove_pairs(call, context, [&](const otlp::KeyValue& pair) { return pair.key == key; });
}

Result<Value> delete_matching_keys(const Call& call, Context& context) {
  TRY(const auto pattern, call.pattern(1, context));
  return remove_pairs(call, context,
                      [&](const otlp::KeyValue& pair) { return pattern->matches(pair.key); });
}

Result<Value> keep_keys(const Call& call, Context& context) {
  TRY(std::vector<std::string_view> keys, call.texts(1, context));
  // A list from the record may be as long as the map. Sorting a short one costs more than it saves.
  const bool is_long = keys.size() > 64;
  if (is_long) std::ranges::sort(keys);
  return remove_pairs(call, context, [&](const otlp::KeyValue& pair) {
    return is_long ? !std::ranges::binary_search(keys, pair.key)
                   : std::ranges::find(keys, pair.key) == keys.end();
  });
}

Result<Value> keep_matching_keys(const Call& call, Context& context) {
  TRY(const auto pattern, call.pattern(1, context));
  // A search that the budget refuses doesn't prove a mismatch, so its key is kept.
  const EvaluationBudget* const budget = ThreadBudget::current();
  return remove_pairs(call, context, [&](const otlp::KeyValue& pair) {
    return !pattern->matches(pair.key) && (budget == nullptr || !budget->is_spent());
  });
}

// Puts the leaves of maps and lists into one map, with the way to them as keys.
class Flattener {
 public:
  Flattener(Context& context, int64_t depth_max, bool resolves_conflicts)
      : context_(context), depth_max_(depth_max), resolves_conflicts_(resolves_conflicts) {}

  Result<> add_map(const Attributes& map, const std::string& prefix, int64_t depth) {
    for (const otlp::KeyValue& pair : map)
      TRY(add(pair.value, prefix + std::string(pair.key), depth));
    return {};
  }
  const Attributes& result() const { return result_; }

 private:
  Result<> add(const AnyValue& value, const std::string& key, int64_t depth) {
    if (value.is(AnyKind::map) || value.is(AnyKind::array)) TRY(charge(key));
    if (value.is(AnyKind::map) && depth < depth_max_) {
      return add_map(value.as_map(), key + ".", depth + 1);
    }
    if (value.is(AnyKind::array) && depth < depth_max_) {
      for (uint32_t i = 0; i < value.as_array().size(); ++i) {
        const AnyValue& element = value.as_array()[i];
        const bool is_leaf = !element.is(AnyKind::map) && !element.is(AnyKind::array);
        // With conflict resolution, a list's leaves all use the list's key; otherwise each gets an
        // index.
        if (resolves_conflicts_ && (is_leaf || depth + 1 >= depth_max_)) {
          TRY(put(key, element));
        } else {
          TRY(add(element, key + "." + std::to_string(i), depth + 1));
        }
      }
      return {};
    }
    return put(key, value);
  }

  Result<> put(const std::string& key, const AnyValue& value) {
    std::string name = key;
    if (resolves_conflicts_ && members_.find(name) != nullptr) {
      int& next = next_numbers_[key];
      do name = key + "." + std::to_string(next++);
      while (members_.find(name) != nullptr);
    }
    TRY(charge(name));
    members_.set(context_.scratch.keep(std::string_view(name)), value);
    return {};
  }

  // Limits the total size of flattened keys, since a long key is copied for each nested value.
  Result<> charge(std::string_view key) {
    key_bytes_ += key.size();
    if (key_bytes_ <= key_bytes_max) return {};
    return fail(fmt::format("the keys would take more than {} bytes", key_bytes_max));
  }

  static constexpr size_t key_bytes_max = 64 << 20;

  Context& context_;
  int64_t depth_max_;
  bool resolves_conflicts_;
  Attributes result_;
  otlp::AttributesFiller members_{result_, context_.scratch};
  std::unordered_map<std::string, int> next_numbers_;  // Counts attributes with the same key.
  size_t key_bytes_ = 0;
};

Result<Value> flatten(const Call& call, Context& context) {
  TRY(Attributes * map, call.edit_map(0, context));
  std::string prefix(call.literal_text(1));
  if (!prefix.empty()) prefix += '.';
  Flattener flattener(context, call.literal_integer(2, INT64_MAX), call.literal_boolean(3));
  TRY(flattener.add_map(*map, prefix, 0));
  *map = flattener.result();
  return Value();
}

Result<std::shared_ptr<const void>> check_flatten(const Call& call) {
  const int64_t depth = call.literal_integer(2, 1);
  if (depth > 0) return nullptr;
  return fail(
      fmt::format("invalid depth '{}' for flatten function, must be greater than 0", depth));
}

Result<Value> limit(const Call& call, Context& context) {
  TRY(const Attributes* found, call.map(0, context));
  const auto size_max = static_cast<size_t>(call.literal_integer(1));
  if (found->size() <= size_max) return unchanged();
  TRY(Attributes * map, call.edit_map(0, context));
  const std::vector<std::string_view> priority = call.literal_texts(2);
  const auto has_priority = [&](const otlp::KeyValue& pair) {
    return std::ranges::find(priority, pair.key) != priority.end();
  };
  size_t free =
      size_max - std::min(size_max, static_cast<size_t>(std::ranges::count_if(*map, has_priority)));
  map->erase_if([&](const otlp::KeyValue& pair) {
    if (has_priority(pair)) return false;
    if (free == 0) return true;
    --free;
    return false;
  });
  return Value();
}

Result<std::shared_ptr<const void>> check_limit(const Call& call) {
  const int64_t limit = call.literal_integer(1);
  const size_t priority = call.literal_texts(2).size();
  if (static_cast<size_t>(limit) >= priority) return nullptr;
  return fail(
      fmt::format("invalid limit for limit function, {} cannot be less than number of "
                  "priority attributes {}",
                  limit, priority));
}

Result<Value> merge_maps(const Call& call, Context& context) {
  TRY(const Attributes* source, call.map(1, context));
  TRY(Attributes * target, call.edit_map(0, context));
  if (source == target) return unchanged();
  const std::string_view strategy = call.literal_text(2);
  otlp::AttributesFiller into(*target, context.scratch);
  bool is_changed = false;
  for (const otlp::KeyValue& pair : *source) {
    const bool is_known = into.find(pair.key) != nullptr;
    if (is_known ? strategy == "insert" : strategy == "update") continue;
    TRY(otlp::check_depth(pair.value, call.path(0).keys_count() + 1));
    into.set(pair.key, pair.value.deep_copy(context.scratch));
    is_changed = true;
  }
  return is_changed ? Value() : unchanged();
}

Result<std::shared_ptr<const void>> check_merge_maps(const Call& call) {
  const std::string_view strategy = call.literal_text(2);
  if (strategy == "insert" || strategy == "update" || strategy == "upsert") return nullptr;
  return fail(fmt::format("invalid value for strategy, {}, must be 'insert', 'update' or 'upsert'",
                          strategy));
}

Result<Value> stringify_all(const Call& call, Context& context) {
  TRY(const Attributes* found, call.map(0, context));
  const auto is_text = [](const otlp::KeyValue& pair) { return pair.value.is(AnyKind::text); };
  if (std::ranges::all_of(*found, is_text)) return unchanged();
  TRY(Attributes * map, call.edit_map(0, context));
  for (otlp::KeyValue& pair : *map) {
    if (is_text(pair)) continue;
    pair.value = AnyValue::text(context.scratch.keep(std::string_view(pair.value.to_text())));
  }
  return Value();
}

}  // namespace

std::span<const Function> map_editors() {
  static constexpr Function functions[] = {
      {"set", "target:path value:any", set},
      {.name = "append",
       .parameters = "target:path value?:any values?:anys",
       .run = append,
       .find_warning = warn_of_append},
      {"delete_index", "target:path start_index:int end_index?:int", delete_index},
      {"delete_key", "target:path key:text", delete_key},
      {"delete_matching_keys", "target:path pattern:pattern", delete_matching_keys},
      {"keep_keys", "target:path keys:texts", keep_keys},
      {"keep_matching_keys", "target:path pattern:pattern", keep_matching_keys},
      {"flatten", "target:path prefix?:\"text\" depth?:\"int\" resolve_conflicts?:\"bool\"",
       flatten, check_flatten},
      {"limit", "target:path limit:\"int\" priority_keys:\"texts\"", limit, check_limit},
      {"merge_maps", "target:path source:map strategy:\"text\"", merge_maps, check_merge_maps},
      {"stringify_all", "target:path", stringify_all}};
  return functions;
}

}  // namespace alloy::ottl
