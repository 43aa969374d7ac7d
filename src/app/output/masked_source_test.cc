#include "app/output/masked_source.h"

#include <doctest/doctest.h>

#include "values/secret.h"

namespace alloy::app {
namespace {

struct Auth {
  std::string username;
  Secret password;

  static constexpr auto schema() {
    return fields(optional<&Auth::username>("username", "Who."),
                  optional<&Auth::password>("password", "Proof."));
  }
};

struct Arguments {
  std::string url;
  std::map<std::string, std::string> headers;
  std::vector<Auth> auth;
  std::string endpoint;
  std::string word;

  static constexpr auto schema() {
    return fields(optional<&Arguments::url>("url", "Where."),
                  optional<&Arguments::headers>("headers", "With what."),
                  blocks<&Arguments::auth>("auth", "Who."),
                  optional<&Arguments::endpoint>("endpoint", "Where.").hidden(Secrecy::url),
                  optional<&Arguments::word>("word", "Proof.").hidden());
  }
};

std::string mask(std::string text) {
  return mask_secrets(syntax::make_source("c.alloy", std::move(text)),
                      [](std::string_view name) -> const Schema* {
                        return name == "known.kind" ? &schema_of<Arguments> : nullptr;
                      });
}

TEST_CASE("a URL that is put together shows no credentials, and all else") {
  const auto with_url = [](std::string_view url) {
    return mask("known.kind \"a\" {\nurl = " + std::string(url) + "\n}");
  };
  for (const std::string_view url :
       {R"("https://ann:" + "hunter2" + "@host")", R"("http://" + user + ":hunter2@host")",
        R"(string.format("http://%s:%s@%s", "ann", "hunter2", {a = "host"}[stage]))",
        R"("http://host/" + path + "?token=hunter2")"})
    CHECK_MESSAGE(!with_url(url).contains("hunter2"), url);
  CHECK(with_url(R"("http://" + host + ":80/push")").contains(":80/push"));
  CHECK(with_url(R"(array.concat([{a = "http://a"}], [{b = "ops@host"}]))").contains("ops@host"));
}

TEST_CASE("excerpts keep their columns and lose their secrets, also if they can't be parsed") {
  const auto find_schema = [](std::string_view) { return &schema_of<Arguments>; };
  CHECK(mask_for_excerpts(R"(known.kind "a" {
  url = "https://ann:hunter2@host/" oops
  word = "ab" +
    `c
d`
  headers = {"X-Token" = "e", "Accept" = "f"}
  // password = "old"
  password = 'g' // ann's
  bearer_token = "open
  username = "ann")",
                          find_schema) == R"(known.kind "a" {
  url = "https://ann:xxxxx@host/" oops
  word = "**" +
    `*
*`
  headers = {"X-Token" = "*", "Accept" = "f"}
  // password = "***"
  password = '*' // ann's
  bearer_token = "****
  username = "ann")");
}

TEST_CASE("excerpts hide the strings of arguments that may be secrets under any name") {
  const auto find_schema = [](std::string_view name) {
    return name == "known.kind" ? &schema_of<Arguments> : nullptr;
  };
  for (const std::string text :
       {"locals { a = to_secret(\"hunter2\") }", "locals { a = to_secret(\"hunter2\") oops",
        "declare \"d\" { }\nd \"a\" { loki = \"hunter2\" }",
        "known.kind \"a\" { password \"hunter2\" }", "known.kind \"a\" { pasword = \"hunter2\" }",
        "known.kind \"a\" { password =\n\"hunter2\" oops"}) {
    const std::string masked = mask_for_excerpts(text, find_schema);
    CHECK_MESSAGE(masked.find("*******") == text.find("hunter2"), masked);
  }
}

TEST_CASE("excerpts hide a secret that lacks its quotation marks, but no reference or call") {
  const auto masked = [](std::string text) {
    return mask_for_excerpts(std::move(text), [](auto) { return nullptr; });
  };
  CHECK(masked("token = glsa_1a/b+c== // the old one") == "token = ************* // the old one");
  CHECK(masked("token: hvs.CAESIJ\nurl: a") == "token: **********\nurl: a");
  CHECK(masked("password 12345678") == "password ********");
  CHECK(masked(R"({Authorization = Bearer abc, a = b})") == "{Authorization = ****** ***, a = b}");
  for (const std::string text : {"token = local.file.apiKey.content", "token = locals.apiKey",
                                 "token = coalesce(argument.a.value, null)", "is_secret = true",
                                 "max_tokens = 100", "// the password is in a file"})
    CHECK(masked(text) == text);
}

TEST_CASE("what is masked in place leaves everything on its line") {
  const auto source = syntax::make_source("c.alloy", R"(/* a
comment */ local.file "a" {
  filename = `x
y`
  other = sys.env("A") // note
}
)");
  const std::string masked = mask_secrets_in_place(source, [](auto) { return nullptr; });
  CHECK(std::ranges::count(masked, '\n') == std::ranges::count(source->text, '\n'));
  CHECK(masked.find("comment") == std::string::npos);
  CHECK(masked.find("note") == std::string::npos);
  CHECK(masked.find("x") == std::string::npos);
  CHECK(masked.find("\n  other = ") != std::string::npos);
}

}  // namespace

TEST_CASE("strings for secret arguments are masked, others stay") {
  CHECK(mask("known.kind \"a\" {\n"
             "  url = \"http://x\"\n"
             "  auth {\n"
             "    username = \"ann\"\n"
             "    password = string.join([\"pw\", \"pw\"], \"-\")\n"
             "  }\n"
             "}\n") ==
        "known.kind \"a\" {\n"
        "\turl = \"http://x\"\n\n"
        "\tauth {\n"
        "\t\tusername = \"ann\"\n"
        "\t\tpassword = string.join([\"(secret)\", \"(secret)\"], \"(secret)\")\n"
        "\t}\n"
        "}\n");
}

TEST_CASE("credentials among the headers are masked") {
  const auto masked = mask(
      "known.kind \"a\" {\n"
      "  headers = {\"Authorization\" = \"Bearer x1\", \"X-Api-Key\" = \"x1\",\n"
      "    \"X-Scope-OrgID\" = \"team\"}\n}\n");
  CHECK_FALSE(masked.contains("x1"));
  CHECK(masked.contains("team"));
}

TEST_CASE("strings of unknown use are masked, inside declares too") {
  const auto masked = mask(
      "declare \"d\" {\n"
      "  argument \"x\" {\n    default = \"one\"\n  }\n"
      "  known.kind \"a\" {\n    url = \"two\"\n  }\n"
      "}\n"
      "d \"e\" {\n  x = \"three\"\n}\n"
      "foreach \"f\" {\n  collection = [\"four\"]\n  var = \"v\"\n"
      "  template {\n    d \"g\" {\n      x = \"five\"\n    }\n  }\n}\n");
  for (const char* secret : {"one", "three", "four", "five"})
    CHECK(masked.find(secret) == std::string::npos);
  CHECK(masked.find("two") != std::string::npos);
}

TEST_CASE("comments go, and credentials within URLs are masked") {
  CHECK(mask("// password = \"old\"\n"
             "known.kind \"a\" { // old\n"
             "  url = \"https://ann:pw@host/\" /* old\n old */\n"
             "}\n// old") == "known.kind \"a\" {\n\turl = \"https://ann:xxxxx@host/\"\n}\n");
}

TEST_CASE("a text that cannot be parsed is not shown at all") {
  CHECK(mask("a = \"pw") == "// This file can't be parsed.\n");
}

TEST_CASE("what is marked as hidden is masked, whatever its type") {
  CHECK(mask("known.kind \"a\" {\nword = \"private\"\n}").contains("word = \"(secret)\""));
  CHECK(mask("known.kind \"a\" {\nendpoint = \"http://h/p?k=private\"\n}")
            .contains("\"http://h/p?k=xxxxx\""));
  CHECK_FALSE(mask("known.kind \"a\" {\nendpoint = \"http://h/p?k=\" + \"private\"\n}")
                  .contains("private"));
}

}  // namespace alloy::app
