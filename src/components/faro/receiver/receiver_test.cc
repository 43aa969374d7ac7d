// faro.receiver as browsers see it.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "components/faro/receiver/rate_limits.h"
#include "net/http/client/http_client.h"
#include "net/http/server/http_server.h"
#include "signals/logs_receiver.h"
#include "signals/series.h"

namespace alloy {

extern const ComponentType faro_receiver;

namespace faro::receiver {
namespace {

struct Lines final : LogsReceiver {
  explicit Lines(SeriesStore& series) : store(series) {}
  Result<> receive(const LogBatch& batch) override {
    const MutexLock lock(mutex);
    for (const LogEntry& entry : batch.entries)
      lines.push_back(store.describe(*entry.labels) + " " + std::string(entry.line));
    return {};
  }
  std::vector<std::string> all() {
    const MutexLock lock(mutex);
    return lines;
  }
  SeriesStore& store;
  Mutex mutex;
  std::vector<std::string> lines GUARDED_BY(mutex);
};

struct Traces final : Receiver<otlp::Batch> {
  Result<> receive(const otlp::Batch& batch) override {
    if (is_full) return fail("no room", ErrorKind::full);
    items += batch.items;
    return {};
  }
  std::atomic<bool> is_full = false;
  std::atomic<size_t> items = 0;
};

struct Fixture {
  SeriesStore store;
  std::shared_ptr<Lines> lines = std::make_shared<Lines>(store);
  std::shared_ptr<Traces> traces = std::make_shared<Traces>();
  ComponentHarness harness{faro_receiver};
  uint16_t port = 0;

  Fixture() {
    harness.services().add<SeriesStore>(store);
    harness.variables().set("lines", encapsulate<LogsReceiver>(lines));
    harness.variables().set("traces", encapsulate<Receiver<otlp::Batch>>(traces));
  }
  // On a port that was free a moment ago; another one if somebody else was quicker.
  void start(const std::string& server = {}, const std::string& more = {}) {
    for (int i = 0; i < 20; ++i) {
      port = (*net::HttpServer::create(harness.executor().any(), {}, {}))->port();
      const auto updated = harness.update(fmt::format(
          "server {{\nlisten_port = {}\n{}\n}}\n{}\noutput {{\nlogs = [lines]\ntraces = "
          "[traces]\n}}\nsourcemaps {{\ndownload = false\n}}",
          port, server, more));
      INFO((updated ? std::string() : updated.error().message()));
      REQUIRE(updated);
      if (harness.health().state == HealthState::healthy) break;
    }
    harness.start();
  }
  net::Response send(std::string method, std::string_view body, net::Headers headers = {}) {
    const std::shared_ptr<net::HttpClient> client =
        *net::HttpClient::create(harness.executor().any(), {});
    net::Response response;
    harness.executor().run(fetch(client,
                                 {.method = std::move(method),
                                  .url = fmt::format("http://127.0.0.1:{}/collect", port),
                                  .headers = std::move(headers),
                                  .body = body},
                                 &response));
    return response;
  }
  static Task<> fetch(std::shared_ptr<net::HttpClient> client, net::Request request,
                      net::Response* into) {
    auto response = co_await client->fetch(std::move(request), {});
    if (response) *into = *std::move(response);
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "logs become lines with labels from fields, traces go on") {
  start({}, R"(extra_log_labels = {app_name = "", kind = "", none = "", source = "faro"})");
  const auto answer = send("POST", R"({"meta": {"app": {"name": "shop"}},
    "logs": [{"message": "hello you", "timestamp": "2024-05-06T07:08:09Z"}],
    "traces": {"resourceSpans": [{"scopeSpans": [{"spans": [{"name": "GET"}]}]}]}})");
  CHECK(answer.status == 202);
  CHECK(answer.body == "ok");
  CHECK(lines->all() ==
        std::vector<std::string>{R"({app_name="shop", kind="log", source="faro"} )"
                                 R"(timestamp="2024-05-06 07:08:09 +0000 UTC" kind=log )"
                                 R"(message="hello you" app_name=shop browser_mobile=false)"});
  CHECK(traces->items == 1);
  CHECK(harness.metric("faro_receiver_logs_total") == 1);
}

TEST_CASE_FIXTURE(Fixture, "payloads need the key, and must not be too large") {
  start("api_key = \"k\"\nmax_allowed_payload_size = \"1KiB\"");
  CHECK(send("POST", "{}").status == 401);
  CHECK(send("POST", "{}", {{"X-API-Key", "k"}}).status == 202);
  const std::string large = R"({"logs": [{"message": ")" + std::string(2000, 'x') + "\"}]}";
  CHECK(send("POST", large, {{"X-API-Key", "k"}}).status == 413);
  CHECK(send("POST", "[]", {{"X-API-Key", "k"}}).status == 400);
  CHECK(send("GET", "").status == 405);
}

TEST_CASE_FIXTURE(Fixture, "the key is checked before a payload is unpacked") {
  start("api_key = \"k\"");
  CHECK(send("POST", "no gzip", {{"Content-Encoding", "gzip"}}).status == 401);
  CHECK(send("POST", std::string(5000, '[')).status == 401);
}

TEST_CASE_FIXTURE(Fixture, "a key that is written but empty refuses everybody") {
  start(R"(api_key = sys.env("NOT_SET_ANYWHERE"))");
  CHECK(send("POST", "{}").status == 401);
  CHECK(send("POST", "{}", {{"X-API-Key", "k"}}).status == 401);
}

TEST_CASE_FIXTURE(Fixture, "a page is told to retry what the next component has no room for") {
  start();
  traces->is_full = true;
  CHECK(send("POST", R"({"logs": [{"message": "m"}],
    "traces": {"resourceSpans": [{"scopeSpans": [{"spans": [{"name": "GET"}]}]}]}})")
            .status == 503);
  CHECK(lines->all().empty());
}

TEST_CASE_FIXTURE(Fixture, "attributes that are no texts become texts") {
  start();
  CHECK(send("POST", R"({"meta": {"user": {"id": 7}},
    "events": [{"name": "n", "attributes": {"count": 3, "list": [1, true]}}]})")
            .status == 202);
  REQUIRE(lines->all().size() == 1);
  CHECK(lines->all()[0].contains("event_data_count=3 event_data_list=[1,true]"));
  CHECK(lines->all()[0].contains("user_id=7"));
}

TEST_CASE_FIXTURE(Fixture, "only pages of the origins may read the answer") {
  start(R"(cors_allowed_origins = ["https://*.example.com"])");
  const net::Headers headers = {{"Origin", "https://a.example.com"},
                                {"Access-Control-Request-Method", "POST"},
                                {"Access-Control-Request-Headers",
                                 "content-type,idempotency-key,x-api-key,x-faro-session-id"}};
  const auto allowed = send("OPTIONS", "", headers);
  CHECK(allowed.status == 204);
  CHECK(allowed.headers.get("Access-Control-Allow-Origin") == "https://a.example.com");
  const auto unsorted = send("OPTIONS", "",
                             {{"Origin", "https://a.example.com"},
                              {"Access-Control-Request-Method", "POST"},
                              {"Access-Control-Request-Headers", "x-api-key,content-type"}});
  CHECK_FALSE(unsorted.headers.contains("Access-Control-Allow-Origin"));
  const auto foreign = send("POST", "{}", {{"Origin", "https://evil.test"}});
  CHECK(foreign.status == 202);
  CHECK_FALSE(foreign.headers.contains("Access-Control-Allow-Origin"));
}

TEST_CASE("each application has a limit of its own, and others don't use it up") {
  ManualClock clock;
  MetricRegistry metrics;
  RateLimits limits(clock, metrics);
  limits.configure({.strategy = RateStrategy::per_app, .rate = 1, .burst_size = 2});
  CHECK(limits.allows_any());
  CHECK(limits.allows("a", "prod"));
  CHECK(limits.allows("a", "prod"));
  CHECK_FALSE(limits.allows("a", "prod"));
  CHECK(limits.allows("a", "test"));
  clock.advance(1s);
  CHECK(limits.allows("a", "prod"));
  CHECK_FALSE(limits.allows("a", "prod"));
}

}  // namespace faro::receiver
}  // namespace alloy
