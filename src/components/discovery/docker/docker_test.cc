#include <filesystem>

#include "component/log_readers.h"
#include "components/discovery/shared/testing/fake_server.h"

namespace alloy {

extern const ComponentType discovery_docker;

namespace discovery {
namespace {

void answer_ping(FakeServer& server, std::string_view version = "1.44") {
  server.set("/_ping", "OK", 200, {{"Api-Version", std::string(version)}});
}

std::string start_event(std::string_view id, int second) {
  return fmt::format(R"({{"Action":"start","Actor":{{"ID":"{}"}},"timeNano":{}000000001}})"
                     "\n",
                     id, second);
}

// A discovery beside a source of logs. Only events make it refresh.
struct EventWatcher {
  // `former` is null for the first run.
  explicit EventWatcher(FakeServer& server, EventWatcher* former = nullptr, std::string id = "web")
      : server(server) {
    answer_ping(server);
    server.set("/v1.44/networks", "[]");
    server.set("/v1.44/containers/json", R"([{"Id":")" + id + R"(","Names":["/web"],
        "NetworkSettings":{"Networks":{"bridge":{}}}}])");
    readers.docker_sources = 1;
    harness.services().add(readers);
    const std::string folder = harness.make_options().data_path;
    std::filesystem::create_directories(folder);
    if (former != nullptr) std::filesystem::copy(former->harness.make_options().data_path, folder);
    REQUIRE(
        harness.update(fmt::format("host = \"{}\"\nrefresh_interval = \"10000h\"", server.url())));
    harness.start();
  }
  std::vector<std::string> event_requests() const {
    std::vector<std::string> requests = server.requests();
    std::erase_if(requests, [](const std::string& each) { return !each.contains("/events?"); });
    return requests;
  }
  // Returns the time that has passed until the next request for events.
  Duration await_request() {
    const size_t before = event_requests().size();
    const SteadyTime began = harness.clock().steady();
    REQUIRE(harness.wait_until([&] {
      if (event_requests().size() > before) return true;
      harness.clock().advance(500ms);
      return false;
    }));
    return harness.clock().steady() - began;
  }

  FakeServer& server;
  LogReaders readers;
  ComponentHarness harness{discovery_docker};
};

}  // namespace

TEST_CASE("discovery.docker makes a target of each port of each container") {
  FakeServer server;
  answer_ping(server);
  server.set("/v1.44/networks", R"([{"Name":"bridge","Id":"n1","Scope":"local"}])");
  server.set("/v1.44/containers/json", R"([
    {"Id":"a","Names":["/web"],"Labels":{"x.y":"1"},"HostConfig":{"NetworkMode":"bridge"},
     "Ports":[{"PrivatePort":80,"Type":"tcp"},{"PrivatePort":53,"Type":"udp"}],
     "NetworkSettings":{"Networks":{"bridge":{"NetworkID":"n1","IPAddress":"172.17.0.2"}}}},
    {"Id":"b","Names":["/side"],"HostConfig":{"NetworkMode":"container:a"},"Ports":[],
     "NetworkSettings":{"Networks":{}}},
    {"Id":"c","Names":["/host"],"HostConfig":{"NetworkMode":"host"},"Ports":[],
     "NetworkSettings":{"Networks":{"host":{"NetworkID":"nh"}}}}])");
  ComponentHarness harness(discovery_docker);
  REQUIRE(
      harness.update(fmt::format("host = \"{}\"\nport = 9\nfilter {{\n  name = \"status\"\n"
                                 "  values = [\"running\"]\n}}",
                                 server.url())));
  harness.start();
  CHECK(harness.wait_until([&] {
    harness.clock().advance(1s);
    const std::string targets = targets_of(harness);
    return targets.contains(R"(__address__="172.17.0.2:80")") &&
           targets.contains(R"(__address__="172.17.0.2:9", __meta_docker_container_id="b")") &&
           targets.contains(R"(__address__="localhost")") &&
           targets.contains(R"(__meta_docker_container_label_x_y="1")") &&
           targets.contains(R"(__meta_docker_network_name="bridge")");
  }));
  CHECK(server.was_asked("HEAD /_ping"));
  CHECK(server.was_asked(
      "GET /v1.44/containers/json?filters=%7B%22status%22%3A%7B%22running%22%3Atrue%7D%7D"));
}

TEST_CASE("discovery.docker sees a job that only an event shows") {
  FakeServer server;
  answer_ping(server);
  server.set("/v1.44/networks", "[]");
  server.set("/v1.44/containers/json", "[]");
  LogReaders readers;
  readers.docker_sources = 1;
  ComponentHarness harness(discovery_docker);
  harness.services().add(readers);
  REQUIRE(
      harness.update(fmt::format("host = \"{}\"\nrefresh_interval = \"10000h\"", server.url())));
  harness.start();
  REQUIRE(harness.wait_until([&] { return server.was_asked("GET /v1.44/networks"); }));
  server.set("/v1.44/containers/json", R"([{"Id":"job","Names":["/job"],
      "NetworkSettings":{"Networks":{"bridge":{"IPAddress":"172.17.0.2"}}}}])");
  server.set("/v1.44/events", R"({"Type":"container","Action":"start"})");
  CHECK(harness.wait_until([&] {
    harness.clock().advance(200ms);
    return targets_of(harness).contains(R"(__meta_docker_container_id="job")");
  }));
}

TEST_CASE("discovery.docker exports at once after an event") {
  FakeServer server;
  answer_ping(server);
  server.set("/v1.44/networks", "[]");
  server.set("/v1.44/events", R"({"Type":"container","Action":"start"})");
  LogReaders readers;
  ComponentHarness harness(discovery_docker);
  harness.services().add(readers);
  const auto list = [&](std::string id) {
    server.set("/v1.44/containers/json", R"([{"Id":")" + id + R"(","Names":["/n"],
        "NetworkSettings":{"Networks":{"bridge":{}}}}])");
  };
  list("former");
  REQUIRE(
      harness.update(fmt::format("host = \"{}\"\nrefresh_interval = \"10000h\"", server.url())));
  harness.start();
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(1s);
    return targets_of(harness).contains("former");
  }));
  list("job");
  readers.docker_sources = 1;
  harness.clock().advance(1s);
  CHECK(harness.wait_until([&] { return targets_of(harness).contains("job"); }));
}

TEST_CASE("discovery.docker counts the jobs that have come and gone during a stop") {
  FakeServer server;
  server.set("/v1.44/events", start_event("known", 5));
  server.then("/v1.44/events", "");
  EventWatcher first(server);
  while (first.event_requests().size() < 2) first.await_request();
  first.harness.stop();
  server.set("/v1.44/containers/filtered/json", R"({"State":{"Running":true}})");
  server.set("/v1.44/containers/ended/json", R"({"State":{"Running":false}})");
  server.set("/v1.44/events", start_event("known", 5) + start_event("web", 6) +
                                  start_event("filtered", 7) + start_event("ended", 8) +
                                  start_event("removed", 9));
  server.then("/v1.44/events", start_event("removed", 9));
  const size_t asked = first.event_requests().size();
  EventWatcher next(server, &first);
  while (next.event_requests().size() < asked + 3) next.await_request();
  CHECK(next.event_requests()[asked].ends_with("&since=5.000000001"));
  CHECK(next.event_requests().back().ends_with("&since=9.000000001"));
  CHECK(next.harness.metric("discovery_docker_missed_containers_total") == 2);
  CHECK_FALSE(targets_of(next.harness).contains("ended"));
}

TEST_CASE("discovery.docker doesn't count a start of a container that was a target then") {
  FakeServer server;
  server.set("/v1.44/events", start_event("known", 5));
  server.then("/v1.44/events", "");
  EventWatcher first(server);
  while (first.event_requests().size() < 2) first.await_request();
  first.harness.stop();
  server.set("/v1.44/events", start_event("web", 6) + start_event("job", 7));
  server.then("/v1.44/events", "");
  EventWatcher next(server, &first, "another");
  while (!next.event_requests().back().ends_with("&since=7.000000001")) next.await_request();
  CHECK(next.harness.metric("discovery_docker_missed_containers_total") == 1);
}

TEST_CASE("discovery.docker asks an engine that is away every second, unlike one that refuses") {
  FakeServer server;
  bool is_away = true;
  SUBCASE("it is away") {}
  SUBCASE("it refuses") { is_away = false; }
  server.set("/v1.44/events", "", is_away ? 503 : 403);
  EventWatcher watcher(server);
  for (int attempt = 0; attempt < 6; ++attempt) watcher.await_request();
  CHECK((watcher.await_request() < 30s) == is_away);
}

TEST_CASE("discovery.docker says what the engine says when it fails") {
  FakeServer server;
  answer_ping(server, "9.99");  // Newer than we know: we ask for what we know.
  server.set("/v1.51/containers/json", R"({"message":"broken"})", 500);
  ComponentHarness harness(discovery_docker);
  REQUIRE(harness.update(fmt::format("host = \"{}\"", server.url())));
  harness.start();
  CHECK(harness.wait_until([&] {
    harness.clock().advance(1s);
    return harness.health().message.contains(
        "error while listing containers: Error response from daemon: broken");
  }));
}

TEST_CASE("discovery.docker refuses what can't work") {
  ComponentHarness docker(discovery_docker);
  CHECK(docker.update("host = \"\"").error().message() == "host attribute must not be empty");
  CHECK(docker.update("host = \"ftp://\"").error().message() ==
        "error setting up docker client: unable to parse docker host `ftp://`");
}

}  // namespace discovery
}  // namespace alloy
