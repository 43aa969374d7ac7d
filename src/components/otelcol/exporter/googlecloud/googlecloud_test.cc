#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/otelcol/exporter/googlecloud/partial_refusal.h"
#include "components/otelcol/exporter/googlecloud/requests.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_grpc_service.h"
#include "components/otelcol/shared/testing/test_large_resource.h"

namespace alloy {

extern const ComponentType otelcol_exporter_googlecloud;

namespace otelcol {
namespace {

constexpr std::initializer_list<const char*> google_methods = {
    "/google.logging.v2.LoggingServiceV2/WriteLogEntries",
    "/google.devtools.cloudtrace.v2.TraceService/BatchWriteSpans",
    "/google.monitoring.v3.MetricService/CreateTimeSeries",
    "/google.monitoring.v3.MetricService/CreateMetricDescriptor"};

std::string to_google(const TestGrpcService& service) {
  std::string text = "project = \"p\"\n";
  for (const char* block : {"metric", "trace", "log"}) {
    text += fmt::format("{} {{\n endpoint = \"{}\"\n use_insecure = true\n {} }}\n", block,
                        service.address(),
                        std::string_view(block) == "log" ? "default_log_name = \"l\"\n" : "");
  }
  return text;
}

// The message in a field of a message in a field...; empty if there is none.
std::string_view message_at(std::string_view message, std::initializer_list<uint32_t> path) {
  for (const uint32_t field : path) {
    ProtobufReader reader(message);
    message = {};
    while (reader.next()) {
      if (reader.field() == field) message = reader.bytes();
    }
  }
  return message;
}

}  // namespace

TEST_CASE("otelcol.exporter.googlecloud sends each signal to its service") {
  TestExporter exporter(otelcol_exporter_googlecloud);
  TestGrpcService google(exporter.executor(), google_methods);
  exporter.start(to_google(google));
  REQUIRE(exporter.send(otlp::Signal::logs,
                        logs_json(R"({"severityText":"error","body":{"stringValue":"hi"}})")));
  REQUIRE(exporter.wait_until([&] { return google.has("projects/p/logs/l"); }));
  REQUIRE(exporter.send(
      otlp::Signal::traces,
      spans_json(R"({"traceId":"01000000000000000000000000000000","spanId":"0000000000000001",)"
                 R"("name":"n"})")));
  REQUIRE(exporter.wait_until([&] {
    return google.has("projects/p/traces/01000000000000000000000000000000/spans/0000000000000001");
  }));
  REQUIRE(exporter.send(otlp::Signal::metrics,
                        metrics_json(R"({"name":"m","gauge":{"dataPoints":[{"asInt":"1"}]}})")));
  REQUIRE(exporter.wait_until([&] {
    return google.taken().back().first == "/google.monitoring.v3.MetricService/CreateTimeSeries";
  }));
  CHECK(google.has("workload.googleapis.com/m"));
}

TEST_CASE("metrics for the Managed Service for Prometheus have its names, and a target") {
  const auto encoded = wire::otlp_from_json(otlp::Signal::metrics, R"({"resourceMetrics":[{
      "resource":{"attributes":[{"key":"k8s.pod.name","value":{"stringValue":"web"}},
                                {"key":"k8s.container.name","value":{"stringValue":"app"}}]},
      "scopeMetrics":[{"scope":{"name":"lib"},"metrics":[
        {"name":"disk.io","unit":"By","sum":{"aggregationTemporality":2,"isMonotonic":true,
         "dataPoints":[{"startTimeUnixNano":"1","timeUnixNano":"5","asInt":"1"}]}},
        {"name":"odd","metadata":[{"key":"prometheus.type","value":{"stringValue":"unknown"}}],
         "gauge":{"dataPoints":[{"startTimeUnixNano":"1","timeUnixNano":"5","asInt":"1"}]}},
        {"name":"wait","summary":{"dataPoints":[{"startTimeUnixNano":"1","timeUnixNano":"5"}]}}
      ]}]}]})");
  REQUIRE(encoded);
  ManualClock clock;
  exporter_googlecloud::StartTimes starts(clock);
  exporter_googlecloud::MetricArguments arguments{.prefix = "p"};
  arguments.managed_prometheus.emplace();
  const auto labels = exporter_googlecloud::ResourceLabels::create({}, false).value();
  OutputBudget budget(1 << 20);
  const auto made =
      exporter_googlecloud::metric_requests(*encoded, arguments, labels, "p", starts, budget);
  REQUIRE(made.requests.size() == 1);
  std::string types;
  for (ProtobufReader request(made.requests[0].message); request.next();) {
    if (request.field() != 2) continue;
    types.append(message_at(request.bytes(), {1, 3})).push_back(' ');
    CHECK(message_at(request.bytes(), {2, 1}) == "prometheus_target");
    CHECK(message_at(request.bytes(), {2}).contains("web/app"));
  }
  CHECK(types ==
        "p/disk_io_bytes_total/counter p/odd/unknown p/wait_sum/summary:counter "
        "p/wait_count/summary p/odd/unknown:counter p/otel_scope_info/gauge p/target_info/gauge ");
}

TEST_CASE("points for Google Cloud have their start and end where its interface wants them") {
  const auto encoded = wire::otlp_from_json(
      otlp::Signal::metrics,
      metrics_json(R"({"name":"c","sum":{"aggregationTemporality":2,"isMonotonic":true,)"
                   R"("dataPoints":[{"startTimeUnixNano":"1000000000",)"
                   R"("timeUnixNano":"5000000000","asInt":"1"}]}},)"
                   R"({"name":"g","gauge":{"dataPoints":[{"timeUnixNano":"5000000000",)"
                   R"("asInt":"1"}]}})"));
  REQUIRE(encoded);
  ManualClock clock;
  exporter_googlecloud::StartTimes starts(clock);
  const auto labels = exporter_googlecloud::ResourceLabels::create({}, true).value();
  OutputBudget budget(1 << 20);
  const auto made =
      exporter_googlecloud::metric_requests(*encoded, {}, labels, "p", starts, budget);
  REQUIRE(made.requests.size() == 1);
  std::vector<std::string_view> series;  // CreateTimeSeriesRequest.time_series
  for (ProtobufReader request(made.requests[0].message); request.next();) {
    if (request.field() == 2) series.push_back(request.bytes());
  }
  REQUIRE(series.size() == 2);
  const auto second_at = [](std::string_view message, uint32_t field) -> uint64_t {
    // TimeSeries.points, Point.interval, and a time of google.monitoring.v3.TimeInterval
    ProtobufReader time(message_at(message, {5, 1, field}));
    return time.next() && time.field() == 1 ? time.number() : 0;
  };
  constexpr uint32_t start_time = 1;
  constexpr uint32_t end_time = 2;
  CHECK(second_at(series[0], start_time) == 1);
  CHECK(second_at(series[0], end_time) == 5);
  CHECK(second_at(series[1], start_time) == 0);
  CHECK(second_at(series[1], end_time) == 5);
}

TEST_CASE("what Google Cloud can't take is counted as failed, and not as sent") {
  TestExporter exporter(otelcol_exporter_googlecloud);
  TestGrpcService google(exporter.executor(), google_methods);
  exporter.start(fmt::format(
      "project = \"p\"\nlog {{\n endpoint = \"{}\"\n use_insecure = true\n }}", google.address()));
  // Only the first has a name for its log.
  const char* const named = R"({"body":{"stringValue":"a"},"attributes":[{"key":"gcp.log_name",)"
                            R"("value":{"stringValue":"l"}}]})";
  REQUIRE(exporter.send(otlp::Signal::logs,
                        logs_json(std::string(named) + R"(,{"body":{"stringValue":"b"}})")));
  REQUIRE(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") == 1;
  }));
  CHECK(exporter.harness().metric("otelcol_exporter_sent_log_records_total") == 1);
  CHECK(google.taken().size() == 1);
}

TEST_CASE("items that Google Cloud took from a request that it refused are counted as sent") {
  TestExporter exporter(otelcol_exporter_googlecloud);
  TestGrpcService google(exporter.executor(), google_methods);
  ProtobufWriter error;  // The map has an entry for the second of three records.
  error.number(1, 1);
  ProtobufWriter errors;
  errors.message(1, error);
  google.answer({.code = net::grpc::Code::invalid_argument,
                 .message = "one is wrong",
                 .details = {{"type.googleapis.com/google.logging.v2.WriteLogEntriesPartialErrors",
                              errors.bytes()}}});
  exporter.start(to_google(google));
  const std::string record = R"({"body":{"stringValue":"a"}})";
  REQUIRE(exporter.send(otlp::Signal::logs, logs_json(record + "," + record + "," + record)));
  REQUIRE(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") > 0;
  }));
  CHECK(exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") == 1);
  CHECK(exporter.harness().metric("otelcol_exporter_sent_log_records_total") == 2);
}

TEST_CASE("Google Cloud tells how many points of a request it took") {
  ProtobufWriter summary;
  summary.number(1, 5);
  summary.number(2, 3);
  const net::grpc::Status status{
      .code = net::grpc::Code::invalid_argument,
      .message = "",
      .details = {
          {"type.googleapis.com/google.monitoring.v3.CreateTimeSeriesSummary", summary.bytes()}}};
  CHECK(exporter_googlecloud::refused_items(status, 5) == 2);
  CHECK(exporter_googlecloud::refused_items({.code = net::grpc::Code::internal}, 5) == 5);
}

TEST_CASE("counters that don't tell their start begin with their first point") {
  ManualClock clock;
  exporter_googlecloud::StartTimes starts(clock);
  CHECK_FALSE(starts.settle("s", {.start = 0, .time = 10, .numbers = {5}}).value());
  const auto second = starts.settle("s", {.start = 0, .time = 20, .numbers = {7}}).value();
  REQUIRE(second);
  CHECK(second->start == 10);
  CHECK(second->numbers.front() == 2);
  // The same request may be made again after a failure.
  CHECK_FALSE(starts.settle("s", {.start = 0, .time = 10, .numbers = {5}}).value());
  // It has begun anew since.
  const auto reset = starts.settle("s", {.start = 0, .time = 5'000'000, .numbers = {1}}).value();
  REQUIRE(reset);
  CHECK(reset->start == 4'000'000);
  CHECK(reset->numbers.front() == 1);
  const auto again = starts.settle("s", {.start = 0, .time = 20, .numbers = {7}}).value();
  REQUIRE(again);
  CHECK(again->start == 10);
  CHECK(again->numbers.front() == 2);
  CHECK(starts.settle("t", {.start = 3, .time = 4, .numbers = {1}}).value()->start == 3);
}

TEST_CASE("an exponential histogram that gains buckets hasn't been reset") {
  using Point = exporter_googlecloud::CumulativePoint;
  ManualClock clock;
  exporter_googlecloud::StartTimes starts(clock);
  const auto settle = [&](uint64_t time, std::vector<double> numbers, Point::Buckets buckets) {
    return starts.settle("s", {.time = time, .numbers = std::move(numbers), .exponential = buckets})
        .value();
  };
  CHECK_FALSE(settle(10, {1000, 0, 0, 600, 400}, {.offset = 5}));
  const auto wider = settle(20, {1002, 0, 0, 1, 600, 400, 1}, {.offset = 4});
  REQUIRE(wider);
  CHECK(wider->start == 10);
  CHECK(wider->numbers == std::vector<double>{2, 0, 0, 1, 0, 0, 1});
  CHECK_FALSE(settle(30, {1003, 0, 0, 1003}, {.scale = -1}));
  CHECK(settle(40, {1004, 0, 0, 1004}, {.scale = -1}).value().numbers.front() == 1);
}

TEST_CASE("a sender whose clock is years ahead doesn't end the counters of others") {
  constexpr uint64_t year = 365 * 24 * 3600 * uint64_t{1'000'000'000};
  ManualClock clock;
  exporter_googlecloud::StartTimes starts(clock);
  CHECK_FALSE(starts.settle("s", {.start = 0, .time = 10, .numbers = {5}}).value());
  CHECK_FALSE(starts.settle("ahead", {.start = 0, .time = year, .numbers = {1}}).value());
  CHECK(starts.settle("s", {.start = 0, .time = 20, .numbers = {7}}).value());
  // Those that are silent are forgotten all the same.
  clock.advance(21min);
  CHECK_FALSE(starts.settle("t", {.start = 0, .time = 30, .numbers = {1}}).value());
  CHECK_FALSE(starts.settle("s", {.start = 0, .time = 40, .numbers = {9}}).value());
}

TEST_CASE("resources are what Google Cloud knows them as") {
  using exporter_googlecloud::monitored_resource_of;
  Scratch scratch;
  otlp::Resource resource;
  const auto set = [&](std::string_view name, std::string_view value) {
    resource.attributes.set(scratch, name, otlp::AnyValue::text(value));
  };
  set("service.name", "web");
  CHECK(monitored_resource_of(resource, exporter_googlecloud::Service::logging).type ==
        "generic_node");
  set("service.instance.id", "1");
  const auto task = monitored_resource_of(resource, exporter_googlecloud::Service::logging);
  CHECK(task.type == "generic_task");
  CHECK(task.labels.at("job") == "web");
  CHECK(task.labels.at("location") == "global");
  set("k8s.cluster.name", "c");
  set("k8s.pod.name", "p");
  CHECK(monitored_resource_of(resource, exporter_googlecloud::Service::monitoring).type ==
        "k8s_pod");
}

TEST_CASE("a text that is too long for one entry becomes several") {
  const std::string encoded = encode_log(std::string(600'000, 'x'));
  const auto labels = exporter_googlecloud::ResourceLabels::create({}, true).value();
  exporter_googlecloud::LogArguments arguments;
  OutputBudget budget(OutputLimits::piece_bytes_max);
  CHECK(exporter_googlecloud::log_requests(encoded, arguments, labels, "p", WallTime(), budget)
            .refused == 1);
  arguments.default_log_name = "l";
  const auto made =
      exporter_googlecloud::log_requests(encoded, arguments, labels, "p", WallTime(), budget);
  REQUIRE(made.requests.size() == 1);
  CHECK(made.requests[0].items == 3);
}

TEST_CASE(
    "otelcol.exporter.googlecloud refuses a resource that would fill the memory with its copies") {
  TestExporter exporter(otelcol_exporter_googlecloud);
  const TestGrpcService google(exporter.executor(), google_methods);
  exporter.start(to_google(google));
  REQUIRE(exporter.send_encoded(otlp::Signal::logs, records_of_large_resource(1 << 20, 1100)));
  REQUIRE(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") == 1100;
  }));
}

TEST_CASE("counters without a start take limited memory, and known ones keep their place") {
  ManualClock clock;
  exporter_googlecloud::StartTimes starts(clock, 30'000);
  const auto settle = [&](const std::string& series, uint64_t time, size_t numbers) {
    return starts.settle(series, {.time = time, .numbers = std::vector<double>(numbers)});
  };
  CHECK(settle("a", 10, 1000));
  CHECK_FALSE(settle("b", 10, 1000));
  CHECK_FALSE(settle("a", 20, 2000));
  CHECK(settle("a", 30, 1000).value().value().start == 10);
  clock.advance(21min);
  CHECK(settle("b", 40, 1000));
}

}  // namespace otelcol
}  // namespace alloy
