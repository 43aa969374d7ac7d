// Checks what aggregator.h promises for each change of the rules, by each way in which it can come.
#include <list>

#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/bench.h"

namespace alloy::prometheus::aggregate::on_bench {
namespace {

// A program has two components. Unless `without` is empty, the one at `position` has a rule.
struct Setup {
  std::vector<std::string> without;
  size_t position = 0;
};

// Six old targets have a gauge of 5, and a counter and histograms that rise by 1 per second.
struct Scene final : private ComponentHost {
  static constexpr int64_t pods = 6;
  static constexpr int64_t step_s = 30;
  struct Part {
    std::unique_ptr<MetricRegistry> metrics;
    std::shared_ptr<Aggregator> aggregator;
    std::string totals;
    std::string passed;
  };
  struct Node {
    Neighbours neighbours;
    Services services;
    std::array<Part, 2> parts;
    size_t entry = 0;
    std::map<int64_t, int64_t> scraped_ms;
  };

  ~Scene() override {
    for (Node& node : nodes) kill(node);
  }
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState, std::string) override {}
  int64_t now_ms() const { return to_unix_milliseconds(clock.wall()); }

  void add_node(const Setup& setup) {
    Node& node = nodes.emplace_back();
    node.services.add(store);
    node.services.add(node.neighbours);
    load(node, setup);
  }
  void load(Node& node, const Setup& setup) {
    node.entry = is_chain ? 0 : setup.position;
    for (const size_t position : {1U, 0U}) {
      Part& part = node.parts[position];
      const bool is_new = !part.aggregator;
      if (is_new) {
        part.metrics = std::make_unique<MetricRegistry>();
        part.aggregator =
            std::make_shared<Aggregator>(Options{.metrics = *part.metrics,
                                                 .executor = executor,
                                                 .clock = clock,
                                                 .services = node.services,
                                                 .stability_min = Stability::experimental,
                                                 .host = *this});
      }
      std::vector<RulePointer> rules;
      if (position == setup.position && !setup.without.empty())
        rules.push_back(std::make_shared<const Rule>(
            Rule::create({.match = R"({__name__=~".+"})", .without = setup.without}).value()));
      Arguments arguments{.forward_to = {backend}};
      if (is_chain && position == 0) arguments.forward_to = {node.parts[1].aggregator};
      part.aggregator->configure(rules, arguments);
      if (is_new) part.aggregator->restore_passed_series(part.passed);
      if (is_new) part.aggregator->restore(part.totals);
      part.aggregator->meet_neighbours();
    }
  }
  static void kill(Node& node) {
    for (Part& part : node.parts) std::exchange(part.aggregator, {})->shut_down();
    node.scraped_ms.clear();
  }
  static void send(Part& part, Aggregator::Closed closed) {
    part.totals = std::move(closed.state);
    part.passed = part.aggregator->passed_series();
    CHECK(closed.problem == "");
    REQUIRE(part.aggregator->send(closed.results).has_value());
  }
  void scrape(Node& node, int64_t pod) {
    const auto series = [&](std::string_view name) {
      const std::string text = fmt::format("{},pod={},zone={}", name, pod, pod / 2);
      if (!kept.contains(text)) kept[text] = sample_text::series_named(store, text);
      return kept[text].get();
    };
    const Sample report{series("up"), now_ms(), 1};
    const BatchTargetScope scope(
        nullptr, nullptr,
        {.reports = {&report, 1},
         .scrape_interval = step_s * 1s,
         .previous_scrape_ms = std::exchange(node.scraped_ms[pod], now_ms()),
         .is_shared = true});
    const double count = 1e6 + static_cast<double>(now_ms() - begin_ms) / 1000;
    const Sample samples[] = {{series("g"), now_ms(), 5},
                              {series("c_total"), now_ms(), count},
                              {series("h_bucket,le=1"), now_ms(), count}};
    const NativeHistogram native = one_bucket(count, 3);
    const HistogramSample histogram{series("n"), now_ms(), &native};
    REQUIRE(node.parts[node.entry].aggregator->receive(
        {.samples = samples, .histograms = {&histogram, 1}}));
  }
  // The newest node owns all results, and scrapes the first `moved` targets.
  void pass(int seconds, int64_t moved = pods) {
    for (; seconds > 0; seconds -= 3) {
      for (int64_t pod = 0; pod < pods; ++pod)
        if (now_ms() / 1000 % step_s == pod * 9 % step_s)
          scrape(pod < moved ? nodes.back() : nodes.front(), pod);
      clock.advance(3s);
      Aggregator& owner = *nodes.back().parts[0].aggregator;
      owner.set_mixed_cluster(moved < pods);
      if (moved < pods)
        owner.take_records(nodes.front().parts[0].aggregator->take_samples_for_others());
      for (Part& part : nodes.back().parts) {
        part.aggregator->end_missed_switches(Closings::Occasion::usual);
        if (auto closed = part.aggregator->close_intervals()) send(part, *std::move(closed));
      }
    }
  }
  void change(std::string_view way, const Setup& setup) {
    Node& node = nodes.front();
    if (way == "rollout") {
      const auto all = [](uint64_t) { return true; };
      add_node(setup);
      Aggregator& owner = *nodes.back().parts[0].aggregator;
      owner.set_mixed_cluster(true);
      owner.place_groups(all, std::not_fn(all));
      owner.take_records(node.parts[0].aggregator->place_groups(std::not_fn(all), all));
      for (const int64_t moved : {3, 5}) pass(40, moved);
      return;
    }
    for (Part& part : node.parts)
      if (way == "restart") send(part, part.aggregator->close_at_stop(Closings::Occasion::usual));
    if (way != "reload") kill(node);
    load(node, setup);
  }

  // Adds up the rises in a range of time, each of which is even between its two samples.
  double increase(char initial, int64_t from_ms, int64_t to_ms) const {
    double sum = 0;
    for (auto [name, history] : backend->histories) {
      std::erase_if(history, [](TimedValue point) { return is_stale_marker(point.value); });
      for (size_t i = 1; name.starts_with(initial) && i < history.size(); ++i) {
        const int64_t within_ms = std::clamp(history[i].time_ms, from_ms, to_ms) -
                                  std::clamp(history[i - 1].time_ms, from_ms, to_ms);
        sum += rise_between(history[i - 1].value, history[i].value) *
               static_cast<double>(within_ms) /
               static_cast<double>(history[i].time_ms - history[i - 1].time_ms);
      }
    }
    return sum;
  }

  SeriesStore store;
  BenchClock clock;
  Executor executor{1};
  const std::shared_ptr<StrictBackend> backend = std::make_shared<StrictBackend>(store);
  const int64_t begin_ms = now_ms();
  std::map<std::string, SeriesRef> kept;
  std::list<Node> nodes;
  bool is_chain = true;
};

void check_change(const Setup& before, const Setup& after, std::string_view way, int phase) {
  INFO(fmt::format("{} in {} to {} in {} by {} at {}", before.without, before.position,
                   after.without, after.position, way, phase));
  const auto adds_up = [](const Setup& setup) { return contains(setup.without, "pod"); };
  const bool has_rules = !before.without.empty() && !after.without.empty();
  Scene scene;
  scene.is_chain = !has_rules || phase % 2 == 0;
  scene.add_node(before);
  scene.pass(180 + phase);
  scene.change(way, after);
  scene.pass(270);
  const int64_t from_ms = Timing().end_from(scene.begin_ms + 120'000);
  const int64_t to_ms = Timing().end_until(scene.now_ms() - 100'000);
  // A new node knows nothing of the former rules. So raw gauges need `end_input` to end, and begin
  // before the next point of their former result shows that they have left.
  const bool is_unaware = way == "rollout" && !has_rules;
  for (int64_t time_ms = from_ms; time_ms <= to_ms && !(is_unaware && adds_up(after));
       time_ms += is_unaware && adds_up(before) ? 60'000 : 5000) {
    if (scene.backend->gauges_at(time_ms) == 5 * Scene::pods) continue;
    FAIL_CHECK("the gauges are ", scene.backend->gauges_at(time_ms), " at ",
               time_ms - scene.begin_ms);
    break;
  }
  // No series in the backend has both samples around a change of labels, unless a node has both.
  const bool is_exact = (has_rules && way != "rollout") || before.without == after.without ||
                        (!adds_up(before) && !adds_up(after));
  // After a kill, it isn't known whether the time since the last saving has been sent raw.
  const int64_t gap_s = Scene::step_s + (way == "kill" && after.without.empty() ? 60 : 0);
  for (const char metric : {'c', 'h', 'n'}) {
    const double lost_s = static_cast<double>(to_ms - from_ms) / 1000 -
                          scene.increase(metric, from_ms, to_ms) / Scene::pods;
    CHECK(lost_s > -0.5);
    CHECK(lost_s < (is_exact ? 0 : static_cast<double>(gap_s)) + 0.5);
  }
}

}  // namespace

TEST_CASE("a total stays with an edited rule that selects by a label which it removes") {
  for (const auto& [match, stays] : {std::pair{R"({pod=~".+"})", true},
                                     {R"({pod!=""})", true},
                                     {R"({pod="1"})", true},
                                     {R"(other{pod="1"})", false},
                                     {R"({pod="1",zone!="0"})", false}}) {
    CAPTURE(std::string_view(match));
    Scene scene;
    scene.is_chain = false;
    scene.add_node({{"pod"}});
    scene.pass(180);
    const auto edit = [&](size_t position, const RuleArguments& rule) {
      Aggregator& aggregator = *scene.nodes.front().parts[position].aggregator;
      aggregator.configure({std::make_shared<const Rule>(Rule::create(rule).value())},
                           {.forward_to = {scene.backend}});
      aggregator.meet_neighbours();
      return aggregator.state();
    };
    edit(0, {.match = match, .without = std::vector<std::string>{"pod"}});
    CHECK(edit(1, {.match = R"(c_total{zone="0"})", .without = std::vector<std::string>{"other"}})
              .empty() == stays);
  }
}

TEST_CASE("each series counts once when its rule is added, removed, edited or moved in any way" *
          large_test()) {
  const Setup setups[] = {{},          {{"none"}}, {{"pod"}}, {{"pod", "zone"}}, {{"none"}, 1},
                          {{"pod"}, 1}};
  int phase = 0;
  for (const Setup& before : setups) {
    for (const Setup& after : setups) {
      for (const std::string_view way : {"reload", "restart", "kill", "rollout"}) {
        if (before.position + after.position > (way == "rollout" ? 0U : 1U)) continue;
        // A move is tried in a chain and side by side.
        const int rounds = way == "rollout" || before.position != after.position ? 2 : 1;
        for (int round = 0; round < rounds; ++round)
          check_change(before, after, way, (phase += 7) % 60);
      }
    }
  }
}

TEST_CASE("a total with the labels of its one counter shows its resets, until another one joins") {
  Bench bench(10s);
  bench.selector = "c_total";
  bench.configure();
  bench.pass(200, [&](int second) {
    bench.push({{"c_total", second < 45 ? 1e6 + second : second < 48 ? second - 44 : second - 47}});
    if (second > 104) bench.push({{"c_total,pod=a", 1e6}});
  });
  const History& history = bench.backend->histories.at("c_total");
  CHECK(history.front().value == 1e6);
  CHECK(history.size() < 27);
  for (const double rate : rates_of(history)) CHECK(rate == doctest::Approx(1));
}

TEST_CASE("a counter is held back after a total with its labels, however the rule is removed") {
  Bench bench(10s);
  bench.selector = "c_total";
  bench.configure();
  // A source keeps its series, by which the aggregator remembers their places.
  const SeriesRef kept = sample_text::series_named(bench.store, "c_total");
  const int64_t began_ms = bench.now_ms();
  const auto push = [&](int) {
    const auto seconds = static_cast<double>(bench.now_ms() - began_ms) / 1000;
    bench.push({{"c_total", 1e6 + seconds}, {"c_total,pod=a", seconds}});
  };
  bench.pass(100, push);
  bench.selector = "";
  SUBCASE("by a reload") { bench.configure(); }
  SUBCASE("by a restart") {
    bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
    bench.start();
  }
  bench.pass(295, push);
  const History& history = bench.backend->histories.at("c_total");
  CHECK(std::ranges::max(rates_of(history)) == doctest::Approx(2));
  bench.pass(30, push);
  CHECK(history.back().time_ms == bench.now_ms() - 1000);
}

TEST_CASE("a sum of pushed gauges that has been sent doesn't begin to wait for its type") {
  Bench bench(10s);
  bench.pass(200, [&](int second) {
    // The stored results of an earlier release don't say when their type was due.
    if (second == 100) bench.start();
    const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = second >= 100});
    if (second % 5 == 0) bench.push({{"g,pod=a", second}});
    if (second > 30) REQUIRE(bench.backend->histories.at("g").back().value >= second - 25);
  });
}

TEST_CASE("a pushed gauge that rises loses no point while it waits for its type") {
  Bench bench(10s);
  std::function<void()> event = [] {};
  SUBCASE("nothing happens") {}
  SUBCASE("a restart") {
    event = [&] {
      bench.send(bench.aggregator->close_at_stop(Closings::Occasion::usual));
      bench.start();
    };
  }
  SUBCASE("its rule is removed") {
    event = [&] {
      bench.selector = "other";
      bench.configure();
    };
  }
  const int64_t begin_ms = bench.now_ms();
  const SeriesRef kept = sample_text::series_named(bench.store, "g,pod=a");
  bench.pass(200, [&](int second) {
    if (second == 52) event();
    const BatchTargetScope scope(nullptr, nullptr, {.may_be_partial = true});
    if (second % 5 == 0) bench.push({{"g,pod=a", second}});
  });
  for (int64_t second = 10; second < 180; second += 10)
    CHECK(bench.backend->gauges_at(begin_ms + second * 1000) == static_cast<double>(second));
}

TEST_CASE("a failed owner's result gets no marker if its series goes on under the same labels") {
  Bench bench(10s);
  bench.selector = "g";
  bench.configure();
  const SeriesRef kept = sample_text::series_named(bench.store, "g,job=a");
  const auto push = [&](int) { bench.push({{"g,job=a", 1}}); };
  bench.pass(32, push);
  std::string copy;
  REQUIRE(read_records(std::exchange(bench.disk, {}), [&](const Record&, std::string_view bytes) {
    copy += marked_as_copy(bytes);
  }));
  bench.start();
  bench.aggregator->take_records(copy);
  bench.pass(2, push);
  bench.selector = "other";
  bench.configure();
  bench.clock.advance(1s);
  bench.pass(30, push);
  for (const auto& [time_ms, value] : bench.backend->histories.at("g,job=a")) CHECK(value == 1);
}

}  // namespace alloy::prometheus::aggregate::on_bench
