// Any text in an editor, with the cursor anywhere: every question is answered, none refused.
#include <cstdint>
#include <string_view>

#include <fmt/format.h>

#include "app/service_blocks.h"
#include "base/error.h"
#include "component/registry.h"
#include "lsp/server.h"

namespace {

using namespace alloy;

class Editor {
 public:
  void say(std::string_view method, std::string_view parameters, bool is_request) {
    const std::string body = fmt::format(R"({{{} "method": "{}", "params": {}}})",
                                         is_request ? "\"id\": 1," : "", method, parameters);
    server_.receive(fmt::format("Content-Length: {}\r\n\r\n{}", body.size(), body));
    while (server_.work()) continue;
  }

 private:
  lsp::Server server_{{.language = {.components = built_in_components(),
                                    .services = app::describe_service_blocks(),
                                    .stability_min = Stability::experimental,
                                    .is_strict = true},
                       .rule = lsp::ConfigurationRule::file,
                       .version = "fuzz"},
                      [](std::string_view answer) { ASSERT(!answer.contains("\"error\":{")); }};
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  Editor editor;
  editor.say("initialize", "{}", true);
  editor.say("textDocument/didOpen",
             fmt::format(R"({{"textDocument": {{"uri": "untitled:a", "text": {}}}}})",
                         to_json(JsonValue::text(text))),
             false);
  const lsp::TextPlaces places(text);
  for (const size_t offset : {size / 2, size}) {
    const auto [line, character] = places.place_of(text, offset, lsp::PositionEncoding::utf16);
    const std::string position = fmt::format(R"({{"line": {}, "character": {}}})", line, character);
    const std::string cursor =
        fmt::format(R"({{"textDocument": {{"uri": "untitled:a"}}, "position": {}}})", position);
    for (const char* method :
         {"completion", "hover", "definition", "documentHighlight", "references", "prepareRename",
          "codeAction", "documentSymbol", "formatting"})
      editor.say(fmt::format("textDocument/{}", method), cursor, true);
  }
  return 0;
}
