// Scrapes that are left out because there is no memory or no time for them.
#include <atomic>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "component/testing/component_harness.h"
#include "components/prometheus/scrape/arguments.h"
#include "services/http/component_http.h"
#include "services/scrape_gate.h"
#include "signals/metrics_receiver.h"

namespace alloy {

extern const ComponentType prometheus_scrape;

namespace {

// Serves as many series as it is told to.
struct LargeTarget final : ComponentHttp {
  std::string address = "memory:1";
  std::atomic<int> series = 1000;
  std::atomic<int> requests = 0;

  const std::string& memory_address() const override { return address; }
  std::string path_of(std::string_view id) const override { return "/" + std::string(id); }
  Registration serve(std::string, net::Handler) override { return {}; }
  Task<net::ServerResponse> call(net::ServerRequest) override {
    ++requests;
    net::ServerResponse response;
    response.headers.set("Content-Type", "text/plain");
    for (int i = 0; i < series; ++i) response.body += fmt::format("m{{n=\"{}\"}} 1\n", i);
    co_return response;
  }
};

struct SizeCollector final : MetricsReceiver {
  Result<> receive(const MetricBatch& batch) override {
    last_size = batch.samples.size();
    ++batches;
    return {};
  }
  std::atomic<size_t> last_size = 0;
  std::atomic<int> batches = 0;
};

struct Fixture {
  SeriesStore store;
  LargeTarget target;
  std::shared_ptr<SizeCollector> collector = std::make_shared<SizeCollector>();
  ComponentHarness scrape{prometheus_scrape};
  std::atomic<uint64_t> used = 0;
  const uint64_t limit;
  MemoryBudget memory{limit, scrape.clock(), [this] { return used.load(); }};
  ScrapeGate gate{scrape.clock(), memory, 1};

  explicit Fixture(uint64_t memory_limit = 1'000'000'000) : limit(memory_limit) {
    scrape.services().add<SeriesStore>(store);
    scrape.services().add<ComponentHttp>(target);
    scrape.services().add<MemoryBudget>(memory);
    scrape.services().add<ScrapeGate>(gate);
    scrape.variables().set("receiver", encapsulate<MetricsReceiver>(collector));
    REQUIRE(
        scrape.update("targets = [{\"__address__\" = \"memory:1\"}]\n"
                      "forward_to = [receiver]\nscrape_interval = \"10s\""));
    scrape.start();
  }
  ~Fixture() { scrape.stop(); }
  // So much is in use, and everybody knows it.
  void use(uint64_t bytes) {
    used = bytes;
    while (memory.used() != bytes) {
      scrape.clock().advance(10ms);
      memory.level();
    }
  }
  bool eventually(const std::function<bool()>& condition) {
    return scrape.wait_until([&] {
      if (condition()) return true;
      scrape.clock().advance(1s);
      return false;
    });
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a scrape that memory is short for is left out as a whole") {
  // The buffer for the body is large enough already.
  target.series = 3000;
  REQUIRE(eventually([&] { return collector->last_size == 3005; }));
  target.series = 1000;
  REQUIRE(eventually([&] { return collector->last_size == 1005; }));
  use(1'000'000'000);
  target.series = 3000;
  REQUIRE(eventually([&] { return scrape.health().state == HealthState::unhealthy; }));
  CHECK(scrape.health().message == "scrapes are left out: memory is short");
  CHECK(collector->last_size == 1005);
  CHECK(store.size() < 100);
  const int batches = collector->batches;
  used = 0;
  REQUIRE(eventually([&] { return collector->batches > batches; }));
  CHECK(collector->last_size == 3005);
  CHECK(eventually([&] { return scrape.health().state == HealthState::healthy; }));
}

TEST_CASE_FIXTURE(Fixture, "a target that needs no more memory is scraped all the same") {
  REQUIRE(eventually([&] { return collector->batches > 0; }));
  used = 950'000'000;
  const int batches = collector->batches;
  CHECK(eventually([&] { return collector->batches > batches + 2; }));
  CHECK(collector->last_size == 1005);
}

TEST_CASE("a known target with many series gives them up when memory runs out, and returns") {
  Fixture f(1'500'000);
  REQUIRE(f.eventually([&] { return f.collector->batches > 0; }));
  f.use(f.limit);
  REQUIRE(f.eventually([&] { return f.store.size() < 100; }));
  CHECK(f.eventually([&] { return f.scrape.health().state == HealthState::unhealthy; }));
  const int batches = f.collector->batches;
  f.use(0);
  REQUIRE(f.eventually([&] { return f.collector->batches > batches; }));
  CHECK(f.collector->last_size == 1005);
}

TEST_CASE_FIXTURE(Fixture, "a body that there is no room for is not read") {
  REQUIRE(eventually([&] { return collector->batches > 0; }));
  const size_t known = store.size();
  use(979'999'000);
  // The second one has begun since.
  const int batches = collector->batches;
  REQUIRE(eventually([&] { return collector->batches > batches + 1; }));
  target.series = 30'000;
  REQUIRE(eventually([&] { return scrape.health().state == HealthState::unhealthy; }));
  CHECK(collector->last_size == 1005);
  CHECK(store.size() == known);
}

}  // namespace alloy
