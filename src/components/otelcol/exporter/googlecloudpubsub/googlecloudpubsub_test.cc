#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/otelcol/shared/exporting/google_client.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_grpc_service.h"

namespace alloy {

extern const ComponentType otelcol_exporter_googlecloudpubsub;

namespace otelcol {
namespace {

constexpr const char* publish_method = "/google.pubsub.v1.Publisher/Publish";

std::string to_topic(const TestGrpcService& service, std::string_view more = "") {
  return fmt::format("topic = \"projects/p/topics/t\"\nendpoint = \"{}\"\ninsecure = true\n{}",
                     service.address(), more);
}

// The first field of the number, or nothing.
std::string_view field_of(std::string_view message, uint32_t number) {
  for (ProtobufReader fields(message); fields.next();) {
    if (fields.field() == number) return fields.bytes();
  }
  return {};
}

}  // namespace

TEST_CASE("otelcol.exporter.googlecloudpubsub publishes cloud events") {
  TestExporter exporter(otelcol_exporter_googlecloudpubsub);
  TestGrpcService google(exporter.executor(), {publish_method});
  exporter.start(to_topic(google, "watermark {\n behavior = \"earliest\"\n }\n"));
  REQUIRE(exporter.send(
      otlp::Signal::logs,
      logs_json(R"({"timeUnixNano":"1750000000000000000","body":{"stringValue":"hi"}})")));
  REQUIRE(exporter.wait_until([&] { return google.calls() == 1; }));
  const std::string request = google.taken().front().second;
  CHECK(field_of(request, 1) == "projects/p/topics/t");
  const std::string_view message = field_of(request, 2);
  CHECK(field_of(message, 1).contains("hi"));
  CHECK(message.contains("org.opentelemetry.otlp.logs.v1"));
  CHECK(message.contains("2025-06-15T15:06:40Z"));
}

TEST_CASE(
    "otelcol.exporter.googlecloudpubsub tries again after the errors that Google's client does") {
  for (const auto code : {net::grpc::Code::internal, net::grpc::Code::unknown}) {
    TestExporter exporter(otelcol_exporter_googlecloudpubsub);
    TestGrpcService google(exporter.executor(), {publish_method});
    google.answer({.code = code, .message = "oops"});
    exporter.start(to_topic(google));
    REQUIRE(exporter.send(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"hi"}})")));
    REQUIRE(exporter.wait_until([&] { return google.calls() >= 1; }));
    google.answer({});
    CHECK(exporter.wait_until([&] { return google.has("hi"); }));
  }
}

TEST_CASE("ordering keys part a batch") {
  TestExporter exporter(otelcol_exporter_googlecloudpubsub);
  TestGrpcService google(exporter.executor(), {publish_method});
  exporter.start(to_topic(google,
                          "ordering {\n enabled = true\n from_resource_attribute = \"k\"\n"
                          " remove_resource_attribute = true\n }\n"));
  const auto log = [](std::string_view key) {
    return fmt::format(
        R"({{"resource":{{"attributes":[{{"key":"k","value":{{"stringValue":"{}"}})"
        R"(}}]}},"scopeLogs":[{{"logRecords":[{{"body":{{"stringValue":"x"}}}}]}}]}})",
        key);
  };
  REQUIRE(exporter.send(otlp::Signal::logs, fmt::format(R"({{"resourceLogs":[{},{},{}]}})",
                                                        log("one"), log("two"), log("one"))));
  REQUIRE(exporter.wait_until([&] { return google.calls() == 2; }));
  const auto taken = google.taken();
  CHECK(field_of(field_of(taken[0].second, 2), 5) == "one");
  CHECK(field_of(field_of(taken[1].second, 2), 5) == "two");
  CHECK_FALSE(field_of(field_of(taken[0].second, 2), 1).contains("one"));
}

TEST_CASE("with ordering, no request overtakes one that has failed") {
  TestExporter exporter(otelcol_exporter_googlecloudpubsub);
  TestGrpcService google(exporter.executor(), {publish_method});
  google.answer({.code = net::grpc::Code::unavailable, .message = "down"});
  exporter.start(to_topic(
      google,
      "timeout = \"1000h\"\nordering {\n enabled = true\n from_resource_attribute = \"k\"\n }\n"));
  constexpr size_t requests = 20;
  for (size_t i = 0; i < requests; ++i)
    REQUIRE(exporter.send(otlp::Signal::logs,
                          logs_json(fmt::format(R"({{"body":{{"stringValue":"line {}."}}}})", i))));
  REQUIRE(exporter.harness().wait_until([&] { return google.calls() >= 1; }));
  google.answer({});
  REQUIRE(exporter.wait_until([&] { return google.taken().size() == requests; }));
  for (size_t i = 0; i < requests; ++i)
    CHECK(google.taken()[i].second.contains(fmt::format("line {}.", i)));
}

TEST_CASE("a topic needs its project") {
  TestExporter exporter(otelcol_exporter_googlecloudpubsub);
  const auto updated = exporter.harness().update("topic = \"t\"");
  REQUIRE_FALSE(updated);
  CHECK(updated.error().message() ==
        "topic 't' is not a valid format, use 'projects/<project_id>/topics/<name>'");
}

}  // namespace otelcol
}  // namespace alloy
