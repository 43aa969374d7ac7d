#include "components/discovery/shared/testing/fake_server.h"

namespace alloy {

extern const ComponentType discovery_scaleway;

namespace discovery {

TEST_CASE("discovery.scaleway makes targets of instances, page by page") {
  FakeServer server;
  const std::string path = "/instance/v1/zones/fr-par-1/servers";
  // This API tells the number of servers in the head alone.
  const net::Headers total = {{"X-Total-Count", "2"}};
  server.set(path,
             R"({"servers":[{"id":"a","zone":"fr-par-1","tags":["t"],
    "public_ip":{"address":"1.1.1.1","family":"inet"}}]})",
             200, total);
  server.then(path, R"({"servers":[{"id":"b","zone":"fr-par-1","private_ip":"10.0.0.1"}]})", 200,
              total);
  ComponentHarness harness(discovery_scaleway);
  const std::string who =
      "project_id = \"11111111-1111-1111-1111-111111111112\"\n"
      "access_key = \"SCWXXXXXXXXXXXXXXXXX\"\n"
      "secret_key = \"11111111-1111-1111-1111-111111111111\"\n";
  REQUIRE(harness.update(who + fmt::format("api_url = \"{}\"\nrole = \"instance\"", server.url())));
  harness.start();
  CHECK(harness.wait_until([&] {
    harness.clock().advance(1s);
    const std::string targets = targets_of(harness);
    return targets.contains(R"(__address__="1.1.1.1:80")") &&
           targets.contains(R"(__meta_scaleway_instance_tags=",t,")") &&
           targets.contains(R"(__address__="10.0.0.1:80")");
  }));
  CHECK(server.was_asked("GET " + path + "?order=creation_date_desc&page=2"));
  CHECK_FALSE(server.was_asked("GET " + path + "?order=creation_date_desc&page=3"));
  CHECK(harness.update(who + "role = \"x\"").error().message().contains("invalid role \"x\""));
  CHECK(harness
            .update("project_id = \"p\"\nrole = \"instance\"\naccess_key = \"k\"\n"
                    "secret_key = \"s\"")
            .error()
            .message()
            .contains("invalid access key format"));
}

TEST_CASE("discovery.scaleway asks for machines that have all tags, as each interface wants it") {
  for (const auto& [role, query] :
       {std::pair("instance",
                  "instance/v1/zones/fr-par-1/servers?order=creation_date_desc&page=1&"
                  "tags=prod%2Cdb"),
        std::pair("baremetal",
                  "baremetal/v1/zones/fr-par-1/servers?order_by=created_at_asc&page=1&"
                  "tags=prod&tags=db")}) {
    FakeServer server;
    ComponentHarness harness(discovery_scaleway);
    REQUIRE(harness.update(
        fmt::format("project_id = \"11111111-1111-1111-1111-111111111112\"\n"
                    "access_key = \"SCWXXXXXXXXXXXXXXXXX\"\n"
                    "secret_key = \"11111111-1111-1111-1111-111111111111\"\n"
                    "tags_filter = [\"prod\", \"db\"]\napi_url = \"{}\"\nrole = \"{}\"",
                    server.url(), role)));
    harness.start();
    CHECK(harness.wait_until([&] { return server.was_asked(fmt::format("GET /{}", query)); }));
  }
}

}  // namespace discovery
}  // namespace alloy
