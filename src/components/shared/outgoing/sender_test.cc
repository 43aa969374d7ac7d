// Tests how many requests a sender has under way, and when it tries again.
#include "components/shared/outgoing/sender.h"

#include <atomic>
#include <thread>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "queue/memory_file_system.h"

namespace alloy::outgoing {
namespace {

// Answers after `delay`. If it is down, it asks the record "first" to come back after a second.
class DistantTransport final : public Transport, private SendObserver {
 public:
  Task<Answer> send(Attempt attempt, StopToken stop) const override {
    if (script) co_return script(attempt);
    const SteadyTime end = attempt.clock->steady() + delay;
    ++sleepers;
    const Wake wake = delay > 0s ? co_await attempt.clock->sleep_until(end, stop) : Wake::elapsed;
    --sleepers;
    if (wake == Wake::stopped) co_return Answer{.verdict = Answer::Verdict::stopped};
    if (answers == 0) first_payload = attempt.record->payload;
    ++answers;
    if (!is_down) co_return Answer{.verdict = Answer::Verdict::delivered};
    co_return Answer{.wait = attempt.record->payload == "first" ? 1s : 0s};
  }
  SendObserver& listener() const override { return *observer_; }

  std::function<Answer(const Attempt&)> script;  // If it is set, it gives the answers.
  Duration delay = 0s;
  std::atomic<bool> is_down = false;
  mutable std::string first_payload;
  mutable std::atomic<size_t> answers = 0;
  mutable std::atomic<size_t> sleepers = 0;

 private:
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record&) override {}
  void on_refused(const queue::Record&, const Answer&) override {}
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason, const queue::Counts&) override {}

  SendObserver* const observer_ = this;
};

struct SenderFixture {
  SenderFixture() { log->add_reader("e"); }
  ~SenderFixture() {
    stop.request_stop();
    executor.run(tasks.join());
  }
  void start() {
    transport->keeps_order = false;
    sender->set_destination(transport);
    sender->set_queues({log});
    tasks.spawn(Sender::run(sender, stop.get_token()));
  }
  // Advances the clock by `step` until the condition holds, but by less than a day in total.
  bool eventually(Duration step, const std::function<bool()>& condition) {
    for (int i = 0; i < 50'000; ++i) {
      if (condition()) return true;
      clock.advance(step);
      std::this_thread::sleep_for(1ms);
    }
    return false;
  }

  ManualClock clock;
  queue::MemoryFileSystem files;
  Executor executor{1};
  std::shared_ptr<queue::Log> log = *queue::Log::open({.folder = "q", .files = &files});
  std::shared_ptr<DistantTransport> transport = std::make_shared<DistantTransport>();
  std::shared_ptr<Sender> sender =
      std::make_shared<Sender>(Sender::Options{.clock = clock, .executor = executor.any()}, "e");
  TaskGroup tasks{executor.any()};
  StopSource stop;
};

}  // namespace

TEST_CASE_FIXTURE(SenderFixture, "the log behind a finished one isn't overtaken by a later one") {
  std::vector logs = {log};
  for (const char* name : {"older", "newer"}) {
    logs.push_back(*queue::Log::open({.folder = name, .files = &files}));
    logs.back()->add_reader("e");
    logs.back()->append({.counts = {1}}, name);
  }
  sender->set_destination(transport);
  sender->set_queues(logs);
  tasks.spawn(Sender::run(sender, stop.get_token()));
  REQUIRE(eventually(1ms, [&] { return transport->answers == 2; }));
  CHECK(transport->first_payload == "older");
}

TEST_CASE_FIXTURE(SenderFixture,
                  "a finished log that an outdated list brings back holds up no other") {
  const std::vector logs = {log, *queue::Log::open({.folder = "newer", .files = &files})};
  logs.back()->add_reader("e");
  logs.back()->append({.counts = {1}}, "record");
  bool is_list_late = false;
  SUBCASE("the list comes while the log is being finished") { is_list_late = false; }
  SUBCASE("the list comes afterwards") { is_list_late = true; }
  Sender::Options options{.clock = clock, .executor = executor.any()};
  options.finish = [&](const std::shared_ptr<queue::Log>& finished, const std::string& key) {
    if (!is_list_late) sender->set_queues(logs);
    finished->remove_reader(key);
  };
  sender = std::make_shared<Sender>(std::move(options), "e");
  sender->set_destination(transport);
  sender->set_queues(logs);
  tasks.spawn(Sender::run(sender, stop.get_token()));
  REQUIRE(eventually(1ms, [&] { return transport->answers == 1; }));
  sender->set_queues(logs);
  logs.back()->append({.counts = {1}}, "record");
  CHECK(eventually(1ms, [&] { return transport->answers == 2; }));
}

TEST_CASE_FIXTURE(SenderFixture, "a record is tried again if its attempt was cancelled") {
  transport->script = [](const Transport::Attempt& attempt) {
    return Answer{attempt.number == 0 ? Answer::Verdict::stopped : Answer::Verdict::delivered};
  };
  log->append({}, "record");
  start();
  CHECK(eventually(10ms, [&] { return sender->records_pending() == 0; }));
}

TEST_CASE_FIXTURE(SenderFixture,
                  "a failing record is only overtaken if an empty request is taken") {
  transport->is_down = true;
  transport->script = [this](const Transport::Attempt& attempt) {
    if (attempt.is_empty) ++transport->answers;
    const bool is_bad = !attempt.is_empty && attempt.record->payload == "bad";
    CHECK((is_bad || attempt.is_empty || !transport->is_down));
    return is_bad || transport->is_down ? answer_for_status(500)
                                        : Answer{Answer::Verdict::delivered};
  };
  for (const std::string_view payload : {"bad", "good"}) log->append({}, payload);
  sender->set_destination(transport);
  sender->set_queues({log});
  tasks.spawn(Sender::run(sender, stop.get_token()));
  REQUIRE(eventually(5s, [&] { return transport->answers >= 3; }));
  transport->is_down = false;
  CHECK(eventually(5s, [&] { return sender->records_pending() == 1; }));
}

TEST_CASE_FIXTURE(SenderFixture, "a backlog gets more requests, and an outage fewer") {
  transport->delay = 100ms;
  transport->concurrency = {.max = 8};
  start();
  // Time only passes while the sender waits, so the speed of this machine doesn't matter.
  const auto is_waiting = [&] {
    const size_t under_way = sender->requests_under_way();
    return under_way >= sender->requests_allowed() && transport->sleepers == under_way;
  };
  size_t most = 0;
  for (int round_trip = 0; round_trip < 60; ++round_trip) {
    while (sender->records_pending() < 200) log->append({}, "record");
    REQUIRE(eventually(0s, is_waiting));
    most = std::max(most, sender->requests_under_way());
    const size_t answers = transport->answers;
    const size_t due = transport->sleepers;
    clock.advance(transport->delay);
    REQUIRE(eventually(0s, [&] { return transport->answers >= answers + due; }));
  }
  CHECK(most == 8);
  transport->is_down = true;
  CHECK(eventually(50ms, [&] { return sender->requests_allowed() < 8; }));
  CHECK(eventually(50ms, [&] { return sender->requests_under_way() <= 1; }));
}

TEST_CASE_FIXTURE(SenderFixture, "the end of an outage ends the pauses of the other requests") {
  transport->concurrency = {.usual = 3, .max = 3};
  transport->backoff_min = transport->backoff_max = 24h;
  transport->is_down = true;
  for (const std::string_view payload : {"first", "second", "third"}) log->append({}, payload);
  start();
  REQUIRE(
      eventually(0s, [&] { return transport->answers >= 3 && sender->requests_under_way() == 0; }));
  transport->is_down = false;
  CHECK(eventually(1s, [&] { return sender->records_pending() == 0; }));
}

}  // namespace alloy::outgoing
