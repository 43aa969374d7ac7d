// Runs each start of a sender in its own process, which a record or an outside signal may kill.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/asio/post.hpp>
#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/file.h"
#include "base/memory/memory_budget.h"
#include "components/shared/outgoing/sender.h"

namespace alloy::outgoing {
namespace {

// This transport does its harm after a wait, like one that sends a request in pieces.
class HarmedTransport final : public Transport, private SendObserver {
 public:
  Task<Answer> send(Attempt attempt, StopToken stop) const override {
    co_await sleep_for(1ms, stop);
    if (attempt.record->payload == "bad") harm();
    // The other records stay in flight until the harmful record is settled.
    while (attempt.record->payload != "bad" && !is_bad_settled_) co_await sleep_for(1ms, stop);
    co_return Answer{.verdict = Answer::Verdict::delivered};
  }
  SendObserver& listener() const override { return *observer_; }

  std::function<void()> harm;
  std::function<void()> after_refusal = [] {};
  std::string refused_path;

 private:
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record&) override { is_bad_settled_ = true; }
  void on_refused(const queue::Record& record, const Answer& answer) override {
    std::ofstream(refused_path, std::ios::app) << record.payload;
    std::ofstream(refused_path + ".reason") << answer.error;
    after_refusal();
    is_bad_settled_ = true;
  }
  void on_retry(const queue::Record&) override {}
  void on_dropped(queue::DropReason, const queue::Counts&) override {}

  SendObserver* const observer_ = this;
  bool is_bad_settled_ = false;
};

struct CrashFixture {
  CrashFixture() { REQUIRE(::mkdtemp(folder.data()) != nullptr); }
  ~CrashFixture() { std::filesystem::remove_all(folder); }

  std::shared_ptr<queue::Log> open() const { return *queue::Log::open({.folder = folder + "/q"}); }
  void store(std::initializer_list<std::string_view> payloads) const {
    const auto log = open();
    log->add_reader("e");
    for (const std::string_view payload : payloads) log->append({}, payload);
  }
  [[noreturn]] void send_all(const std::function<void()>& harm) const {
    const rlimit no_core = {};
    ::setrlimit(RLIMIT_CORE, &no_core);
    (void)std::signal(SIGABRT, SIG_DFL);
    ::alarm(120);
    Executor executor{1};
    const auto transport = std::make_shared<HarmedTransport>();
    transport->harm = harm;
    transport->refused_path = folder + "/refused";
    if (dies_after_refusal)
      transport->after_refusal = [&] { boost::asio::post(executor.any(), [] { std::abort(); }); };
    transport->keeps_order = false;
    transport->concurrency.usual = 3;
    MemoryBudget memory(memory_limit, real_clock(), [] { return 0; });
    const auto sender = std::make_shared<Sender>(Sender::Options{.clock = real_clock(),
                                                                 .executor = executor.any(),
                                                                 .memory = &memory,
                                                                 .crash_folder = notes()},
                                                 "e");
    sender->set_destination(transport);
    sender->set_queues({open()});
    if (comes_from_source) sender->send_unqueued({.payload = "bad"});
    TaskGroup tasks(executor.any());
    tasks.spawn(Sender::run(sender, {}));
    while (sender->records_pending() > 0) ::usleep(1000);
    ::_exit(0);
  }
  // Returns how many of at most five starts have died.
  int count_deaths(const std::function<void()>& harm) const {
    int deaths = 0;
    for (int status = 1; status != 0 && deaths < 5; deaths += status != 0 ? 1 : 0) {
      const pid_t child = ::fork();
      if (child == 0) send_all(harm);
      REQUIRE(::waitpid(child, &status, 0) == child);
    }
    return deaths;
  }
  std::string notes() const { return folder + "/crashes"; }
  std::string refused() const { return read_file(folder + "/refused").value_or(""); }
  static void take_memory(std::vector<std::string>& blocks) {
    while (blocks.size() < 256) blocks.emplace_back(size_t{1} << 20, 'x');
  }

  std::string folder = std::filesystem::temp_directory_path() / "alloy-crashes-XXXXXX";
  uint64_t memory_limit = 0;
  bool comes_from_source = false;
  bool dies_after_refusal = false;  // The next work on the same thread ends the process.
};

}  // namespace

TEST_CASE_FIXTURE(CrashFixture, "a record is given up once, although other work ends that start") {
  store({"bad"});
  dies_after_refusal = true;
  CHECK(count_deaths([] { std::abort(); }) <= 3);
  CHECK(refused() == "bad");
}

TEST_CASE_FIXTURE(CrashFixture, "a record that crashes two starts is given up, and no other") {
  store({"before", "bad", "after"});
  CHECK(count_deaths([] { std::abort(); }) == 2);
  CHECK(refused() == "bad");
  CHECK(read_file(folder + "/refused.reason") ==
        "the program has ended twice while it worked on this request");
}

TEST_CASE_FIXTURE(CrashFixture,
                  "a record that is large for the memory limit isn't read a third time") {
  memory_limit = 8;
  store({"bad"});
  CHECK(count_deaths([] { std::abort(); }) == 2);
  CHECK(read_file(folder + "/refused") == "");
}

TEST_CASE_FIXTURE(CrashFixture, "a record that its source brings at each start ends only two") {
  comes_from_source = true;
  store({"other"});
  CHECK(count_deaths([] { std::abort(); }) == 2);
  CHECK(refused() == "bad");
}

TEST_CASE_FIXTURE(CrashFixture, "a record for whose memory two starts are killed is given up") {
  store({"before", "bad", "after"});
  CHECK(count_deaths([] {
          std::vector<std::string> blocks;
          take_memory(blocks);
          (void)std::raise(SIGKILL);
        }) == 2);
  CHECK(refused() == "bad");
}

TEST_CASE_FIXTURE(CrashFixture, "kills in the middle of the work on a record don't count") {
  store({"before", "bad", "after"});
  CHECK(count_deaths([] { (void)std::raise(SIGKILL); }) == 5);
  CHECK(count_deaths([] {
          std::vector<std::string> blocks;
          take_memory(blocks);
        }) == 0);
  CHECK(refused().empty());
  CHECK(std::filesystem::is_empty(notes()));
}

TEST_CASE_FIXTURE(CrashFixture, "a failed allocation fails its request only") {
  store({"before", "bad", "after"});
  CHECK(count_deaths([] { throw std::bad_alloc(); }) == 0);
  CHECK(refused() == "bad");
}

}  // namespace alloy::outgoing
