#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "components/otelcol/shared/testing/test_vendor.h"
#include "components/shared/testing/test_endpoint.h"
#include "services/identity.h"

namespace alloy {

extern const ComponentType otelcol_exporter_otlphttp;

namespace otelcol {
namespace {

struct Fixture {
  Identity identity{.uid = "1", .version = "v1", .user_agent = "Alloy/v1"};
  ComponentHarness exporter{otelcol_exporter_otlphttp};
  outgoing::TestEndpoint endpoint{exporter.executor()};

  Fixture() { exporter.services().add<Identity>(identity); }
  void start(std::string_view more = {}) {
    update(more);
    exporter.start();
  }
  void update(std::string_view more) {
    const auto updated = exporter.update(fmt::format(
        "client {{\n endpoint = \"{0}\"\n compression = \"snappy\"\n }}\nlogs_endpoint = "
        "\"{0}\"\n{1}",
        endpoint.url(), more));
    REQUIRE_MESSAGE(updated, updated.error().message());
  }
  Result<> send(std::string_view text, DeliveryPointer delivery = nullptr) {
    const std::string encoded = encode_log(text);
    return exporter.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::logs, .encoded = encoded, .items = 1, .delivery = delivery});
  }
};

}  // namespace

TEST_CASE("otelcol.exporter.otlphttp keeps what the backend refuses, and sends until it is back") {
  Fixture fixture;
  fixture.endpoint.set_status(503);
  fixture.start();
  std::atomic<bool> is_settled = false;
  {
    REQUIRE(fixture.send("one", Delivery::create([&](const Delivery::Settlement& settlement) {
                           is_settled = settlement.outcome == Delivery::Outcome::delivered;
                         })));
  }
  // It is on disk.
  REQUIRE(fixture.endpoint.wait_until([&] { return is_settled.load(); }));
  REQUIRE(fixture.endpoint.wait_until([&] { return fixture.endpoint.requests() > 0; }));
  fixture.endpoint.set_status(200);
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    return fixture.endpoint.count("one") == 1;
  }));
}

TEST_CASE("without a queue the sender hears what the backend said") {
  Fixture fixture;
  fixture.endpoint.set_status(400);
  fixture.start("sending_queue {\n enabled = false\n }");
  std::optional<Refusal> refusal;
  std::atomic<bool> is_settled = false;
  REQUIRE(fixture.send("one", Delivery::create([&](const Delivery::Settlement& settlement) {
                         refusal = settlement.refusal;
                         is_settled = true;
                       })));
  REQUIRE(fixture.endpoint.wait_until([&] { return is_settled.load(); }));
  CHECK(refusal->code == StatusCode::invalid_argument);
  CHECK(refusal->is_permanent);
}

TEST_CASE("what came in an outage is sent after it, however long it was") {
  Fixture fixture;
  fixture.endpoint.set_status(503);
  fixture.start();
  REQUIRE(fixture.send("one"));
  Duration passed = 0s;
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    passed += 10s;
    return passed > 30min && fixture.endpoint.requests() > 10;
  }));
  fixture.endpoint.set_status(200);
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    return fixture.endpoint.count("one") == 1;
  }));
}

TEST_CASE("the time of an outage doesn't count towards max_elapsed_time") {
  Fixture fixture;
  fixture.endpoint.set_status(503);
  fixture.start("retry_on_failure {\n max_elapsed_time = \"1m\"\n }");
  REQUIRE(fixture.send("one"));
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    return fixture.endpoint.requests() > 20;
  }));
  fixture.endpoint.set_status(200);
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    return fixture.endpoint.count("one") == 1;
  }));
  CHECK(fixture.exporter.metric("otelcol_exporter_send_failed_log_records_total") == 0);
}

TEST_CASE("a full queue refuses, and what it has arrives") {
  Fixture fixture;
  fixture.endpoint.set_status(503);
  fixture.start("sending_queue {\n queue_size = 2\n }");
  REQUIRE(fixture.send("one"));
  REQUIRE(fixture.send("two"));
  const auto third = fixture.send("three");
  REQUIRE_FALSE(third);
  CHECK(third.error().kind() == ErrorKind::full);
  fixture.endpoint.set_status(200);
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    return fixture.endpoint.count("one") == 1 && fixture.endpoint.count("two") == 1;
  }));
}

TEST_CASE("what an earlier run left in the queue counts against its size") {
  char folder[] = "/tmp/queue.XXXXXX";
  REQUIRE(mkdtemp(folder) != nullptr);
  const auto start = [&](Fixture& fixture) {
    fixture.endpoint.set_status(503);
    fixture.exporter.variables().set(
        "storage", encapsulate<StorageHandler>(std::make_shared<StorageHandler>(folder)));
    fixture.start("sending_queue {\n queue_size = 30\n num_consumers = 1\n storage = storage\n }");
  };
  {
    Fixture fixture;
    start(fixture);
    for (int i = 0; i < 30; ++i) REQUIRE(fixture.send("one"));
  }
  {
    Fixture fixture;
    start(fixture);
    const auto refused = fixture.send("two");
    REQUIRE_FALSE(refused);
    CHECK(refused.error().kind() == ErrorKind::full);
    fixture.endpoint.set_status(200);
    REQUIRE(fixture.endpoint.wait_until([&] {
      fixture.exporter.clock().advance(10s);
      return fixture.endpoint.count("one") >= 30;
    }));
    CHECK(fixture.send("two"));
  }
  std::filesystem::remove_all(folder);
}

TEST_CASE("who waits for room when the exporter ends keeps the telemetry") {
  Fixture fixture;
  fixture.endpoint.set_status(503);
  fixture.start("sending_queue {\n queue_size = 1\n block_on_overflow = true\n }");
  REQUIRE(fixture.send("one"));
  std::optional<Delivery::Outcome> outcome;
  REQUIRE(fixture.send("two", Delivery::create([&](const Delivery::Settlement& settlement) {
                         outcome = settlement.outcome;
                       })));
  CHECK_FALSE(outcome);
  fixture.exporter.stop();
  CHECK(outcome == Delivery::Outcome::failed);
}

TEST_CASE("an exporter that could not start does after a reload with better arguments") {
  Fixture fixture;
  const auto update = [&](std::string_view more) {
    return fixture.exporter.update(fmt::format(
        "client {{\n endpoint = \"{0}\"\n compression = \"snappy\"\n {1}\n }}\nlogs_endpoint = "
        "\"{0}\"",
        fixture.endpoint.url(), more));
  };
  REQUIRE(update("tls {\n ca_file = \"/nowhere\"\n }"));
  fixture.exporter.start();
  fixture.exporter.stop();
  const auto refused = fixture.send("early");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message().ends_with("has exited"));
  REQUIRE(update(""));
  fixture.exporter.start();
  REQUIRE(fixture.send("one"));
  CHECK(fixture.endpoint.wait_until([&] { return fixture.endpoint.count("one") == 1; }));
}

TEST_CASE("senders wait for a full queue if they are to, but not any number of them") {
  Fixture fixture;
  fixture.endpoint.set_status(503);
  fixture.start("sending_queue {\n queue_size = 1\n block_on_overflow = true\n }");
  const std::string large(8 << 20, 'x');
  int taken = 0;
  while (taken < 100 && fixture.send(large)) ++taken;
  CHECK(taken == 8);  // One in the queue, 56 MiB and a little wait.
  fixture.endpoint.set_status(200);
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(10s);
    return fixture.endpoint.bodies().size() == 8;
  }));
  CHECK(fixture.send("again"));
}

TEST_CASE("an exporter that can't deliver for a minute is unhealthy, and says why and how much") {
  Fixture fixture;
  fixture.endpoint.set_answer([](const net::ServerRequest&) {
    return net::ServerResponse{.status = 429, .headers = {{"Retry-After", "3600"}}};
  });
  fixture.start();
  REQUIRE(fixture.send("one"));
  REQUIRE(fixture.send("two"));
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(5s);
    return fixture.exporter.health().message.ends_with("(waiting: 2 log records)");
  }));
  CHECK(fixture.exporter.health().state == HealthState::unhealthy);
  CHECK(fixture.exporter.health().message.contains("429"));
  CHECK(fixture.exporter.metric("alloy_exporter_pending_log_records") == 2);
  // New arguments end the pause, although no time passes.
  fixture.endpoint.set_status(200);
  fixture.update("retry_on_failure {\n max_interval = \"1m\"\n }");
  CHECK(fixture.endpoint.wait_until([&] { return fixture.endpoint.bodies().size() == 2; }));
  CHECK(fixture.exporter.health().state == HealthState::healthy);
}

TEST_CASE("an answer from something between the exporter and the backend loses nothing") {
  Fixture fixture;
  TestVendor proxy(fixture.exporter.executor());
  SUBCASE("Cloudflare can't reach the backend") { proxy.answer_next({.status = 522}); }
  SUBCASE("a proxy redirects to an empty page") {
    proxy.answer_next({.status = 301, .headers = {{"Location", "/new"}}});
    proxy.answer_next({.status = 200, .body = ""});
  }
  SUBCASE("a proxy asks for a login") {
    proxy.answer_next({.status = 302, .headers = {{"Location", "/login"}}});
    proxy.answer_next({.status = 200, .body = "<html>Please log in</html>"});
  }
  REQUIRE(fixture.exporter.update(fmt::format("client {{\n endpoint = \"{}\"\n }}", proxy.url())));
  fixture.exporter.start();
  REQUIRE(fixture.send("one"));
  REQUIRE(fixture.endpoint.wait_until([&] {
    fixture.exporter.clock().advance(1s);
    return fixture.exporter.metric("otelcol_exporter_sent_log_records_total") == 1;
  }));
  CHECK(proxy.count() > 1);
  CHECK(proxy.taken().back().body.contains("one"));
  fixture.exporter.stop();
}

TEST_CASE("an exporter whose queue can't be opened sends from memory, and is unhealthy") {
  Fixture fixture;
  fixture.exporter.variables().set(
      "storage", encapsulate<StorageHandler>(std::make_shared<StorageHandler>("/dev/null")));
  fixture.start("sending_queue {\n storage = storage\n }");
  std::atomic<bool> is_delivered = false;
  REQUIRE(fixture.send("one", Delivery::create([&](Delivery::Outcome outcome) {
                         is_delivered = outcome == Delivery::Outcome::delivered;
                       })));
  REQUIRE(fixture.endpoint.wait_until([&] { return is_delivered.load(); }));
  CHECK(fixture.endpoint.count("one") == 1);
  CHECK(fixture.exporter.health().state == HealthState::unhealthy);
  CHECK(fixture.exporter.health().message.starts_with("can't open the sending queue"));
}

}  // namespace otelcol
}  // namespace alloy
