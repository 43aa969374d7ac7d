// An editor for tests: talks to a server that knows a few components made for this.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "lsp/server.h"
#include "text/json/json_parser.h"

namespace alloy::lsp::test {

enum class Mode : unsigned char { fast, careful };
constexpr auto enum_names(Mode) {
  return std::array{EnumName{Mode::fast, "fast"}, EnumName{Mode::careful, "careful"}};
}

struct Endpoint {
  std::string url;
  Duration timeout = std::chrono::seconds(30);

  static constexpr auto schema() {
    return fields(required<&Endpoint::url>("url", "Where to send to."),
                  optional<&Endpoint::timeout>("timeout", "How long a request may take."));
  }
};

struct SinkArguments {
  std::vector<Endpoint> endpoints;
  Mode mode = Mode::fast;

  static constexpr auto schema() {
    return fields(required_blocks<&SinkArguments::endpoints>("endpoint", "Who gets the data."),
                  optional<&SinkArguments::mode>("mode", "How data is sent."));
  }
};

struct SinkExports {
  std::string receiver;

  static constexpr auto schema() {
    return fields(required<&SinkExports::receiver>("receiver", "Takes data."));
  }
};

struct SourceArguments {
  std::vector<std::string> forward_to;
  double factor = 1;

  static constexpr auto schema() {
    return fields(required<&SourceArguments::forward_to>("forward_to", "Who gets the data."),
                  optional<&SourceArguments::factor>("factor", "What numbers are multiplied by."));
  }
};

inline constexpr ComponentType sink_type = {.name = "test.sink",
                                            .doc = "Sends data away.",
                                            .arguments = &schema_of<SinkArguments>,
                                            .exports = &schema_of<SinkExports>};
inline constexpr ComponentType source_type = {
    .name = "test.source", .doc = "Makes data.", .arguments = &schema_of<SourceArguments>};
inline constexpr const ComponentType* types[] = {&sink_type, &source_type};

// A complete component, and one of the user's own.
inline const std::string sink =
    "test.sink \"out\" {\n\tendpoint {\n\t\turl = \"http://x\"\n\t}\n}\n";
inline const std::string own =
    "declare \"own\" {\n\targument \"name\" { }\n\texport \"text\" {\n"
    "\t\tvalue = argument.name.value\n\t}\n}\n";

class TestClient {
 public:
  explicit TestClient(std::string_view capabilities = "{}",
                      ConfigurationRule rule = ConfigurationRule::automatic)
      : server({.language = {.components = types, .services = {}, .is_strict = true},
                .rule = rule,
                .version = "1",
                .manual_url = "http://alloy/manual"},
               [this](std::string_view bytes) { reader_.add(bytes); }) {
    if (capabilities.empty()) return;  // For tests of what comes before.
    initialized = ask("initialize", fmt::format(R"({{"capabilities": {}}})", capabilities));
    say("initialized", "{}");
  }

  static std::string framed(std::string_view body) {
    return fmt::format("Content-Length: {}\r\n\r\n{}", body.size(), body);
  }
  void send(std::string_view body) { server.receive(framed(body)); }
  void work() {
    while (server.work()) continue;
  }
  void say(std::string_view method, std::string_view parameters) {
    send(fmt::format(R"({{"jsonrpc": "2.0", "method": "{}", "params": {}}})", method, parameters));
    work();
  }
  // The whole response.
  JsonValue ask(std::string_view method, std::string_view parameters) {
    send(fmt::format(R"({{"jsonrpc": "2.0", "id": {}, "method": "{}", "params": {}}})", ++last_id_,
                     method, parameters));
    work();
    for (const JsonValue& message : hear()) {
      if (find_inside(message, {"id"}) == JsonValue::number(last_id_)) return message;
    }
    FAIL("no answer to ", method);
    return {};
  }
  // Everything that came since last time.
  std::vector<JsonValue> hear() {
    std::vector<JsonValue> messages;
    while (auto body = reader_.next()) {
      REQUIRE(body->has_value());
      const auto message = parse_json(scratch_.keep(**body), scratch_);
      REQUIRE(message);
      const std::string_view method = text_inside(*message, {"method"});
      if (method == "textDocument/publishDiagnostics") {
        const JsonValue parameters = find_inside(*message, {"params"});
        diagnostics[std::string(text_inside(parameters, {"uri"}))] =
            find_inside(parameters, {"diagnostics"});
      }
      messages.push_back(*message);
    }
    return messages;
  }

  void open(std::string_view uri, std::string_view text) {
    say("textDocument/didOpen",
        fmt::format(R"({{"textDocument": {{"uri": "{}", "version": 1, "text": {}}}}})", uri,
                    to_json(JsonValue::text(text))));
    hear();
  }
  void change(std::string_view uri, std::string_view changes) {
    say("textDocument/didChange",
        fmt::format(R"({{"textDocument": {{"uri": "{}", "version": 2}}, "contentChanges": {}}})",
                    uri, changes));
    hear();
  }
  // Asks about the place that "|" marks in the text, which is opened without it.
  JsonValue ask_at(std::string_view method, std::string text, std::string_view more = "") {
    constexpr std::string_view uri = "untitled:marked";
    const size_t at = text.find('|');
    REQUIRE(at != std::string::npos);
    text.erase(at, 1);
    open(uri, text);
    const Place place = TextPlaces(text).place_of(text, at, PositionEncoding::utf16);
    const std::string parameters = fmt::format(
        R"({{"textDocument": {{"uri": "{}"}}, "position": {{"line": {}, "character": {}}}{}}})",
        uri, place.line, place.character, more);
    return find_inside(ask(method, parameters), {"result"});
  }
  // "line:character message", one a line.
  std::string diagnostics_of(std::string_view uri) {
    hear();
    std::string out;
    const auto found = diagnostics.find(uri);
    if (found == diagnostics.end()) return "none published";
    for (const JsonValue& diagnostic : found->second.as_array()) {
      const JsonValue start = find_inside(diagnostic, {"range", "start"});
      out += fmt::format("{}:{} {}\n", find_inside(start, {"line"}).as_number(),
                         find_inside(start, {"character"}).as_number(),
                         text_inside(diagnostic, {"message"}));
    }
    return out;
  }

  Server server;
  JsonValue initialized;
  std::map<std::string, JsonValue, std::less<>> diagnostics;

 private:
  MessageReader reader_;
  Scratch scratch_;
  int last_id_ = 0;
};

}  // namespace alloy::lsp::test
