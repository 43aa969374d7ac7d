// Tests the completions that an editor offers while somebody writes a configuration.
#include <algorithm>

#include "lsp/testing/test_client.h"

namespace alloy::lsp {
namespace {

using test::own;
using test::sink;

constexpr std::string_view with_snippets =
    R"({"textDocument": {"completion": {"completionItem": {"snippetSupport": true}}}})";

// Returns at most `count` completions, the best first, separated by blanks.
std::string offered(std::string text, size_t count = 100) {
  test::TestClient client;
  const JsonValue result = client.ask_at("textDocument/completion", std::move(text));
  std::vector<std::string> labels;
  for (const JsonValue& item : find_inside(result, {"items"}).as_array())
    labels.emplace_back(text_inside(item, {"sortText"}));
  std::ranges::sort(labels);
  std::string out;
  for (const std::string& label : std::span(labels).first(std::min(count, labels.size())))
    out += (out.empty() ? "" : " ") + label.substr(1);
  return out;
}

// The text with what is offered under the label in its place.
std::string completed(std::string text, std::string_view label) {
  test::TestClient client(with_snippets);
  const JsonValue result = client.ask_at("textDocument/completion", text);
  text.erase(text.find('|'), 1);
  const TextPlaces places(text);
  for (const JsonValue& item : find_inside(result, {"items"}).as_array()) {
    if (text_inside(item, {"label"}) != label) continue;
    const auto offset = [&](std::string_view end) {
      return places.offset_of(text, *place_of_json(find_inside(item, {"textEdit", "range", end})),
                              PositionEncoding::utf16);
    };
    const size_t start = offset("start");
    return text.replace(start, offset("end") - start, text_inside(item, {"textEdit", "newText"}));
  }
  return "not offered";
}

TEST_CASE("local values are offered, and the content of a dynamic block has that block's fields") {
  CHECK(offered(
            "locals {\n a = if true\n then \"x\"\n else \"y\"\n b = 2\n}\nlocals { c = locals.| }",
            2) == "locals.a locals.b");
  CHECK(offered("test.sink \"a\" {\n dynamic \"endpoint\" {\n content {\n |\n }\n }\n}", 1) ==
        "url");
}

}  // namespace

TEST_CASE("between blocks components are offered, with what they can't do without") {
  CHECK(offered("|").contains("test.sink test.source"));
  CHECK(offered(sink + "test.so|").contains("test.source"));
  CHECK(completed("test.s|", "test.source") ==
        "test.source \"${1:default}\" {\n\tforward_to = [$2]\n}$0");
  CHECK(completed("test.s|", "test.sink") ==
        "test.sink \"${1:default}\" {\n\tendpoint {\n\t\turl = \"$2\"\n\t}\n}$0");
  CHECK(offered("test.sink |") == "");
  CHECK(offered("test.sink \"|\"") == "");
  CHECK(offered("// |") == "");
}

TEST_CASE("in a block what is still missing is offered, the necessary first") {
  CHECK(offered("test.sink \"a\" {\n\t|\n}") == "endpoint mode dynamic lifecycle");
  CHECK(offered("test.sink \"a\" {\n\tmode = \"fast\"\n\tendpoint { }\n\t|\n}") ==
        "endpoint dynamic lifecycle");
  CHECK(offered("test.sink \"a\" {\n\tendpoint { | }\n}") == "url timeout");
  CHECK(offered("test.sink \"a\" {\n\tendpoint {\n\t\turl = \"x\"\n\t\ttim|\n") == "timeout");
  CHECK(completed("test.sink \"a\" {\n\tmo|\n}", "mode") ==
        "test.sink \"a\" {\n\tmode = \"$0\"\n}");
  // Only the name changes of what is complete.
  CHECK(completed("test.sink \"a\" {\n\tmo| = \"fast\"\n}", "mode") ==
        "test.sink \"a\" {\n\tmode = \"fast\"\n}");
}

TEST_CASE("in expressions exports are offered first if they fit, then the standard library") {
  const std::string source = "test.source \"in\" {\n\tforward_to = [|]\n}\n" + sink;
  CHECK(offered(source, 1) == "test.sink.out.receiver");
  CHECK(offered(source).contains("string.format"));
  CHECK(completed(sink + "test.source \"a\" {\n\tforward_to = [test.sink.|]\n}",
                  "test.sink.out.receiver") ==
        sink + "test.source \"a\" {\n\tforward_to = [test.sink.out.receiver]\n}");
  CHECK(offered("test.source \"a\" {\n\tfactor = f(1).|\n}") == "");
  CHECK(offered("test.source \"a\" {\n\tfactor = {|}\n}") == "");
  CHECK(offered("test.source \"a\" {\n\tfactor = {a = |}\n}") != "");
}

TEST_CASE("an enumeration offers its values, in quotes or for them") {
  CHECK(offered("test.sink \"a\" {\n\tmode = |\n}", 2) == "\"careful\" \"fast\"");
  CHECK(offered("test.sink \"a\" {\n\tmode = \"|\"\n}") == "careful fast");
  CHECK(offered("test.sink \"a\" {\n\tmode = \"|\n}") == "careful fast");
  CHECK(completed("test.sink \"a\" {\n\tmode = \"ca|\"\n}", "careful") ==
        "test.sink \"a\" {\n\tmode = \"careful\"\n}");
  CHECK(offered("test.sink \"a\" {\n\tendpoint {\n\t\turl = \"|\"\n\t}\n}") == "");
}

TEST_CASE("the user's own components are offered with their arguments and exports") {
  CHECK(offered(own + "|", 1) == "own");
  CHECK(offered(own + "own \"a\" {\n\t|\n}") == "name lifecycle");
  CHECK(completed(own + "o|", "own") == own + "own \"${1:default}\" {\n\tname = $2\n}$0");
  CHECK(offered(own + "own \"a\" {\n\tname = 1\n}\nlogging {\n\tlevel = |\n}")
            .contains("own.a.text"));
  CHECK(offered("declare \"own\" {\n\targument \"name\" { }\n\texport \"text\" {\n\t\tvalue = |",
                1) == "argument.name.value");
}

// Every question at every moment of a text that is being typed, and then taken back.
TEST_CASE("a configuration can be typed letter by letter") {
  const std::string text =
      "declare \"own\" {\n\targument \"name\" { }\n\texport \"text\" {\n"
      "\t\tvalue = string.format(\"%s \\\"\u00e9\U0001F600\", argument.name.value)[0].x\n\t}\n}\n" +
      sink + "/* a */ import.file \"m\" {\n\tfilename = `no/such`\n}\nm.x \"a\" { }\n" +
      "foreach \"f\" {\n\tcollection = [{a = 1}, null]\n\tvar = \"item\"\n\ttemplate {\n" +
      "\t\ttest.source \"in\" {\n\t\t\tforward_to = [test.sink.out.receiver]\n" +
      "\t\t\tfactor = -item.a + 1 // b\n\t\t}\n\t}\n}\n";
  test::TestClient client;
  client.open("untitled:a", "");
  std::string typed;
  const auto ask_everything = [&] {
    const Place place = TextPlaces(typed).place_of(typed, typed.size(), PositionEncoding::utf16);
    const std::string cursor =
        fmt::format(R"({{"textDocument": {{"uri": "untitled:a"}}, "newName": "b",
                         "context": {{"includeDeclaration": true}},
                         "position": {{"line": {}, "character": {}}}}})",
                    place.line, place.character);
    for (const char* method :
         {"hover", "completion", "documentSymbol", "formatting", "definition", "references"}) {
      const JsonValue response = client.ask(fmt::format("textDocument/{}", method), cursor);
      CHECK_MESSAGE(response.find("result") != nullptr, method, " after ", typed);
    }
  };
  for (const char letter : text) {
    typed += letter;
    if ((letter & 0xC0) == 0x80) continue;  // Within a character.
    client.change("untitled:a",
                  fmt::format(R"([{{"text": {}}}])", to_json(JsonValue::text(typed))));
    ask_everything();
  }
  CHECK(client.diagnostics_of("untitled:a").contains("foreach"));
  while (!typed.empty()) {
    typed.erase(0, std::min<size_t>(typed.size(), 7));
    client.change("untitled:a",
                  fmt::format(R"([{{"text": {}}}])", to_json(JsonValue::text(typed))));
    ask_everything();
  }
  CHECK(client.diagnostics_of("untitled:a") == "");
}

}  // namespace alloy::lsp
