#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_syslog;

namespace {

void check_syslog(const std::string& text, std::initializer_list<std::string_view> parts) {
  for (const std::string_view part : parts) CHECK_MESSAGE(text.contains(part), part, " in ", text);
}

}  // namespace

TEST_CASE("otelcol.receiver.syslog reads messages of RFC 5424 from a connection") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      tcp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  // An example of the standard itself.
  receiver.send(SOCK_STREAM,
                "<165>1 2003-10-11T22:14:15.003Z mymachine.example.com evntslog - ID47 "
                "[exampleSDID@32473 iut=\"3\" eventSource=\"Application\"] An application event\n");
  check_syslog(receiver.take()[0],
               {R"("timeUnixNano":"1065910455003000000")", R"("severityNumber":10)",
                R"("key":"hostname","value":{"stringValue":"mymachine.example.com"})",
                R"("key":"appname","value":{"stringValue":"evntslog"})",
                R"("key":"facility","value":{"intValue":"20"})",
                R"("key":"message","value":{"stringValue":"An application event"})",
                R"("key":"iut","value":{"stringValue":"3"})"});
}

TEST_CASE("otelcol.receiver.syslog reads messages of RFC 3164 from datagrams") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      protocol = "rfc3164"
      udp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  receiver.send(SOCK_DGRAM, "<34>Oct 11 22:14:15 mymachine su: 'su root' failed for lonvick");
  check_syslog(receiver.take()[0],
               {R"("key":"hostname","value":{"stringValue":"mymachine"})",
                R"("key":"appname","value":{"stringValue":"su"})",
                R"("key":"message","value":{"stringValue":"'su root' failed for lonvick"})"});
}

TEST_CASE("otelcol.receiver.syslog reads messages of RFC 3164 with a time of RFC 3339, too") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      protocol = "rfc3164"
      udp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  receiver.send(SOCK_DGRAM, "<34>2003-10-11T22:14:15Z mymachine su: x");
  check_syslog(receiver.take()[0], {R"("timeUnixNano":"1065910455000000000")",
                                    R"("key":"hostname","value":{"stringValue":"mymachine"})",
                                    R"("key":"message","value":{"stringValue":"x"})"});
}

TEST_CASE("otelcol.receiver.syslog marks unparsed text with the operator of its page") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      operators = [{
        type  = "add",
        field = "attributes.syslog_unparsed",
        value = true,
        "if"  = "attributes.priority == nil && attributes.message == nil",
      }]
      udp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  receiver.send(SOCK_DGRAM, "<34>nonsense");
  CHECK(receiver.take()[0].contains("syslog_unparsed"));
  receiver.send(SOCK_DGRAM, "<34>1 - h a - - -");
  CHECK_FALSE(receiver.take()[0].contains("syslog_unparsed"));
}

TEST_CASE("otelcol.receiver.syslog counts octets, and keeps what is no message") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      enable_octet_counting = true
      tcp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  receiver.send(SOCK_STREAM, "19 <34>1 - h a - - - x5 hello");
  std::string logs;
  REQUIRE(receiver.harness.wait_until([&] {
    for (const std::string& batch : receiver.consumer->take()) logs += batch;
    return logs.contains("hello");
  }));
  check_syslog(logs, {R"("key":"message","value":{"stringValue":"x"})",
                      R"("body":{"stringValue":"5 hello"})"});
}

TEST_CASE("otelcol.receiver.syslog reads messages whose counted octets end with a newline") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      enable_octet_counting = true
      tcp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  receiver.send(SOCK_STREAM, "20 <34>1 - h a - - - x\n");
  check_syslog(receiver.take()[0], {R"("key":"message","value":{"stringValue":"x"})"});
}

TEST_CASE("otelcol.receiver.syslog takes datagrams with several messages and says who sent them") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      udp {
        listen_address = "ADDRESS"
        add_attributes = true
      }
      output { logs = [test] })");
  receiver.send(SOCK_DGRAM, "<34>1 - h a - - - one\n<34>1 - h a - - - two\n");
  std::string logs;
  REQUIRE(receiver.harness.wait_until([&] {
    for (const std::string& batch : receiver.consumer->take()) logs += batch;
    return logs.contains("two\"}");
  }));
  check_syslog(logs,
               {R"("key":"message","value":{"stringValue":"one"})", R"("key":"net.peer.port")"});
}

TEST_CASE("otelcol.receiver.syslog takes the ends of messages off datagrams, too") {
  otelcol::TestReceiver receiver(otelcol_receiver_syslog, R"(
      non_transparent_framing_trailer = "LF"
      udp { listen_address = "ADDRESS" }
      output { logs = [test] })");
  receiver.send(SOCK_DGRAM, "<34>1 - h a - - - one\n");
  check_syslog(receiver.take()[0], {R"("key":"message","value":{"stringValue":"one"})"});
}

}  // namespace alloy
