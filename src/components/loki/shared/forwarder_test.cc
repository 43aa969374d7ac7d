#include "components/loki/shared/forwarder.h"

#include <filesystem>
#include <fstream>
#include <future>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "base/testing/wait_until.h"

namespace alloy::loki {
namespace {

// Takes batches, refuses them, loses them or holds on to them.
class Receiver final : public LogsReceiver, public outgoing::LeadsLinesToDestinations {
 public:
  outgoing::OutputIdentity line_destinations() const override {
    const MutexLock lock(mutex_);
    return {{.address = "http://loki", .tenant = tenant_}};
  }
  // The next tenant has an empty queue.
  void change_tenant(std::string tenant) {
    const MutexLock lock(mutex_);
    tenant_ = std::move(tenant);
    refusals_left = 0;
  }
  Result<> receive(const LogBatch& batch) override {
    const MutexLock lock(mutex_);
    ++calls;
    if (refusals_left > 0) {
      --refusals_left;
      return fail("full", ErrorKind::full);
    }
    for (const LogEntry& entry : batch.entries) lines_.emplace_back(entry.line);
    if (losses_left > 0) {
      --losses_left;
      batch.delivery->fail();
    }
    if (holds && promises_answer) batch.delivery->expect_answer();
    if (holds) held_.push_back(batch.delivery);
    if (changes_tenant.exchange(false)) tenant_ = "b";
    return {};
  }
  // Lets go of what it holds on to.
  void settle(Delivery::Outcome outcome, const Refusal& refusal = {}) {
    std::vector<DeliveryPointer> held;
    {
      const MutexLock lock(mutex_);
      held = std::exchange(held_, {});
    }
    if (outcome == Delivery::Outcome::failed)
      for (const DeliveryPointer& delivery : held) delivery->fail(refusal);
  }
  std::vector<std::string> lines() {
    const MutexLock lock(mutex_);
    return lines_;
  }
  std::atomic<int> calls = 0;
  std::atomic<int> refusals_left = 0;
  std::atomic<int> losses_left = 0;
  std::atomic<bool> holds = false;
  std::atomic<bool> promises_answer = false;
  std::atomic<bool> changes_tenant = false;  // A reload follows the next batch at once.

 private:
  mutable Mutex mutex_;
  std::string tenant_ GUARDED_BY(mutex_) = "a";
  std::vector<std::string> lines_ GUARDED_BY(mutex_);
  std::vector<DeliveryPointer> held_ GUARDED_BY(mutex_);
};

using Lines = std::vector<std::string>;

// One life of a source.
class Life {
 public:
  Life(const std::string& folder, std::shared_ptr<Receiver> receiver, Clock& clock = real_clock(),
       uint64_t held_bytes_max = 1 << 20)
      : forwarder_(std::make_shared<Forwarder>(clock, executor_, Logger(), metrics, store_, folder,
                                               held_bytes_max, Services())) {
    forwarder_->route().set_receivers({std::move(receiver)}, outgoing::no_targets);
    running_ = std::async(std::launch::async,
                          [this] { executor_.run(Forwarder::run(forwarder_, stop_.get_token())); });
  }
  ~Life() { end(); }
  void end() {
    stop_.request_stop();
    if (running_.valid()) running_.get();
  }

  Result<> deliver(std::string_view line, Duration delivery_timeout = 1h, StopToken stop = {}) {
    const Label label{"job", "x"};
    const SeriesRef labels = store_.intern({&label, 1});
    const LogEntry entry{.labels = labels.get(), .timestamp_ns = 7, .line = line};
    Result<> result;
    executor_.run(
        into(forwarder_, std::span(&entry, 1), delivery_timeout, std::move(stop), &result));
    return result;
  }
  Result<> deliver_or_keep(std::string_view line, StopToken stop) {
    const SeriesRef labels = store_.intern({});
    const LogEntry entry{.labels = labels.get(), .timestamp_ns = 7, .line = line};
    Result<> result;
    executor_.run(keep_into(forwarder_, std::span(&entry, 1), std::move(stop), &result));
    return result;
  }
  MetricRegistry metrics;

 private:
  static Task<> keep_into(std::shared_ptr<Forwarder> forwarder, std::span<const LogEntry> entries,
                          StopToken stop, Result<>* result) {
    *result = co_await Forwarder::deliver_or_keep(forwarder, entries, 5s, std::move(stop));
  }
  static Task<> into(std::shared_ptr<Forwarder> forwarder, std::span<const LogEntry> entries,
                     Duration delivery_timeout, StopToken stop, Result<>* result) {
    *result =
        co_await Forwarder::deliver(forwarder, entries, nullptr, delivery_timeout, std::move(stop));
  }

  Executor executor_{2};
  SeriesStore store_;
  std::shared_ptr<Forwarder> forwarder_;
  StopSource stop_;
  std::future<void> running_;
};

struct Fixture {
  Fixture() {
    char name[] = "/tmp/forwarder.XXXXXX";
    base = mkdtemp(name);
    folder = base + "/held";
  }
  ~Fixture() {
    receiver->settle(Delivery::Outcome::delivered);
    std::filesystem::remove_all(base);
  }
  size_t files() const {
    std::error_code ignored;  // There is no folder before there is a file.
    const std::filesystem::directory_iterator begin(folder, ignored);
    return static_cast<size_t>(std::distance(begin, std::filesystem::directory_iterator()));
  }
  std::string base;
  std::string folder;
  std::shared_ptr<Receiver> receiver = std::make_shared<Receiver>();
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a batch is handed on until it is taken") {
  receiver->refusals_left = 2;
  CHECK(Life(folder, receiver).deliver("x"));
  CHECK(receiver->calls == 3);
}

TEST_CASE_FIXTURE(Fixture, "a batch that was lost on its way is handed on again") {
  receiver->losses_left = 1;
  CHECK(Life(folder, receiver).deliver("x"));
  CHECK(receiver->calls == 2);
}

TEST_CASE_FIXTURE(Fixture, "what was taken is taken, also when everything is to stop") {
  Life life(folder, receiver);
  CHECK(life.deliver("x"));
  StopSource stop;
  stop.request_stop();
  CHECK(life.deliver("y", 1h, stop.get_token()));
  CHECK(receiver->calls == 2);
}

TEST_CASE_FIXTURE(Fixture, "patience ends, and so does trying when everything is to stop") {
  Life life(folder, receiver);
  CHECK(life.deliver("x"));
  receiver->refusals_left = 1000;
  CHECK(life.deliver("y", 0s).error().kind() == ErrorKind::full);
  CHECK(receiver->calls == 2);
  StopSource stop;
  stop.request_stop();
  CHECK_FALSE(life.deliver("y", 1h, stop.get_token()));
  CHECK(receiver->calls == 3);
}

TEST_CASE_FIXTURE(Fixture, "nobody waits for a batch that a receiver holds on to") {
  receiver->holds = true;
  Life life(folder, receiver);
  CHECK(life.deliver("x"));
  CHECK(life.deliver("y"));
  CHECK(files() == 2);
  SUBCASE("it is forgotten when it is durable, also after the end of its source") {
    life.end();
    receiver->settle(Delivery::Outcome::delivered);
    CHECK(files() == 0);
  }
  SUBCASE("it comes again after a crash, in front of everything else") {
    const std::string after_the_crash = base + "/copy";
    std::filesystem::copy(folder, after_the_crash);
    const auto next = std::make_shared<Receiver>();
    next->refusals_left = 1;
    CHECK(Life(after_the_crash, next).deliver("z"));
    CHECK(next->lines() == Lines{"x", "y", "z"});
    CHECK(std::filesystem::is_empty(after_the_crash));
  }
}

TEST_CASE_FIXTURE(Fixture,
                  "a source goes on if lines wait for more, even if it expects an answer") {
  receiver->holds = receiver->promises_answer = true;
  Life life(folder, receiver);
  CHECK(life.deliver("x", Duration::max()));
  CHECK(files() == 1);
  SUBCASE("they are delivered") { receiver->settle(Delivery::Outcome::delivered); }
  SUBCASE("what is refused for good doesn't come again") {
    receiver->settle(Delivery::Outcome::failed, {.message = "bad request", .is_permanent = true});
  }
  CHECK(files() == 0);
}

TEST_CASE_FIXTURE(Fixture, "what is lost after the source has gone on is handed on again") {
  ManualClock clock;
  Life life(folder, receiver, clock);
  receiver->holds = true;
  CHECK(life.deliver("x"));
  receiver->holds = false;
  receiver->settle(Delivery::Outcome::failed);
  REQUIRE(wait_until([&] { return clock.sleepers() > 0; }));
  clock.advance(1s);
  CHECK(wait_until([&] { return files() == 0; }));
  CHECK(receiver->lines() == Lines{"x", "x"});
}

TEST_CASE_FIXTURE(Fixture,
                  "what can't be read after a crash is counted, what was not finished isn't") {
  std::filesystem::create_directories(folder);
  std::ofstream(folder + "/1") << "damaged";
  std::ofstream(folder + "/2.new") << "unfinished";
  Life life(folder, receiver);
  CHECK(life.deliver("x"));
  const std::string name = "alloy_held_log_batches_dropped_total";
  CHECK(life.metrics.counter(name, "", {{"reason", "unreadable"}}).value() == 1);
  CHECK(files() == 0);
  CHECK(receiver->lines() == Lines{"x"});
}

TEST_CASE_FIXTURE(Fixture, "the source waits where the disk takes no more") {
  Life life(folder, receiver, real_clock(), 0);
  CHECK(life.deliver("w"));
  receiver->holds = true;
  CHECK(life.deliver("x", 0s).error().kind() == ErrorKind::timeout);
  CHECK(files() == 0);
}

TEST_CASE_FIXTURE(Fixture, "a batch that waits at a full queue stays with its tenant") {
  receiver->refusals_left = 1'000'000;
  {
    ManualClock clock;
    Life life(folder, receiver, clock);
    auto delivered =
        std::async(std::launch::async, [&] { return life.deliver("of a", Duration::max()); });
    auto refused = std::async(std::launch::async, [&] { return life.deliver("of a client"); });
    REQUIRE(wait_until([&] { return receiver->calls == 2 && clock.sleepers() == 2; }));
    receiver->change_tenant("b");
    clock.advance(1s);
    CHECK(delivered.get());
    CHECK(refused.get().error().kind() == ErrorKind::full);
    CHECK(life.deliver("of b"));
  }
  CHECK(receiver->lines() == Lines{"of b"});
  receiver->change_tenant("a");
  CHECK(Life(folder, receiver).deliver("later"));
  CHECK(receiver->lines() == Lines{"of b", "of a", "later"});
}

TEST_CASE_FIXTURE(Fixture, "held lines stay with the tenant that took them, and return with it") {
  ManualClock clock;
  Life life(folder, receiver, clock);
  receiver->holds = receiver->changes_tenant = true;
  CHECK(life.deliver("of a"));
  receiver->holds = false;
  receiver->settle(Delivery::Outcome::failed);
  REQUIRE(wait_until([&] { return clock.sleepers() == 1; }));
  clock.advance(1s);
  REQUIRE(wait_until([&] { return files() == 0 && clock.sleepers() == 1; }));
  CHECK(life.deliver("of b"));
  CHECK(receiver->lines() == Lines{"of a", "of b"});
  receiver->change_tenant("a");
  CHECK(life.deliver("too early", 0s).error().kind() == ErrorKind::full);
  clock.advance(1s);
  REQUIRE(wait_until([&] { return life.deliver("later", 0s).has_value(); }));
  CHECK(receiver->lines() == Lines{"of a", "of b", "of a", "later"});
}

TEST_CASE_FIXTURE(Fixture, "a stop keeps what a source can't get again") {
  receiver->refusals_left = 1'000'000;
  StopSource stop;
  stop.request_stop();
  {
    Life life(folder, receiver);
    REQUIRE(wait_until([&] { return !life.deliver("probe", 0s) && receiver->calls > 0; }));
    CHECK(life.deliver_or_keep("x", stop.get_token()));
  }
  receiver->refusals_left = 0;
  CHECK(Life(folder, receiver).deliver("y"));
  CHECK(receiver->lines() == Lines{"x", "y"});
}

TEST_CASE("a batch that is held is read as it was") {
  SeriesStore store;
  LogBatchBuilder batch;
  const Label labels[] = {{"a", "1"}, {"b", "2"}};
  const Series* series = batch.hold(store.intern(labels));
  const Series* none = batch.hold(store.intern({}));
  batch.entries() = {
      {.labels = series, .timestamp_ns = -5, .line = "one", .structured_metadata = labels},
      {.labels = series, .timestamp_ns = 1, .line = "", .parsed = std::span(labels, 1)},
      {.labels = none, .timestamp_ns = 2, .line = "three"}};
  const std::string text = write_held_batch(batch.entries(), store);
  LogBatchBuilder read;
  REQUIRE(read_held_batch(text, store, read));
  REQUIRE(read.entries().size() == 3);
  for (size_t i = 0; i < 3; ++i) {
    const LogEntry& was = batch.entries()[i];
    const LogEntry& is = read.entries()[i];
    CHECK(is.labels == was.labels);
    CHECK(is.timestamp_ns == was.timestamp_ns);
    CHECK(is.line == was.line);
    CHECK(std::ranges::equal(is.structured_metadata, was.structured_metadata));
    CHECK(std::ranges::equal(is.parsed, was.parsed));
  }
  CHECK_FALSE(read_held_batch(text.substr(0, text.size() - 1), store, read));
  CHECK_FALSE(read_held_batch("", store, read));
}

}  // namespace alloy::loki
