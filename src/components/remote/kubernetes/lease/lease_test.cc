#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy {

extern const ComponentType remote_kubernetes_lease;

namespace {

// Requests time out by the real clock, so the Lease is long enough for a busy machine.
struct LeaseFixture {
  explicit LeaseFixture(std::string_view holder) {
    renew(holder);
    REQUIRE(
        harness.update(fmt::format("namespace = \"n\"\nname = \"x\"\nlease_duration = "
                                   "\"15m\"\nclient {{\napi_server = \"{}\"\n}}",
                                   server.url())));
    harness.start();
    pass(0s);
  }

  void renew(std::string_view holder) {
    server.answer_with(
        "/apis/coordination.k8s.io/v1/namespaces/n/leases/x",
        fmt::format(R"({{"metadata":{{"resourceVersion":"{}"}},)"
                    R"("spec":{{"holderIdentity":"{}","leaseDurationSeconds":900}}}})",
                    ++version, holder));
  }
  // Each step is longer than the pause between two attempts.
  void pass(Duration duration) {
    const auto sleeps = [this] { return harness.clock().sleepers() == 1; };
    REQUIRE(harness.wait_until(sleeps));
    for (; duration > 0s; duration -= 3min) {
      const size_t asked = server.requests().size();
      harness.clock().advance(3min);
      REQUIRE(harness.wait_until([&] { return server.requests().size() > asked && sleeps(); }));
    }
  }
  bool is_held() const { return harness.exports_value().as_object()->find("held")->as_boolean(); }

  int version = 0;
  kubernetes::FakeApiServer server;
  ComponentHarness harness{remote_kubernetes_lease};
};

}  // namespace

TEST_CASE(
    "remote.kubernetes.lease takes over only after the holder has been silent for the whole "
    "duration") {
  LeaseFixture lease("other");
  lease.pass(9min);
  lease.renew("other");
  lease.pass(15min);
  CHECK_FALSE(lease.is_held());
  lease.pass(3min);
  CHECK(lease.is_held());
}

TEST_CASE("remote.kubernetes.lease gives up before others may begin, if it can't renew") {
  LeaseFixture lease("");
  CHECK(lease.is_held());
  lease.server.refuse(503);
  lease.pass(9min);
  CHECK(lease.is_held());
  CHECK(lease.harness.health().message == "not now");
  lease.pass(3min);
  CHECK_FALSE(lease.is_held());
}

}  // namespace alloy
