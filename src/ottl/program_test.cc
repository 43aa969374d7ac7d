// Statements on whole batches.
#include "ottl/program.h"

#include <doctest/doctest.h>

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

TEST_CASE("ottl: a failing statement is passed over or refuses everything") {
  const Source source{
      .context = Level::log,
      .statements = {R"(set(attributes["x"], ParseJSON("{")))", R"(set(attributes["y"], 1))"}};
  CHECK(run(source).attributes == R"({}{"n":0,"y":1}{"n":1,"y":1})");
  CHECK(run(source, ErrorMode::propagate).error.starts_with("failed to execute statement"));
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

TEST_CASE("ottl: a set that fails leaves no trace") {
  const Outcome outcome =
      run({.context = Level::log,
           .statements = {R"(set(attributes["t"], time))", R"(set(attributes["n"]["x"]["y"], 1))",
                          R"(set(attributes["l"][99999999], 1))"}});
  CHECK(outcome.attributes == R"({}{"n":0}{"n":1})");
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
