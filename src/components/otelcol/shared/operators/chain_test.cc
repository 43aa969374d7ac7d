#include "components/otelcol/shared/operators/chain.h"

#include <random>

#include <doctest/doctest.h>

#include "components/otelcol/shared/operators/batch_encoding.h"
#include "components/otelcol/shared/operators/operator_failures.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::operators {
namespace {

// A chain of one operator whose settings are all texts.
struct OneOperator {
  explicit OneOperator(std::initializer_list<std::pair<const char*, const char*>> texts) {
    std::map<std::string, Value> settings;
    for (const auto& [name, text] : texts) settings[name] = Value::string(text);
    chain = Chain::create({settings}, {clock, Logger(), nullptr, &failures, &findings}).value();
  }

  const std::vector<Entry>& process(std::initializer_list<std::string_view> lines,
                                    AnyKind kind = AnyKind::text) {
    for (const std::string_view line : lines) {
      Entry entry;
      entry.body = kind == AnyKind::text ? AnyValue::text(line) : AnyValue::bytes(line);
      entry.attributes.push_back(batch.scratch,
                                 {"log.file.path", AnyValue::text("/a_b_c/d/0.log")});
      chain->process({&entry, 1}, batch);
    }
    return batch.entries;
  }

  ManualClock clock;
  MetricRegistry metrics;
  OperatorFailures failures{metrics};
  std::vector<std::string> findings;
  std::unique_ptr<Chain> chain;
  Batch batch;
};

}  // namespace

TEST_CASE("open lines of many files are flushed in portions") {
  OneOperator container({{"type", "container"}});
  const std::string line = "2024-07-01T12:00:00Z stdout P " + std::string(100'000, 'x');
  for (int i = 0; i < 100; ++i) {
    const std::string path = "/a_b_c/d/" + std::to_string(i) + ".log";
    Entry entry;
    entry.body = AnyValue::text(line);
    entry.attributes.push_back(container.batch.scratch, {"log.file.path", AnyValue::text(path)});
    container.chain->process({&entry, 1}, container.batch);
  }
  size_t records = 0;
  for (bool has_more = true; has_more;) {
    Batch portion;
    container.chain->flush(SteadyTime::max(), portion);
    CHECK(portion.scratch.bytes() < 3'000'000);
    records += portion.entries.size();
    has_more = portion.has_more;
  }
  CHECK(records == 100);
}

TEST_CASE("the container operator joins the parts of each stream by themselves") {
  OneOperator container({{"type", "container"}});
  const auto& entries = container.process({"2024-07-01T12:00:00Z stdout P select * ",
                                           "2024-07-01T12:00:00Z stderr F warning",
                                           "2024-07-01T12:00:00Z stdout F from t"});
  REQUIRE(entries.size() == 2);
  CHECK(entries[0].body.as_text() == "warning");
  CHECK(entries[1].body.as_text() == "select * from t");
  CHECK(container.chain->is_cut_line("2024-07-01T12:00:00Z stdout P select * "));
  CHECK_FALSE(container.chain->is_cut_line("2024-07-01T12:00:00Z stdout F from t "));
}

TEST_CASE("records that are too long to join are counted when they are cut") {
  const auto splits = [](OneOperator& one, const char* id) {
    return one.metrics.counter("otelcol_operator_split_records_total", "", {{"operator_id", id}})
        .value();
  };
  OneOperator container({{"type", "container"}, {"max_log_size", "4B"}});
  container.process(
      {"2024-07-01T12:00:00Z stdout P too long", "2024-07-01T12:00:00Z stdout F end"});
  CHECK(splits(container, "container") == 1);
  OneOperator joining({{"type", "recombine"},
                       {"combine_field", "body"},
                       {"is_last_entry", "body == 'end'"},
                       {"max_log_size", "4B"}});
  CHECK(joining.process({"abc", "end"}).size() == 1);
  CHECK(splits(joining, "recombine") == 0);
  CHECK(joining.process({"abc", "def", "end"}).size() == 3);
  CHECK(splits(joining, "recombine") == 1);
}

TEST_CASE("a time that doesn't fit is counted instead of wrapping around") {
  OneOperator epoch(
      {{"type", "time_parser"}, {"parse_from", "body"}, {"layout_type", "epoch"}, {"layout", "s"}});
  CHECK(epoch.process({"1700000000"}).at(0).time_ns == 1'700'000'000'000'000'000);
  CHECK_FALSE(epoch.failures.debug_info());
  CHECK(epoch.process({"1700000000123"}).at(1).time_ns == 0);
  CHECK(epoch.failures.debug_info());
  OneOperator date({{"type", "time_parser"}, {"parse_from", "body"}, {"layout", "%Y-%m-%d"}});
  CHECK(date.process({"0001-01-01"}).at(0).time_ns == 0);
  CHECK(date.failures.debug_info());
}

TEST_CASE("a layout that has the month in the place of the minute is reported") {
  const OneOperator time(
      {{"type", "time_parser"}, {"parse_from", "body"}, {"layout", "%Y-%m-%d %H:%m:%S"}});
  CHECK(time.findings == std::vector<std::string>{"the layout has %m twice"});
}

TEST_CASE("recombine counts a record without its field, and passes it on") {
  OneOperator joining({{"type", "recombine"},
                       {"combine_field", "attributes.none"},
                       {"is_first_entry", "true"},
                       {"on_error", "drop"}});
  CHECK(joining.process({"a"}).size() == 1);
  CHECK(joining.failures.debug_info());
}

TEST_CASE("operators read line breaks inside the values of JSON and CSV") {
  OneOperator json({{"type", "json_array_parser"}, {"header", "id,text"}});
  const AnyValue* text = json.process({"[1,\n\"a\\\"\n\tb\"]"}).at(0).attributes.find("text");
  REQUIRE(text != nullptr);
  CHECK(text->as_text() == "a\"\n\tb");
  OneOperator csv({{"type", "csv_parser"}, {"header", "id,text"}});
  text = csv.process({"1,a\nb"}).at(0).attributes.find("text");
  REQUIRE(text != nullptr);
  CHECK(text->as_text() == "a\nb");
}

TEST_CASE("a header that a record brings has no more fields than a row may have") {
  std::string log;
  const auto sink = std::make_shared<LogSink>([&](std::string_view line) { log += line; });
  sink->configure(LogLevel::info, LogFormat::logfmt);
  ManualClock clock;
  const std::map<std::string, Value> settings = {{"type", Value::string("csv_parser")},
                                                 {"header_attribute", Value::string("h")}};
  const auto chain = Chain::create({settings}, {clock, Logger(sink)}).value();
  const std::string commas(500'000, ',');
  Batch batch;
  Entry entry;
  entry.body = AnyValue::text("1,2");
  entry.attributes.push_back(batch.scratch, {"h", AnyValue::text(commas)});
  chain->process({&entry, 1}, batch);
  CHECK(log.contains("too many fields"));
}

TEST_CASE("the parsers of CSV, lists of JSON and times also read bytes") {
  OneOperator csv({{"type", "csv_parser"}, {"header", "id,text"}});
  CHECK(csv.process({"1,a"}, AnyKind::bytes).at(0).attributes.find("text") != nullptr);
  OneOperator json({{"type", "json_array_parser"}, {"header", "id,text"}});
  CHECK(json.process({"[1,2]"}, AnyKind::bytes).at(0).attributes.find("text") != nullptr);
  OneOperator date({{"type", "time_parser"}, {"parse_from", "body"}, {"layout", "%Y-%m-%d %z"}});
  CHECK(date.process({"1970-01-02 Z"}, AnyKind::bytes).at(0).time_ns == 86'400'000'000'000);
  OneOperator epoch(
      {{"type", "time_parser"}, {"parse_from", "body"}, {"layout_type", "epoch"}, {"layout", "s"}});
  CHECK(epoch.process({"2"}, AnyKind::bytes).at(0).time_ns == 2'000'000'000);
}

TEST_CASE("uri_parser fails for a malformed query without a path") {
  OneOperator parser({{"type", "uri_parser"}, {"on_error", "drop"}});
  const auto& entries = parser.process({"?a=1&b;c", "?a=%zz", "/p?a=1&b;c"});
  REQUIRE(entries.size() == 1);
  CHECK(entries[0].attributes.find("query")->to_text() == R"({"a":["1"]})");
}

TEST_CASE("a time with a month and a day in numbers is not taken for one of today") {
  OneOperator parser({{"type", "time_parser"},
                      {"parse_from", "body"},
                      {"layout", "%m-%d %H"},
                      {"location", "UTC"}});
  const auto& entries = parser.process({"06-01 10", "06-02 10"});
  CHECK(entries.at(1).time_ns - entries.at(0).time_ns == 86'400'000'000'000);
}

TEST_CASE("strictly, the time layout of an operator has to read its own output") {
  const auto findings = [](const char* type, const char* layout) {
    const std::map<std::string, Value> settings = {{"type", Value::string("time_parser")},
                                                   {"parse_from", Value::string("body")},
                                                   {"layout_type", Value::string(type)},
                                                   {"layout", Value::string(layout)}};
    return check_strictly("operators", {settings}).size();
  };
  CHECK(findings("gotime", "2006-01-02 15:04:05") == 0);
  CHECK(findings("strptime", "%Y-%m-%d") == 0);
  CHECK(findings("epoch", "s") == 0);
  for (const char* layout : {"2024-01-02 15:04:05", "yyyy-MM-dd", "%Y-%m-%d"})
    CHECK(findings("gotime", layout) == 1);
  CHECK(findings("strptime", "yyyy-MM-dd") == 1);
  CHECK(findings("strptime", "%d %I:%M %p") == 0);
  CHECK(findings("strptime", "%d %I:%M") == 1);
}

TEST_CASE("with parse_ints, integers beyond 64 bits keep their digits") {
  OneOperator json({{"type", "json_parser"}});
  const std::map<std::string, Value> settings = {{"type", Value::string("json_parser")},
                                                 {"parse_ints", Value::boolean(true)}};
  json.chain = Chain::create({settings}, {json.clock, Logger()}).value();
  const auto& attributes =
      json.process({R"({"a":123456789012345678901234567890,"b":1})"}).at(0).attributes;
  REQUIRE(attributes.find("b")->is(AnyKind::integer));
  CHECK(attributes.find("a")->to_text() == "123456789012345678901234567890");
}

TEST_CASE("the container operator's shortcuts don't change a record") {
  std::mt19937 random(1);
  const auto one_of = [&](std::initializer_list<const char*> texts) {
    return texts.begin()[random() % texts.size()];
  };
  for (const char* format : {"", "crio", "containerd", "docker"}) {
    OneOperator quick({{"type", "container"}, {"format", format}});
    for (int i = 0; i < 300; ++i) {
      // It has seen no path yet, and its `body` rules the shortcut out without any other effect.
      OneOperator general({{"type", "container"}, {"format", format}, {"body", "attributes.none"}});
      std::string line =
          one_of({"2024-07-01T12:00:00.5Z", "2024-07-01T12:00:00+02:00", "noon", "{"});
      line += one_of({" stdout F", " stderr F", " stdout F", " stdin F"});
      line += one_of({"", " ", "  a b "});
      const std::string path = one_of({"/a_b_c/d/0.log", "/x/n\xff_pod_1f/app/12.log", "/a.log"});
      const char* key = one_of({"a", "b", "c", "time", "stream", "log", "logtag", "log.iostream"});
      const char* resource_key = one_of({"host", "k8s.pod.name"});
      const auto encoded_by = [&](OneOperator& one) {
        Batch batch;
        Entry entry{.body = AnyValue::text(line)};
        entry.attributes.push_back(batch.scratch, {key, AnyValue::text("before")});
        entry.attributes.push_back(batch.scratch, {"log.file.path", AnyValue::text(path)});
        entry.resource.push_back(batch.scratch, {resource_key, AnyValue::text("before")});
        one.chain->process({&entry, 1}, batch);
        return encode(batch).encoded;
      };
      REQUIRE(encoded_by(quick) == encoded_by(general));
    }
  }
}

TEST_CASE("records are encoded under their resource and scope, like those of a builder") {
  const std::string text(20'000, 'x');
  const AnyValue values[] = {
      {}, AnyValue::text("1"), AnyValue::text("2"), AnyValue::bytes("1"), AnyValue::integer(1)};
  std::mt19937 random(1);
  for (size_t count = 0; count < 100; ++count) {
    Batch batch;
    TelemetryBuilder<otlp::LogRecord> builder;
    std::map<size_t, otlp::ScopeItems<otlp::LogRecord>*> scopes;
    const auto some_text = [&] {
      return AnyValue::text({text.data(), text.size() >> random() % 16});
    };
    for (size_t i = 0; i < count; ++i) {
      const size_t kind = random() % (2 * std::size(values));
      Entry entry{.body = some_text(), .time_ns = i, .scope_name = kind % 2 == 0 ? "" : "s"};
      entry.attributes.push_back(batch.scratch, {"a", some_text()});
      if (kind >= 2) entry.resource.push_back(batch.scratch, {"r", values[kind / 2]});
      batch.entries.push_back(entry);
      if (!scopes.contains(kind)) {
        auto& resource = builder.add_resource();
        if (kind >= 2) resource.resource.edit().attributes = entry.resource;
        scopes[kind] = &builder.add_scope(resource);
        if (kind % 2 != 0) scopes[kind]->scope.edit().name = entry.scope_name;
      }
      builder.add(*scopes[kind]) = {
          .time_unix_nano = i, .body = entry.body, .attributes = entry.attributes};
    }
    REQUIRE(encode(batch).encoded == builder.build().encoded);
  }
}

}  // namespace alloy::otelcol::operators
