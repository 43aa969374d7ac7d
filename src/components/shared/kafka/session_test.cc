// A member of a consumer group whose events come from the test.
#include <deque>
#include <set>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "components/shared/kafka/group.h"

namespace alloy::kafka {
namespace {

// This message fills a whole batch.
const std::string full_message(size_t{8} << 20, 'x');

// Records the actions of the consumer and the gatherer, so that the test can wait for them.
class Deeds {
 public:
  void note(std::string deed) {
    const MutexLock lock(mutex_);
    deeds_.push_back(std::move(deed));
    changed_.notify_all();
  }
  // Waits for the next action and returns it, or an empty string after a timeout.
  std::string next() {
    const MutexLock lock(mutex_);
    const auto deadline = std::chrono::steady_clock::now() + 100s;
    while (deeds_.empty())
      if (!changed_.wait_until(mutex_, deadline)) break;
    if (deeds_.empty()) return "";
    std::string deed = std::move(deeds_.front());
    deeds_.pop_front();
    return deed;
  }

 private:
  Mutex mutex_;
  ConditionVariable changed_;
  std::deque<std::string> deeds_ GUARDED_BY(mutex_);
};

// Hands out events in their order, but no messages of partitions that are paused.
class ScriptedConsumer final : public Consumer {
 public:
  explicit ScriptedConsumer(std::shared_ptr<Deeds> deeds) : deeds_(std::move(deeds)) {}

  void put(ConsumerEvent event) {
    const MutexLock lock(mutex_);
    events_.push_back(std::move(event));
    if (wake_) wake_();
  }
  void set_wake(std::function<void()> wake) {
    const MutexLock lock(mutex_);
    wake_ = std::move(wake);
  }

  std::optional<ConsumerEvent> poll() override {
    const MutexLock lock(mutex_);
    if (events_.empty()) return std::nullopt;
    if (std::holds_alternative<Message>(events_.front()) && is_paused_) return std::nullopt;
    ConsumerEvent event = std::move(events_.front());
    events_.pop_front();
    return event;
  }
  Result<std::vector<std::string>> topics(StopToken) override {
    return std::vector<std::string>{"t"};
  }
  Result<> subscribe(const std::vector<std::string>&) override { return {}; }
  // The group has an offset for the partition 0 only, and the end of 1 can't be looked up.
  Result<Offsets> find_unread(const Partitions& partitions) override {
    Offsets unread;
    for (const Partition& partition : partitions)
      if (partition.number > 0) unread[partition] = partition.number == 1 ? -1 : 70;
    return unread;
  }
  Result<> accept(const Partitions&, const Offsets& from_end) override {
    for (const auto& [partition, end] : from_end)
      deeds_->note(std::to_string(partition.number) + " from its end");
    return {};
  }
  Result<> give_back(const Partitions&) override {
    deeds_->note("given back");
    return {};
  }
  void pause(const Partitions& partitions) override {
    if (!partitions.empty()) set_paused(true);
    deeds_->note("paused");
  }
  void resume(const Partitions& partitions) override {
    if (!partitions.empty()) set_paused(false);
  }
  void commit(const Offsets& offsets) override {
    for (const auto& [partition, offset] : offsets)
      commits.note(std::to_string(partition.number) + " at " + std::to_string(offset));
    put(Committed{});
  }
  std::string member_id() const override { return "member"; }
  Result<> set_token(const std::string&, int64_t) override { return {}; }
  void refuse_token(const std::string&) override {}
  void close() override {}
  bool is_closed() const override { return true; }

  Deeds commits;

 private:
  void set_paused(bool is_paused) {
    const MutexLock lock(mutex_);
    is_paused_ = is_paused;
  }

  const std::shared_ptr<Deeds> deeds_;
  Mutex mutex_;
  std::deque<ConsumerEvent> events_ GUARDED_BY(mutex_);
  std::function<void()> wake_ GUARDED_BY(mutex_);
  bool is_paused_ GUARDED_BY(mutex_) = false;
};

// Delays the delivery of the first batch until partitions are revoked.
class SlowGatherer final : public Gatherer {
 public:
  explicit SlowGatherer(std::shared_ptr<Deeds> deeds) : deeds_(std::move(deeds)) {}

  void begin(const Partition&, const std::string&) override {}
  void end(const Partition&) override {}
  bool add(const Message&) override {
    ++items_;
    return true;
  }
  void forget(const Partition&) override {
    items_ = 0;
    is_fast_ = true;
    faster_.notify();
  }
  size_t items() const override { return items_; }
  Task<Result<>> deliver(StopToken stop) override {
    items_ = 0;
    deeds_->note("delivering");
    while (!is_fast_ && !stop.stop_requested()) co_await faster_.wait(stop);
    co_return Result<>();
  }

 private:
  const std::shared_ptr<Deeds> deeds_;
  size_t items_ = 0;
  bool is_fast_ = false;
  Event faster_;
};

struct SilentHost final : ComponentHost {
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState, std::string) override {}
};

// A group with one member, which runs until the end of the test.
class RunningGroup {
 public:
  RunningGroup() {
    GroupSettings settings{.consumer = {}, .topics = {"t"}, .group_id = "g", .skips_history = true};
    settings.gather = [deeds = deeds] { return std::make_unique<SlowGatherer>(deeds); };
    settings.open = [consumer = consumer](const ConsumerOptions& given) {
      consumer->set_wake(given.wake);
      return Result<std::shared_ptr<Consumer>>(consumer);
    };
    REQUIRE(group_.update(std::move(settings)));
    running_ = std::jthread([this](const StopToken& stop) { executor_.run(run(this, stop)); });
  }

  const std::shared_ptr<Deeds> deeds = std::make_shared<Deeds>();
  const std::shared_ptr<ScriptedConsumer> consumer = std::make_shared<ScriptedConsumer>(deeds);
  // The health messages that the group reports.
  const std::shared_ptr<Deeds> health = std::make_shared<Deeds>();

 private:
  static Task<> run(RunningGroup* self, StopToken stop) {
    TaskGroup tasks(self->options_.strand, TaskGroup::Strands::shared);
    tasks.spawn(self->group_.run(stop));
    co_await tasks.join();
  }

  Executor executor_{2};
  Services services_;
  MetricRegistry metrics_;
  SilentHost host_;
  const Options options_{.id = "x",
                         .label = "x",
                         .module_path = "",
                         .data_path = "",
                         .logger = {},
                         .metrics = metrics_,
                         .executor = executor_,
                         .strand = executor_.strand(),
                         .clock = real_clock(),
                         .services = services_,
                         .stability_min = Stability::experimental,
                         .host = host_};
  Group group_{options_, [health = health](HealthState, std::string message) {
                 health->note(std::move(message));
               }};
  std::jthread running_;  // It is declared last, so that the thread ends first.
};

}  // namespace

TEST_CASE("a member of a group goes on when all partitions of a full batch were taken away") {
  const RunningGroup group;
  const Partitions partitions = {{.topic = "t", .number = 0}};
  const auto message = [&](int64_t offset) {
    return Message{.topic = "t", .offset = offset, .key = "", .value = full_message};
  };
  group.consumer->put(Assigned{partitions});
  group.consumer->put(message(0));
  // A full batch is delivered at once, without a pause.
  REQUIRE(group.deeds->next() == "delivering");
  group.consumer->put(message(1));
  REQUIRE(group.deeds->next() == "paused");
  group.consumer->put(Revoked{partitions});
  REQUIRE(group.deeds->next() == "given back");
  group.consumer->put(Assigned{partitions});
  group.consumer->put(message(1));
  CHECK(group.deeds->next() == "delivering");
}

TEST_CASE("a member of a group is healthy again once it reads on after an outage") {
  const RunningGroup group;
  group.consumer->put(Assigned{{{.topic = "t", .number = 0}}});
  REQUIRE(group.health->next() == "consumer is running");  // The consumer has opened.
  REQUIRE(group.health->next() == "consumer is running");  // It has got a partition.
  group.consumer->put(Failure{.message = "all brokers are down", .is_lasting = true});
  REQUIRE(group.health->next() == "all brokers are down");
  group.consumer->put(Message{.topic = "t", .key = "", .value = "x"});
  CHECK(group.health->next() == "consumer is running");
}

TEST_CASE("only partitions without a committed offset begin at their end") {
  const RunningGroup group;
  group.consumer->put(Assigned{{{.topic = "t", .number = 0}, {.topic = "t", .number = 1}}});
  CHECK(group.deeds->next() == "1 from its end");
  // Its delivery doesn't end, and the next reader must not begin at the end again.
  group.consumer->put(Message{.topic = "t", .partition = 1, .offset = 40, .key = "", .value = "x"});
  CHECK(group.consumer->commits.next() == "1 at 40");
}

TEST_CASE("a cooperative member commits nothing until it has joined its group again") {
  const RunningGroup group;
  group.consumer->put(Assigned{{{.topic = "t", .number = 0}, {.topic = "u", .number = 0}}});
  group.consumer->put(Revoked{{{.topic = "u", .number = 0}}});
  REQUIRE(group.deeds->next() == "given back");
  group.consumer->put(Assigned{});
  for (int64_t offset = 0; offset < 3; ++offset) {
    group.consumer->put(Message{.topic = "t", .offset = offset, .key = "", .value = "x"});
    REQUIRE(group.deeds->next() == "delivering");
  }
  group.consumer->put(Assigned{});
  CHECK(group.consumer->commits.next() == "0 at 3");
}

TEST_CASE("the end of an unread partition is committed before any message") {
  const RunningGroup group;
  group.consumer->put(Assigned{{{.topic = "t", .number = 2}}});
  CHECK(group.consumer->commits.next() == "2 at 70");
}

}  // namespace alloy::kafka
