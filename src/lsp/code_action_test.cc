// Corrections that diagnostics propose.
#include "lsp/testing/test_client.h"

namespace alloy::lsp {
namespace {

using test::sink;

// The text after each diagnostic's correction has been applied.
std::string corrected(std::string text) {
  const std::string_view uri = "untitled:a";
  test::TestClient client;
  client.open(uri, text);
  const TextPlaces places(text);
  const JsonValue actions = find_inside(
      client.ask(
          "textDocument/codeAction",
          fmt::format(R"({{"textDocument": {{"uri": "{}"}}, "context": {{"diagnostics": {}}}}})",
                      uri, to_json(client.diagnostics.find(uri)->second))),
      {"result"});
  for (const JsonValue& action : actions.as_array()) {
    for (const JsonValue& edit : find_inside(action, {"edit", "changes", uri}).as_array()) {
      const auto offset = [&](std::string_view end) {
        return places.offset_of(text, *place_of_json(find_inside(edit, {"range", end})),
                                PositionEncoding::utf16);
      };
      const size_t start = offset("start");
      text.replace(start, offset("end") - start, text_inside(edit, {"newText"}));
    }
  }
  return text;
}

std::string source_to(std::string_view receiver) {
  return fmt::format("test.source \"in\" {{\n\tforward_to = [{}]\n}}\n", receiver);
}

}  // namespace

TEST_CASE("what was probably meant is put in where it belongs") {
  CHECK(corrected(sink + "test.sourc \"in\" {\n\tforward_to = []\n}\n") ==
        sink + "test.source \"in\" {\n\tforward_to = []\n}\n");
  CHECK(corrected("test.source \"in\" {\n\tforward_to = []\n\tfactr = \"factr\"\n}\n") ==
        "test.source \"in\" {\n\tforward_to = []\n\tfactor = \"factr\"\n}\n");
  CHECK(corrected(sink + source_to("test.sink.ouut.receiver")) ==
        sink + source_to("test.sink.out.receiver"));
  CHECK(corrected(sink + source_to("test.sink.out.reciver")) ==
        sink + source_to("test.sink.out.receiver"));
  CHECK(corrected(source_to("string.formt(\"a\")")) == source_to("string.format(\"a\")"));
  CHECK(corrected(source_to("nothing.like.it")) == source_to("nothing.like.it"));
}

}  // namespace alloy::lsp
