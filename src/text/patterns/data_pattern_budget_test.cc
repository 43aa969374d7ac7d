#include "text/patterns/data_pattern_budget.h"

#include <random>
#include <thread>

#include <doctest/doctest.h>

#include "text/patterns/compile_pattern.h"
#include "text/patterns/search_expression.h"

namespace alloy {
namespace {

Result<bool> matches_data_pattern(const std::string& source, std::string_view text) {
  const DataPatternBudget budget;
  TRY(const SearchExpression pattern, SearchExpression::create(source));
  const bool is_found = pattern.matches(text);
  TRY(budget.check());
  return is_found;
}

TEST_CASE("a pattern pays for each search for the end of a named class") {
  for (const std::string_view piece : {"[[:a", "[[:digit:]]"}) {
    std::string source;
    for (int i = 0; i < 40'000; ++i) source += piece;
    EvaluationBudget budget({.steps = 5'000'000});
    const ThreadBudget charged(&budget);
    CHECK(compile_pattern(source).has_value() == piece.ends_with(']'));
  }
}

std::string repeated(std::string_view piece, int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += piece;
  return text;
}

TEST_CASE("a pattern whose optional parts would take long to compile is refused on every way") {
  for (const std::string& source :
       {repeated("a{0,1000}", 150), repeated("a?", 150'000), repeated("a.*|", 150'000),
        "(?:" + repeated("a?", 20'000) + "){40}"}) {
    CHECK_FALSE(compile_pattern(source).has_value());
    CHECK_FALSE(matches_data_pattern(source, "a").has_value());
    EvaluationBudget budget({.steps = 200'000'000});
    CHECK(find_or_compile_pattern(source, budget) == nullptr);
    CHECK(budget.is_spent());
  }
  CHECK_FALSE(matches_data_pattern(repeated("a{0,1000}", 30), "a").has_value());
  CHECK(matches_data_pattern(repeated("a{0,1000}", 3), "a") == true);
}

TEST_CASE("a long list of prefixes compiles within the budget of a trial") {
  std::string source = "up";
  for (int i = 0; i < 3000; ++i) source += "|metric_" + std::to_string(i) + "_.*";
  EvaluationBudget budget({.steps = 1'000'000});
  CHECK(find_or_compile_pattern(source, budget) != nullptr);
}

TEST_CASE("a search with a pattern from data fails if it could take long") {
  CHECK(matches_data_pattern(R"(\pL{3})", "abc") == true);
  CHECK_FALSE(matches_data_pattern(R"(\pL{3})", std::string(1 << 20, 'a')).has_value());
}

TEST_CASE("the search for all matches of a pattern from data ends if each reads the whole text") {
  std::minstd_rand random(1);
  std::string text(4000, 'a');
  for (char& c : text) c = random() % 2 == 0 ? 'a' : 'b';
  const DataPatternBudget budget;
  const auto pattern = SearchExpression::create("[ab]*a[ab]{999}c|.");
  REQUIRE(pattern);
  pattern->for_each_match(text, -1, [](auto) {});
  CHECK_FALSE(budget.check().has_value());
}

TEST_CASE("a flood of costly patterns from data leaves room for ordinary ones") {
  // The debt ends with this thread.
  std::jthread([] {
    const auto costly = [](int number) { return R"(\pL{200})" + std::to_string(number); };
    constexpr int attempts_max = 2000;
    int taken = 0;
    while (taken < attempts_max && matches_data_pattern(costly(taken), "").has_value()) ++taken;
    CHECK(taken > 0);
    CHECK(taken < attempts_max);
    CHECK(matches_data_pattern(R"(\pL+-\d{1,6}$)", std::string(100'000, 'a') + "-17") == true);
  }).join();
}

}  // namespace
}  // namespace alloy
