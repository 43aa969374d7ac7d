#include "lsp/server.h"

#include "lsp/testing/test_client.h"
#include "lsp/testing/test_folder.h"

namespace alloy::lsp {
namespace {

using test::Folder;
using test::TestClient;

constexpr std::string_view uri = "untitled:a";

int error_of(const JsonValue& response) {
  const JsonValue code = find_inside(response, {"error", "code"});
  return code.is_number() ? static_cast<int>(code.as_number()) : 0;
}

}  // namespace

TEST_CASE("a request comes after initialize and before shutdown") {
  TestClient client("");
  CHECK(error_of(client.ask("textDocument/hover", "{}")) == -32002);
  client.open(uri, "a");
  CHECK(client.diagnostics.empty());
  CHECK(error_of(client.ask("initialize", R"({"processId": 7, "capabilities": {}})")) == 0);
  CHECK(client.server.client_process() == 7);
  CHECK(error_of(client.ask("initialize", "{}")) == -32600);
  CHECK(client.ask("shutdown", "null").find("result")->is_null());
  CHECK(error_of(client.ask("textDocument/hover", "{}")) == -32600);
  CHECK_FALSE(client.server.is_over());
  client.say("exit", "null");
  CHECK(client.server.is_over());
  CHECK(client.server.exit_status() == 0);
  TestClient hasty;
  hasty.say("exit", "null");
  CHECK(hasty.server.exit_status() == 1);
}

TEST_CASE("what is no request is refused with the code of the protocol") {
  TestClient client;
  const auto answer = [&](std::string_view body) {
    client.send(body);
    client.work();
    const auto heard = client.hear();
    return heard.size() == 1 ? error_of(heard.front()) : 0;
  };
  CHECK(answer("{") == -32700);
  CHECK(answer("[]") == -32600);
  CHECK(answer(R"({"id": 1})") == -32600);
  CHECK(answer(R"({"id": [], "method": "shutdown"})") == -32600);
  CHECK(answer(R"({"id": 1, "method": "no/such"})") == -32601);
  CHECK(answer(R"({"id": 1, "method": "$/unknown"})") == -32601);
  CHECK(answer(R"({"id": 1, "method": "textDocument/formatting"})") == -32602);
  CHECK(answer(R"({"method": "no/such"})") == 0);
  CHECK(answer(R"({"id": "files", "result": null})") == 0);
}

TEST_CASE("a request that still waits can be cancelled") {
  TestClient client;
  client.open(uri, "");
  const std::string symbols = R"({"id": "a", "method": "textDocument/documentSymbol",
                                  "params": {"textDocument": {"uri": "untitled:a"}}})";
  client.send(symbols);
  client.send(R"({"method": "$/cancelRequest", "params": {"id": "a"}})");
  client.work();
  const auto heard = client.hear();
  REQUIRE(heard.size() == 1);
  CHECK(error_of(heard.front()) == -32800);
}

TEST_CASE("diagnostics are those of the text in the editor") {
  TestClient client;
  client.open(uri, "test.sink \"a\" {\n}\n");
  CHECK(client.diagnostics_of(uri) ==
        "0:0 missing required block \"endpoint\"\n"
        "0:0 nothing uses what test.sink.a exports: receiver\n");
  // An emoji is two units of UTF-16.
  client.open(uri, "// \U0001F600\ntest.source \"\U0001F600\" {\n\tforward_to = []\n}\n");
  client.change(uri, R"([{"range": {"start": {"line": 1, "character": 13},
                                    "end": {"line": 1, "character": 15}}, "text": "a"},
                         {"range": {"start": {"line": 2, "character": 14},
                                    "end": {"line": 2, "character": 16}}, "text": "[1, no.x]"}])");
  CHECK(client.diagnostics_of(uri) ==
        "2:18 component \"no.x\" does not exist or is out of scope\n");
  client.change(uri, R"([{"text": ""}])");
  CHECK(client.diagnostics_of(uri) == "");
}

TEST_CASE("while a statement is typed, what was wrong elsewhere stays") {
  TestClient client;
  const std::string missing = "missing required attribute \"forward_to\"\n";
  client.open(uri, "test.source \"a\" { }\n\ntest.source \"b\" { }\n");
  CHECK(client.diagnostics_of(uri) == "0:0 " + missing + "2:0 " + missing);
  // Puts the text in front of a line.
  const auto type = [&](int line, std::string_view text) {
    const std::string place = fmt::format(R"({{"line": {}, "character": 0}})", line);
    client.change(uri, fmt::format(R"([{{"range": {{"start": {0}, "end": {0}}}, "text": "{1}"}}])",
                                   place, text));
    return client.diagnostics_of(uri);
  };
  CHECK(type(1, "test.sink\\n").ends_with("0:0 " + missing + "3:0 " + missing));
  // But not what stands between changes.
  const std::string changed_twice = type(0, "/");
  CHECK(changed_twice.ends_with("3:0 " + missing));
  CHECK_FALSE(changed_twice.contains("0:1 " + missing));
  client.change(uri, R"([{"text": "test.source \"a\" {\n\tforward_to = []\n}"}])");
  CHECK(client.diagnostics_of(uri) == "");
}

TEST_CASE("a client that counts in UTF-8 is answered in UTF-8") {
  TestClient client(R"({"general": {"positionEncodings": ["utf-16", "utf-8"]}})");
  CHECK(text_inside(client.initialized, {"result", "capabilities", "positionEncoding"}) == "utf-8");
  client.open(uri, "/* \U0001F600 */ no \"x\" {\n}\n");
  CHECK(client.diagnostics_of(uri).starts_with("0:11 cannot find"));
}

TEST_CASE("files that refer to each other are one configuration, others are not") {
  const Folder folder("alloy-lsp-folder");
  const std::string first = folder.write("a.alloy", "logging { }\n");
  const std::string second = folder.write("b.alloy", test::sink + "logging { }\n");
  TestClient client;
  client.open(first, "logging { }\n");
  CHECK(client.diagnostics_of(first) == "");
  CHECK(client.diagnostics_of(second) == "none published");
  client.change(
      first, R"([{"text": "test.source \"in\" {\n\tforward_to = [test.sink.out.receiver]\n}"}])");
  CHECK(client.diagnostics_of(first) == "");
  // The other file is judged with it now, though no editor shows it.
  client.change(
      first,
      R"([{"text": "test.source \"in\" {\n\tforward_to = [test.sink.out.no]\n}\nlogging { }"}])");
  CHECK(client.diagnostics_of(first).contains("has no export named \"no\""));
  CHECK(client.diagnostics_of(second).contains("block logging already declared"));
  client.say("textDocument/didClose", fmt::format(R"({{"textDocument": {{"uri": "{}"}}}})", first));
  CHECK(client.diagnostics_of(first) == "");
  CHECK(client.diagnostics_of(second) == "");
}

TEST_CASE("a client may say that a folder is one configuration, or that no folder is") {
  const Folder folder("alloy-lsp-rule");
  folder.write("a.alloy", "logging { }\ntest.source \"a\" {\n\tforward_to = []\n}\n");
  const std::string text = "logging { }\n";
  const std::string second = folder.write("b.alloy", text);
  TestClient together("{}", ConfigurationRule::folder);
  together.open(second, text);
  CHECK(together.diagnostics_of(second).contains("block logging already declared"));
  TestClient alone("{}", ConfigurationRule::file);
  alone.open(second, text);
  CHECK(alone.diagnostics_of(second) == "");
}

TEST_CASE("formatting replaces the lines that change") {
  TestClient client;
  client.open(uri, "logging {\n\tlevel = \"info\"\n}\n\nlogging {\nlevel=\"info\"\n}\n");
  const std::string document = fmt::format(R"({{"textDocument": {{"uri": "{}"}}}})", uri);
  CHECK(to_json(*client.ask("textDocument/formatting", document).find("result")) ==
        R"([{"newText":"\tlevel = \"info\"\n",)"
        R"("range":{"end":{"character":0,"line":6},"start":{"character":0,"line":5}}}])");
  client.open(uri, "logging {");
  CHECK(client.ask("textDocument/formatting", document).find("result")->is_null());
}

TEST_CASE("symbols are the tree of a text, or a list for clients that know no trees") {
  const std::string document = fmt::format(R"({{"textDocument": {{"uri": "{}"}}}})", uri);
  std::vector<std::unique_ptr<TestClient>> clients;  // The answers are theirs.
  const auto symbols = [&](std::string_view capabilities) {
    TestClient& client = *clients.emplace_back(std::make_unique<TestClient>(capabilities));
    client.open(uri, "test.sink \"a\" {\n\tendpoint {\n\t\turl = ");
    return *client.ask("textDocument/documentSymbol", document).find("result");
  };
  const JsonValue tree = symbols(
      R"({"textDocument": {"documentSymbol": {"hierarchicalDocumentSymbolSupport": true}}})");
  REQUIRE(tree.as_array().size() == 1);
  const JsonValue endpoint = tree.as_array()[0].find("children")->as_array()[0];
  CHECK(text_inside(tree.as_array()[0], {"name"}) == "test.sink.a");
  CHECK(text_inside(endpoint, {"name"}) == "endpoint");
  CHECK(text_inside(endpoint.find("children")->as_array()[0], {"name"}) == "url");
  CHECK(symbols("{}").as_array().size() == 3);
}

}  // namespace alloy::lsp
