#include "runtime/validation/validate_strict.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::runtime {
namespace {

struct Drain {
  std::string_view capsule_display() const { return "drain"; }
};
struct LogDrain : Drain {};

}  // namespace
}  // namespace alloy::runtime

template <>
struct alloy::CapsuleTraits<alloy::runtime::Drain> {
  static constexpr std::string_view name = "storage.Appendable";
};
template <>
struct alloy::CapsuleTraits<alloy::runtime::LogDrain> {
  static constexpr std::string_view name = "loki.LogsReceiver";
};

namespace alloy::runtime {
namespace {

struct Server {
  std::string url;
  std::string user;
  Secret password;
  int64_t buffer = 4;
  int64_t handlers = 2;
  static constexpr auto schema() {
    return fields(
        optional<&Server::url>("url", "The address."), optional<&Server::user>("user", "The user."),
        optional<&Server::password>("password", "The password."),
        optional<&Server::buffer>("buffer", "A size.").ignored("Buffers grow as needed."),
        optional<&Server::handlers>("handlers", "A number.").refused("There are always two."));
  }
  Result<> validate() const {
    if (!user.empty() && password == Secret()) return fail("user needs credentials");
    if (!url.starts_with("http") && !url.empty()) return fail("unknown scheme");
    return {};
  }
};

struct Poller {
  std::vector<std::shared_ptr<Drain>> forward_to;
  Duration interval = 1min;
  Duration timeout = 10s;
  std::string replacement;
  std::optional<Server> server;
  static constexpr auto schema() {
    return fields(optional<&Poller::forward_to>("forward_to", "Receivers."),
                  optional<&Poller::interval>("interval", "How often."),
                  optional<&Poller::timeout>("timeout", "How long."),
                  optional<&Poller::replacement>("replacement", "A template."),
                  block<&Poller::server>("server", "The other side."));
  }
  Result<> validate() const {
    if (timeout > interval) return fail("timeout is greater than interval");
    return {};
  }
};

struct DrainExports {
  std::shared_ptr<Drain> receiver;
  std::shared_ptr<LogDrain> logs;
  static constexpr auto schema() {
    return fields(optional<&DrainExports::receiver>("receiver", "Takes samples."),
                  optional<&DrainExports::logs>("logs", "Takes logs."));
  }
};

constexpr ComponentType poller = {.name = "test.poller", .arguments = &schema_of<Poller>};
constexpr ComponentType drain = {
    .name = "test.drain", .arguments = &schema_of<Server>, .exports = &schema_of<DrainExports>};

ValidateOptions strict_options() {
  static constexpr std::array<const ComponentType*, 2> types = {&drain, &poller};
  return {.components = types, .is_strict = true};
}

// Returns the messages and notes for a poller with this body.
std::string findings(std::string_view body) {
  const std::string text = fmt::format(
      "test.poller \"p\" {{\n{}\n}}\ntest.drain \"d\" {{ }}\n"
      "test.poller \"q\" {{ forward_to = [test.drain.d.receiver] }}\n",
      body);
  std::string all;
  for (const syntax::Diagnostic& found : validate(config_from_text("f", text), strict_options())) {
    all += found.severity == syntax::Severity::error ? "error: " : "warning: ";
    all += found.message;
    for (const std::string& note : found.notes) all += fmt::format(" ({})", note);
  }
  return all;
}

TEST_CASE("strictly, an ignored argument is a warning and a refused one an error") {
  CHECK(findings("server { buffer = 8 }") ==
        "warning: \"buffer\" has no effect: Buffers grow as needed");
  CHECK(findings("server { handlers = 3 }") ==
        "error: \"handlers\" isn't supported: There are always two");
  CHECK(findings("server { handlers = 2 }") == "");
  CHECK(findings("server { handlers = 0 }") == "");
}

TEST_CASE("strictly, rules between arguments are checked although others are unknown") {
  const std::string wired = "forward_to = [test.drain.d.receiver]\ninterval = \"5s\"\n";
  CHECK(findings(wired) == "error: timeout is greater than interval");
  CHECK(findings(wired + "server { password = sys.env(\"P\") }") ==
        "error: timeout is greater than interval");
  CHECK(findings("server { user = \"u\" }") == "error: user needs credentials");
}

TEST_CASE("strictly, no rule is blamed that an unknown argument may satisfy") {
  CHECK(findings("interval = \"5s\"\ntimeout = sys.env(\"T\")") == "");
  CHECK(findings("server {\nuser = \"u\"\npassword = sys.env(\"P\")\n}") == "");
  CHECK(findings("server { url = sys.env(\"U\") }") == "");
}

TEST_CASE("strictly, a wrong connection gets a note that says what to write") {
  CHECK(findings("forward_to = [test.drain.d]") ==
        "error: expected storage.Appendable, got object (end the reference with one of its "
        "exports: .receiver, .logs)");
  CHECK(findings("forward_to = [test.drain.d.targets]").ends_with("exports: .receiver, .logs)"));
  CHECK(findings("forward_to = [\"test.drain.d.receiver\"]")
            .ends_with("got string (a reference to a component is written without quotes)"));
  CHECK(findings("forward_to = test.drain.d.receiver").ends_with("put the reference in [ ])"));
  CHECK(findings("forward_to = [test.drain.d.logs]")
            .ends_with("(that component takes Loki logs, but this one sends Prometheus metrics)"));
}

TEST_CASE("habits from other languages get a note that says what to write") {
  CHECK(findings("url = \"x\"") ==
        "error: unrecognized attribute name \"url\" (url belongs in the block server)");
  CHECK(findings("server { url = \"http://${HOST}/\" }") ==
        "warning: ${HOST} is not expanded in a text (write sys.env(\"HOST\"), and join texts with "
        "+)");
  CHECK(findings("replacement = \"${HOST}\"") == "");
  CHECK(findings("server { user = string.replace(\"${A}\", \"${A}\", \"\") }") == "");
  CHECK(findings(R"(replacement = "\d+")").contains("`backticks`"));
  CHECK(findings("server \"a-b\" { }").contains("write \"a_b\""));
  const auto yaml = validate(config_from_text("f", "# x\nglobal:\n  a: 1\n"), strict_options());
  CHECK(yaml[0].notes.at(0).contains("alloy convert"));
}

TEST_CASE("the mistakes of a failed load get the notes of their lines") {
  syntax::Diagnostics errors;
  errors.add_error({"f", {.line = 2, .column = 1}, {}}, "unrecognized");
  add_notes(errors, config_from_text("f", "test.poller \"p\" {\n  intervall = \"1m\"\n}\n"),
            strict_options());
  CHECK(errors[0].notes == std::vector<std::string>{"did you mean \"interval\"?"});
}

TEST_CASE("a file whose lines end with a carriage return isn't one long comment") {
  const auto found = validate(config_from_text("f", "// x\rno.such \"a\" { }\r"), strict_options());
  REQUIRE(found.size() == 1);
  CHECK(found[0].range.start.line == 2);
}

}  // namespace
}  // namespace alloy::runtime
