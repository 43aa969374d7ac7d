// loki.source.cloudflare as its users see it, with a fake of Cloudflare's API.
#include <cstdlib>

#include "base/mutex.h"
#include "components/loki/shared/testing/http_source_fixture.h"
#include "components/loki/source/cloudflare/fields.h"

namespace alloy {

extern const ComponentType loki_source_cloudflare;

namespace loki {
namespace {

using Lines = std::vector<std::string>;

class FakeApi {
 public:
  // Makes the answer for a range: whether it is that of the first request, and how often it was
  // asked for earlier.
  using Answer = std::function<net::ServerResponse(bool is_first_range, size_t times)>;

  // The first request of each range fails.
  static net::ServerResponse fail_once(bool, size_t times) {
    if (times == 0) return {.status = 500, .body = "later"};
    return {.body = "{\"EdgeStartTimestamp\":5}\n"};
  }

  explicit FakeApi(Answer make = fail_once) : answer_(std::move(make)) {
    server_ = *net::HttpServer::create(executor_.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    tasks_.spawn(server_->run(stop_.get_token()));
    ::setenv("ALLOY_CLOUDFLARE_API_URL", ("http://" + server_->address()).c_str(), 1);
  }
  ~FakeApi() {
    ::unsetenv("ALLOY_CLOUDFLARE_API_URL");
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  Lines requests() const {
    const MutexLock lock(mutex_);
    return requests_;
  }

 private:
  static Task<net::ServerResponse> answer(FakeApi* self, net::ServerRequest request) {
    const MutexLock lock(self->mutex_);
    const std::string what =
        fmt::format("{}?{} {}", request.path, request.query, request.headers.get("Authorization"));
    const auto times = static_cast<size_t>(std::ranges::count(self->requests_, what));
    self->requests_.push_back(what);
    co_return self->answer_(self->requests_.front() == what, times);
  }

  const Answer answer_;
  Executor executor_{1};
  mutable Mutex mutex_;
  Lines requests_ GUARDED_BY(mutex_);
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::HttpServer> server_;
};

// Pulls the first window with these arguments, and returns its lines.
Lines lines_of_window(std::string_view arguments) {
  SeriesStore store;
  const auto collector = std::make_shared<TestCollector>(store);
  ComponentHarness source(loki_source_cloudflare);
  source.services().add(store);
  source.variables().set("next", encapsulate<LogsReceiver>(collector));
  REQUIRE(source.update(
      fmt::format("api_token = \"t\"\nzone_id = \"z\"\nforward_to = [next]\n{}", arguments)));
  source.start();
  REQUIRE(source.wait_until([&] {
    source.clock().advance(100ms);
    return source.metric("loki_source_cloudflare_target_last_requested_end_timestamp") > 0;
  }));
  source.stop();
  return collector->lines();
}

Task<Result<>> break_off(std::shared_ptr<net::BodyWriter> body) {
  CO_TRY(co_await body->write("{\"a\":1}\n{\"a\":1}\n{\"b\":"));
  co_return fail("it breaks off");
}

}  // namespace

TEST_CASE("lines from before an answer broke off aren't repeated") {
  const FakeApi api([](bool, size_t times) -> net::ServerResponse {
    if (times < 2) return {.stream = break_off};
    // The order may differ.
    return {.body = "{\"b\":2}\n{\"a\":1}\n{\"a\":1}\n{\"a\":1}\n"};
  });
  Lines lines = lines_of_window("workers = 1");
  std::ranges::sort(lines);
  REQUIRE(lines.size() == 4);
  CHECK(lines[2].ends_with("{\"a\":1}"));
  CHECK(lines[3].ends_with("{\"b\":2}"));
}

TEST_CASE("the parts of a window that worked aren't pulled again because of another") {
  const FakeApi api([](bool is_first_range, size_t times) -> net::ServerResponse {
    if (is_first_range && times < 7) return {.status = 500, .body = "later"};
    return {.body = "{}\n"};
  });
  CHECK(lines_of_window("workers = 2").size() == 2);
  CHECK(api.requests().size() == 9);
}

TEST_CASE("windows are pulled in parts, and what fails is pulled again") {
  FakeApi api;
  SeriesStore store;
  const auto collector = std::make_shared<TestCollector>(store);
  ComponentHarness source(loki_source_cloudflare);
  source.services().add(store);
  source.variables().set("next", encapsulate<LogsReceiver>(collector));
  REQUIRE(source.update(
      "api_token = \"t\"\nzone_id = \"z\"\nworkers = 2\nlabels = {job = \"c\"}\n"
      "fields_type = \"custom\"\nadditional_fields = [\"B\", \"A\"]\nforward_to = [next]"));
  source.start();
  REQUIRE(source.wait_until([&] {
    source.clock().advance(1s);
    return collector->lines().size() >= 4;  // Two windows.
  }));
  CHECK(collector->lines()[0] == "{job=\"c\"} {\"EdgeStartTimestamp\":5}");
  // The clock begins at 2030-01-01T00:00:00Z; a window ends a minute before.
  const Lines requests = api.requests();
  const auto asked = [&](std::string_view end) {
    return std::ranges::count_if(requests, [&](const std::string& request) {
      return request.starts_with("/zones/z/logs/received?end=2029-12-31T23%3A58%3A") &&
             request.contains(end) && request.contains("fields=A%2CB") &&
             request.ends_with(" Bearer t");
    });
  };
  CHECK(requests.size() >= 8);
  CHECK(asked("end=2029-12-31T23%3A58%3A") > 0);
  CHECK(source.metric("loki_source_cloudflare_target_entries_total") >= 4);
}

TEST_CASE("a restart before the first success asks for the same window again") {
  FakeApi api;
  SeriesStore store;
  ComponentHarness source(loki_source_cloudflare);
  source.services().add(store);
  REQUIRE(source.update("api_token = \"t\"\nzone_id = \"z\"\nworkers = 1\nforward_to = []"));
  source.start();
  REQUIRE(source.wait_until([&] { return api.requests().size() == 1; }));
  source.stop();
  source.clock().advance(60min);
  source.start();
  REQUIRE(source.wait_until([&] { return api.requests().size() >= 2; }));
  CHECK(api.requests()[1] == api.requests()[0]);
}

TEST_CASE("after a restart no time is pulled twice or skipped") {
  FakeApi api;
  SeriesStore store;
  const auto collector = std::make_shared<TestCollector>(store);
  ComponentHarness source(loki_source_cloudflare);
  source.services().add(store);
  source.variables().set("next", encapsulate<LogsReceiver>(collector));
  REQUIRE(source.update("api_token = \"t\"\nzone_id = \"z\"\nworkers = 1\nforward_to = [next]"));
  // Until the next window is read to its end. Time passes slowly, or another one would be due.
  const auto wait_for_window = [&] {
    constexpr std::string_view end = "loki_source_cloudflare_target_last_requested_end_timestamp";
    const double before = source.metric(end);
    return source.wait_until([&] {
      source.clock().advance(100ms);
      return source.metric(end) > before;
    });
  };
  source.start();
  REQUIRE(wait_for_window());
  source.stop();
  SUBCASE("with the same arguments") {}
  SUBCASE("with other labels and shorter windows") {
    REQUIRE(
        source.update("api_token = \"t\"\nzone_id = \"z\"\nworkers = 1\nforward_to = [next]\n"
                      "labels = {job = \"c\"}\npull_range = \"30s\""));
  }
  source.start();
  REQUIRE(wait_for_window());
  source.stop();
  CHECK(collector->lines().size() == 2);
  // Each window was refused once, and then read: one begins where the other ended.
  Lines windows = api.requests();
  std::ranges::sort(windows);
  const auto repeated = std::ranges::unique(windows);
  windows.erase(repeated.begin(), repeated.end());
  REQUIRE(windows.size() == 2);
  CHECK(api.requests().size() == 4);
  const auto part = [](const std::string& request, std::string_view name) {
    const size_t begin = request.find(name) + name.size();
    return request.substr(begin, request.find_first_of("& ", begin) - begin);
  };
  CHECK(part(windows[0], "?end=") == part(windows[1], "&start="));
}

TEST_CASE("sets of fields grow by name, and name each field once") {
  using namespace source_cloudflare;
  CHECK(fields_of(FieldsType::custom, {"B", "A", "B"}) == Lines{"A", "B"});
  CHECK(fields_of(FieldsType::standard, {"RayID"}).size() == 10);
  CHECK(fields_of(FieldsType::minimal, {}).size() == 28);
  CHECK(fields_of(FieldsType::extended, {}).size() == 45);
  CHECK(fields_of(FieldsType::all, {}).size() == 66);
}

TEST_CASE("a window without length, or no worker, is refused") {
  SeriesStore store;
  ComponentHarness source(loki_source_cloudflare);
  source.services().add(store);
  const std::string common = "api_token = \"t\"\nzone_id = \"z\"\nforward_to = []\n";
  CHECK(source.update(common + "pull_range = \"-1s\"").error().message() ==
        "pull_range must be a positive duration");
  CHECK(!source.update(common + "workers = 0"));
  CHECK(source.update(common + "fields_type = \"some\"")
            .error()
            .message()
            .contains("unknown fields type: some"));
}

}  // namespace loki
}  // namespace alloy
