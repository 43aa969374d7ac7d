#include "app/output/metric_scopes.h"

#include <doctest/doctest.h>

namespace alloy::app {

TEST_CASE("metrics of OpenTelemetry's components name their scope") {
  MetricRegistry registry({{"component_id", "otelcol.receiver.otlp.a"}});
  registry.counter("otelcol_receiver_accepted_spans_total", "Spans.", {{"transport", "grpc"}});
  registry.counter("otelcol_receiver_accepted_spans_total", "Spans.", {{"transport", "http"}});
  registry.counter("otelcol_statement_failed_total", "Statements.");
  MetricFamilies families;
  MetricFamiliesSink sink(families);
  ScopedMetricSink scoped(sink);
  registry.collect(scoped);
  const MetricFamily& spans = families.at("otelcol_receiver_accepted_spans_total");
  CHECK(spans.help == "Spans. [Alpha]");
  REQUIRE(spans.samples.size() == 2);
  for (const MetricSample& sample : spans.samples) {
    REQUIRE(sample.labels.size() == 3);
    CHECK(sample.labels[1] ==
          MetricLabel("otel_scope_name", "go.opentelemetry.io/collector/receiver/receiverhelper"));
  }
  // The program's own ones have none.
  const MetricFamily& own = families.at("otelcol_statement_failed_total");
  CHECK(own.help == "Statements.");
  CHECK(own.samples.front().labels.size() == 1);
}

TEST_CASE("the longest prefix of a metric's name decides about its scope") {
  CHECK(scope_of_metric("otelcol_exporter_queue_batch_send_size")->stability == "Development");
  CHECK(scope_of_metric("otelcol_exporter_queue_size")->stability == "Alpha");
  CHECK(scope_of_metric("otelcol_exporter_loki_entries_total") == nullptr);
  CHECK(scope_of_metric("prometheus_forwarded_samples_total") == nullptr);
}

}  // namespace alloy::app
