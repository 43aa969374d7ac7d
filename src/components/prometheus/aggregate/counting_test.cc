// Each test holds every point of a result against the true rate or sum.
#include <fmt/format.h>

#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/bench.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

void check_each_rate(const History& history, double rate, double tolerance = 0.001) {
  REQUIRE(history.size() > 10);
  for (const double each : rates_of(history))
    REQUIRE(each == doctest::Approx(rate).epsilon(tolerance));
}

}  // namespace

TEST_CASE("a pair of senders counts once, while either of them fails") {
  for (const int step : {2, 15, 60}) {
    for (const int offset : {0, 1, step - 1}) {
      for (const bool has_markers : {false, true}) {
        INFO("step ", step, ", offset ", offset, ", markers ", has_markers);
        Bench bench(step * 1s);
        bench.arguments().replica_label = "r";
        bench.configure();
        bench.pass(45 * step + 60, [&](int second) {
          for (const int sender : {0, 1}) {
            if (second % step != sender * offset) continue;
            const int turn = second / step;
            const int failure = 10 + 15 * sender;
            const bool ends = turn == 40 || (turn == failure && has_markers);
            if (!ends && (turn > 40 || (turn >= failure && turn < failure + 10))) continue;
            const std::string labels = fmt::format(",pod=a,r={}", sender);
            bench.push({{"c_total" + labels, ends ? stale_marker() : 1e6 + 10 * second},
                        {"g" + labels, ends ? stale_marker() : 5}});
          }
        });
        check_each_rate(bench.backend->histories.at("c_total"), 10);
        const History& gauge = bench.backend->histories.at("g");
        CHECK(gauge.size() >= 38);
        CHECK(std::ranges::count(gauge, 5, &TimedValue::value) + 1 == std::ssize(gauge));
        CHECK(is_stale_marker(gauge.back().value));
      }
    }
  }
}

TEST_CASE("a replica whose values lag behind is no reset") {
  Bench bench(1s);
  bench.arguments().replica_label = "r";
  bench.configure();
  bench.pass(40, [&](int second) {
    if (second < 20) bench.push({{"c_total,pod=a,r=a", 1e6 + 10 * second}});
    bench.push_at(bench.now_ms() + 300, {{"c_total,pod=a,r=b", 1e6 + 10 * (second - 3)}});
  });
  const auto rates = rates_of(bench.backend->histories.at("c_total"));
  CHECK(std::ranges::max(rates) == 10);
  CHECK(std::ranges::count(rates, 10) >= 36);
}

TEST_CASE("the failed scrape of one replica doesn't end a series whose other replica is late") {
  Bench bench(1s);
  bench.arguments().replica_label = "r";
  bench.configure();
  int sent = 0;
  bench.pass(30, [&](int second) {
    for (; sent <= second && (second < 10 || second > 15); ++sent)
      bench.push_at(bench.now_ms() - int64_t{second - sent} * 1000, {{"g,pod=a,r=a", 5}});
    if (second == 15) bench.push({{"g,pod=a,r=b", stale_marker()}});
  });
  CHECK(std::ranges::count(bench.backend->histories.at("g"), 5, &TimedValue::value) == 29);
}

TEST_CASE("a result keeps its type while its senders disagree") {
  Bench bench(1s);
  const auto push = [&](const char* name, FamilyType type, int value) {
    DeclaredTypes types;
    types.add("m", type);
    const BatchTargetScope scope(nullptr, &types);
    bench.push({{name, value}});
  };
  bench.pass(60, [&](int second) {
    push("m,pod=a", FamilyType::counter, 1000 + 10 * second);
    push("m,pod=b", FamilyType::gauge, 7);
  });
  check_each_rate(bench.backend->histories.at("m"), 10);
  CHECK(bench.problem.contains("disagree"));
  bench.push({{"m,pod=a", stale_marker()}});
  bench.pass(60, [&](int) { push("m,pod=b", FamilyType::gauge, 7); });
  CHECK(bench.backend->histories.at("m").back().value == 7);
  CHECK(bench.problem == "");
}

TEST_CASE("a rule of another node can't multiply long labels") {
  const Rule rule =
      Rule::create({.match = "g", .by = std::vector<std::string>(), .quantiles = {0.1, 0.2, 0.3}})
          .value();
  for (const size_t size : {10U, 20'000U}) {
    SeriesStore store;
    Table table(store, 0);
    const std::string name(size, 'g');
    Record record;
    record.labels = {{metric_name_label, name}};
    record.recipe = rule.recipe;
    const GroupNumber number = table.find_or_add_group(record.labels);
    table.offer_rule(table.groups()[number], record);
    CHECK(table.groups()[number].outputs.size() == (size == 10 ? 4U : 0U));
  }
}

TEST_CASE("samples that are held back for 20 seconds count where they were taken") {
  Bench bench(1s);
  int sent = 0;
  bench.pass(60, [&](int second) {
    bench.push({{"c_total,pod=punctual", 10 * second}, {"g,pod=punctual", 5}});
    if (second < 20 || second >= 40) bench.push({{"c_total,pod=failing", 10 * second}});
    if (second == 20) bench.push({{"c_total,pod=failing", stale_marker()}});
    for (; sent <= second && (second < 10 || second >= 30); ++sent) {
      bench.push_at(bench.now_ms() - int64_t{second - sent} * 1000,
                    {{"c_total,pod=late", 10 * sent}, {"g,pod=late", sent == 15 ? 95 : 5}});
    }
  });
  check_each_rate(bench.backend->histories.at("c_total"), 30);
  CHECK(std::ranges::count(bench.backend->histories.at("g"), 100, &TimedValue::value) == 1);
}

TEST_CASE("one sample that leaps ahead of the clock doesn't silence a result") {
  Bench bench(1s);
  bench.pass(30, [&](int second) {
    bench.push({{"c_total,pod=a", 10 * second}, {"g,pod=a", 5}});
    bench.push_at(bench.now_ms() + (second == 5 ? 500'000 : 0),
                  {{"c_total,pod=b", 10 * second}, {"g,pod=b", 5}});
  });
  check_each_rate(bench.backend->histories.at("c_total"), 20);
  CHECK(std::ranges::count(bench.backend->histories.at("g"), 10, &TimedValue::value) == 29);
}

TEST_CASE("a histogram waits for the other buckets of a new series") {
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  Bench bench(1s);
  int sent = 10;
  bench.pass(50, [&](int second) {
    bench.push({{"h_bucket,le=1,pod=a", second}, {"h_bucket,le=2,pod=a", second}});
    if (second >= 10) bench.push({{"h_bucket,le=1,pod=b", second}});
    for (; second >= 20 && sent <= second; ++sent)
      bench.push_at(bench.now_ms() - int64_t{second - sent} * 1000,
                    {{"h_bucket,le=2,pod=b", sent}});
  });
  const auto rates = rates_of(bench.backend->histories.at("h_bucket,le=1"));
  CHECK(rates == rates_of(bench.backend->histories.at("h_bucket,le=2")));
  CHECK(rates.back() == 2);
}

TEST_CASE("a stop can leave incomplete intervals on the disk") {
  Bench bench(1s);
  bench.pass(90, [&](int second) {
    if (second == 0) bench.push({{"c_total,pod=3", 0}});
    if (second % 3 == 0) bench.push({{fmt::format("c_total,pod={}", second % 6), 10 * second}});
    if (second == 40) bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
    if (second == 40) bench.start();
  });
  check_each_rate(bench.backend->histories.at("c_total"), 20);
}

TEST_CASE("a stop that sends all counts shows no dip, whether or not the disk lasts" *
          large_test()) {
  for (const int interval : {1, 4, 15}) {
    for (int stop = 60; stop < 66; ++stop) {
      INFO("interval ", interval, ", stop ", stop);
      Bench bench(interval * 1s);
      const int64_t began_ms = bench.now_ms();
      // Six pods of different sizes are scraped in turn. They begin to count when all are known.
      const auto value_of_pod = [](int second) {
        return (1 + second % 6) * 100 * std::max(second - 6, 0);
      };
      const auto scrape = [&](int second) {
        const int value = value_of_pod(second);
        bench.push({{fmt::format("c_total,pod={}", second % 6), value},
                    {fmt::format("h_bucket,le=1,pod={}", second % 6), value},
                    {fmt::format("h_bucket,le=2,pod={}", second % 6), 2 * value}});
        bench.push_histogram(fmt::format("n,pod={}", second % 6), bench.now_ms(),
                             one_bucket(value, 3));
      };
      auto& histories = bench.backend->histories;
      bench.pass(stop, scrape);
      bench.send(bench.aggregator->close_at_stop());
      int counted = 0;
      for (int second = stop - 6; second < stop; ++second) counted += value_of_pod(second);
      CHECK(histories.at("c_total").back().value == counted);
      CHECK(histories.at("h_bucket,le=1").back().time_ms ==
            histories.at("h_bucket,le=2").back().time_ms);
      // The second stop comes before another interval is complete.
      bench.start();
      bench.pass(2, [&](int second) { scrape(stop + second); });
      bench.send(bench.aggregator->close_at_stop());
      bench.start();
      bench.pass(200, [&](int second) { scrape(stop + 2 + second); });
      for (const char* name : {"c_total", "h_bucket,le=1", "n"}) {
        History history = histories.at(name);
        std::erase_if(history, [&](auto point) { return point.time_ms < began_ms + 12'000; });
        check_each_rate(history, 2100, 0.01);
      }
    }
  }
}

TEST_CASE("a counter doesn't follow at once on a total with the same labels") {
  Bench bench(1s);
  bench.pass(400, [&](int second) {
    bench.selector = second >= 10 && second < 20 ? "c_total" : "other";
    bench.configure();
    bench.push({{"c_total", 1e6 + second}, {"c_total,pod=a", second}});
  });
  const History& history = bench.backend->histories.at("c_total");
  const auto raw =
      std::ranges::find_if(history, [](auto point) { return point.value >= 1e6 + 10; });
  REQUIRE(raw != history.end());
  CHECK(raw->value > 1e6 + 320);
}

TEST_CASE("a backlog that comes after a result has ended goes behind its marker") {
  Bench bench(1s);
  bench.arguments().stale_after = 1min;
  bench.configure();
  int sent = 0;
  bench.pass(400, [&](int second) {
    for (; sent <= second && (second < 10 || second > 380); ++sent)
      bench.push_at(bench.now_ms() - int64_t{second - sent} * 1000,
                    {{"c_total,pod=a", 10 * sent}, {"g,pod=a", 5}});
  });
  CHECK(std::ranges::count(rates_of(bench.backend->histories.at("c_total")), 10) >= 395);
  CHECK(std::ranges::count(bench.backend->histories.at("g"), 5, &TimedValue::value) >= 395);
}

TEST_CASE("a start time doesn't count again what has been sent") {
  Bench bench(1s);
  const SeriesRef series = sample_text::series_named(bench.store, "c_total,pod=a");
  const int64_t began_ms = bench.now_ms();
  bool hides = false;
  SUBCASE("raw, before the rule was added") { hides = false; }
  SUBCASE("before the counter was hidden for a long time") { hides = true; }
  bench.pass(400, [&](int second) {
    bench.selector = !hides && second < 5 ? "other" : "c_total";
    bench.configure();
    if (hides && second > 10 && second < 380) return;
    const Sample sample{series.get(), bench.now_ms(), 900};
    const CreatedTimestamp start{series.get(), began_ms + (second < 380 ? 0 : 379'000),
                                 bench.now_ms()};
    const BatchTargetScope scope(
        nullptr, nullptr, {.starts = {&start, 1}, .reports = {&sample, 1}, .scrape_interval = 1s});
    REQUIRE(bench.aggregator->receive({.samples = {&sample, 1}}).has_value());
  });
  CHECK(std::ranges::max(rates_of(bench.backend->histories.at("c_total"))) == 0);
}

TEST_CASE("a young counter that gets other labels doesn't count its life again") {
  Bench bench(10s);
  const int64_t began_ms = bench.now_ms();
  std::vector<SeriesRef> kept;
  bench.pass(200, [&](int second) {
    if (second == 0 || second % 5 != 0) return;
    const char* name = second < 60 ? "c_total,pod=a" : "c_total,pod=renamed";
    const Series* series = kept.emplace_back(sample_text::series_named(bench.store, name)).get();
    const CreatedTimestamp start{series, began_ms, bench.now_ms()};
    const BatchTargetScope scope(nullptr, nullptr, {.starts = {&start, 1}});
    bench.push({{name, second}});
  });
  for (const double rate : rates_of(bench.backend->histories.at("c_total"))) CHECK(rate < 1.01);
}

TEST_CASE("the count of a histogram decides for all its parts whether a start time is believed") {
  for (const double count : {900, 1100}) {
    Bench bench(1s);
    std::vector<SeriesRef> kept;
    std::vector<CreatedTimestamp> starts;
    const sample_text::Values values = {
        {"h_sum,pod=a", 1e9}, {"h_bucket,le=1,pod=a", 5}, {"h_count,pod=a", count}};
    for (const auto& [name, value] : values) {
      kept.push_back(sample_text::series_named(bench.store, name));
      starts.push_back({kept.back().get(), bench.now_ms(), bench.now_ms() + 2000});
    }
    bench.pass(2);
    const BatchTargetScope scope(nullptr, nullptr, {.starts = starts});
    bench.pass(5, [&](int) { bench.push(values); });
    for (const char* name : {"h_sum", "h_bucket,le=1", "h_count"})
      CHECK((bench.backend->histories.at(name).back().value > 0) == (count < 1000));
  }
}

TEST_CASE("a result that makes up for late samples has no points while all its series are silent") {
  Bench bench(1s);
  bench.pass(200, [&](int second) {
    if (second > 80 && second < 150) return;
    bench.push({{"c_total,pod=a", 10 * second}});
    if (second < 10 || second > 70) bench.push({{"c_total,pod=b", 10 * second}});
  });
  CHECK(std::ranges::min(rates_of(bench.backend->histories.at("c_total"))) == 10);
}

TEST_CASE("a late burst leaves no gap when its senders have nothing more to report") {
  Bench bench(10s);
  bench.pass(900, [&](int second) {
    if (second % 10 != 0 || second > 140) return;
    bench.push({{"c_total,pod=a", second / 10}});
    if (second <= 20 || second == 130) bench.push({{"c_total,pod=b", second == 130 ? 200 : 0}});
  });
  History history = bench.backend->histories.at("c_total");
  std::erase_if(history, [](const TimedValue& point) { return is_stale_marker(point.value); });
  CHECK(history.back().value == 214);
  for (size_t i = 1; i < history.size(); ++i)
    CHECK(history[i].time_ms - history[i - 1].time_ms <= 60'000);
  CHECK(std::ranges::max(rates_of(history)) < 3);
}

TEST_CASE("a series whose clock stays ahead counts again, and holds up no other") {
  Bench bench(1s);
  bench.pass(600, [&](int second) {
    bench.push({{"c_total,pod=a", 10 * second}});
    bench.push_at(bench.now_ms() + (second >= 5 ? 400'000 : 0), {{"c_total,pod=b", 10 * second}});
  });
  const History& history = bench.backend->histories.at("c_total");
  CHECK(history.size() >= 598);
  CHECK(history.back().value == doctest::Approx(5990 + 1990).epsilon(0.001));
}

TEST_CASE("a stored total keeps its type, whatever others have declared for its name") {
  Bench bench(1s);
  bench.pass(30, [&](int second) {
    bench.push({{"x_count,job=untyped,pod=a", 1e6 + second}});
    DeclaredTypes types;
    types.add("x_count", FamilyType::gauge);
    const BatchTargetScope scope(nullptr, &types);
    bench.push({{"x_count,job=typed,pod=a", 5}});
    if (second != 15) return;
    const auto names = bench.aggregator->misleading_names();
    const std::string totals = std::exchange(bench.disk, {});
    bench.start();
    bench.aggregator->restore_misleading_names(names);
    bench.aggregator->restore(totals);
  });
  check_each_rate(bench.backend->histories.at("x_count,job=untyped"), 1);
}

TEST_CASE("a type that another node only recalls doesn't change a total") {
  Bench owner(1s);
  Bench other(1s);
  const Label name{metric_name_label, "x_count"};
  other.aggregator->restore_misleading_names({stable_hash({&name, 1})});
  other.aggregator->place_groups([](uint64_t) { return false; }, [](uint64_t) { return true; });
  owner.pass(30, [&](int second) {
    (second < 15 ? owner : other)
        .push_at(owner.now_ms(), {{"x_count,job=old,pod=a", 1e6 + second}});
    other.push_at(owner.now_ms(), {{"x_count,job=new,pod=a", 5}});
    owner.aggregator->take_records(other.aggregator->take_samples_for_others());
  });
  check_each_rate(owner.backend->histories.at("x_count,job=old"), 1);
  CHECK(owner.backend->histories.at("x_count,job=new").back().value == 5);
}

TEST_CASE("a process without stored totals dates nothing before its predecessor has stopped") {
  for (const int overlap : {0, 20}) {
    Bench bench(1s);
    bench.aggregator->restore("", overlap * 1s);
    const int64_t first_ms = bench.now_ms() + int64_t{overlap} * 1000;
    bench.pass(60, [&](int second) {
      bench.push({{"c_total,pod=a", 1e6 + 10 * second}, {"g,pod=a", 5}});
      bench.push_at(bench.now_ms() - 7500, {{"c_total,pod=b", 1e6 + 10 * second}, {"g,pod=b", 5}});
    });
    for (const char* name : {"c_total", "g"})
      CHECK(bench.backend->histories.at(name).front().time_ms == first_ms);
    check_each_rate(bench.backend->histories.at("c_total"), 20);
  }
}

TEST_CASE("the pod of a Deployment is known by its name") {
  CHECK(is_named_by_deployment("my-alloy-7c9d8f6b54-x2kqp"));
  for (const char* other : {"", "alloy-0", "grafana-alloy-x2kqp", "alloy-29876545-x2kqp"})
    CHECK_FALSE(is_named_by_deployment(other));
}

TEST_CASE("a gauge counts once if a marker overtakes its samples") {
  Bench bench(1s);
  bench.pass(20, [&](int second) {
    if (second == 10) {
      bench.push({{"g,pod=a", stale_marker()}});
      bench.push_at(bench.now_ms() - 4000, {{"g,pod=a", 5}});
    }
    if (second < 5 || second > 10) bench.push({{"g,pod=a", 5}});
    if (second < 5 || second > 12) bench.push({{"g,pod=b", 1}});
  });
  CHECK(std::ranges::max(bench.backend->histories.at("g"), {}, &TimedValue::value).value == 6);
}

TEST_CASE("a stop doesn't send the buckets that are ahead of the others") {
  const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
  Bench bench(1s);
  bench.pass(30, [&](int second) {
    bench.push({{"h_bucket,le=1,pod=a", second}});
    if (second == 10) bench.send(bench.aggregator->close_at_stop());
    if (second == 10) bench.start();
    bench.push({{"h_bucket,le=2,pod=a", second}});
  });
  for (const auto& [name, history] : bench.backend->histories) check_each_rate(history, 1);
}

TEST_CASE("the buckets of a histogram follow the same replica, whichever came first") {
  Bench bench(1s);
  bench.arguments().replica_label = "r";
  bench.configure();
  bench.pass(40, [&](int second) {
    for (const int bound : {1, 2}) {
      if (second >= bound)
        bench.push(
            {{fmt::format("h_bucket,le={},pod=a,r={}", bound, second % 2), second * second}});
    }
  });
  const auto last_rate = [&](const char* name) {
    return rates_of(bench.backend->histories.at(name)).back();
  };
  CHECK(last_rate("h_bucket,le=1") == last_rate("h_bucket,le=2"));
}

TEST_CASE("a slow scrape is divided evenly, also if each bucket has one observation") {
  Bench bench(2s);
  bench.pass(60, [&](int second) {
    if (second % 6 != 0) return;
    const int scrapes = 1 + second / 6;
    NativeHistogram histogram = one_bucket(scrapes, 3);
    histogram.positive_spans = {{1, 60}};
    histogram.positive_deltas.resize(60);
    histogram.count *= 60;
    bench.push_histogram("h,pod=a", bench.now_ms(), histogram);
    bench.push({{"c_total,pod=a", 10 * second}});
  });
  for (const char* name : {"c_total", "h"}) check_each_rate(bench.backend->histories.at(name), 10);
}

TEST_CASE("what a series counted while it was sent raw doesn't count when it returns") {
  Bench bench(1s);
  const SeriesRef kept[] = {sample_text::series_named(bench.store, "c_total,pod=b"),
                            sample_text::series_named(bench.store, "g,pod=b")};
  const BatchTargetScope scope(nullptr, nullptr, {.is_shared = true});
  bool is_on_other_node = false;
  SUBCASE("because the rule had changed") { is_on_other_node = false; }
  SUBCASE("by a node without the component") { is_on_other_node = true; }
  bench.pass(100, [&](int second) {
    const bool is_away = second >= 20 && second < 70;
    bench.aggregator->set_mixed_cluster(is_away && is_on_other_node);
    bench.selector = is_away && !is_on_other_node ? R"({pod="a"})" : R"({pod!=""})";
    bench.configure();
    bench.push({{"c_total,pod=a", 10 * second}, {"g,pod=a", 5}});
    if (!is_away || !is_on_other_node) bench.push({{"c_total,pod=b", 10 * second}, {"g,pod=b", 5}});
  });
  CHECK(std::ranges::max(rates_of(bench.backend->histories.at("c_total"))) == 20);
  CHECK(std::ranges::count(bench.backend->histories.at("g"), 5, &TimedValue::value) >= 49);
}

TEST_CASE("a pushed metric that only rises waits for its type, which may come a minute later") {
  Bench bench(10s);
  const int64_t begin_ms = bench.now_ms();
  bench.pass(300, [&](int second) {
    DeclaredTypes types;
    if (second >= 60) types.add("faults", FamilyType::counter);
    const BatchTargetScope scope(nullptr, &types, {.may_be_partial = true});
    if (second % 5 != 0) return;
    bench.push({{"faults,pod=a", 1e6 + second}, {"untyped,pod=a", second}, {"level,pod=a", 7}});
    if (second >= 30) bench.push({{"faults,pod=b", 1e6 + second}});
    if (second == 30) CHECK(bench.backend->histories.contains("level"));
  });
  check_each_rate(bench.backend->histories.at("faults"), 2);
  check_each_rate(bench.backend->histories.at("untyped"), 1);
  CHECK(bench.backend->histories.at("untyped").front().time_ms <= begin_ms + 15'000);
}

}  // namespace alloy::prometheus::aggregate::on_bench
