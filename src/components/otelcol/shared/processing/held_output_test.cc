#include "components/otelcol/shared/processing/held_output.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "base/protobuf.h"
#include "base/testing/wait_until.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "signals/otlp/client_keys.h"
#include "signals/otlp/digest.h"

namespace alloy::otelcol {
namespace {

// Keeps the last character of each batch, which is its name in these tests.
class NamedOutput final : public Consumer, public LeadsToDestinations {
 public:
  NamedOutput(std::string name, std::string address)
      : name_(std::move(name)), address_(std::move(address)) {}
  Result<> receive(const otlp::Batch& batch) override {
    if (is_full) return fail("no room", ErrorKind::full);
    if (is_picky) return fail("no good", ErrorKind::invalid);
    if (fails_next.exchange(false)) batch.delivery->fail();
    const MutexLock lock(mutex_);
    got_ += batch.encoded.back();
    if (batch.client) got_ += batch.client->find("tenant")->front();
    return {};
  }
  std::string capsule_display() const override { return name_; }
  outgoing::OutputIdentity destinations(otlp::Signal) const override {
    return {{.address = address_}};
  }
  std::string got() const {
    const MutexLock lock(mutex_);
    return got_;
  }

  std::atomic<bool> is_full = false;
  std::atomic<bool> is_picky = false;
  std::atomic<bool> fails_next = false;

 private:
  const std::string name_;
  const std::string address_;
  mutable Mutex mutex_;
  std::string got_ GUARDED_BY(mutex_);
};

struct HeldFixture : ComponentHost {
  ~HeldFixture() override {
    stop();
    std::filesystem::remove_all(storage);
  }
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState state, std::string) override { health = state; }
  static std::string make_folder() {
    char name[] = "/tmp/held.XXXXXX";
    return mkdtemp(name);
  }

  void start(const std::vector<ConsumerPointer>& consumers) {
    held.emplace(options, otlp::Signal::logs, [] {});
    held->set_consumers(consumers);
    over = StopSource();
    tasks.spawn(held->run(over.get_token()));
  }
  void stop() {
    over.request_stop();
    executor.run(tasks.join());
    held.reset();
  }
  bool eventually(const std::function<bool()>& condition) {
    return wait_until([&] {
      clock.advance(1s);
      return condition();
    });
  }
  void send(std::string_view names, const std::string& sender = {}) {
    for (const char name : names) {
      held->send(std::make_shared<std::string>(encode_log({&name, 1})), 1, sender);
    }
  }
  double total(std::string_view name) const {
    MetricFamilies families;
    metrics.collect(families);
    double sum = 0;
    for (const MetricSample& sample : families[std::string(name)].samples) sum += sample.value;
    return sum;
  }
  double lost() const { return total("otelcol_processor_refused_log_records_total"); }

  const std::string storage = make_folder();
  std::atomic<HealthState> health = HealthState::unknown;
  MetricRegistry metrics;
  Executor executor{1};
  ManualClock clock;
  Services services;
  Options options{.id = "p",
                  .data_path = storage + "/otelcol.processor.p",
                  .metrics = metrics,
                  .executor = executor,
                  .strand = executor.strand(),
                  .clock = clock,
                  .services = services,
                  .stability_min = Stability::experimental,
                  .host = *this};
  std::shared_ptr<NamedOutput> a = std::make_shared<NamedOutput>("a", "one");
  std::shared_ptr<NamedOutput> b = std::make_shared<NamedOutput>("b", "two");
  std::optional<HeldOutput> held;
  StopSource over;
  TaskGroup tasks{executor.any()};
};

}  // namespace

TEST_CASE_FIXTURE(HeldFixture, "a held output keeps what is refused, in order, and blocks") {
  start({a});
  send("1");
  REQUIRE(eventually([&] { return a->got() == "1"; }));
  a->is_full = true;
  send("234");
  REQUIRE(eventually(
      [&] { return held->is_blocked(Admit::within_size) && health == HealthState::unhealthy; }));
  CHECK(held->check_room(nullptr, "").error().kind() == ErrorKind::full);
  CHECK(eventually([&] { return total("otelcol_processor_unsent_items") == 3; }));
  a->is_full = false;
  CHECK(eventually([&] { return a->got() == "1234"; }));
  CHECK(
      eventually([&] { return held->check_room(nullptr, "") && health == HealthState::healthy; }));
  CHECK(eventually([&] { return total("otelcol_processor_unsent_items") == 0; }));
}

TEST_CASE_FIXTURE(HeldFixture, "what is held leaves before the tenant in a path is replaced") {
  int flushes = 0;
  held.emplace(options, otlp::Signal::logs, [&] { ++flushes; });
  held->set_consumers({std::make_shared<NamedOutput>("a", "http://x/api/logs/red/push")});
  held->set_consumers({std::make_shared<NamedOutput>("a", "http://moved/api/logs/red/push")});
  CHECK(flushes == 0);
  held->set_consumers({std::make_shared<NamedOutput>("a", "http://moved/api/logs/blue/push")});
  CHECK(flushes == 1);
}

TEST_CASE_FIXTURE(HeldFixture, "a held output repeats only for the output that needs it") {
  start({a, b});
  b->is_full = true;
  auto client = otlp::ClientContext{.metadata = {{"tenant", {"red"}}}};
  send("12", otlp::encode_client(&client, {.headers = {"tenant"}}));
  REQUIRE(eventually([&] { return a->got() == "1red2red"; }));
  CHECK(held->check_room(nullptr, ""));
  SUBCASE("while it runs") { b->is_full = false; }
  SUBCASE("after a restart") {
    stop();
    b->is_full = false;
    start({a, b});
  }
  SUBCASE("after it was renamed") {
    b = std::make_shared<NamedOutput>("c", "two");
    held->set_consumers({b, a});
  }
  SUBCASE("after it was renamed while the program was down") {
    stop();
    b = std::make_shared<NamedOutput>("c", "two");
    start({a, b});
  }
  CHECK(eventually([&] { return b->got() == "1red2red"; }));
  CHECK(a->got() == "1red2red");
  CHECK(lost() == 0);
}

TEST_CASE_FIXTURE(HeldFixture, "a held output sends again what fails after it was taken") {
  start({a, b});
  b->fails_next = true;
  send("1");
  CHECK(eventually([&] { return b->got() == "11" && a->got() == "1"; }));
}

TEST_CASE_FIXTURE(HeldFixture, "a held output counts what can't arrive any more") {
  start({a, b});
  b->is_full = true;
  send("12");
  SUBCASE("because it is refused for good") {
    b->is_picky = true;
    b->is_full = false;
  }
  SUBCASE("because the output was removed") { held->set_consumers({a}); }
  CHECK(eventually([&] { return lost() == 2 && a->got() == "12"; }));
}

TEST_CASE_FIXTURE(HeldFixture, "a held output keeps batches in memory if the disk refuses") {
  std::ofstream(options.data_path) << "a file in the way";
  start({a});
  a->is_full = true;
  send("12");
  a->is_full = false;
  CHECK(eventually([&] { return a->got() == "12"; }));
}

TEST_CASE_FIXTURE(HeldFixture, "a held output sends the unsent files of format 3") {
  std::string file;
  protobuf::append_bytes_field(file, 1, "b");
  for (const char* output : {"a", "b"}) protobuf::append_bytes_field(file, 2, output);
  protobuf::append_bytes_field(file, 4, encode_log("1"));
  protobuf::append_varint_field(file, 5, otlp::Digest().add(file).hash());
  std::filesystem::create_directories(options.data_path + "/unsent");
  std::ofstream(options.data_path + "/unsent/1.batch") << file;
  std::ofstream(options.data_path + "/unsent/2.batch") << file.substr(1);
  start({a, b});
  CHECK(eventually([&] { return b->got() == "1"; }));
  CHECK(a->got().empty());
  CHECK(total("otelcol_processor_unsent_files_damaged_total") == 1);
  CHECK_FALSE(std::filesystem::exists(options.data_path + "/unsent"));
}

}  // namespace alloy::otelcol
