// The API of the page "Cost", fed as the writers feed it.
#include "services/pages/cost_api.h"

#include <doctest/doctest.h>

namespace alloy::pages {
namespace {

struct CostFixture {
  SeriesStore store;
  ManualClock clock;
  MemoryBudget memory{0, clock, [] { return uint64_t{0}; }};
  CostMeter meter{store, clock, memory};
  CostMeter::Writer writer{&meter};
  CostApi api{meter, store};

  CostFixture() { writer.set_tenancies({Tenancy()}); }
  // Each of these series has 21 + 15 + 10 = 46 bytes per sample.
  void scrape(std::string_view name, std::string_view pods, double value = 1) {
    for (const char& pod : pods) {
      const Label labels[] = {{"__name__", name}, {"pod", {&pod, 1}}};
      const SeriesRef series = store.intern(labels);
      const Sample sample{series.get(), 0, value};
      writer.count(MetricBatch{.samples = {&sample, 1}});
    }
  }
  void check(std::string_view query, std::string_view part) const {
    const std::string body = api.list(query).body;
    CHECK_MESSAGE(body.contains(part), body);
  }
};

}  // namespace

TEST_CASE_FIXTURE(CostFixture, "the cost is only counted for a while after somebody has looked") {
  scrape("a", "123");
  CHECK(store.size() == 0);
  check("", R"("items":[])");
  scrape("a", "123");
  memory.tidy();
  CHECK(store.size() == 3);
  clock.advance(31min);
  memory.tidy();
  scrape("a", "123");
  CHECK(store.size() == 0);
}

TEST_CASE_FIXTURE(CostFixture, "the cost lists series, bytes and growth by any label") {
  check("", R"("counted_seconds":0)");
  for (int round = 0; round < 2; ++round) {
    scrape("a", "123");
    scrape("b", "12");
    clock.advance(10s);
  }
  check("by=__name__",
        R"([{"name":"a","series":3,"growth":0,"values":0,"bytes":13.8},{"name":"b")");
  check("sort=values&match=b", R"([{"name":"pod","series":2,"growth":0,"values":2,)");
  check("by=job", R"([{"name":"","series":5,)");

  clock.advance(2min);
  scrape("b", "345");
  scrape("a", "1", stale_marker());
  check("by=__name__&sort=growth", R"([{"name":"b","series":5,"growth":3,)");
  check("by=__name__&q=a", R"([{"name":"a","series":3,"growth":0,)");
  clock.advance(19min);
  scrape("a", "23");
  clock.advance(2min);
  check("by=__name__&q=a", R"([{"name":"a","series":2,"growth":-1,)");
}

TEST_CASE_FIXTURE(CostFixture, "series that come and go cost as long as they are on the bill") {
  check("", "total");
  for (const std::string_view pods : {"12", "34", "56", "78", "9A"}) {
    scrape("a", "123");
    scrape("b", pods);
    clock.advance(46s);
    scrape("b", pods, stale_marker());
  }
  check("by=__name__", R"([{"name":"b","series":10,"growth":4,"values":0,"bytes":4},{"name":"a")");
}

TEST_CASE_FIXTURE(CostFixture,
                  "a tried rule leaves up alone unless it names it, and says what to check") {
  check("", "total");
  for (const char* name : {"up", "build_info", "faults", "hits_total"}) scrape(name, "123");
  const std::string body = api.try_rule(R"(match={pod!=""}&without=pod)").body;
  CHECK(body.contains(R"("after":{"series":6,)"));
  CHECK(body.contains(R"(mean anything:\n// \"build_info\"\n)"));
  CHECK(body.contains(R"(says otherwise:\n// \"faults\"\n)"));
  CHECK(api.try_rule("match=up&without=pod").body.contains(R"("after":{"series":1,)"));
}

TEST_CASE_FIXTURE(CostFixture, "a series costs each tenant that gets it") {
  check("", "total");
  scrape("a", "1");
  writer.set_tenancies({{.fallback = tenant_in({{"x-scope-orgid", "shop"}})}, {"pod", "unused"}});
  scrape("b", "12");
  check("by=__name__", R"([{"name":"b","series":4,)");
  check("by=__tenant_id__", R"([{"name":"shop","series":2,)");
  for (const std::string name : {"", "1", "2"})
    check("by=__tenant_id__", R"({"name":")" + name + R"(","series":1,)");
  check(R"(by=__name__&match={__tenant_id__="shop"})", R"([{"name":"b","series":2,)");
  check(R"(by=__name__&match={__tenant_id__=""})", R"([{"name":"a","series":1,)");
  CHECK(api.try_rule("match=b&without=pod").body.contains(R"("after":{"series":3,)"));
}

TEST_CASE_FIXTURE(CostFixture, "the cost forgets old series and goes on with the others") {
  check("", "total");
  scrape("a", "123");
  clock.advance(29min);
  check("", "total");
  clock.advance(3min);
  scrape("a", "3");
  memory.tidy();
  CHECK(store.size() == 1);
  scrape("a", "34");
  check("by=__name__", R"([{"name":"a","series":2,)");
}

TEST_CASE_FIXTURE(CostFixture, "the cost of logs is the size of their lines") {
  check("signal=logs", R"("items":[])");
  const Label label{"app", "shop"};
  const SeriesRef stream = store.intern({&label, 1});
  const LogEntry entry{.labels = stream.get(), .line = "twenty bytes of text"};
  writer.count(LogBatch{.entries = {&entry, 1}});
  clock.advance(10s);
  check("signal=logs&by=app", R"([{"name":"shop","series":1,"growth":0,"values":0,"bytes":2}])");
}

TEST_CASE_FIXTURE(CostFixture, "a tried rule says what it would save, and how it is written") {
  check("", "total");
  scrape("a", "123");
  scrape("b", "12");
  const std::string body = api.try_rule("match=a&without=pod").body;
  CHECK(body.contains(R"("before":{"series":3,)"));
  CHECK(body.contains(R"("after":{"series":1,"bytes":0.6})"));
  CHECK(body.contains(R"(match   = \"a\"\n\twithout = [\"pod\"])"));
  for (const char* wrong : {"without=pod", "match=a", "match=a&without=le", "match={&by=pod"})
    CHECK(api.try_rule(wrong).status == 400);
  for (const char* wrong : {"signal=traces", "sort=age", "match={"})
    CHECK(api.list(wrong).status == 400);
}

}  // namespace alloy::pages
