// Rules are only tried on lines with one of their keywords.
#include "components/loki/secretfilter/detector.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <map>

#include "base/text.h"
#include "text/go_strings.h"

namespace alloy::loki::secretfilter {

namespace {

constexpr std::string_view allow_mark = "gitleaks:allow";

// Returns the line of a match in a multi-line text, from the line break before it. For the last
// line, it returns the text from its start, as Gitleaks does.
std::string_view line_of(std::string_view text, std::string_view match, size_t first) {
  const auto start = static_cast<size_t>(match.data() - text.data());
  const size_t end = start + match.size();
  size_t last = text.find('\n', std::max(end, start + 1));
  const bool is_last = text.find('\n', start + 1) == std::string_view::npos;
  if (last == std::string_view::npos) {
    last = text.contains('\n') ? std::min(text.find('\r', end), text.size()) : text.size();
  }
  const size_t from = is_last ? 0 : first;
  return text.substr(from, last - from);
}

// Moves forward through a text, and counts its lines.
struct Place {
  size_t passed = 0;
  size_t last_break = 0;
  int64_t number = 0;

  void pass(std::string_view beginning) {
    for (; passed < beginning.size(); ++passed) {
      if (beginning[passed] != '\n') continue;
      last_break = passed;
      ++number;
    }
  }
};

}  // namespace

// Characters are counted, but their frequencies are relative to the length in bytes.
double entropy_of(std::string_view text) {
  std::map<char32_t, size_t> counts;
  const auto size = static_cast<double>(text.size());
  for (std::string_view rest = text; !rest.empty();) ++counts[next_code_point(rest)];
  double entropy = 0;
  for (const auto& [character, count] : counts) {
    const double share = static_cast<double>(count) / size;
    entropy -= share * std::log2(share);
  }
  return entropy;
}

std::string masked(std::string_view secret, unsigned percent) {
  if (percent >= 100) return "REDACTED";
  const double kept = static_cast<double>(secret.size()) * (100 - percent) / 100.0;
  return std::string(secret.substr(0, static_cast<size_t>(std::nearbyint(kept)))) + "...";
}

size_t findings_max(std::string_view line) {
  constexpr size_t secrets_max = 1000;
  constexpr size_t passed_bytes_max = 1 << 30;
  return std::min(secrets_max, passed_bytes_max / (line.size() + 1));
}

Detector::Detector(RuleSet rules) : rules_(std::move(rules)) {
  std::erase_if(rules_.rules, [](const Rule& rule) { return !rule.is_of_lines(); });
  std::vector<std::string> words;
  for (const Rule& rule : rules_.rules) {
    if (rule.keywords.empty()) has_rules_without_keywords_ = true;
    words.insert(words.end(), rule.keywords.begin(), rule.keywords.end());
  }
  std::ranges::sort(words);
  words.erase(std::ranges::unique(words).begin(), words.end());
  if (words.empty()) return;
  std::string source = "(?i:";
  for (const std::string& word : words) {
    if (source.size() > 4) source += '|';
    source += quote_regexp(word);
  }
  auto expression = SearchExpression::create(source + ")");
  if (expression)
    keywords_ = *std::move(expression);
  else
    has_rules_without_keywords_ = true;  // Each rule then searches for its own keywords.
}

std::vector<Finding> Detector::find(std::string_view line,
                                    const std::function<bool()>& is_late) const {
  std::vector<Finding> findings;
  if (line.empty()) return findings;
  if (!has_rules_without_keywords_ && (!keywords_ || !keywords_->matches(line))) return findings;
  const std::string small = to_lower(line);
  for (const Rule& rule : rules_.rules) {
    const bool is_tried =
        rule.keywords.empty() || std::ranges::any_of(rule.keywords, [&](const std::string& word) {
          return small.contains(word);
        });
    if (!is_tried || !rule.is_reported) continue;
    if (is_late()) break;
    std::vector<Finding> found = apply(rule, line);
    if (!rule.required.empty()) keep_accompanied(rule, line, found);
    findings.insert(findings.end(), found.begin(), found.end());
  }
  if (findings.size() > findings_max(line)) return findings;
  // If a special rule has found a secret, generic rules don't have to find it again.
  const auto is_generic = [](const Finding& finding) {
    return to_lower(finding.rule).contains("generic");
  };
  std::vector<Finding> kept;
  for (const Finding& finding : findings) {
    const bool is_known =
        is_generic(finding) && std::ranges::any_of(findings, [&](const Finding& other) {
          return other.rule != finding.rule && other.line == finding.line &&
                 other.secret.contains(finding.secret) && !is_generic(other);
        });
    if (!is_known) kept.push_back(finding);
  }
  return kept;
}

std::vector<Finding> Detector::apply(const Rule& rule, std::string_view text) const {
  std::vector<Finding> findings;
  std::vector<std::string_view> groups(static_cast<size_t>(rule.expression->group_count()) + 1);
  Place place;
  size_t matches = 0;
  rule.expression->for_each_match(text, -1, [&](std::span<const std::string_view> found) {
    std::string_view match = found[0];
    while (match.ends_with('\n')) match.remove_suffix(1);
    while (match.starts_with('\n')) match.remove_prefix(1);
    const auto start = static_cast<size_t>(match.data() - text.data());
    place.pass(text.substr(0, start + 1));
    const std::string_view line =
        ++matches > findings_max(text) ? match : line_of(text, match, place.last_break);
    if (::memmem(line.data(), line.size(), allow_mark.data(), allow_mark.size()) != nullptr) return;
    std::string_view secret = match;
    // Capture groups are searched in the matched text alone, without its surroundings.
    if (groups.size() > 1 && rule.expression->search(match, groups)) {
      const auto first = std::ranges::find_if(
          groups.begin() + 1, groups.end(), [](std::string_view group) { return !group.empty(); });
      if (rule.group > 0)
        secret = groups[rule.group];
      else if (first != groups.end())
        secret = *first;
    }
    if (secret.empty()) return;
    if (rule.entropy_min != 0 && entropy_of(secret) <= rule.entropy_min) return;
    const auto allows = [&](const Allowlist& list) {
      const bool is_meant =
          list.rule_ids.empty() || std::ranges::find(list.rule_ids, rule.id) != list.rule_ids.end();
      return is_meant && list.allows(secret, match, line);
    };
    if (std::ranges::any_of(rules_.allowlists, allows)) return;
    if (std::ranges::any_of(rule.allowlists, allows)) return;
    findings.push_back({.rule = rule.id,
                        .secret = secret,
                        .line = place.number,
                        .column = static_cast<int64_t>(start - place.last_break) + 1});
  });
  return findings;
}

void Detector::keep_accompanied(const Rule& rule, std::string_view text,
                                std::vector<Finding>& findings) const {
  for (const RequiredRule& required : rule.required) {
    const auto other = std::ranges::find(rules_.rules, required.id, &Rule::id);
    const auto others = other == rules_.rules.end() ? std::vector<Finding>() : apply(*other, text);
    // With too many findings to compare, all are kept, since hiding too much is the smaller harm.
    if (std::max(findings.size(), others.size()) > findings_max(text)) continue;
    const auto is_near = [&](const Finding& one, const Finding& another) {
      return (!required.lines || std::abs(one.line - another.line) <= *required.lines) &&
             (!required.columns || std::abs(one.column - another.column) <= *required.columns);
    };
    std::erase_if(findings, [&](const Finding& finding) {
      return std::ranges::none_of(others,
                                  [&](const Finding& near) { return is_near(finding, near); });
    });
  }
}

}  // namespace alloy::loki::secretfilter
