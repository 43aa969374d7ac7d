// Tests conditions, loops, the functions that they need, and the limits of an evaluation.
#include <random>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "syntax/printer.h"
#include "values/evaluation_test.h"
#include "values/function.h"
#include "values/references.h"
#include "values/secret.h"

namespace alloy {
namespace {

void check_results(std::initializer_list<std::pair<std::string_view, std::string_view>> rows) {
  Variables scope;
  scope.set("secret", encapsulate(Secret{"hunter2"}));
  for (const auto& row : rows) {
    CAPTURE(row.first);
    CHECK(shown(evaluate_text(row.first, scope)) == row.second);
  }
}

TEST_CASE("a condition evaluates only the branch that it chooses") {
  check_results({{"if 1 < 2 then 1 else [][0]", "1"},
                 {"if (false) then missing else if !true then 2 else 3 + 4", "7"},
                 {"1 + if -1 < 0\n then\n 1 // one\n else 2", "2"},
                 {"if [true][0] then {a = 1} else \"b\"", "{a = 1}"},
                 {"if null then 1 else 2", "1:4: a condition should be bool, got null"},
                 {"if true then 1\n", "1:15: expected else, got TERMINATOR"}});
}

TEST_CASE("the new words stay usable as names") {
  Variables scope;
  scope.set("if", Value::array({Value::integer(5)}));
  for (const char* name : {"for", "then", "in"}) scope.set(name, Value::integer(2));
  CHECK(shown(evaluate_text("[for, if[0] - then, {for = in, else = if}.else]", scope)) ==
        "[2, 3, [5]]");
}

TEST_CASE("loops make lists and objects") {
  check_results(
      {{"[for n in [1, 2, 3] : n * 2 if n != 2]", "[2, 6]"},
       {"[for i, n in [7, 8] : [for n in [i, n] : n]]", "[[0, 7], [1, 8]]"},
       {"{for k, v in {a = 1, b = 2} : k + k => v if v > 1}", "{bb = 2}"},
       {"[for n in null : n]", "[]"},
       {"[for n in 5 : n]", "1:11: 5 should be array or object, got number"},
       {"{for n in [1, 1] : n => n}", "1:20: the loop makes the same key for the elements 0 and 1"},
       {"{for n in [1] : n = n}", "1:19: expected =>, got ="}});
}

TEST_CASE("both branches refer to their components, and the names of a loop to none") {
  const auto file = syntax::parse_expression(
      syntax::make_source("", "if a.x then [for k, v in v.y : k + v.z + b if c] else k"));
  REQUIRE(file.has_value());
  std::string names;
  for (const Reference& each : references(*(*file)->expression())) names += each.to_string() + " ";
  CHECK(names == "a.x v.y b c k ");
}

TEST_CASE("the functions for lists, objects, patterns and conversions") {
  check_results(
      {{"[length(\"é1\"), length([1]), length({}), length(null)]", "[2, 1, 0, 0]"},
       {"[lookup({a = null}, \"a\", 1), lookup(null, \"a\", 2)]", "[1, 2]"},
       {"[contains([1], 1.0), contains({a = 1}, \"b\"), contains(\"ab\", \"b\")]",
        "[true, false, true]"},
       {"[range(2), range(3, 0, -2), range(-1)]", "[[0, 1], [3, 1], []]"},
       {"range(9223372036854775806, 9223372036854775807, 5)", "[9223372036854775806]"},
       {"range(2000000)", "1:1: range makes more than 1000000 numbers"},
       {"sort([10, 9.5, -1])", "[-1, 9.5, 10]"},
       {"sort([1, \"a\"])", "1:10: \"a\" should be number, got string"},
       {"distinct([1, 1.0, {a = [1]}, {a = [1]}, \"1\"])", "[1, {a = [1]}, \"1\"]"},
       {"[min(3, 2), max([\"a\", \"b\"])]", "[2, \"b\"]"},
       {"max(1, true)", "1:8: true should be number, got bool"},
       {"regex.replace(\"aéb\", \"x*\", \"-\")", "\"-a-é-b-\""},
       {"regex.replace(\"a=1\", `(?P<k>\\w)=(\\d)`, \"$2$$${k}\")", "\"1$a\""},
       {"[to_number(\" -1.5\\n\"), to_number(\"3\") - 4, to_bool(\"\")]", "[-1.5, -1, false]"},
       {"to_bool(\"maybe\")", "1:9: \"maybe\" doesn't spell true or false"}});
}

TEST_CASE("secrets stay secret through conditions, loops and functions") {
  Variables scope;
  scope.set("s", encapsulate(Secret{"hunter2"}));
  for (const char* text : {"if true then s else 1", "[for x in [s] : x][0]", "values({a = s})[0]",
                           "lookup({}, \"a\", s)", "flatten([[s]])[0]", "distinct([s, s])[0]",
                           "merge({a = s}).a", "to_string(s)", "regex.find(s, \"h.*\")",
                           "regex.replace(\"a\", \"a\", s)", "regex.replace(s, \"x\", \"\")"}) {
    CAPTURE(text);
    CHECK(shown(evaluate_text(text, scope)) == "(secret)");
  }
  for (const char* text :
       {"length(s)", "sort([s])", "min(s)", "contains(s, \"h\")", "to_number(s)", "to_bool(s)",
        "regex.match(s, \"h\")", "regex.find_all(s, \".\")", "regex.match(\"a\", s)",
        "{for x in [s] : x => 1}", "lookup({}, s, 1)", "{a = 1}[s]"}) {
    CAPTURE(text);
    const std::string error = evaluate_text(text, scope).error;
    CHECK(!error.empty());
    CHECK(!error.contains("hunter2"));
  }
}

TEST_CASE("&& and || stop early, unless the right side is wrong whatever the values are") {
  check_results({{"[for x in [null, {a = 1}, {a = 2}] : x.a if x != null && x.a == 1]", "[1]"},
                 {"[for x in [null, {a = 1}] : x == null || x.a == 2]", "[true, false]"},
                 {"false && secret.a || true", "true"},
                 {"false && 1", "1:10: 1 should be one of [bool] for binop &&, got number"}});
}

TEST_CASE("try and can hide the errors of values, but neither unknown names nor limits") {
  check_results({{"try({a = 1}.b, [][0], 3, [][0])", "3"},
                 {"[can({a = 1}.a), can(encoding.from_json(\"{\"))]", "[true, false]"},
                 {"try([][0], {}.b)", "1:15: field \"b\" does not exist"},
                 {"try(missing, 1)", "1:5: identifier \"missing\" does not exist"},
                 {"can(1, 2)", "1:1: expected 1 args, got 2"},
                 {"try(string.join(range(1000), string.format(\"%999999d\", 1)), 1)",
                  "1:5: the evaluation makes more than 512 MiB of values"}});
}

TEST_CASE("a stop is noticed after a slow function, however little that charges") {
  struct Slow final : Function {
    CallResult call(std::span<const Value>, EvaluationBudget&) const override {
      std::this_thread::sleep_for(2ms);
      return ChargedValue::boolean(true);
    }
  };
  Variables scope;
  scope.set("slow", Value::function(std::make_shared<Slow>()));
  const auto file = syntax::parse_expression(syntax::make_source("", "slow()"));
  REQUIRE(file.has_value());
  std::stop_source stop;
  stop.request_stop();
  EvaluationBudget budget({}, stop.get_token());
  CHECK_FALSE(evaluate(*(*file)->expression(), {scope, "", budget}).has_value());
  CHECK(budget.refusal() == "the evaluation was stopped");
}

TEST_CASE("the everyday functions") {
  check_results(
      {{"[starts_with(\"ab\", \"a\"), ends_with(\"ab\", \"a\")]", "[true, false]"},
       {"[slice([1, 2, 3], 1, 2), slice([1], 0, 9), slice([1], 3, 2)]", "[[2], [1], []]"},
       {"slice([1], -1, 1)", "1:12: -1 should be a whole number from 0"},
       {"zip([1, 2], [3, 4])", "[[1, 3], [2, 4]]"},
       {"zip([1], [])", "1:10: [] isn't as long as the first list"},
       {"[any([]), any([false, true]), all([]), all([false, true])]", "[false, true, true, false]"},
       {"all([null])", "1:5: an element should be bool, got null"},
       {"sha256(\"abc\")", "\"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad\""},
       {"sha256(secret)", "(secret)"},
       {"merge([{a = 1}, {a = 2, b = 3}])", "{a = 2, b = 3}"},
       {"merge_deep({a = {b = 1}, c = {d = 1}}, {a = {e = 2}, c = 1}, {c = {f = 1}})",
        "{a = {b = 1, e = 2}, c = {f = 1}}"},
       {"[to_number(\"+5\"), can(to_number(\"-+5.0\"))]", "[5, false]"},
       {"to_number(null)", "1:11: null doesn't spell a number"}});
}

TEST_CASE("functions compare as == does, and take the content of a file as a text") {
  Variables scope;
  scope.set("plain", encapsulate(OptionalSecret{"prod", false}));
  scope.set("hidden", encapsulate(OptionalSecret{"prod", true}));
  const auto result = [&](const std::string& text) { return shown(evaluate_text(text, scope)); };
  const std::array operands = {"plain", "hidden", "to_secret(plain)", "\"prod\"", "\"dev\"", "1"};
  for (const char* a : operands) {
    for (const char* b : {"\"prod\"", "\"dev\"", "to_secret(plain)", "1.0"}) {
      CAPTURE(fmt::format("{} and {}", a, b));
      const std::string same = result(fmt::format("{} == {}", a, b));
      CHECK(result(fmt::format("contains([{}], {})", a, b)) == same);
      CHECK(result(fmt::format("contains([{}], {})", b, a)) == same);
      CHECK(result(fmt::format("length(distinct([{}, {}])) == 1", a, b)) == same);
      CHECK(result(fmt::format("[{{k = {}}}] == [{{k = {}}}]", a, b)) == same);
    }
  }
  CHECK(result("contains([\"prod\"], plain)") == "true");
  CHECK(result("[sort([plain, \"a\"]), max(\"a\", plain)]") == R"([["a", "prod"], "prod"])");
  CHECK(result(R"(contains(encoding.from_base64("cHJvZC1ldQ=="), "prod"))") == "true");
  CHECK(result(R"(contains("a", {a = 1}["b"]))") == "1:15: null should be string, got null");
}

TEST_CASE("a target is compared and merged like an object with its labels") {
  struct Target final : Capsule {
    std::string_view type_name() const override { return "target"; }
    ObjectPointer to_object() const override { return Object::sorted({{"a", Value::string("1")}}); }
  };
  Variables scope;
  scope.set("target", Value::capsule(std::make_shared<Target>()));
  const auto result = [&](const std::string& text) { return shown(evaluate_text(text, scope)); };
  CHECK(result(R"([target == {a = "1"}, {a = "2"} == target, target == "a"])") ==
        "[true, false, false]");
  CHECK(result(R"(contains([{a = "1"}], target))") == "true");
  CHECK(result(R"(merge_deep({t = target}, {t = {b = "2"}}) == {t = {a = "1", b = "2"}})") ==
        "true");
}

TEST_CASE("no message quotes a secret or a value") {
  Variables scope;
  scope.set("from_environment", Value::string("hunter2"));
  for (const char* text :
       {R"(regex.match(to_secret("hunter2"), "^h"))", R"(length([to_secret(`hunter2`)][0]))",
        R"(to_secret(["hunter2"]))", R"(to_secret("hunter2" - 1))",
        "{for t in [1, 2] : from_environment => 1}",
        R"(regex.match("", from_environment + "("))"}) {
    CAPTURE(text);
    const std::string error = evaluate_text(text, scope).error;
    CHECK(error.starts_with("1:"));
    CHECK(!error.contains("hunter2"));
  }
}

TEST_CASE("long chains of texts, and joins of long lists, take linear work") {
  const auto fits = [](std::string text) {
    const auto file = syntax::parse_expression(syntax::make_source("", std::move(text)));
    REQUIRE(file.has_value());
    EvaluationBudget budget({.steps = 300'000, .bytes = 16 << 20});
    const auto value = evaluate(*(*file)->expression(), {Variables(), "", budget});
    return value ? shown(*value) : value.error().message();
  };
  std::string chain = "\"\"";
  for (int i = 0; i < 30'000; ++i) chain += " + \"abcdefgh\"";
  CHECK(fits("length(" + chain + ")") == "240000");
  CHECK(fits("[for l in [[for i in range(3000) : {id = i}]] : "
             "length(array.combine_maps(l, l, [\"id\"]))]") == "[3000]");
  // The budget gets back the memory of the values that a loop makes and discards.
  CHECK(fits("length([for i in range(20) : 1 if range(100000) != []])") == "20");
}

TEST_CASE("an evaluation ends at its limits of steps and size") {
  const auto refusal = [](std::string text) {
    const auto file = syntax::parse_expression(syntax::make_source("", std::move(text)));
    REQUIRE(file.has_value());
    EvaluationBudget budget({.steps = 10'000, .bytes = 1 << 20});
    const Variables none;
    const auto value = evaluate(*(*file)->expression(), {none, "", budget});
    return value ? "" : value.error().message();
  };
  CHECK(refusal("[for a in range(50) : [for b in range(50) : 1]]") == "");
  CHECK(refusal("[for a in range(200) : [for b in range(200) : 1 if false]]") ==
        "the evaluation takes more than 10000 steps");
  for (const std::string_view doubled : {"[x, x]", "x + x"}) {
    std::string text = "[\"abc\"]";
    for (int i = 0; i < 60; ++i) text = fmt::format("[for x in {} : {}]", text, doubled);
    CHECK(refusal(text) == "the evaluation makes more than 1 MiB of values");
  }
}

// Writes expressions that give numbers, with line ends and comments wherever they are allowed.
class RandomExpressions {
 public:
  explicit RandomExpressions(unsigned seed) : random_(seed) {}

  std::string number(int depth) {
    if (depth == 0) return random_() % 2 == 0 ? "x" : std::to_string(random_() % 9);
    const auto inner = [&] {
      return number(static_cast<int>(random_() % static_cast<unsigned>(depth)));
    };
    const auto filter = [&] { return random_() % 2 == 0 ? "" : word("if") + "x != " + inner(); };
    switch (random_() % 5) {
      case 0:
        return "if (" + inner() + ") < 4" + word("then") + inner() + word("else") + inner();
      case 1:
        return "max(flatten([0, [" + gap() + "for i, x in " + gap() + "[1, " + inner() + "]" +
               word(":") + "i + " + inner() + filter() + gap() + "]]))";
      case 2:
        return "length({" + gap() + "for x in range(3)" + word(":") + "x" + word("=>") + inner() +
               filter() + gap() + "})";
      case 3:
        return "(" + inner() + ")";
      default:
        return inner() + " +" + gap() + inner();
    }
  }

 private:
  std::string gap() {
    constexpr std::array gaps = {" ", " ", "\n", "\n\n  ", " /* a */ ", " // b\n", "\n// c\n"};
    return gaps[random_() % gaps.size()];
  }
  std::string word(const std::string& text) { return gap() + text + gap(); }

  std::mt19937 random_;
};

TEST_CASE("formatting keeps the value and the comments of random conditions and loops") {
  Variables scope;
  scope.set("x", Value::integer(3));
  const auto value_in = [&](const std::string& text) {
    const auto file = syntax::parse_file("", text);
    REQUIRE(file.has_value());
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*(*file)->body().front());
    EvaluationBudget budget;
    const auto value = evaluate(*attribute->value, {scope, "", budget});
    REQUIRE(value.has_value());
    return shown(*value);
  };
  for (unsigned seed = 0; seed < 400; ++seed) {
    const std::string text = "a = " + RandomExpressions(seed).number(4) + "\n";
    CAPTURE(text);
    const auto once = syntax::format(syntax::make_source("", text));
    REQUIRE(once.has_value());
    CHECK(syntax::format(syntax::make_source("", *once)).value_or("") == *once);
    CHECK(std::ranges::count(*once, '/') == std::ranges::count(text, '/'));
    CHECK(value_in(*once) == value_in(text));
  }
}

}  // namespace
}  // namespace alloy
