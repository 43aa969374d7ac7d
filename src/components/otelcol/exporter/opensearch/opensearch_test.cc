#include "components/otelcol/shared/bulk/testing/test_bulk_server.h"

namespace alloy {
extern const ComponentType otelcol_exporter_opensearch;
}

namespace alloy::otelcol {
namespace {

constexpr std::string_view three_bodies =
    R"({"body":{"stringValue":"first"}},{"body":{"stringValue":"second"}},
       {"body":{"stringValue":"third"}})";

}  // namespace

TEST_CASE("a log record for OpenSearch has the simple schema and an index from its attributes") {
  TestBulkServer server(otelcol_exporter_opensearch, R"(logs_index = "l-%{service.name}-%{team}")");
  const auto lines = server.lines_for(otlp::Signal::logs, 1, logs_json(R"(
      {"observedTimeUnixNano":"1000000005","severityNumber":9,"body":{"intValue":"7"},
       "spanId":"00000000000000b2","attributes":[{"key":"b","value":{"doubleValue":2}},
       {"key":"a","value":{"doubleValue":"NaN"}},{"key":"b","value":{"stringValue":"again"}}]})"));
  CHECK(lines[0] == R"({"create":{"_index":"l-s-unknown"}})");
  CHECK(
      lines[1] ==
      R"({"@timestamp":"1970-01-01T00:00:01.000000005Z",)"
      R"("observedTimestamp":"1970-01-01T00:00:01.000000005Z","body":"7","severity":{"number":9},)"
      R"("spanId":"00000000000000b2","attributes":{"a":null,"b":2.0,"data_stream":)"
      R"({"dataset":"default","namespace":"namespace","type":"record"}},)"
      R"("resource":{"service.name":"s"},"instrumentationScope":{}})");
}

TEST_CASE("a span for OpenSearch has its events, and its index can have the date") {
  TestBulkServer server(otelcol_exporter_opensearch, R"(traces_index_time_format = "yyyy.MM.dd")");
  const auto lines = server.lines_for(otlp::Signal::traces, 1, spans_json(R"(
      {"name":"get","kind":2,"status":{"code":2},"events":[{"name":"e","timeUnixNano":"1"}]})"));
  const std::string_view before_date = R"({"create":{"_index":"ss4o_traces-default-namespace-)";
  REQUIRE(lines[0].starts_with(before_date));
  std::string date = lines[0].substr(before_date.size());
  std::ranges::replace_if(date, [](char c) { return c >= '0' && c <= '9'; }, '0');
  CHECK(date == R"(0000.00.00"}})");
  CHECK(
      lines[1].contains(R"("name":"get","kind":"Server","status":{"code":"Error","message":""})"));
  CHECK(lines[1].contains(R"("events":[{"attributes":{},"droppedAttributesCount":0,"name":"e",)"
                          R"("@timestamp":"1970-01-01T00:00:00.000000001Z"}])"));
}

TEST_CASE("only the documents that the server has postponed are sent again") {
  TestBulkServer server(otelcol_exporter_opensearch, "");
  server.answer_items({201, 429, 400});
  server.answer_items({201});
  REQUIRE(server.exporter.send(otlp::Signal::logs, logs_json(three_bodies)));
  REQUIRE(server.wait_for("otelcol_exporter_sent_log_records_total", 2));
  REQUIRE(server.wait_for("otelcol_exporter_send_failed_log_records_total", 1));
  REQUIRE(server.vendor.count() == 2);
  const std::string again = server.vendor.taken()[1].body;
  CHECK(again.contains("second"));
  CHECK(std::ranges::count(again, '\n') == 2);
}

TEST_CASE("documents wait while all of them are denied, but not a few among others") {
  TestBulkServer server(otelcol_exporter_opensearch, "");
  server.answer_items({403, 404, 403});
  server.answer_items({201, 404, 201});
  REQUIRE(server.exporter.send(otlp::Signal::logs, logs_json(three_bodies)));
  REQUIRE(server.wait_for("otelcol_exporter_sent_log_records_total", 2));
  REQUIRE(server.wait_for("otelcol_exporter_send_failed_log_records_total", 1));
}

TEST_CASE("a response that doesn't account for each document loses none") {
  TestBulkServer server(otelcol_exporter_opensearch, "");
  server.vendor.answer_next({.status = 200, .body = "{}"});
  server.vendor.answer_next({.status = 401});
  server.answer_items({201, 201});
  server.answer_items({201, 201, 201});
  REQUIRE(server.exporter.send(otlp::Signal::logs, logs_json(three_bodies)));
  REQUIRE(server.wait_for("otelcol_exporter_sent_log_records_total", 3));
  REQUIRE(server.vendor.count() == 4);
  CHECK(std::ranges::count(server.vendor.taken()[3].body, '\n') == 6);
}

TEST_CASE("a bulk request that is too large is sent in parts") {
  TestBulkServer server(otelcol_exporter_opensearch, "");
  server.vendor.answer_next({.status = 413});
  server.answer_items({201, 201});
  server.answer_items({201});
  REQUIRE(server.exporter.send(otlp::Signal::logs, logs_json(three_bodies)));
  REQUIRE(server.wait_for("otelcol_exporter_sent_log_records_total", 3));
  CHECK(server.vendor.taken().back().body.contains("third"));
  CHECK_FALSE(server.vendor.taken().back().body.contains("second"));
}

}  // namespace alloy::otelcol
