#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_signaltometrics;

namespace otelcol {

TEST_CASE("otelcol.connector.signaltometrics adds up values by attribute") {
  TestProcessor metrics(otelcol_connector_signaltometrics, R"(
    logs {
      name       = "bytes"
      conditions = ["severity_number < 17"]

      attributes {
        key = "host"
      }
      sum {
        value = "attributes[\"size\"]"
      }
    })");
  const std::string sums = metrics.passed(otlp::Signal::logs, logs_json(R"(
    {"attributes":[{"key":"host","value":{"stringValue":"a"}},
                   {"key":"size","value":{"intValue":"3"}}]},
    {"attributes":[{"key":"host","value":{"stringValue":"a"}},
                   {"key":"size","value":{"intValue":"4"}}]},
    {"attributes":[{"key":"size","value":{"intValue":"8"}}]},
    {"severityNumber":17,"attributes":[{"key":"host","value":{"stringValue":"a"}}]})"));
  CHECK(sums.contains(R"("name":"bytes")"));
  CHECK(sums.contains(R"("asInt":"7")"));
  CHECK(sums.find("asInt") == sums.rfind("asInt"));
  CHECK(sums.contains("signal_to_metrics.service.instance.id"));
  CHECK(!metrics.send(otlp::Signal::logs,
                      logs_json(R"({"attributes":[{"key":"host","value":{"stringValue":"a"}}]})")));
}

TEST_CASE("otelcol.connector.signaltometrics records histograms") {
  TestProcessor metrics(otelcol_connector_signaltometrics, R"-(
    spans {
      name = "length"
      histogram {
        buckets = [2, 10]
        value   = "Len(name)"
      }
    })-");
  const std::string spans =
      metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"ab"},{"name":"abcdefghijk"})"));
  CHECK(spans.contains(R"("bucketCounts":["1","0","1"])"));
  CHECK(spans.contains(R"("count":"2")"));
}

TEST_CASE("otelcol.connector.signaltometrics passes over records without the value of a gauge") {
  TestProcessor metrics(otelcol_connector_signaltometrics, R"(
    logs {
      name = "size"
      gauge {
        value = "attributes[\"size\"]"
      }
    })");
  const std::string gauges =
      metrics.passed(otlp::Signal::logs,
                     logs_json(R"({},{"attributes":[{"key":"size","value":{"intValue":"3"}}]})"));
  CHECK(gauges.contains(R"("asInt":"3")"));
}

}  // namespace otelcol
}  // namespace alloy
