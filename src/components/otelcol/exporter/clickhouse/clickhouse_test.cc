#include "base/memory/memory_ceiling.h"
#include "base/system/is_sanitized.h"
#include "components/otelcol/exporter/clickhouse/rows.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_vendor.h"

namespace alloy {
extern const ComponentType otelcol_exporter_clickhouse;
}

namespace alloy::otelcol::exporter_clickhouse {
namespace {

net::ServerResponse clickhouse_exception(int code) {
  net::ServerResponse response{.status = 500, .body = "DB::Exception"};
  response.headers.add("X-ClickHouse-Exception-Code", std::to_string(code));
  return response;
}

}  // namespace

TEST_CASE("a span is a row whose events are arrays and whose attributes are texts") {
  const auto encoded = wire::otlp_from_json(otlp::Signal::traces, spans_json(R"(
      {"spanId":"00000000000000b2","name":"get","kind":2,"startTimeUnixNano":"5",
       "endTimeUnixNano":"12","attributes":[{"key":"n","value":{"intValue":"1"}}],
       "events":[{"name":"a"},{"name":"b"}]})"));
  REQUIRE(encoded);
  OutputBudget budget(1 << 20);
  const otlp::Part part = rows_of(otlp::Signal::traces, *encoded, budget)[size_t(Table::traces)];
  CHECK(part.items == 1);
  CHECK(part.encoded.starts_with(
      R"({"ServiceName":"s","ResourceAttributes":{"service.name":"s"},"ScopeName":"",)"
      R"("ScopeVersion":"","Timestamp":"1970-01-01T00:00:00.000000005Z","Duration":7,"TraceId":"",)"
      R"("SpanId":"00000000000000b2","ParentSpanId":"","TraceState":"","SpanName":"get",)"
      R"("SpanKind":"Server","SpanAttributes":{"n":"1"},"StatusCode":"Unset",)"));
  CHECK(part.encoded.contains(R"("Events.Name":["a","b"],"Events.Attributes":[{},{}],)"));
}

TEST_CASE("the endpoint of ClickHouse has the login, the database and settings") {
  Arguments arguments{.endpoint = "tcp://a:b@db/otel?secure=true&dial_timeout=1s&log_comment=it's",
                      .logs_table_name = "l`g"};
  const auto address = address_of(arguments);
  REQUIRE(address);
  CHECK((address->tls && !address->is_http));
  CHECK(address->login.password == "b");
  CHECK(address->ignored == std::vector<std::string>{"dial_timeout"});
  const std::string head = insert_head(Table::logs, *address, arguments);
  CHECK(head.starts_with(R"(INSERT INTO `otel`.`l\`g` SETTINGS async_insert = '1', )"));
  CHECK(head.contains(R"(log_comment = 'it\'s')"));
  for (const char* wrong : {"db:9000", "tcp://a,b", "http://db?a%20b=1"})
    CHECK_FALSE(address_of({.endpoint = wrong}));
}

TEST_CASE("a backlog for ClickHouse belongs to a user that is only a parameter") {
  TestExporter exporter(otelcol_exporter_clickhouse);
  TestVendor server(exporter.executor());
  exporter.start(
      fmt::format("endpoint = \"{}\"\nconnection_params = {{username = \"ann\"}}", server.url()));
  const auto input = exporter.harness().exports<ConsumerExports>()->input;
  CHECK(destinations_of(*input, otlp::Signal::logs).front().account == "ann");
}

TEST_CASE("a table that has its rows doesn't get them again, and a missing one is created again") {
  TestExporter exporter(otelcol_exporter_clickhouse);
  TestVendor server(exporter.executor());
  exporter.start(fmt::format("endpoint = \"{}\"\ntimeout = \"0s\"", server.url()));
  for (int i = 0; i < 3; ++i) server.answer_next({.status = 200});
  server.answer_next(clickhouse_exception(60));
  for (int i = 0; i < 3; ++i) server.answer_next({.status = 200});
  server.answer_next(clickhouse_exception(27));
  REQUIRE(exporter.send(otlp::Signal::metrics, metrics_json(R"(
      {"name":"g","gauge":{"dataPoints":[{"asDouble":"-Infinity"},{"asInt":"2"}]}},
      {"name":"s","sum":{"dataPoints":[{"asInt":"1"}]}},
      {"name":"q","summary":{"dataPoints":[{}]}})")));
  REQUIRE(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_metric_points_total") == 1;
  }));
  CHECK(exporter.harness().metric("otelcol_exporter_sent_metric_points_total") == 3);
  std::string order;
  for (const TestVendor::Taken& request : server.taken()) {
    const size_t name =
        request.body.find("otel_metrics_") + std::string_view("otel_metrics_").size();
    order += request.body[0] + request.body.substr(name, request.body.find('`', name) - name) + " ";
  }
  CHECK(order == "Cgauge Igauge Csum Isum Csum Isum Csummary Isummary ");
  CHECK(server.taken()[1].body.contains(R"("Value":"-inf")"));
}

TEST_CASE("no row is written of a metric whose description makes its points too large" *
          doctest::skip(is_sanitized)) {
  std::string points = "{}";
  for (int i = 1; i < 1000; ++i) points += ",{}";
  const auto encoded = wire::otlp_from_json(
      otlp::Signal::metrics,
      metrics_json(fmt::format(R"({{"description":"{}","gauge":{{"dataPoints":[{}]}}}})",
                               std::string(100'000, 'd'), points)));
  REQUIRE(encoded);
  OutputBudget budget(64 << 20);
  CHECK(under_ceiling(4 << 20, [&] { rows_of(otlp::Signal::metrics, *encoded, budget); }));
  CHECK(budget.is_exceeded());
}

TEST_CASE("a packet of ClickHouse is read once it is whole") {
  using namespace std::string_view_literals;
  constexpr auto hello = "\0\12ClickHouse\22\20\x8c\xa9\3\3UTC\1n\1"sv;
  for (size_t size = 0; size < hello.size(); ++size)
    CHECK_FALSE(read_server_packet(hello.substr(0, size)).value());
  CHECK(read_server_packet(std::string(hello) + "\5").value().value().bytes == hello.size());
  const ServerPacket refusal = read_server_packet("\2\x3c\0\0\0\1E\2no\0\0"sv).value().value();
  CHECK(refusal.code == 60);
  CHECK(refusal.message == "no");
  CHECK_FALSE(read_server_packet("HTTP/1.0 400 Bad Request"));
}

}  // namespace alloy::otelcol::exporter_clickhouse
