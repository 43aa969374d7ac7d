#include "components/otelcol/shared/testing/test_processor.h"
#include "services/self_metrics.h"

namespace alloy {

extern const ComponentType otelcol_receiver_own_telemetry;

namespace otelcol {

TEST_CASE("otelcol.receiver.own_telemetry passes on metrics with units, starts and buckets") {
  struct SomeMetrics final : SelfMetrics {
    MetricFamilies collect() const override {
      const std::string start = "process_start_time_seconds";
      return {{start, {start, "", MetricType::gauge, {{start, {}, 5}}}},
              {"h",
               {"h",
                "",
                MetricType::histogram,
                {{"h_bucket", {{"le", "2"}}, 1},
                 {"h_bucket", {{"le", "+Inf"}}, 4},
                 {"h_count", {}, 4}}}}};
    }
  } metrics;
  TestProcessor receiver(otelcol_receiver_own_telemetry, R"(resource = {"service.name" = ""})");
  receiver.harness().services().add<SelfMetrics>(metrics);
  receiver.harness().start();
  receiver.harness().clock().advance(1min);
  REQUIRE(receiver.harness().wait_until([&] { return receiver.consumer().items() > 0; }));
  const std::string json = receiver.consumer().take().front();
  for (const char* part : {R"("name":"otelcol_process_uptime")", R"("unit":"s")",
                           R"("startTimeUnixNano":"5000000000")", R"("bucketCounts":["1","3"])",
                           R"("explicitBounds":[2])"})
    CHECK_MESSAGE(json.contains(part), json);
  CHECK(!json.contains("service.name"));
}

}  // namespace otelcol
}  // namespace alloy
