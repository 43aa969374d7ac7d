#include "ottl/text/user_agent.h"

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include <re2/re2.h>
#include <re2/set.h>

#include "base/formats/cut_at_character.h"
#include "base/mutex.h"
#include "base/text.h"

namespace alloy::ottl {
namespace {

// The build generates this text from the rules file: a list of regular expressions, each with
// replacements for the name and the parts of the version.
constexpr std::string_view rules_text =
#include "user_agent_rules.inc"
    ;

struct Rule {
  std::string expression;
  // Replacements for the name and up to four version parts. An empty one means the capture group.
  std::array<std::string, 5> replacements;
};

// Removes the quotes from a YAML scalar such as 'it''s' or "it".
std::string unquoted(std::string_view text) {
  text = trim(text);
  if (text.size() < 2 || (text[0] != '\'' && text[0] != '"')) return std::string(text);
  const char mark = text[0];
  text = text.substr(1, text.rfind(mark) - 1);
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    result += text[i];
    if (mark == '\'' && text.substr(i).starts_with("''")) ++i;
  }
  return result;
}

// Reads the rules below one key of the file, which uses only the simplest YAML.
std::vector<Rule> read_rules(std::string_view section) {
  std::vector<Rule> rules;
  bool is_inside = false;
  for (std::string_view line : split(rules_text, '\n')) {
    if (!line.empty() && line[0] != ' ' && line[0] != '#') is_inside = line.starts_with(section);
    line = trim(line);
    const size_t colon = line.find(':');
    if (!is_inside || line.starts_with('#') || colon == std::string_view::npos) continue;
    std::string_view key = line.substr(0, colon);
    std::string value = unquoted(line.substr(colon + 1));
    if (key.starts_with("- ")) {
      rules.emplace_back();
      key = trim(key.substr(2));
    }
    if (rules.empty()) continue;
    constexpr std::string_view keys[][2] = {{"family_replacement", "os_replacement"},
                                            {"v1_replacement", "os_v1_replacement"},
                                            {"v2_replacement", "os_v2_replacement"},
                                            {"v3_replacement", "os_v3_replacement"},
                                            {"v4_replacement", "os_v4_replacement"}};
    if (key == "regex") rules.back().expression = value;
    for (size_t i = 0; i < std::size(keys); ++i) {
      if (key == keys[i][0] || key == keys[i][1]) rules.back().replacements[i] = value;
    }
  }
  return rules;
}

class Rules {
 public:
  explicit Rules(std::string_view section)
      : rules_(read_rules(section)), expressions_(rules_.size()), set_(options(), RE2::UNANCHORED) {
    for (size_t i = 0; i < rules_.size(); ++i) {
      // An expression that can't be compiled never matches.
      const int index = set_.Add(rules_[i].expression, nullptr);
      if (index >= 0) places_.push_back(i);
    }
    set_.Compile();
  }

  // The name and the parts of the version by the first rule that matches.
  std::array<std::string, 5> find(std::string_view text) {
    std::array<std::string, 5> found;
    std::vector<int> matches;
    if (!set_.Match(re2::StringPiece(text.data(), text.size()), &matches) || matches.empty()) {
      return found;
    }
    const size_t place = places_[static_cast<size_t>(*std::ranges::min_element(matches))];
    const RE2& expression = compiled(place);
    std::array<re2::StringPiece, 6> groups;
    const int count = std::min<int>(expression.NumberOfCapturingGroups() + 1, groups.size());
    expression.Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, groups.data(),
                     count);
    for (size_t i = 0; i < found.size(); ++i) {
      const std::string& replacement = rules_[place].replacements[i];
      found[i] = replacement.empty() ? std::string(groups[i + 1]) : filled(replacement, groups);
    }
    return found;
  }

 private:
  static RE2::Options options() {
    RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(int64_t{64} << 20);
    return options;
  }

  const RE2& compiled(size_t place) {
    const MutexLock lock(mutex_);
    if (!expressions_[place]) {
      expressions_[place] = std::make_unique<RE2>(rules_[place].expression, options());
    }
    return *expressions_[place];
  }

  // Returns the text with $1 to $5 replaced by the capture groups.
  static std::string filled(std::string_view text, const std::array<re2::StringPiece, 6>& groups) {
    std::string result;
    for (size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '$' && i + 1 < text.size() && text[i + 1] >= '1' && text[i + 1] <= '5') {
        result += std::string(groups[static_cast<size_t>(text[++i] - '0')]);
      } else {
        result += text[i];
      }
    }
    return std::string(trim(result));
  }

  std::vector<Rule> rules_;
  std::vector<std::unique_ptr<RE2>> expressions_ GUARDED_BY(mutex_);
  std::vector<size_t> places_;  // Maps an index in `set_` to the index of its rule.
  RE2::Set set_;
  Mutex mutex_;
};

std::string joined(const std::array<std::string, 5>& parts, size_t count) {
  std::string version;
  for (size_t i = 1; i <= count && !parts[i].empty(); ++i) {
    if (i > 1) version += '.';
    version += parts[i];
  }
  return version;
}

}  // namespace

UserAgent parse_user_agent(std::string_view text) {
  static Rules programs("user_agent_parsers");
  static Rules systems("os_parsers");
  // The text is cut, since hundreds of patterns search it and no real User-Agent is longer.
  constexpr size_t agent_bytes_max = 4096;
  text = cut_at_character(text, agent_bytes_max);
  UserAgent agent;
  if (const auto found = programs.find(text); !found[0].empty()) {
    agent.name = found[0];
    agent.version = joined(found, 3);
  }
  if (const auto found = systems.find(text); !found[0].empty()) {
    agent.system = found[0];
    agent.system_version = joined(found, 4);
  }
  return agent;
}

}  // namespace alloy::ottl
