// The index finds what trying all rules in their order would, and tries few of them.
#include "components/prometheus/aggregate/rules/rule_index.h"

#include <random>
#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/large_test.h"
#include "base/text.h"

namespace alloy::prometheus::aggregate {
namespace {

RulePointer rule_matching(std::string match) {
  const RuleArguments arguments{.match = std::move(match), .by = std::vector<std::string>()};
  return std::make_shared<const Rule>(Rule::create(arguments).value());
}

}  // namespace

TEST_CASE("the match of a rule may have all of PromQL's strings") {
  const auto selector = SeriesSelector::parse(R"(m{a=~`\d"`, b='"', c="`"} )");
  REQUIRE(selector);
  const Label labels[] = {{"__name__", "m"}, {"a", "1\""}, {"b", "\""}, {"c", "`"}};
  CHECK(selector->matches(labels));
  CHECK_FALSE(selector->matches(std::span(labels).first(3)));
  CHECK(SeriesSelector::parse("{a=~`(`}").error().message().contains("missing closing )"));
  for (const char* wrong : {"{a=`b}", "{a=`b`} x", "{a=`b`, c}", "{a=`b`} |= \"c\""})
    CHECK_FALSE(SeriesSelector::parse(wrong));
}

TEST_CASE("the index of rules misses no series that a pattern matches") {
  for (const char* pattern :
       {"ab",      "ab?",    "ab*c",   "ab{0}",  "ab+",      "ab|b",   "(ab|b)",  "(ab)?",
        "(a)|(b)", "a(b|c)", "a(b)|c", "a[(]|c", "a\\\\(|c", "(?i)AB", "(?:a|b)", "a.",
        "ab|",     ".*b",    ".+b.*",  ".*bc?",  ".*?b",     "a|.*c",  ".*|b",    ".*(b|c)"}) {
    const RulePointer rule = rule_matching(fmt::format(R"({{job=~"{}"}})", pattern));
    const RuleIndex index({rule_matching(R"({job="z"})"), rule, rule_matching(R"({job!="z"})")});
    for (const std::string_view job : {"", "a", "b", "c", "ab", "ac", "abb", "abc", "a("}) {
      const std::vector<Label> labels = {{"__name__", "m"}, {"job", job}};
      CHECK_MESSAGE((index.first_match(labels) == rule) == rule->selector.matches(labels), pattern,
                    " on ", job);
    }
  }
}

TEST_CASE("the index of rules misses no series that a random pattern matches" * large_test()) {
  constexpr std::string_view tokens[] = {
      "a",     "b",       "ab",    "-",    ".",      "*",      "+",    "?",
      "|",     "(",       ")",     "(?:",  "(?i)",   "[",      "]",    "^",
      "{0}",   "{1,2}",   "{",     "}",    "[ab]",   "[]a]",   "[^]]", "[[:alpha:]]",
      R"(\w)", R"(\x61)", R"(\|)", R"(\)", "(a|b-)", "(?:ab|)"};
  std::vector<std::string> jobs = {""};
  for (size_t i = 0; jobs[i].size() < 3; ++i)
    for (const char c : std::string_view("abA-]|")) jobs.push_back(jobs[i] + c);
  std::mt19937 random(1);
  int matches = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string pattern;
    for (auto left = 1 + random() % 6; left > 0; --left)
      pattern += tokens[random() % std::size(tokens)];
    const auto rule = Rule::create(
        {.match = fmt::format("{{job=~{}}}", quote(pattern)), .by = std::vector<std::string>()});
    if (!rule) continue;
    // Each copy is listed under another of the pattern's texts.
    const RuleIndex index(std::vector(4, std::make_shared<const Rule>(*rule)));
    for (const std::string& job : jobs) {
      const std::vector<Label> labels = {{"__name__", "m"}, {"job", job}};
      if (!rule->selector.matches(labels)) continue;
      const std::vector<size_t> found = index.candidates(labels);
      REQUIRE_MESSAGE(std::set(found.begin(), found.end()).size() == 4, pattern, " on ", job);
      ++matches;
    }
  }
  CHECK(matches > 1000);
}

TEST_CASE("rules whose patterns begin alike are told apart by a later text") {
  std::vector<RulePointer> rules;
  for (int i = 0; i < 1000; ++i) {
    rules.push_back(rule_matching(fmt::format(R"({{__name__=~"app_.*_m{}_total"}})", i)));
    rules.push_back(rule_matching(fmt::format(R"(shared{{job=~"[a-z]+-{}"}})", i)));
  }
  const RuleIndex index(rules);
  for (const auto& [name, position] : {std::pair{"app_x_m777_total", 0U}, {"shared", 1U}}) {
    const std::vector<Label> labels = {{"__name__", name}, {"job", "ab-777"}};
    CHECK(index.first_match(labels) == rules[2 * 777 + position]);
    CHECK(index.candidates(labels).size() <= 5);
  }
}

TEST_CASE("rules are told apart by the alternatives of a group") {
  std::vector<RulePointer> rules(1000);
  for (size_t i = 0; i < rules.size(); ++i)
    rules[i] = rule_matching(fmt::format(R"({{__name__=~"(app{0}|http{0})_.*"}})", i));
  const RuleIndex index(rules);
  const std::vector<Label> labels = {{"__name__", "http777_requests_total"}};
  CHECK(index.first_match(labels) == rules[777]);
  CHECK(index.candidates(labels).size() <= 5);
}

TEST_CASE("a series tries only a few of many rules") {
  std::vector<RulePointer> rules;
  for (int i = 0; i < 1000; ++i) {
    rules.push_back(rule_matching(fmt::format("m{}_total", i)));
    rules.push_back(rule_matching(fmt::format(R"({{__name__=~"n{0}_.*|o{0}_.*"}})", i)));
    rules.push_back(rule_matching(fmt::format(R"(shared{{job="j{}"}})", i)));
    rules.push_back(rule_matching(fmt::format(R"({{pod=~".*p{}-.*"}})", i)));
  }
  const RuleIndex index(rules);
  for (const auto& [name, position] :
       {std::pair{"m777_total", 0U}, {"o777_x", 1U}, {"shared", 2U}, {"other", 3U}}) {
    const std::vector<Label> labels = {{"__name__", name}, {"job", "j777"}, {"pod", "a-p777-b"}};
    CHECK(index.first_match(labels) == rules[4 * 777 + position]);
    CHECK(index.candidates(labels).size() <= 5);
  }
}

TEST_CASE("rules that share a name and an alternative are told apart by their other one") {
  std::vector<RulePointer> rules(1000);
  for (size_t i = 0; i < rules.size(); ++i)
    rules[i] = rule_matching(fmt::format(R"(shared{{job=~"j{}|z"}})", i));
  const RuleIndex index(rules);
  const std::vector<Label> labels = {{"__name__", "shared"}, {"job", "j777"}};
  CHECK(index.first_match(labels) == rules[777]);
  CHECK(index.candidates(labels).size() <= 5);
}

TEST_CASE("rules without a plain text are sorted out by the name of the metric" * large_test()) {
  std::vector<RulePointer> rules(30'000);
  for (size_t i = 0; i < rules.size(); ++i)
    rules[i] = rule_matching(fmt::format(R"({{__name__=~"(?s)._x{}"}})", i));
  const RuleIndex index(rules);
  for (const char* pod : {"a", "b"}) {
    const std::vector<Label> labels = {{"__name__", "m_x29000"}, {"pod", pod}};
    CHECK(index.candidates(labels) == std::vector<size_t>{29'000});
  }
}

TEST_CASE("ten times as many negative or caseless rules take no more tries") {
  for (const std::string_view shape :
       {R"({{job=~".+",pod!~"p.*|{}"}})", R"({{pod!~"(?i)(a{}|P).*"}})",
        R"({{job=~"(?i)j{}[a-z]+"}})", R"({{job!="",zone{}!=""}})", R"({{zone{}=~".+"}})",
        R"({{job!="q",pod!="a{}"}})", R"({{__name__!~"h.*|a{}"}})",
        R"({{__name__!="a{}",zone!=""}})"}) {
    CAPTURE(shape);
    for (const int count : {30, 300}) {
      std::vector<RulePointer> rules;
      for (int i = 0; i < count; ++i)
        rules.push_back(rule_matching(fmt::format(fmt::runtime(shape), i)));
      const RuleIndex index(rules);
      for (int i = 0; i < 100; ++i) {
        const std::string name = fmt::format("h{}", i);
        const std::string pod = fmt::format("p{}", i);
        const std::vector<Label> labels = {{"__name__", name}, {"job", "q"}, {"pod", pod}};
        REQUIRE(index.first_match(labels) == nullptr);
      }
      CHECK(index.tries() <= 100 * 4);
    }
  }
}

TEST_CASE("the quantile of a summary tries no rule") {
  const RuleIndex index({rule_matching(R"({job!="a"})")});
  const std::vector<Label> labels = {{"__name__", "m"}, {"quantile", "0.5"}};
  CHECK(index.first_match(labels) == nullptr);
  CHECK(index.tries() == 0);
}

TEST_CASE("the index finds the first of random rules that share some of their conditions") {
  constexpr std::string_view parts[] = {"a", "k",  "S.*", ".+",    "",        "a(b|k)",
                                        "b", "ab", "a?",  "[ab]+", R"(\x61)", "(?i)B"};
  constexpr std::string_view operations[] = {"!~", "!~", "!~", "=~", "!=", "="};
  constexpr std::string_view frames[] = {"{}", "{}", "(?i){}", "({})", "a({})", "(?i)(?:{}).*"};
  constexpr std::string_view values[] = {"", "a", "A", "b", "ab", "aK", "k", "\u212a", "\u017fa"};
  std::mt19937 random(1);
  const auto any_of = [&](const auto& all) { return all[random() % std::size(all)]; };
  const auto any_matcher = [&](std::string_view label, std::string_view shared) {
    const std::string inner = fmt::format("{}|{}|{}", any_of(parts), shared, any_of(parts));
    const std::string_view operation = any_of(operations);
    const std::string value = operation.ends_with('~')
                                  ? fmt::format(fmt::runtime(any_of(frames)), inner)
                                  : std::string(any_of(parts));
    return fmt::format("{}{}{}", label, operation, quote(value));
  };
  for (int round = 0; round < 40; ++round) {
    const std::string_view shared = any_of(parts);
    std::vector<RulePointer> rules(60);
    for (RulePointer& rule : rules) {
      const std::string first = any_matcher(random() % 2 == 0 ? "__name__" : "pod", shared);
      rule = rule_matching(fmt::format("{{{},{}}}", first, any_matcher("job", shared)));
    }
    const RuleIndex index(rules);
    for (int series = 0; series < 100; ++series) {
      std::vector<Label> labels;
      for (const char* name : {"__name__", "job", "pod"})
        if (const std::string_view value = any_of(values); !value.empty())
          labels.push_back({name, value});
      const auto first = std::ranges::find_if(
          rules, [&](const RulePointer& rule) { return rule->selector.aggregates(labels); });
      REQUIRE(index.first_match(labels) == (first == rules.end() ? nullptr : *first));
    }
  }
}

TEST_CASE("a rule takes up only if it names it") {
  const std::vector<Label> up = {{"__name__", "up"}, {"job", "app"}};
  for (const char* match : {R"({job="app"})", R"({__name__=~".+"})", R"({__name__!~"backup"})"})
    CHECK_FALSE(rule_matching(match)->selector.aggregates(up));
  for (const char* match : {"up", R"({__name__=~"a|up"})"})
    CHECK(rule_matching(match)->selector.aggregates(up));
}

}  // namespace alloy::prometheus::aggregate
