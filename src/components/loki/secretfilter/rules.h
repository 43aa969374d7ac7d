// The rules by which secrets are recognised: our own, or those of a file in Gitleaks' format.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "text/patterns/search_expression.h"

namespace alloy::loki::secretfilter {

// Exceptions: texts that are no secrets although a rule matches.
struct Allowlist {
  enum class Target : unsigned char { secret, match, line };

  std::vector<SearchExpression> expressions;
  std::vector<std::string> stopwords;  // The words are in lower case.
  Target target = Target::secret;
  bool needs_all = false;    // All kinds of conditions must match.
  bool is_of_files = false;  // It also has conditions on paths or commits, which lines lack.
  std::vector<std::string> rule_ids;  // The rules that a global list affects; empty means all.

  bool allows(std::string_view secret, std::string_view match, std::string_view line) const;
};

// Another rule that must match too, optionally within a given distance.
struct RequiredRule {
  std::string id;
  std::optional<int64_t> lines;    // The maximum distance between both findings, in lines.
  std::optional<int64_t> columns;  // The maximum distance in columns.
};

struct Rule {
  std::string id;
  std::optional<SearchExpression> expression;
  size_t group = 0;  // The secret's capture group; 0 means the first that matched.
  double entropy_min = 0;
  std::vector<std::string> keywords;  // The line must contain one of these lower-case words.
  std::vector<Allowlist> allowlists;
  std::vector<RequiredRule> required;
  bool is_reported = true;  // If false, the rule only serves rules that require it.
  std::string path;         // A pattern for the paths of files. Log lines have none.

  // Tells whether the rule can match in log lines.
  bool is_of_lines() const;
};

struct RuleSet {
  std::vector<Rule> rules;
  std::vector<Allowlist> allowlists;
};

// Returns the built-in rules.
const RuleSet& built_in_rules();
// A file in the format of Gitleaks (TOML), which may extend the built-in rules, or another file.
Result<RuleSet> parse_rules(std::string_view text);
Result<RuleSet> load_rules(const std::string& path);

}  // namespace alloy::loki::secretfilter
