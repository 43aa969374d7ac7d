#include "text/jmespath/jmespath.h"

#include <doctest/doctest.h>

#include "base/testing/large_test.h"
#include "text/json/json_parser.h"

namespace alloy {
namespace {

constexpr std::string_view document = R"({
  "http": {"request": {"method": "POST", "path": "/x"}},
  "items": [{"name": "b", "n": 1}, {"name": "c", "n": 3}, {"name": "a", "n": 2}],
  "deep": [[1, 2], [3, [4]], 5], "text": "Ünder", "user-agent": "curl"})";

std::string found(std::string_view expression) {
  const auto path = JmesPath::compile(expression);
  if (!path) return path.error().message();
  Scratch scratch;
  const auto result = path->search(*parse_json(document, scratch), scratch);
  return result ? to_json(*result) : "error: " + result.error().message();
}

TEST_CASE("a pipe can't nest its result without limit") {
  const std::string step = std::string(400, '[') + "@" + std::string(400, ']');
  std::string pipe = step;
  for (int i = 0; i < 100; ++i) pipe += "|" + step;
  CHECK(found(pipe) == "error: the expression nests its result too deeply");
}

TEST_CASE("large objects are equal in any order, but not with another member" * large_test()) {
  const auto object = [](int first, int step) {
    std::string text;
    for (int i = 0; i < 200'000; ++i) text += ",\"" + std::to_string(first + i * step) + "\":1";
    return "{" + text.substr(1) + "}";
  };
  const std::string text =
      "[" + object(0, 1) + "," + object(199'999, -1) + "," + object(1, 1) + "]";
  Scratch scratch;
  const auto objects = parse_json(text, scratch)->as_array();
  CHECK(objects[0] == objects[1]);
  CHECK(objects[0] != objects[2]);
}

TEST_CASE("functions of one number keep the digits of a long integer") {
  for (const char* expression :
       {"abs(`-9007199254740993`)", "abs(`9007199254740993`)", "ceil(`9007199254740993`)",
        "floor(`9007199254740993`)", "to_number('9007199254740993')"})
    CHECK(found(expression) == "9007199254740993");
  CHECK(found("to_number('-18446744073709551617')") == "-18446744073709551617");
  CHECK(found("to_number('0000000000000000012')") == "12");
}

TEST_CASE("paths, indexes, slices and projections") {
  CHECK(found("http.request.method") == R"("POST")");
  CHECK(found("http.nothing.method") == "null");
  CHECK(found("items[-1].name") == R"("a")");
  CHECK(found("items[0:2].name") == R"(["b","c"])");
  CHECK(found("items[::-1].n") == "[2,3,1]");
  CHECK(found("deep[]") == "[1,2,3,[4],5]");
  CHECK(found("http.request.*") == R"(["POST","/x"])");
  CHECK(found("\"user-agent\"") == R"("curl")");
  CHECK(found("text[0:1]") == R"("Ü")");
  CHECK(found("items[0].[name, n]") == R"(["b",1])");
  CHECK(found("items[*].{x: name} | [0]") == R"({"x":"b"})");
}

TEST_CASE("an expression pays for what it makes and reads") {
  std::string doubled = "@";
  std::string flattened = "@";
  for (int i = 0; i < 40; ++i) doubled += " | [@, @]", flattened += " | [@, @][]";
  const std::string text = "let $a = pad_left('', `600000`, 'a') in ";
  for (const std::string& expression :
       {doubled, doubled + " | @[0] == @[1]", flattened, text + "join($a, split($a, ''))",
        text + "replace($a, 'a', $a)"})
    CHECK(found(expression) == "error: the expression makes and reads too much");
}

TEST_CASE("filters, logic and arithmetic") {
  CHECK(found("items[?n > `1`].name") == R"(["c","a"])");
  CHECK(found("items[?name == 'a' && n == `2`].n") == "[2]");
  CHECK(found("missing || text") == R"("Ünder")");
  CHECK(found("!missing") == "true");
  CHECK(found("items[0].n + items[1].n * `2`") == "7");
  CHECK(found("let $x = items[1].n in items[?n < $x].n") == "[1,2]");
  CHECK(found("items[*].[n, length($.items)] | [0]") == "[1,3]");
}

TEST_CASE("functions check number and types of their arguments") {
  CHECK(found("sort_by(items, &name)[*].n") == "[2,1,3]");
  CHECK(found("max_by(items, &n).name") == R"("c")");
  CHECK(found("join('-', items[*].name)") == R"("b-c-a")");
  CHECK(found("upper(text)") == R"("ÜNDER")");
  CHECK(found("to_string(items[0])") == R"("{\"n\":1,\"name\":\"b\"}")");
  CHECK(found("to_number('7.5')") == "7.5");
  CHECK(found("abs(text)") == "error: invalid type for argument 1 of abs");
  CHECK(found("abs()") ==
        "error: invalid arity, the function 'abs' expects 1 argument but none were supplied");
  CHECK(found("nope(@)") == "error: unknown function: nope");
}

TEST_CASE("mistakes are refused in the words of the real program") {
  CHECK(found("b[") == "SyntaxError: Expected TOKStar, received: TOKEOF");
  CHECK(found("") == "SyntaxError: Incomplete expression");
  CHECK(found("`x`") == "invalid character 'x' looking for beginning of value");
  CHECK(found("a b") ==
        "SyntaxError: Unexpected token at the end of the expression: TOKUnquotedIdentifier");
  CHECK(found("#") == "SyntaxError: Unknown char: '#'");
  CHECK(found("'open") == "SyntaxError: Unclosed delimiter: '");
  CHECK(found(std::string(10'000, '(')).starts_with("SyntaxError"));
}

TEST_CASE("a name with a hyphen that lacks its quotes is found") {
  CHECK(find_hyphenated_name("request_User-Agent") == "request_User-Agent");
  CHECK(find_hyphenated_name("a.\"x-y\" || b.c-d") == "c-d");
  for (const char* fine :
       {"\"User-Agent\"", "'a-b'", "`\"a-b\"`", "a - b", "a[-1]", "a[0:-1]", "a-1"})
    CHECK(find_hyphenated_name(fine).empty());
}

TEST_CASE("only plain names are a path") {
  CHECK(JmesPath::compile("a.b.\"c d\"")->as_path() == std::vector<std::string>{"a", "b", "c d"});
  CHECK(!JmesPath::compile("a[0]")->as_path());
  CHECK(!JmesPath::compile("a || b")->as_path());
}

}  // namespace
}  // namespace alloy
