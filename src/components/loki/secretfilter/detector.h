// Finds secrets in lines.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "components/loki/secretfilter/rules.h"

namespace alloy::loki::secretfilter {

struct Finding {
  std::string_view rule;
  std::string_view secret;  // The secret points into the line.
  // The first line of the match; entries can have several lines.
  int64_t line = 0;
  int64_t column = 0;
};

// Returns how many secrets are masked one by one. Each costs a scan of the line, so a line with
// more is hidden as a whole.
size_t findings_max(std::string_view line);

class Detector {
 public:
  explicit Detector(RuleSet rules);

  // Returns a line's secrets, rule by rule. The search ends between rules if `is_late` says so.
  std::vector<Finding> find(std::string_view line, const std::function<bool()>& is_late) const;

 private:
  std::vector<Finding> apply(const Rule& rule, std::string_view text) const;
  // Drops findings if the other rules that their rule requires have found nothing nearby.
  void keep_accompanied(const Rule& rule, std::string_view text,
                        std::vector<Finding>& findings) const;

  RuleSet rules_;
  // Matches any keyword of any rule. Most lines have none, and need no further search.
  std::optional<SearchExpression> keywords_;
  bool has_rules_without_keywords_ = false;
};

// Returns the entropy in bits per character.
double entropy_of(std::string_view text);
// Returns the secret's first part followed by "...", or "REDACTED" at 100 %.
std::string masked(std::string_view secret, unsigned percent);

}  // namespace alloy::loki::secretfilter
