// Fuzzes the messages from an editor to `alloy lsp`. The server must survive any bytes, and each
// answer must be a valid message.
#include <cstdint>
#include <string_view>

#include "app/service_blocks.h"
#include "base/error.h"
#include "component/registry.h"
#include "lsp/server.h"
#include "text/json/json_parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  const std::string_view stream(reinterpret_cast<const char*>(data), size);
  lsp::MessageReader answers;
  lsp::Server server({.language = {.components = built_in_components(),
                                   .services = app::describe_service_blocks(),
                                   .is_strict = true},
                      .rule = lsp::ConfigurationRule::file,
                      .version = "fuzz"},
                     [&](std::string_view bytes) { answers.add(bytes); });
  // In two parts, cut where the data say.
  const size_t middle = size == 0 ? 0 : data[size / 2] % size;
  server.receive(stream.substr(0, middle));
  while (server.work()) continue;
  server.receive(stream.substr(middle));
  while (server.work()) continue;
  while (const auto answer = answers.next()) {
    Scratch scratch;
    ASSERT(answer->has_value() && parse_json(**answer, scratch));
  }
  return 0;
}
