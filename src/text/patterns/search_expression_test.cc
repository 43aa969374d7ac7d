#include "text/patterns/search_expression.h"

#include <set>

#include <doctest/doctest.h>

#include "base/reached_limits.h"

namespace alloy {
namespace {

TEST_CASE("expressions are looked for anywhere, with Go's syntax") {
  const auto expression = SearchExpression::create(R"((?<a>x)|(?P<a>y)|[(?<b>z)]\Q(?<c>\E)");
  REQUIRE(expression);
  CHECK(expression->group_names() == std::vector<std::string>{"", "a", "a"});
  CHECK(SearchExpression::create("l")->replace_all("hello", "<$0>") == "he<l><l>o");
  CHECK(SearchExpression::create("x*")->replace_all("abxc", "-") == "-a-b-c-");
  CHECK(SearchExpression::create("(?=a)").error().message() ==
        "error parsing regexp: invalid or unsupported Perl syntax: `(?=`");
  CHECK(SearchExpression::create("a(?<!x)b").error().message() ==
        "error parsing regexp: invalid named capture: `(?<!x)b`");
  CHECK(SearchExpression::create("(?<a-b>x)").error().message() ==
        "error parsing regexp: invalid named capture: `(?<a-b>`");
  CHECK(SearchExpression::create("(?<a>x)(?P<a>y)(").error().message() ==
        "error parsing regexp: missing closing ): `(?<a>x)(?P<a>y)(`");
  CHECK(SearchExpression::create("\\C").error().message() ==
        "error parsing regexp: invalid escape sequence: `\\C`");
}

TEST_CASE("the many users of a pattern share a few programs") {
  std::vector<SearchExpression> users;
  std::set<const re2::RE2*> programs;
  for (int i = 0; i < 300; ++i)
    programs.insert(
        &users.emplace_back(SearchExpression::create("token=\\w+").value()).expression());
  CHECK(programs.size() < 20);
}

TEST_CASE("matches that each look at the rest of the text take linear time") {
  std::string text;
  std::string expected;
  for (int i = 0; i < 100'000; ++i) {
    text += "<ä  ";
    expected += "<ä_";
  }
  text += std::string(5000, 'x') + std::string(5000, ' ') + "x";
  expected += std::string(5000, 'x') + "_x";
  std::string log;
  const auto sink = std::make_shared<LogSink>([&](std::string_view line) { log += line; });
  sink->configure(LogLevel::info, LogFormat::logfmt);
  const auto limits = ReachedLimits::watch(Logger(sink));
  CHECK((SearchExpression::create("<[^>]*>|  +")->replace_all(text, "_") == expected));
  CHECK(limits->count(ReachedLimits::Kind::short_lookahead) == 1);
  CHECK(log.contains(R"(in the rest of it" regex="<[^>]*>|  +")"));
}

TEST_CASE("a long match still wins over those inside it after very many short ones") {
  std::string text;
  for (int i = 0; i < 50'000; ++i) text += "a ";
  text += "<a b" + std::string(5000, 'c') + ">";
  CHECK((SearchExpression::create("<[^>]*>| ")->replace_all(text, "") == std::string(50'000, 'a')));
}

TEST_CASE("an empty match at the end counts, unless another one ends there") {
  const auto digits = SearchExpression::create("[0-9]*");
  CHECK(digits->replace_all("a1", "-") == "-a-");
  CHECK(digits->replace_all("1a", "-") == "-a-");
  CHECK(digits->replace_all("", "-") == "-");
  CHECK(digits->replace_all("\xffx1", "-") == "-\xff-x-");
  CHECK(digits->replace_all("1\xff", "-") == "-\xff-");
}

TEST_CASE("a text that was never set is searched as an empty one") {
  int count = 0;
  SearchExpression::create("a*")->for_each_match({}, -1, [&](auto groups) {
    ++count;
    CHECK(groups[0].empty());
  });
  CHECK(count == 1);
}

TEST_CASE("a byte that is no UTF-8 counts as a character, as in Go") {
  const std::string line = "user=J\xf6rg\xe4 password=geheim\xff ende";
  const auto replaced = [&](std::string_view source) {
    return SearchExpression::create(source)->replace_all(line, "*");
  };
  CHECK(replaced("^user=\\S+ password=(\\S+)") == "* ende");
  CHECK(replaced("J[^ ]rg.") == "user=* password=geheim\xff ende");
  CHECK(replaced("\\x{FFFD}") == "user=J*rg* password=geheim* ende");
  CHECK(replaced("password=") == "user=J\xf6rg\xe4 *geheim\xff ende");
  CHECK(SearchExpression::create("user=.* ende$")->matches(line));
  std::vector<std::string_view> groups(3);
  REQUIRE(SearchExpression::create("user=(?P<user>.*) p(x)?")->search(line, groups));
  CHECK(groups[1] == "J\xf6rg\xe4");
  CHECK(groups[1].data() == line.data() + 5);
  CHECK(groups[2].data() == nullptr);
  // Half a character at a cut, one of Go's surrogates and one that is longer than it must be.
  CHECK(SearchExpression::create("^a.{2}$")->matches("a\xe2\x82"));
  CHECK(SearchExpression::create("^.{3}$")->matches("\xed\xa0\x80"));
  CHECK(SearchExpression::create("^.{2}$")->matches("\xc0\xaf"));
}

}  // namespace
}  // namespace alloy
