#include "schema/hidden.h"

#include <doctest/doctest.h>

#include "schema/guards/guards.h"
#include "schema/json.h"

namespace alloy {
namespace {

struct MarkedLogin {
  std::string user = {};
  std::optional<std::string> word = {};

  static constexpr auto schema() {
    return fields(optional<&MarkedLogin::user>("user", "Who."),
                  optional<&MarkedLogin::word>("word", "Proof.").hidden().guard());
  }
};

struct MarkedArguments {
  std::string endpoint = {};
  std::string link = {};
  OptionalSecret text = {};
  std::map<std::string, std::vector<std::string>> parameters = {};
  std::vector<MarkedLogin> objects = {};
  std::vector<MarkedLogin> logins = {};

  static constexpr auto schema() {
    using T = MarkedArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Where.").hidden(Secrecy::url),
        optional<&T::link>("link", "No mark."), optional<&T::text>("text", "Any.").hidden(),
        optional<&T::parameters>("parameters", "More.").hidden(),
        optional<&T::objects>("objects", "As values."), blocks<&T::logins>("login", "As blocks."));
  }
};

struct RequestArguments {
  std::string body = {};

  static constexpr auto schema() {
    return fields(optional<&RequestArguments::body>("body", "What is sent."));
  }
};

}  // namespace

TEST_CASE("the API hides the body of a request if it names credentials") {
  for (const char* body : {"id=a&client_secret=PRIVATE", R"({"apiKey": "PRIVATE"})"})
    CHECK_FALSE(body_json(RequestArguments{body})->contains("PRIVATE"));
  CHECK(body_json(RequestArguments{"query=up"})->contains("query=up"));
}

TEST_CASE("the API hides what is marked, whatever its type") {
  const std::string json = *body_json(MarkedArguments{.endpoint = "https://u:PRIVATE@h/p?k=PRIVATE",
                                                      .link = "https://h/?page=7&token=PRIVATE",
                                                      .text = {"PRIVATE"},
                                                      .parameters = {{"audience", {"PRIVATE"}}},
                                                      .objects = {{"ann", "PRIVATE"}},
                                                      .logins = {{"bob", "PRIVATE"}}});
  CHECK_FALSE(json.contains("PRIVATE"));
  for (const char* shown : {"u:xxxxx@h/p?k=xxxxx", "page=7", "audience", "ann", "bob"})
    CHECK_MESSAGE(json.contains(shown), shown);
}

TEST_CASE("a guard is empty only if it is written") {
  MarkedArguments arguments{.logins = {{"ann"}, {"bob", "word"}}};
  CHECK(check_guards(schema_of<MarkedArguments>, &arguments));
  arguments.logins.back().word = "";
  const Result<> checked = check_guards(schema_of<MarkedArguments>, &arguments);
  REQUIRE_FALSE(checked);
  CHECK(checked.error().message() == "login.word is set but empty, so every client is refused");
}

}  // namespace alloy
