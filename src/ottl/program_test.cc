// Statements on whole batches.
#include "ottl/program.h"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/protobuf.h"

namespace alloy::ottl {
namespace {

using otlp::Lazy;
using otlp::LogRecord;
using otlp::Metric;
using otlp::Signal;

// Two records, with the attribute "n" 0 and 1, in one scope.
std::string two_records() {
  Scratch scratch;
  const auto root = Lazy<otlp::Telemetry<LogRecord>>::create(scratch);
  const auto resource = Lazy<otlp::ResourceItems<LogRecord>>::create(scratch);
  const auto scope = Lazy<otlp::ScopeItems<LogRecord>>::create(scratch);
  for (int i = 0; i < 2; ++i) {
    const auto record = Lazy<LogRecord>::create(scratch);
    record.edit().attributes.set(scratch, "n", AnyValue::integer(i));
    scope.edit().items.push_back(scratch, record);
  }
  resource.edit().scopes.push_back(scratch, scope);
  root.edit().resources.push_back(scratch, resource);
  std::string encoded;
  root.append_to(encoded);
  return encoded;
}

struct Outcome {
  std::string error;
  bool is_final = false;
  bool is_changed = false;
  std::string attributes;  // Of the resource and all records, as JSON.
};

Outcome run(const Source& source, ErrorMode mode = ErrorMode::ignore) {
  const std::string encoded = two_records();
  Scratch scratch;
  ManualClock clock;
  Context context{.scratch = scratch, .clock = clock};
  Telemetry telemetry(Signal::logs, encoded, scratch);
  const auto group = Group::compile(source);
  if (!group) return {.error = group.error().message()};
  const Logger logger;
  Tally tally(logger);
  const auto done = telemetry.visit(group->level(), context, [&](Context& c) -> Result<Verdict> {
    TRY(group->run(c, mode, tally));
    return Verdict::keep;
  });
  Outcome outcome{.error = done ? "" : done.error().message(),
                  .is_final = !done && done.error().kind() == ErrorKind::invalid,
                  .is_changed = telemetry.is_changed()};
  std::string changed;
  telemetry.append_to(changed);
  REQUIRE(otlp::check_and_count(Signal::logs, changed) == 2);
  Telemetry again(Signal::logs, changed, scratch);
  REQUIRE(again.visit(Level::log, context, [&](Context& c) -> Result<Verdict> {
    const auto text = [](const Attributes& map) {
      return to_text(Value(AnyValue::of(const_cast<Attributes&>(map))));
    };
    if (outcome.attributes.empty()) outcome.attributes = text(c.resource->read().attributes);
    outcome.attributes += text(c.log->read().attributes);
    return Verdict::keep;
  }));
  return outcome;
}

TEST_CASE("ottl: telemetry that no statement changes stays as it came") {
  const Outcome outcome =
      run({.context = Level::log,
           .statements = {R"(set(attributes["x"], nil))",
                          R"(set(attributes["x"], 1) where attributes["n"] == 9)"}});
  CHECK(outcome.error.empty());
  CHECK(!outcome.is_changed);
}

TEST_CASE("ottl: statements run in order, and the cache is one for each record") {
  const Outcome outcome =
      run({.context = Level::log,
           .statements = {R"(set(attributes["seen"], cache["x"]))",
                          R"(set(cache["x"], attributes["n"]))",
                          R"(set(attributes["copy"]["deep"][1], cache["x"]))"},
           .conditions = {R"(attributes["n"] == 1)", R"(attributes["n"] == 7)"}});
  CHECK(outcome.attributes == R"({}{"n":0}{"copy":{"deep":[null,1]},"n":1})");
}

TEST_CASE("ottl: a costly pattern that isn't written out fails its statement") {
  const std::string keep = fmt::format(R"(set(cache["p"], "{}"))", std::string(1 << 20, 'a'));
  for (const std::string use :
       {R"(set(body, IsMatch(body, cache["p"])))", R"(replace_pattern(body, cache["p"], ""))",
        R"(replace_match(body, cache["p"], ""))", R"(keep_matching_keys(attributes, cache["p"]))",
        R"(set(body, ExtractGrokPatterns(body, cache["p"])))"}) {
    const Source source{.context = Level::log, .statements = {keep, R"(set(body, "x"))", use}};
    CHECK_MESSAGE(run(source, ErrorMode::propagate).error.contains("too costly"), use);
  }
}

TEST_CASE("ottl: keys stay if the search for those to keep is refused") {
  const std::string key(1 << 20, 'a');
  const Outcome outcome =
      run({.context = Level::log,
           .statements = {fmt::format(R"(set(attributes["{}"], 1))", key),
                          R"(keep_matching_keys(attributes, Concat(["\\pL{3}", "n"], "|")))"}});
  CHECK(outcome.attributes.contains(key));
}

TEST_CASE("ottl: a walk ends if each of many events reads the long name of its span") {
  std::string encoded;
  protobuf::append_bytes_field(encoded, 5, std::string(2 << 20, 'x'));
  for (int i = 0; i < 100'000; ++i) protobuf::append_bytes_field(encoded, 11, "\x12\x01x");
  for (const uint32_t field : {2, 2, 1})
    protobuf::append_bytes_field(encoded, field, std::exchange(encoded, {}));
  Scratch scratch;
  ManualClock clock;
  Context context{.scratch = scratch, .clock = clock};
  const auto group = Group::compile({.signal = Signal::traces,
                                     .context = Level::spanevent,
                                     .conditions = {R"(IsMatch(span.name, "[a-x]+[yz]"))"}});
  REQUIRE(group);
  const Logger logger;
  Tally tally(logger);
  const auto done = Telemetry(Signal::traces, encoded, scratch)
                        .visit(Level::spanevent, context, [&](Context& c) -> Result<Verdict> {
                          TRY(group->holds(c, ErrorMode::ignore, tally));
                          return Verdict::keep;
                        });
  REQUIRE_FALSE(done);
  CHECK(done.error().is_too_large());
}

TEST_CASE("ottl: a failing statement is passed over or refuses everything") {
  const Source source{
      .context = Level::log,
      .statements = {R"(set(attributes["x"], ParseJSON("{")))", R"(set(attributes["y"], 1))"}};
  CHECK(run(source).attributes == R"({}{"n":0,"y":1}{"n":1,"y":1})");
  CHECK(run(source, ErrorMode::propagate).error.starts_with("failed to execute statement"));
  CHECK(run(source, ErrorMode::propagate).is_final);
}

TEST_CASE("ottl: mistakes that have always loaded are found, and still load") {
  for (const auto& [statement, message] :
       std::initializer_list<std::pair<const char*, const char*>>{
           {"append(body)", "'value' or 'values'"},
           {"set(body, Coalesce([]))", "at least one argument"},
           {R"(replace_all_matches(attributes, "id-[0-9", "x"))", "a [ without a ]"},
           {R"(set(time, Time(body, "%H%M%S%L")))", "must be preceded with '.' or ','"},
           {R"-(set(body, GetXML(body, "count(//a)")))-", "finds no nodes"}}) {
    CAPTURE(statement);
    const Source source{.context = Level::log, .statements = {"set(body, 1)", statement}};
    CHECK(Group::compile(source));
    const std::vector<StatementError> errors = Group::find_errors(source);
    REQUIRE(errors.size() == 1);
    CHECK(errors[0].index == 1);
    CHECK(errors[0].message.contains(message));
  }
  CHECK(Group::find_errors({.context = Level::log,
                            .statements = {R"(replace_match(body, "[a]\\[", "x"))",
                                           R"(set(time, Time(body, "%%L %S,%f")))"}})
            .empty());
}

TEST_CASE("ottl: a long list of statements finds attributes that others have moved") {
  Source source{.context = Level::log};
  const auto add_many = [&] {
    for (int i = 0; i < 100; ++i) {
      source.statements.push_back(fmt::format(R"(set(attributes["k{0}"], {0}))", i));
    }
  };
  add_many();
  source.statements.emplace_back(R"(delete_matching_keys(attributes, "^k[0-4]"))");
  add_many();
  source.statements.emplace_back(
      R"(set(attributes, {"a": attributes["k7"], "b": Len(attributes)}))");
  add_many();
  source.statements.emplace_back(R"(set(attributes["c"], attributes["k99"] + Len(attributes)))");
  source.statements.emplace_back(R"(keep_keys(attributes, ["a", "b", "c"]))");
  CHECK(run(source).attributes == R"({}{"a":7,"b":101,"c":201}{"a":7,"b":101,"c":201})");
}

TEST_CASE("ottl: a replacement can't make a text far larger than it and the text are") {
  const std::string text(2000, 'a');
  for (const char* editor : {R"(replace_pattern(cache["t"], "a", cache["t"]))",
                             R"(replace_all_patterns(cache, "value", "a", cache["t"]))"}) {
    const Source source{.context = Level::log,
                        .statements = {R"(set(cache["t"], ")" + text + "\")", editor}};
    CHECK(run(source, ErrorMode::propagate).error.contains("the result would be larger"));
  }
}

TEST_CASE("ottl: no function repeats one text of a record for each of its parts") {
  const std::string text(2000, 'a');
  for (const char* statement : {R"(set(cache["o"], Concat(Split(cache["t"], ""), cache["t"])))",
                                R"(replace_all_matches(cache["m"], "a", cache["t"]))",
                                R"(replace_all_patterns(cache["m"], "value", "a", cache["t"]))"}) {
    const Source source{
        .context = Level::log,
        .statements = {R"(set(cache["t"], ")" + text + "\")",
                       R"(set(cache["m"], SliceToMap(Split(cache["t"], ""))))", statement}};
    CHECK(run(source, ErrorMode::propagate).error.contains("the result would be larger"));
  }
}

TEST_CASE("ottl: a text is split into no more values than a parser makes") {
  const std::string commas = '"' + std::string(500'000, ',') + '"';
  const std::string blanks(500'000, ' ');
  for (const std::string& call :
       {"Split(" + commas + R"(, ","))", "ParseCSV(" + commas + R"(, "a", mode = "ignoreQuotes"))",
        R"(ParseCSV("a", )" + commas + ")",
        R"(ParseLEEF(Concat(["LEEF:2.0|v|p|1|e|,|", )" + commas + R"(], "")))",
        "ParseCEF(\"CEF:0|v|p|1|c|n|1|" + blanks + "a=1\")",
        "ParseELF(\"#Fields: a" + blanks + "b\")"}) {
    const Source source{.context = Level::log, .statements = {R"(set(cache["o"], )" + call + ")"}};
    CHECK(run(source, ErrorMode::propagate).error.contains("too many fields"));
  }
}

TEST_CASE("ottl: flatten pays for a long key above empty maps") {
  std::string json = "{'" + std::string(100'000, 'k') + "':[{}";
  for (int i = 0; i < 1000; ++i) json += ",{}";
  std::string escaped;
  for (const char c : json + "]}") escaped += c == '\'' ? "\\\"" : std::string(1, c);
  const Source source{
      .context = Level::log,
      .statements = {"set(cache, ParseJSON(\"" + escaped + "\"))", "flatten(cache)"}};
  CHECK(run(source, ErrorMode::propagate).error.contains("the keys would take more"));
}

TEST_CASE("ottl: without a context the paths say it") {
  CHECK(run({.statements = {R"(set(resource.attributes["r"], 1))"}}).attributes ==
        R"({"r":1}{"n":0}{"n":1})");
  CHECK(run({.statements = {R"(append(resource.attributes["r"], log.attributes["n"]))"}})
            .attributes == R"({"r":[0,1]}{"n":0}{"n":1})");
  CHECK(run({.statements = {R"(set(log.body, attributes["n"]))"}})
            .error.contains("missing context name"));
  CHECK(run({.statements = {R"(set(span.name, "x"))"}}).error.contains("not a valid candidate"));
}

TEST_CASE("ottl: a set that fails leaves no trace, and a time gives a new key an empty value") {
  const Outcome outcome =
      run({.context = Level::log,
           .statements = {R"(set(attributes["t"], time))", R"(set(attributes["n"]["x"]["y"], 1))",
                          R"(set(attributes["l"][99999999], 1))"}});
  CHECK(outcome.attributes == R"({}{"n":0,"t":null}{"n":1,"t":null})");
}

TEST_CASE("ottl: no editor nests a value deeper than it can be decoded") {
  const auto deep = [](std::string_view inside) {
    return std::string(120, '[') + std::string(inside) + std::string(120, ']');
  };
  for (const std::string& second :
       {"set(body, " + deep("body") + ")", "append(body, " + deep("body") + ")",
        R"(merge_maps(attributes, {"a": )" + deep("body") + R"(}, "upsert"))"}) {
    const Source source{.context = Level::log,
                        .statements = {"set(body, " + deep("1") + ")", second}};
    CHECK(run(source, ErrorMode::propagate).error.contains("nested more than 200 levels"));
  }
}

// The names and units of the metrics that there are after the statements, in the order of the
// visit, or the error. At first there is one, "h", with these points.
std::string metrics_after(const std::vector<otlp::HistogramDataPoint>& points,
                          std::vector<std::string> statements) {
  Scratch scratch;
  ManualClock clock;
  const auto root = Lazy<otlp::Telemetry<Metric>>::create(scratch);
  const auto resource = Lazy<otlp::ResourceItems<Metric>>::create(scratch);
  const auto scope = Lazy<otlp::ScopeItems<Metric>>::create(scratch);
  const auto metric = Lazy<Metric>::create(scratch);
  metric.edit().name = "h";
  metric.edit().histogram = Lazy<otlp::Histogram>::create(scratch);
  for (const otlp::HistogramDataPoint& each : points) {
    const auto point = Lazy<otlp::HistogramDataPoint>::create(scratch);
    point.edit() = each;
    metric.edit().histogram.edit().points.push_back(scratch, point);
  }
  scope.edit().items.push_back(scratch, metric);
  resource.edit().scopes.push_back(scratch, scope);
  root.edit().resources.push_back(scratch, resource);
  std::string encoded;
  root.append_to(encoded);

  Context context{.scratch = scratch, .clock = clock};
  Telemetry telemetry(Signal::metrics, encoded, scratch);
  const auto group = Group::compile(
      {.signal = Signal::metrics, .context = Level::metric, .statements = std::move(statements)});
  REQUIRE(group);
  const Logger logger;
  Tally tally(logger);
  std::string seen;
  const auto done = telemetry.visit(Level::metric, context, [&](Context& c) -> Result<Verdict> {
    TRY(group->run(c, ErrorMode::propagate, tally));
    seen += std::string(c.metric().read().name) + ":" + std::string(c.metric().read().unit) + " ";
    return Verdict::keep;
  });
  return done ? seen : done.error().message();
}

TEST_CASE("ottl: metrics that statements make are seen by later ones") {
  CHECK(metrics_after({{.count = 3}}, {R"(extract_count_metric(true) where name == "h")",
                                       R"(set(unit, "x") where name == "h_count")"}) ==
        "h: h_count:x ");
}

TEST_CASE("ottl: data points can be set to themselves, but to nothing else") {
  CHECK(metrics_after({{.count = 3}}, {"set(data_points, data_points)"}) == "h: ");
  CHECK(metrics_after({{.count = 3}}, {R"(set(data_points, "x"))"}).contains("data points"));
}

TEST_CASE("ottl: to aggregate_on_attribute_value, a number counts as an empty text") {
  Scratch scratch;
  otlp::HistogramDataPoint number{.count = 3};
  number.attributes.set(scratch, "n", AnyValue::integer(1));
  otlp::HistogramDataPoint other{.count = 3};
  other.attributes.set(scratch, "n", AnyValue::text("other"));
  const std::string if_merged = R"(set(unit, "x") where Len(data_points) == 1)";
  CHECK(metrics_after({number, other},
                      {R"(aggregate_on_attribute_value("sum", "n", ["1"], "other"))", if_merged}) ==
        "h: ");
  CHECK(metrics_after({number, other},
                      {R"(aggregate_on_attribute_value("sum", "n", [""], "other"))", if_merged}) ==
        "h:x ");
}

TEST_CASE("ottl: merged histogram points keep the exemplars of all") {
  Scratch scratch;
  otlp::HistogramDataPoint point{.count = 1};
  point.exemplars.push_back(scratch, Lazy<otlp::Exemplar>::create(scratch));
  point.exemplars[0].edit().time_unix_nano = 1;
  const auto metric = Lazy<Metric>::create(scratch);
  metric.edit().histogram = Lazy<otlp::Histogram>::create(scratch);
  auto& points = metric.edit().histogram.edit().points;
  for (int i = 0; i < 2; ++i) {
    points.push_back(scratch, Lazy<otlp::HistogramDataPoint>::create(scratch)).edit() = point;
  }
  const auto scope = Lazy<otlp::ScopeItems<Metric>>::create(scratch);
  scope.edit().items.push_back(scratch, metric);
  ManualClock clock;
  Context context{.scratch = scratch, .clock = clock, .scope_metrics = &scope};
  const auto call =
      compile_call(parse_statement(R"(aggregate_on_attributes("sum"))")->editor, {Level::metric});
  REQUIRE((*call)->evaluate(context));
  const auto& merged = context.metric().read().histogram.read().points;
  REQUIRE(merged.size() == 1);
  CHECK(merged[0].read().exemplars.size() == 2);
}

// Returns the bounds and counts of a point after merge_histogram_buckets with these arguments.
std::string buckets_after(std::string_view arguments, std::vector<double> bounds,
                          std::vector<uint64_t> counts) {
  Scratch scratch;
  const auto point = Lazy<otlp::HistogramDataPoint>::create(scratch);
  for (const double bound : bounds) point.edit().explicit_bounds.push_back(scratch, bound);
  for (const uint64_t count : counts) point.edit().bucket_counts.push_back(scratch, count);
  ManualClock clock;
  Context context{.scratch = scratch, .clock = clock, .point = otlp::AnyPoint(point)};
  const auto statement = parse_statement(fmt::format("merge_histogram_buckets({})", arguments));
  const auto call = compile_call(statement->editor, {Level::datapoint});
  REQUIRE(call);
  if (!(*call)->evaluate(context)) return "error";
  return fmt::format("{} / {}", fmt::join(point.read().explicit_bounds, " "),
                     fmt::join(point.read().bucket_counts, " "));
}

TEST_CASE("ottl: buckets are limited by joining equally many") {
  const std::vector<double> bounds = {10, 20, 30, 40, 50, 60, 70, 80};
  const std::vector<uint64_t> counts = {1, 2, 3, 4, 5, 6, 7, 8, 9};
  CHECK(buckets_after(R"(3, "limit_buckets")", bounds, counts) == "30 60 / 6 15 24");
  CHECK(buckets_after(R"(5, "limit_buckets")", bounds, counts) == "20 40 60 80 / 3 7 11 15 9");
  CHECK(buckets_after(R"(1, "limit_buckets")", bounds, counts) == " / 45");
  CHECK(buckets_after(R"(1, "limit_buckets")", {2, 1}, {1, 1, 1}) == "2 1 / 1 1 1");
  CHECK(buckets_after(R"(1 - 1, "limit_buckets")", bounds, counts) == "error");
}

TEST_CASE("ottl: a bound is removed despite rounding, but only from a sound point") {
  CHECK(buckets_after("0.3", {0.1 + 0.2, 1}, {1, 2, 3}) == "1 / 3 3");
  CHECK(buckets_after(R"("1")", {0.5, 1}, {1, 2, 3}) == "0.5 / 1 5");
  CHECK(buckets_after("1", {0.5, 1}, {1, 2}) == "0.5 1 / 1 2");
}

TEST_CASE("ottl: copies that are copied again come to an end") {
  CHECK(metrics_after({{.count = 3}}, {"copy_metric()"}).contains("without an end"));
}

TEST_CASE("ottl: a histogram with more buckets than its bounds allow has no percentile") {
  Scratch scratch;
  otlp::HistogramDataPoint point{.count = 6};
  for (const uint64_t count : {1, 2, 3}) point.bucket_counts.push_back(scratch, count);
  CHECK(metrics_after({point}, {R"(extract_percentile_metric(50.0, "_p") where name == "h")"})
            .contains("a histogram with 0 bounds has 3 buckets"));
}

}  // namespace
}  // namespace alloy::ottl
