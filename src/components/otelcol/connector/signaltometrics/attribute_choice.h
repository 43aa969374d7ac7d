// Chooses the attributes of an item or a resource that a metric gets.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "components/otelcol/shared/processing/item_matcher.h"
#include "ottl/program.h"
#include "ottl/text/syntax.h"
#include "schema/fields.h"

namespace alloy::otelcol::signaltometrics {

struct AttributeArguments {
  std::string key;
  std::string keys_expression;
  bool is_optional = false;
  Value default_value;

  static constexpr auto schema() {
    using T = AttributeArguments;
    return fields(
        required<&T::key>("key", "Name of the attribute; empty beside `keys_expression`."),
        optional<&T::keys_expression>(
            "keys_expression", "OTTL expression for a list of names, all of which are optional.")
            .ours(),
        optional<&T::is_optional>("optional", "Whether to include items without the attribute."),
        optional<&T::default_value>("default_value", "Value for items without the attribute."));
  }
};

inline Result<ottl::ExpressionPointer> compile_expression(ottl::Level level,
                                                          const std::string& text,
                                                          std::string_view what) {
  const auto compile = [&]() -> Result<ottl::ExpressionPointer> {
    TRY(const ottl::Node node, ottl::parse_value(text));
    return ottl::compile_value(node, {.level = level, .dialect = ottl::Dialect::values});
  };
  auto compiled = compile();
  if (compiled) return compiled;
  return fail(
      fmt::format("failed to parse {} OTTL expression: {}", what, compiled.error().message()));
}

class AttributeChoice {
 public:
  static Result<AttributeChoice> create(const std::vector<AttributeArguments>& attributes,
                                        ottl::Level level, std::string_view what) {
    const auto refuse = [&](const std::string& why) {
      return fail(fmt::format("{} validation failed: {}", what, why));
    };
    AttributeChoice choice;
    std::set<std::string_view> keys;
    for (const AttributeArguments& each : attributes) {
      if (each.key.empty() == each.keys_expression.empty())
        return refuse(
            fmt::format("exactly one of key or keys_expression must be set for {}", what));
      if (!each.key.empty() && !keys.insert(each.key).second)
        return refuse(fmt::format("duplicate key found in {} config: {}", what, each.key));
      if (each.is_optional && !each.default_value.is_null())
        return refuse(
            fmt::format("only one of default_value or optional should be set for {}", what));
      choice.entries_.push_back({each, nullptr});
      if (!each.key.empty()) continue;
      TRY(choice.entries_.back().keys,
          compile_expression(level, each.keys_expression, "keys_expression"));
      choice.has_expressions_ = true;
    }
    return choice;
  }

  // Tells whether each attribute is there that is neither optional nor has a default.
  bool admits(const otlp::Attributes& attributes) const {
    return std::ranges::all_of(entries_, [&](const Entry& entry) {
      const AttributeArguments& each = entry.arguments;
      return entry.keys || each.is_optional || !each.default_value.is_null() ||
             attributes.find(each.key) != nullptr;
    });
  }

  // Replaces the content of `found` with the chosen attributes, reusing its memory.
  Result<> choose(const otlp::Attributes& attributes, ottl::Context& context,
                  otlp::Attributes& found) const {
    found.clear();
    const auto take = [&](std::string_view key, const otlp::AnyValue* value,
                          const Value& otherwise) {
      if (value != nullptr) {
        found.push_back(context.scratch, {key, *value});
      } else if (!otherwise.is_null()) {
        found.push_back(context.scratch, {key, any_value_of(otherwise, context.scratch)});
      }
    };
    if (has_expressions_) {
      TRY(const auto defaults, defaults_by_key(context));
      // The data may name as many keys as it has attributes, so a map avoids a search per key.
      std::map<std::string_view, const otlp::AnyValue*> values;
      for (const otlp::KeyValue& pair : attributes) values.try_emplace(pair.key, &pair.value);
      for (const auto& [key, otherwise] : defaults) take(key, values[key], *otherwise);
    } else {
      for (const auto& [each, keys] : entries_)
        take(each.key, attributes.find(each.key), each.default_value);
    }
    return {};
  }

 private:
  struct Entry {
    AttributeArguments arguments;
    ottl::ExpressionPointer keys;  // Computes the keys; null if the arguments name one.
  };

  // If several entries name an attribute key, the last one decides its default value.
  Result<std::map<std::string_view, const Value*>> defaults_by_key(ottl::Context& context) const {
    constexpr std::string_view no_list = "keys_expression must return a list of strings";
    std::map<std::string_view, const Value*> defaults;
    for (const auto& [arguments, keys] : entries_) {
      if (!keys) {
        defaults[arguments.key] = &arguments.default_value;
        continue;
      }
      TRY(const ottl::Value list, keys->evaluate(context));
      if (list.is_nil()) continue;
      if (!list.is(otlp::AnyKind::array)) return fail(std::string(no_list));
      for (const otlp::AnyValue& key : list.any().as_array()) {
        if (!key.is(otlp::AnyKind::text)) return fail(std::string(no_list));
        defaults[context.scratch.keep(key.as_text())] = &arguments.default_value;
      }
    }
    return defaults;
  }

  std::vector<Entry> entries_;
  bool has_expressions_ = false;
};

}  // namespace alloy::otelcol::signaltometrics
