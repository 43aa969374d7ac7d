// pyroscope.receive_http as its clients see it.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "component/testing/component_harness.h"
#include "components/pyroscope/shared/testing/test_collector.h"
#include "net/http/client/http_client.h"

namespace alloy {

extern const ComponentType pyroscope_receive_http;

namespace pyroscope::receive_http {
namespace {

struct Fixture {
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>();
  ComponentHarness harness{pyroscope_receive_http};
  uint16_t port = 0;

  // On a port that was free a moment ago; another one if somebody else was quicker.
  Fixture() {
    harness.variables().set("next", encapsulate<ProfilesReceiver>(collector));
    Result<> updated;
    for (int i = 0; i < 20; ++i) {
      port = (*net::HttpServer::create(harness.executor().any(), {}, {}))->port();
      updated = harness.update(fmt::format(
          "http {{\nlisten_address = \"127.0.0.1\"\nlisten_port = {}\n}}\nforward_to = [next]",
          port));
      if (updated || !updated.error().message().contains("address already in use")) break;
    }
    REQUIRE(updated);
    harness.start();
  }
  net::Response post(const std::string& target, std::string_view body, net::Headers headers = {}) {
    const std::shared_ptr<net::HttpClient> client =
        *net::HttpClient::create(harness.executor().any(), {});
    net::Response response;
    harness.executor().run(fetch(client,
                                 {.method = "POST",
                                  .url = fmt::format("http://127.0.0.1:{}{}", port, target),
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

TEST_CASE_FIXTURE(Fixture, "a profile of an SDK is passed on under the name of its service") {
  CHECK(post("/ingest?name=shop%7Benv%3Ddev%7D&format=folded", "a;b 1").status == 200);
  const auto taken = collector->taken();
  REQUIRE(taken.size() == 1);
  CHECK(taken[0].labels == R"({__name__="shop", env="dev", service_name="shop"})");
  CHECK(taken[0].profiles == std::vector<std::string>{"a;b 1"});
  CHECK(taken[0].is_ingest);
  CHECK(post("/ingest?name=", "a;b 1").status == 500);
  CHECK(post("/elsewhere", "").status == 404);
}

TEST_CASE_FIXTURE(Fixture, "series come as JSON, too, and one without labels is refused") {
  const net::Headers json = {{"Content-Type", "application/json"}};
  const auto answer = post("/push.v1.PusherService/Push",
                           R"({"series":[{"labels":[{"name":"__name__","value":"cpu"},)"
                           R"({"name":"service_name","value":"s"}],)"
                           R"("samples":[{"rawProfile":"UkFX","ID":"i"}]}]})",
                           json);
  CHECK(answer.status == 200);
  CHECK(answer.body == "{}");
  REQUIRE(collector->taken().size() == 1);
  CHECK(collector->taken()[0].labels == R"({__name__="cpu", app_name="cpu", service_name="s"})");
  CHECK(collector->taken()[0].profiles == std::vector<std::string>{"RAW"});
  CHECK(post("/push.v1.PusherService/Push", R"({"series":[{}]})", json).status == 500);
  CHECK(post("/push.v1.PusherService/Push", "{", json).status == 400);
  const net::Headers packed = {{"Content-Type", "application/json"}, {"Content-Encoding", "br"}};
  CHECK(post("/push.v1.PusherService/Push", "{}", packed).status == 501);
  CHECK(post("/push.v1.PusherService/Push", "x", {{"Content-Type", "text/plain"}}).status == 415);
}

TEST_CASE_FIXTURE(Fixture, "while nobody takes profiles, clients are told to come again") {
  collector->refuse("full");
  CHECK(post("/ingest?name=a", "a 1").status == 503);
}

TEST_CASE_FIXTURE(Fixture, "without a backend there is nobody for symbols") {
  const auto answer = post("/debuginfo.v1alpha1.DebuginfoService/UploadFinished", "{}",
                           {{"Content-Type", "application/json"}});
  CHECK(answer.status == 503);
  CHECK(answer.body.contains("no downstream endpoints available"));
  const std::string upload = "/debuginfo.v1alpha1.DebuginfoService/Upload/";
  CHECK(post(upload + "0a1b", "").status == 503);
  CHECK(post(upload + "..%2f..%2fadmin", "").status == 404);
}

}  // namespace pyroscope::receive_http
}  // namespace alloy
