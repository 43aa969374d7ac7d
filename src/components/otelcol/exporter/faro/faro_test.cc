#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/otelcol/exporter/faro/payloads.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_large_resource.h"
#include "components/otelcol/shared/testing/test_vendor.h"

namespace alloy {

extern const ComponentType otelcol_exporter_faro;

namespace otelcol {
namespace {

std::string faro_records(std::initializer_list<std::string_view> lines) {
  std::string records;
  for (const std::string_view line : lines) {
    records +=
        fmt::format(R"({}{{"body":{{"stringValue":"{}"}}}})", records.empty() ? "" : ",", line);
  }
  return logs_json(records);
}

std::string to_faro(const TestVendor& vendor) {
  return fmt::format("client {{\n endpoint = \"{}/collect\"\n }}", vendor.url());
}

}  // namespace

TEST_CASE("log records of one session become one payload of Faro") {
  TestExporter exporter(otelcol_exporter_faro);
  TestVendor faro(exporter.executor());
  exporter.start(to_faro(faro));
  REQUIRE(exporter.send(otlp::Signal::logs,
                        faro_records({"kind=event event_name=click event_data_a=b session_id=1",
                                      "kind=measurement type=web value_lcp=2.5 session_id=1",
                                      "kind=exception type=E value=x session_id=1 "
                                      R"(stacktrace=\"E: x\\n  at f (m|a.js:3:07)\")",
                                      "kind=nonsense"})));
  REQUIRE(exporter.wait_until([&] { return faro.count() == 1; }));
  const std::string body = faro.taken().front().body;
  for (const char* part :
       {R"("events":[{"name":"click","attributes":{"a":"b"})", R"("values":{"lcp":2.5})",
        R"({"function":"f","module":"m","filename":"a.js","lineno":3,"colno":7})",
        R"("session":{"id":"1","overrides":{}})", R"("app":{"name":"s"})"}) {
    CAPTURE(part);
    CHECK(body.contains(part));
  }
  CHECK(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") == 1;
  }));
}

TEST_CASE("levels go to Faro as its SDKs name them") {
  TestExporter exporter(otelcol_exporter_faro);
  TestVendor faro(exporter.executor());
  exporter.start(to_faro(faro));
  REQUIRE(exporter.send(otlp::Signal::logs, faro_records({"kind=log message=a level=warn",
                                                          "kind=log message=b level=warning",
                                                          "kind=log message=c level=loud"})));
  REQUIRE(exporter.wait_until([&] { return faro.count() == 1; }));
  const std::string body = faro.taken().front().body;
  CHECK(body.contains(R"("message":"a","level":"warn")"));
  CHECK(body.contains(R"("message":"b","level":"warning")"));
  CHECK_FALSE(body.contains("loud"));
}

TEST_CASE("spans go to Faro as OTLP") {
  TestExporter exporter(otelcol_exporter_faro);
  TestVendor faro(exporter.executor());
  exporter.start(to_faro(faro));
  REQUIRE(exporter.send(otlp::Signal::traces, spans_json(R"({"name":"n"})")));
  REQUIRE(exporter.wait_until([&] { return faro.count() == 1; }));
  CHECK(faro.taken().front().body.contains(R"("traces":{"resourceSpans":[)"));
}

TEST_CASE("only what the Faro collector has not taken is sent again") {
  TestExporter exporter(otelcol_exporter_faro);
  TestVendor faro(exporter.executor());
  faro.answer_next({.status = 202});
  faro.answer_next({.status = 429});
  exporter.start(to_faro(faro));
  REQUIRE(exporter.send(otlp::Signal::logs, faro_records({"kind=log message=one session_id=1",
                                                          "kind=log message=two session_id=2"})));
  REQUIRE(exporter.wait_until([&] { return faro.count() == 3; }));
  CHECK(faro.taken()[1].body == faro.taken()[2].body);
}

TEST_CASE("otelcol.exporter.faro refuses a resource that would fill the memory with its copies") {
  TestExporter exporter(otelcol_exporter_faro);
  const TestVendor vendor(exporter.executor());
  exporter.start(to_faro(vendor));
  REQUIRE(exporter.send_encoded(otlp::Signal::logs, records_of_large_resource(1 << 20, 1100)));
  REQUIRE(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") == 1100;
  }));
}

}  // namespace otelcol
}  // namespace alloy
