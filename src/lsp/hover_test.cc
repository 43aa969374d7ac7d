// Tests the text that an editor shows for the word under the cursor.
#include "lsp/program_blocks.h"
#include "lsp/standard_library.h"
#include "lsp/testing/test_client.h"
#include "values/stdlib.h"

namespace alloy::lsp {
namespace {

using test::sink;

std::string hover_at(std::string text) {
  test::TestClient client;
  const JsonValue result = client.ask_at("textDocument/hover", std::move(text));
  return std::string(text_inside(result, {"contents", "value"}));
}

}  // namespace

TEST_CASE("hovering explains components, their parts and what they export") {
  const std::string component = hover_at("test.si|nk \"a\" {\n}");
  CHECK(component.contains("Sends data away."));
  CHECK(component.contains("- `receiver` (string): Takes data."));
  CHECK(hover_at("test.sink \"a\" {\n\tendpoi|nt {\n\t}\n}").contains("required"));
  CHECK(hover_at("test.sink \"a\" {\n\tendpoint {\n\t\ttime|out = \"1s\"\n\t}\n}") ==
        "```alloy\ntimeout = duration\n```\noptional, by default `\"30s\"`\n\n"
        "How long a request may take.");
  CHECK(hover_at("test.sink \"a\" {\n\tmode| = 1\n}").contains("one of `\"fast\"`, `\"careful\"`"));
  CHECK(hover_at(sink + "test.source \"a\" {\n\tforward_to = [test.sink.out.rec|eiver]\n}")
            .contains("Takes data."));
  CHECK(hover_at(sink + "test.source \"a\" {\n\tforward_to = [test.sink.o|ut.receiver]\n}")
            .contains("Sends data away."));
  CHECK(hover_at("test.sink \"a\" {\n\tno| = 1\n}") == "");
  CHECK(hover_at("// test.si|nk\n") == "");
}

TEST_CASE("hints link to the pages of the manual that the program serves") {
  CHECK(hover_at("test.si|nk \"a\" {\n}").ends_with("(http://alloy/manual/components/test.sink)"));
  CHECK(hover_at("import.fi|le \"a\" { }").ends_with("/manual/reference/blocks#importfile)"));
  CHECK(hover_at("logging {\n\tlevel = sys.e|nv(\"a\")\n}").ends_with("/reference/functions)"));
}

TEST_CASE("hovering explains the user's own components") {
  const std::string text =
      "declare \"own\" {\n\targument \"name\" {\n\t\tcomment = \"Whom to greet.\"\n"
      "\t\toptional = true\n\t\tdefault = 5\n\t}\n"
      "\texport \"text\" {\n\t\tvalue = argument.name.value\n\t}\n}\n";
  const std::string argument = "optional, by default `5`\n\nWhom to greet.";
  CHECK(hover_at(text + "own| \"a\" { }").contains("- `name`: Whom to greet."));
  CHECK(hover_at(text + "own \"a\" {\n\tna|me = 1\n}").contains(argument));
  std::string inside = text;
  CHECK(hover_at(inside.insert(text.find("name.value") + 6, "|")).contains(argument));
}

TEST_CASE("hovering explains the blocks of the program") {
  for (const ProgramBlock& block : program_blocks())
    CHECK_MESSAGE(hover_at(fmt::format("{}| {{ }}", block.name)).contains(block.doc), block.name);
}

TEST_CASE("every standard name is explained, and only those") {
  CHECK(hover_at("logging {\n\tlevel = string.for|mat(\"a\")\n}").contains("Inserts values"));
  for (const StandardName& name : standard_names()) {
    const std::string_view path = name.path;
    const size_t dot = path.find('.');
    const Value* top = find_standard(path.substr(0, dot));
    REQUIRE_MESSAGE(top != nullptr, path);
    if (dot != std::string_view::npos)
      CHECK_MESSAGE(top->as_object()->find(path.substr(dot + 1)) != nullptr, path);
  }
  // The manual is made from the explanations, and the test "Texts" wants a case for each of them.
  for (const std::string_view name : top_level_standard_names()) {
    const Value& top = *find_standard(name);
    if (!top.is_object()) {
      CHECK_MESSAGE((is_deprecated_standard(name) || find_standard_name(name) != nullptr), name);
      continue;
    }
    for (const auto& member : top.as_object()->members()) {
      const std::string path = fmt::format("{}.{}", name, member.key);
      CHECK_MESSAGE(find_standard_name(path) != nullptr, path);
    }
  }
}

}  // namespace alloy::lsp
