#include "services/pages/pages_api.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/memory/memory_ceiling.h"
#include "services/pages/api_answers.h"
#include "services/pages/discovery_api.h"
#include "services/pages/targets_api.h"
#include "signals/relabel.h"
#include "signals/targets.h"
#include "text/json_document.h"
#include "values/capsule.h"

namespace alloy::pages {
namespace {

// A scraper, a relabelling component and two writers, one of which loses what it gets.
struct SmallProgram final : ComponentDirectory {
  std::vector<ComponentInfo> components;
  std::map<std::string, ComponentValues, std::less<>> values;
  MetricRegistry broken{{{"component_id", "loki.write.broken"}, {"component_path", "/"}}};
  MetricRegistry source{{{"component_id", "loki.source.file.a"}, {"component_path", "/"}}};

  SmallProgram() {
    add("loki.source.file", "a", {"loki.process.p"});
    add("loki.process", "p", {"loki.write.broken"});
    add("loki.write", "broken", {});
    components.front().role = Role::source;
    components.back().role = Role::destination;
    add("discovery.relabel", "d", {});
    source.counter("loki_source_file_read_lines_total", "", flow::in(flow::logs)).add(100);
    broken
        .counter("loki_write_dropped_entries_total", "", flow::lost(flow::logs),
                 {{"reason", "rate_limited"}})
        .add(40);
  }
  void add(std::string name, std::string label, std::vector<std::string> to) {
    components.push_back({.name = name,
                          .local_id = name + "." + label,
                          .label = label,
                          .health = {.state = HealthState::healthy, .message = "started"},
                          .data_flow_edges_to = std::move(to)});
  }

  Result<std::vector<ComponentInfo>> list_components(std::string_view) const override {
    return components;
  }
  std::optional<ComponentInfo> find_component(std::string_view id) const override {
    for (const auto& one : components)
      if (one.local_id == id) return one;
    return std::nullopt;
  }
  std::vector<std::string> unhealthy_components() const override { return {}; }
  bool has_component(std::string_view id) const override { return find_component(id).has_value(); }
  std::optional<ComponentValues> values_of(std::string_view id) const override {
    const auto found = values.find(id);
    return found == values.end() ? std::nullopt : std::optional(found->second);
  }
  void collect_component_metrics(MetricSink& out) const override {
    broken.collect(out);
    source.collect(out);
  }
};

struct OneTarget final : ScrapeSource {
  std::vector<ScrapedTarget> scraped_targets() const override {
    return {{.key = 0xAB,
             .url = "http://10.0.0.1/metrics",
             .labels = LabelSet({{"job", "shop"}}),
             .health = "down",
             .last_error = "connection refused"}};
  }
  TargetCounts count_targets() const override { return {.down = 1, .error = "connection refused"}; }
  static Task<Result<TargetAnswer>> answer() {
    co_return TargetAnswer{.status_line = "200 OK",
                           .body_bytes = 4,
                           .body = "x 1\n",
                           .series_total = 1,
                           .series = {{LabelSet({{"__name__", "x"}}), 1}}};
  }
  FetchTarget fetch_of(uint64_t key) const override {
    if (key != 0xAB) return {};
    return [](StopToken) { return answer(); };
  }
};

// Everything belongs to the other node.
struct OtherNode final : Cluster {
  std::shared_ptr<const ClusterView> view() const override {
    return std::make_shared<const ClusterView>(
        ClusterView{.ring = cluster::Ring({"node-b"}), .self = "node-a"});
  }
  Subscription subscribe(std::function<void()>) override { return {}; }
};

struct PagesApiFixture {
  Executor executor{1};
  ManualClock clock;
  SmallProgram program;
  ScrapedTargets targets;
  OneTarget target;
  std::shared_ptr<void> added = targets.add("prometheus.scrape.s", target);
  OtherNode other_node;
  ProgramWatch watch{{.clock = clock,
                      .components = [this] { return &program; },
                      .remote_components = [] { return nullptr; },
                      .targets = &targets,
                      .cluster = &other_node}};
  StopSource end;
  HttpRouter router;

  PagesApiFixture() {
    const ClientEvaluations clients{executor.blocking(), clock, end.get_token()};
    const auto directory_of = [this](std::string_view) { return &program; };
    PagesApi{.version = "v1",
             .watch = watch,
             .directory_of = directory_of,
             .peers = [] { return std::vector<Peer>{{.name = "n", .is_self = true}}; },
             .clock = clock}
        .add_routes(router, "/api/v1/", clients);
    DiscoveryApi{.watch = watch, .directory_of = directory_of}.add_routes(router, "/api/v1/",
                                                                          clients);
    TargetsApi{.watch = watch, .targets = targets, .directory_of = directory_of}.add_routes(
        router, "/api/v1/", clients);
    clock.advance(20s);
  }

  static Task<> ask(const HttpRouter* router, net::ServerRequest request,
                    net::ServerResponse* into) {
    *into = co_await router->handle(std::move(request));
  }
  net::ServerResponse send(std::string method, std::string path, std::string query = "") {
    net::ServerResponse response;
    net::ServerRequest request;
    request.method = std::move(method);
    request.path = "/api/v1/" + std::move(path);
    request.query = std::move(query);
    executor.run(ask(&router, std::move(request), &response));
    return response;
  }
  JsonDocument get(std::string path, std::string query = "") {
    const auto response = send("GET", std::move(path), std::move(query));
    CHECK(response.status == 200);
    auto document = JsonDocument::parse(response.body);
    REQUIRE(document.has_value());
    return *std::move(document);
  }
};

TEST_CASE("each route has a ceiling of memory without asking for one") {
  PagesApiFixture f;
  const auto take_all = [] {
    MemoryCeiling::require(size_t{1} << 40);
    return net::ServerResponse();
  };
  const ClientEvaluations clients{f.executor.blocking(), f.clock, f.end.get_token()};
  f.router.add("/api/v1/at_once", [&](net::ServerRequest) { return ready(take_all()); });
  f.router.add("/api/v1/in_turn",
               clients.page([&](const auto&, const auto&) { return take_all(); }));
  for (const char* path : {"at_once", "in_turn"}) {
    const net::ServerResponse response = f.send("GET", path);
    CHECK(response.status == 500);
    CHECK(response.body.contains("MiB of memory"));
  }
}

TEST_CASE("values that are written later get their commas, and end with a stop") {
  StopSource stop;
  int calls = 0;
  const auto answer = [&](int calls_until_stop) {
    JsonWriter json;
    json.open('[').count(0).later([&](JsonWriter& out) {
      if (++calls == calls_until_stop) stop.request_stop();
      if (calls < 3) out.count(calls);
      return calls < 3 || (calls_until_stop > 0 && calls < 1000);
    });
    return json_answer(json.count(3).close(']'), stop.get_token());
  };
  CHECK(answer(0).body == "[0,1,2,3]");
  CHECK(answer(100).body.contains("the request was stopped"));
  CHECK(calls < 200);
}

TEST_CASE("a search has a limit, and no list is begun when the program ends") {
  PagesApiFixture f;
  std::string words = "q=a";
  for (int i = 1; i < 32; ++i) words += "+a";
  for (const char* list : {"components", "targets", "discovery"}) {
    CHECK(f.send("GET", list, words).status == 200);
    CHECK(f.send("GET", list, words + "+a").body.contains("32 words"));
    CHECK(f.send("GET", list, "q=" + std::string(2049, 'a')).status == 400);
  }
  f.end.request_stop();
  for (const char* page : {"components", "components/x", "graph", "targets", "discovery"})
    CHECK(f.send("GET", page).body.contains("was stopped"));
}

TEST_CASE(
    "rules that drop everything, and scrapes and patterns that find nothing, need attention") {
  PagesApiFixture f;
  const auto with = [](std::string name, std::vector<Value> list) {
    return Value::object(Object::sorted({{std::move(name), Value::array(std::move(list))}}));
  };
  f.program.add("prometheus.scrape", "none", {});
  f.program.add("local.file_match", "none", {});
  f.program.add("local.file_match", "some", {});
  f.program.values["prometheus.scrape.none"].arguments = with("targets", {});
  f.program.values["local.file_match.none"].exports = with("targets", {});
  f.program.values["local.file_match.some"].exports = with("targets", {Value()});
  f.program.values["discovery.relabel.d"] = {with("targets", {Value()}), with("output", {})};
  f.program.source.counter("examined", "", flow::examined(flow::logs)).add(7);
  f.program.source.remove("loki_source_file_read_lines_total", {});
  std::map<std::string, std::string> why;
  for (const ComponentState& component : f.watch.look()->components)
    if (component.concern == Concern::warning) why[component.id] = component.why;
  CHECK(why ==
        std::map<std::string, std::string>{{"discovery.relabel.d", "its rules drop every target"},
                                           {"local.file_match.none", "its patterns match no file"},
                                           {"loki.source.file.a", "its rules drop everything"},
                                           {"prometheus.scrape.none", "it has no targets"}});
}

TEST_CASE("the overview names what is lost, where and why") {
  PagesApiFixture f;
  const JsonDocument document = f.get("overview");
  const JsonNode overview = document.root();
  CHECK(overview["signals"].elements().size() == 1);
  const JsonNode logs = overview["signals"].elements()[0];
  CHECK(logs["signal"].text() == "logs");
  CHECK(logs["in"].number() == 5);
  CHECK(logs["lost"].number() == 2);
  const JsonNode loss = overview["losses"].elements().at(0);
  CHECK(loss["component"].text() == "loki.write.broken");
  CHECK(loss["reason"].text() == "rate_limited");
  CHECK(overview["concerns"].elements().at(0)["concern"].text() == "failure");
  CHECK(overview["components"]["failure"].integer() == 1);
}

TEST_CASE("components come in pages, the worst first, and can be searched and sorted") {
  PagesApiFixture f;
  CHECK(f.get("components").root()["total"].integer() == 4);
  CHECK(f.get("components").root()["items"].elements()[0]["id"].text() == "loki.write.broken");
  const JsonDocument page = f.get("components", "sort=id&offset=1&limit=2");
  REQUIRE(page.root()["items"].elements().size() == 2);
  CHECK(page.root()["items"].elements()[0]["id"].text() == "loki.process.p");
  const JsonDocument found = f.get("components", "q=FILE%20source");
  CHECK(found.root()["total"].integer() == 1);
  CHECK(f.send("GET", "components", "sort=colour").status == 400);
  CHECK(f.send("GET", "components", "limit=many").body == R"({"error":"limit must be a number"})");
}

TEST_CASE("a component's page knows what is beside it, and an unknown one is an error") {
  PagesApiFixture f;
  CHECK(f.get("components/loki.process.p").root()["state"]["health"]["message"].text() ==
        "started");
  CHECK(f.send("GET", "components/loki.process.q").status == 404);
  CHECK(f.send("GET", "components/loki.process.q", "with=values").status == 404);
}

TEST_CASE("passwords within URLs are not shown") {
  PagesApiFixture f;
  f.program.components[0].arguments = R"([{"value":"http://ann:secret@host/x"}])";
  const std::string shown = f.send("GET", "components/loki.source.file.a", "with=values").body;
  CHECK(shown.contains("http://ann:xxxxx@host/x"));
}

TEST_CASE("what no component counts on an edge is what came in before") {
  PagesApiFixture f;
  const JsonDocument document = f.get("graph");
  const auto edges = document.root()["edges"].elements();
  REQUIRE(edges.size() == 2);
  CHECK(edges[0]["rates"]["logs"].number() == 5);
  CHECK(edges[1]["rates"]["logs"].number() == 5);
  CHECK(f.get("graph", "around=discovery.relabel.d").root()["nodes"].elements().size() == 1);
}

TEST_CASE("only what is being scraped can be fetched") {
  PagesApiFixture f;
  const JsonDocument document = f.get("targets", "state=down");
  const JsonNode target = document.root()["list"]["items"].elements().at(0);
  CHECK(target["error"].text() == "connection refused");
  CHECK(document.root()["pools"].elements().at(0)["down"].integer() == 1);
  CHECK(f.get("targets", "state=up").root()["list"]["total"].integer() == 0);
  const std::string key(target["target"].text());
  const auto answer =
      f.send("POST", "targets/fetch", "component=prometheus.scrape.s&target=" + key);
  CHECK(answer.status == 200);
  CHECK(answer.body.find(R"("body":"x 1\n")") != std::string::npos);
  CHECK(f.send("POST", "targets/fetch", "component=prometheus.scrape.s&target=ac").status == 404);
  CHECK(f.send("POST", "targets/fetch", "component=other&target=" + key).status == 404);
  CHECK(f.send("POST", "targets/fetch", "target=http://127.0.0.1/").status == 400);
  CHECK(f.send("GET", "targets/fetch", "component=prometheus.scrape.s&target=" + key).status ==
        404);
}

TEST_CASE("targets that another node scrapes are there with its name") {
  PagesApiFixture f;
  const auto shared = std::make_shared<const Targets>(
      std::vector<Target>{LabelSet({{"__address__", "10.0.0.2:80"}, {"zone", "a"}})});
  const auto arguments = [&](bool is_shared) {
    return Value::object(Object::sorted(
        {{"clustering", Value::object(Object::sorted({{"enabled", Value::boolean(is_shared)}}))},
         {"metrics_path", Value::string("/metrics")},
         {"scheme", Value::string("https")},
         {"targets", Value::array(shared)}}));
  };
  f.program.values["prometheus.scrape.s"] = {.arguments = arguments(false)};
  CHECK(f.get("targets").root()["list"]["total"].integer() == 1);
  f.clock.advance(20s);
  f.program.values["prometheus.scrape.s"] = {.arguments = arguments(true)};
  CHECK(f.get("targets").root()["list"]["total"].integer() == 2);
  const JsonDocument found = f.get("targets", "state=elsewhere");
  CHECK(found.root()["pools"].elements().at(0)["elsewhere"].integer() == 1);
  const JsonNode target = found.root()["list"]["items"].elements().at(0);
  CHECK(target["node"].text() == "node-b");
  CHECK(target["url"].text() == "https://10.0.0.2:80/metrics");
  CHECK(target["labels"]["zone"].text() == "a");
}

TEST_CASE("discovery shows the dropped targets with the rule that dropped them") {
  PagesApiFixture f;
  RelabelRule mark{.target_label = "zone", .replacement = "a"};
  RelabelRule drop{.source_labels = {"job"},
                   .regex = RegularExpression::known("old"),
                   .action = RelabelAction::drop};
  const auto targets = std::make_shared<const Targets>(
      std::vector<Target>{LabelSet({{"job", "shop"}}), LabelSet({{"job", "old"}})});
  const auto rules = std::make_shared<const RelabelRules>(std::vector{mark, drop});
  f.program.values["discovery.relabel.d"] = {
      .arguments = Value::object(Object::sorted({{"targets", Value::array(targets)}})),
      .exports =
          Value::object(Object::sorted({{"rules", encapsulate<const RelabelRules>(rules)}}))};
  const JsonDocument all = f.get("discovery");
  CHECK(all.root()["found"].integer() == 2);
  CHECK(all.root()["dropped"].integer() == 1);
  CHECK(all.root()["list"]["items"].elements()[0]["after"]["zone"].text() == "a");
  const JsonDocument dropped = f.get("discovery", "state=dropped");
  const JsonNode one = dropped.root()["list"]["items"].elements().at(0);
  CHECK(one["dropped_by"]["rule"].integer() == 2);
  CHECK(one["dropped_by"]["text"].text() == "drop if job matches old");
  const JsonDocument document = f.get("discovery/steps", "component=discovery.relabel.d&index=1");
  const auto steps = document.root()["steps"].elements();
  REQUIRE(steps.size() == 2);
  CHECK(steps[0]["labels"]["zone"].text() == "a");
  CHECK(steps[1]["dropped"].boolean());
  CHECK(f.send("GET", "discovery/steps", "component=discovery.relabel.d&index=2").status == 404);
}

}  // namespace
}  // namespace alloy::pages
