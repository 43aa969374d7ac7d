// All buckets of these histograms have the same counts, so their results must be equal at each
// point.
#include <cmath>
#include <random>

#include <fmt/format.h>

#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/bench.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

// A pair of senders scrapes three pods, and has a shard for each bucket.
class ShardedPair {
 public:
  explicit ShardedPair(unsigned seed)
      : bench(std::array{1s, 7s, 60s}[seed % 3]), random_(seed), step_(seed % 2 == 0 ? 3 : 15) {
    bench.arguments().replica_label = "r";
    bench.configure();
  }

  void act(int second) {
    for (size_t pod = 0; pod < 3; ++pod) {
      counts_[pod] = happens(300) ? 1 : counts_[pod] + static_cast<double>(random_() % 100);
      for (size_t sender = 0; sender < 2; ++sender) {
        if (static_cast<size_t>(second % step_) == (pod + sender) % 3 &&
            second >= down_until_[sender])
          scrape(sender, pod);
      }
    }
    // The parts of the first histograms must come within max_delay.
    const bool is_calm = second >= calm_from_;
    if (is_calm && happens(60)) {
      calm_from_ = second + 120;
      cause_trouble(second);
    }
    for (Shard& shard : shards_) {
      if (second < shard.next_second) continue;
      for (const auto& [time_ms, values] : shard.queue) bench.push_at(time_ms, values);
      if (!happens(10)) shard.queue.clear();
      shard.next_second = second + static_cast<int>(random_() % 5);
    }
  }

  Bench bench;

 private:
  struct Shard {
    std::vector<std::pair<int64_t, sample_text::Values>> queue;
    int next_second = 0;
  };

  bool happens(unsigned one_in) { return random_() % one_in == 0; }
  void scrape(size_t sender, size_t pod) {
    const double value = happens(40) ? stale_marker() : counts_[pod];
    for (size_t bound = 0; bound < 3; ++bound) {
      const std::string name = fmt::format("h_bucket,le={},pod={},r={}", bound,
                                           first_pod_ * (pod == 0 ? 1 : 0) + pod, sender);
      shards_[3 * sender + bound].queue.push_back({bench.now_ms(), {{name, value}}});
    }
  }
  void cause_trouble(int second) {
    const auto kind = random_() % 8;
    if (kind <= 1) first_pod_ += 3;
    if (kind == 1) shards_[0].next_second = shards_[3].next_second = second + 50;
    for (size_t shard = 0; shard < (kind == 2 ? 3U : kind == 3 ? 6U : 0U); ++shard) {
      shards_[shard].queue.clear();
      down_until_[shard / 3] = second + 55;
    }
    if (kind == 4) bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
    if (kind == 5 || kind == 6) bench.send(bench.aggregator->close_at_stop());
    if (kind == 6) bench.disk.clear();
    if (kind < 4) return;
    bench.clock.advance(1s);
    bench.start();
  }

  std::mt19937 random_;
  const int step_;
  std::array<Shard, 6> shards_;
  std::array<double, 3> counts_{};
  std::array<int, 2> down_until_{};
  size_t first_pod_ = 0;
  int calm_from_ = 60;
};

}  // namespace

TEST_CASE("the buckets of a histogram fit together, whatever happens between their arrivals" *
          large_test()) {
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  for (unsigned seed = 1; seed <= 12; ++seed) {
    INFO("seed ", seed);
    ShardedPair pair(seed);
    pair.bench.pass(1000, [&](int second) { pair.act(second); });
    const History& first = pair.bench.backend->histories.at("h_bucket,le=0");
    CHECK(first.back().time_ms > pair.bench.now_ms() - 240'000);
    for (const auto& [name, history] : pair.bench.backend->histories) {
      REQUIRE(std::ranges::equal(history, first, {}, &TimedValue::time_ms, &TimedValue::time_ms));
      CHECK(rates_of(history) == rates_of(first));
    }
  }
}

TEST_CASE("a histogram goes on without a part that no longer comes with the others") {
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  Bench bench(1s);
  bench.pass(400, [&](int second) {
    for (const char* name : {"silent", "ended", "nan", "apart"})
      bench.push({{fmt::format("{}_count,pod=a", name), 5 + second}});
    if (second < 50) bench.push({{"silent_sum,pod=a", 5}});
    if (second <= 50) bench.push({{"ended_sum,pod=a", second < 50 ? 5 : stale_marker()}});
    bench.push({{"nan_sum,pod=a", second < 50 ? 5 : std::nan("")}});
    bench.push_at(bench.now_ms() + 1, {{"apart_sum,pod=a", 5}});
  });
  for (const std::string name : {"silent", "ended", "nan", "apart"})
    CHECK_MESSAGE(
        rates_of(bench.backend->histories.at(name + "_count")) == std::vector<double>(399, 1),
        name);
}

TEST_CASE("parts are gathered again once their timestamps agree") {
  Gathering gathering;
  uint32_t parts_min = 0;
  for (uint32_t second = 1; second <= 300; ++second) {
    for (const InputNumber part : {1U, 2U}) {
      gathering.set_id(part, 7);
      const Reading sample{.time_ms = int64_t{second} * 1000 + (second < 250 ? part : 0),
                           .arrived_s = second};
      const bool is_held = gathering.hold(part, sample, 0, {}, parts_min);
      if (second > 200) REQUIRE(is_held == (second > 250));
    }
  }
}

TEST_CASE("a stop sends all counts of pods with different buckets") {
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  Bench bench(1min);
  bench.pass(20, [&](int second) {
    bench.push({{"h_bucket,le=1,pod=a", second}, {"h_bucket,le=3,pod=a", second}});
    bench.push({{"h_bucket,le=2,pod=b", second}, {"h_bucket,le=3,pod=b", second}});
  });
  bench.send(bench.aggregator->close_at_stop());
  CHECK(bench.backend->histories.at("h_bucket,le=3").back().value == 38);
}

TEST_CASE("the last histogram within max_series gets all its parts") {
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  Bench bench(1s);
  bench.arguments().max_series = 1;
  bench.configure();
  bench.pass(40, [&](int second) {
    for (const char* name : {"h_sum,pod=a", "i_sum,pod=a", "h_count,pod=a"})
      bench.push({{name, second}});
  });
  CHECK(bench.backend->histories.size() == 2);
  CHECK(bench.backend->histories.at("h_count").back().value == 39);
}

}  // namespace alloy::prometheus::aggregate::on_bench
