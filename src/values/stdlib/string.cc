// The string.* functions of the standard library.
#include <algorithm>
#include <cstring>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "text/digest.h"
#include "text/find_text.h"
#include "text/go_strings.h"
#include "values/convert.h"
#include "values/stdlib/contains_secret.h"
#include "values/stdlib/format.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

// A letter and its other case differ by a byte at most, but a stray byte becomes three.
CallResult map_text(std::string_view text, char32_t (*map)(char32_t), EvaluationBudget& budget) {
  budget.take_steps(text.size() / 16);
  const auto other_bytes =
      static_cast<size_t>(std::ranges::count_if(text, [](char c) { return (c & 0x80) != 0; }));
  return ChargedValue::make(budget, value_overhead_bytes + text.size() + 2 * other_bytes, [&] {
    std::string out;
    while (!text.empty()) append_utf8(out, map(next_code_point(text)));
    return Value::string(std::move(out));
  });
}

CallResult to_upper(Texts arguments, EvaluationBudget& budget) {
  return map_text(arguments[0], &alloy::to_upper, budget);
}

CallResult to_lower(Texts arguments, EvaluationBudget& budget) {
  return map_text(arguments[0], &alloy::to_lower, budget);
}

CallResult trim_space(Texts arguments, EvaluationBudget& budget) {
  if (!budget.take_steps(arguments[0].size() / 32)) return std::unexpected(spent(budget));
  return copy_text(budget, trim_code_points(arguments[0], {}, true, true));
}

CallResult trim_set(Texts arguments, EvaluationBudget& budget) {
  if (!budget.take_steps((arguments[0].size() + arguments[1].size()) / 16))
    return std::unexpected(spent(budget));
  if (arguments[1].empty()) return copy_text(budget, arguments[0]);
  return copy_text(budget, trim_code_points(arguments[0], arguments[1], true, true));
}

CallResult trim_prefix(Texts arguments, EvaluationBudget& budget) {
  std::string_view text = arguments[0];
  if (text.starts_with(arguments[1])) text.remove_prefix(arguments[1].size());
  return copy_text(budget, text);
}

CallResult trim_suffix(Texts arguments, EvaluationBudget& budget) {
  std::string_view text = arguments[0];
  if (text.ends_with(arguments[1])) text.remove_suffix(arguments[1].size());
  return copy_text(budget, text);
}

// Calls `take` for each part until it returns false. An empty separator means single characters.
template <class Take>
void for_each_part(std::string_view text, std::string_view separator, Take take) {
  if (separator.empty()) {
    for (std::string_view rest = text; !rest.empty(); text = rest) {
      next_code_point(rest);
      if (!take(text.substr(0, text.size() - rest.size()))) return;
    }
    return;
  }
  for (size_t at; (at = find_text(text, separator)) != std::string_view::npos;) {
    if (!take(text.substr(0, at))) return;
    text.remove_prefix(at + separator.size());
  }
  take(text);
}

CallResult split_function(Texts arguments, EvaluationBudget& budget) {
  ListBuilder parts(budget);
  for_each_part(arguments[0], arguments[1], [&](std::string_view part) {
    return budget.take_steps(1) && parts.add_text(part);
  });
  return parts.finish();
}

// Replacing an empty text puts the replacement around every character.
CallResult replace(Texts arguments, EvaluationBudget& budget) {
  const std::string_view replacement = arguments[2];
  const bool is_around = arguments[1].empty();
  // The size is checked first, as building an oversized result would take three times the memory.
  uint64_t bytes = 0;
  if (replacement.size() > arguments[1].size()) {
    for_each_part(arguments[0], arguments[1], [&](std::string_view part) {
      return budget.require_bytes(std::exchange(bytes, bytes + part.size() + replacement.size()));
    });
  }
  TextBuilder out(budget);
  bool is_first = !is_around;
  for_each_part(arguments[0], arguments[1], [&](std::string_view part) {
    return (std::exchange(is_first, false) || out.append(replacement)) && out.append(part);
  });
  if (is_around) out.append(replacement);
  return out.finish();
}

// A wrong element is reported before a wrong separator.
CallResult join(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.size() != 2) return std::unexpected(wrong_count(2, arguments.size()));
  auto array = to_array(arguments[0]);
  if (!array) return std::unexpected(CallError::in_argument(0, std::move(array).error()));
  auto separator = to_text(arguments[1]);
  TextBuilder out(budget);
  for (size_t i = 0; i < (*array)->size() && budget.take_steps(1); ++i) {
    auto part = to_text((*array)->at(i));
    if (!part) {
      return std::unexpected(CallError::in_argument(0, std::move(part).error().inside(i)));
    }
    if (i > 0 && separator) out.append(*separator);
    out.append(*part);
  }
  if (!separator) return std::unexpected(CallError::in_argument(1, std::move(separator).error()));
  return out.finish();
}

// A text with a secret in it is a secret: it may go wherever secrets may, and be shown nowhere.
CallResult format_function(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.empty()) return std::unexpected(too_few(1, 0));
  auto text = to_text(arguments[0]);
  if (!text) return std::unexpected(CallError::in_argument(0, std::move(text).error()));
  std::string formatted = format(*text, arguments.subspan(1), budget);
  for (const Value& argument : arguments) take_comparison(budget, argument, argument);
  return ChargedValue::make(budget, value_overhead_bytes, [&] {
    const bool is_secret = std::ranges::any_of(arguments.subspan(1), &contains_secret);
    return is_secret ? encapsulate(Secret{std::move(formatted)})
                     : Value::string(std::move(formatted));
  });
}

CallResult has_prefix(const std::string& text, const std::string& prefix, EvaluationBudget&) {
  return ChargedValue::boolean(text.starts_with(prefix));
}

CallResult has_suffix(const std::string& text, const std::string& suffix, EvaluationBudget&) {
  return ChargedValue::boolean(text.ends_with(suffix));
}

// A weak password can be found from its hash, so the hash of a secret is a secret too.
CallResult hash_text(const Value& value, EvaluationBudget& budget) {
  if (const SecretText* secret = value.secret())
    return copy_text(budget, sha256_hex(secret->text()), TextKind::secret);
  const auto text = to_text(value);
  if (!text) return std::unexpected(CallError::in_argument(0, text.error()));
  return copy_text(budget, sha256_hex(*text));
}

}  // namespace

Value text_functions() {
  return make_namespace({{"ends_with", typed_function<has_suffix, to_text, to_text>()},
                         {"sha256", typed_function<hash_text, as_it_is>()},
                         {"starts_with", typed_function<has_prefix, to_text, to_text>()}});
}

Value string_namespace() {
  return make_namespace({
      {"format", function(&format_function)},
      {"join", function(&join)},
      {"replace", text_function(3, &replace)},
      {"split", text_function(2, &split_function)},
      {"to_lower", text_function(1, &to_lower)},
      {"to_upper", text_function(1, &to_upper)},
      {"trim", text_function(2, &trim_set)},
      {"trim_prefix", text_function(2, &trim_prefix)},
      {"trim_suffix", text_function(2, &trim_suffix)},
      {"trim_space", text_function(1, &trim_space)},
  });
}

}  // namespace alloy::stdlib
