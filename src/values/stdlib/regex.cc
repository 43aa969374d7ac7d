// regex.*: regular expressions in the syntax of RE2. What is taken from a secret is a secret.
#include <charconv>
#include <memory>

#include <re2/re2.h>

#include "base/text.h"
#include "text/patterns/compile_pattern.h"
#include "values/convert.h"
#include "values/stdlib/library.h"
#include "values/stdlib/matches.h"

namespace alloy::stdlib {
namespace {

// Compiling is charged to the thread's budget, which the evaluator has set. Errors don't quote the
// pattern, which may come from the environment.
Converted<Pattern> to_pattern(const Value& value) {
  const auto text = to_text(value);
  if (!text) return std::unexpected(text.error());
  Pattern pattern = find_or_compile_pattern(*text, *ThreadBudget::current());
  if (pattern != nullptr && pattern->ok()) return pattern;
  const std::string reason = pattern != nullptr ? pattern->error() : "";
  return std::unexpected(ValueError::failed(
      value, "is no regular expression: " + reason.substr(0, reason.find(": "))));
}

TextKind kind_of(bool is_secret) { return is_secret ? TextKind::secret : TextKind::plain; }

// Takes a number or a name. Returns nothing if the pattern has no such group.
std::optional<std::string_view> named_group(const RE2& pattern, const Matches& match,
                                            const std::string& name) {
  size_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  if (std::cmp_less_equal(number, pattern.NumberOfCapturingGroups()) &&
      name == std::to_string(number))
    return match.group(number);
  const auto named = pattern.NamedCapturingGroups().find(name);
  if (named == pattern.NamedCapturingGroups().end()) return std::nullopt;
  return match.group(static_cast<size_t>(named->second));
}

// Returns the first group, or the whole match if there is none.
std::string_view found_by(const RE2& pattern, const Matches& match) {
  return match.group(pattern.NumberOfCapturingGroups() > 0 ? 1 : 0);
}

CallResult regex_match(const std::string& text, const Pattern& pattern, EvaluationBudget& budget) {
  return ChargedValue::boolean(Matches(pattern, text, Matches::Wanted::existence, budget).next());
}

CallResult regex_find(const OptionalSecret& text, const Pattern& pattern,
                      EvaluationBudget& budget) {
  Matches matches(pattern, text.value, Matches::Wanted::first, budget);
  return copy_text(budget, matches.next() ? found_by(*pattern, matches) : "",
                   kind_of(text.is_secret));
}

// This function takes no secrets, since the number of matches would reveal something.
CallResult regex_find_all(const std::string& text, const Pattern& pattern,
                          EvaluationBudget& budget) {
  ListBuilder found(budget);
  for (Matches matches(pattern, text, Matches::Wanted::all, budget); matches.next();)
    found.add_text(found_by(*pattern, matches));
  return found.finish();
}

// Appends the replacement with the groups in place of $1, ${1} and ${name}. Returns false if it
// names a group that the pattern lacks.
bool append_replacement(TextBuilder& out, std::string_view replacement, const RE2& pattern,
                        const Matches& match, EvaluationBudget& budget) {
  static const Pattern reference = std::make_shared<const RE2>(R"(\$(?:\{(\w+)\}|(\d+)|\$))");
  size_t copied = 0;
  if (replacement.contains('$')) {
    for (Matches place(reference, replacement, Matches::Wanted::all, budget); place.next();
         copied = place.end()) {
      const std::string name = std::string(place.group(1)).append(place.group(2));
      const std::optional<std::string_view> group =
          name.empty() ? "$" : named_group(pattern, match, name);
      if (!group) return false;
      out.append(replacement.substr(copied, place.begin() - copied));
      out.append(*group);
    }
  }
  out.append(replacement.substr(copied));
  return true;
}

CallResult regex_replace(const OptionalSecret& given, const Pattern& pattern,
                         const OptionalSecret& replacement, EvaluationBudget& budget) {
  const std::string_view text = given.value;
  TextBuilder out(budget);
  size_t copied = 0;
  for (Matches matches(pattern, text, Matches::Wanted::all, budget); matches.next();
       copied = matches.end()) {
    out.append(text.substr(copied, matches.begin() - copied));
    if (!append_replacement(out, replacement.value, *pattern, matches, budget))
      return std::unexpected(
          CallError::failed("got a replacement with a group that the pattern lacks"));
  }
  out.append(text.substr(copied));
  return out.finish(kind_of(given.is_secret || replacement.is_secret));
}

}  // namespace

Value regex_namespace() {
  return make_namespace(
      {{"find", typed_function<regex_find, to_optional_secret, to_pattern>()},
       {"find_all", typed_function<regex_find_all, to_text, to_pattern>()},
       {"match", typed_function<regex_match, to_text, to_pattern>()},
       {"replace",
        typed_function<regex_replace, to_optional_secret, to_pattern, to_optional_secret>()}});
}

}  // namespace alloy::stdlib
