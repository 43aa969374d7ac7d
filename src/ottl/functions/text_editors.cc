// Editors that replace and cut texts.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/function.h"
#include "ottl/output_limit.h"
#include "signals/otlp/attributes_filler.h"
#include "text/patterns/regular_expression.h"
#include "text/patterns/value_glob.h"

namespace alloy::ottl {
namespace {

Result<std::shared_ptr<const SearchExpression>> compile_glob(const Call& call,
                                                             std::string_view glob) {
  auto expression = SearchExpression::create(expression_of_glob(glob));
  if (!expression) {
    return fail(fmt::format("the pattern supplied to {} {} is not a valid pattern: {}", call.name(),
                            quote(glob), expression.error().message()));
  }
  return std::make_shared<const SearchExpression>(*std::move(expression));
}

Result<std::shared_ptr<const void>> prepare_glob(const Call& call) {
  const auto glob = call.constant_text(1);
  // A glob that is not a literal is compiled for each item.
  if (!glob) return nullptr;
  return compile_glob(call, *glob);
}

std::string warn_of_glob(const Call& call) {
  const std::string_view glob = call.constant_text(1).value_or("");
  for (size_t at = 0; at < glob.size(); ++at) {
    if (glob[at] == '\\') {
      ++at;
    } else if (glob[at] == '[') {
      at = glob.find(']', at + 2);
      if (at != std::string_view::npos) continue;
      return fmt::format("the pattern {} has a [ without a ], which only matches a [", quote(glob));
    }
  }
  return {};
}

// Returns the compiled glob of a call. If it is not a literal, `made` owns it.
Result<const SearchExpression*> glob_of(const Call& call, Context& context,
                                        std::shared_ptr<const SearchExpression>& made) {
  if (call.constant_text(1)) return &call.prepared<SearchExpression>();
  TRY(const std::string_view glob, call.text(1, context));
  TRY(made, compile_glob(call, glob));
  return made.get();
}

// Returns the final replacement text: applies the optional function in argument `index`, and then
// the format in the next argument.
Result<std::string> finished(const Call& call, size_t index, std::string_view text,
                             Context& context) {
  if (!call.has(index)) return std::string(text);
  TRY(const Value applied, call.apply(index, made_text(text, context), context));
  if (!applied.is(AnyKind::text)) return fail("the replacement must be a string");
  std::string result(applied.any().as_text());
  if (!call.has(index + 1)) return result;
  TRY(const std::string_view format, call.text(index + 1, context));
  const size_t place = format.find("%s");
  if (place == std::string_view::npos ||
      std::ranges::count(format.substr(0, format.size() - 1), '%') != 1) {
    return fail(
        "replacementFormat must be format string containing a single %s and no other format "
        "specifiers");
  }
  return fmt::format("{}{}{}", format.substr(0, place), result, format.substr(place + 2));
}

Result<Value> replace_match(const Call& call, Context& context) {
  std::shared_ptr<const SearchExpression> made;
  TRY(const SearchExpression* glob, glob_of(call, context, made));
  TRY(const Value target, call.path(0).evaluate(context));
  TRY(const std::string_view replacement, call.text(2, context));
  TRY(const std::string text, finished(call, 3, replacement, context));
  if (!target.is(AnyKind::text) || !glob->matches(target.any().as_text())) return unchanged();
  TRY(call.path(0).set(context, made_text(text, context)));
  return Value();
}

Result<Value> replace_all_matches(const Call& call, Context& context) {
  std::shared_ptr<const SearchExpression> made;
  TRY(const SearchExpression* glob, glob_of(call, context, made));
  TRY(const std::string_view replacement, call.text(2, context));
  TRY(const Attributes* found, call.map(0, context));
  TRY(const std::string text, finished(call, 3, replacement, context));
  const auto is_match = [&](const otlp::KeyValue& pair) {
    return pair.value.is(AnyKind::text) && glob->matches(pair.value.as_text());
  };
  const auto matches = static_cast<size_t>(std::ranges::count_if(*found, is_match));
  if (matches == 0) return unchanged();
  TRY(OutputLimit(bytes_of(*found) + text.size()).check(matches * text.size()));
  TRY(Attributes * map, call.edit_map(0, context));
  const AnyValue value = made_text(text, context).any();
  for (otlp::KeyValue& pair : *map) {
    if (is_match(pair)) pair.value = value;
  }
  return Value();
}

// A replacement is parsed once if both it and its pattern, which is at `index`, are written out.
using PreparedReplacement = std::optional<Template>;
template <size_t index>
Result<std::shared_ptr<const void>> prepare_replacement(const Call& call) {
  const auto prepared = std::make_shared<PreparedReplacement>();
  const SearchExpression* pattern = call.constant_pattern(index);
  const auto replacement = call.constant_text(index + 1);
  if (pattern != nullptr && replacement) prepared->emplace(*replacement, pattern->expression());
  return prepared;
}

// Returns the text with what matches replaced, or nothing if nothing matches. `function` is the
// place of the optional function.
Result<std::optional<std::string>> replaced(const Call& call, size_t function,
                                            const SearchExpression& pattern, std::string_view text,
                                            std::string_view replacement, Context& context) {
  const OutputLimit limit(text.size() + replacement.size());
  // In the worst case, every byte matches, and each `$` expands to the whole match.
  const bool is_simple =
      !call.has(function) && limit.allows((text.size() + 1) * (replacement.size() + 1));
  if (text.data() == nullptr) text = "";
  const auto& prepared = call.prepared<PreparedReplacement>();
  PreparedReplacement parsed;
  std::optional<std::string> result;
  size_t references = 0;
  size_t copied = 0;
  const auto add_match = [&](std::span<const std::string_view> groups) -> Result<> {
    if (!result) {
      result.emplace().reserve(text.size() + replacement.size());
      if (!prepared) parsed.emplace(replacement, pattern.expression());
      if (!is_simple) references = static_cast<size_t>(std::ranges::count(replacement, '$'));
    }
    if (!is_simple) TRY(limit.check(result->size() + references * groups[0].size()));
    const auto at = static_cast<size_t>(groups[0].data() - text.data());
    *result += text.substr(copied, at - copied);
    copied = at + groups[0].size();
    std::string with;
    (prepared ? *prepared : *parsed).expand(groups, is_simple ? *result : with);
    if (is_simple) return {};
    TRY(const std::string done, finished(call, function, with, context));
    *result += done;
    return {};
  };
  Result<> outcome;
  pattern.for_each_match(text, -1, [&](std::span<const std::string_view> groups) {
    if (outcome) outcome = add_match(groups);
  });
  TRY(std::move(outcome));
  if (result) *result += text.substr(copied);
  return result;
}

Result<Value> replace_pattern(const Call& call, Context& context) {
  TRY(const auto pattern, call.pattern(1, context));
  TRY(const Value target, call.path(0).evaluate(context));
  TRY(const std::string_view replacement, call.text(2, context));
  if (!target.is(AnyKind::text)) return unchanged();
  const std::string_view text = target.any().as_text();
  TRY(const auto result, replaced(call, 3, *pattern, text, replacement, context));
  if (!result) return unchanged();
  TRY(call.path(0).set(context, made_text(*result, context)));
  return Value();
}

// Values that the function doesn't accept stay unchanged.
Result<Value> replace_all_patterns(const Call& call, Context& context) {
  TRY(const auto pattern, call.pattern(2, context));
  TRY(const std::string_view replacement, call.text(3, context));
  TRY(const Attributes* found, call.map(0, context));
  const bool is_about_values = call.literal_text(1) == "value";
  const auto is_match = [&](const otlp::KeyValue& pair) {
    if (!is_about_values) return pattern->matches(pair.key);
    return pair.value.is(AnyKind::text) && pattern->matches(pair.value.as_text());
  };
  if (std::ranges::none_of(*found, is_match)) return unchanged();
  TRY(Attributes * map, call.edit_map(0, context));
  const OutputLimit limit(bytes_of(*map) + replacement.size());
  size_t made_bytes = 0;
  const auto result_of = [&](std::string_view text) -> Result<std::string_view> {
    const auto result = replaced(call, 4, *pattern, text, replacement, context);
    if (!result && result.error().kind() == ErrorKind::full) return std::unexpected(result.error());
    if (!result || !*result) return text;
    const std::string_view made = **result;
    TRY(limit.check(made_bytes += made.size()));
    return context.scratch.keep(made);
  };
  if (is_about_values) {
    for (otlp::KeyValue& pair : *map) {
      if (!pair.value.is(AnyKind::text)) continue;
      TRY(const std::string_view text, result_of(pair.value.as_text()));
      pair.value = AnyValue::text(text);
    }
    return Value();
  }
  Attributes renamed;
  otlp::AttributesFiller filler(renamed, context.scratch);
  for (const otlp::KeyValue& pair : *map) {
    TRY(const std::string_view key, result_of(pair.key));
    filler.set(key, pair.value);
  }
  *map = renamed;
  return Value();
}

Result<std::shared_ptr<const void>> prepare_all_patterns(const Call& call) {
  const std::string_view mode = call.literal_text(1);
  if (mode == "key" || mode == "value") return prepare_replacement<2>(call);
  return fail(fmt::format("invalid mode {}, must be either 'key' or 'value'", mode));
}

Result<Value> truncate_all(const Call& call, Context& context) {
  TRY(const Attributes* found, call.map(0, context));
  const auto size_max = static_cast<size_t>(call.literal_integer(1));
  const auto is_long = [size_max](const otlp::KeyValue& pair) {
    return pair.value.is(AnyKind::text) && pair.value.as_text().size() > size_max;
  };
  if (std::ranges::none_of(*found, is_long)) return unchanged();
  TRY(Attributes * map, call.edit_map(0, context));
  const bool keeps_characters = call.literal_boolean(2, true);
  const std::string_view marker = call.literal_text(3);
  for (otlp::KeyValue& pair : *map) {
    if (!is_long(pair)) continue;
    const std::string_view text = pair.value.as_text();
    size_t size = size_max - marker.size();
    while (keeps_characters && size > 0 &&
           (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) {
      --size;
    }
    const std::string cut = std::string(text.substr(0, size)) + std::string(marker);
    pair.value = AnyValue::text(context.scratch.keep(std::string_view(cut)));
  }
  return Value();
}

Result<std::shared_ptr<const void>> check_truncate(const Call& call) {
  const auto limit = static_cast<size_t>(call.literal_integer(1));
  const size_t marker = call.literal_text(3).size();
  if (marker <= limit) return nullptr;
  return fail(
      fmt::format("invalid truncation marker for truncate_all function, length of marker "
                  "{} cannot be greater than limit {}",
                  marker, limit));
}

}  // namespace

std::span<const Function> text_editors() {
  static constexpr Function functions[] = {
      {"replace_match",
       "target:path pattern:text replacement:text function?:function replacement_format?:text",
       replace_match, prepare_glob, every_level, std::nullopt, warn_of_glob},
      {"replace_all_matches",
       "target:path pattern:text replacement:text function?:function replacement_format?:text",
       replace_all_matches, prepare_glob, every_level, std::nullopt, warn_of_glob},
      {"replace_pattern",
       "target:path regex_pattern:pattern replacement:text function?:function "
       "replacement_format?:text",
       replace_pattern, prepare_replacement<1>},
      {"replace_all_patterns",
       "target:path mode:\"text\" regex_pattern:pattern replacement:text function?:function "
       "replacement_format?:text",
       replace_all_patterns, prepare_all_patterns},
      {"truncate_all", "target:path limit:\"int\" utf8_safe?:\"bool\" truncation_marker?:\"text\"",
       truncate_all, check_truncate}};
  return functions;
}

}  // namespace alloy::ottl
