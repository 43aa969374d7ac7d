#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/large_test.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "signals/otlp/request_budget.h"

namespace alloy {

extern const ComponentType otelcol_processor_batch;

namespace otelcol::processor_batch {
namespace {

// Passes on to two consumers, as any processor does.
class Fork final : public Consumer {
 public:
  explicit Fork(const Options& options) : outputs(options) {}
  Result<> receive(const otlp::Batch& batch) override { return outputs.receive(batch); }
  Outputs outputs;
};

struct ForkArguments {
  OutputArguments output;
  static constexpr auto schema() {
    return fields(required_block<&ForkArguments::output>("output", "The consumers."));
  }
  bool operator==(const ForkArguments&) const = default;
};

class ForkComponent final : public ComponentWith<ForkArguments, ConsumerExports> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(ForkArguments arguments) override {
    fork_->outputs.set(arguments.output);
    set_exports({.input = fork_});
    return {};
  }

 private:
  const std::shared_ptr<Fork> fork_ = std::make_shared<Fork>(options());
};

constexpr ComponentType fork_type = {.name = "test.fork",
                                     .doc = "Passes on.",
                                     .arguments = &schema_of<ForkArguments>,
                                     .exports = &schema_of<ConsumerExports>,
                                     .create = create<ForkComponent>};

// Counts how often it is offered a batch, and refuses each in the way that it is told to.
struct Refuser final : Consumer {
  Result<> receive(const otlp::Batch& batch) override {
    ++offers;
    if (kind) return fail("refused", *kind);
    batch.delivery->fail();
    return {};
  }
  std::optional<ErrorKind> kind;  // Without one, it takes the batch and fails the delivery.
  std::atomic<int> offers = 0;
};

// Finds each batch too large that has one of the texts, and passes the others on.
struct Choosy final : Consumer {
  Result<> receive(const otlp::Batch& batch) override {
    const auto is_there = [&](const std::string& text) { return batch.encoded.contains(text); };
    if (std::ranges::none_of(costly, is_there)) {
      if (batch.encoded.contains("#999;") && !has_been_full.exchange(true))
        return fail("full", ErrorKind::full);
      return next->receive(batch);
    }
    ++refusals;
    otlp::RequestBudget budget;
    budget.add_bytes(SIZE_MAX);
    return budget.check();
  }
  std::vector<std::string> costly;
  ConsumerPointer next;
  std::atomic<bool> has_been_full = false;
  std::atomic<int> refusals = 0;
};

struct BatchFixture {
  BatchFixture() {
    name("first", first);
    name("second", second);
    name("refuser", refuser);
  }
  void name(const std::string& variable, const ConsumerPointer& consumer) {
    batch.variables().set(variable, encapsulate<Consumer>(consumer));
  }
  void update(std::string_view arguments, std::string_view outputs) {
    const auto updated =
        batch.update(fmt::format("{}\noutput {{\n logs = [{}]\n }}", arguments, outputs));
    REQUIRE_MESSAGE(updated, updated.error().message());
  }
  void start(std::string_view arguments, std::string_view outputs = "first") {
    update(arguments, outputs);
    batch.start();
  }
  // Sends the records "<begin>;" up to "<end - 1>;" as one request.
  Result<> send(int begin, int end, size_t padding = 0) {
    std::string encoded;
    for (int i = begin; i < end; ++i)
      encoded += encode_log(fmt::format("{}#{};", std::string(padding, 'x'), i));
    return batch.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::logs, .encoded = encoded, .items = size_t(end - begin)});
  }
  bool eventually(const std::function<bool()>& condition) {
    return batch.wait_until([&] {
      batch.clock().advance(1s);
      return condition();
    });
  }
  // Returns the numbers that a consumer has got since the last call, with "|" after each batch.
  static std::string numbers(TestConsumer& consumer) {
    std::string text;
    for (const std::string& json : consumer.take()) {
      for (size_t at = json.find('#'); at != std::string::npos; at = json.find('#', at + 1))
        text += json.substr(at + 1, json.find(';', at) - at - 1) + " ";
      text += "|";
    }
    return text;
  }

  ComponentHarness batch{otelcol_processor_batch};
  std::shared_ptr<TestConsumer> first = std::make_shared<TestConsumer>();
  std::shared_ptr<TestConsumer> second = std::make_shared<TestConsumer>();
  std::shared_ptr<Refuser> refuser = std::make_shared<Refuser>();
};

}  // namespace

TEST_CASE_FIXTURE(BatchFixture, "batch joins what comes before its size or time is reached") {
  start("timeout = \"1h\"\nsend_batch_size = 3\nsend_batch_max_size = 0");
  for (int i = 0; i < 3; ++i) REQUIRE(send(i, i + 1));
  REQUIRE(batch.wait_until([&] { return first->items() == 3; }));
  CHECK(numbers(*first) == "0 1 2 |");
}

TEST_CASE_FIXTURE(BatchFixture, "batch fills the open batch first, and the rest waits its time") {
  start("timeout = \"1m\"\nsend_batch_size = 3\nsend_batch_max_size = 3");
  REQUIRE(send(0, 1));
  REQUIRE(send(1, 8));
  REQUIRE(batch.wait_until([&] { return first->items() == 6; }));
  REQUIRE(eventually([&] { return first->items() == 8; }));
  CHECK(numbers(*first) == "0 1 2 |3 4 5 |6 7 |");
}

TEST_CASE_FIXTURE(BatchFixture, "batch closes a batch at a number of bytes" * large_test()) {
  start("timeout = \"1s\"");
  for (int i = 0; i < 3; ++i) REQUIRE(send(i, i + 1, 6 << 20));
  REQUIRE(eventually([&] { return first->items() == 3; }));
  CHECK(numbers(*first) == "0 1 |2 |");
}

TEST_CASE_FIXTURE(BatchFixture, "batches keep their order, also while one of them is refused") {
  first->set_full(true);
  start("send_batch_size = 1");
  std::string expected;
  for (int i = 0; i < 100; ++i) {
    REQUIRE(send(i, i + 1));
    expected += fmt::format("{} |", i);
    batch.clock().advance(100ms);
    if (i == 50) first->set_full(false);
  }
  REQUIRE(eventually([&] { return first->items() == 100; }));
  CHECK(numbers(*first) == expected);
}

TEST_CASE_FIXTURE(BatchFixture,
                  "an output that takes nothing doesn't stop the one beside it" * large_test()) {
  second->set_full(true);
  start("send_batch_size = 1", "first, second");
  constexpr int beyond_capacity = 10'100;
  for (int i = 0; i < beyond_capacity; ++i) {
    REQUIRE(send(i, i + 1));
    if (i % 1000 == 0) REQUIRE(batch.wait_until([&] { return first->items() == size_t(i + 1); }));
  }
  REQUIRE(batch.wait_until([&] { return first->items() == beyond_capacity; }));
  REQUIRE(eventually([&] { return batch.health().message.ends_with("10100 log records)"); }));
  CHECK(batch.health().state == HealthState::unhealthy);
  update("send_batch_size = 1", "first");
  CHECK(batch.metric("otelcol_processor_batch_dropped_log_records_total") == beyond_capacity);
  CHECK(batch.wait_until([&] { return batch.health().state == HealthState::healthy; }));
}

TEST_CASE_FIXTURE(BatchFixture,
                  "an output that fails a batch later is the only one to get it again") {
  ComponentHarness fork(fork_type);
  SUBCASE("it is an output of the batch processor") {
    start("send_batch_size = 1", "first, refuser");
  }
  SUBCASE("another processor stands between them") {
    fork.variables().set("first", encapsulate<Consumer>(first));
    fork.variables().set("refuser", encapsulate<Consumer>(refuser));
    REQUIRE(fork.update("output {\n logs = [first, refuser]\n }"));
    name("fork", fork.exports<ConsumerExports>()->input);
    start("send_batch_size = 1", "fork");
  }
  REQUIRE(send(0, 1));
  REQUIRE(eventually([&] { return refuser->offers >= 4 && first->items() > 0; }));
  batch.stop();
  CHECK(numbers(*first) == "0 |");
}

TEST_CASE_FIXTURE(BatchFixture,
                  "a reload behind a fan-out doesn't repeat what a branch has taken") {
  SUBCASE("another branch is full") { refuser->kind = ErrorKind::full; }
  SUBCASE("another branch fails the delivery") {}
  const auto renamed = std::make_shared<TestConsumer>();
  ComponentHarness fork(fork_type);
  const std::pair<const char*, ConsumerPointer> consumers[] = {
      {"first", first}, {"second", second}, {"refuser", refuser}, {"renamed", renamed}};
  for (const auto& [variable, consumer] : consumers)
    fork.variables().set(variable, encapsulate<Consumer>(consumer));
  REQUIRE(fork.update("output {\n logs = [first, second, refuser]\n }"));
  name("fork", fork.exports<ConsumerExports>()->input);
  start("send_batch_size = 1", "fork");
  REQUIRE(send(0, 1));
  REQUIRE(eventually([&] { return refuser->offers >= 2; }));
  REQUIRE(fork.update("output {\n logs = [first, renamed, refuser]\n }"));
  const int offers = refuser->offers;
  REQUIRE(eventually([&] { return refuser->offers >= offers + 2; }));
  batch.stop();
  CHECK(numbers(*first) + numbers(*second) + numbers(*renamed) == "0 |0 |");
}

TEST_CASE_FIXTURE(BatchFixture, "a batch that fails because of its data is dropped and counted") {
  refuser->kind = ErrorKind::invalid;
  start("send_batch_size = 2", "refuser");
  REQUIRE(send(0, 2));
  REQUIRE(batch.wait_until(
      [&] { return batch.metric("otelcol_processor_batch_dropped_log_records_total") == 2; }));
  batch.stop();
  CHECK(refuser->offers == 1);
}

TEST_CASE_FIXTURE(BatchFixture, "only the items that make a batch too large are lost and counted") {
  const auto choosy = std::make_shared<Choosy>();
  choosy->costly = {"#0;", "#700;"};
  choosy->next = first;
  ComponentHarness fork(fork_type);
  SUBCASE("the next component refuses them") { name("next", choosy); }
  SUBCASE("another processor stands between them") {
    fork.variables().set("choosy", encapsulate<Consumer>(choosy));
    REQUIRE(fork.update("output {\n logs = [choosy]\n }"));
    name("next", fork.exports<ConsumerExports>()->input);
  }
  start("send_batch_size = 1000", "next");
  REQUIRE(send(0, 1000));
  const auto dropped = [&] {
    return batch.metric("otelcol_processor_batch_dropped_log_records_total");
  };
  REQUIRE(eventually([&] { return dropped() > 0; }));
  CHECK(dropped() == 2);
  CHECK(batch.metric("alloy_batch_passed_log_records_total") == 998);
  // The last part was refused once, and those before it didn't come again with it.
  CHECK(choosy->has_been_full);
  CHECK(first->items() == 998);
  batch.stop();
}

TEST_CASE_FIXTURE(BatchFixture, "the words of a refusal don't decide how many items are lost") {
  struct Quoting final : Consumer {
    Result<> receive(const otlp::Batch&) override {
      return fail("the request is too large to process; items that were not passed on: 1",
                  ErrorKind::invalid);
    }
  };
  name("next", std::make_shared<Quoting>());
  start("send_batch_size = 10", "next");
  REQUIRE(send(0, 10));
  CHECK(batch.wait_until(
      [&] { return batch.metric("otelcol_processor_batch_dropped_log_records_total") == 10; }));
  batch.stop();
}

TEST_CASE_FIXTURE(BatchFixture, "a batch whose items are all too large is only halved so often") {
  const auto choosy = std::make_shared<Choosy>();
  choosy->costly = {"#"};
  name("next", choosy);
  start("send_batch_size = 1000", "next");
  REQUIRE(send(0, 1000));
  REQUIRE(batch.wait_until(
      [&] { return batch.metric("otelcol_processor_batch_dropped_log_records_total") == 1000; }));
  batch.stop();
  CHECK(choosy->refusals == 63);
}

}  // namespace otelcol::processor_batch
}  // namespace alloy
