#include <filesystem>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/testing/wait_until.h"
#include "components/shared/outgoing/sender.h"

namespace alloy::outgoing {
namespace {

// Each letter of a payload stands for a kilobyte.
class NarrowTransport final : public Transport, private SendObserver {
 public:
  Task<Answer> send(Attempt attempt, StopToken) const override {
    const std::string& payload = attempt.record->payload;
    if (payload.size() > letters_max)
      co_return Answer{.verdict = Answer::Verdict::refused, .is_too_large = true};
    co_return Answer{payload == failing ? Answer::Verdict::try_again : Answer::Verdict::delivered};
  }
  SendObserver& listener() const override { return *observer_; }

  size_t letters_max = SIZE_MAX;
  std::string failing;
  std::string sent;  // It is read when the sender has ended.
  std::atomic<bool> has_failed = false;

 private:
  std::vector<queue::Record> halve(const queue::Record& record,
                                   const std::shared_ptr<void>&) const override {
    const size_t half = record.payload.size() / 2;
    std::vector<queue::Record> parts = {{.payload = record.payload.substr(0, half)},
                                        {.payload = record.payload.substr(half)}};
    for (queue::Record& part : parts)
      part.header.info.unpacked_bytes = static_cast<uint32_t>(half << 10);
    return parts;
  }
  bool drop_outdated(queue::Record& record) override { return record.payload == "--"; }
  void on_attempt(const queue::Record&, int, double) override {}
  void on_sent(const queue::Record& record) override { sent += record.payload + " "; }
  void on_refused(const queue::Record&, const Answer&) override { sent += "refused "; }
  void on_retry(const queue::Record&) override { has_failed = true; }
  void on_dropped(queue::DropReason, const queue::Counts&) override {}

  SendObserver* const observer_ = this;
};

struct HalvingFixture {
  HalvingFixture() { REQUIRE(::mkdtemp(folder.data()) != nullptr); }
  ~HalvingFixture() { std::filesystem::remove_all(folder); }

  void store(std::string_view payload, const std::string& queue = "q") const {
    const auto log = *queue::Log::open({.folder = folder + "/" + queue});
    log->add_reader("e");
    log->append({.unpacked_bytes = static_cast<uint32_t>(payload.size() << 10)}, payload);
  }
  // Runs a sender until a request fails or none is left, and returns the accepted requests.
  std::string run(size_t letters_max, std::string failing, const std::string& queue = "q") const {
    Executor executor{1};
    const auto transport = std::make_shared<NarrowTransport>();
    transport->letters_max = letters_max;
    transport->failing = std::move(failing);
    const auto sender = std::make_shared<Sender>(
        Sender::Options{
            .clock = real_clock(), .executor = executor.any(), .crash_folder = folder + "/crashes"},
        "e");
    sender->set_destination(transport);
    sender->set_queues({*queue::Log::open({.folder = folder + "/" + queue})});
    StopSource stop;
    TaskGroup tasks(executor.any());
    tasks.spawn(Sender::run(sender, stop.get_token()));
    CHECK(wait_until([&] { return transport->has_failed || sender->records_pending() == 0; }));
    stop.request_stop();
    executor.run(tasks.join());
    return transport->sent;
  }

  std::string folder = std::filesystem::temp_directory_path() / "alloy-halves-XXXXXX";
};

}  // namespace

TEST_CASE_FIXTURE(HalvingFixture, "the next run only sends the parts that haven't arrived") {
  store("abcdefgh");
  CHECK(run(2, "cd") == "ab ");
  CHECK(run(1, "f") == "c d e ");
  CHECK(run(8, "") == "f gh ");
  CHECK(std::filesystem::is_empty(folder + "/halves"));
}

TEST_CASE_FIXTURE(HalvingFixture, "a part that has become too old counts as done") {
  store("--cdef--");
  CHECK(run(2, "ef") == "cd ");
  CHECK(run(8, "") == "ef ");
  CHECK(std::filesystem::is_empty(folder + "/halves"));
}

TEST_CASE_FIXTURE(HalvingFixture, "the note of another request leaves nothing out") {
  store("abcdefgh");
  CHECK(run(2, "cd") == "ab ");
  store("abcdwxyz", "other");
  CHECK(run(8, "", "other") == "abcdwxyz ");
}

}  // namespace alloy::outgoing
