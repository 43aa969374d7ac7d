#include <doctest/doctest.h>

#include "components/remote/s3/object_client.h"
#include "components/remote/shared/testing/test_server.h"

namespace alloy {

extern const ComponentType remote_s3;

TEST_CASE("remote.s3 exports an object as it is, and keeps it while the store refuses") {
  remote::AnsweringServer store;
  store.set(200, " one \n");
  ComponentHarness harness(remote_s3);
  REQUIRE(harness.update(fmt::format(R"(path = "s3://bucket/dir/a+b c"
client {{
  endpoint       = "{}"
  use_path_style = true
  key            = "k"
  secret         = "s"
  region         = "r"
}})",
                                     store.url())));
  CHECK(remote::content_of(harness) == " one \n");
  CHECK(store.targets().front() == "/bucket/dir/a%2Bb%20c?x-id=GetObject");
  harness.start();
  CHECK(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  store.set(403,
            "<Error><Code>AccessDenied</Code><Message>No</Message><RequestId>R1</RequestId>"
            "<HostId>H1</HostId></Error>");
  harness.clock().advance(10min);
  CHECK(harness.wait_until([&] { return harness.health().state == HealthState::unhealthy; }));
  CHECK(harness.health().message ==
        "operation error S3: GetObject, https response error StatusCode: 403, RequestID: R1, "
        "HostID: H1, api error AccessDenied: No");
  CHECK(remote::content_of(harness) == " one \n");
  store.set(404, "");
  CHECK(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  harness.clock().advance(10min);
  CHECK(harness.wait_until([&] {
    return harness.health().message.ends_with(
        "RequestID: , HostID: , api error NotFound: Not Found");
  }));
  store.set(200, "two");
  CHECK(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  harness.clock().advance(10min);
  CHECK(harness.wait_until([&] { return remote::content_of(harness) == "two"; }));
}

TEST_CASE("remote.s3 asks for a bucket where its name and its region are") {
  using remote::s3::object_url;
  CHECK(object_url({"bucket", "a b"}, {.region = "eu-west-1"}) ==
        "https://bucket.s3.eu-west-1.amazonaws.com/a%20b?x-id=GetObject");
  CHECK(object_url({"bucket", "k"}, {.region = "cn-north-1"}) ==
        "https://bucket.s3.cn-north-1.amazonaws.com.cn/k?x-id=GetObject");
  // No certificate is for two levels of names.
  CHECK(object_url({"my.bucket", "k"}, {.region = "r"}) ==
        "https://s3.r.amazonaws.com/my.bucket/k?x-id=GetObject");
  CHECK(object_url({"my.bucket", "k"}, {.endpoint = "http://store:9000"}) ==
        "http://my.bucket.store:9000/k?x-id=GetObject");
  CHECK(object_url({"My_Bucket", "k"}, {.endpoint = "http://store"}) ==
        "http://store/My_Bucket/k?x-id=GetObject");
  CHECK(object_url({"bucket", "k"}, {.endpoint = "http://127.0.0.1:9000/"}) ==
        "http://127.0.0.1:9000/bucket/k?x-id=GetObject");
}

TEST_CASE("remote.s3 refuses what names no object") {
  CHECK(remote::s3::parse_object_path("s3://b/k/l")->key == "k/l");
  for (const char* path : {"b/k", "s3://", "s3://b", "s3://b/", "s3:///k"})
    CHECK_FALSE(remote::s3::parse_object_path(path));
}

}  // namespace alloy
