#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/memory/memory_budget.h"
#include "base/memory/memory_ceiling.h"
#include "base/testing/large_test.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/receiver/prometheus/batch_pieces.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "components/otelcol/shared/unit_words.h"
#include "services/identity.h"
#include "signals/batch_target.h"
#include "signals/metrics_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_prometheus;

namespace otelcol {
namespace {

struct Fixture {
  SeriesStore store;
  Identity identity{.uid = "1", .version = "v1", .user_agent = "Alloy"};
  ComponentHarness receiver{otelcol_receiver_prometheus};
  std::shared_ptr<TestConsumer> consumer = std::make_shared<TestConsumer>();
  std::vector<SeriesRef> held;
  std::vector<Sample> samples;
  std::vector<SeriesMetadata> metadata;
  std::vector<Exemplar> exemplars;
  std::vector<HistogramSample> histograms;
  std::vector<CreatedTimestamp> created;

  explicit Fixture(MemoryBudget* memory = nullptr) {
    if (memory != nullptr) receiver.services().add(*memory);
    receiver.services().add<SeriesStore>(store);
    receiver.services().add<Identity>(identity);
    use_as_output(receiver.variables(), consumer);
    REQUIRE(receiver.update("output {\n metrics = [test]\n }"));
  }

  const Series* series(std::vector<Label> labels) {
    labels.push_back({"instance", "h:80"});
    labels.push_back({"job", "j"});
    std::ranges::sort(labels, {}, &Label::name);
    held.push_back(store.intern(labels));
    return held.back().get();
  }
  void add(std::string_view name, double value, std::vector<Label> labels = {},
           FamilyType type = FamilyType::unknown) {
    labels.push_back({"__name__", name});
    const Series* made = series(std::move(labels));
    samples.push_back({made, 1000, value});
    if (type != FamilyType::unknown)
      metadata.push_back({made, {.type = type, .help = "h", .unit = "seconds"}});
  }
  Result<> send(DeliveryPointer delivery = nullptr) {
    const auto exports = receiver.exports_value();
    const auto* handle = dynamic_cast<const Handle<MetricsReceiver>*>(
        exports.as_object()->find("receiver")->as_capsule().get());
    REQUIRE(handle != nullptr);
    const auto result = handle->target()->receive({.samples = samples,
                                                   .histograms = histograms,
                                                   .exemplars = exemplars,
                                                   .created = created,
                                                   .metadata = metadata,
                                                   .delivery = std::move(delivery)});
    samples.clear();
    metadata.clear();
    exemplars.clear();
    return result;
  }
  std::string sent() {
    REQUIRE(send());
    const auto batches = consumer->take();
    REQUIRE(batches.size() == 1);
    return batches[0];
  }
};

}  // namespace

TEST_CASE("the pieces of a large scrape keep points and small metrics whole") {
  Fixture f;
  f.add("target_info", 1);
  for (int i = 0; i < 100; ++i) {
    const std::string pod = std::to_string(i);
    f.add("large_bucket", i, {{"le", "1"}, {"pod", pod}});
    f.add("large_count", i, {{"pod", pod}});
    f.add(i < 30 ? "one" : "two_" + std::to_string(i % 2), -1, {{"pod", pod}});
  }
  size_t samples = 0;
  size_t piece_samples = 50;
  SUBCASE("with plenty of memory") {}
  SUBCASE("with little memory") { piece_samples = 25; }
  const auto pieces = receiver_prometheus::divide(
      {.samples = f.samples}, f.store, {.samples = piece_samples, .whole_metric_max = 50},
      receiver_prometheus::ScopeInfo::describes_scope);
  for (const auto& piece : pieces) {
    std::map<double, int> counts;
    for (const uint32_t position : std::span(piece.samples).first(piece.samples.size() - 1))
      ++counts[f.samples[position].value];
    CHECK(piece.samples.back() == 0);
    for (const auto& [value, count] : counts) CHECK((value < 0 ? count >= 30 : count == 2));
    samples += piece.samples.size() - 1;
  }
  CHECK(pieces.size() == 3 + 200 / piece_samples);
  CHECK(samples == 300);
}

TEST_CASE("all samples of a pushed series become points") {
  Fixture f;
  f.add("temperature", 20);
  f.samples.push_back({f.samples.front().series, 2000, 21});
  const BatchFacts::PreviousTime previous = [](const Series&) { return INT64_MIN; };
  const BatchFacts facts{.previous_push_ms = &previous};
  const BatchTargetScope pushed(nullptr, nullptr, facts);
  REQUIRE(f.send());
  CHECK(f.consumer->items() == 2);
}

TEST_CASE("a histogram or summary that requests divide is whole when its count comes") {
  FamilyType type = FamilyType::histogram;
  SUBCASE("a histogram") {}
  SUBCASE("a summary") { type = FamilyType::summary; }
  const BatchFacts::PreviousTime previous = [](const Series&) { return INT64_MIN; };
  const BatchTargetScope pushed(nullptr, nullptr,
                                {.may_be_partial = true, .previous_push_ms = &previous});
  const auto add_parts = [&](Fixture& f, int begin, int end) {
    const bool is_summary = type == FamilyType::summary;
    for (int part = begin; part < end; ++part) {
      const std::string bound = fmt::format("0.{}", part + 1);
      if (part < 3)
        f.add(is_summary ? "l" : "l_bucket", part + 1, {{is_summary ? "quantile" : "le", bound}},
              type);
      else
        f.add(part == 3 ? "l_sum" : "l_count", part + 1, {}, type);
    }
  };
  for (int cut = 2; cut < 5; ++cut) {
    Fixture f;
    add_parts(f, 0, 5);
    const std::string whole = f.sent();
    for (const auto& [begin, end] : {std::pair(0, 1), {1, cut}, {1, cut}}) {
      add_parts(f, begin, end);
      REQUIRE(f.send());
    }
    f.add("l_sum", 99, {{"other", "point"}}, type);
    f.add("l_sum", 99, {}, type);
    f.samples.back().timestamp_ms = 2000;
    REQUIRE(f.send());
    for (int attempt = 0; attempt < 2; ++attempt) {
      add_parts(f, cut, 5);
      CHECK(f.sent() == whole);
    }
  }
}

TEST_CASE("parts whose count doesn't come are counted when their time or their room ends") {
  Fixture f;
  const BatchFacts::PreviousTime previous = [](const Series&) { return INT64_MIN; };
  const BatchTargetScope pushed(nullptr, nullptr,
                                {.may_be_partial = true, .previous_push_ms = &previous});
  const auto dropped_after_request = [&] {
    REQUIRE(f.send());
    MetricFamilies families;
    f.receiver.make_options().metrics.collect(families);
    double dropped = 0;
    for (const auto& reason :
         families.at("otelcol_receiver_prometheus_dropped_samples_total").samples)
      dropped += reason.value;
    return dropped;
  };
  f.add("l_sum", 1, {}, FamilyType::histogram);
  for (int64_t i = 1; i < 30'000; ++i) f.samples.push_back({f.samples.front().series, 1000 + i, 1});
  const double without_room = dropped_after_request();
  CHECK((without_room > 0 && without_room < 10'000));
  f.add("l_count", 1, {}, FamilyType::histogram);
  f.samples.back().timestamp_ms = 1;
  f.receiver.clock().advance(6min);
  CHECK(dropped_after_request() == 30'000);
}

TEST_CASE("a pushed histogram with long labels goes on in pieces, whole and in order") {
  MemoryBudget memory(32 << 20, real_clock(), [] { return uint64_t{0}; });
  Fixture f(&memory);
  const std::string text(20'000, 'x');
  f.add("l_bucket", 1, {{"a", text}, {"le", "+Inf"}}, FamilyType::histogram);
  f.add("l_count", 1, {{"a", text}}, FamilyType::histogram);
  f.exemplars.push_back({.series = f.samples.front().series, .labels = {}, .value = 0.25});
  constexpr int64_t times = 200;
  for (const Sample& first : std::exchange(f.samples, {})) {
    f.samples.push_back({first.series, 1, stale_marker()});
    for (int64_t time_ms = 2; time_ms <= times; ++time_ms) {
      f.samples.push_back({first.series, time_ms, 1});
      f.created.push_back({first.series, time_ms - 1, time_ms});
    }
  }
  const BatchFacts::PreviousTime previous = [](const Series&) { return INT64_MIN; };
  const BatchFacts facts{.previous_push_ms = &previous};
  const BatchTargetScope pushed(nullptr, nullptr, facts);
  REQUIRE(f.send());
  CHECK(f.consumer->items() == times);
  const std::vector<std::string> batches = f.consumer->take();
  CHECK(batches.size() > 2);
  std::string all;
  for (const std::string& batch : batches) all += batch;
  size_t place = 0;
  for (int64_t time_ms = 2; time_ms <= times; ++time_ms) {
    place = all.find(
        fmt::format(R"("startTimeUnixNano":"{}000000","timeUnixNano":"{}000000","count":"1")",
                    time_ms - 1, time_ms),
        place);
    REQUIRE(place != std::string::npos);
  }
  CHECK(all.find("exemplars") != std::string::npos);
  CHECK(all.find("exemplars") > place);
}

TEST_CASE("metrics that fit into a piece stay whole, however long their labels are") {
  Fixture f;
  const std::string text(1000, 'x');
  for (int i = 0; i < 100; ++i)
    f.add(fmt::format("m{}", i % 10), 1, {{"a", text}, {"pod", std::to_string(i)}});
  const auto pieces = receiver_prometheus::divide(
      {.samples = f.samples}, f.store, {.samples = 100, .whole_metric_max = 100, .bytes = 15'000},
      receiver_prometheus::ScopeInfo::describes_scope);
  CHECK(pieces.size() == 10);
  for (const auto& piece : pieces) CHECK(piece.samples.size() == 10);
}

TEST_CASE("a scrape that the next component refuses is counted as lost") {
  Fixture f;
  f.consumer->set_full(true);
  f.add("temperature", 20);
  CHECK_FALSE(f.send());
  MetricRegistry& metrics = f.receiver.make_options().metrics;
  const MetricLabels reason = {{"reason", "refused"}};
  CHECK(metrics.counter("otelcol_receiver_prometheus_dropped_samples_total", "", reason).value() ==
        1);
}

TEST_CASE("the pieces of two large batches with one delivery all pass, and each only once" *
          large_test()) {
  MemoryBudget memory(32 << 20, real_clock(), [] { return uint64_t{0}; });
  Fixture f(&memory);
  const auto delivery = Delivery::create([](const Delivery::Settlement&) {});
  for (const size_t way : {0, 1, 0}) {
    for (int i = 0; i < 21'000; ++i)
      f.add(fmt::format("way_{}", way), 1, {{"pod", std::to_string(i)}});
    const Delivery::Fork fork(delivery.get(), &f, way);
    REQUIRE(f.send(delivery));
  }
  CHECK(f.consumer->items() == 42'000);
}

TEST_CASE("otelcol.receiver.prometheus needs less than 700 bytes for an ordinary sample") {
  constexpr size_t count = 20'000;
  Fixture f;
  for (size_t i = 0; i < count; ++i) {
    const std::string pod = "checkout-7d9f8b6c5-" + std::to_string(i);
    f.add(
        "m", 1,
        {{"cluster", "c"}, {"container", "app"}, {"namespace", "n"}, {"pod", pod}, {"team", "t"}});
  }
  f.consumer->set_full(true);  // Otherwise it would take memory too.
  CHECK(under_ceiling(700 * count, [&] { return f.send(); }));
  CHECK(f.receiver.metric("otelcol_receiver_prometheus_unaccepted_points_total") == count);
}

TEST_CASE("otelcol.receiver.prometheus makes one histogram of its samples") {
  Fixture f;
  constexpr auto histogram = FamilyType::histogram;
  f.add("l_bucket", 5, {{"le", "+Inf"}, {"a", "b"}}, histogram);
  f.add("l_bucket", 2, {{"le", "0.5"}, {"a", "b"}}, histogram);
  f.exemplars.push_back({.series = f.samples.back().series, .labels = {}, .value = 0.25});
  f.add("l_count", 5, {{"a", "b"}}, histogram);
  f.add("l_sum", 7, {{"a", "b"}}, histogram);
  f.add("l_created", 0.5, {{"a", "b"}});  // Which senders do not describe.
  const std::string text = f.sent();
  CHECK(text.contains(R"("name":"l","description":"h","unit":"s","histogram":{"dataPoints":[{)"
                      R"("startTimeUnixNano":"500000000","timeUnixNano":"1000000000","count":"5",)"
                      R"("sum":7,"bucketCounts":["2","3"],"explicitBounds":[0.5])"));
  CHECK(text.contains(R"("asDouble":0.25)"));
  CHECK(text.contains(R"({"key":"prometheus.type","value":{"stringValue":"histogram"}})"));
  // The metadata is told once; the end of the series has no value.
  f.add("l_count", stale_marker(), {{"a", "b"}});
  f.add("l_sum", stale_marker(), {{"a", "b"}});
  CHECK(f.sent().contains(R"("bucketCounts":["0"])"));
}

TEST_CASE("otelcol.receiver.prometheus knows counters, and takes the unknown for gauges") {
  Fixture f;
  f.add("x_total", 3, {}, FamilyType::counter);
  f.add("y", 4);
  f.add("up", 1);
  const std::string text = f.sent();
  CHECK(text.contains(R"("name":"x_total","description":"h","unit":"s","sum":{"dataPoints":[{)"
                      R"("timeUnixNano":"1000000000","asDouble":3}],"aggregationTemporality":2,)"
                      R"("isMonotonic":true})"));
  CHECK(text.contains(R"("name":"y","gauge":{)"));
  CHECK(text.contains(R"("name":"up","description":"The scraping was successful","gauge":{)"));
  CHECK(text.contains(R"({"key":"server.address","value":{"stringValue":"h"}})"));
  CHECK(text.contains(R"("scope":{"name":"otelcol/prometheusreceiver","version":"v1"})"));
}

TEST_CASE(
    "otelcol.receiver.prometheus makes resource and scope of the samples that describe them") {
  Fixture f;
  f.add("target_info", 1, {{"sdk", "go"}});
  f.add("otel_scope_info", 1, {{"otel_scope_name", "lib"}, {"lang", "c"}});
  f.add("m", 1, {{"otel_scope_name", "lib"}});
  const std::string text = f.sent();
  CHECK(text.contains(R"({"key":"sdk","value":{"stringValue":"go"}})"));
  CHECK(text.contains(
      R"("scope":{"name":"lib","attributes":[{"key":"lang","value":{"stringValue":"c"}}]})"));
  CHECK_FALSE(text.contains("target_info"));
}

TEST_CASE("a description that has ended doesn't replace its successor") {
  Fixture f;
  f.add("target_info", 1, {{"version", "present"}});
  f.add("otel_scope_info", 1, {{"otel_scope_name", "lib"}, {"build", "present"}});
  f.add("m", 1, {{"otel_scope_name", "lib"}});
  f.add("target_info", stale_marker(), {{"version", "former"}});
  f.add("otel_scope_info", stale_marker(), {{"otel_scope_name", "lib"}, {"build", "former"}});
  const auto pieces = receiver_prometheus::divide({.samples = f.samples}, f.store,
                                                  {.samples = 50, .whole_metric_max = 50},
                                                  receiver_prometheus::ScopeInfo::describes_scope);
  REQUIRE(pieces.size() == 1);
  const auto samples = receiver_prometheus::items_at<Sample>(f.samples, pieces[0].samples);
  CHECK(std::ranges::count(samples, 1.0, &Sample::value) == 3);
  const std::string text = f.sent();
  CHECK(text.contains("present"));
  CHECK_FALSE(text.contains("former"));
}

TEST_CASE("otelcol.receiver.prometheus describes the target that was scraped") {
  Fixture f;
  const LabelSet discovered({{"__meta_kubernetes_namespace", "shop"},
                             {"__meta_kubernetes_pod_controller_kind", "ReplicaSet"},
                             {"__meta_kubernetes_pod_controller_name", "cart-1"},
                             {"__meta_kubernetes_pod_node_name", "n7"}});
  const BatchTarget target{
      .scheme = "https", .job = "federation", .instance = "p:9", .discovered = discovered};
  const BatchTargetScope scope(&target, nullptr);
  f.add("m", 1);
  // A sample from elsewhere that lacks the labels of a target.
  f.held.push_back(f.store.intern(std::vector<Label>{{"__name__", "n"}}));
  f.samples.push_back({f.held.back().get(), 1000, 1});
  const std::string text = f.sent();
  CHECK(text.contains(R"({"key":"url.scheme","value":{"stringValue":"https"}})"));
  CHECK(text.contains(R"({"key":"k8s.namespace.name","value":{"stringValue":"shop"}})"));
  CHECK(text.contains(R"({"key":"k8s.replicaset.name","value":{"stringValue":"cart-1"}})"));
  CHECK(text.contains(R"({"key":"k8s.node.name","value":{"stringValue":"n7"}})"));
  CHECK(text.contains(R"({"key":"service.name","value":{"stringValue":"j"}})"));
  CHECK(text.contains(R"({"key":"service.name","value":{"stringValue":"federation"}})"));
}

TEST_CASE("otelcol.receiver.prometheus leaves out histograms with buckets very far apart") {
  Fixture f;
  NativeHistogram histogram;
  histogram.count = 2;
  histogram.positive_spans = {{.offset = 0, .length = 1}, {.offset = 3, .length = 1}};
  histogram.positive_deltas = {1, 0};
  f.histograms.push_back({f.series({{"__name__", "near"}}), 1000, &histogram});
  NativeHistogram wide = histogram;
  SUBCASE("billions") { wide.positive_spans[1].offset = 2'000'000'000; }
  SUBCASE("more than a point may have") { wide.positive_spans[1].offset = 300'000; }
  f.histograms.push_back({f.series({{"__name__", "wide"}}), 1000, &wide});
  const std::string text = f.sent();
  CHECK(text.contains(R"("bucketCounts":["1","0","0","0","1"])"));
  CHECK_FALSE(text.contains("wide"));
}

TEST_CASE("the end of one part of a histogram without metadata leaves the others whole") {
  Fixture f;
  NativeHistogram custom{.schema = NativeHistogram::custom_buckets_schema, .sum = 6, .count = 3};
  custom.custom_bounds = {1};
  custom.positive_spans = {{.offset = 0, .length = 1}};
  custom.positive_deltas = {3};
  f.add("h", stale_marker(), {{"a", "1"}});
  f.histograms.push_back({f.series({{"__name__", "h"}, {"a", "2"}}), 1000, &custom});
  const std::string text = f.sent();
  CHECK(text.contains(R"("count":"3","sum":6,"bucketCounts":["3","0"],"explicitBounds":[1])"));
  CHECK(text.contains(R"("name":"h","gauge":{"dataPoints":[{)"));
}

TEST_CASE("otelcol.receiver.prometheus refuses what is of no job") {
  Fixture f;
  f.add("m", 1);
  f.held.push_back(f.store.intern(std::vector<Label>{{"__name__", "n"}, {"job", "j"}}));
  f.samples.push_back({f.held.back().get(), 1000, 1});
  const auto result = f.send();
  REQUIRE_FALSE(result);
  CHECK(result.error().message() == "job or instance cannot be found from labels");
  CHECK(f.consumer->take().empty());
}

TEST_CASE("units in words are those of UCUM") {
  CHECK(unit_of_words("bytes_per_second") == "By/s");
  CHECK(unit_of_words("ratio") == "1");
  CHECK(unit_of_words("") == "");
  CHECK(word_of_unit("Cel") == "celsius");
}

TEST_CASE_FIXTURE(Fixture, "_created is the start of a counter whose name has no _total") {
  add("jobs", 12, {}, FamilyType::counter);
  add("jobs_created", 0.5);
  add("pods_created", 7, {}, FamilyType::counter);
  const std::string text = sent();
  CHECK(!text.contains("jobs_created"));
  CHECK(text.contains(
      R"("startTimeUnixNano":"500000000","timeUnixNano":"1000000000","asDouble":12)"));
  CHECK(text.contains(R"("asDouble":7)"));
}

}  // namespace otelcol
}  // namespace alloy
