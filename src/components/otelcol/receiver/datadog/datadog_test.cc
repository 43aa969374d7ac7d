#include "base/protobuf.h"
#include "components/otelcol/receiver/datadog/testing/test_payloads.h"
#include "components/otelcol/shared/testing/test_receiver.h"
#include "text/base64.h"

namespace alloy {

extern const ComponentType otelcol_receiver_datadog;

namespace {

constexpr std::string_view datadog_arguments = R"(
      endpoint = "ADDRESS"
      output {
        traces  = [test]
        metrics = [test]
        logs    = [test]
      })";

void check_datadog(const std::string& text, std::initializer_list<std::string_view> parts) {
  for (const std::string_view part : parts) CHECK_MESSAGE(text.contains(part), part, " in ", text);
}

}  // namespace

TEST_CASE("otelcol.receiver.datadog takes what ddtrace sends, in each of its encodings") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  for (const auto& [path, payload] : otelcol::receiver_datadog::tracer_payloads) {
    const auto answer =
        receiver.fetch("PUT", path, *decode_base64(payload, Base64Alphabet::standard),
                       {{"Content-Type", "application/msgpack"},
                        {"Datadog-Meta-Lang", "python"},
                        {"Datadog-Meta-Tracer-Version", "2.1"}});
    CHECK(answer.status == 200);
    CHECK(answer.body == "{}");
    check_datadog(receiver.take()[0],
                  {R"("key":"service.name","value":{"stringValue":"shop"})",
                   R"("key":"telemetry.sdk.version","value":{"stringValue":"Datadog-2.1"})",
                   R"("key":"http.request.method","value":{"stringValue":"GET"})",
                   R"("name":"GET /x")", R"("kind":2)"});
  }
}

TEST_CASE("otelcol.receiver.datadog passes nothing on that leads out of the intake") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, R"(
      endpoint = "ADDRESS"
      intake {
        behavior = "proxy"
        proxy {
          api {
            key  = "k"
            site = "invalid"
          }
        }
      }
      output { metrics = [test] })");
  CHECK(receiver.post("/intake/..%2fapi%2fv1%2fkeys", "{}", "application/json").status == 404);
  CHECK(receiver.post("/intake/%3fx=1", "{}", "application/json").status == 404);
}

TEST_CASE("otelcol.receiver.datadog takes metrics, logs and checks of the API") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  const auto post = [&](std::string_view path, std::string_view body) {
    CHECK(receiver.post(path, body, "application/json").status == 202);
    return receiver.take()[0];
  };
  check_datadog(post("/api/v1/series",
                     R"({"series":[{"metric":"rate","type":"rate","interval":10,"host":"h1",
                         "points":[[1750000000,2],[1750000010,3]],
                         "tags":["env:prod","team:a"]}]})"),
                {R"("asDouble":20)", R"("startTimeUnixNano":"1750000000000000000")",
                 R"("key":"deployment.environment.name","value":{"stringValue":"prod"})",
                 R"("key":"team","value":{"stringValue":"a"})"});
  check_datadog(post("/api/v1/check_run", R"([{"check":"app.ok","status":2,"timestamp":5}])"),
                {R"("name":"app.ok")", R"("asInt":"2")"});
  check_datadog(
      post("/api/v2/logs", R"({"message":"{\"n\": 5, \"level\": \"warn\"}","hostname":"h1",
                               "dd.trace_id":"12345"})"),
      {R"("key":"n","value":{"intValue":"5"})", R"("severityNumber":13)",
       R"("traceId":"00000000000000000000000000003039")"});
}

TEST_CASE("otelcol.receiver.datadog takes what is said in other ways") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  const auto post = [&](std::string_view path, std::string_view body) {
    receiver.post(path, body, "application/json");
    return receiver.take()[0];
  };
  // A check alone, a level that is a number, tags that Kubernetes' labels become.
  check_datadog(post("/api/v1/check_run", R"({"check":"app.ok","status":1,"timestamp":5,
                                              "tags":["kube_app_name:shop"]})"),
                {R"("asInt":"1")", R"("key":"app.kubernetes.io/name")"});
  check_datadog(post("/api/v2/logs", R"([{"message":"{\"level\": 30}"}])"),
                {R"("severityText":"30")"});
  // A late point has no start.
  const std::string late = post("/api/v1/series", R"({"series":[{"metric":"late","type":"count",
                                                      "points":[[20,1],[10,2]]}]})");
  CHECK_FALSE(late.contains("startTimeUnixNano"));
}

TEST_CASE("otelcol.receiver.datadog passes statistics on in the order of protobuf") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  // {"Stats": [], "Env": "Prod 1", "Hostname": "h"}
  const std::string body =
      "\x83\xa5Stats\x90\xa3"
      "Env\xa6Prod 1\xa8Hostname\xa1h";
  CHECK(receiver.post("/v0.6/stats", body, "application/msgpack").body == "OK");
  const std::string expected = "\x1a\x0b\x0a\x01h\x12\x06prod_1\x28\x01";
  check_datadog(receiver.take()[0], {encode_base64(expected, Base64Alphabet::standard),
                                     R"("aggregationTemporality":2)"});
}

TEST_CASE("otelcol.receiver.datadog refuses texts that many items share if they are too long") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  const std::string text(1 << 20, 'x');
  std::string series =
      R"({"series":[{"metric":"m","tags":["team:)" + text + R"("],"points":[[1,2])";
  for (int i = 0; i < 300; ++i) series += ",[1,2]";
  CHECK(receiver.post("/api/v1/series", series + "]}]}", "application/json").status == 400);
  // A dictionary with the text alone, and one trace of spans whose texts it is.
  std::string traces("\x92\x91\xdb\x00\x10\x00\x00", 7);
  traces += text + std::string("\x91\xdc\x00\x64", 4);
  for (int i = 0; i < 100; ++i) {
    traces += std::string("\x9c\x00\x00\x00\x01\x01\x00\x01\x01\x00\x80\x80\x00", 13);
  }
  const auto answer = receiver.post("/v0.5/traces", traces, "application/msgpack");
  CHECK(answer.status == 400);
}

TEST_CASE("otelcol.receiver.datadog refuses distributions that would take all memory") {
  constexpr std::array<uint64_t, 2> keys = {2, 65530};  // One beside zero, one near infinity.
  constexpr std::array<uint64_t, 2> counts = {1, 1};
  ProtobufWriter sketch;
  sketch.text(1, "m");
  for (int i = 0; i < 1500; ++i) {
    ProtobufWriter values;
    values.number(1, 1700000000);
    values.number(2, 2);
    values.packed(7, keys);
    values.packed(8, counts);
    sketch.message(7, values);
  }
  ProtobufWriter payload;
  payload.message(1, sketch);
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  const auto answer =
      receiver.post("/api/beta/sketches", payload.bytes(), "application/x-protobuf");
  CHECK(answer.status == 400);
  CHECK(answer.body.contains("too large to process"));
}

TEST_CASE("otelcol.receiver.datadog refuses what it can't read") {
  otelcol::TestReceiver receiver(otelcol_receiver_datadog, datadog_arguments);
  for (const char* path : {"/v0.4/traces", "/v0.5/traces", "/v0.7/traces", "/api/v0.2/traces",
                           "/api/v2/series", "/api/intake/metrics/v3/series", "/v0.6/stats"})
    CHECK_MESSAGE(receiver.post(path, "\x93\x01", "application/msgpack").status == 400, path);
  CHECK(receiver.post("/api/v1/series", "{", "application/json").status == 400);
  CHECK(receiver.post("/api/v2/logs", "x", "text/plain").status == 415);
  CHECK(receiver.post("/v0.4/traces", "", "application/msgpack").status == 400);
}

}  // namespace alloy
