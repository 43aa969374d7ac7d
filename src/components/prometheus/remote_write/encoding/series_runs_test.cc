#include "components/prometheus/remote_write/encoding/series_runs.h"

#include <random>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <snappy.h>

#include "components/prometheus/remote_write/encoding/batch_writer.h"

namespace alloy::prometheus::remote_write {
namespace {

constexpr int64_t first_time_ms = 1'700'000'000'000;

// A source with many series, and a writer that gets its scrapes.
struct Fixture {
  SeriesStore store;
  SeriesRuns runs{50};
  EncodedRuns encoded;
  BatchWriter writer{store.pool()};
  BatchWriter plain_writer{store.pool()};
  std::vector<char> block = std::vector<char>(1 << 20);
  std::vector<char> plain_block = std::vector<char>(1 << 20);
  std::vector<SeriesRef> series;

  explicit Fixture(int count) {
    for (int i = 0; i < count; ++i) series.push_back(make_series(i));
    start();
  }
  SeriesRef make_series(int number) {
    const std::string name = fmt::format("metric_{}_total", number / 7);
    const std::string text = fmt::format("{}", number % 7);
    return store.intern(std::vector<Label>{
        {"__name__", name}, {"instance", "host:9100"}, {"job", "node"}, {"number", text}});
  }
  void start() {
    writer.start(block);
    plain_writer.start(plain_block);
  }
  std::vector<Sample> scrape(int64_t timestamp_ms, const auto& value) const {
    std::vector<Sample> samples;
    for (const SeriesRef& one : series) samples.push_back({one.get(), timestamp_ms, value()});
    return samples;
  }
  // Returns how many samples went as runs.
  size_t add(std::span<const Sample> samples) {
    size_t in_runs = 0;
    const auto source = runs.find(this);
    const MutexLock lock(source->mutex);
    source->runs.begin();
    while (!samples.empty()) {
      SeriesRun& run = source->runs.next(samples);
      const auto now = samples.first(run.size());
      encoded.clear();
      const bool is_added = encode_run(Protocol::v1, store.pool(), run, now, encoded) &&
                            writer.add(run, encoded.at(0));
      if (is_added) in_runs += now.size();
      for (const Sample& sample : now) {
        if (!is_added) REQUIRE(writer.add(sample, *sample.series, {}));
        REQUIRE(plain_writer.add(sample, *sample.series, {}));
      }
      samples = samples.subspan(run.size());
    }
    return in_runs;
  }
  static std::string unpack(BatchWriter& writer, std::span<char> block) {
    const size_t used = writer.flush();
    const std::string_view request = SnappyWriter::finish(block, used, writer.unpacked());
    std::string bytes;
    REQUIRE(snappy::Uncompress(request.data(), request.size(), &bytes));
    return bytes;
  }
  void check_request() {
    CHECK(unpack(writer, block) == unpack(plain_writer, plain_block));
    start();
  }
};

TEST_CASE("what is known of a run gives the same request as writing its series one by one") {
  Fixture f(333);
  std::mt19937 random(5);
  const auto some_value = [&]() -> double {
    switch (random() % 6) {
      case 0:
        return 0;
      case 1:
        return random() % 1000;
      case 2:
        return static_cast<double>(random()) / 7;
      case 3:
        return stale_marker();
      case 4:
        return -1;
      default:
        return 12345;
    }
  };
  const std::vector<size_t> expected = {0, 333, 333, 333, 333, 333};
  for (size_t round = 0; round < expected.size(); ++round) {
    const auto time = first_time_ms + static_cast<int64_t>(round);
    CHECK(f.add(f.scrape(time, some_value)) == expected[round]);
    // The next samples may repeat series of the run.
    REQUIRE(f.writer.add({f.series[3].get(), time, 7}, *f.series[3], {}));
    REQUIRE(f.plain_writer.add({f.series[3].get(), time, 7}, *f.series[3], {}));
    if (round % 2 == 1) f.check_request();
  }
}

TEST_CASE("a series that comes or goes changes only the run that it is in") {
  Fixture f(500);
  const auto one = [] { return 1.0; };
  f.add(f.scrape(first_time_ms, one));
  CHECK(f.add(f.scrape(first_time_ms, one)) == 500);
  const auto place = f.series.begin() + 120;
  SUBCASE("one more") {
    f.series.insert(place, f.make_series(1000));
    CHECK(f.add(f.scrape(first_time_ms, one)) == 450);
  }
  SUBCASE("one more at the beginning of a run") {
    f.series.insert(f.series.begin() + 100, f.make_series(1000));
    CHECK(f.add(f.scrape(first_time_ms, one)) == 500);
  }
  SUBCASE("one less") {
    f.series.erase(place);
    CHECK(f.add(f.scrape(first_time_ms, one)) == 450);
  }
  SUBCASE("the first of a run less") {
    f.series.erase(f.series.begin() + 100);
    CHECK(f.add(f.scrape(first_time_ms, one)) == 450);
  }
  SUBCASE("a whole run less") {
    f.series.erase(f.series.begin() + 100, f.series.begin() + 150);
    CHECK(f.add(f.scrape(first_time_ms, one)) == 450);
  }
  SUBCASE("the last ones less, and back again") {
    const auto all = f.series;
    f.series.resize(200);
    CHECK(f.add(f.scrape(first_time_ms, one)) == 200);
    f.series = all;
    CHECK(f.add(f.scrape(first_time_ms, one)) == 200);
  }
  CHECK(f.add(f.scrape(first_time_ms, one)) == f.series.size());
  f.check_request();
}

TEST_CASE("samples with times of their own are written one by one") {
  Fixture f(100);
  const auto one = [] { return 1.0; };
  f.add(f.scrape(first_time_ms, one));
  auto samples = f.scrape(first_time_ms, one);
  samples[60].timestamp_ms -= 5;
  CHECK(f.add(samples) == 50);
  CHECK(f.add(f.scrape(12, one)) == 0);
  f.check_request();
}

TEST_CASE("a label that is too far up in its run is taken from the request") {
  Fixture f(10);
  const std::string text(40'000, 'x');
  const std::string other(40'000, 'y');
  const auto large = [&](const char* name, const std::string& value) {
    return f.store.intern(std::vector<Label>{{"__name__", name}, {"text", value}});
  };
  f.series[4] = large("one", text);
  f.series[5] = large("two", text);
  f.series[6] = large("three", other);
  f.series[7] = large("four", text);
  const auto one = [] { return 1.0; };
  f.add(f.scrape(first_time_ms, one));
  f.check_request();
  CHECK(f.add(f.scrape(first_time_ms, one)) == 10);
  CHECK(f.writer.flush() < 3 * text.size());  // Each of the two texts is there once.
  f.check_request();
}

TEST_CASE("runs of any labels and values give the same request as their series one by one") {
  std::mt19937 random(11);
  for (int round = 0; round < 40; ++round) {
    Fixture f(0);
    const uint32_t variety = 1 + random() % 20;
    for (int i = 0; i < 120; ++i) {
      LabelBuilder labels;
      for (const char* name : {"a", "b", "c", "d", "e", "f"}) {
        if (random() % 8 == 0) continue;
        const uint32_t choice = random() % variety;
        labels.set(name, labels.keep(std::string(1 + choice * choice, 'v')));
      }
      f.series.push_back(f.store.intern(labels.labels()));
    }
    // Values have some of their bytes in common, at either end.
    const auto value = [&] {
      return std::bit_cast<double>(uint64_t{random() % 3} << 8 * (random() % 8) |
                                   uint64_t{random() % 2} << 8 * (random() % 8));
    };
    f.add(f.scrape(first_time_ms, value));
    REQUIRE(f.add(f.scrape(first_time_ms + 1, value)) == 120);
    f.check_request();
  }
}

TEST_CASE("a request of runs is smaller than one of the same series one by one") {
  Fixture f(2000);
  std::mt19937 random(3);
  const auto count = [&]() -> double { return random() % 100'000; };
  f.add(f.scrape(first_time_ms, count));
  f.start();
  REQUIRE(f.add(f.scrape(first_time_ms, count)) == 2000);
  CHECK(f.writer.flush() < f.plain_writer.flush());
}

TEST_CASE("the series of a run with a huge one are written one by one") {
  Fixture f(10);
  const std::string text(70'000, 'x');
  f.series[5] = f.store.intern(std::vector<Label>{{"__name__", "huge"}, {"text", text}});
  const auto one = [] { return 1.0; };
  for (int i = 0; i < 4; ++i) CHECK(f.add(f.scrape(first_time_ms, one)) == 0);
  f.check_request();
  // That it can't be packed is remembered.
  const auto source = f.runs.find(&f);
  const MutexLock lock(source->mutex);
  source->runs.begin();
  SeriesRun& run = source->runs.next(f.scrape(first_time_ms, one));
  CHECK(run.is_unfit);
  CHECK(!run.is_new);
}

TEST_CASE("a source that sends nothing is forgotten") {
  Fixture f(100);
  const auto one = [] { return 1.0; };
  f.add(f.scrape(first_time_ms, one));
  f.runs.sweep();
  CHECK(f.add(f.scrape(first_time_ms, one)) == 100);
  f.runs.sweep();
  f.runs.sweep();
  CHECK(f.add(f.scrape(first_time_ms, one)) == 0);
}

}  // namespace
}  // namespace alloy::prometheus::remote_write
