// Parses the rules for finding secrets from TOML.
#include "components/loki/secretfilter/rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/error_context.h"
#include "base/file.h"
#include "base/text.h"
#include "components/loki/secretfilter/built_in_rules.h"
#include "text/go_strings.h"
#include "text/toml.h"

namespace alloy::loki::secretfilter {
namespace {

// The maximum number of files that extend each other.
constexpr int extensions_max = 2;

// Member names are case-insensitive.
const TomlValue* member(const TomlTable& table, std::string_view name) {
  if (const auto found = table.find(name); found != table.end()) return &found->second;
  for (const auto& [key, value] : table) {
    if (to_lower(key) == to_lower(name)) return &value;
  }
  return nullptr;
}

std::string text_of(const TomlTable& table, std::string_view name) {
  const TomlValue* value = member(table, name);
  const std::string* text = value == nullptr ? nullptr : value->text();
  return text == nullptr ? std::string() : *text;
}

// An array of texts, or one text with commas.
std::vector<std::string> texts_of(const TomlTable& table, std::string_view name) {
  std::vector<std::string> texts;
  const TomlValue* value = member(table, name);
  if (value == nullptr) return texts;
  if (value->text() != nullptr && !value->text()->empty()) {
    for (const std::string_view text : split(*value->text(), ',')) texts.emplace_back(text);
  }
  if (value->array() == nullptr) return texts;
  for (const TomlValue& element : *value->array()) {
    if (element.text() != nullptr) texts.push_back(*element.text());
  }
  return texts;
}

std::optional<double> number_of(const TomlTable& table, std::string_view name) {
  const TomlValue* value = member(table, name);
  const double* number = value == nullptr ? nullptr : value->number();
  return number == nullptr ? std::nullopt : std::optional(*number);
}

bool flag_of(const TomlTable& table, std::string_view name) {
  const TomlValue* value = member(table, name);
  const bool* flag = value == nullptr ? nullptr : value->boolean();
  return flag != nullptr && *flag;
}

// The tables of an array of tables, or the one table of that name.
std::vector<const TomlTable*> tables_of(const TomlTable& table, std::string_view name) {
  std::vector<const TomlTable*> tables;
  const TomlValue* value = member(table, name);
  if (value == nullptr) return tables;
  if (value->table() != nullptr) tables.push_back(value->table());
  if (value->array() == nullptr) return tables;
  for (const TomlValue& element : *value->array()) {
    if (element.table() != nullptr) tables.push_back(element.table());
  }
  return tables;
}

Result<Allowlist> parse_allowlist(const TomlTable& table) {
  Allowlist made;
  for (const std::string& source : texts_of(table, "regexes")) {
    TRY(auto expression, SearchExpression::create(source));
    made.expressions.push_back(std::move(expression));
  }
  for (const std::string& word : texts_of(table, "stopwords")) {
    made.stopwords.push_back(to_lower(word));
  }
  const std::string target = text_of(table, "regexTarget");
  if (target == "match")
    made.target = Allowlist::Target::match;
  else if (target == "line")
    made.target = Allowlist::Target::line;
  else if (!target.empty() && target != "secret") {
    return fail("unknown allowlist |regexTarget| '" + target + "' (expected 'match', 'line')");
  }
  const std::string condition = text_of(table, "condition");
  const std::string small = to_lower(condition);
  if (small == "and" || small == "&&")
    made.needs_all = true;
  else if (!small.empty() && small != "or" && small != "||") {
    return fail("unknown allowlist |condition| '" + condition + "' (expected 'and', 'or')");
  }
  made.rule_ids = texts_of(table, "targetRules");
  made.is_of_files = !texts_of(table, "paths").empty() || !texts_of(table, "commits").empty();
  if (made.expressions.empty() && made.stopwords.empty() && !made.is_of_files) {
    return fail("must contain at least one check for: commits, paths, regexes, or stopwords");
  }
  return made;
}

// `place` names the allowlists in error messages.
Result<std::vector<Allowlist>> parse_allowlists(const TomlTable& table, std::string_view place) {
  std::vector<Allowlist> lists;
  const auto old = tables_of(table, "allowlist");
  auto tables = tables_of(table, "allowlists");
  if (!old.empty() && !tables.empty()) {
    return fail("allowlist is deprecated, it cannot be used alongside allowlists");
  }
  tables.insert(tables.end(), old.begin(), old.end());
  for (const TomlTable* list : tables) {
    auto made = parse_allowlist(*list);
    if (!made) return std::unexpected(std::move(made).error().with_context(std::string(place)));
    lists.push_back(*std::move(made));
  }
  return lists;
}

std::optional<int64_t> distance_of(const TomlTable& table, std::string_view name) {
  const auto number = number_of(table, name);
  return number ? std::optional(static_cast<int64_t>(*number)) : std::nullopt;
}

Result<Rule> parse_rule(const TomlTable& table) {
  Rule rule{.id = text_of(table, "id")};
  const std::string source = text_of(table, "regex");
  if (!source.empty()) {
    auto expression = SearchExpression::create(source);
    if (!expression) {
      return std::unexpected(std::move(expression).error().with_context("rule " + rule.id));
    }
    rule.expression = *std::move(expression);
  }
  rule.path = text_of(table, "path");
  rule.group = static_cast<size_t>(std::max(0.0, number_of(table, "secretGroup").value_or(0)));
  rule.entropy_min = number_of(table, "entropy").value_or(0);
  rule.is_reported = !flag_of(table, "skipReport");
  for (const std::string& word : texts_of(table, "keywords")) {
    rule.keywords.push_back(to_lower(word));
  }
  for (const TomlTable* required : tables_of(table, "required")) {
    rule.required.push_back({.id = text_of(*required, "id"),
                             .lines = distance_of(*required, "withinLines"),
                             .columns = distance_of(*required, "withinColumns")});
    if (rule.required.back().id.empty()) {
      return fail(rule.id + ": [[rules.required]] rule ID is empty");
    }
  }
  TRY(rule.allowlists, parse_allowlists(table, rule.id + ": [[rules.allowlists]]"));
  return rule;
}

Rule* find_rule(std::vector<Rule>& rules, std::string_view id) {
  const auto found = std::ranges::find(rules, id, &Rule::id);
  return found == rules.end() ? nullptr : &*found;
}

Result<> check(const Rule& rule) {
  if (trim(rule.id).empty()) return fail("rule |id| is missing or empty");
  if (!rule.expression && rule.path.empty()) {
    return fail(rule.id + ": both |regex| and |path| are empty, this rule will have no effect");
  }
  const int groups = rule.expression ? rule.expression->group_count() : 0;
  if (rule.expression && rule.group > static_cast<size_t>(groups)) {
    return fail(fmt::format("{}: invalid regex secret group {}, max regex secret group {}", rule.id,
                            rule.group, groups));
  }
  return {};
}

// Overrides the settings of the extended rule with the same name; the rest stays.
void change(Rule& rule, Rule&& by) {
  if (by.expression) rule.expression = std::move(by.expression);
  if (!by.path.empty()) rule.path = std::move(by.path);
  if (by.group != 0) rule.group = by.group;
  if (by.entropy_min != 0) rule.entropy_min = by.entropy_min;
  std::ranges::move(by.keywords, std::back_inserter(rule.keywords));
  std::ranges::move(by.allowlists, std::back_inserter(rule.allowlists));
}

Result<RuleSet> parse_rules(std::string_view text, int extensions);

Result<RuleSet> load_extended(const std::string& path, int extensions) {
  TRY(const auto text, with_context(read_file(path), "read gitleaks config"));
  return with_context(parse_rules(text, extensions), "parse gitleaks config");
}

// The rules that `extend` names, without those that it disables.
Result<RuleSet> extended_rules(const TomlTable& extend, int extensions) {
  const std::string path = text_of(extend, "path");
  const bool uses_default = flag_of(extend, "useDefault");
  if (!path.empty() && uses_default) {
    return fail("unable to load config due to extend.path and extend.useDefault being set");
  }
  RuleSet set;
  if (extensions >= extensions_max) return set;
  if (uses_default) set = built_in_rules();
  if (!path.empty()) {
    TRY(set, load_extended(path, extensions + 1));
  }
  const auto disabled = texts_of(extend, "disabledRules");
  std::erase_if(set.rules, [&](const Rule& rule) {
    return std::ranges::find(disabled, rule.id) != disabled.end();
  });
  return set;
}

Result<RuleSet> parse_rules(std::string_view text, int extensions) {
  TRY(const auto table, parse_toml(text));
  std::vector<Rule> rules;
  for (const TomlTable* given : tables_of(table, "rules")) {
    TRY(auto rule, parse_rule(*given));
    // If several rules have the same name, the last one counts.
    std::erase_if(rules, [&](const Rule& known) { return known.id == rule.id; });
    rules.push_back(std::move(rule));
  }
  for (const Rule& rule : rules) {
    for (const RequiredRule& required : rule.required) {
      if (find_rule(rules, required.id) != nullptr) continue;
      return fail(rule.id + ": [[rules.required]] rule ID '" + required.id + "' does not exist");
    }
  }
  RuleSet set;
  for (const TomlTable* extend : tables_of(table, "extend")) {
    TRY(set, extended_rules(*extend, extensions));
  }
  for (Rule& rule : rules) {
    if (Rule* known = find_rule(set.rules, rule.id))
      change(*known, std::move(rule));
    else
      set.rules.push_back(std::move(rule));
  }
  TRY(auto allowlists, parse_allowlists(table, "[[allowlists]]"));
  std::ranges::move(allowlists, std::back_inserter(set.allowlists));
  if (extensions > 0) return set;
  for (const Rule& rule : set.rules) TRY(check(rule));
  for (const Allowlist& list : set.allowlists) {
    for (const std::string& id : list.rule_ids) {
      if (find_rule(set.rules, id) != nullptr) continue;
      return fail("[[allowlists]] target rule ID '" + id + "' does not exist");
    }
  }
  return set;
}

}  // namespace

bool Allowlist::allows(std::string_view secret, std::string_view match,
                       std::string_view line) const {
  const std::string_view text = target == Target::secret  ? secret
                                : target == Target::match ? match
                                                          : line;
  const bool by_expression = std::ranges::any_of(
      expressions, [&](const SearchExpression& expression) { return expression.matches(text); });
  const std::string small = stopwords.empty() ? std::string() : to_lower(secret);
  const bool by_word =
      std::ranges::any_of(stopwords, [&](const std::string& word) { return small.contains(word); });
  if (!needs_all) return by_expression || by_word;
  if (is_of_files) return false;
  return (expressions.empty() || by_expression) && (stopwords.empty() || by_word);
}

bool Rule::is_of_lines() const {
  if (!expression) return false;
  if (path.empty()) return true;
  // A rule's path pattern applies to log lines only if it matches an empty file name.
  const auto name = SearchExpression::create(path);
  return name && name->matches("");
}

Result<RuleSet> parse_rules(std::string_view text) { return parse_rules(text, 0); }

Result<RuleSet> load_rules(const std::string& path) { return load_extended(path, 0); }

const RuleSet& built_in_rules() {
  static const RuleSet set = [] {
    auto parsed = parse_rules(built_in_rules_text);
    ASSERT(parsed.has_value());
    return *std::move(parsed);
  }();
  return set;
}

}  // namespace alloy::loki::secretfilter
