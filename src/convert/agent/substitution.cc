#include "convert/agent/substitution.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fnmatch.h>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "convert/otelcol/reference_index.h"
#include "text/go_strings.h"

namespace alloy::convert::agent {
namespace {

constexpr int depth_max = 100;

bool is_name_character(char c) {
  return ascii::is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

// Names of capture groups are no variables.
std::string value_of(const std::string& name) {
  if (std::ranges::all_of(name, ascii::is_digit)) return "${" + name + "}";
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

std::optional<int64_t> integer(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// Returns a substring. A negative start counts from the end; an invalid one selects the whole text.
std::string part_of(const std::string& text, std::string_view start, std::string_view length) {
  const auto size = static_cast<int64_t>(text.size());
  auto from = integer(start);
  if (!from) return text;
  if (*from < 0) from = std::max<int64_t>(0, size + *from);
  if (*from >= size) return "";
  if (length.empty()) return text.substr(static_cast<size_t>(*from));
  const auto count = integer(length);
  if (!count) return text;
  return text.substr(static_cast<size_t>(*from), static_cast<size_t>(std::max<int64_t>(0, *count)));
}

enum class End : unsigned char { start, back };

// Removes the shortest or longest part at one end that the pattern matches.
std::string without(const std::string& text, const std::string& pattern, End end, bool is_longest) {
  for (size_t step = 1; step <= text.size(); ++step) {
    const size_t size = is_longest ? text.size() + 1 - step : step;
    const size_t at = end == End::start ? 0 : text.size() - size;
    if (::fnmatch(pattern.c_str(), text.substr(at, size).c_str(), 0) != 0) continue;
    return end == End::start ? text.substr(size) : text.substr(0, at);
  }
  return text;
}

std::string replaced(std::string text, std::string_view form, const std::string& old,
                     const std::string& by) {
  if (old.empty()) return text;
  if (form == "/#") return text.starts_with(old) ? by + text.substr(old.size()) : text;
  if (form == "/%")
    return text.ends_with(old) ? text.substr(0, text.size() - old.size()) + by : text;
  for (size_t at = text.find(old); at != std::string::npos; at = text.find(old, at + by.size())) {
    text.replace(at, old.size(), by);
    if (form == "/") break;
  }
  return text;
}

// Tells whether YAML reads no text from the value of a variable, which follows `before`. Without
// quotes, a generated key may begin with the sign of a comment, an anchor or a tag.
bool is_nothing(std::string_view value, std::string_view before) {
  value = trim(value);
  if (value.empty()) return true;
  return before.ends_with(' ') && (std::string_view("#&!").contains(value.front()) ||
                                   value == "~" || ascii::lower(value) == "null");
}

class Substitution {
 public:
  explicit Substitution(std::string_view text) : text_(text) {}

  Result<std::string> all(std::set<size_t>* gaps, ExpandedVariables* expanded) {
    std::string out;
    size_t line = 1;
    for (size_t counted = 0; at_ < text_.size();) {
      for (; counted < out.size(); ++counted) line += out[counted] == '\n' ? 1 : 0;
      if (takes("${")) {
        const size_t begin = at_ - 2;
        TRY(const std::string value, variable());
        if (gaps != nullptr && is_nothing(value, out)) gaps->insert(line);
        if (!value.empty() && expanded != nullptr) note(begin, value, *expanded);
        out += value;
      } else {
        if (rest().starts_with("$$")) ++at_;
        out += text_[at_++];
      }
    }
    return out;
  }

 private:
  std::string_view rest() const { return text_.substr(at_); }

  // Notes the variable that was read from `begin` on, without its default, which may be a secret.
  // A short value can only be found again together with the word that it stands in.
  void note(size_t begin, const std::string& value, ExpandedVariables& expanded) const {
    const auto word_at = [&](size_t at) {
      const std::string_view text = text_.substr(at);
      return std::string(text.begin(), std::ranges::find_if_not(text, is_name_character));
    };
    const std::string reference = "${" + word_at(begin + (text_[begin + 2] == '#' ? 3 : 2)) + "}";
    expanded.emplace(reference, value);
    if (value.size() >= otelcol::distinct_bytes_min) return;
    while (begin > 0 && is_name_character(text_[begin - 1])) --begin;
    const std::string before = word_at(begin);
    expanded.emplace(before + reference + word_at(at_), before + value + word_at(at_));
  }

  bool takes(std::string_view token) {
    if (!rest().starts_with(token)) return false;
    at_ += token.size();
    return true;
  }

  // Consumes and returns the first of `forms` that the remaining text begins with.
  std::string_view form(std::initializer_list<std::string_view> forms) {
    const auto* found =
        std::ranges::find_if(forms, [&](std::string_view one) { return takes(one); });
    return found == forms.end() ? std::string_view() : *found;
  }

  std::string name() {
    const size_t start = at_;
    while (at_ < text_.size() && is_name_character(text_[at_])) ++at_;
    return std::string(text_.substr(start, at_ - start));
  }

  Result<> close() { return takes("}") ? Result<>() : fail("bad substitution"); }

  enum class Escapes : unsigned char { none, known };

  // Reads a parameter up to one of the characters, with the variables in it.
  Result<std::string> parameter(std::string_view ends, Escapes escapes = Escapes::none) {
    std::string out;
    while (at_ < text_.size() && !ends.contains(text_[at_])) {
      if (takes("${")) {
        if (++depth_ > depth_max)
          return fail(fmt::format("variables are nested more than {} levels deep", depth_max));
        TRY(const std::string value, variable());
        --depth_;
        out += value;
      } else {
        if (escapes == Escapes::known && is_escape()) ++at_;
        out += text_[at_++];
      }
    }
    return out;
  }

  bool is_escape() const {
    return rest().starts_with("\\/") || rest().starts_with("\\\\") || rest().starts_with("$$");
  }

  // Reads what follows "${".
  Result<std::string> variable() {
    if (takes("#")) {
      const std::string size = std::to_string(value_of(name()).size());
      TRY(close());
      return size;
    }
    const std::string variable = name();
    if (variable.empty()) return fail("unable to parse variable name");
    std::string value = value_of(variable);
    if (!form({":=", ":-", ":?", ":+", "="}).empty()) {
      TRY(const std::string otherwise, parameter("}"));
      if (value.empty()) value = otherwise;
    } else if (takes(":")) {
      TRY(const std::string start, parameter(":}"));
      const bool has_length = takes(":");
      TRY(const std::string length, has_length ? parameter("}") : Result<std::string>(""));
      value = part_of(value, start, length);
    } else if (const auto letters = form({",,", ",", "^^", "^"}); !letters.empty()) {
      const size_t count = letters.size() == 1 ? std::min<size_t>(1, value.size()) : value.size();
      const std::string changed = value.substr(0, count);
      value =
          (letters.starts_with(',') ? to_lower(changed) : to_upper(changed)) + value.substr(count);
    } else if (const auto which = form({"//", "/#", "/%", "/"}); !which.empty()) {
      TRY(const std::string old, parameter("/", Escapes::known));
      if (!takes("/")) return fail("bad substitution");
      TRY(const std::string by, parameter("}", Escapes::known));
      value = replaced(std::move(value), which, old, by);
    } else if (const auto removal = form({"##", "#", "%%", "%"}); !removal.empty()) {
      TRY(const std::string pattern, parameter("}"));
      value = without(value, pattern, removal.starts_with('#') ? End::start : End::back,
                      removal.size() == 2);
    } else if (!rest().starts_with('}')) {
      return fail("missing closing brace");
    }
    TRY(close());
    return value;
  }

  std::string_view text_;  // The caller of substitute() owns the text.
  size_t at_ = 0;
  int depth_ = 1;
};

}  // namespace

Result<std::string> substitute(std::string_view text, std::set<size_t>* gaps,
                               ExpandedVariables* expanded) {
  return Substitution(text).all(gaps, expanded);
}

}  // namespace alloy::convert::agent
