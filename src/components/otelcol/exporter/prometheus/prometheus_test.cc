#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/otelcol/exporter/prometheus/converter.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_large_resource.h"
#include "components/otelcol/shared/testing/test_requests.h"
#include "wire/otlp_json.h"

namespace alloy {
extern const ComponentType otelcol_exporter_prometheus;
}

namespace alloy::otelcol::exporter_prometheus {
namespace {

// Converts requests one after the other, as the component does.
struct Fixture {
  SeriesStore store;
  SeriesTimes times{store, 5000};
  Arguments arguments;
  size_t dropped = 0;
  size_t late = 0;
  bool is_taken = true;  // Whether receivers take what is converted.

  // Shows the samples of a request, {"resourceMetrics": [...]} without the outer object.
  std::vector<std::string> convert(std::string_view resources) {
    const std::string json = fmt::format(R"({{"resourceMetrics":[{}]}})", resources);
    const auto encoded = wire::otlp_from_json(otlp::Signal::metrics, json);
    REQUIRE_MESSAGE(encoded, encoded.error().message());
    Scratch scratch;
    const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(*encoded, scratch);
    Converter converter(store, arguments, otlp::RequestBudget());
    REQUIRE(converter.add(metrics.read()));
    OrderedSamples news(times, to_unix_milliseconds(real_clock().wall()));
    for (const OfferedSample& sample : converter.samples()) news.offer(sample);
    dropped = converter.dropped();
    late = news.late();
    if (is_taken) times.remember(news.newest(), real_clock().steady());
    std::vector<std::string> lines;
    for (const Sample& sample : news.batch().samples) {
      lines.push_back(store.describe(*sample.series) + " " + std::to_string(sample.value));
    }
    for (const HistogramSample& sample : news.batch().histograms) {
      std::string line = store.describe(*sample.series);
      for (const BucketSpan& span : sample.histogram->positive_spans)
        line += fmt::format(" {}+{}", span.offset, span.length);
      for (const int64_t delta : sample.histogram->positive_deltas)
        line += fmt::format(" {}", delta);
      lines.push_back(std::move(line));
    }
    return lines;
  }
  // The same for one metric of the service `s`.
  std::vector<std::string> convert_metric(std::string_view metric) {
    arguments.include_target_info = false;
    return convert(
        fmt::format(R"({{"resource":{{"attributes":[{{"key":"service.name","value":)"
                    R"({{"stringValue":"s"}}}}]}},"scopeMetrics":[{{"metrics":[{}]}}]}})",
                    metric));
  }
};

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("names end in their unit, and counters in total") {
  CHECK(metric_name("io", "By", MetricKind::counter, true) == "io_bytes_total");
  CHECK(metric_name("uptime_seconds", "s", MetricKind::counter, true) == "uptime_seconds_total");
  CHECK(metric_name("speed", "m/s", MetricKind::gauge, true) == "speed_meters_per_second");
  CHECK(metric_name("queue.size", "{items}", MetricKind::gauge, true) == "queue_size");
  CHECK(metric_name("used", "1", MetricKind::gauge, true) == "used_ratio");
  CHECK(metric_name("9lives", "", MetricKind::gauge, true) == "_9lives");
  CHECK(metric_name("a:b", "ms/m", MetricKind::other, true) == "a_b_milliseconds_per_minute");
  CHECK(metric_name("x", "foo bar", MetricKind::other, true) == "x_foo_bar");
  CHECK(metric_name("temp..inside:", "Cel", MetricKind::gauge, false) == "temp_inside:");
}

TEST_CASE("labels begin with what Prometheus allows") {
  CHECK(label_name("a.b") == "a_b");
  CHECK(label_name("9x") == "key_9x");
  CHECK(label_name("_y") == "key_y");
  CHECK(label_name("__x") == "__x");
}

TEST_CASE("a histogram's buckets add up") {
  const Lines lines = Fixture().convert_metric(
      R"({"name":"lat","unit":"s","histogram":{"aggregationTemporality":2,"dataPoints":[)"
      R"({"timeUnixNano":"1000000000","count":"6","sum":4.5,"bucketCounts":["1","2","3"],)"
      R"("explicitBounds":[0.1,1]}]}})");
  CHECK(lines == Lines{R"({__name__="lat_seconds_sum", job="s"} 4.500000)",
                       R"({__name__="lat_seconds_count", job="s"} 6.000000)",
                       R"({__name__="lat_seconds_bucket", job="s", le="0.1"} 1.000000)",
                       R"({__name__="lat_seconds_bucket", job="s", le="1"} 3.000000)",
                       R"({__name__="lat_seconds_bucket", job="s", le="+Inf"} 6.000000)"});
}

TEST_CASE("bounds in any order give the same buckets") {
  const Lines lines = Fixture().convert_metric(
      R"({"name":"h","histogram":{"aggregationTemporality":2,"dataPoints":[{"count":"3",)"
      R"("bucketCounts":["2","1","0"],"explicitBounds":[5,1]}]}})");
  CHECK(lines == Lines{R"({__name__="h_count", job="s"} 3.000000)",
                       R"({__name__="h_bucket", job="s", le="1"} 1.000000)",
                       R"({__name__="h_bucket", job="s", le="5"} 3.000000)",
                       R"({__name__="h_bucket", job="s", le="+Inf"} 3.000000)"});
}

TEST_CASE("a native histogram whose counts contradict each other is dropped") {
  Fixture f;
  CHECK(f.convert_metric(R"({"name":"e","exponentialHistogram":{"aggregationTemporality":2,)"
                         R"("dataPoints":[{"count":"5","positive":{"bucketCounts":["1"]}}]}})")
            .empty());
  CHECK(f.dropped == 1);
}

TEST_CASE("exponential buckets are listed with short gaps, and others begin a new span") {
  const Lines lines = Fixture().convert_metric(
      R"({"name":"e","exponentialHistogram":{"aggregationTemporality":2,"dataPoints":[)"
      R"({"count":"6","positive":{"offset":2,"bucketCounts":[0,1,0,0,2,0,0,0,3,0]}}]}})");
  CHECK(lines == Lines{R"({__name__="e", job="s"} 3+5 3+2 0 1 -1 0 2 1 -3)"});
}

TEST_CASE("exponential buckets beyond all numbers of Prometheus are dropped") {
  Fixture f;
  CHECK(f.convert_metric(R"({"name":"e","exponentialHistogram":{"aggregationTemporality":2,)"
                         R"("dataPoints":[{"count":"2","positive":{"offset":2147483646,)"
                         R"("bucketCounts":["1","1"]}}]}})")
            .empty());
  CHECK(f.dropped == 1);
}

TEST_CASE("only cumulative values have a place in Prometheus") {
  for (const std::string_view temporality : {"0", "1"}) {
    CHECK(Fixture()
              .convert_metric(fmt::format(R"({{"name":"d","sum":{{"aggregationTemporality":{},)"
                                          R"("dataPoints":[{{"asInt":"1"}}]}}}})",
                                          temporality))
              .empty());
  }
}

TEST_CASE("every resource has a target_info, and every scope can have an otel_scope_info") {
  Fixture f;
  f.arguments.include_scope_info = true;
  CHECK(f.convert(R"({"scopeMetrics":[{}]})") ==
        Lines{R"({__name__="target_info"} 1.000000)", R"({__name__="otel_scope_info"} 1.000000)"});
}

TEST_CASE("attributes of points win over the service, and those of the resource over both") {
  Fixture f;
  const std::string_view resource =
      R"({"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"s"}},)"
      R"({"key":"a.b","value":{"stringValue":"1"}}]},"scopeMetrics":[{"metrics":[{"name":"g",)"
      R"("gauge":{"dataPoints":[{"asInt":"1","attributes":[{"key":"a_b","value":)"
      R"({"stringValue":"2"}},{"key":"job","value":{"stringValue":"j"}}]}]}}]}]})";
  f.arguments.include_target_info = false;
  CHECK(f.convert(resource) == Lines{R"({__name__="g", a_b="2", job="j"} 1.000000)"});
  f.arguments.resource_to_telemetry_conversion = true;
  CHECK(f.convert(resource) ==
        Lines{R"({__name__="g", a_b="1", job="j", service_name="s"} 1.000000)"});
}

TEST_CASE("samples older than the newest of their series are left out") {
  Fixture f;
  const auto count = [&](std::initializer_list<int64_t> times) {
    std::string points;
    for (const int64_t time : times) {
      points += fmt::format(R"({}{{"timeUnixNano":"{}000000000","asInt":"5"}})",
                            points.empty() ? "" : ",", time);
    }
    return f.convert_metric(fmt::format(R"({{"name":"g","gauge":{{"dataPoints":[{}]}}}})", points))
        .size();
  };
  CHECK(count({20, 30, 10}) == 2);
  CHECK(f.late == 1);
  CHECK(count({25}) == 0);
  f.is_taken = false;
  CHECK(count({30, 40}) == 2);
  f.is_taken = true;
  CHECK(count({30, 40}) == 2);             // The same again.
  CHECK(count({9'000'000'000, 41}) == 2);  // A wrong clock holds up nothing.
  const auto count_native = [&](int time) {
    return f
        .convert_metric(fmt::format(R"({{"name":"e","exponentialHistogram":{{)"
                                    R"("aggregationTemporality":2,"dataPoints":[{{)"
                                    R"("timeUnixNano":"{}000000000"}}]}}}})",
                                    time))
        .size();
  };
  CHECK(count_native(20) == 1);
  CHECK(count_native(10) == 0);
}

TEST_CASE("a zero marks each start of a counter once") {
  Fixture f;
  f.arguments.start_timestamp_zero_ingestion = true;
  const auto count = [&](int start, int time) {
    const std::string metric = fmt::format(
        R"({{"name":"c","sum":{{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[{{)"
        R"("startTimeUnixNano":"{}000000000","timeUnixNano":"{}000000000","asInt":"5"}}]}}}})",
        start, time);
    return f.convert_metric(metric).size();
  };
  SUBCASE("unless an earlier run may have") { CHECK(count(4, 20) == 1); }
  SUBCASE("also if the series is forgotten in between") {
    CHECK(count(10, 20) == 2);
    CHECK(count(10, 30) == 1);
    CHECK(count(35, 40) == 2);
    f.times.tidy(real_clock().steady() + 1h, 4'000'000, 0s);
    CHECK(count(35, 50) == 1);
  }
}

namespace {

// Notes the times of samples, and keeps the last delivery. The component has to keep calls apart.
class SampleTimes final : public MetricsReceiver {
 public:
  Result<> receive(const MetricBatch& batch) override {
    std::this_thread::yield();
    for (const Sample& sample : batch.samples) times.push_back(sample.timestamp_ms);
    delivery = batch.delivery;
    return {};
  }
  std::vector<int64_t> times;
  DeliveryPointer delivery;
};

struct RunningBridge {
  explicit RunningBridge(std::string_view arguments) {
    exporter.harness().services().add<SeriesStore>(store);
    exporter.harness().variables().set("next", encapsulate<MetricsReceiver>(next));
    exporter.start(fmt::format("forward_to = [next]\ninclude_target_info = false\n{}", arguments));
  }
  static std::string point_at(int64_t ms) {
    return *wire::otlp_from_json(
        otlp::Signal::metrics,
        metrics_json(fmt::format(
            R"({{"name":"m","gauge":{{"dataPoints":[{{"timeUnixNano":"{}000000"}}]}}}})", ms)));
  }

  SeriesStore store;
  std::shared_ptr<SampleTimes> next = std::make_shared<SampleTimes>();
  TestExporter exporter{otelcol_exporter_prometheus};
};

}  // namespace

TEST_CASE("no sample goes on behind a newer one, however many clients send at once") {
  RunningBridge bridge("");
  std::atomic<int64_t> clock_ms = 0;
  std::atomic<int> refused = 0;
  std::vector<std::jthread> clients;
  for (int i = 0; i < 4; ++i) {
    clients.emplace_back([&] {
      for (int each = 0; each < 200; ++each) {
        refused += !bridge.exporter.send_encoded(otlp::Signal::metrics,
                                                 RunningBridge::point_at(++clock_ms));
      }
    });
  }
  clients.clear();
  CHECK(refused == 0);
  CHECK(std::ranges::is_sorted(bridge.next->times));
  CHECK(bridge.exporter.harness().metric("otelcol_exporter_prometheus_late_samples_total") ==
        static_cast<double>(800 - bridge.next->times.size()));
}

TEST_CASE("a client is answered when the receivers let go of its samples") {
  RunningBridge bridge("");
  bool is_answered = false;
  REQUIRE(bridge.exporter.send_encoded(
      otlp::Signal::metrics, RunningBridge::point_at(1),
      Delivery::create([&](Delivery::Outcome) { is_answered = true; })));
  CHECK(!is_answered);
  bridge.next->delivery.reset();
  CHECK(is_answered);
}

TEST_CASE("a request whose labels would be too much is refused") {
  RunningBridge bridge("resource_to_telemetry_conversion = true");
  const auto sent = send_encoded(bridge.exporter.harness(), otlp::Signal::metrics,
                                 items_of_large_resource(otlp::Signal::metrics, 1'000'000, 200));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(bridge.exporter.harness().metric("otelcol_processor_rejected_items_total") == 200);
  CHECK(bridge.next->times.empty());
}

TEST_CASE("a resource that is too much as labels of its series is refused before any is made") {
  // These take more than 300 KiB for each series.
  std::string attributes;
  for (int i = 0; i < 2000; ++i)
    attributes += fmt::format(R"({}{{"key":"a{}","value":{{"stringValue":"{}"}}}})",
                              i == 0 ? "" : ",", i, std::string(128, 'x'));
  const auto is_refused_at_once = [&](std::string_view data) {
    const auto encoded = wire::otlp_from_json(
        otlp::Signal::metrics,
        fmt::format(R"({{"resourceMetrics":[{{"resource":{{"attributes":[{}]}},)"
                    R"("scopeMetrics":[{{"metrics":[{{"name":"m",{}}}]}}]}}]}})",
                    attributes, data));
    REQUIRE(encoded);
    Scratch scratch;
    const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(*encoded, scratch);
    SeriesStore store;
    Arguments arguments;
    arguments.resource_to_telemetry_conversion = true;
    Converter converter(store, arguments, otlp::RequestBudget());
    const auto added = converter.add(metrics.read());
    return !added && added.error().is_too_large() && converter.samples().empty();
  };
  std::string points = "{}";
  std::string numbers = "1";
  for (int i = 1; i < 500; ++i) {
    points += ",{}";
    numbers += fmt::format(",{}", i + 1);
  }
  CHECK(is_refused_at_once(R"("gauge":{"dataPoints":[)" + points + "]}"));
  CHECK(is_refused_at_once(R"("summary":{"dataPoints":[{"quantileValues":[)" + points + "]}]}"));
  CHECK(is_refused_at_once(R"("histogram":{"aggregationTemporality":2,"dataPoints":[{)"
                           R"("bucketCounts":[0,)" +
                           numbers + R"(],"explicitBounds":[)" + numbers + "]}]}"));
  CHECK_FALSE(is_refused_at_once(R"("gauge":{"dataPoints":[{},{}]})"));
  // Deltas are dropped, so they get no labels.
  CHECK_FALSE(
      is_refused_at_once(R"("sum":{"aggregationTemporality":1,"dataPoints":[)" + points + "]}"));
}

TEST_CASE("a long class path may be a label of all buckets of a large request") {
  RunningBridge bridge("");
  CHECK(send_encoded(bridge.exporter.harness(), otlp::Signal::metrics,
                     histogram_with_long_label(40'000, 6000)));
}

TEST_CASE("a long label counts once for each bucket") {
  const auto with_label = [](size_t bytes) {
    RunningBridge bridge("");
    const std::string encoded = histogram_with_long_label(bytes, 2000);
    return send_encoded(bridge.exporter.harness(), otlp::Signal::metrics, encoded).has_value();
  };
  CHECK(with_label(100));
  CHECK_FALSE(with_label(100'000));
}

}  // namespace alloy::otelcol::exporter_prometheus
