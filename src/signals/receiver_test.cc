// Batches of logs on their way: fan-out, acknowledgement, building.
#include "signals/receiver.h"

#include <atomic>
#include <thread>

#include <doctest/doctest.h>

#include "signals/log_batch_builder.h"
#include "signals/logs_receiver.h"

namespace alloy {
namespace {

struct Taker final : LogsReceiver {
  Result<> receive(const LogBatch& batch) override {
    if (refuses) return fail("full", kind);
    lines += batch.entries.size();
    if (keeps) kept = batch.delivery;
    return {};
  }
  bool refuses = false;
  bool keeps = false;
  ErrorKind kind = ErrorKind::full;
  size_t lines = 0;
  DeliveryPointer kept;
};

struct Fixture {
  std::shared_ptr<Taker> first = std::make_shared<Taker>();
  std::shared_ptr<Taker> second = std::make_shared<Taker>();
  LogsFanout fanout;
  LogEntry entry{.line = "x"};
  std::vector<Delivery::Outcome> settled;

  Fixture() { fanout.set_receivers({first, nullptr, second}); }
  DeliveryPointer delivery() {
    return Delivery::create([this](Delivery::Outcome outcome) { settled.push_back(outcome); });
  }
  LogBatch batch(DeliveryPointer delivery = nullptr) {
    return {.entries = std::span(&entry, 1), .delivery = std::move(delivery)};
  }
};

// Its first caller stays inside until it may leave.
struct Slow final : LogsRelay {
  Slow() : LogsRelay("slow.receiver") {}
  Result<> take(const LogBatch& batch) override {
    if (!is_inside.exchange(true)) {
      is_inside.notify_all();
      may_leave.wait(false);
      has_left = true;
    }
    return fanout().receive(batch);
  }
  using LogsRelay::fanout;
  std::atomic<bool> is_inside = false;
  std::atomic<bool> may_leave = false;
  std::atomic<bool> has_left = false;
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a component exits when nobody is in its receiver any more") {
  Slow slow;
  slow.fanout().set_receivers({first});
  Result<> received;
  Result<> refused;
  std::jthread sender([&] { received = slow.receive(batch()); });
  slow.is_inside.wait(false);
  std::jthread opener([&] {
    while (refused) refused = slow.receive(batch());  // Until it is closed.
    slow.may_leave = true;
    slow.may_leave.notify_all();
  });
  slow.close();
  CHECK(slow.has_left);
  opener.join();
  sender.join();
  CHECK(received.has_value());
  CHECK(refused.error().kind() == ErrorKind::stopped);
  CHECK(refused.error().message() == "slow.receiver has exited");
}

TEST_CASE_FIXTURE(Fixture, "a batch that is handed on again goes only to who refused it before") {
  second->refuses = true;
  const auto token = delivery();
  const auto refused = fanout.receive(batch(token));
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().kind() == ErrorKind::full);
  second->refuses = false;
  CHECK(fanout.receive(batch(token)).has_value());
  CHECK(first->lines == 1);
  CHECK(second->lines == 1);
}

TEST_CASE_FIXTURE(Fixture, "what reaches a receiver on another way doesn't count as taken") {
  LogsFanout other;  // It changes the lines before, say.
  other.set_receivers({first, std::make_shared<Taker>()});
  second->refuses = true;
  const auto from = delivery();
  CHECK_FALSE(fanout.receive(batch(from)));
  CHECK(other.receive(batch(from)));
  CHECK(first->lines == 2);
}

TEST_CASE_FIXTURE(Fixture,
                  "two ways that meet again each bring their batch once, through reloads") {
  struct Way final : LogsReceiver {
    explicit Way(LogsFanout& next) : next(next) {}
    Result<> receive(const LogBatch& batch) override { return next.receive(batch); }
    LogsFanout& next;
  };
  const auto one = std::make_shared<Way>(fanout);
  const auto other = std::make_shared<Way>(fanout);
  LogsFanout source;
  second->refuses = true;
  const auto from = delivery();
  const auto lines_after = [&](std::vector<LogsReceiverPointer> ways) {
    source.set_receivers(std::move(ways));
    CHECK(source.receive(batch(from)).has_value() != second->refuses);
    return first->lines;
  };
  CHECK(lines_after({one}) == 1);
  CHECK(lines_after({other, one}) == 2);
  CHECK(lines_after({one, other}) == 2);
  CHECK(lines_after({other}) == 2);
  second->refuses = false;
  CHECK(lines_after({other, std::make_shared<Way>(fanout)}) == 2);
  CHECK(second->lines == 2);
}

TEST_CASE_FIXTURE(Fixture, "once all have a batch, the next with its delivery goes to all") {
  const auto from = delivery();
  second->refuses = true;
  CHECK_FALSE(fanout.receive(batch(from)));
  second->refuses = false;
  CHECK(fanout.receive(batch(from)));
  CHECK(fanout.receive(batch(from)));
  CHECK(first->lines == 2);
}

TEST_CASE("a branch is only skipped if another one has failed on the same way") {
  const auto delivery = Delivery::create({});
  delivery->follow_branches({{.fanout = 1, .receiver = 1, .way = 7}});
  CHECK(delivery->skips({.fanout = 1, .receiver = 2, .way = 7}));
  CHECK_FALSE(delivery->skips({.fanout = 1, .receiver = 1, .way = 7}));
  CHECK_FALSE(delivery->skips({.fanout = 1, .receiver = 2, .way = 0}));
}

TEST_CASE_FIXTURE(Fixture, "a fan-out is full only if every receiver that refused is") {
  first->refuses = second->refuses = true;
  second->kind = ErrorKind::stopped;
  CHECK(fanout.receive(batch()).error().kind() == ErrorKind::stopped);
}

TEST_CASE_FIXTURE(Fixture, "a fan-out refuses for good only if every receiver that refused does") {
  first->refuses = second->refuses = true;
  for (const auto& taker : {first, second}) {
    first->kind = second->kind = ErrorKind::full;
    taker->kind = ErrorKind::invalid;
    CHECK(fanout.receive(batch()).error().kind() == ErrorKind::full);
  }
  first->kind = second->kind = ErrorKind::invalid;
  CHECK(fanout.receive(batch()).error().kind() == ErrorKind::invalid);
}

TEST_CASE_FIXTURE(Fixture,
                  "a fan-out keeps that a batch is too large, and how many items are lost") {
  struct Refuser final : LogsReceiver {
    Result<> receive(const LogBatch&) override { return std::unexpected(error); }
    Error error = Error::too_large("large");
  };
  const auto refuser = std::make_shared<Refuser>();
  SUBCASE("it refuses first") { fanout.set_receivers({refuser, first}); }
  SUBCASE("it refuses last") { fanout.set_receivers({first, refuser}); }
  first->refuses = true;
  CHECK(!fanout.receive(batch()).error().is_too_large());
  first->kind = ErrorKind::invalid;
  CHECK(fanout.receive(batch()).error().is_too_large());
  CHECK(!fanout.receive(batch()).error().refused_items().has_value());

  refuser->error = Error::too_large("large").with_refused_items(3, "some are lost");
  const Refusal refusal = Refusal::of(fanout.receive(batch()).error().with_context("next"));
  CHECK(refusal.refused_items == 3);
  CHECK(refusal.is_permanent);
  CHECK(refusal.message.contains("some are lost"));
  CHECK(refusal.message.contains("full"));
}

TEST_CASE_FIXTURE(Fixture, "a delivery is settled when the last one lets go of it") {
  second->keeps = true;
  CHECK(fanout.receive(batch(delivery())).has_value());
  CHECK(settled.empty());
  second->kept->fail();
  second->kept = nullptr;
  CHECK(settled == std::vector{Delivery::Outcome::failed});
}

TEST_CASE_FIXTURE(Fixture, "joined deliveries share the outcome") {
  auto one = delivery();
  auto joined = Delivery::join({one, nullptr, delivery(), one});
  one = nullptr;
  CHECK(settled.empty());
  joined = nullptr;
  CHECK(settled == std::vector{Delivery::Outcome::delivered, Delivery::Outcome::delivered});
  auto failing = Delivery::join({delivery(), delivery()});
  failing->fail();
  failing = nullptr;
  CHECK(settled[2] == Delivery::Outcome::failed);
  CHECK(settled[3] == Delivery::Outcome::failed);
  CHECK(Delivery::join({nullptr}) == nullptr);
}

TEST_CASE("a source learns what the backend said") {
  Refusal told;
  const auto fail_with = [&](std::vector<Refusal> refusals) {
    auto delivery = Delivery::create([&](const Delivery::Settlement& settlement) {
      CHECK(settlement.outcome == Delivery::Outcome::failed);
      told = settlement.refusal;
    });
    delivery = Delivery::join({std::move(delivery), Delivery::create({})});
    for (Refusal& refusal : refusals) delivery->fail(std::move(refusal));
  };
  const Refusal invalid{.code = StatusCode::invalid_argument, .is_permanent = true};
  const Refusal busy{.code = StatusCode::resource_exhausted, .message = "slow", .retry_after = 3s};
  fail_with({invalid});
  CHECK(told.code == StatusCode::invalid_argument);
  SUBCASE("and tries again as long as one of several may take it") { fail_with({invalid, busy}); }
  SUBCASE("whoever spoke first") { fail_with({busy, invalid}); }
  CHECK(told.code == StatusCode::resource_exhausted);
  CHECK(told.message == "slow");
  CHECK(told.retry_after == 3s);
  CHECK_FALSE(told.is_permanent);
}

TEST_CASE("a builder keeps what it was given until it is cleared") {
  SeriesStore store;
  LogBatchBuilder builder;
  for (int round = 0; round < 3; ++round) {
    builder.clear();
    CHECK(store.size() == 0);
    const Label label{"job", "x"};
    const Series* series = builder.hold(store.intern(std::span(&label, 1)));
    for (int i = 0; i < 1000; ++i) {
      const std::string text(static_cast<size_t>(i), 'a');
      const std::string name = "n" + std::to_string(i);
      const Label metadata{name, text};
      builder.entries().push_back({.labels = series,
                                   .timestamp_ns = i,
                                   .line = builder.keep(text),
                                   .structured_metadata = builder.keep(std::span(&metadata, 1))});
    }
    const LogBatch batch = builder.batch();
    REQUIRE(batch.entries.size() == 1000);
    for (size_t i = 0; i < 1000; ++i) {
      CHECK(batch.entries[i].line == std::string(i, 'a'));
      CHECK(batch.entries[i].structured_metadata[0].name == "n" + std::to_string(i));
    }
    CHECK(store.describe(*batch.entries[0].labels) == R"({job="x"})");
  }
}

}  // namespace alloy
