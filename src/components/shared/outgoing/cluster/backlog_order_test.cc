// Tests when a sender waits for the backlog of another node, and when it no longer does.
#include "components/shared/outgoing/cluster/backlog_order.h"

#include <atomic>
#include <thread>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "queue/memory_file_system.h"

namespace alloy::outgoing {
namespace {

class CountingBackend final : public Transport, private SendObserver {
 public:
  Task<Answer> send(Attempt attempt, StopToken) const override {
    ++(attempt.is_empty ? probes : attempts);
    if (is_down) co_return answer_for_status(503);
    const bool is_b = (attempt.is_empty ? attempt.tenant : tenant(*attempt.record)) == "b";
    if (is_b && attempt.is_empty && on_probe_of_b) on_probe_of_b();
    if (is_b && refuses_b) co_return answer_for_status(403);
    co_return Answer{Answer::Verdict::delivered};
  }
  SendObserver& listener() const override { return *observer_; }

  std::atomic<bool> is_down = false;
  std::atomic<bool> refuses_b = false;
  std::function<void()> on_probe_of_b;
  mutable std::atomic<size_t> attempts = 0;
  mutable std::atomic<size_t> probes = 0;

 private:
  std::string tenant(const queue::Record& record) const override {
    return record.payload.size() == 1 ? std::string(record.payload) : "";
  }
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record&) override {}
  void on_refused(const queue::Record&, const Answer&) override {}
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason, const queue::Counts&) override {}

  SendObserver* const observer_ = this;
};

// A node of a cluster of two. The test sets the backlog of the other one.
class OrderedNode : public Cluster, public ClusterPoll {
 public:
  OrderedNode() {
    log->add_reader("e");
    sender->set_destination(backend);
    sender->set_queues({log});
    const BacklogOrder::Options options{.cluster = *this, .poll = *this, .clock = clock};
    order = std::make_shared<BacklogOrder>(options, sender);
  }
  ~OrderedNode() override {
    stop.request_stop();
    executor.run(tasks.join());
  }

  std::shared_ptr<const ClusterView> view() const override {
    return std::make_shared<ClusterView>(ClusterView{.ring = cluster::Ring({"here", "there"})});
  }
  Subscription subscribe(std::function<void()> changed) override {
    change = std::move(changed);
    return {};
  }
  Subscription reply(std::string, Reply) override { return {}; }
  Task<Replies> ask_all(std::string) override {
    ++polls;
    const Backlog backlog{other_oldest_ms, does_other_deliver ? polls.load() : 0};
    co_return Replies{{"there", backlog.oldest_ms != 0
                                    ? write_backlogs({{other_tenant, backlog}}, reply_bytes_max)
                                    : ""}};
  }

  void start() {
    tasks.spawn(Sender::run(sender, stop.get_token()));
    tasks.spawn(BacklogOrder::run(order, stop.get_token()));
  }
  int64_t now_ms() const { return to_unix_milliseconds(clock.wall()); }
  int64_t oldest_ms() const { return sender->backlogs()[""].oldest_ms; }
  // The order asks its peers for each second, so the speed of this machine hardly matters.
  void pass(Duration time) {
    for (const SteadyTime end = clock.steady() + time; clock.steady() < end;) {
      const size_t before = polls;
      clock.advance(1s);
      REQUIRE(eventually(1ms, [&] { return polls > before; }));
    }
  }
  bool eventually(Duration step, const std::function<bool()>& condition) {
    for (int i = 0; i < 50'000 && !condition(); ++i) {
      clock.advance(step);
      std::this_thread::sleep_for(1ms);
    }
    return condition();
  }

  ManualClock clock;
  queue::MemoryFileSystem files;
  Executor executor{1};
  std::shared_ptr<queue::Log> log =
      *queue::Log::open({.folder = "q", .files = &files, .clock = &clock});
  std::shared_ptr<CountingBackend> backend = std::make_shared<CountingBackend>();
  std::shared_ptr<Sender> sender =
      std::make_shared<Sender>(Sender::Options{.clock = clock, .executor = executor.any()}, "e");
  std::function<void()> change;
  std::shared_ptr<BacklogOrder> order;
  std::optional<std::string> other_tenant = "";
  std::atomic<int64_t> other_oldest_ms = 0;
  std::atomic<bool> does_other_deliver = true;
  std::atomic<size_t> polls = 0;
  TaskGroup tasks{executor.any()};
  StopSource stop;
};

}  // namespace

TEST_CASE_FIXTURE(OrderedNode, "a request waits until the older ones of another node have left") {
  const int64_t begin_ms = other_oldest_ms = now_ms();
  for (int i = 0; i < 2; ++i) {
    clock.advance(10s);
    log->append({}, "record");
  }
  start();
  REQUIRE(eventually(0s, [&] { return polls > 0 && sender->is_at_horizon(); }));
  CHECK(backend->attempts == 0);
  other_oldest_ms = begin_ms + 15'000;
  REQUIRE(eventually(1ms, [&] { return oldest_ms() == begin_ms + 20'000; }));
  CHECK(backend->attempts == 1);
  other_oldest_ms = 0;
  CHECK(eventually(1ms, [&] { return sender->records_pending() == 0; }));
}

TEST_CASE_FIXTURE(OrderedNode, "a node that stands still is passed, unless the backend is down") {
  other_oldest_ms = now_ms() - 10'000;
  log->append({}, "record");
  backend->is_down = true;
  start();
  pass(3 * BacklogOrder::standstill_timeout);
  const SteadyTime end = clock.steady();
  CHECK(backend->probes > 0);
  CHECK(backend->attempts == 0);
  backend->is_down = false;
  CHECK(eventually(100ms, [&] { return sender->records_pending() == 0; }));
  CHECK(clock.steady() > end + BacklogOrder::standstill_timeout / 2);
}

TEST_CASE_FIXTURE(OrderedNode, "a tenant that is refused waits for its backlog, and alone") {
  other_tenant = "b";
  other_oldest_ms = now_ms() - 10'000;
  backend->refuses_b = true;
  for (int i = 0; i < 200; ++i) log->append({}, i % 2 == 0 ? "b" : "a");
  start();
  REQUIRE(eventually(1ms, [&] { return sender->records_pending() == 100; }));
  pass(3 * BacklogOrder::standstill_timeout);
  CHECK(backend->attempts == 100);
  CHECK(sender->held_up_beside("a").records_pending == 100);
  backend->refuses_b = false;
  pass(BacklogOrder::standstill_timeout / 2);
  CHECK(backend->attempts == 100);
  other_oldest_ms = 0;
  CHECK(eventually(1ms, [&] { return sender->records_pending() == 0; }));
}

TEST_CASE_FIXTURE(OrderedNode,
                  "a request that has failed before it had to wait passes in the end") {
  other_tenant = "b";
  backend->refuses_b = true;
  log->append({}, "b");
  const int64_t begin_ms = now_ms();
  start();
  REQUIRE(eventually(1ms, [&] { return sender->is_retrying("b"); }));
  other_oldest_ms = begin_ms - 10'000;
  REQUIRE(eventually(10ms, [&] { return sender->is_at_horizon(); }));
  backend->refuses_b = false;
  CHECK(eventually(100ms, [&] { return sender->records_pending() == 0; }));
}

TEST_CASE_FIXTURE(OrderedNode,
                  "a tenant that is refused is no reason for others to wait for ever") {
  other_tenant = std::nullopt;
  other_oldest_ms = now_ms() - 10'000;
  backend->refuses_b = true;
  SUBCASE("at once") {}
  SUBCASE("after a timeout") {
    backend->on_probe_of_b = [this] { clock.advance(30s); };
  }
  log->append({}, "b");
  log->append({}, "a");
  start();
  CHECK(eventually(100ms, [&] { return sender->records_pending() == 1; }));
  CHECK_FALSE(sender->backlogs().contains("a"));
}

TEST_CASE_FIXTURE(OrderedNode, "every tenant waits for records that another node hasn't read") {
  other_tenant = std::nullopt;
  other_oldest_ms = now_ms() - 10'000;
  log->append({}, "a");
  log->append({}, "b");
  start();
  pass(10s);
  CHECK(backend->attempts == 0);
  other_oldest_ms = 0;
  CHECK(eventually(1ms, [&] { return sender->records_pending() == 0; }));
}

TEST_CASE("backlogs travel as text, and a line for all tenants stands for the newer ones") {
  const Backlogs few = {{"", {5, 1}}, {"a b", {-3, 2}}, {std::nullopt, {7, 3}}};
  CHECK(read_backlogs(write_backlogs(few, 1000)) == few);
  Backlogs many;
  for (int i = 0; i < 2'000; ++i) many[std::to_string(i)] = {i, 0};
  const std::string text = write_backlogs(many, 1000);
  CHECK(text.size() <= 1000);
  const Backlogs told = read_backlogs(text);
  CHECK(told.at(std::nullopt).oldest_ms == std::ssize(told) - 1);
  CHECK(read_backlogs("1 2\nx 2 *\n1 -2 *\n1 2 ?\n\n").empty());
}

TEST_CASE_FIXTURE(OrderedNode, "a node that only drops its old requests is passed") {
  other_oldest_ms = now_ms() - 24h / 1ms;
  does_other_deliver = false;
  log->append({}, "record");
  start();
  CHECK(eventually(100ms, [&] { return ++other_oldest_ms, sender->records_pending() == 0; }));
}

TEST_CASE_FIXTURE(OrderedNode, "a node without a backlog asks again after a change") {
  start();
  REQUIRE(eventually(0s, [&] { return polls == 1; }));
  other_oldest_ms = now_ms() - 10'000;
  change();
  CHECK(eventually(10ms, [&] { return polls > 2; }));
  log->append({}, "record");
  CHECK(eventually(0s, [&] { return sender->is_at_horizon(); }));
}

TEST_CASE_FIXTURE(OrderedNode, "a sender that drains doesn't wait for other nodes") {
  other_oldest_ms = now_ms() - 10'000;
  log->append({}, "record");
  start();
  REQUIRE(eventually(0s, [&] { return sender->is_at_horizon(); }));
  executor.run(Sender::drain(sender, 1min));
  CHECK(sender->records_pending() == 0);
}

TEST_CASE_FIXTURE(OrderedNode, "only requests from after a change of the cluster wait") {
  start();
  REQUIRE(eventually(0s, [&] { return polls == 1; }));
  clock.advance(1h);
  // It has forgotten its start when it no longer sleeps.
  REQUIRE(eventually(1s, [&] { return clock.sleepers() == 0; }));
  CHECK(polls == 1);
  backend->is_down = true;
  other_oldest_ms = now_ms();
  clock.advance(10s);
  log->append({}, "before");
  clock.advance(10s);
  change();
  clock.advance(1s);
  log->append({}, "after");
  const int64_t after_ms = now_ms();
  REQUIRE(eventually(1ms, [&] { return polls > 2; }));
  backend->is_down = false;
  CHECK(eventually(1ms, [&] { return sender->is_at_horizon() && oldest_ms() == after_ms; }));
}

}  // namespace alloy::outgoing
