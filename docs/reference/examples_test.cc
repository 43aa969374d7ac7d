// Runs the examples in the tables of the pages about OTTL, time formats, templates and expressions
// of operators, and checks that the pages lack no function, path or directive.
#include <algorithm>
#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/file.h"
#include "base/text.h"
#include "components/otelcol/shared/operators/expression_values.h"
#include "ottl/program.h"
#include "ottl/text/time_parser.h"
#include "text/go_strings.h"
#include "text/template/functions.h"
#include "text/template/text_template.h"
#include "wire/otlp_json.h"

namespace alloy {
namespace {

using otlp::Signal;
using ottl::Level;
using Cells = std::vector<std::string>;

std::string page(std::string_view name) {
  return read_file(fmt::format("{}/{}", ALLOY_REFERENCE_DIR, name)).value();
}

// Returns the rows of all tables whose head ends with these columns.
std::vector<Cells> rows_of(std::string_view name, std::string_view head_end) {
  const std::string text = replace_text(page(name), "\\|", "\1", -1);
  std::vector<Cells> rows;
  std::string_view head;
  for (const std::string_view line : split(text, '\n')) {
    if (!line.starts_with('|')) {
      head = {};
    } else if (head.empty()) {
      head = line;
    } else if (head.ends_with(head_end) && !line.starts_with("| ---")) {
      Cells& cells = rows.emplace_back();
      for (const std::string_view cell : split(line.substr(1, line.size() - 2), '|')) {
        cells.push_back(replace_text(trim(cell), "\1", "|", -1));
      }
    }
  }
  REQUIRE(!rows.empty());
  return rows;
}

// Returns the parts of a cell that stand between backticks.
Cells code_of(std::string_view cell) {
  Cells code;
  const auto parts = split(cell, '`');
  for (size_t i = 1; i < parts.size(); i += 2) code.emplace_back(parts[i]);
  return code;
}

std::string sample_of(Signal signal) {
  constexpr std::string_view logs = R"("logRecords": [{$ids, "timeUnixNano": $time,
    "observedTimeUnixNano": "1750000001000000000", "severityNumber": 9, "severityText": "INFO",
    "body": {"stringValue": "paid order 17"}, "attributes": [
      {"key": "code", "value": {"intValue": 200}},
      {"key": "tags",
       "value": {"arrayValue": {"values": [{"stringValue": "b"}, {"stringValue": "a"}]}}},
      {"key": "user",
       "value": {"kvlistValue": {"values": [{"key": "id", "value": {"intValue": 7}}]}}},
      {"key": "where", "value": {"stringValue": "/cart/17"}}]}])";
  constexpr std::string_view spans = R"("spans": [{$ids, "name": "GET /cart/17", "kind": 2,
    "startTimeUnixNano": $time, "endTimeUnixNano": "1750000001500000000", "traceState": "ot=th:8",
    "status": {"code": 2, "message": "timeout"},
    "events": [{"name": "retry", "timeUnixNano": "1750000001000000000"}], "attributes": [
      {"key": "http.request.method", "value": {"stringValue": "GET"}},
      {"key": "http.route", "value": {"stringValue": "/cart/{id}"}}]}])";
  constexpr std::string_view metrics = R"("metrics": [
    {"name": "temperature", "gauge": {"dataPoints": [{"timeUnixNano": $time, "asDouble": 21.5}]}},
    {"name": "requests", "sum": {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [
      {"asInt": 30, "attributes": [{"key": "code", "value": {"stringValue": "200"}}]},
      {"asInt": 2, "attributes": [{"key": "code", "value": {"stringValue": "500"}}]}]}},
    {"name": "latency", "unit": "ms", "histogram": {"aggregationTemporality": 2, "dataPoints": [
      {"count": 10, "sum": 240, "explicitBounds": [10, 20, 40], "bucketCounts": [1, 4, 4, 1],
       "exemplars": [{$ids, "timeUnixNano": $time, "asDouble": 12.5}]}]}},
    {"name": "size", "exponentialHistogram": {"aggregationTemporality": 2, "dataPoints": [
      {"count": 6, "zeroCount": 1, "positive": {"offset": 1, "bucketCounts": [2, 3]}}]}},
    {"name": "pause", "summary": {"dataPoints": [
      {"count": 4, "sum": 9, "quantileValues": [{"quantile": 0.5, "value": 2}]}]}}])";
  const bool is_logs = signal == Signal::logs;
  const bool is_traces = signal == Signal::traces;
  std::string json = fmt::format(
      R"({{"resource{0}": [{{"resource": {{"attributes": [
          {{"key": "service.name", "value": {{"stringValue": "shop"}}}}]}},
          "scope{0}": [{{"scope": {{"name": "checkout", "version": "1.2"}}, {1}}}]}}]}})",
      is_logs     ? "Logs"
      : is_traces ? "Spans"
                  : "Metrics",
      is_logs     ? logs
      : is_traces ? spans
                  : metrics);
  json = replace_text(json, "$time", R"("1750000000000000000")", -1);
  json = replace_text(
      json, "$ids",
      R"("traceId": "0102030405060708090a0b0c0d0e0f10", "spanId": "0102030405060708")", -1);
  return wire::otlp_from_json(signal, json).value();
}

// Writes a value as the pages do.
std::string shown(const ottl::Value& value) {
  if (value.is_nil()) return "nil";
  if (value.is(otlp::AnyKind::text)) return quote(value.any().as_text());
  if (value.is(ottl::ValueKind::time)) {
    return TimeLayout(named_time_layout("RFC3339Nano"))
        .format({.seconds = value.moment().seconds, .nanoseconds = value.moment().nanoseconds});
  }
  if (value.is(ottl::ValueKind::part)) {
    return fmt::format("{} element{}", value.part_size(), value.part_size() == 1 ? "" : "s");
  }
  const std::string text = ottl::to_text(value);
  return value.is(otlp::AnyKind::real) && !text.contains('.') ? text + ".0" : text;
}

// A compiled example, and the outermost level that has its paths and functions.
struct Example {
  ottl::ExpressionPointer expression;
  ottl::ExpressionPointer condition;
  Level level = Level::log;
};

Example compile_example(const ottl::Node& node, const ottl::Node* condition = nullptr) {
  using enum ottl::Dialect;
  std::string errors;
  for (int level = 0; level < ottl::level_count; ++level) {
    for (const ottl::Dialect dialect : {statements, conditions, values}) {
      const ottl::Environment environment{
          .level = static_cast<Level>(level), .dialect = dialect, .needs_context = true};
      auto value = ottl::compile_value(node, environment);
      auto holds = condition ? ottl::compile_condition(*condition, environment) : nullptr;
      if (value && holds) return {*std::move(value), *std::move(holds), environment.level};
      errors += (value ? holds : value).error().message() + '\n';
    }
  }
  FAIL(errors);
  return {};
}

// The sample of the page, as the examples change it.
class Sample {
 public:
  Sample() {
    for (const Signal signal : {Signal::logs, Signal::traces, Signal::metrics}) {
      const std::string encoded = sample_of(signal);
      signals_.emplace_back(
          signal, ottl::Telemetry(signal, scratch_.keep(std::string_view(encoded)), scratch_));
    }
  }

  // Returns what the example gives for the items of its level.
  std::set<std::string> run(const Example& example) {
    std::set<std::string> results;
    const auto visit = [&](ottl::Context& context) -> Result<ottl::Verdict> {
      if (!example.condition || example.condition->evaluate(context)->any().as_boolean()) {
        const auto value = example.expression->evaluate(context);
        results.insert(value ? shown(*value) : "fails");
      }
      return ottl::Verdict::keep;
    };
    for (auto& [signal, telemetry] : signals_) {
      if (std::ranges::count(ottl::levels_of(signal), example.level) == 0) continue;
      ottl::Context context{.scratch = scratch_, .clock = clock_};
      REQUIRE(telemetry.visit(example.level, context, visit));
    }
    return results;
  }
  std::set<std::string> values_of(const std::string& expression) {
    const auto node = ottl::parse_value(expression);
    REQUIRE(node);
    return run(compile_example(*node));
  }

 private:
  Scratch scratch_;
  ManualClock clock_;
  std::vector<std::pair<Signal, ottl::Telemetry>> signals_;
};

void check_among(const std::set<std::string>& results, const std::string& cell) {
  CHECK_MESSAGE(results.contains(std::string(trim(cell, "`"))), cell, " is not among ",
                fmt::format("{}", fmt::join(results, "; ")));
}

TEST_CASE("the page about OTTL has each function with its parameters, and each path") {
  const std::string text = page("ottl.md");
  for (const auto table : ottl::all_functions()) {
    for (const ottl::Function& function : table) {
      std::vector<std::string_view> names;
      for (const std::string_view parameter : split(function.parameters, ' ')) {
        names.push_back(parameter.substr(0, parameter.find_first_of(":|")));
      }
      const std::string row = fmt::format("| `{}({})` |", function.name, fmt::join(names, ", "));
      CHECK_MESSAGE(text.contains(row), row);
    }
  }
  const auto check_paths = [&](std::string_view context, std::span<const ottl::Field> fields) {
    for (const ottl::Field& field : fields) {
      const std::string row = fmt::format("| `{}.{}` |", context, field.name);
      CHECK_MESSAGE(text.contains(row), row);
    }
  };
  check_paths("otelcol", ottl::collector_fields());
  for (int i = 0; i < ottl::level_count; ++i) {
    check_paths(ottl::name_of(static_cast<Level>(i)), ottl::fields_of(static_cast<Level>(i)));
  }
}

TEST_CASE("the paths and converters of OTTL give what their page says") {
  for (const Cells& row : rows_of("ottl.md", "| in the sample |")) {
    CAPTURE(row[0]);
    const auto results = Sample().values_of(code_of(row[0]).at(0));
    if (!row.back().empty()) check_among(results, row.back());
  }
  for (const Cells& row : rows_of("ottl.md", "| example | result |")) {
    CAPTURE(row[0]);
    check_among(Sample().values_of(code_of(row[2]).at(0)), row[3]);
  }
}

TEST_CASE("the editors of OTTL change what their page says") {
  for (const Cells& row : rows_of("ottl.md", "| statement | afterwards |")) {
    CAPTURE(row[0]);
    const Cells afterwards = code_of(row[3]);
    const auto statement = ottl::parse_statement(code_of(row[2]).at(0));
    REQUIRE(statement);
    const Example editor = compile_example(
        statement->editor, statement->has_condition ? &statement->condition : nullptr);
    Sample sample;
    CHECK_FALSE(sample.values_of(afterwards.at(0)).contains(afterwards.at(1)));
    CHECK_FALSE(sample.run(editor).contains("fails"));
    check_among(sample.values_of(afterwards.at(0)), afterwards.at(1));
  }
}

TEST_CASE("times are written and read as their page says") {
  const ZonedTime time{1'749'128'649, 120'000'000, TimeZone::load("Europe/Berlin").value()};
  for (const Cells& row : rows_of("time-formats.md", "| meaning | written |")) {
    Cells written;
    for (const std::string& format : code_of(row[0])) {
      written.push_back(format.contains('%') ? ottl::TimeFormat::create(format)->write(time)
                                             : TimeLayout(format).format(time));
    }
    CHECK(fmt::format("`{}`", fmt::join(written, "`, `")) == row[2]);
  }
  ManualClock clock;
  for (const Cells& row : rows_of("time-formats.md", "| text | time |")) {
    CAPTURE(row[0]);
    const auto parser =
        ottl::TimeParser::of_format(trim(row[1], "`"), "", ottl::MissingDate::today);
    const auto read = parser.value().parse(trim(row[2], "`"), *TimeZone::utc(), clock);
    REQUIRE(read);
    CHECK(shown(ottl::Value::time(*read)) == trim(row[3], "`"));
  }
  const std::string text = page("time-formats.md");
  for (char letter = '!'; letter <= '~'; ++letter) {
    const std::string directive = {'%', letter};
    if (ottl::TimeFormat::create(directive))
      CHECK_MESSAGE(text.contains(directive + '`'), directive);
  }
}

TEST_CASE("expressions of operators give what their page says, and it has each function") {
  using namespace otelcol::operators;
  std::string all;
  for (const Cells& row : rows_of("operator-expressions.md", "| expression | result |")) {
    CAPTURE(row[1]);
    Scratch scratch;
    Entry entry;
    entry.body = AnyValue::text("error: disk full");
    entry.attributes.set(scratch, "status", AnyValue::integer(503));
    entry.attributes.set(scratch, "http.method", AnyValue::text("GET"));
    entry.severity = 17;
    entry.severity_text = "ERROR";
    entry.time_ns = 1'750'000'000'000'000'000;
    entry.observed_ns = 1'750'005'400'000'000'000;
    const auto expression = Expression::compile(trim(row[1], "`"));
    REQUIRE(expression);
    const auto value = expression->evaluate(entry, scratch);
    CHECK((value ? shown(*value) : value.error().message()) == trim(row[2], "`"));
    all += row[1];
  }
  for (const std::string_view name : function_names()) {
    CHECK_MESSAGE(all.contains(fmt::format("{}(", name)), name);
  }
}

class ExtractedValues final : public go_template::Data {
 public:
  bool find(std::string_view name, std::string_view& text) const override {
    const auto found = values_.find(name);
    if (found != values_.end()) text = found->second;
    return found != values_.end();
  }
  std::map<std::string, go_template::Value> all() const override {
    std::map<std::string, go_template::Value> copies;
    for (const auto& [name, text] : values_) copies[name] = go_template::Value::text(text);
    return copies;
  }

 private:
  const std::map<std::string, std::string, std::less<>> values_ = {
      {"level", "warn"}, {"path", "/cart/17"}, {"took", "250"}};
};

std::string result_of_template(std::string_view text) {
  const auto parsed = TextTemplate::parse(text);
  if (!parsed) return parsed.error().message();
  std::string result;
  return parsed->execute(ExtractedValues(), result) ? fmt::format("`{}`", result) : "fails";
}

TEST_CASE("templates give what their page says, under every name of each function") {
  for (const Cells& row : rows_of("templates.md", "| for | template | result |")) {
    CHECK(result_of_template(trim(row[1], "`")) == row[2]);
  }
  std::set<std::string> listed;
  for (const Cells& row : rows_of("templates.md", "| what it does | template | result |")) {
    const Cells names = code_of(row[0]);
    REQUIRE(row[2].contains(names.at(0)));
    for (const std::string& name : names) {
      CAPTURE(name);
      CHECK(result_of_template(replace_text(trim(row[2], "`"), names[0], name, 1)) == row[3]);
      listed.insert(name);
    }
  }
  for (const std::string_view name : go_template::function_names()) {
    CHECK_MESSAGE(listed.contains(std::string(name)), name);
  }
}

}  // namespace
}  // namespace alloy
