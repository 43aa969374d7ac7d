// Tests when a profile is sent directly, when it gets to the disk, and what its sender knows then.
#include "components/pyroscope/write/outbox.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/testing/wait_until.h"
#include "components/shared/outgoing/sender.h"
#include "queue/memory_file_system.h"

namespace alloy::pyroscope::write {
namespace {

using outgoing::Answer;
using Verdict = outgoing::Answer::Verdict;

// Counts what an endpoint has taken or refused, and tells the outbox.
struct CountingObserver final : outgoing::SendObserver {
  explicit CountingObserver(Outbox& all) : outbox(all) {}
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record& record) override {
    ++sent;
    outbox.settle(record, nullptr);
  }
  void on_refused(const queue::Record& record, const Answer& answer) override {
    ++refused;
    outbox.settle(record, &answer);
  }
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason, const queue::Counts&) override {}

  Outbox& outbox;
  std::atomic<int> sent = 0;
  std::atomic<int> refused = 0;
};

// Answers once it is open.
class GatedTransport final : public outgoing::Transport {
 public:
  explicit GatedTransport(Outbox& outbox) : observer(outbox) {}
  Task<Answer> send(Attempt, StopToken stop) const override {
    ++attempts;
    while (!is_open) {
      if (co_await real_clock().sleep(1ms, stop) == Wake::stopped)
        co_return Answer{.verdict = Verdict::stopped, .error = {}};
    }
    co_return Answer{.verdict = verdict, .error = {}};
  }
  outgoing::SendObserver& listener() const override { return observer; }

  std::atomic<bool> is_open = true;
  std::atomic<Verdict> verdict = Verdict::delivered;
  mutable std::atomic<int> attempts = 0;
  mutable CountingObserver observer;
};

class OutboxFixture {
 public:
  OutboxFixture() {
    log = *queue::Log::open({.folder = "q", .files = &files, .clock = &clock});
    outbox =
        std::make_shared<Outbox>(log, clock, std::map<std::string, std::string>(), executor_.any());
    add_endpoint();
    tasks_.spawn(Outbox::run(outbox, stop_.get_token()));
  }
  ~OutboxFixture() {
    stop();
    outbox.reset();  // Before the executor.
  }

  void add_endpoint() {
    keys_.push_back(fmt::format("endpoint {}", keys_.size()));
    log->add_reader(keys_.back());
    outbox->set_endpoints(keys_);
    transports.push_back(std::make_shared<GatedTransport>(*outbox));
    const auto sender = std::make_shared<outgoing::Sender>(
        outgoing::Sender::Options{.clock = clock, .executor = executor_.any()}, keys_.back());
    sender->set_destination(transports.back());
    sender->set_queues({log});
    tasks_.spawn(outgoing::Sender::run(sender, stop_.get_token()));
  }
  void send() {
    send(Delivery::create([this](Delivery::Outcome outcome) {
      ++(outcome == Delivery::Outcome::delivered ? delivered : failed);
    }));
  }
  void send(DeliveryPointer delivery) {
    const std::vector<Label> labels = {{"__name__", "cpu"}};
    const RawProfile raw{.id = {}, .encoded = "RAW"};
    REQUIRE(outbox->receive(
        {.labels = labels, .profiles = {&raw, 1}, .delivery = std::move(delivery)}));
  }
  void stop() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  bool is_written(uint64_t sequence) const { return log->has(sequence) && !has_empty_disk(); }
  bool has_empty_disk() const { return log->stats().bytes_appended == 0; }

  queue::MemoryFileSystem files;
  ManualClock clock;
  std::shared_ptr<queue::Log> log;
  std::shared_ptr<Outbox> outbox;
  std::vector<std::shared_ptr<GatedTransport>> transports;
  std::atomic<int> delivered = 0;
  std::atomic<int> failed = 0;

 private:
  std::vector<std::string> keys_;
  Executor executor_{2};
  TaskGroup tasks_{executor_.any()};
  StopSource stop_;
};

}  // namespace

TEST_CASE_FIXTURE(OutboxFixture, "a profile that is taken at once never touches the disk") {
  send();
  CHECK(wait_until([&] { return delivered == 1; }));
  CHECK(transports[0]->observer.sent == 1);
  transports[0]->verdict = Verdict::refused;
  send();
  CHECK(wait_until([&] { return failed == 1; }));
  CHECK(transports[0]->observer.refused == 1);
  CHECK(has_empty_disk());
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "a profile that nobody waits for is stored if its endpoint fails") {
  send(nullptr);
  CHECK(wait_until([&] { return transports[0]->observer.sent == 1; }));
  CHECK(has_empty_disk());
  transports[0]->verdict = Verdict::try_again;
  send(nullptr);
  CHECK(wait_until([&] { return is_written(2); }));
}

TEST_CASE_FIXTURE(OutboxFixture, "if the endpoint fails, its sender goes on from the queue") {
  transports[0]->verdict = Verdict::try_again;
  send();
  REQUIRE(wait_until([&] { return is_written(1); }));
  CHECK(delivered + failed == 0);
  transports[0]->verdict = Verdict::delivered;
  REQUIRE(wait_until([&] {
    clock.advance(1ms);
    return transports[0]->observer.sent == 1;
  }));
  CHECK(wait_until([&] { return delivered == 1; }));
  CHECK(transports[0]->attempts == 2);
}

TEST_CASE_FIXTURE(OutboxFixture, "a profile for a slow endpoint is stored, and not sent again") {
  transports[0]->is_open = false;
  send();
  CHECK(has_empty_disk());
  REQUIRE(wait_until([&] {
    clock.advance(20ms);
    return is_written(1);
  }));
  transports[0]->is_open = true;
  REQUIRE(wait_until([&] { return log->is_drained(); }));
  CHECK(transports[0]->attempts == 1);
  CHECK(transports[0]->observer.sent == 1);
}

TEST_CASE_FIXTURE(OutboxFixture, "an endpoint that has a profile doesn't get it again for others") {
  add_endpoint();
  transports[1]->is_open = false;
  transports[1]->verdict = Verdict::try_again;
  send();
  REQUIRE(wait_until([&] { return transports[0]->observer.sent == 1; }));
  CHECK(has_empty_disk());
  transports[1]->is_open = true;
  REQUIRE(wait_until([&] { return is_written(1); }));
  transports[1]->verdict = Verdict::delivered;
  REQUIRE(wait_until([&] {
    clock.advance(1s);
    return log->is_drained();
  }));
  CHECK(transports[0]->attempts == 1);
  CHECK(transports[1]->observer.sent == 1);
}

TEST_CASE_FIXTURE(OutboxFixture, "what is on its way when the program stops is in the queue") {
  transports[0]->is_open = false;
  send();
  CHECK(has_empty_disk());
  stop();
  CHECK(is_written(1));
  send();
  CHECK(is_written(2));
}

TEST_CASE_FIXTURE(OutboxFixture, "senders don't wait behind a backlog that others waited for") {
  transports[0]->is_open = false;
  for (int i = 0; i < 20; ++i) send();
  REQUIRE(wait_until([&] {
    clock.advance(1s);
    return delivered == 20;
  }));
  // The queue may keep the profile in memory for a moment, but then nothing holds its sender.
  send();
  log->write_borrowed();
  CHECK(wait_until([&] { return delivered == 21; }));
  transports[0]->is_open = true;
  REQUIRE(wait_until([&] { return log->is_drained(); }));
  transports[0]->verdict = Verdict::refused;
  send();
  CHECK(wait_until([&] { return failed == 1; }));
}

}  // namespace alloy::pyroscope::write
