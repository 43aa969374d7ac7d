#include <doctest/doctest.h>

#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_splunkhec;

namespace otelcol {
namespace {

constexpr std::string_view hec_configuration = R"(
  endpoint                 = "ADDRESS"
  access_token_passthrough = true
  output {
    logs    = [test]
    metrics = [test]
  }
)";

}  // namespace

TEST_CASE("otelcol.receiver.splunkhec takes events one behind the other") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  const auto answer = receiver.fetch(
      "POST", "/services/collector",
      R"({"event":{"a":"}"},"time":"1.5","host":"h","fields":{"n":2}} {"event":"two"})",
      {{"Authorization", "Splunk secret"}});
  CHECK(answer.body == R"({"text": "Success", "code": 0})");
  const std::string json = receiver.take()[0];
  CAPTURE(json);
  CHECK(json.contains(R"({"key":"host.name","value":{"stringValue":"h"}})"));
  CHECK(json.contains(R"({"key":"com.splunk.hec.access_token","value":{"stringValue":"secret"}})"));
  CHECK(json.contains(R"("timeUnixNano":"1500000000")"));
  CHECK(json.contains(R"({"key":"n","value":{"doubleValue":2}})"));
  CHECK(json.contains(R"("body":{"stringValue":"two"})"));
}

TEST_CASE("metric events become gauges with the other fields as attributes") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  receiver.post("/", R"({"event":"metric","fields":{"metric_name:cpu":"1.5","region":"eu"}})", "");
  const std::string json = receiver.take()[0];
  CAPTURE(json);
  CHECK(json.contains(R"("name":"cpu")"));
  CHECK(json.contains(R"("asDouble":1.5)"));
  CHECK(json.contains(R"({"key":"region","value":{"stringValue":"eu"}})"));
}

TEST_CASE("the size of a time tells its unit") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  for (const std::string_view time :
       {"1750000000.5", "1750000000500", "1750000000500000", "1750000000500000000"}) {
    receiver.post("/", fmt::format(R"({{"Event":"x","time":{}}})", time), "");
    CHECK(receiver.take()[0].contains(R"("timeUnixNano":"1750000000500000)"));
  }
}

TEST_CASE("fields with the name of a metric make any event one") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  receiver.post("/", R"({"event":"x","fields":{"metric_name:cpu":2,"core":1}})", "");
  const std::string json = receiver.take()[0];
  CAPTURE(json);
  CHECK(json.contains(R"("name":"cpu","gauge")"));
  CHECK(json.contains(R"({"key":"core","value":{"stringValue":"1"}})"));
}

TEST_CASE("a channel is a UUID in any of its forms") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  const auto answer = [&](std::string_view channel) {
    return receiver
        .post("/services/collector?Channel=" + std::string(channel), R"({"event":"x"})", "")
        .body;
  };
  CHECK(answer("6ba7b8109dad11d180b400c04fd430c8").contains("\"code\": 0"));
  CHECK(answer("urn:uuid:6ba7b810-9dad-11d1-80b4-00c04fd430c8").contains("\"code\": 0"));
  CHECK(answer("7").contains("\"code\": 11"));
  CHECK(answer("").contains("\"code\":10"));
}

TEST_CASE("a long field is not written with very many metrics") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  std::string event = R"({"event":"metric","fields":{"region":")" + std::string(1 << 20, 'x') + '"';
  for (int i = 0; i < 300; ++i) event += fmt::format(R"(,"metric_name:m{}":1.5)", i);
  const auto answer = receiver.post("/", event + "}}", "");
  CHECK(answer.status == 400);
  CHECK(answer.body == R"({"text":"Request entity too large","code":27})");
}

TEST_CASE("lines of raw text become records") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  const auto answer =
      receiver.post("/services/collector/raw?time=2&source=s", "one\r\n\ntwo", "text/plain");
  CHECK(answer.status == 200);
  const std::string json = receiver.take()[0];
  CAPTURE(json);
  CHECK(receiver.consumer->items() == 3);
  CHECK(json.contains(R"("body":{"stringValue":"one"})"));
  CHECK(json.contains(R"("timeUnixNano":"2000000000")"));
}

TEST_CASE("refusals have the codes of Splunk") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  const auto refused = [&](std::string_view body) {
    const auto answer = receiver.post("/services/collector", body, "");
    CHECK(answer.status == 400);
    return answer.body;
  };
  CHECK(refused("").contains("\"code\":5"));
  CHECK(refused("hello").contains("\"code\":6"));
  CHECK(refused(R"({"time":1})").contains("\"code\":12"));
  CHECK(refused(R"({"event":""})").contains("\"code\":13"));
  CHECK(refused(R"({"event":"x","fields":{"a":{}}})").contains("\"code\":15"));
  CHECK(receiver.consumer->items() == 0);
}

TEST_CASE("a client hears whether to send refused events again") {
  TestReceiver receiver(otelcol_receiver_splunkhec, hec_configuration);
  const auto answer = [&] { return receiver.post("/services/collector", R"({"event":"x"})", ""); };
  receiver.consumer->refuse(Refusal{.message = "no"});
  CHECK(answer().status == 500);
  receiver.consumer->refuse(Refusal{.message = "no", .is_permanent = true});
  CHECK(answer().status == 400);
  CHECK(answer().body == R"({"text":"Invalid data format","code":6})");
}

}  // namespace otelcol
}  // namespace alloy
