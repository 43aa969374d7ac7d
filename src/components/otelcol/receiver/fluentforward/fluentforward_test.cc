#include <doctest/doctest.h>

#include "base/formats/message_pack.h"
#include "components/otelcol/receiver/fluentforward/events.h"
#include "components/otelcol/receiver/fluentforward/testing/test_payloads.h"
#include "components/otelcol/shared/testing/test_receiver.h"
#include "components/shared/incoming/testing/admission_fixture.h"
#include "signals/otlp/request_budget.h"
#include "text/base64.h"

namespace alloy {

extern const ComponentType otelcol_receiver_fluentforward;

namespace otelcol {
namespace {

// A whole namespace would hide alloy::Event from the headers of other tests in the same bundle.
using receiver_fluentforward::logger_event;
using receiver_fluentforward::packed_event;
using receiver_fluentforward::read_event;

std::string event_bytes(std::string_view text) {
  return decode_base64(text, Base64Alphabet::standard).value();
}

std::string json_of(const receiver_fluentforward::Event& event) {
  std::string json;
  wire::append_otlp_json(otlp::Signal::logs, event.logs.encoded, json);
  return json;
}

}  // namespace

TEST_CASE("values of all types go from a record to attributes") {
  const std::string message = event_bytes(logger_event);
  const auto event = read_event(message);
  REQUIRE_MESSAGE(event, event.error().message());
  const std::string json = json_of(*event);
  CAPTURE(json);
  CHECK(json.contains(R"("body":{"stringValue":"hello"})"));
  CHECK(json.contains(R"("timeUnixNano":"1750000000500000000")"));
  CHECK(json.contains(R"({"key":"n","value":{"intValue":"-7"}})"));
  CHECK(json.contains(R"({"key":"big","value":{"stringValue":"18446744073709551615"}})"));
  CHECK(json.contains(R"({"key":"fluent.tag","value":{"stringValue":"app.web"}})"));
  CHECK(json.contains(R"({"key":"a","value":{"boolValue":true}})"));
}

TEST_CASE("packed and compressed records are unpacked") {
  const std::string message = event_bytes(packed_event);
  const auto event = read_event(message);
  REQUIRE_MESSAGE(event, event.error().message());
  CHECK(event->logs.items == 2);
  CHECK(event->chunk == "Y2FmZQ==");
  CHECK(json_of(*event).contains(R"("body":{"stringValue":"two"})"));
}

TEST_CASE("a time may be in a list with metadata, but in no list of lists") {
  // ["t", [[[5, {}], {"log": "x"}]]]
  const auto taken = read_event("\x92\xa1t\x91\x92\x92\x05\x80\x81\xa3log\xa1x");
  REQUIRE_MESSAGE(taken, taken.error().message());
  CHECK(json_of(*taken).contains(R"("timeUnixNano":"5000000000")"));
  std::string nested = "\x92\xa1t\x91\x92";
  for (int i = 0; i < 1'000'000; ++i) nested += '\x92';
  nested.append(1'000'000, '\x05') += "\x05\x80";
  CHECK_FALSE(read_event(nested));
}

TEST_CASE("a map that is the key of a map is refused") {
  // ["t", 1, {"a": {{{...: 1}: 1}: 1}}]
  const std::string event =
      "\x93\xa1t\x01\x81\xa1z" + std::string(12, '\x81') + "\xa1z" + std::string(12, '\x01');
  CHECK_FALSE(read_event(event));
  CHECK(json_of(read_event("\x93\xa1t\x01\x81\xa1z\x81\x07\x01").value()).contains(R"("key":"7")"));
}

TEST_CASE("a long tag isn't repeated for any number of records") {
  std::string event = "\x92";
  append_packed_text(event, std::string(60'000, 't'));
  event += "\xdc\xff\xff";
  for (int i = 0; i < 0xffff; ++i) event += "\x92\x01\x80";
  const auto read = read_event(event);
  REQUIRE_FALSE(read);
  CHECK(read.error().is_too_large());
}

TEST_CASE("the end of a value is found wherever its bytes are cut") {
  const std::string message = event_bytes(packed_event);
  MessagePackScanner scanner;
  for (size_t size = 0; size < message.size(); ++size)
    REQUIRE(scanner.scan({message.data(), size}) == MessagePackScanner::State::needs_more);
  CHECK(scanner.scan(message + "\x01") == MessagePackScanner::State::complete);
  CHECK(scanner.size() == message.size());
}

TEST_CASE("otelcol.receiver.fluentforward takes events one behind the other") {
  TestReceiver receiver(otelcol_receiver_fluentforward, R"(
    endpoint = "ADDRESS"
    output {
      logs = [test]
    }
  )");
  receiver.send(SOCK_STREAM, event_bytes(logger_event) + event_bytes(packed_event));
  const auto taken = receiver.take(2);
  CHECK(taken[0].contains("hello"));
  CHECK(taken[1].contains("two"));
  receiver.send(SOCK_STREAM, "\xc1");
  CHECK(receiver.harness.wait_until(
      [&] { return receiver.harness.metric("otelcol_fluent_parse_failures") == 1; }));
}

TEST_CASE("events that want no acknowledgement wait for room") {
  TestReceiver receiver(otelcol_receiver_fluentforward, R"(
    endpoint = "ADDRESS"
    output {
      logs = [test]
    }
  )");
  receiver.consumer->set_full(true);
  receiver.send(SOCK_STREAM, "\x93\xa1t\x01\x81\xa3log\xa1x\x93\xa1t\x01\x81\xa3log\xa1y");
  REQUIRE(receiver.harness.wait_until([&] { return receiver.consumer->has_refused(); }));
  receiver.consumer->set_full(false);
  CHECK(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(1s);
    return receiver.consumer->items() == 2;
  }));
}

TEST_CASE("a compressed event waits while memory is short") {
  incoming::AdmissionFixture budget;
  TestReceiver receiver(otelcol_receiver_fluentforward,
                        "endpoint = \"ADDRESS\"\noutput { logs = [test] }", &budget.memory);
  for (uint64_t mib = 50; !budget.memory.is_at_least(MemoryLevel::high); ++mib)
    budget.use(mib << 20);
  std::string unacknowledged = event_bytes(packed_event);
  unacknowledged.replace(unacknowledged.find("chunk"), 5, "other");
  receiver.send(SOCK_STREAM, unacknowledged);
  REQUIRE(receiver.harness.wait_until(
      [&] { return receiver.harness.metric("alloy_requests_shed_total") > 0; }));
  budget.use(0);
  CHECK(receiver.harness.wait_until([&] { return receiver.consumer->items() == 2; }));
}

TEST_CASE("records that are refused for good are acknowledged, so that they don't come again") {
  TestReceiver receiver(otelcol_receiver_fluentforward, R"(
    endpoint = "ADDRESS"
    output {
      logs = [test]
    }
  )");
  const auto dropped = [&] {
    return receiver.harness.metric("otelcol_receiver_dropped_log_records_total");
  };
  receiver.consumer->refuse(Refusal{.message = "no"});
  CHECK(receiver.exchange(event_bytes(packed_event)).empty());
  CHECK(dropped() == 0);
  receiver.consumer->refuse(Refusal{.message = "no", .is_permanent = true});
  CHECK(receiver.exchange(event_bytes(packed_event)) ==
        "\x81\xa3"
        "ack\xa8Y2FmZQ==");
  CHECK(dropped() == 2);
}

}  // namespace otelcol
}  // namespace alloy
