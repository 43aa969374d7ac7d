// Tests how long a source waits for receivers that keep its data.
#include "components/shared/incoming/forwarder.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>

namespace alloy::incoming {
namespace {

class OneForwarder final : public Forwarder {
 public:
  OneForwarder(Executor& executor, Counter& unreadable, std::string folder)
      : Forwarder(real_clock(), executor, {}, unreadable, std::move(folder), 1 << 20, nullptr) {}

 private:
  Result<OwnedBatchPointer> open(std::string) override { return fail("not in this test"); }
};

// A receiver that promises an answer, but waits for more data.
class KeptOwnedBatch final : public OwnedBatch {
 public:
  explicit KeptOwnedBatch(DeliveryPointer& keeper) : keeper_(keeper) {}
  Result<> hand_on(const DeliveryPointer& delivery) const override {
    delivery->expect_answer();
    keeper_ = delivery;
    return {};
  }
  std::string pack() const override { return "packed"; }

 private:
  DeliveryPointer& keeper_;
};

struct ForwarderFixture {
  ForwarderFixture() {
    char name[] = "/tmp/forwarder.XXXXXX";
    folder = mkdtemp(name);
    forwarder = std::make_shared<OneForwarder>(executor, metrics.counter("unreadable", ""),
                                               folder + "/held");
    tasks.spawn(Forwarder::run(forwarder, stop.get_token()));
  }
  ~ForwarderFixture() {
    stop.request_stop();
    executor.run(tasks.join());
    std::filesystem::remove_all(folder);
  }
  // Tells whether the source may go on.
  bool deliver() {
    std::optional<Forwarder::Outcome> outcome;
    executor.run(deliver_to(this, &outcome));
    return outcome && outcome->result;
  }
  static Task<> deliver_to(ForwarderFixture* self, std::optional<Forwarder::Outcome>* outcome) {
    *outcome =
        co_await Forwarder::deliver(self->forwarder, std::make_shared<KeptOwnedBatch>(self->keeper),
                                    Duration::max(), self->stop.get_token());
  }
  bool is_on_disk() const { return !std::filesystem::is_empty(folder + "/held"); }

  std::string folder;
  Executor executor{2};
  MetricRegistry metrics;
  std::shared_ptr<OneForwarder> forwarder;
  DeliveryPointer keeper;
  StopSource stop;
  TaskGroup tasks{executor.any()};
};

TEST_CASE("a source goes on if part of its data waits for more, even if it expects an answer") {
  ForwarderFixture f;
  CHECK(f.deliver());
  REQUIRE(f.keeper);
  CHECK(f.is_on_disk());
  f.keeper.reset();
  CHECK_FALSE(f.is_on_disk());
}

TEST_CASE("data that waited on disk and is refused for good doesn't come again") {
  ForwarderFixture f;
  CHECK(f.deliver());
  REQUIRE(f.keeper);
  f.keeper->fail({.message = "bad request", .retry_after = std::nullopt, .is_permanent = true});
  f.keeper.reset();
  CHECK_FALSE(f.is_on_disk());
}

}  // namespace
}  // namespace alloy::incoming
