// One batch can't bring more results than the memory limit has room for.
#include <doctest/doctest.h>

#include "base/memory/memory_budget.h"
#include "components/prometheus/aggregate/testing/bench.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

// The program has 30 MiB left, whatever the table takes.
struct Fixture {
  Fixture() { bench.limit_memory(memory); }
  void send(int histograms, size_t label_bytes, bool has_exemplars = false) {
    std::vector<Sample> samples;
    std::vector<Exemplar> exemplars;
    for (int number = 0; number < histograms; ++number) {
      for (int bound = 0; bound < buckets; ++bound) {
        const std::string name = fmt::format("h_bucket,a={},le={},note={},pod=a", number, bound,
                                             std::string(label_bytes, 'x'));
        kept.push_back(sample_text::series_named(bench.store, name));
        samples.push_back({kept.back().get(), bench.now_ms(), 1});
      }
      if (has_exemplars) exemplars.push_back({.series = kept.back().get()});
    }
    REQUIRE(bench.aggregator->receive({.samples = samples, .exemplars = exemplars}).has_value());
  }
  // Returns the number of saved results for each histogram.
  std::map<uint64_t, int> admitted() {
    std::map<uint64_t, int> parts;
    REQUIRE(read_records(bench.aggregator->state(), [&](const Record& record, std::string_view) {
      ++parts[record.head.owner_key];
    }));
    return parts;
  }

  static constexpr int buckets = 7;
  BenchClock clock;
  MemoryBudget memory{30 << 20, clock, [] { return uint64_t{0}; }};
  Bench bench{1min};
  std::vector<SeriesRef> kept;
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a batch with long labels is admitted in part, by whole histograms") {
  SUBCASE("without exemplars") { send(300, 10'000); }
  SUBCASE("with exemplars") { send(300, 10'000, true); }
  const auto parts = admitted();
  CHECK(parts.size() > 100);
  CHECK(parts.size() < 200);
  for (const auto& [key, count] : parts) CHECK(count == buckets);
}

TEST_CASE_FIXTURE(Fixture, "samples for other nodes don't repeat long labels beyond the limit") {
  const auto all = [](uint64_t) { return true; };
  bench.without = {"pod", "a"};
  bench.configure();
  bench.aggregator->place_groups(std::not_fn(all), all);
  send(1000, 10'000);
  const size_t bytes = bench.aggregator->take_samples_for_others().size();
  CHECK(bytes > memory.limit() / 4);
  CHECK(bytes < memory.limit());
}

TEST_CASE_FIXTURE(Fixture, "a large batch with usual labels is admitted whole") {
  send(5000, 100);
  CHECK(admitted().size() == 5000);
}

}  // namespace alloy::prometheus::aggregate::on_bench
