// The API of the page "Cost", fed as the senders feed it.
#include "services/cost/api.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/text.h"
#include "services/cost/tally.h"
#include "text/json_document.h"

namespace alloy::cost {
namespace {

struct CostFixture {
  ManualClock clock;
  std::optional<Meter> meter{std::in_place, clock, 0};
  Tally::Destination destination{"backend", ""};
  Signal signal = Signal::metrics;
  std::string_view family = "prometheus";

  CostFixture() { check("", R"("counted_seconds":0)"); }
  void send(std::initializer_list<Label> labels, const Sent& sent = {.bytes = 46},
            std::string_view attribute = "") {
    Tally tally(*meter, destination);
    tally.begin(signal, family, "");
    Tally::Level level(tally);
    for (const Label& label : labels) level.add(label);
    tally.count(sent);
    if (!attribute.empty()) tally.count_attribute(attribute, 10);
  }
  void scrape(std::string_view name, std::string_view pods) {
    for (const char& pod : pods)
      send({{"__name__", name}, {"pod", {&pod, 1}}}, {1, 46, to_unix_milliseconds(clock.wall())});
  }
  void end(std::string_view name, std::string_view pods) {
    for (const char& pod : pods) send({{"__name__", name}, {"pod", {&pod, 1}}});
  }
  std::string ask(std::string_view path, std::string_view query, std::string_view files = "") {
    const auto response = answer(*meter, {path, query, files, StopToken()});
    return response ? response->body : "error: " + response.error().message();
  }
  void check(std::string_view query, std::string_view part) {
    const std::string body = ask("cost", query);
    CHECK_MESSAGE(body.contains(part), body);
  }
  double total(std::string_view query, std::string_view member) {
    return JsonDocument::parse(ask("cost", query))->root()["total"][member].number();
  }
  bool breaks(std::string_view remedy, std::string_view expression) {
    const std::string body = ask("cost/try", remedy, "alert: A\nexpr: " + quote(expression));
    CHECK_MESSAGE(body.contains(R"("queries":1,"unchecked":[])"), body);
    return body.contains(R"("broken":1)");
  }
};

}  // namespace

TEST_CASE_FIXTURE(CostFixture, "the cost is only counted for a while after somebody has looked") {
  CHECK_FALSE(Meter(clock, 0).is_counting());
  scrape("a", "123");
  meter->tidy();
  CHECK(total("", "series") == 3);
  clock.advance(31min);
  meter->tidy();
  CHECK_FALSE(meter->is_counting());
  CHECK(meter->items(signal).bytes() == 0);
  CHECK(meter->save().empty());
}

TEST_CASE_FIXTURE(CostFixture, "series that come in their former order are counted unread") {
  const auto read_of = [&](std::string_view pods) {
    Tally tally(*meter, destination);
    tally.begin(signal, family, "");
    std::string read;
    for (const char& pod : pods) {
      if (tally.count_known({&pod, 1}, {})) continue;
      read += pod;
      Tally::Level level(tally);
      level.add({"pod", {&pod, 1}});
      tally.count({});
    }
    return read;
  };
  CHECK(read_of("1234") == "1234");
  CHECK(read_of("1234") == "");
  CHECK(read_of("3412") == "31");
  destination.tenant = "other";
  CHECK(read_of("12") == "12");
  CHECK(total("", "series") == 6);
  CHECK(total("match={pod=\"4\"}", "sent_items") == 3);
}

TEST_CASE_FIXTURE(CostFixture, "a label that new series share is read once per request") {
  scrape("old", "123");
  clock.advance(1min);
  Tally tally(*meter, destination);
  tally.begin(signal, family, "");
  const auto count = [&](std::string_view pod) {
    Tally::Level level(tally);
    level.add({"pod", pod});
    tally.count({});
  };
  for (const char first : {'a', 'b'}) {
    std::string host(1, first);
    Tally::Level level(tally);
    level.add({"host", host});
    count("1");
    // This would show if the text were read again.
    host[0] = 'x';
    count("2");
    host[0] = first;
    // Forgetting the old series gives the labels other numbers.
    meter->items(signal).forget(1);
    count("3");
  }
  CHECK(total("match={host=\"a\"}", "series") == 3);
  CHECK(total("match={host=\"b\",pod=~\"1|2|3\"}", "series") == 3);
  CHECK(total("", "series") == 6);
}

TEST_CASE_FIXTURE(CostFixture, "the cost lists series, bytes and growth by any label") {
  for (const Duration pause : {10s, 3s}) {
    scrape("a", "123");
    scrape("b", "12");
    clock.advance(pause);
  }
  check("by=__name__", R"([{"name":"a","series":3,"growth":0,"values":0,"bytes":13.8,)"
                       R"("sent_items":6,"sent_bytes":276},{"name":"b")");
  check("sort=values&match=b", R"([{"name":"pod","series":2,"growth":0,"values":2,)");
  check("by=job", R"([{"name":"","series":5,)");

  clock.advance(2min);
  scrape("b", "345");
  end("a", "1");
  check("by=__name__&sort=growth", R"([{"name":"b","series":5,"growth":3,)");
  check("by=__name__&q=a", R"([{"name":"a","series":3,"growth":0,)");
  clock.advance(19min);
  scrape("a", "23");
  clock.advance(2min);
  check("by=__name__&q=a", R"([{"name":"a","series":2,"growth":-1,)");
}

TEST_CASE_FIXTURE(CostFixture, "series that come and go cost as long as they are on the bill") {
  for (const std::string_view pods : {"12", "34", "56", "78", "9A"}) {
    scrape("a", "123");
    scrape("b", pods);
    scrape("pushed", pods);
    clock.advance(46s);
    end("b", pods);
  }
  check("by=__name__", R"([{"name":"b","series":10,"growth":4,"values":0,"bytes":4,)");
  check("by=__name__", R"({"name":"pushed","series":10,"growth":4,"values":0,"bytes":2,)");
}

TEST_CASE_FIXTURE(CostFixture, "a series costs each destination and tenant that gets it") {
  scrape("a", "1");
  for (const char* name : {"backend", "other"}) {
    destination = {name, "shop"};
    scrape("a", "12");
  }
  check("by=__tenant_id__", R"([{"name":"shop","series":4,)");
  check("by=__destination__", R"([{"name":"backend","series":3,)");
  check(R"(by=__name__&match={__tenant_id__=""})", R"([{"name":"a","series":1,)");
  CHECK(ask("cost/try", "match=a&without=pod").contains(R"("after":{"series":3,)"));
}

TEST_CASE_FIXTURE(CostFixture, "the cost forgets old series and goes on with the others") {
  scrape("old", "123");
  const size_t bytes = meter->items(signal).bytes();
  for (int minute = 0; minute < 32; ++minute) {
    check("", "total");
    scrape("a", "3");
    clock.advance(1min);
    meter->tidy();
  }
  CHECK(meter->items(signal).bytes() < bytes);
  scrape("a", "34");
  check("by=__name__", R"([{"name":"a","series":2,)");
  check("", R"("sent_seconds":720,)");
  CHECK(total("", "sent_items") == 14);
}

TEST_CASE_FIXTURE(CostFixture, "the cost survives a restart, whose time passes as on the bill") {
  scrape("a", "123");
  clock.advance(10min);
  scrape("a", "34");
  const std::string saved = meter->save();
  clock.advance(11min);
  REQUIRE(meter.emplace(clock, 0).restore(saved));
  scrape("a", "45");
  CHECK(total("match=a", "series") == 3);
  CHECK(total("match=a", "sent_items") == 7);
  clock.advance(10min);
  CHECK(meter.emplace(clock, 0).restore(saved));
  CHECK_FALSE(meter->is_counting());
}

TEST_CASE_FIXTURE(CostFixture, "a crash loses nothing that the cost has counted") {
  std::string folder = std::filesystem::temp_directory_path() / "alloy-cost-XXXXXX";
  REQUIRE(::mkdtemp(folder.data()) != nullptr);
  // The task that saves never runs.
  const auto start = [&] { (void)meter.emplace(clock, 0).resume(folder, {}, Logger(), {}); };
  start();
  CHECK(total("", "series") == 0);
  scrape("a", "1231");
  start();
  scrape("a", "34");
  start();
  start();
  CHECK(total("match=a", "series") == 4);
  CHECK(total("match=a", "sent_items") == 6);
  CHECK(total("match=a", "sent_bytes") == 6 * 46);
  std::filesystem::remove_all(folder);
}

TEST_CASE_FIXTURE(CostFixture, "a flood is counted within 2 % and within the memory") {
  constexpr size_t memory = 10 << 20;
  meter.emplace(clock, memory);
  check("", "total");
  scrape("steady", "123");
  for (int i = 0; i < 120'000; ++i) send({{"__name__", "flood"}, {"id", std::to_string(i)}});
  for (int i = 0; i < 2'000; ++i) {
    destination.tenant = std::string(200, 'x') + std::to_string(i);
    send({{"__name__", destination.tenant}, {"job", destination.tenant}});
  }
  CHECK(meter->items(signal).bytes() < memory / 10 + 4096);
  const std::string saved = meter->save();
  REQUIRE(meter.emplace(clock, memory).restore(saved));
  CHECK(total("match=steady", "series") == 3);
  CHECK(total("match=flood", "series") == doctest::Approx(120'000).epsilon(0.02));
  CHECK(total("", "sent_bytes") == 122'003 * 46);
}

TEST_CASE_FIXTURE(CostFixture,
                  "a tried rule leaves up alone unless it names it, and says what to check") {
  for (const char* name : {"up", "build_info", "faults", "hits_total"}) scrape(name, "123");
  const std::string body = ask("cost/try", R"(match={pod!=""}&without=pod)");
  CHECK(body.contains(R"("after":{"series":6,)"));
  CHECK(body.contains(R"(mean anything:\n// \"build_info\"\n)"));
  CHECK(body.contains(R"(says otherwise:\n// \"faults\"\n)"));
  CHECK(ask("cost/try", "match=up&without=pod").contains(R"("after":{"series":1,)"));
  CHECK(ask("cost/try", R"(match={pod!=""}&action=drop)").contains(R"("after":{"series":3,)"));
  CHECK_FALSE(breaks(R"(match={pod!=""}&without=pod)", "up == 0"));
  CHECK(breaks("match=up&without=pod", "up == 0"));
}

TEST_CASE_FIXTURE(CostFixture, "a tried rule says what it would save, and how it is written") {
  scrape("a", "123");
  scrape("b", "12");
  const std::string body = ask("cost/try", "match=a&without=pod");
  CHECK(body.contains(R"("before":{"series":3,)"));
  CHECK(body.contains(R"("after":{"series":1,"bytes":0.6})"));
  CHECK(body.contains(R"(match   = \"a\"\n\twithout = [\"pod\"])"));
  for (const char* wrong :
       {"without=pod", "match=a", "match=a&without=le", "match={&by=pod", "match=a&action=keep",
        "signal=logs&by=a", R"(match={__tenant_id__=""}&action=drop)"})
    CHECK(ask("cost/try", wrong).starts_with("error: "));
  for (const char* wrong : {"signal=events", "sort=age", "match={"}) check(wrong, "error: ");
}

TEST_CASE_FIXTURE(CostFixture,
                  "an aggregation only spares the queries that add up the same labels") {
  scrape("a_total", "123");
  const std::string_view rule = R"(match=a_total{job=""}&without=pod)";
  for (const std::string_view query :
       {"sum(rate(a_total[5m] offset 3m)) > $limit",
        "SUM BY\n(job) (8 * rate(a_total{code='500'}[1h]) / 2)",
        "sum(increase(a_total[$__range] offset $shift)) without (pod, x)", "absent(a_total)",
        "topk($n, sum by (le) (rate({'a_total', pod=~'.*'}[5m])))", "a_total{job='other'}",
        "b # a_total", "sum(rate(a_total[5m] offset 3m)) < 9", "label_values(a_total, job)",
        "b / on (a_total) c{d='a_total'}"})
    CHECK_MESSAGE(!breaks(rule, query), query);
  for (const std::string_view query : {"rate(a_total[5m])",
                                       "sum(rate(a_total[5m])) by (pod)",
                                       "sum without (x) (rate(a_total[5m]))",
                                       "sum(rate(a_total{pod=~'$pod'}[5m]))",
                                       "max(rate(a_total[5m]))",
                                       "sum(a_total)",
                                       "sum(rate(a_total[5m]) > 1)",
                                       "sum(1 / rate(a_total[5m]))",
                                       "sum(rate(a_total[1m]))",
                                       "sum(irate(a_total[5m] offset 3m))",
                                       "sum(rate(a_total[5m]) * on (pod) b)",
                                       "sum by ($x) (rate(a_total[5m]))",
                                       "sum(rate(a_total{$filter}[5m]))",
                                       "count({__name__=~'a_.*'})",
                                       "{pod='1'}",
                                       "a_${kind}",
                                       "sum(rate(a_total[60]))",
                                       "sum(rate(a_total[1m:10s]))",
                                       "a_total{code='unseen'} > 0",
                                       "label_values(a_total, pod)",
                                       "sum(rate(a_total[5m])) <= 9"})
    CHECK_MESSAGE(breaks(rule, query), query);
  scrape("g", "123");
  for (const char* query : {"sum(delta(g[5m]))", "sum(deriv(g[5m]))", "sum(rate(g[5m]))",
                            "sum(last_over_time(g[1h]))", "sum(avg_over_time(g[1h]))"})
    CHECK_MESSAGE(breaks("match=g&without=pod", query), query);
  CHECK_FALSE(breaks("match=g&without=pod", "histogram_count(sum(rate(g[5m])))"));
  CHECK(ask("cost/try", rule, "alert: A\nexpr: b\nnote: '{{ query \"g\" }}'")
            .contains("is a template with a query"));
}

TEST_CASE_FIXTURE(CostFixture, "the lag of totals breaks queries that a low rate would mislead") {
  for (const char* name : {"a_total", "b_total", "ready"}) scrape(name, "123");
  const std::string_view rule = "match=a_total&without=pod";
  const auto breaks_form = [&](std::string_view remedy, std::string_view form) {
    return breaks(remedy, fmt::format(fmt::runtime(form), "sum(rate(a_total[5m]))",
                                      "sum(rate(b_total[5m]))", "sum(rate(a_total[5m] offset 3m))",
                                      "sum(rate(b_total[5m] offset 3m))"));
  };
  for (const char* form :
       {"{0} > 5", "1 - {0} / {1} > 0.01", "{1} - {0} > 1", "270 > {0}", "{0} < 0.9 * {2}",
        "{0} / {2} < 0.9", "absent({0} > 5)", "sum(rate(a_total[5m] offset 1s)) < 5",
        "100 - {0} > 5", "histogram_count({0}) < 5", "{0} / sum(rate(a_total[1h])) < 0.8",
        "{0} / {0} > 0.1 and {0} < 9", "abs({0} - 100) > 10", "{0} * -1 > -10", "({0}-9)^2 > 1",
        "sum(rate(a_total[10m])) / {0} > 1.1", "{0} / {0} < 1"})
    CHECK_MESSAGE(breaks_form(rule, form), form);
  for (const char* form :
       {"{2} > 5", "{2} / {3} < 0.9", "5 > {2}", "{0} / {0}", "histogram_quantile(0.9, {0}) < 1"})
    CHECK_MESSAGE(!breaks_form(rule, form), form);
  const std::string_view both = R"(match={__name__=~"._total"}&without=pod)";
  CHECK(breaks_form(both, "1 - {0} / {1} > 0.01"));
  CHECK_FALSE(breaks_form(both, "1 - {0} / {1}"));

  const auto has_broken = [&](std::string_view file) {
    return ask("cost/try", rule, file).contains(R"("broken":1)");
  };
  CHECK(has_broken("record: r\nexpr: sum(rate(a_total[5m]))"));
  CHECK(has_broken("title: T\nrecord: {metric: r}\ndata: [{expr: 'sum(rate(a_total[5m]))'}]"));
  CHECK(has_broken("alert: a\nfor: 2m\nexpr: sum(rate(a_total[5m])) > 90"));
  CHECK(has_broken("alert: a\nfor: 0s\nexpr: sum(rate(a_total[5m])) > 90"));
  CHECK(has_broken("targets: [{expr: 'sum(rate(a_total[5m]))'}]\nalert: {evaluator: {type: lt}}"));
  CHECK_FALSE(has_broken("record: r\nexpr: sum(rate(a_total[5m] offset 3m))"));
  const std::string grafana = R"json({"title": "T", "condition": "C", "data": [
    {"model": {"expr": "sum(rate(a_total[5m]))"}}, {"model": )json";
  CHECK(has_broken(grafana + R"({"conditions": [{"evaluator": {"type": "lt"}}]}}]})"));
  CHECK(has_broken(grafana + R"({"type": "math", "expression": "$A < 5"}}]})"));
  CHECK(has_broken(grafana + R"({"conditions": [{"evaluator": {"type": "gt"}}]}}]})"));
  const char* two = "{title: T, condition: C, data: [{expr: sum(ready)}, {expr: sum(wanted)}]}";
  CHECK(ask("cost/try", "match=ready&without=pod", std::string("- ") + two).contains("will lag"));
  CHECK(ask("cost/try", rule, R"({"name": "f", "type": "adhoc", "filters": [{"key": "pod"}]})")
            .contains("its saved filters"));
}

TEST_CASE_FIXTURE(CostFixture, "a rule that takes a part of what a query combines breaks it") {
  for (const char* code : {"200", "500"}) {
    send({{"__name__", "r_total"}, {"code", code}, {"pod", "1"}});
    send({{"__name__", "h_bucket"}, {"le", code}, {"pod", "1"}});
  }
  scrape("g", "12");
  const char* ratio = "sum(rate(r_total{code='500'}[5m])) / sum(rate(r_total[5m]))";
  CHECK(breaks(R"(match=r_total{code="500"}&without=pod)", ratio));
  CHECK(breaks(R"(match=r_total{pod=~"1|2"}&without=pod)", ratio));
  CHECK_FALSE(breaks("match=r_total&without=pod", ratio));
  CHECK_FALSE(
      breaks(R"(match=r_total{code="500"}&without=pod)", "sum(rate(r_total[5m] offset 3m)) > 9"));
  CHECK_FALSE(
      breaks(R"(match=r_total{job=""}&without=pod)",
             "sum by (job) (rate(r_total{code='500'}[5m])) / sum(rate(r_total{job=''}[5m]))"));
  const char* others = "sum(rate(r_total{code!='200'}[5m] offset 3m)) > 1";
  CHECK(breaks(R"(match=r_total{code="200"}&without=code,pod)", others));
  CHECK(breaks(R"(match=r_total{code="200"}&by=job)", others));
  CHECK_FALSE(breaks(R"(match=r_total{code="200"}&without=pod)", others));
  CHECK_FALSE(breaks(R"(match=r_total{code="200"}&without=code,pod)", "r_total{code='500'}"));
  CHECK_FALSE(
      breaks(R"(match=r_total{code="200"}&without=code,pod)", "r_total{code!='200',pod!=''}"));
  const char* quantile = "histogram_quantile(0.9, sum by (le) (rate(h_bucket[5m]))) > 1";
  CHECK(breaks(R"(match=h_bucket{le="200"}&without=pod)", quantile));
  CHECK_FALSE(breaks("match=h_bucket&without=pod", quantile));
  CHECK(breaks("match=g&without=pod", "sum(up) - sum(g) > 0"));
  for (const auto& [alert, broken] : {std::pair("r / sum(up) < 1", 1), {"r < 1", 0}}) {
    const auto rules =
        fmt::format("rules:\n- {{record: r, expr: sum(g)}}\n- {{alert: A, expr: {}}}", alert);
    CHECK(ask("cost/try", "match=g&without=pod", rules)
              .contains(fmt::format("\"broken\":{}", broken)));
  }
  CHECK_FALSE(breaks("match=g&without=pod", "sum(up offset 3m) - sum(g offset 3m) > 0"));
}

TEST_CASE_FIXTURE(CostFixture, "a sender keeps its account when its credentials change") {
  const int senders[3] = {};
  const auto account = [&](int sender, const char* component, const char* credentials) {
    return meter->account_of({&senders[sender], component, "backend", credentials});
  };
  CHECK(account(0, "a", "#1") == "#1");
  CHECK(account(1, "a", "#2") == "#2");
  CHECK(account(0, "a", "#3") == "#1");
  CHECK(account(2, "b", "#3") == "#1");
  const std::string saved = meter->save();
  REQUIRE(meter.emplace(clock, 0).restore(saved));
  CHECK(account(2, "a", "#2") == "#2");
  CHECK(account(0, "c", "#5") == "#5");
  CHECK(account(1, "a", "#4") == "#1");
}

TEST_CASE_FIXTURE(CostFixture, "queries are checked with the types that senders have declared") {
  for (const char* name : {"hits", "thread_count"}) {
    scrape(name, "123");
    meter->items(signal).note_type(name, Table::Declared::otherwise);
  }
  CHECK(breaks("match=hits&without=pod", "sum(hits) < 9"));
  CHECK(breaks("match=hits&without=pod", "sum({__name__=~'hi.*'}) < 9"));
  CHECK_FALSE(breaks("match=hits&without=pod", "sum(rate(hits[5m]))"));
  CHECK_FALSE(breaks("match=thread_count&without=pod", "sum(thread_count)"));
  meter->items(signal).note_type("thread_count", Table::Declared::as_named);
  CHECK(breaks("match=thread_count&without=pod", "sum(thread_count)"));
}

TEST_CASE_FIXTURE(CostFixture,
                  "queries find OTLP metrics under the names that backends give them") {
  family = otlp_family;
  send({{"__name__", "http.duration"}, {"http.route", "/"}, {"user.id", "1"}});
  const char* query = "sum by (http_route) (rate(http_duration_seconds_count[5m]))";
  CHECK(breaks("match=http.duration&without=http.route", query));
  CHECK_FALSE(breaks("match=http.duration&without=user.id", query));
  CHECK(breaks(R"(match={"user.id"="1"}&action=drop)", "absent(target_info)"));
  for (const auto& [sent, stored] : {std::pair("cpu.usage.total", "cpu_usage_nanoseconds_total"),
                                     std::pair("nginx.total_requests", "nginx_requests_total"),
                                     std::pair("2xx..responses", "_2xx_responses_total")}) {
    send({{"__name__", sent}});
    const std::string drop = fmt::format(R"(match={{"{}"}}&action=drop)", sent);
    CHECK_MESSAGE(breaks(drop, stored), sent);
    CHECK_FALSE(breaks(drop, "cpu_usage_system"));
  }
}

TEST_CASE_FIXTURE(CostFixture, "no saving adds up OTLP, since that is done within a request") {
  family = otlp_family;
  scrape("a", "123");
  const std::string body = ask("cost/savings", "", "expr: sum(a)");
  CHECK(body.contains(R"("without":[])"));
  CHECK_FALSE(body.contains(R"("without":["pod"])"));
  CHECK(ask("cost/try", "match=a&without=pod").contains("sum jumps"));
}

TEST_CASE_FIXTURE(CostFixture, "no saving adds up the replicas of a sender") {
  for (const char* pod : {"1", "2"})
    for (const char* replica : {"a", "b"})
      send({{"__name__", "a"}, {"pod", pod}, {"prometheus_replica", replica}});
  CHECK(ask("cost/savings", "", "expr: sum(a)").contains(R"("without":["pod"])"));
  CHECK(ask("cost/try", "match=a&without=pod").contains("it needs replica_label"));
}

TEST_CASE_FIXTURE(CostFixture, "one of several files that can't be read is listed as unchecked") {
  CHECK(ask("cost/savings", "",
            R"({"files":[{"name":"a","text":"b: c: d"},{"name":"b","text":"expr: up"}]})")
            .contains(R"("queries":1,"unchecked":["a: )"));
}

TEST_CASE_FIXTURE(CostFixture, "a stage breaks the queries of its streams") {
  signal = Signal::logs;
  family = "loki";
  send({{"app", "shop"}, {"zone", "a"}}, {.bytes = 20}, "trace_id");
  clock.advance(10s);
  check("signal=logs&by=app", R"([{"name":"shop","series":1,"growth":0,"values":0,"bytes":2,)");
  const char* drop = R"(signal=logs&match={__service__="shop"}&action=drop)";
  CHECK(breaks(drop, R"(rate({zone="a"} |= "x" | json [5m]))"));
  CHECK(breaks(drop, R"({app="shop", level="unseen"})"));
  CHECK(breaks(drop, R"({zone="a", level="unseen"})"));
  CHECK_FALSE(breaks(drop, R"({zone="b", level="unseen"})"));
  CHECK_FALSE(breaks(drop, R"({app="bank"})"));
  CHECK(breaks(drop, R"({service_name="a"})"));
  CHECK(ask("cost/try", drop, "expr: up == 0").contains(R"("queries":0,)"));
  CHECK(ask("cost/try", R"(signal=traces&match={route!="/"}&action=drop)").starts_with("error"));
  CHECK(breaks("signal=logs&without=trace_id", R"({app="shop"} | trace_id="1")"));
  CHECK_FALSE(breaks("signal=logs&without=trace_id", R"({app="shop"})"));
  CHECK(ask("cost/try", "signal=logs&without=trace_id").contains(R"("series":1,"bytes":1})"));
}

TEST_CASE_FIXTURE(CostFixture,
                  "savings that break nothing come first, and the others name what breaks") {
  scrape("single", "123456");
  scrape("summed", "1234");
  scrape("unused", "12");
  const char* rules = "- record: top\n  expr: max(single)\n---\n- alert: High\n  expr: top > 1\n";
  const char* dashboard = R"json({"title": "Shop", "panels": [{"title": "Row", "panels": [
    {"title": "Load", "targets":
      [{"expr": "sum(summed)"}, {"expr": "rate($metric[5m])"}]}]}]})json";
  const std::string body =
      ask("cost/savings", "",
          fmt::format(R"({{"files":[{{"name":"r","text":{}}},{{"name":"d","text":{}}}]}})",
                      quote(rules), quote(dashboard)));
  size_t place = 0;
  for (const std::string_view part :
       {R"(["d, Shop: panel \"Load\": a variable chooses the metric"])",
        R"("match":"summed","without":["pod"])", R"("match":"unused","without":[])",
        R"("match":"single")", R"("kind":"recording rule","name":"top","place":"r:2")",
        R"("kind":"alert","name":"High","place":"r:5")", R"("match":"summed","without":[])",
        R"("kind":"panel","name":"Load")"}) {
    place = body.find(part, place);
    REQUIRE_MESSAGE(place != std::string::npos, part, body);
  }
  CHECK(ask("cost/savings", "", "a: 1\n---\nb: c: d").starts_with("error: body: yaml: line 3"));
}

}  // namespace alloy::cost
