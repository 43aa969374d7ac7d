#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_cloudflare;

namespace {

// Logpush writes each on a line of its own.
constexpr std::string_view two_requests =
    R"({"ClientIP":"89.163.253.200","EdgeResponseStatus":200,"ZoneName":"otlpdev.net",)"
    R"("EdgeStartTimestamp":"2023-03-03T05:29:05Z","RequestHeaders":{"content-type":"text/html"}})"
    "\n"
    R"({"ClientIP":"89.163.253.201","EdgeResponseStatus":503,"ZoneName":"otlpdev.net",)"
    R"("EdgeStartTimestamp":"2023-03-03T05:29:06Z"})"
    "\n";

}  // namespace

TEST_CASE("otelcol.receiver.cloudflare makes a record of each line") {
  otelcol::TestReceiver receiver(otelcol_receiver_cloudflare, R"(
      endpoint = "ADDRESS"
      output { logs = [test] })");
  CHECK(receiver.post("/", two_requests, "text/plain").status == 200);
  const std::string logs = receiver.take()[0];
  for (const char* expected :
       {R"("key":"cloudflare.zone","value":{"stringValue":"otlpdev.net"})",
        R"("key":"RequestHeaders.content_type","value":{"stringValue":"text/html"})",
        R"("key":"EdgeResponseStatus","value":{"intValue":"200"})", R"("severityText":"Error")",
        R"("timeUnixNano":"1677821345000000000")"})
    CHECK_MESSAGE(logs.contains(expected), expected, " in ", logs);
}

TEST_CASE("otelcol.receiver.cloudflare takes only fields it is told, from who knows the secret") {
  otelcol::TestReceiver receiver(otelcol_receiver_cloudflare, R"(
      endpoint   = "ADDRESS"
      secret     = "swordfish"
      attributes = {"ClientIP" = "client.address"}
      output { logs = [test] })");
  CHECK(receiver.post("/", two_requests, "text/plain").status == 401);
  const auto post = [&](std::string_view body) {
    return receiver.fetch("POST", "/", body, {{"X-CF-Secret", "swordfish"}}).status;
  };
  CHECK(post("test") == 200);
  CHECK(post("{") == 422);
  CHECK(post("[1]") == 422);
  CHECK(post(two_requests) == 200);
  const std::string logs = receiver.take()[0];
  CHECK(logs.contains(
      R"("attributes":[{"key":"client.address","value":{"stringValue":"89.163.253.200"}}])"));
}

TEST_CASE("otelcol.receiver.cloudflare refuses everybody if its secret is empty") {
  otelcol::TestReceiver receiver(otelcol_receiver_cloudflare, R"(
      endpoint = "ADDRESS"
      secret   = sys.env("NOT_SET_ANYWHERE")
      output { logs = [test] })");
  CHECK(receiver.post("/", two_requests, "text/plain").status == 401);
}

TEST_CASE("otelcol.receiver.cloudflare refuses names that would take all memory") {
  otelcol::TestReceiver receiver(otelcol_receiver_cloudflare, R"(
      endpoint = "ADDRESS"
      output { logs = [test] })");
  std::string line = "{\"" + std::string(1 << 20, 'x') + "\":{\"first\":1";
  for (int i = 0; i < 300; ++i) line += fmt::format(",\"f{}\":1", i);
  CHECK(receiver.post("/", line + "}}", "text/plain").status == 422);
}

}  // namespace alloy
