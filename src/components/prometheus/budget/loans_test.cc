// The places that a full budget lends to the results of new rules.
#include <doctest/doctest.h>

#include "components/prometheus/budget/ledger.h"
#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy::prometheus::budget {
namespace {

struct FullLedger {
  static constexpr auto results = Ledger::Samples::results_of_new_rules;
  SeriesStore store;
  std::optional<Ledger> ledger;
  SteadyTime now = SteadyTime() + 1h;

  FullLedger() {
    restart();
    REQUIRE(admitted("a b c d") == 4);
  }
  void restart() {
    const std::string places = ledger ? ledger->places(now) : std::string();
    ledger.emplace(store).set_limits({.label = "team", .series_max = 4, .overrides = {}});
    const Ledger::Stored text{places, now};
    REQUIRE(ledger->restore({&text, 1}));
  }
  int64_t admitted(std::string_view names, Ledger::Samples samples = Ledger::Samples::usual) {
    std::vector<SeriesRef> batch;
    ledger->begin_batch(Ledger::Histograms::arrive_whole, samples);
    for (const std::string_view name : split(names, ' '))
      ledger->note_sample(*batch.emplace_back(sample_text::series_named(store, name)), 0, now);
    ledger->admit_noted(now);
    int64_t count = 0;
    for (const SeriesRef& series : batch) count += ledger->is_refused(*series) ? 0 : 1;
    return count;
  }
  void send_for(int minutes, std::string_view names) {
    for (int i = 0; i < minutes; ++i) {
      admitted(names);
      now += 1min;
      ledger->release_idle(now - 20min, now);
    }
  }
};

}  // namespace

TEST_CASE_FIXTURE(FullLedger, "results keep the places of series that stay away") {
  send_for(2, "a b");
  CHECK(admitted("x y z") == 0);
  CHECK(admitted("x y z", results) == 2);
  send_for(25, "flood a b x y z");
  CHECK(admitted("a b x y") == 4);
  CHECK(admitted("flood z") == 0);
}

TEST_CASE_FIXTURE(FullLedger, "late results get the places of the replaced series only") {
  send_for(2, "a b");
  CHECK(admitted("a b x", results) == 3);
  send_for(7, "a x");
  CHECK(admitted("y z", Ledger::Samples::results) == 1);
}

TEST_CASE_FIXTURE(FullLedger, "a restart with an open loan lends no places of series that go on") {
  send_for(2, "a b");
  REQUIRE(admitted("a b x", results) == 3);
  restart();
  CHECK(admitted("y,id=1 y,id=2 y,id=3", Ledger::Samples::results) == 1);
}

TEST_CASE_FIXTURE(FullLedger, "results that churn get no places of other results") {
  ledger->clear();
  REQUIRE(admitted("x,id=1 x,id=2 y,id=1 y,id=2", results) == 4);
  SUBCASE("that have stayed away") { now += 2min; }
  SUBCASE("that haven't come since a restart") { restart(); }
  CHECK(admitted("x,id=3 y,id=3", results) == 0);
  CHECK(admitted("x,id=4 y,id=4", Ledger::Samples::results) == 0);
  CHECK(admitted("x y,zone=a", results) == 2);
}

TEST_CASE_FIXTURE(FullLedger, "results give lent places back if the series return") {
  restart();
  CHECK(admitted("a") == 1);
  CHECK(admitted("h_bucket,le=1 h_count h_sum", results) == 3);
  SUBCASE("in the same run") {}
  SUBCASE("after a further restart") { restart(); }
  send_for(19, "a b h_bucket,le=1 h_count h_sum");
  CHECK(admitted("h_bucket,le=1 h_count h_sum") == 3);
  send_for(3, "a b h_bucket,le=1 h_count h_sum");
  CHECK(admitted("h_bucket,le=1 h_count h_sum") == 0);
  CHECK(admitted("a b") == 2);
}

TEST_CASE_FIXTURE(FullLedger, "replicas give a lent place back together") {
  restart();
  ledger->set_limits(
      {.label = "team", .series_max = 4, .overrides = {}, .replicas = {"r", "cluster"}});
  CHECK(admitted("x,cluster=c,r=1 y,cluster=c,r=1", results) == 2);
  const std::string second = "x,cluster=c,r=2 y,cluster=c,r=2";
  CHECK(admitted(second, results) == 2);
  SUBCASE("if both go on") { send_for(25, "a b c x,cluster=c,r=1 y,cluster=c,r=1 " + second); }
  SUBCASE("if the first has gone") { send_for(25, "a b c " + second); }
  CHECK(admitted(second) == 1);
  CHECK(ledger->accounts().at("").series == 4);
}

TEST_CASE_FIXTURE(FullLedger, "the markers of replaced gauges take free places, and lend them") {
  ledger->clear();
  ledger->begin_batch(Ledger::Histograms::arrive_whole, Ledger::Samples::markers_of_replaced);
  for (const std::string_view name : {"a", "b", "c", "d", "e"})
    CHECK(ledger->note_marker(*sample_text::series_named(store, name), 0, now) == (name != "e"));
  CHECK(admitted("x y", results) == 2);
}

}  // namespace alloy::prometheus::budget
