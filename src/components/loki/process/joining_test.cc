// The stages that put lines together hold nothing without a limit.
#include "components/loki/process/testing/process_fixture.h"
#include "components/shared/line_joiner.h"

namespace alloy {
namespace {

struct JoiningCase {
  std::string stage;
  std::string first;  // It begins a line that the next ones never end.
  std::string next;
};

std::vector<JoiningCase> joining_cases() {
  const std::string dots(16 << 10, '.');
  const std::string cri = "2026-01-01T00:00:00Z stdout P " + dots;
  const std::string docker = R"({"stream":"stdout","log":")" + dots + "\"}";
  return {{"stage.cri { }", cri, cri},
          {"stage.docker { }", docker, docker},
          {"stage.multiline {\nfirstline = \"^x\"\nmax_lines = 0\n}", "x" + dots.substr(1), dots}};
}

}  // namespace

TEST_CASE("a line without an end is passed on in pieces, and nothing of it is lost") {
  for (const JoiningCase& each : joining_cases()) {
    CAPTURE(each.stage);
    ProcessFixture process;
    REQUIRE(process.configure(each.stage));
    process.harness.start();
    REQUIRE(process.send({each.first}));
    REQUIRE(process.send(std::vector<std::string_view>(599, each.next)));
    std::vector<std::string> pieces = process.sink->take();
    CHECK(pieces.size() == 2);
    CHECK(process.harness.metric("loki_process_split_lines_total") == 2);
    REQUIRE(process.harness.wait_until([&] {
      process.harness.clock().advance(1s);
      for (std::string& piece : process.sink->take()) pieces.push_back(std::move(piece));
      return pieces.size() == 3;
    }));
    int64_t dots = 0;
    for (const std::string& piece : pieces) {
      CHECK(piece.size() < joined_bytes_max + (17 << 10));
      dots += std::ranges::count(piece, '.') + std::ranges::count(piece, 'x');
    }
    CHECK(dots == 600 * (16 << 10));
  }
}

TEST_CASE("a line that keeps growing slowly lets go of its file") {
  for (const JoiningCase& each : joining_cases()) {
    CAPTURE(each.stage);
    std::atomic<bool> is_settled = false;
    ProcessFixture process;
    REQUIRE(process.configure(each.stage));
    process.harness.start();
    REQUIRE(process.send({each.first},
                         Delivery::create([&](Delivery::Outcome) { is_settled = true; })));
    CHECK_FALSE(is_settled);
    for (int i = 0; i < 200 && !is_settled; ++i) {
      process.harness.clock().advance(2s);
      REQUIRE(process.send({each.next}));
    }
    CHECK(process.harness.wait_until([&] { return is_settled.load(); }));
  }
}

TEST_CASE("stage.cri passes a container's last words on") {
  ProcessFixture process;
  REQUIRE(process.configure("stage.cri { }"));
  process.harness.start();
  REQUIRE(process.send({"2026-01-01T00:00:00Z stderr P fatal: no database"}));
  std::vector<std::string> lines;
  REQUIRE(process.harness.wait_until([&] {
    process.harness.clock().advance(1s);
    return !(lines = process.sink->take()).empty();
  }));
  CHECK(lines == std::vector<std::string>{R"({job="t", stream="stderr"} fatal: no database)"});
}

TEST_CASE("a block ends with its file, but not before its delayed lines") {
  ProcessFixture process;
  REQUIRE(
      process.configure("stage.limit {\nrate = 1\nburst = 1\n}\n"
                        "stage.multiline {\nfirstline = \"^a\"\nmax_wait_time = \"10000h\"\n}"));
  process.harness.start();
  REQUIRE(process.send(
      {"a", "b", "c"},
      make_file_delivery({}, std::make_shared<std::atomic<SourceState>>(SourceState::ended))));
  std::vector<std::string> lines;
  REQUIRE(process.harness.wait_until([&] {
    process.harness.clock().advance(200ms);
    return !(lines = process.sink->take()).empty();
  }));
  CHECK(lines == std::vector<std::string>{"{job=\"t\"} a\nb\nc"});
}

TEST_CASE("a block waits for its delayed lines beyond max_wait_time") {
  ProcessFixture process;
  REQUIRE(process.configure(
      "stage.limit {\nrate = 0.1\nburst = 1\n}\nstage.multiline { firstline = \"^a\" }"));
  process.harness.start();
  REQUIRE(process.send(
      {"a", "b", "c"},
      make_file_delivery({}, std::make_shared<std::atomic<SourceState>>(SourceState::open))));
  std::vector<std::string> lines;
  REQUIRE(process.harness.wait_until([&] {
    process.harness.clock().advance(500ms);
    return !(lines = process.sink->take()).empty();
  }));
  CHECK(lines == std::vector<std::string>{"{job=\"t\"} a\nb\nc"});
}

TEST_CASE("a block doesn't wait for the delayed lines of a match") {
  ProcessFixture process;
  REQUIRE(process.configure(R"(stage.match {
      selector = `{job="t"} |= "noise"`
      stage.limit {
        rate  = 0.0001
        burst = 1
      }
    }
    stage.multiline { firstline = "^a" })"));
  process.harness.start();
  REQUIRE(process.send({"a", "noise", "more noise"}));
  int seconds = 0;
  CHECK(process.harness.wait_until([&] {
    if (process.harness.clock().sleepers() > 0 && ++seconds < 200)
      process.harness.clock().advance(1s);
    return !process.sink->take().empty();
  }));
}

TEST_CASE("a block waits longer while its file is held back") {
  ProcessFixture process;
  REQUIRE(process.configure("stage.multiline { firstline = \"^a\" }"));
  process.harness.start();
  REQUIRE(process.send({"a"}, make_file_delivery({}, std::make_shared<std::atomic<SourceState>>(
                                                         SourceState::held_back))));
  process.harness.clock().advance(1min);
  REQUIRE(process.send({"b", "a"}));
  CHECK(process.sink->take() == std::vector<std::string>{"{job=\"t\"} a\nb"});
}

TEST_CASE("a block that was refused isn't overtaken by later lines") {
  ProcessFixture process;
  const auto stage = [](std::string_view first) {
    return fmt::format("stage.multiline {{ firstline = \"{}\" }}", first);
  };
  REQUIRE(process.configure(stage("^a")));
  REQUIRE(process.send({"a"}, Delivery::create({})));
  process.sink->set_refuses(true);
  REQUIRE(process.configure(stage("^x")));
  const DeliveryPointer later = Delivery::create({});
  CHECK_FALSE(process.send({"b"}, later));
  process.sink->set_refuses(false);
  REQUIRE(process.send({"b"}, later));
  CHECK(process.sink->take() == std::vector<std::string>{"{job=\"t\"} a", "{job=\"t\"} b"});
}

TEST_CASE("a full writer keeps no joined line of a file from another one") {
  struct FullWriter final : LogsReceiver {
    Result<> receive(const LogBatch& batch) override {
      if (batch.delivery->admit() == Admit::beyond_size) return {};
      return fail("full", ErrorKind::full);
    }
  };
  ProcessFixture process;
  process.harness.variables().set("full",
                                  encapsulate<LogsReceiver>(std::make_shared<FullWriter>()));
  REQUIRE(
      process.harness.update("forward_to = [full, sink]\nstage.multiline { firstline = \"a\" }"));
  const auto state = std::make_shared<std::atomic<SourceState>>(SourceState::open);
  for (int i = 0; i < 3; ++i) CHECK(process.send({"a"}, make_file_delivery({}, state)));
  CHECK(process.sink->take().size() == 2);
}

TEST_CASE("an open line stays with its selector through a reload") {
  const auto match = [](std::string_view job) {
    return fmt::format("stage.match {{\nselector = `{{job=\"{}\"}}`\nstage.cri {{ }}\n}}\n", job);
  };
  ProcessFixture process;
  REQUIRE(process.configure(match("t") + match("other")));
  REQUIRE(process.send({"t stdout P a"}));
  REQUIRE(process.configure(match("other") + match("t")));
  REQUIRE(process.send({"t stdout F b"}));
  CHECK(process.sink->take() == std::vector<std::string>{R"({job="t", stream="stdout"} ab)"});
}

TEST_CASE("an open line of a file stays whole when its labels change") {
  const auto file = std::make_shared<std::atomic<SourceState>>(SourceState::open);
  ProcessFixture process;
  REQUIRE(process.configure("stage.cri { }"));
  REQUIRE(process.send({"t stdout P a"}, make_file_delivery({}, file)));
  SUBCASE("at its source") { process.job = "new"; }
  SUBCASE("in a stage") {
    REQUIRE(process.configure("stage.static_labels { values = {job = \"new\"} }\nstage.cri { }"));
  }
  const auto other = std::make_shared<std::atomic<SourceState>>(SourceState::open);
  REQUIRE(process.send({"t stdout F other file"}, make_file_delivery({}, other)));
  REQUIRE(process.send({"t stderr F other stream", "t stdout F b"}, make_file_delivery({}, file)));
  CHECK(process.sink->take() ==
        std::vector<std::string>{R"({job="new", stream="stdout"} other file)",
                                 R"({job="new", stream="stderr"} other stream)",
                                 R"({job="new", stream="stdout"} ab)"});
}

TEST_CASE("labels from the text of a file keep its open lines apart") {
  ProcessFixture process;
  REQUIRE(process.configure(R"(stage.regex { expression = `^(?P<job>.)` }
                               stage.labels { values = {job = ""} }
                               stage.cri { })"));
  const auto file = std::make_shared<std::atomic<SourceState>>(SourceState::open);
  for (const std::string_view line : {"x stdout P a", "y stdout F b", "x stdout F c"})
    REQUIRE(process.send({line}, make_file_delivery({}, file)));
  CHECK(process.sink->take() == std::vector<std::string>{R"({job="y", stream="stdout"} b)",
                                                         R"({job="x", stream="stdout"} ac)"});
}

TEST_CASE("further tags of a part are no text") {
  ProcessFixture process;
  REQUIRE(process.configure("stage.cri { }"));
  REQUIRE(process.send({"t stdout P:x a", "t stdout F:x:y b"}));
  CHECK(process.sink->take() == std::vector<std::string>{R"({job="t", stream="stdout"} ab)"});
}

TEST_CASE("a part that stage.cri cuts off holds nothing") {
  ProcessFixture process;
  REQUIRE(process.configure(
      "stage.cri {\nmax_partial_line_size = 3\nmax_partial_line_size_truncate = true\n}"));
  bool is_settled = false;
  REQUIRE(process.send({"t stdout P abcd"}));
  REQUIRE(process.send({"t stdout P ef"},
                       Delivery::create([&](Delivery::Outcome) { is_settled = true; })));
  CHECK(is_settled);
  REQUIRE(process.send({"t stdout F g"}));
  CHECK(process.sink->take() == std::vector<std::string>{R"({job="t", stream="stdout"} abc)"});
}

TEST_CASE("stage.docker joins the parts of a long line for each stream") {
  const std::string part(16 << 10, '.');
  ProcessFixture process;
  REQUIRE(process.configure("stage.docker { }\nstage.output { source = \"output\" }"));
  REQUIRE(process.send({R"({"stream":"stderr","log":")" + part + "\"}",
                        R"({"stream":"stdout","log":"other\n"})",
                        R"({"stream":"stderr","log":"end\n"})"}));
  CHECK(process.sink->take() ==
        std::vector<std::string>{"{job=\"t\", stream=\"stdout\"} other\n",
                                 "{job=\"t\", stream=\"stderr\"} " + part + "end\n"});
}

TEST_CASE("many open lines together take no more than their limit") {
  LineJoiner<int, int> joiner({.quiet_max = 1s, .age_max = 1s}, nullptr);
  const std::string part(1 << 20, '.');
  size_t held = 0;
  for (int stream = 0; stream < 100; ++stream) {
    auto& group = joiner.open(stream);
    if (!joiner.append(group, {.text = part}, {})) joiner.take(group);
    held += group.bytes();
  }
  CHECK(held == all_joined_bytes_max);
}

TEST_CASE("open lines get a share of the memory limit, and give it back when memory gets short") {
  ProcessFixture process;
  uint64_t used = 0;
  MemoryBudget memory(64 << 20, process.harness.clock(), [&] { return used; });
  LineJoiner<int, int> joiner({.quiet_max = 1h, .age_max = 1h}, &memory);
  const std::string part(32 << 10, '.');
  size_t held = 0;
  for (int stream = 0; stream < 1000; ++stream) {
    auto& group = joiner.open(stream);
    if (!joiner.append(group, {.text = part}, {})) joiner.take(group);
    held += group.bytes();
  }
  CHECK(held == 8 << 20);
  used = 60 << 20;
  process.harness.clock().advance(1s);
  CHECK(joiner.deadline() == SteadyTime());
  joiner.flush({}, [&](auto& group) { held -= joiner.take(group).text.size(); });
  CHECK(held == 2 << 20);
}

TEST_CASE("what was extracted from first lines counts towards the limit of open blocks") {
  MemoryBudget memory(32 << 20, real_clock(), [] { return uint64_t{0}; });
  ProcessFixture process;
  process.harness.services().add(memory);
  REQUIRE(process.configure(R"(
      stage.pattern { pattern = "<id> <rest>" }
      stage.labels { values = {id = ""} }
      stage.output { source = "id" }
      stage.multiline { firstline = "." })"));
  process.harness.start();
  for (int id = 0; id < 8; ++id)
    REQUIRE(process.send({std::to_string(id) + " " + std::string(1 << 20, '.')}));
  CHECK(process.sink->take().size() == 4);
}

TEST_CASE("a long line isn't held while memory is short") {
  for (const JoiningCase& each : joining_cases()) {
    CAPTURE(each.stage);
    MemoryBudget memory(100 << 20, real_clock(), [] { return uint64_t{99} << 20; });
    ProcessFixture process;
    process.harness.services().add(memory);
    REQUIRE(process.configure(each.stage));
    process.harness.start();
    REQUIRE(process.send({each.first, each.next}));
    CHECK(process.sink->take().empty());
    REQUIRE(process.send({each.next, each.next, each.next}));
    CHECK(process.harness.metric("loki_process_split_lines_total") == 1);
  }
}

}  // namespace alloy
