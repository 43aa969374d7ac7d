#include "components/otelcol/shared/processing/held_output.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "components/otelcol/shared/testing/test_consumer.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol {
namespace {

// Keeps the last character of each batch, which is its name in these tests.
class NamedOutput final : public Consumer {
 public:
  explicit NamedOutput(std::string name) : name_(std::move(name)) {}
  Result<> receive(const otlp::Batch& batch) override {
    if (refusal) return fail("no room", *refusal);
    got += batch.encoded.back();
    client = batch.client;
    if (keeps_deliveries) deliveries.push_back(batch.delivery);
    return {};
  }
  std::string capsule_display() const override { return name_; }

  std::optional<ErrorKind> refusal;
  bool keeps_deliveries = false;
  std::vector<DeliveryPointer> deliveries;
  std::shared_ptr<const otlp::ClientContext> client;
  std::string got;

 private:
  const std::string name_;
};

struct HeldFixture : ComponentHost {
  HeldFixture() { restart(); }
  ~HeldFixture() override {
    held.reset();
    std::filesystem::remove_all(options.data_path);
  }
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState state, std::string) override { health = state; }
  static std::string make_folder() {
    char name[] = "/tmp/held.XXXXXX";
    return mkdtemp(name);
  }

  // This is like killing the program and starting it again.
  void restart(HeldOutput::Limits limits = {}) {
    held.emplace(options, otlp::Signal::logs, limits);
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
  bool has_files() const { return std::filesystem::exists(options.data_path + "/unsent"); }

  HealthState health = HealthState::unknown;
  MetricRegistry metrics;
  Executor executor{1};
  ManualClock clock;
  Services services;
  Options options{.id = "p",
                  .data_path = make_folder(),
                  .metrics = metrics,
                  .executor = executor,
                  .strand = executor.strand(),
                  .clock = clock,
                  .services = services,
                  .stability_min = Stability::experimental,
                  .host = *this};
  std::shared_ptr<NamedOutput> a = std::make_shared<NamedOutput>("a");
  std::shared_ptr<NamedOutput> b = std::make_shared<NamedOutput>("b");
  std::optional<HeldOutput> held;
};

}  // namespace

TEST_CASE_FIXTURE(HeldFixture, "a held output keeps what is refused, in order, and blocks") {
  held->set_consumers({a});
  send("1");
  CHECK(!has_files());
  a->refusal = ErrorKind::full;
  send("2");
  CHECK(held->check_room().error().kind() == ErrorKind::full);
  clock.advance(5s);
  CHECK(held->retry());
  CHECK(health == HealthState::unhealthy);
  a->refusal.reset();
  send("34");
  CHECK(a->got == "1");
  CHECK(total("otelcol_processor_unsent_items") == 3);
  CHECK(!held->retry());
  CHECK(a->got == "1234");
  CHECK(held->check_room());
  CHECK(health == HealthState::healthy);
  CHECK(total("otelcol_processor_unsent_items") == 0);
  CHECK(!has_files());
}

TEST_CASE_FIXTURE(HeldFixture, "a held output repeats only for the output that needs it") {
  held->set_consumers({a, b});
  b->refusal = ErrorKind::full;
  auto client = otlp::ClientContext{.metadata = {{"tenant", {"red"}}}};
  send("12", otlp::encode_client(&client, {.headers = {"tenant"}}));
  CHECK(held->check_room());
  SUBCASE("while it runs") { b->refusal.reset(); }
  SUBCASE("after a kill") {
    b->refusal.reset();
    restart();
    held->set_consumers({a, b});
  }
  SUBCASE("after it was renamed, and the program killed") {
    b = std::make_shared<NamedOutput>("c");
    held->set_consumers({b, a});
    restart();
    held->set_consumers({a, b});
  }
  SUBCASE("after it was renamed while the program was down") {
    b = std::make_shared<NamedOutput>("c");
    restart();
    held->set_consumers({a, b});
  }
  CHECK(!held->retry());
  CHECK(a->got == "12");
  CHECK(b->got == "12");
  CHECK(b->client->find("tenant")->front() == "red");
  CHECK(lost() == 0);
  CHECK(!has_files());
}

TEST_CASE_FIXTURE(HeldFixture, "a held output sends again what fails after it was taken") {
  held->set_consumers({a, b});
  b->keeps_deliveries = true;
  send("12");
  b->deliveries.front()->fail();
  b->deliveries.clear();
  b->keeps_deliveries = false;
  held->retry();
  CHECK(!held->retry());
  CHECK(a->got == "12");
  CHECK(b->got == "121");
}

TEST_CASE_FIXTURE(HeldFixture, "a dead output loses its oldest batches while another one works") {
  restart({.backlog_bytes = 2 * encode_log("1").size()});
  held->set_consumers({a, b});
  b->refusal = ErrorKind::full;
  send("123");
  CHECK(held->is_blocked());
  clock.advance(1min);
  held->retry();
  CHECK(!held->is_blocked());
  send("4");
  b->refusal.reset();
  held->retry();
  CHECK(a->got == "1234");
  CHECK(b->got == "34");
  CHECK(lost() == 2);
}

TEST_CASE_FIXTURE(HeldFixture, "a held output counts what can't arrive any more") {
  held->set_consumers({a, b});
  b->refusal = ErrorKind::full;
  send("12");
  SUBCASE("because it is refused for good") { b->refusal = ErrorKind::invalid; }
  SUBCASE("because the output was removed") { held->set_consumers({a}); }
  SUBCASE("because the files are damaged") {
    for (const auto& file : std::filesystem::directory_iterator(options.data_path + "/unsent")) {
      std::fstream(file.path(), std::ios::in | std::ios::out).seekp(20).put('?');
    }
    restart();
    held->set_consumers({a, b});
  }
  CHECK(!held->retry());
  CHECK(lost() + total("otelcol_processor_unsent_files_damaged_total") == 2);
  CHECK(!has_files());
}

TEST_CASE_FIXTURE(HeldFixture, "a held output keeps batches in memory if the disk refuses") {
  std::ofstream(options.data_path + "/unsent") << "a file in the way";
  held->set_consumers({a});
  a->refusal = ErrorKind::full;
  send("12");
  a->refusal.reset();
  CHECK(!held->retry());
  CHECK(a->got == "12");
}

}  // namespace alloy::otelcol
