#include "app/pages/trial_api.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/test_variable.h"
#include "base/text.h"

namespace alloy::app {
namespace {

struct Trials {
  Executor executor{1};
  ManualClock clock;
  SeriesStore store;
  HttpRouter router;

  Trials() { add_trial_routes(router, "/", store, {executor.blocking(), clock, {}}); }

  static Task<> ask(const HttpRouter* router, net::ServerRequest request, std::string* answer) {
    *answer = (co_await router->handle(std::move(request))).body;
  }
  std::string post(std::string path, std::string_view key, std::string_view blocks,
                   std::string_view rest) {
    std::string body = fmt::format("{{\"{}\":", key);
    append_json_string(body, blocks);
    body += fmt::format(",{}}}", rest);
    std::string answer;
    executor.run(ask(&router,
                     {.method = "POST", .path = std::move(path), .body = net::make_body(body)},
                     &answer));
    return answer;
  }
  std::string stages(std::string_view blocks) {
    return post("/logs/try", "stages", blocks, R"("labels":{},"lines":["a \"line\""])");
  }
  std::string in_template(std::string_view text) {
    return stages(fmt::format("stage.template {{\nsource = \"s\"\ntemplate = `{}`\n}}", text));
  }
  std::string rules(std::string_view blocks) {
    return post("/relabel/try", "rules", blocks, R"("labels":{"a":"value"})");
  }
};

std::string times(size_t count, std::string_view text) {
  std::string all;
  while (count-- > 0) all += text;
  return all;
}

}  // namespace

TEST_CASE("trials can't read the environment") {
  const TestVariable variable("TRIED", "private");
  Trials trials;
  const auto label = [&](std::string_view value) {
    return trials.stages(fmt::format("stage.static_labels {{ values = {{ a = {} }} }}", value));
  };
  CHECK(label(R"(string.to_upper("shown"))").contains("SHOWN"));
  CHECK(label(R"(sys.env("TRIED"))").contains("sys.env can't be used here"));
  for (const char* way : {R"(env("TRIED"))", R"(sys["env"]("TRIED"))", R"((sys).env("TRIED"))"})
    CHECK_MESSAGE(label(way).contains("\"error\""), way);
  CHECK(trials.rules("rule {\ntarget_label = \"b\"\nreplacement = sys.env(\"TRIED\")\n}")
            .contains("can't be used here"));
  CHECK(
      trials.in_template(R"({{ printf "%s-%05d" (ToUpper "shown") 7 }})").contains("SHOWN-00007"));
  CHECK(trials.in_template(R"({{ env "TRIED" }})").contains("can't be used here"));
  CHECK(trials.in_template(R"({{ expandenv "$TRIED" }})").contains("can't be used here"));
  CHECK(trials.stages("stage.replace {\nexpression = \"(a)\"\nreplace = `{{ env \"TRIED\" }}`\n}")
            .contains("can't be used here"));
}

TEST_CASE("trials end before a small text has become a large one") {
  Trials trials;
  for (const std::string& text : std::vector<std::string>{
           R"({{ $a := repeat 50000 "a" }}{{ replace "a" $a $a }})",
           R"({{ $a := repeat 50000 "a" }}{{ regexReplaceAll "a" $a $a }})",
           R"({{ printf (repeat 20000 "%99999[1]d") 1 }})",
           "{{ $a := list 1 }}" + times(60, "{{ $a = list $a $a }}") + "{{ $a }}"}) {
    const std::string answer = trials.in_template(text);
    CHECK_MESSAGE(answer.contains("the template does too much"), text);
  }
  const std::string doubling = times(60, "stage.pack { labels = [\"a\"] }\n");
  CHECK(trials.stages("stage.match {\nselector = `{a=\"\"}`\n" + doubling + "}")
            .contains("too much"));
  CHECK(trials.stages("stage.json { expressions = { a = \"@" + times(40, "|[@,@]") + "\" } }")
            .contains("too much"));
  const std::string_view joining =
      "rule {\nsource_labels = [\"a\", \"a\"]\ntarget_label = \"a\"\n}\n";
  CHECK(trials.rules(times(2, joining)).contains("value;value;value;value"));
  CHECK(trials.rules(times(60, joining)).contains("too much"));
}

TEST_CASE("a trial says where a parser finds nothing") {
  Trials trials;
  CHECK(trials.stages(R"x(stage.regex { expression = "(?P<n>[0-9])" })x")
            .contains(R"("unmatched":true)"));
  CHECK(trials.stages(R"x(stage.regex { expression = "(?P<n>a)" })x")
            .contains(R"("unmatched":false)"));
}

}  // namespace alloy::app
