// regex.*: regular expressions in the syntax of RE2. What is taken from a secret is a secret.
#include <memory>

#include <re2/re2.h>

#include "base/text.h"
#include "values/convert.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

constexpr size_t replaced_bytes_max = size_t{64} << 20;

using Pattern = std::unique_ptr<RE2>;

Converted<Pattern> to_pattern(const Value& value) {
  const auto text = to_text(value);
  if (!text) return std::unexpected(text.error());
  auto pattern = std::make_unique<RE2>(*text, RE2::Quiet);
  if (pattern->ok()) return pattern;
  return std::unexpected(
      ValueError::failed(value, "is no regular expression: " + pattern->error()));
}

Value text_or_secret(std::string text, bool is_secret) {
  return is_secret ? encapsulate(Secret{std::move(text)}) : Value::string(std::move(text));
}

// Goes through the matches that don't overlap.
class Matches {
 public:
  Matches(const RE2& pattern, std::string_view text)
      : pattern_(pattern),
        text_(text),
        groups_(static_cast<size_t>(pattern.NumberOfCapturingGroups()) + 1) {}

  bool next() {
    const re2::StringPiece text(text_.data(), text_.size());
    const int count = static_cast<int>(groups_.size());
    while (from_ <= text_.size() &&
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
    for (size_t i = 0; i < groups_.size(); ++i)
      if (name == std::to_string(i)) return group(i);
    const auto named = pattern_.NamedCapturingGroups().find(name);
    if (named == pattern_.NamedCapturingGroups().end()) return std::nullopt;
    return group(static_cast<size_t>(named->second));
  }
  // The first group, or the whole match if there is none.
  std::string_view found() const { return group(groups_.size() > 1 ? 1 : 0); }

 private:
  const RE2& pattern_;
  std::string_view text_;  // The caller owns it.
  std::vector<re2::StringPiece> groups_;
  size_t from_ = 0;
  size_t end_ = SIZE_MAX;
};

CallResult regex_match(const std::string& text, const Pattern& pattern) {
  return Value::boolean(RE2::PartialMatch(text, *pattern));
}

CallResult regex_find(const OptionalSecret& text, const Pattern& pattern) {
  Matches matches(*pattern, text.value);
  return text_or_secret(std::string(matches.next() ? matches.found() : ""), text.is_secret);
}

// The number of matches would tell something about a secret, so it takes none.
CallResult regex_find_all(const std::string& text, const Pattern& pattern) {
  std::vector<Value> found;
  for (Matches matches(*pattern, text); matches.next();)
    found.push_back(Value::string(matches.found()));
  return Value::array(std::move(found));
}

// Appends the replacement with the groups in place of $1, ${1} and ${name}. Returns false if it
// names a group that the pattern lacks.
bool append_replacement(std::string& out, std::string_view replacement, const Matches& match) {
  static const RE2 reference(R"(\$(?:\{(\w+)\}|(\d+)|\$))");
  size_t copied = 0;
  for (Matches place(reference, replacement); place.next() && out.size() <= replaced_bytes_max;) {
    const std::string name = std::string(place.group(1)).append(place.group(2));
    const std::optional<std::string_view> group = name.empty() ? "$" : match.group(name);
    if (!group) return false;
    out.append(replacement, copied, place.begin() - copied).append(*group);
    copied = place.end();
  }
  out.append(replacement, copied);
  return true;
}

CallResult regex_replace(const OptionalSecret& text, const Pattern& pattern,
                         const OptionalSecret& replacement) {
  std::string out;
  size_t copied = 0;
  for (Matches matches(*pattern, text.value); matches.next(); copied = matches.end()) {
    out.append(text.value, copied, matches.begin() - copied);
    if (!append_replacement(out, replacement.value, matches))
      return std::unexpected(
          CallError::failed("got a replacement with a group that the pattern lacks"));
    if (out.size() > replaced_bytes_max)
      return std::unexpected(CallError::failed("makes a text of more than 64 MiB"));
  }
  out.append(text.value, copied);
  return text_or_secret(std::move(out), text.is_secret || replacement.is_secret);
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
