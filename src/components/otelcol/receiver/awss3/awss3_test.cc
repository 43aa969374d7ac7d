#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/test_variable.h"
#include "components/otelcol/receiver/awss3/notices.h"
#include "components/otelcol/shared/testing/test_fetcher.h"
#include "components/otelcol/shared/testing/test_vendor.h"
#include "net/http/body_codec.h"

namespace alloy {

extern const ComponentType otelcol_receiver_awss3;

namespace otelcol {
namespace {

struct BucketKeys {
  TestVariable access_key{"AWS_ACCESS_KEY_ID", "AKIDEXAMPLE"};
  TestVariable secret_key{"AWS_SECRET_ACCESS_KEY", "secret"};
};

std::string of_bucket(const TestVendor& store) {
  return fmt::format(
      "s3downloader {{\n s3_bucket = \"b\"\n s3_prefix = \"p\"\n "
      "s3_partition_timezone = \"UTC\"\n endpoint = \"{}\"\n "
      "s3_force_path_style = true\n }}\n",
      store.url());
}

constexpr const char* log_object =
    R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"hi"}}]}]}]})";

}  // namespace

TEST_CASE("otelcol.receiver.awss3 reads what was put into a bucket at a time") {
  const BucketKeys keys;
  TestFetcher receiver(otelcol_receiver_awss3);
  TestVendor store(receiver.executor());
  store.answer("minute%3D01",
               "<ListBucketResult><Contents><Key>p/traces_1.json</Key></Contents>"
               "<Contents><Key>p/1.json</Key></Contents></ListBucketResult>");
  store.answer("list-type", "<ListBucketResult/>");
  store.answer("/b/p/1.json", log_object);
  receiver.start(
      "start_time = \"2026-01-02 03:00\"\nend_time = \"2026-01-02T03:02:00Z\"\n" + of_bucket(store),
      "logs");
  CHECK(receiver.take().contains(R"("stringValue":"hi")"));
  CHECK(store.taken().front().target ==
        "/b?list-type=2&prefix=p%2Fyear%3D2026%2Fmonth%3D01%2Fday%3D02%2Fhour%3D03%2Fminute%3D00"
        "%2F");
}

TEST_CASE("otelcol.receiver.awss3 unpacks an object once, whatever its name and headers say") {
  const BucketKeys keys;
  for (const auto& [name, encoding] :
       {std::pair("1.json.gz", "gzip"), std::pair("1.json", "gzip"),
        std::pair("1.json.zst", "zstd"), std::pair("1.json.gz", "")}) {
    TestFetcher receiver(otelcol_receiver_awss3);
    TestVendor store(receiver.executor());
    store.answer_next({.status = 200,
                       .body = fmt::format("<ListBucketResult><Contents><Key>p/{}</Key></Contents>"
                                           "</ListBucketResult>",
                                           name)});
    net::ServerResponse object{.status = 200, .body = log_object};
    if (*encoding != '\0') {
      object.body = net::pack_body(encoding, log_object, 0).value();
      object.headers.set("Content-Encoding", encoding);
    }
    store.answer_next(std::move(object));
    receiver.start(
        "start_time = \"2026-01-02 03:00\"\nend_time = \"2026-01-02 03:01\"\n" + of_bucket(store),
        "logs");
    CHECK(receiver.take().contains(R"("stringValue":"hi")"));
  }
}

TEST_CASE("otelcol.receiver.awss3 skips an object that S3 always refuses") {
  const BucketKeys keys;
  TestFetcher receiver(otelcol_receiver_awss3);
  TestVendor store(receiver.executor());
  const net::ServerResponse listing{
      .status = 200,
      .body =
          "<ListBucketResult><Contents><Key>p/logs_1.json</Key></Contents>"
          "<Contents><Key>p/logs_2.json</Key></Contents></ListBucketResult>"};
  const net::ServerResponse refusal{
      .status = 403, .body = "<Error><Code>InvalidObjectState</Code><Message>m</Message></Error>"};
  // While nothing is answered, the object isn't to blame.
  for (const net::ServerResponse& next : {listing, refusal, refusal, refusal, listing}) {
    store.answer_next(next);
  }
  store.answer("/b/p/logs_2.json", log_object);
  receiver.start(
      "start_time = \"2026-01-02 03:00\"\nend_time = \"2026-01-02T03:01:00Z\"\n" + of_bucket(store),
      "logs");
  CHECK(receiver.take().contains(R"("stringValue":"hi")"));
  const auto taken = store.taken();
  CHECK(std::ranges::count(taken, "/b/p/logs_1.json", &TestVendor::Taken::target) == 2);
}

TEST_CASE("otelcol.receiver.awss3 reads each folder that a time touches, once") {
  const BucketKeys keys;
  TestFetcher receiver(otelcol_receiver_awss3);
  TestVendor store(receiver.executor());
  store.answer("prefix=p%2F03%2F", "<ListBucketResult/>");
  store.answer(
      "prefix=p%2F04%2F",
      "<ListBucketResult><Contents><Key>p/logs_1.json</Key></Contents></ListBucketResult>");
  store.answer("/b/p/logs_1.json", log_object);
  receiver.start(fmt::format("start_time = \"2026-01-02 03:30\"\nend_time = \"2026-01-02 04:15\"\n"
                             "s3downloader {{\n s3_bucket = \"b\"\n s3_prefix = \"p\"\n "
                             "s3_partition_format = \"%H\"\n s3_partition_timezone = \"UTC\"\n "
                             "endpoint = \"{}\"\n s3_force_path_style = true\n }}\n",
                             store.url()),
                 "logs");
  CHECK(receiver.take().contains(R"("stringValue":"hi")"));
  CHECK(store.count() == 3);  // Two lists and the object.
}

TEST_CASE("otelcol.receiver.awss3 reads what a queue says is new") {
  const BucketKeys keys;
  TestFetcher receiver(otelcol_receiver_awss3);
  TestVendor store(receiver.executor());
  store.answer("WaitTimeSeconds",
               R"({"Messages":[{"ReceiptHandle":"r1","Body":"{\"Records\":[{\"eventSource\":)"
               R"(\"aws:s3\",\"eventName\":\"ObjectCreated:Put\",\"s3\":{\"bucket\":{\"name\":)"
               R"(\"b\"},\"object\":{\"key\":\"p/logs_1.json\"}}}]}"}]})");
  store.answer("/b/p/logs_1.json", log_object);
  receiver.start(fmt::format("{}sqs {{\n queue_url = \"https://q\"\n region = \"eu-west-1\"\n "
                             "endpoint = \"{}\"\n }}",
                             of_bucket(store), store.url()),
                 "logs");
  CHECK(receiver.take().contains(R"("stringValue":"hi")"));
  CHECK(receiver.wait_until([&] {
    const auto taken = store.taken();
    return std::ranges::any_of(
        taken, [](const auto& each) { return each.body.contains(R"("ReceiptHandle":"r1")"); });
  }));
}

TEST_CASE("messages that are worked on for long aren't offered again") {
  const BucketKeys keys;
  TestFetcher receiver(otelcol_receiver_awss3);
  TestVendor store(receiver.executor());
  const auto message = [](int number) {
    return fmt::format(R"({{"ReceiptHandle":"r{0}","Body":"{{\"Records\":[{{\"eventSource\":)"
                       R"(\"aws:s3\",\"eventName\":\"ObjectCreated:Put\",\"s3\":{{\"bucket\":)"
                       R"({{\"name\":\"b\"}},\"object\":{{\"key\":\"p/logs_{0}.json\"}}}}}}]}}"}})",
                       number);
  };
  store.answer("WaitTimeSeconds", fmt::format(R"({{"Messages":[{},{}]}})", message(1), message(2)));
  store.answer("/b/p/logs_", log_object);
  receiver.consumer().set_full(true);
  receiver.start(fmt::format("{}sqs {{\n queue_url = \"https://q\"\n region = \"eu-west-1\"\n "
                             "endpoint = \"{}\"\n }}",
                             of_bucket(store), store.url()),
                 "logs");
  CHECK(receiver.wait_until([&] {
    const auto taken = store.taken();
    return std::ranges::any_of(taken, [](const auto& each) {
      return each.headers.get("X-Amz-Target") == "AmazonSQS.ChangeMessageVisibilityBatch" &&
             each.body.contains(R"("ReceiptHandle":"r1","VisibilityTimeout":30)") &&
             each.body.contains(R"("ReceiptHandle":"r2","VisibilityTimeout":30)");
    });
  }));
  receiver.consumer().set_full(false);
  CHECK(receiver.take(2).contains(R"("stringValue":"hi")"));
}

TEST_CASE("notifications of S3 also come by way of SNS") {
  using receiver_awss3::parse_notice;
  const auto objects =
      parse_notice(R"({"Type":"Notification","Message":"{\"Records\":[{\"eventSource\":\"aws:s3\",)"
                   R"(\"eventName\":\"ObjectCreated:Put\",\"s3\":{\"bucket\":{\"name\":\"b\"},)"
                   R"(\"object\":{\"key\":\"a+b%3D1\"}}}]}"})");
  REQUIRE(objects);
  REQUIRE(objects->size() == 1);
  CHECK(objects->front().name == "a b=1");
  CHECK(parse_notice(R"({"Event":"s3:TestEvent"})")->empty());
  CHECK(!parse_notice("x"));
}

TEST_CASE("otelcol.receiver.awss3 wants two times or a queue") {
  TestFetcher receiver(otelcol_receiver_awss3);
  const auto updated = receiver.harness().update(
      "s3downloader {\n s3_bucket = \"b\"\n s3_prefix = \"\"\n }\noutput {}\n");
  REQUIRE(!updated);
  CHECK(updated.error().message().contains("either starttime/endtime or sqs"));
}

}  // namespace otelcol
}  // namespace alloy
