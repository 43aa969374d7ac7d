#include "components/shared/kubernetes/api/informer.h"

#include <thread>

#include "components/shared/testing/fake_api_server.h"

namespace alloy::kubernetes {
namespace {

bool comes_true(const std::function<bool()>& condition) {
  for (int i = 0; i < 6000; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(5ms);
  }
  return false;
}

// Runs an informer for the pods of a server, and records its changes and health.
class RunningInformer {
 public:
  explicit RunningInformer(const FakeApiServer& server, Timeouts timeouts = {},
                           net::HttpClientOptions options = {})
      : client_(net::HttpClient::create(executor_.any(), std::move(options)).value()),
        informer_({.client = *client_,
                   .url = server.url(),
                   .type = pod_type,
                   .clock = clock_,
                   .on_changes =
                       [this](const ObjectChanges& changes) {
                         for (const ObjectChange& change : changes.changes) note(change.key);
                       },
                   .on_failure = [](const Error&) {},
                   .health = &health_,
                   .timeouts = timeouts}) {
    tasks_.spawn(informer_.run(stop_.get_token()));
  }
  ~RunningInformer() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }

  // Waits for a key or health message that contains the text, and discards earlier records.
  bool hears(std::string_view text) {
    return comes_true([&] {
      clock_.advance(1s);
      const MutexLock lock(mutex_);
      const size_t found = heard_.find(text);
      if (found != std::string::npos) heard_.erase(0, found + text.size());
      return found != std::string::npos;
    });
  }

 private:
  void note(const std::string& text) {
    const MutexLock lock(mutex_);
    heard_ += text + "\n";
  }

  Mutex mutex_;
  std::string heard_ GUARDED_BY(mutex_);
  Executor executor_{1};
  ManualClock clock_;
  ApiHealth health_{
      [this](const std::string& problem) { note(problem.empty() ? "well" : problem); }};
  std::unique_ptr<net::HttpClient> client_;
  Informer informer_;
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
};

}  // namespace

TEST_CASE("a refusal that passes doesn't turn streamed lists off") {
  for (const int status : {401, 403, 429, 500, 503}) {
    FakeApiServer server(FakeApiServer::Lists::streamed);
    server.put("/api/v1/pods", "a", "");
    server.refuse(status);
    RunningInformer informer(server);
    REQUIRE(informer.hears("not now"));
    server.refuse(0);
    REQUIRE(informer.hears("d/a"));
    const size_t streamed = server.count("sendInitialEvents");
    server.forget();
    REQUIRE(informer.hears("d/a"));
    CHECK(server.count("sendInitialEvents") > streamed);
  }
}

TEST_CASE("a server that can't stream lists is asked only once") {
  for (const auto lists : {FakeApiServer::Lists::plain, FakeApiServer::Lists::old_etcd}) {
    FakeApiServer server(lists);
    server.put("/api/v1/pods", "a", "");
    RunningInformer informer(server);
    REQUIRE(informer.hears("d/a"));
    server.forget();
    REQUIRE(informer.hears("d/a"));
    CHECK(server.count("sendInitialEvents") == 1);
  }
}

TEST_CASE("a watch that stays silent beyond its end is a failure, and the next one catches up") {
  FakeApiServer server;
  server.put("/api/v1/pods", "a", "");
  RunningInformer informer(server, {.short_watch = 1s, .end_of_watch = 100ms});
  REQUIRE(informer.hears("d/a"));
  server.set_silent(true);
  server.put("/api/v1/pods", "b", "");
  CHECK(informer.hears("the API server has been silent"));
  server.set_silent(false);
  CHECK(informer.hears("well"));
  CHECK(informer.hears("d/b"));
}

TEST_CASE("a missing file with the token is reported") {
  FakeApiServer server;
  net::HttpClientOptions options;
  options.authorization = net::Authorization{.credentials_file = "/missing/token"};
  RunningInformer informer(server, {}, options);
  CHECK(informer.hears("/missing/token"));
}

}  // namespace alloy::kubernetes
