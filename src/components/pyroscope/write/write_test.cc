// pyroscope.write as its users see it.
#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/testing/large_test.h"
#include "component/testing/component_harness.h"
#include "components/pyroscope/shared/testing/test_collector.h"
#include "components/pyroscope/write/arguments.h"
#include "queue/record.h"
#include "services/identity.h"

namespace alloy {

extern const ComponentType pyroscope_write;

namespace pyroscope::write {
namespace {

struct Fixture {
  Identity identity{.uid = "installation-1", .version = "v1", .user_agent = "Alloy/v1"};
  ComponentHarness harness{pyroscope_write};
  TestBackend backend{harness.executor()};
  std::atomic<int> delivered = 0;
  std::atomic<int> failed = 0;
  std::shared_ptr<std::atomic<int>> status = std::make_shared<std::atomic<int>>(0);

  Fixture() { harness.services().add<Identity>(identity); }

  void start(const std::string& endpoint = {}, const std::string& more = {}) {
    const auto updated = harness.update(
        fmt::format("endpoint {{\nurl = \"{}\"\n{}\n}}\n{}", backend.url(), endpoint, more));
    INFO((updated ? std::string() : updated.error().message()));
    REQUIRE(updated);
    harness.start();
  }
  void send(std::vector<Label> labels, std::string_view profile,
            const IngestDetails* ingest = nullptr) {
    const RawProfile raw{.id = "id", .encoded = profile};
    const auto sent = harness.exports<Exports>()->receiver->receive(
        {.labels = labels,
         .profiles = {&raw, 1},
         .ingest = ingest,
         .delivery = Delivery::create([this](Delivery::Outcome outcome) {
           ++(outcome == Delivery::Outcome::delivered ? delivered : failed);
         }),
         .refusal_status = status});
    REQUIRE(sent);
  }
  // Tells whether the endpoint was asked to take this profile.
  bool has_arrived(std::string_view profile) const {
    return std::ranges::any_of(backend.requests(),
                               [&](const auto& each) { return each.body.contains(profile); });
  }
  // Lets time pass until it holds.
  bool eventually(const std::function<bool()>& condition) {
    return harness.wait_until([&] {
      if (condition()) return true;
      harness.clock().advance(1s);
      return false;
    });
  }
  // Waits for the backend's answer. Time passes slowly, because after 15 s a sender stops waiting
  // for it, and hears that its profile is safe.
  bool is_answered(const std::atomic<int>& outcomes) {
    return harness.wait_until([&] {
      harness.clock().advance(1ms);
      return outcomes == 1;
    });
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a profile is pushed with its labels, and nobody looks inside") {
  start({}, "external_labels = {env = \"prod\"}");
  send({{"__hidden__", "x"}, {"__name__", "cpu"}, {"env", "dev"}, {"service_name", "shop"}}, "RAW");
  REQUIRE(is_answered(delivered));
  const auto requests = backend.requests();
  REQUIRE(requests.size() == 1);
  CHECK(requests[0].target == "/push.v1.PusherService/Push");
  CHECK(requests[0].headers.get("Content-Type") == "application/proto");
  CHECK(requests[0].headers.get("X-Alloy-Id") == "installation-1");
  CHECK(requests[0].body.contains("RAW"));
  CHECK(requests[0].body.contains("prod"));
  CHECK_FALSE(requests[0].body.contains("dev"));
  CHECK_FALSE(requests[0].body.contains("hidden"));
}

TEST_CASE_FIXTURE(Fixture, "what came to /ingest goes there, under the name of its service") {
  start();
  const IngestDetails ingest{.parameters = {{"until", "2"}, {"from", "1"}},
                             .content_type = "text/plain"};
  send({{"__name__", "old"}, {"a", "b"}, {"service_name", "new"}}, "x 1", &ingest);
  REQUIRE(is_answered(delivered));
  CHECK(backend.requests()[0].target ==
        "/ingest?from=1&name=new%7Ba%3Db%2Cservice_name%3Dnew%7D&until=2");
  CHECK(backend.requests()[0].headers.get("Content-Type") == "text/plain");
  CHECK(backend.requests()[0].body == "x 1");
}

TEST_CASE_FIXTURE(Fixture, "paths are joined to that of an endpoint with a query") {
  REQUIRE(harness.update(fmt::format("endpoint {{\nurl = \"{}/x/?a=1\"\n}}", backend.url())));
  harness.start();
  const IngestDetails ingest{.parameters = {}, .content_type = "text/plain"};
  send({{"__name__", "cpu"}}, "x 1", &ingest);
  REQUIRE(eventually([&] { return backend.requests().size() == 1; }));
  send({{"__name__", "cpu"}}, "RAW");
  REQUIRE(eventually([&] { return backend.requests().size() == 2; }));
  CHECK(backend.requests()[0].target == "/x/ingest?name=cpu%7B%7D");
  CHECK(backend.requests()[1].target == "/x/push.v1.PusherService/Push?a=1");
}

TEST_CASE_FIXTURE(Fixture, "a profile outlasts an outage, and its sender hears that it is safe") {
  backend.set_answer({.status = 503});
  start();
  send({{"__name__", "cpu"}}, "RAW");
  REQUIRE(eventually([&] { return delivered == 1; }));
  CHECK(harness.metric("pyroscope_write_sent_profiles_total") == 0);
  backend.set_answer({.headers = {{"Content-Type", "application/proto"}}});
  REQUIRE(eventually([&] { return harness.metric("pyroscope_write_sent_profiles_total") == 1; }));
  CHECK(harness.metric("pyroscope_write_retries_total") > 0);
  CHECK(failed == 0);
}

TEST_CASE_FIXTURE(Fixture, "a profile that the endpoint refuses is dropped, counted and told") {
  backend.set_answer({.status = 400,
                      .headers = {{"Content-Type", "application/json"}},
                      .body = R"({"code":"invalid_argument","message":"no"})"});
  start();
  send({{"__name__", "cpu"}}, "RAW");
  REQUIRE(is_answered(failed));
  CHECK(*status == 400);
  CHECK(backend.requests().size() == 1);
  CHECK(harness.metric("pyroscope_write_dropped_profiles_total") == 1);
  CHECK(harness.metric("pyroscope_write_dropped_bytes_total") == 3);
}

TEST_CASE_FIXTURE(Fixture, "a profile with labels that Pyroscope refuses is refused at once") {
  start();
  const auto receiver = harness.exports<Exports>()->receiver;
  const auto is_taken = [&](std::vector<Label> labels) {
    return receiver->receive({.labels = labels}).has_value();
  };
  CHECK(is_taken({{"__name__", "cpu"}, {"a.b", "x-y"}}));
  CHECK_FALSE(is_taken({}));
  CHECK_FALSE(is_taken({{"", "x"}, {"__name__", "cpu"}}));
  CHECK_FALSE(is_taken({{"__name__", "cpu"}, {"a-b", "x"}}));
  CHECK_FALSE(is_taken({{"__name__", "cpu"}, {"a", "x"}, {"a", "y"}}));
}

TEST_CASE_FIXTURE(Fixture, "a push that is too large is halved, down to one profile") {
  backend.set_answer({.status = 413});
  start();
  const std::string first(2000, 'a');
  const std::string second(2000, 'b');
  const RawProfile raw[] = {{.id = "one", .encoded = first}, {.id = "two", .encoded = second}};
  const std::vector<Label> labels = {{"__name__", "cpu"}};
  REQUIRE(harness.exports<Exports>()->receiver->receive({.labels = labels, .profiles = raw}));
  REQUIRE(
      eventually([&] { return harness.metric("pyroscope_write_dropped_profiles_total") == 2; }));
  const auto requests = backend.requests();
  REQUIRE(requests.size() == 3);
  CHECK((requests[1].body.contains(first) && !requests[1].body.contains(second)));
  CHECK((requests[2].body.contains(second) && requests[2].body.contains("cpu")));
}

TEST_CASE_FIXTURE(Fixture, "profiles of one series are pushed together, each with its id") {
  start();
  const RawProfile raw[] = {{.id = "one", .encoded = "FIRST"}, {.id = {}, .encoded = "SECOND"}};
  const std::vector<Label> labels = {{"__name__", "cpu"}, {"service_name", "shop"}};
  REQUIRE(harness.exports<Exports>()->receiver->receive({.labels = labels, .profiles = raw}));
  REQUIRE(eventually([&] { return !backend.requests().empty(); }));
  std::string found;
  const std::string body = backend.requests()[0].body;
  for (ProtobufReader request(body); request.next();) {
    for (ProtobufReader series(request.bytes()); series.next();) {
      std::string pair[2];
      for (ProtobufReader texts(series.bytes()); texts.next();)
        pair[texts.field() == 1 ? 0 : 1] = texts.bytes();
      found += fmt::format("{}={} ", pair[0], pair[1]);
      CHECK_FALSE(series.is_broken());
    }
    CHECK_FALSE(request.is_broken());
  }
  CHECK(found == "__name__=cpu service_name=shop FIRST=one SECOND= ");
}

TEST_CASE_FIXTURE(Fixture, "profiles that the endpoint never takes don't hold up the others" *
                               large_test()) {
  backend.fail_on("BAD");
  start();
  for (int i = 0; i < 40; ++i) send({{"__name__", "cpu"}}, "BAD");
  send({{"__name__", "cpu"}}, "GOOD");
  REQUIRE(eventually([&] { return has_arrived("GOOD"); }));
  for (int i = 0; i < 50 && harness.metric("pyroscope_write_dropped_profiles_total") < 40; ++i) {
    send({{"__name__", "cpu"}}, "GOOD");
    const SteadyTime end = harness.clock().steady() + 1min;
    eventually([&] { return harness.clock().steady() >= end; });
  }
  CHECK(harness.metric("pyroscope_write_dropped_profiles_total") == 40);
}

TEST_CASE_FIXTURE(Fixture, "a profile that is never taken doesn't hold up those with new labels") {
  backend.fail_on("BAD");
  start();
  send({{"__name__", "cpu"}}, "BAD");
  REQUIRE(eventually([&] { return delivered == 1; }));
  REQUIRE(harness.update(fmt::format(
      "endpoint {{\nurl = \"{}\"\n}}\nexternal_labels = {{env = \"new\"}}", backend.url())));
  send({{"__name__", "cpu"}}, "GOOD");
  CHECK(eventually([&] { return has_arrived("GOOD"); }));
}

TEST_CASE_FIXTURE(Fixture, "a profile that is too large for the queue is refused") {
  start();
  const size_t size = queue::record_payload_bytes_max;
  const auto memory = std::make_unique_for_overwrite<char[]>(size);  // Nobody looks at it.
  const RawProfile raw{.id = {}, .encoded = {memory.get(), size}};
  const std::vector<Label> labels = {{"__name__", "cpu"}};
  const auto receiver = harness.exports<Exports>()->receiver;
  CHECK_FALSE(receiver->receive({.labels = labels, .profiles = {&raw, 1}}));
}

TEST_CASE_FIXTURE(Fixture,
                  "after the number of attempts that the user chose a profile is dropped") {
  backend.set_answer({.status = 503});
  start("max_backoff_retries = 3\nmin_backoff_period = \"1ms\"");
  send({{"__name__", "cpu"}}, "RAW");
  REQUIRE(is_answered(failed));
  CHECK(backend.requests().size() == 3);
  CHECK(harness.metric("pyroscope_write_retries_total") == 2);
}

}  // namespace pyroscope::write
}  // namespace alloy
