#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"
#include "components/otelcol/shared/testing/test_large_resource.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "components/otelcol/shared/testing/test_receiver.h"
#include "components/otelcol/shared/testing/test_requests.h"
#include "wire/protobuf_histogram.h"

namespace alloy {

extern const ComponentType otelcol_exporter_prometheus_endpoint;

namespace otelcol::prometheus_endpoint_test {
namespace {

constexpr std::string_view without_scope = "without_scope_info = true\n";
constexpr const char* open_metrics = "application/openmetrics-text;version=1.0.0";
constexpr const char* delimited =
    "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited";

std::string attribute(std::string_view key, std::string_view value) {
  return fmt::format(R"({{"key":"{}","value":{{"stringValue":"{}"}}}})", key, value);
}

std::string gauge(std::string_view name, std::string_view point) {
  return fmt::format(R"({{"name":"{}","gauge":{{"dataPoints":[{{{}}}]}}}})", name, point);
}

std::string cumulative(std::string_view name, std::string_view kind, std::string_view point) {
  return fmt::format(
      R"({{"name":"{}","{}":{{"aggregationTemporality":2,{}"dataPoints":[{{{}}}]}}}})", name, kind,
      kind == "sum" ? R"("isMonotonic":true,)" : "", point);
}

// Returns the first field with this number.
std::string_view field_of(std::string_view message, uint32_t number) {
  for (ProtobufReader fields(message); fields.next();)
    if (fields.field() == number) return fields.bytes();
  return {};
}

std::string scraped_names(exporter_prometheus_endpoint::ServedSeries& served) {
  served.prepare_scrape();
  std::string names;
  for (auto family = served.family_after(""); family; family = served.family_after(family->name))
    names += family->name;
  return names;
}

void add_histogram(exporter_prometheus_endpoint::ServedSeries& served, const char* name,
                   exporter_prometheus_endpoint::ServedSeries::Dropped& dropped) {
  const std::string encoded = histogram_with_long_label(1000, 7, name);
  REQUIRE(exporter_prometheus_endpoint::read_points(
      {.signal = otlp::Signal::metrics, .encoded = encoded}, {}, otlp::RequestBudget(),
      [&](auto piece) { served.add(std::move(piece), dropped); }));
}

struct Fixture {
  explicit Fixture(std::string_view arguments = without_scope)
      : endpoint(otelcol_exporter_prometheus_endpoint,
                 fmt::format("endpoint = \"ADDRESS\"\n{}", arguments)) {}

  void send_whole(const std::string& json) {
    const auto encoded = wire::otlp_from_json(otlp::Signal::metrics, json);
    REQUIRE_MESSAGE(encoded, json);
    REQUIRE(endpoint.harness.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::metrics,
         .encoded = *encoded,
         .items = otlp::count_items(otlp::Signal::metrics, *encoded)}));
  }
  void send(std::string_view metrics, std::string_view resource = "", std::string_view scope = "") {
    send_whole(fmt::format(R"({{"resourceMetrics":[{{"resource":{{"attributes":[{}]}},)"
                           R"("scopeMetrics":[{{"scope":{{{}}},"metrics":[{}]}}]}}]}})",
                           resource, scope, metrics));
  }
  std::string page(const char* accept = "text/plain") {
    return endpoint.fetch("GET", "/metrics", "", {{"Accept", accept}}).body;
  }
  // Returns the page without its comments.
  std::string samples(const char* accept = "text/plain") {
    const std::string all = page(accept);
    std::string lines;
    for (const std::string_view line : split(all, '\n'))
      if (!line.empty() && !line.starts_with('#')) lines.append(line).append("\n");
    return lines;
  }
  double dropped() const {
    return endpoint.harness.metric("otelcol_exporter_prometheus_endpoint_dropped_points_total");
  }

  TestReceiver endpoint;
};

}  // namespace

TEST_CASE("otelcol.exporter.prometheus_endpoint serves the newest value until it expires or ends") {
  Fixture f;
  f.send(gauge("a.b", R"("timeUnixNano":"2","asInt":"20")"));
  f.send(gauge("a.b", R"("timeUnixNano":"1","asInt":"10")"));
  f.endpoint.harness.clock().advance(4min);
  f.send(gauge("c", R"("asDouble":0.5)"));
  CHECK(f.samples() == "a_b 20\nc 0.5\n");
  f.endpoint.harness.clock().advance(1min);
  CHECK(f.samples() == "c 0.5\n");
  f.send(gauge("c", R"("flags":1)"));
  CHECK(f.page().empty());
  CHECK(f.endpoint.fetch("GET", "/other", "").status == 404);
}

TEST_CASE(
    "otelcol.exporter.prometheus_endpoint streams a long page, without a point that is too long") {
  Fixture f;
  for (const std::string& encoded :
       {histogram_with_long_label(1'000'000, 2000, "huge"),
        histogram_with_long_label(1000, 400, "a"), histogram_with_long_label(1000, 400, "b")}) {
    REQUIRE(f.endpoint.harness.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::metrics, .encoded = encoded, .items = 1}));
  }
  CHECK(f.endpoint.harness.metric("otelcol_exporter_prometheus_endpoint_dropped_points_total") ==
        1);
  const std::string page = f.page();
  CHECK(std::ranges::count(page, '\n') == 2 * (2 + 401 + 2));
  // The client unpacks the body.
  CHECK((f.endpoint.fetch("GET", "/metrics", "", {{"Accept-Encoding", "gzip"}}).body == page));
  CHECK(f.endpoint.exchange("GET /metrics HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n")
            .contains("Content-Encoding: gzip"));
}

TEST_CASE("a request whose points repeat too much is refused before any of them is served") {
  std::string name = "m";
  std::string attributes = attribute("a", "");
  SUBCASE("many small labels") {
    for (int i = 0; i < 3000; ++i) attributes += "," + attribute(fmt::format("k{}", i), "");
  }
  SUBCASE("a long name") { name.resize(100'000, 'm'); }
  std::string between = "},{";
  SUBCASE("many metrics of one point each") {
    attributes = attribute("a", std::string(100'000, 'x'));
    between = R"(}]}},{"name":"m","gauge":{"dataPoints":[{)";
  }
  std::string points = R"("asInt":"1")";
  for (int i = 1; i < 5000; ++i) points += between + R"("asInt":"1")";
  const auto encoded = wire::otlp_from_json(
      otlp::Signal::metrics,
      fmt::format(R"({{"resourceMetrics":[{{"scopeMetrics":[{{"scope":{{"attributes":[{}]}},)"
                  R"("metrics":[{}]}}]}}]}})",
                  attributes, gauge(name, points)));
  REQUIRE(encoded);
  size_t pieces = 0;
  CHECK_FALSE(exporter_prometheus_endpoint::read_points(
      {.signal = otlp::Signal::metrics, .encoded = *encoded}, {}, otlp::RequestBudget(),
      [&](const auto&) { ++pieces; }));
  CHECK(pieces == 0);
}

TEST_CASE("a large page takes no new series while memory is short") {
  using namespace exporter_prometheus_endpoint;
  ManualClock clock;
  uint64_t used = 82'000;
  MemoryBudget memory(100'000, clock, [&] { return used; });
  ServedSeries served(clock, {}, &memory);
  served.set_expiration(1min);
  ServedSeries::Dropped dropped;
  const auto add = [&](const char* name) { add_histogram(served, name, dropped); };
  for (const char* name : {"a", "b", "a"}) add(name);
  CHECK(dropped.page_full == 1);
  used = 0;
  clock.advance(1s);
  add("b");
  CHECK(scraped_names(served) == "ab");
  // Neither input nor a scrape has to come for the series to expire.
  const std::weak_ptr<const LabelledPoint> point = served.family_after("")->points.at(0);
  clock.advance(1min);
  served.sweep();
  CHECK(point.expired());
}

TEST_CASE("a full page takes new values, and new series when old ones have expired") {
  using namespace exporter_prometheus_endpoint;
  ManualClock clock;
  ServedSeries served(clock, {.page_bytes = 25'000}, nullptr);
  served.set_expiration(1min);
  ServedSeries::Dropped dropped;
  const auto add = [&](const char* name) { add_histogram(served, name, dropped); };
  for (const char* name : {"a", "b", "c", "a", "b"}) add(name);
  CHECK(dropped.page_full == 1);
  CHECK(scraped_names(served) == "ab");
  clock.advance(1min);
  add("c");
  CHECK(scraped_names(served) == "c");
}

TEST_CASE("a served name follows the strategy") {
  using enum exporter_prometheus::MetricKind;
  using exporter_prometheus_endpoint::Naming;
  const Naming usual;
  CHECK(usual.metric_name("disk.io", "By", counter) == "disk_io_bytes_total");
  CHECK(usual.metric_name("job:größe:rate", "1", gauge) == "job:gr_e:rate_ratio");
  CHECK(usual.metric_name("5xx", "{request}/s", other) == "_5xx_per_second");
  CHECK(Naming{"a-b"}.metric_name("5xx", "", counter) == "a_b_5xx_total");
  CHECK(Naming{"", false}.metric_name("disk..io__a", "By", counter) == "disk_io__a");
  CHECK(Naming{"n", true, true}.metric_name("io.total", "By", counter) == "n_io_bytes_total");
  CHECK(Naming{"", true, true}.metric_name("t.seconds", "s", other) == "t.seconds");
  CHECK(Naming{"", false, true}.metric_name("disk.io", "By", counter) == "disk.io");
  CHECK(usual.label_name("größe.a") == "gr__e_a");
  CHECK(usual.label_name("5xx") == "key_5xx");
  CHECK(usual.label_name("_a") == "_a");
  CHECK(usual.label_name("..name..").empty());
  const std::string_view with_zero("a\0b", 3);
  CHECK(usual.label_name(with_zero) == "a_b");
  CHECK(Naming{"", false, true}.label_name(with_zero).empty());
  CHECK(Naming{"", false, true}.metric_name(with_zero, "", gauge).empty());
}

TEST_CASE("otelcol.exporter.prometheus_endpoint keeps dots only for scrapers that allow them") {
  Fixture f(fmt::format("{}translation_strategy = \"NoTranslation\"", without_scope));
  f.send(gauge("a.b", fmt::format(R"("asInt":"1","attributes":[{},{}])", attribute("c.d", "x"),
                                  attribute("e", R"(\"\\\n)"))));
  CHECK(f.samples() == R"(a_b{c_d="x",e="\"\\\n"} 1)"
                       "\n");
  CHECK(f.page("text/plain;escaping=allow-utf-8")
            .ends_with("# TYPE \"a.b\" gauge\n"
                       R"({"a.b","c.d"="x",e="\"\\\n"} 1)"
                       "\n"));
  CHECK(f.page(delimited).contains("c_d"));
}

TEST_CASE("otelcol.exporter.prometheus_endpoint tells scopes apart by labels") {
  Fixture f("");
  f.send(gauge("a", R"("asInt":"1")"), "", R"("name":"x","version":"2")");
  f.send(gauge("a", R"("asInt":"2")"), "",
         fmt::format(R"("name":"y","attributes":[{},{}])", attribute("k.l", "v"),
                     attribute("name", "z")));
  CHECK(f.samples().contains(
      R"(a{otel_scope_name="x",otel_scope_schema_url="",otel_scope_version="2"} 1)"));
  CHECK(f.samples().contains(R"(a{otel_scope_k_l="v",otel_scope_name="y",)"));
}

TEST_CASE("otelcol.exporter.prometheus_endpoint has one target_info for each job and instance") {
  Fixture f(fmt::format("{}namespace = \"n\"\nconst_labels = {{\"a b\" = \"c\"}}", without_scope));
  const std::string job =
      attribute("service.namespace", "p") + "," + attribute("service.name", "s");
  const std::string target = job + "," + attribute("service.instance.id", "i") + ",";
  f.send(gauge("a", R"("asInt":"1")"), job);
  CHECK(f.samples() == "n_a{a_b=\"c\",job=\"p/s\"} 1\n");
  f.endpoint.harness.clock().advance(5min);
  f.send(gauge("a", R"("asInt":"1")"), target + attribute("v", "old"));
  f.send(gauge("a", R"("asInt":"2")"),
         target + attribute("v.w", "1") + "," + attribute("v_w", "2"));
  CHECK(f.samples() ==
        "n_a{a_b=\"c\",instance=\"i\",job=\"p/s\"} 2\n"
        "n_target_info{instance=\"i\",job=\"p/s\",v_w=\"1;2\"} 1\n");
}

TEST_CASE("otelcol.exporter.prometheus_endpoint makes labels of the resource, and starts anew") {
  const std::string converts =
      fmt::format("{}resource_to_telemetry_conversion = true\n", without_scope);
  const std::string resource = attribute("service.name", "s") + "," + attribute("k", "v");
  Fixture f(converts);
  const auto update = [&](std::string_view more) {
    REQUIRE(f.endpoint.harness.update(
        fmt::format("endpoint = \"{}\"\n{}{}", f.endpoint.address, converts, more)));
  };
  f.send(gauge("a", R"("asInt":"1")"), resource);
  update("metric_expiration = \"1h\"");
  CHECK(f.samples() == "a{job=\"s\",k=\"v\",service_name=\"s\"} 1\n");
  update("exclude_service_attributes = true");
  f.send(gauge("a", R"("asInt":"1")"), resource);
  CHECK(f.samples() == "a{job=\"s\",k=\"v\"} 1\n");
}

TEST_CASE("otelcol.exporter.prometheus_endpoint copies a resource for a few points at a time") {
  using namespace exporter_prometheus_endpoint;
  Labelling labelling;
  labelling.has_resource_labels = true;
  std::vector<size_t> pieces;
  const auto read = [&](size_t points) {
    pieces.clear();
    const std::string encoded = items_of_large_resource(otlp::Signal::metrics, 100'000, points);
    return read_points({.signal = otlp::Signal::metrics, .encoded = encoded, .items = points},
                       labelling, otlp::RequestBudget(encoded.size()),
                       [&](ReadMetric piece) { pieces.push_back(piece.points.size()); });
  };
  CHECK(read(25));
  CHECK(pieces == std::vector<size_t>{11, 11, 3});
  CHECK(!read(2000));
  CHECK(pieces.empty());
}

TEST_CASE("otelcol.exporter.prometheus_endpoint replaces a histogram as a whole") {
  Fixture f;
  f.send(cumulative("h", "histogram", R"("count":"1","explicitBounds":[7],"bucketCounts":[1,0])"));
  f.send(cumulative("h", "histogram",
                    R"("count":"4","sum":9,"explicitBounds":[2,1e6],"bucketCounts":[1,2,1])"));
  f.send(R"({"name":"s","summary":{"dataPoints":[{"count":"2","sum":3,"quantileValues":[)"
         R"({"quantile":0.9,"value":2},{"quantile":0.5,"value":1}]}]}})");
  CHECK(f.samples() ==
        "h_bucket{le=\"2\"} 1\nh_bucket{le=\"1e+06\"} 3\nh_bucket{le=\"+Inf\"} 4\nh_sum 9\n"
        "h_count 4\ns{quantile=\"0.5\"} 1\ns{quantile=\"0.9\"} 2\ns_sum 3\ns_count 2\n");
}

TEST_CASE("otelcol.exporter.prometheus_endpoint offers OpenMetrics, with exemplars and times") {
  const std::string point =
      R"("timeUnixNano":"1500000000","exemplars":[{"asInt":"2","timeUnixNano":"1000000000",)"
      R"("spanId":"00000000000000b2"}],)";
  const std::string metrics =
      cumulative("c", "sum", point + R"("asInt":"3")") + "," +
      cumulative("h", "histogram",
                 point + R"("count":"1","explicitBounds":[2],"bucketCounts":[1,0])");
  Fixture f(fmt::format("{}enable_open_metrics = true\nsend_timestamps = true", without_scope));
  f.send(metrics);
  CHECK(f.page(open_metrics) ==
        "# HELP c \n# TYPE c counter\n"
        "c_total 3.0 1.500 # {span_id=\"00000000000000b2\"} 2.0 1.0\n"
        "# HELP h \n# TYPE h histogram\n"
        "h_bucket{le=\"2.0\"} 1 1.500 # {span_id=\"00000000000000b2\"} 2.0 1.0\n"
        "h_bucket{le=\"+Inf\"} 1 1.500\nh_sum 0.0 1.500\nh_count 1 1.500\n# EOF\n");
  CHECK(f.samples().starts_with("c_total 3 1500\n"));
  Fixture plain;
  plain.send(metrics);
  CHECK(
      plain.page(open_metrics).starts_with("# HELP c_total \n# TYPE c_total counter\nc_total 3\n"));
}

TEST_CASE("otelcol.exporter.prometheus_endpoint serves exponential histograms as native ones") {
  Fixture f;
  f.send(cumulative("e", "exponentialHistogram",
                    R"("count":"11","sum":5,"scale":9,"zeroCount":"1",)"
                    R"("positive":{"offset":-1,"bucketCounts":[1,2,3]},)"
                    R"("negative":{"offset":4,"bucketCounts":[4]})"));
  CHECK(f.samples() == "e_bucket{le=\"+Inf\"} 11\ne_sum 5\ne_count 11\n");
  const std::string page = f.page(delimited);
  wire::MessageHistogram read;
  REQUIRE(wire::read_histogram(field_of(field_of(std::string_view(page).substr(1), 4), 7), read));
  REQUIRE(read.is_native);
  CHECK(read.native.schema == 8);
  CHECK(read.native.zero_count == 1);
  CHECK(read.native.positive_spans == std::vector<BucketSpan>{{0, 2}});
  CHECK(read.native.positive_deltas == std::vector<int64_t>{1, 4});
  CHECK(read.native.negative_spans == std::vector<BucketSpan>{{3, 1}});
}

TEST_CASE("otelcol.exporter.prometheus_endpoint counts what would spoil a scrape, and omits it") {
  const auto labelled = [](std::string_view name) {
    return fmt::format(R"("attributes":[{}])", attribute(name, "x"));
  };
  for (const std::string& metric :
       {gauge("", ""), gauge("g", labelled("__name__")), gauge("g", labelled("")),
        cumulative("h", "histogram", labelled("le")), cumulative("a", "histogram", ""),
        cumulative("e", "exponentialHistogram", R"("scale":-5)"),
        cumulative("e", "exponentialHistogram", R"("count":"1","positive":{"bucketCounts":[2]})"),
        std::string(R"({"name":"d","sum":{"aggregationTemporality":1,"dataPoints":[{}]}})")}) {
    Fixture f;
    f.send(gauge("a", R"("asInt":"1")") + "," + metric);
    CHECK_MESSAGE(f.samples() == "a 1\n", metric);
    CHECK_MESSAGE(f.dropped() == 1, metric);
  }
}

}  // namespace otelcol::prometheus_endpoint_test
}  // namespace alloy
