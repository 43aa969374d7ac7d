// Single stages change lines as their arguments say.
#include "components/loki/process/pipeline.h"
#include "components/loki/process/stages/metrics_stage.h"
#include "components/loki/process/testing/process_fixture.h"

namespace alloy {
namespace {

using Lines = std::vector<std::string>;

// Sends lines through the stages and returns those that come out.
Lines through(std::string_view stages, std::vector<std::string_view> lines) {
  ProcessFixture process;
  REQUIRE(process.configure(stages));
  REQUIRE(process.send(std::move(lines)));
  return process.sink->take();
}

// The times that entries get from the member "t" of their lines, in nanoseconds.
std::vector<int64_t> times_of(std::vector<std::string_view> lines) {
  ProcessFixture process;
  REQUIRE(process.configure(R"(
    stage.json { expressions = {t = ""} }
    stage.timestamp {
      source           = "t"
      format           = "Unix"
      fallback_formats = ["2006-01-02"]
    }
  )"));
  REQUIRE(process.send(std::move(lines)));
  return process.sink->times();
}

}  // namespace

TEST_CASE("stage.truncate says in the extracted values what it has cut") {
  CHECK(through(R"(
    stage.truncate {
      rule { limit = "2B" }
    }
    stage.static_labels { values = {long = "label"} }
    stage.truncate {
      rule {
        limit       = "3B"
        source_type = "label"
      }
    }
    stage.template {
      source   = "text"
      template = "{{ .Entry }} {{ .truncated }}"
    }
    stage.output { source = "text" }
  )",
                {"x", "long"}) ==
        Lines{R"({job="t", long="lab"} x label)", R"({job="t", long="lab"} lo label,line)"});
}

TEST_CASE("stage.docker knows its members in any spelling") {
  CHECK(
      through("stage.docker { }",
              {R"({"log":"a","stream":"s"})", R"({"Log":"b","STREAM":"s"})", R"({"Log":5})"}) ==
      Lines{R"({job="t", stream="s"} a)", R"({job="t", stream="s"} b)", R"({job="t"} {"Log":5})"});
}

TEST_CASE("stage.replace fills empty lines, too") {
  CHECK(through(R"--(stage.replace {
    expression = "^()"
    replace    = "> "
  })--",
                {std::string_view(), "x"}) == Lines{R"({job="t"} > )", R"({job="t"} > x)"});
}

TEST_CASE("the replacements in one line share their limit of steps, beyond which it is dropped") {
  const std::string stage = R"--(stage.replace {
    expression = "(a)"
    replace    = "{{ range until 100000 }}{{ end }}b"
  })--";
  ProcessFixture process;
  REQUIRE(process.configure(stage));
  REQUIRE(process.send({"a", std::string(50, 'a'), "next a"}));
  CHECK((process.sink->take() == Lines{R"({job="t"} b)", R"({job="t"} next b)"}));
  CHECK(process.harness.metric("alloy_loki_process_too_costly_lines_total") == 1);
}

TEST_CASE("a match that is too long for its mask doesn't go on as it is") {
  ProcessFixture process;
  REQUIRE(process.configure(R"--(stage.replace {
    expression = "key=(a+)"
    replace    = "{{ repeat (len .Value) \"*\" }}"
  })--"));
  REQUIRE(process.send({"key=" + std::string(1'100'000, 'a'), "key=aa"}));
  CHECK((process.sink->take() == Lines{R"({job="t"} key=**)"}));
}

TEST_CASE("stage.metrics keeps one metric of each name, and counters never fall") {
  ProcessFixture process;
  REQUIRE(process.configure(R"(
    stage.json { expressions = {n = ""} }
    stage.label_drop { values = ["job"] }
    stage.metrics {
      metric.counter {
        name   = "n"
        action = "inc"
      }
      metric.counter {
        name   = "n"
        prefix = "my_"
        action = "add"
      }
    }
  )"));
  REQUIRE(process.send({R"({"n":2})", R"({"n":-1})", R"({"n":"1_000"})"}));
  CHECK(process.harness.metric("my_n") == 1002);
  CHECK(process.harness.metric("loki_process_custom_n") == 0);
}

TEST_CASE("stage.metrics shows one series for lines that differ only in internal labels") {
  ProcessFixture process;
  REQUIRE(process.configure(R"(
    stage.json { expressions = {t = "", n = ""} }
    stage.tenant { source = "t" }
    stage.metrics {
      metric.counter {
        name      = "lines"
        prefix    = "my_"
        match_all = true
        action    = "inc"
      }
      metric.histogram {
        name    = "n"
        prefix  = "my_"
        buckets = [1, 5]
      }
    }
  )"));
  REQUIRE(process.send({R"({"t":"a","n":1})", R"({"t":"b","n":1})", R"({"t":"b","n":3})"}));
  CHECK(process.harness.metric("my_lines") == 3);
  CHECK(process.harness.metric("my_n") == 2);  // Of the first bucket.
  REQUIRE(process.send({R"({"t":"a","n":"NaN"})"}));
  CHECK(process.harness.metric("my_n") == 2);  // What is no number has only the last one.
}

TEST_CASE("stage.timestamp takes no time that nanoseconds can't reach") {
  CHECK(times_of({R"({"t":1700000000000})", R"({"t":"0001-01-01"})", R"({"t":"1970-01-02"})"}) ==
        std::vector<int64_t>{1, 1, 86'400'000'000'000});
}

TEST_CASE("stage.timestamp finds the year that a time lacks: the last in which it has been") {
  // Returns the year that the stage finds for this text at this time (in Unix seconds).
  const auto year_of = [](int64_t now, std::string_view text) {
    ProcessFixture process;
    const Duration ahead =
        std::chrono::seconds(now) - process.harness.clock().wall().time_since_epoch();
    process.harness.clock().advance(ahead);
    REQUIRE(process.configure(R"--(
      stage.regex { expression = "^(?P<t>.{15})" }
      stage.timestamp {
        source = "t"
        format = "Jan _2 15:04:05"
      }
    )--"));
    REQUIRE(process.send({text}));
    return 1970 + process.sink->times().at(0) / 1'000'000'000 / 31'556'952;
  };
  constexpr int64_t december_23_2026 = 1'798'000'000;
  constexpr int64_t january_3_2027 = december_23_2026 + 11 * 86400;
  CHECK(year_of(december_23_2026, "Jan 27 10:00:00 x") == 2026);
  CHECK(year_of(december_23_2026, "Dec 24 10:00:00 x") == 2026);
  CHECK(year_of(december_23_2026 + 8 * 86400, "Jan  1 10:00:00 x") == 2027);
  CHECK(year_of(january_3_2027, "Dec 31 10:00:00 x") == 2026);
  CHECK(year_of(january_3_2027, "Oct  5 10:00:00 x") == 2026);
  CHECK(year_of(january_3_2027, "Feb 29 10:00:00 x") == 2024);
}

TEST_CASE("stage.labels and stage.static_labels want to be told something") {
  const auto error = [](std::string_view stage) {
    ProcessFixture process;
    const auto configured = process.configure(stage);
    return configured ? std::string() : configured.error().message();
  };
  CHECK(error("stage.labels { values = null }").ends_with("label stage config cannot be empty"));
  CHECK(error("stage.static_labels { values = null }")
            .ends_with("static_labels stage config cannot be empty"));
  CHECK(error("stage.labels { values = {} }").empty());
  CHECK(error("stage.static_labels { values = {} }").empty());
}

TEST_CASE("stage.pack and stage.json write as json-iterator does") {
  CHECK(through(R"(
    stage.json { expressions = {a = ""} }
    stage.pack {
      labels           = ["a"]
      ingest_timestamp = false
    }
  )",
                {"{\"a\":[1e-7]}", "\b"}) ==
        Lines{R"({job="t"} {"a":"[1e-07]","_entry":"{\"a\":[1e-7]}"})",
              R"({job="t"} {"_entry":"\u0008"})"});
}

TEST_CASE("stage.timestamp keeps lines of 1970 apart, too") {
  CHECK(times_of({R"({"t":0})", R"({"t":0})", "no time"}) == std::vector<int64_t>{0, 1, 2});
}

TEST_CASE("stage.json keeps the digits of integers") {
  CHECK(
      through(R"(
    stage.json { expressions = {a = "", b = "", c = "", large = "a > `5`"} }
    stage.labels { values = {a = "", b = "", c = "", large = ""} }
    stage.output { source = "a" }
  )",
              {R"({"a":9007199254740993,"b":-18446744073709551617,"c":[1766808000123456789]})"}) ==
      Lines{R"({a="9007199254740993", b="-18446744073709551617", c="[1766808000123456789]", )"
            R"(job="t", large="true"} 9007199254740993)"});
}

TEST_CASE("stage.json compares integers by all their digits") {
  CHECK(through("stage.json { expressions = {same = \"a == `9007199254740992`\"} }\n"
                "stage.output { source = \"same\" }",
                {R"({"a":9007199254740993})"}) == Lines{R"({job="t"} false)"});
}

TEST_CASE("stage.luhn stops at the budget, and leaves room for the next lines") {
  ProcessFixture process;
  REQUIRE(process.configure("stage.luhn {\nmin_length = 1\nreplacement = \"" +
                            std::string(100'000, '*') + "\"\n}"));
  std::string numbers;
  for (int i = 0; i < 2000; ++i) numbers += "0 ";
  REQUIRE(process.send({numbers, "next"}));
  CHECK((process.sink->take() == Lines{R"({job="t"} next)"}));
  CHECK(process.harness.metric("alloy_loki_process_too_costly_lines_total") == 1);
}

TEST_CASE("the former versions of lines don't add up in a large batch") {
  std::string stages =
      "stage.regex { expression = \"^(?P<n>[0-9]+)\" }\n"
      "stage.structured_metadata { values = {n = \"\"} }\n";
  for (int i = 0; i < 60; ++i)
    stages +=
        "stage.template {\nsource = \"t\"\ntemplate = \"{{ .Entry }}!\"\n}\n"
        "stage.output { source = \"t\" }\n";
  ProcessFixture process;
  REQUIRE(process.configure(stages + "stage.labels { values = {n = \"\"} }"));
  Lines lines;
  Lines expected;
  for (int i = 0; i < 300; ++i) {
    lines.push_back(std::to_string(i) + std::string(20'000, 'x'));
    expected.push_back(fmt::format(R"({{job="t", n="{}"}} {}{:!<60})", i, lines.back(), ""));
  }
  REQUIRE(process.send({lines.begin(), lines.end()}));
  CHECK((process.sink->take() == expected));
}

TEST_CASE("stage.json counts a line on which an expression fails") {
  ProcessFixture process;
  REQUIRE(process.configure("stage.json { expressions = {a = \"abs(a)\"} }"));
  REQUIRE(process.send({R"({"a":"no number"})"}));
  CHECK(process.harness.shown_debug_info().contains("no number"));
}

TEST_CASE("input that a stage can't use is counted, with an example") {
  const std::string extract = "stage.regex { expression = \"(?P<t>.*)\" }\n";
  for (const std::string& stages :
       Lines{"stage.cri { }", "stage.docker { }", "stage.split_json { }",
             "stage.json { expressions = {a = \"\"} }", "stage.output { source = \"none\" }",
             "stage.tenant { source = \"none\" }", "stage.labels { values = {none = \"\"} }",
             "stage.structured_metadata { values = {none = \"\"} }",
             "stage.multiline { firstline = \"^never\" }",
             "stage.replace {\nsource = \"none\"\nexpression = \"(a)\"\n}",
             "stage.regex { expression = \"(?P<message>XYZT)\" }\nstage.eventlogmessage { }",
             extract + "stage.metrics {\nmetric.gauge {\nname = \"t\"\naction = \"set\"\n}\n}",
             extract + "stage.timestamp {\nsource = \"t\"\nformat = \"RFC3339\"\n}",
             extract + "stage.timestamp {\nsource = \"t\"\nformat = \"2006-01-02 15:04 MST\"\n}"}) {
    CAPTURE(stages);
    ProcessFixture process;
    REQUIRE(process.configure(stages));
    REQUIRE(process.send({"2026-01-07 03:00 XYZT"}));
    const std::string shown = process.harness.shown_debug_info();
    CHECK(shown.contains("2026-01-07 03:00 XYZT"));
    CHECK_MESSAGE(
        shown.contains(R"("lines_unmatched","type":"attr","value":{"type":"number","value":1})"),
        shown);
    CHECK(process.harness.metric("loki_process_unmatched_lines_total") == 1);
  }
}

TEST_CASE("each stage warns once of input that it can't use, without its text") {
  namespace stages = loki::process;
  Lines log;
  const auto sink =
      std::make_shared<LogSink>([&](std::string_view line) { log.emplace_back(line); });
  sink->configure(LogLevel::info, LogFormat::logfmt);
  ProcessFixture process;
  MetricRegistry metrics;
  Clock& clock = process.harness.clock();
  stages::CustomMetrics custom(metrics, clock, Logger(), process.harness.services(), "");
  std::vector<stages::StageArguments> arguments(2);
  for (auto& stage : arguments) stage.cri.emplace();
  const auto pipeline = stages::Pipeline::create(arguments, metrics, custom, Logger(sink),
                                                 process.store, clock, nullptr)
                            .value();
  LogBatchBuilder batch;
  const Label labels[] = {{"job", "t"}};
  const Series* series = batch.hold(process.store.intern(labels));
  for (int i = 0; i < 3; ++i)
    batch.entries().push_back({.labels = series, .timestamp_ns = 1, .line = "private"});
  stages::Run run(process.store, clock);
  run.begin(nullptr);
  pipeline->process(batch.batch(nullptr), run);
  REQUIRE(log.size() == 2);
  CHECK(log[0].contains("stage=cri"));
  CHECK_FALSE(log[0].contains("private"));
  CHECK(metrics.counter("loki_process_unmatched_lines_total", "", {{"stage", "cri"}}).value() == 6);
}

TEST_CASE("a time in a finer unit than its format is counted") {
  ProcessFixture process;
  REQUIRE(
      process.configure("stage.regex { expression = \"(?P<t>.*)\" }\n"
                        "stage.timestamp {\nsource = \"t\"\nformat = \"UnixMs\"\n}"));
  REQUIRE(process.send({"1700000000123456", "1700000000123"}));
  CHECK(process.harness.shown_debug_info().contains(
      R"("lines_unmatched","type":"attr","value":{"type":"number","value":1})"));
}

}  // namespace alloy
