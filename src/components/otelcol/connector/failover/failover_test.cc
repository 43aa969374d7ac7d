#include "components/otelcol/shared/testing/test_backend.h"
#include "components/otelcol/shared/testing/test_requests.h"

namespace alloy {

extern const ComponentType otelcol_connector_failover;

namespace otelcol::failover_test {
namespace {

using Texts = TestBackend::Texts;

constexpr std::string_view at_once = "sending_queue {\nbatch { min_size = 1 }\n}\n";
constexpr std::string_view two_levels = R"(
  priority_level {
    output { logs = [first] }
  }
  priority_level {
    output { logs = [second] }
  })";

const Refusal bad_data = {
    .code = StatusCode::invalid_argument, .message = "bad data", .is_permanent = true};

struct Fixture {
  explicit Fixture(std::string_view arguments_of_first = "") : first(arguments_of_first) {
    harness.variables().set("first", first.input());
    harness.variables().set("second", second.input());
    harness.variables().set("third", third.input());
  }
  void start(std::string_view settings = at_once, std::string_view levels = two_levels) {
    const auto updated = harness.update(fmt::format("{}\n{}", settings, levels));
    REQUIRE_MESSAGE(updated, (updated ? "" : updated.error().message()));
    harness.start();
  }
  Result<> send(std::string_view text) {
    return send_encoded(harness, otlp::Signal::logs, encode_log(text));
  }
  double count(std::string_view outcome) const {
    return harness.metric(fmt::format("otelcol_exporter_{}_log_records_total", outcome));
  }
  // Returns when the record has left the queue. The clock stands still meanwhile.
  void pass(std::string_view text) {
    const double before = count("sent") + count("send_failed");
    REQUIRE(send(text));
    REQUIRE(harness.wait_until([&] { return count("sent") + count("send_failed") > before; }));
  }
  bool advance_until(const std::function<bool()>& condition) {
    return harness.wait_until([&] {
      harness.clock().advance(5s);
      return condition();
    });
  }

  TestBackend first;
  TestBackend second;
  TestBackend third;
  ComponentHarness harness{otelcol_connector_failover};
};

}  // namespace

TEST_CASE("otelcol.connector.failover leaves a level that is down, and returns after a trial") {
  Fixture f;
  f.start();
  f.pass("1");
  CHECK(f.harness.metric("otelcol_connector_failover_level_up") == 1);
  f.first.refuse();
  f.pass("2");
  f.pass("3");
  CHECK(f.first.attempts() == 2);
  CHECK(f.harness.metric("otelcol_connector_failover_level_up") == 0);

  f.harness.clock().advance(10min);
  f.pass("4");
  CHECK(f.first.attempts() == 3);
  f.first.recover();
  f.harness.clock().advance(9min);
  f.pass("5");
  f.harness.clock().advance(1min);
  f.pass("6");
  f.pass("7");
  CHECK(f.first.arrived() == Texts{"1", "6", "7"});
  CHECK(f.second.arrived() == Texts{"2", "3", "4", "5"});
  CHECK(f.harness.metric("otelcol_connector_failover_level_up") == 1);
}

TEST_CASE("otelcol.connector.failover leaves nothing with an exporter that is down") {
  Fixture f;
  f.start();
  f.first.refuse();
  f.pass("1");
  f.harness.clock().advance(10min);
  f.first.harness().clock().advance(10min);
  f.pass("2");
  const ComponentHarness& exporter = f.first.harness();
  CHECK(exporter.metric("alloy_exporter_accepted_log_records_total") == 0);
  CHECK(exporter.metric("otelcol_exporter_send_failed_log_records_total") == 0);
  // It may never get data again, so it could never become healthy again.
  CHECK(exporter.health().state != HealthState::unhealthy);
  f.first.recover();
  f.first.harness().stop();
  CHECK(f.first.arrived().empty());
}

TEST_CASE("otelcol.connector.failover gives the backlog to the level that comes back first") {
  Fixture f;
  f.start();
  f.first.refuse();
  f.second.refuse({.code = StatusCode::unauthenticated, .message = "401", .is_permanent = true});
  Texts sent;
  for (int i = 10; i < 40; ++i) REQUIRE(f.send(sent.emplace_back(std::to_string(i))));
  REQUIRE(f.advance_until([&] { return f.harness.health().state == HealthState::unhealthy; }));
  CHECK(f.harness.health().message.contains("level 1: Connection refused; level 2: 401"));
  // The outage lasts longer than an exporter would retry a single request.
  const SteadyTime end = f.harness.clock().steady() + 6min;
  REQUIRE(f.advance_until([&] { return f.harness.clock().steady() >= end; }));

  TestBackend* back = &f.first;
  SUBCASE("the first") {}
  SUBCASE("the second") { back = &f.second; }
  SUBCASE("one that a reload adds") {
    back = &f.third;
    REQUIRE(f.harness.update("priority_level {\noutput { logs = [third] }\n}"));
  }
  back->recover();
  REQUIRE(f.advance_until([&] { return f.count("sent") + f.count("send_failed") == 30; }));
  CHECK(f.count("send_failed") == 0);
  CHECK(back->arrived() == sent);
  CHECK(f.harness.health().state == HealthState::healthy);
}

TEST_CASE("otelcol.connector.failover drops data only if all levels reject it") {
  Fixture f;
  f.start();
  f.first.refuse(bad_data, "odd");
  f.second.refuse(bad_data, "very odd");
  f.pass("odd");
  f.pass("very odd");
  f.pass("plain");
  CHECK(f.first.arrived() == Texts{"plain"});
  CHECK(f.second.arrived() == Texts{"odd"});
  CHECK(f.count("send_failed") == 1);
  CHECK(f.first.harness().metric("otelcol_exporter_send_failed_log_records_total") == 0);
}

TEST_CASE("otelcol.connector.failover repeats a batch only for the outputs that lack it") {
  Fixture f;
  f.start(at_once, "priority_level {\noutput { logs = [first, second] }\n}");
  f.second.refuse();
  REQUIRE(f.send("1"));
  REQUIRE(f.advance_until([&] { return f.second.attempts() >= 3; }));
  f.second.recover();
  REQUIRE(f.advance_until([&] { return f.count("sent") == 1; }));
  CHECK(f.first.arrived() == Texts{"1"});
  CHECK(f.second.arrived() == Texts{"1"});
}

TEST_CASE("otelcol.connector.failover joins requests, and later queues cut them to their size") {
  Fixture f("sending_queue {\nbatch {\nmin_size = 2\nmax_size = 2\n}\n}");
  f.start("");
  for (const char* text : {"a1", "a2", "a3", "a4", "a5"}) REQUIRE(f.send(text));
  SUBCASE("all parts arrive") {
    REQUIRE(f.advance_until([&] { return f.count("sent") == 5; }));
    CHECK(f.first.attempts() == 3);
  }
  SUBCASE("only the part that has failed is repeated") {
    f.first.refuse({.message = "busy"}, "a3");
    f.second.refuse();
    REQUIRE(f.advance_until([&] { return f.second.attempts() >= 3; }));
    f.first.recover();
    REQUIRE(f.advance_until([&] { return f.count("sent") == 5; }));
  }
  CHECK(f.first.arrived() == Texts{"a1", "a2", "a3", "a4", "a5"});
}

TEST_CASE("otelcol.connector.failover switches only for the errors of error_contains") {
  Fixture f;
  f.start(fmt::format("error_contains = [\"connection REFUSED\"]\n{}", at_once));
  f.first.refuse({.message = "busy"});
  REQUIRE(f.send("1"));
  REQUIRE(f.advance_until([&] { return f.first.attempts() >= 2; }));
  CHECK(f.second.attempts() == 0);
  f.first.refuse();
  REQUIRE(f.advance_until([&] { return f.count("sent") == 1; }));
  CHECK(f.second.arrived() == Texts{"1"});
}

TEST_CASE("otelcol.connector.failover stays with a level that a reload is changing") {
  struct Changing final : Consumer {
    Result<> receive(const otlp::Batch&) override {
      if (attempts++ > 0) return {};
      return std::unexpected(Error::postponed("it is being changed"));
    }
    std::atomic<int> attempts = 0;
  };
  Fixture f;
  f.harness.variables().set("first", encapsulate<Consumer>(std::make_shared<Changing>()));
  SUBCASE("with a queue") { f.start(); }
  SUBCASE("without a queue") { f.start("sending_queue { enabled = false }"); }
  REQUIRE(f.send("1"));
  REQUIRE(f.advance_until([&] { return f.count("sent") == 1; }));
  CHECK(f.second.attempts() == 0);
}

TEST_CASE("otelcol.connector.failover refuses what it has no room or no level for") {
  Fixture f;
  f.start("sending_queue { queue_size = 2 }");
  CHECK(f.send("1"));
  CHECK(f.send("2"));
  CHECK(f.send("3").error().kind() == ErrorKind::full);
  const auto spans = wire::otlp_from_json(otlp::Signal::traces, spans_json("{}"));
  CHECK(send_encoded(f.harness, otlp::Signal::traces, *spans).error().kind() == ErrorKind::invalid);
}

TEST_CASE("otelcol.connector.failover without a queue tells the sender that no level works") {
  Fixture f;
  f.start("sending_queue { enabled = false }");
  f.first.refuse();
  f.second.refuse();
  const std::string encoded = encode_log("1");
  const auto refusal =
      answer_of(f.harness, {.signal = otlp::Signal::logs, .encoded = encoded, .items = 1});
  REQUIRE(refusal);
  CHECK_FALSE(refusal->is_permanent);
  CHECK(refusal->message == "level 1: Connection refused; level 2: Connection refused");
}

TEST_CASE("otelcol.connector.failover keeps the headers that its outputs have begun to use") {
  struct Reader final : Consumer, otlp::ReadsClient {
    Result<> receive(const otlp::Batch& batch) override { return tenants.receive(batch); }
    otlp::ClientKeys client_keys() const override {
      return uses_tenant ? tenants.client_keys() : otlp::ClientKeys();
    }
    std::atomic<bool> uses_tenant = false;
    TenantsConsumer tenants;
  };
  const auto reader = std::make_shared<Reader>();
  Fixture f;
  f.harness.variables().set("first", encapsulate<Consumer>(reader));
  f.start();
  reader->uses_tenant = true;
  auto client = std::make_shared<otlp::ClientContext>();
  client->metadata = {{"tenant", {"red"}}};
  REQUIRE(send_encoded(f.harness, otlp::Signal::logs, encode_log("1"), client));
  REQUIRE(f.harness.wait_until([&] { return f.count("sent") == 1; }));
  CHECK(reader->tenants.received().contains("red"));
}

TEST_CASE("otelcol.connector.failover refuses arguments that can't work") {
  Fixture f;
  const auto error_of = [&](const std::string& text) {
    const auto updated = f.harness.update(text);
    return updated ? std::string() : updated.error().message();
  };
  CHECK(error_of("").contains("priority_level"));
  CHECK(error_of("priority_level {\noutput { }\n}").contains("needs a component"));
  CHECK(error_of(fmt::format("retry_interval = \"0s\"{}", two_levels)).contains("positive"));
  CHECK(error_of(fmt::format("error_contains = [\"\"]{}", two_levels)).contains("empty text"));
}

}  // namespace otelcol::failover_test
}  // namespace alloy
