// regex.*: regular expressions in the syntax of RE2. What is taken from a secret is a secret.
#include <charconv>
#include <memory>

#include <re2/re2.h>

#include "base/text.h"
#include "text/patterns/compile_pattern.h"
#include "values/convert.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

using Pattern = std::shared_ptr<const RE2>;

// The evaluator has made its budget that of the thread. The message quotes no part of the pattern,
// which may come from the environment.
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

// Goes through the matches that don't overlap.
class Matches {
 public:
  Matches(const RE2& pattern, std::string_view text, EvaluationBudget& budget)
      : pattern_(pattern),
        text_(text),
        budget_(budget),
        groups_(static_cast<size_t>(pattern.NumberOfCapturingGroups()) + 1) {
    take_search(budget, pattern, text.size());
  }

  bool next() {
    const re2::StringPiece text(text_.data(), text_.size());
    const int count = static_cast<int>(groups_.size());
    while (from_ <= text_.size() && budget_.take_steps(4 + groups_.size()) &&
           allows_search(budget_, pattern_, text_.size() - from_) &&
           pattern_.Match(text, from_, text_.size(), RE2::UNANCHORED, groups_.data(), count)) {
      const bool touches_last = std::exchange(end_, begin() + group(0).size()) == begin();
      from_ = end_;
      if (!group(0).empty()) return true;
      std::string_view rest = text_.substr(from_);
      if (!rest.empty()) next_code_point(rest);
      from_ = std::max(from_ + 1, text_.size() - rest.size());
      // An empty match directly behind another match doesn't count.
      if (!touches_last) return true;
    }
    return false;
  }
  size_t begin() const { return static_cast<size_t>(groups_[0].data() - text_.data()); }
  size_t end() const { return end_; }
  std::string_view group(size_t number) const {
    return {groups_[number].data(), groups_[number].size()};
  }
  // Takes a number or a name. Returns nothing if the pattern has no such group.
  std::optional<std::string_view> group(const std::string& name) const {
    size_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (number < groups_.size() && name == std::to_string(number)) return group(number);
    const auto named = pattern_.NamedCapturingGroups().find(name);
    if (named == pattern_.NamedCapturingGroups().end()) return std::nullopt;
    return group(static_cast<size_t>(named->second));
  }
  // The first group, or the whole match if there is none.
  std::string_view found() const { return group(groups_.size() > 1 ? 1 : 0); }

 private:
  const RE2& pattern_;
  std::string_view text_;  // The caller owns it.
  EvaluationBudget& budget_;
  std::vector<re2::StringPiece> groups_;
  size_t from_ = 0;
  size_t end_ = SIZE_MAX;
};

CallResult regex_match(const std::string& text, const Pattern& pattern, EvaluationBudget& budget) {
  return ChargedValue::boolean(take_search(budget, *pattern, text.size()) &&
                               RE2::PartialMatch(text, *pattern));
}

CallResult regex_find(const OptionalSecret& text, const Pattern& pattern,
                      EvaluationBudget& budget) {
  Matches matches(*pattern, text.value, budget);
  return copy_text(budget, matches.next() ? matches.found() : "", kind_of(text.is_secret));
}

// The number of matches would tell something about a secret, so it takes none.
CallResult regex_find_all(const std::string& text, const Pattern& pattern,
                          EvaluationBudget& budget) {
  ListBuilder found(budget);
  for (Matches matches(*pattern, text, budget); matches.next();) found.add_text(matches.found());
  return found.finish();
}

// Appends the replacement with the groups in place of $1, ${1} and ${name}. Returns false if it
// names a group that the pattern lacks.
bool append_replacement(TextBuilder& out, std::string_view replacement, const Matches& match,
                        EvaluationBudget& budget) {
  static const RE2 reference(R"(\$(?:\{(\w+)\}|(\d+)|\$))");
  size_t copied = 0;
  if (replacement.contains('$')) {
    for (Matches place(reference, replacement, budget); place.next(); copied = place.end()) {
      const std::string name = std::string(place.group(1)).append(place.group(2));
      const std::optional<std::string_view> group = name.empty() ? "$" : match.group(name);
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
  for (Matches matches(*pattern, text, budget); matches.next(); copied = matches.end()) {
    out.append(text.substr(copied, matches.begin() - copied));
    if (!append_replacement(out, replacement.value, matches, budget))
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
