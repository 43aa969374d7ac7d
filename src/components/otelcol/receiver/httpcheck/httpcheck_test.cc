#include "components/otelcol/receiver/httpcheck/validation.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_httpcheck;

using otelcol::receiver_httpcheck::judge_body;

TEST_CASE("otelcol.receiver.httpcheck finds values in JSON by their path") {
  const auto passes = [](std::string path, std::string equals) {
    otelcol::receiver_httpcheck::Validation validation = {.json_path = std::move(path),
                                                          .equals = std::move(equals)};
    REQUIRE(validation.validate());
    const std::string body = R"({"a":[{"b":1.5},true],"c.d":"x","none":null})";
    return judge_body(body, {&validation, 1}).failed.empty();
  };
  CHECK(passes("a.0.b", "1.5"));
  CHECK(passes("$.a.1", "true"));
  CHECK(passes("a.#", "2"));
  CHECK(passes("a.0", R"({"b":1.5})"));
  CHECK(passes(R"(c\.d)", "x"));
  CHECK(passes("none", ""));
  CHECK_FALSE(passes("a.0.b", "2"));
  CHECK_FALSE(passes("a.2", ""));
  CHECK_FALSE(passes("A", ""));
  CHECK_FALSE(passes("a.1.b", ""));
}

TEST_CASE("otelcol.receiver.httpcheck counts each expectation, also of an empty body") {
  otelcol::receiver_httpcheck::Validation validation = {.contains = "ok",
                                                        .not_contains = "error",
                                                        .json_path = "a",
                                                        .min_size = 1,
                                                        .max_size = 2,
                                                        .regex = "^o"};
  REQUIRE(validation.validate());
  using Counts = std::map<std::string_view, int64_t>;
  CHECK(judge_body("ok", {&validation, 1}).failed == Counts{{"json_path", 1}});
  CHECK(judge_body("", {&validation, 1}).passed == Counts{{"not_contains", 1}, {"size", 1}});
}

TEST_CASE("otelcol.receiver.httpcheck doesn't parse JSON with millions of values") {
  otelcol::receiver_httpcheck::Validation validation = {.json_path = "0"};
  REQUIRE(validation.validate());
  std::string values = ",1";
  while (values.size() < 8'000'000) values += values;
  CHECK(judge_body("[1" + values + "]", {&validation, 1}).failed.contains("json_path"));
}

TEST_CASE("otelcol.receiver.httpcheck leaves the credentials of a URL out of its metrics") {
  otelcol::TestReceiver receiver(otelcol_receiver_httpcheck, R"(
      target { endpoint = "http://ann:PRIVATE@ADDRESS/?page=7&token=PRIVATE" }
      output { metrics = [test] })");
  std::vector<std::string> batches;
  REQUIRE(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(1s);
    batches = receiver.consumer->take();
    return !batches.empty();
  }));
  CHECK(batches.front().contains("page=7"));
  CHECK_FALSE(batches.front().contains("PRIVATE"));
}

TEST_CASE("otelcol.receiver.httpcheck refuses targets that it can't check") {
  ComponentHarness harness(otelcol_receiver_httpcheck);
  const auto refuses = [&](const std::string& target, std::string_view words) {
    const auto updated = harness.update("target {\n" + target + "\n}\noutput { }");
    return !updated && updated.error().message().contains(words);
  };
  const std::string url = "endpoint = \"http://localhost\"\n";
  CHECK(refuses("", "needs endpoint or endpoints"));
  CHECK(refuses(R"(endpoints = ["localhost:80"])", "begins with http://"));
  CHECK(refuses(url + "validation { }", "must expect something"));
  CHECK(refuses(url + R"(validation { equals = "a" })", "needs a json_path"));
  CHECK(refuses(url + R"(validation { json_path = "a.#.b" })", "only names and indexes"));
  CHECK(refuses(url + R"(validation { regex = "(" })", "missing closing )"));
}

}  // namespace alloy
