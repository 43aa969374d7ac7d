// The whole component: batches in, batches out, with the clock in the test's hand.
#include <malloc.h>

#include "base/system/is_sanitized.h"
#include "components/loki/process/testing/process_fixture.h"

namespace alloy {
namespace {

using Fixture = ProcessFixture;
using Lines = std::vector<std::string>;

TEST_CASE("loki.process parses, drops, labels and writes lines anew") {
  Fixture process;
  REQUIRE(process.configure(R"(
    stage.json { expressions = {level = "", user = "request.user"} }
    stage.drop {
      source = "level"
      value  = "debug"
    }
    stage.labels { values = {level = null} }
    stage.template {
      source   = "text"
      template = "{{ .level | ToUpper }}: {{ .user }}"
    }
    stage.output { source = "text" }
  )"));
  REQUIRE(process.send({R"({"level":"info","request":{"user":"ann"}})",
                        R"({"level":"debug","request":{}})", "no JSON"}));
  // A template that fails leaves the line as it was.
  CHECK(process.sink->take() ==
        Lines{R"({job="t", level="info"} INFO: ann)", R"({job="t"} no JSON)"});
}

TEST_CASE("loki.process holds the lines of a block back until it ends, or time is up") {
  Fixture process;
  REQUIRE(process.configure(R"(
    stage.multiline {
      firstline     = "^\\S"
      max_wait_time = "2s"
    }
  )"));
  process.harness.start();
  std::atomic<bool> is_settled = false;
  REQUIRE(process.send({"a", " 1", " 2", "b"}, Delivery::create([&](auto) { is_settled = true; })));
  CHECK(process.sink->take() == Lines{"{job=\"t\"} a\n 1\n 2"});
  CHECK(!is_settled.load());
  REQUIRE(process.harness.wait_until([&] { return process.harness.clock().sleepers() > 0; }));
  process.harness.clock().advance(std::chrono::seconds(2));
  CHECK(process.harness.wait_until([&] { return is_settled.load(); }));
  CHECK(process.sink->take() == Lines{R"({job="t"} b)"});
  REQUIRE(process.send({"c"}));
  process.harness.stop();
  CHECK(process.sink->take() == Lines{R"({job="t"} c)"});
  CHECK(!process.send({"d"}));
}

TEST_CASE("loki.process waits no longer for a block than a reload says") {
  Fixture process;
  const auto configure = [&](std::string_view time) {
    return process.configure(fmt::format(
        "stage.multiline {{\n firstline = \"^\\\\S\"\n max_wait_time = \"{}\"\n}}", time));
  };
  REQUIRE(configure("100000h"));
  process.harness.start();
  REQUIRE(process.send({"a"}));
  REQUIRE(process.harness.wait_until([&] { return process.harness.clock().sleepers() > 0; }));
  REQUIRE(configure("1s"));
  CHECK(process.sink->take() == Lines{R"({job="t"} a)"});
  REQUIRE(process.send({"b"}));
  Lines lines;
  CHECK(process.harness.wait_until([&] {
    process.harness.clock().advance(std::chrono::seconds(1));
    lines = process.sink->take();
    return !lines.empty();
  }));
  CHECK(lines == Lines{R"({job="t"} b)"});
}

TEST_CASE("loki.process passes an open block on at the end") {
  Fixture process;
  REQUIRE(process.configure("stage.multiline { firstline = \"^\\\\S\" }"));
  process.harness.start();
  REQUIRE(process.send({"a", " 1"}));
  SUBCASE("to its receivers") {
    process.harness.stop();
    CHECK(process.sink->take() == Lines{"{job=\"t\"} a\n 1"});
    CHECK(process.harness.metric("loki_process_dropped_lines_total") == 0);
  }
  SUBCASE("what nobody takes then is counted") {
    process.sink->set_refuses(true);
    process.harness.stop();
    CHECK(process.harness.metric("loki_process_dropped_lines_total") == 1);
  }
}

TEST_CASE("loki.process loses no open block to a reload while its receivers are full") {
  Fixture process;
  REQUIRE(process.configure("stage.multiline { firstline = \"^\\\\S\" }"));
  process.harness.start();
  REQUIRE(process.send({"a", " 1"}));
  process.sink->set_refuses(true);
  REQUIRE(process.configure("stage.multiline { firstline = \"^b\" }"));
  process.sink->set_refuses(false);
  Lines lines;
  CHECK(process.harness.wait_until([&] {
    process.harness.clock().advance(std::chrono::seconds(1));
    lines = process.sink->take();
    return !lines.empty();
  }));
  CHECK(lines == Lines{"{job=\"t\"} a\n 1"});
}

TEST_CASE("loki.process does not process a refused batch twice") {
  Fixture process;
  REQUIRE(process.configure(R"(
    stage.metrics {
      metric.counter {
        name      = "all"
        match_all = true
        action    = "inc"
      }
    }
  )"));
  auto outcome = Delivery::Outcome::failed;
  auto delivery = Delivery::create([&](Delivery::Outcome settled) { outcome = settled; });
  process.sink->set_refuses(true);
  CHECK(!process.send({"a"}, delivery));
  process.sink->set_refuses(false);
  REQUIRE(process.send({"a"}, delivery));
  delivery.reset();
  CHECK(process.sink->take() == Lines{R"({job="t"} a)"});
  CHECK(process.harness.metric("loki_process_custom_all") == 1);
  CHECK(outcome == Delivery::Outcome::delivered);
}

TEST_CASE("loki.process tells a refused batch from another one with the same delivery") {
  Fixture process;
  REQUIRE(process.configure("stage.decolorize { }"));
  const auto delivery = Delivery::create([](auto) {});
  const auto send = [&](size_t way) {
    const Delivery::Fork fork(delivery.get(), &process, way);
    return process.send({way == 0 ? "a" : "b"}, delivery).has_value();
  };
  process.sink->set_refuses(true);
  CHECK(!send(0));
  // A refused batch doesn't keep its source waiting, should that send it elsewhere.
  CHECK(delivery.use_count() == 1);
  process.sink->set_refuses(false);
  CHECK(send(1));
  CHECK(send(0));
  CHECK(process.sink->take() == Lines{R"({job="t"} b)", R"({job="t"} a)"});
}

TEST_CASE("loki.process gives back held lines whose batch is refused and never comes again") {
  Fixture process;
  REQUIRE(process.configure("stage.multiline { firstline = \"^\\\\S\" }"));
  process.harness.start();
  std::atomic<bool> has_failed = false;
  const auto note = [&](Delivery::Outcome outcome) {
    has_failed = outcome == Delivery::Outcome::failed;
  };
  REQUIRE(process.send({"a"}, Delivery::create(note)));
  process.sink->set_refuses(true);
  CHECK(!process.send({"b"}, Delivery::create({})));
  process.sink->set_refuses(false);
  CHECK(process.harness.wait_until([&] {
    process.harness.clock().advance(std::chrono::seconds(10));
    return has_failed.load();
  }));
}

TEST_CASE("loki.process keeps what thousands of sources have to hand on again") {
  Fixture process;
  REQUIRE(process.configure("stage.decolorize { }"));
  process.sink->set_refuses(true);
  size_t delivered = 0;
  const auto note = [&](Delivery::Outcome outcome) {
    if (outcome == Delivery::Outcome::delivered) ++delivered;
  };
  std::vector<DeliveryPointer> waiting;
  for (int i = 0; i < 1000; ++i) {
    CHECK(!process.send({"of a source that gave up"}, Delivery::create([](auto) {})));
    waiting.push_back(Delivery::create(note));
    CHECK(!process.send({"x"}, waiting.back()));
  }
  process.sink->set_refuses(false);
  for (DeliveryPointer& delivery : waiting) {
    REQUIRE(process.send({"x"}, delivery));
    delivery.reset();
  }
  CHECK(delivered == waiting.size());
  CHECK(process.sink->take().size() == waiting.size());
}

TEST_CASE("loki.process refuses stages that can't work, in the words of the real program") {
  Fixture process;
  const auto refused = [&](std::string_view stages) {
    const auto result = process.configure(stages);
    REQUIRE(!result);
    return result.error().message();
  };
  CHECK(refused(R"(stage.json { expressions = {a = "b["} })")
            .contains("invalid stage config could not compile JMES expression: SyntaxError: "
                      "Expected TOKStar, received: TOKEOF"));
  CHECK(refused("stage.drop { }").contains("must contain at least one of"));
  CHECK(refused(R"(stage.template {
    source   = "a"
    template = "{{ nope }}"
  })")
            .contains("function \"nope\" not defined"));
}

TEST_CASE("loki.process lets lines through as fast as the limit says") {
  Fixture process;
  REQUIRE(process.configure(R"(
    stage.limit {
      rate  = 1
      burst = 2
    }
  )"));
  process.harness.start();
  REQUIRE(process.send({"1", "2", "3", "4"}));
  CHECK(process.sink->take().size() == 2);
  Lines later;
  REQUIRE(process.harness.wait_until([&] {
    process.harness.clock().advance(std::chrono::milliseconds(100));
    for (std::string& line : process.sink->take()) later.push_back(std::move(line));
    return later.size() == 2;
  }));
  CHECK(later == Lines{R"({job="t"} 3)", R"({job="t"} 4)"});
  process.harness.stop();
}

// The C library doesn't count the memory of a sanitizer.
TEST_CASE("loki.process takes no memory for lines that a limit drops" *
          doctest::skip(is_sanitized)) {
  Fixture process;
  REQUIRE(process.configure(R"(
    stage.limit {
      rate          = 1
      burst         = 1
      drop          = true
      by_label_name = "job"
    }
  )"));
  process.harness.start();
  const std::vector<std::string_view> lines(1000, "x");
  REQUIRE(process.send(lines));
  const auto allocated = [] { return ::mallinfo2().uordblks + ::mallinfo2().hblkhd; };
  const size_t before = allocated();
  for (int i = 0; i < 100; ++i) REQUIRE(process.send(lines));
  CHECK(process.sink->take().size() == 1);
  CHECK(static_cast<int64_t>(allocated() - before) < 1 << 20);
  process.harness.stop();
}

}  // namespace
}  // namespace alloy
