#include <doctest/doctest.h>

#include "components/otelcol/receiver/influxdb/metric_writer.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_influxdb;

namespace otelcol {
namespace {

using namespace receiver_influxdb;

// The metrics of some lines as JSON, or the error.
std::string convert(std::string_view lines) {
  MetricWriter writer;
  LineReader reader(lines, writer.scratch());
  for (Point point;;) {
    const auto has_point = reader.next(point);
    if (!has_point) return has_point.error().message();
    if (!*has_point) break;
    writer.add(point, static_cast<uint64_t>(point.time.value_or(1)));
  }
  const auto part = writer.build();
  if (!part) return part.error().message();
  std::string json;
  wire::append_otlp_json(otlp::Signal::metrics, part->encoded, json);
  return json;
}

}  // namespace

TEST_CASE("fields of the line protocol become gauges") {
  const std::string json = convert(
      "# comment\n\ncpu\\ load,path=/\\ x usage=1.5,idle=98i,up=true,name=\"a b, \\\"c\\\"\" "
      "7\r\n");
  CAPTURE(json);
  CHECK(json.contains(R"("name":"cpu load_usage")"));
  CHECK(json.contains(R"("asInt":"98")"));
  CHECK(json.contains(R"({"key":"path","value":{"stringValue":"/ x"}})"));
  CHECK(!json.contains("_up"));
  CHECK(!json.contains("_name"));
}

TEST_CASE("long tags of very many fields are refused before they take all memory") {
  std::string line = "m,tag=" + std::string(1 << 20, 'x') + " ";
  for (int i = 0; i < 300; ++i) line += fmt::format("f{}=1,", i);
  CHECK(convert(line + "last=1").starts_with("the request is too large to process"));
}

TEST_CASE("a backslash in a tag doesn't escape another one") {
  Scratch scratch;
  receiver_influxdb::LineReader reader(R"(share,name=srv\\ one,path=C:\\\ data used=8)", scratch);
  receiver_influxdb::Point point;
  REQUIRE(reader.next(point));
  CHECK(point.tags.at(0).value == R"(srv\ one)");
  CHECK(point.tags.at(1).value == R"(C:\\ data)");
}

TEST_CASE("errors name the part and the line") {
  CHECK(convert("a v=1\nb,=1 v=1") == "failed to parse tag on line 1");
  CHECK(convert("a v=") == "failed to parse field on line 0");
  CHECK(convert("a v=\"x") == "failed to parse field on line 0");
  CHECK(convert("a v=1 x") == "failed to parse timestamp on line 0");
  CHECK(convert(",a=1 v=1") == "failed to parse measurement on line 0");
}

TEST_CASE("what Telegraf made of Prometheus' metrics becomes those again") {
  const std::string first = convert("d count=4,sum=9,0.5=1,1=3,+Inf=4 1\nc counter=5 1\n");
  CAPTURE(first);
  CHECK(first.contains(R"("bucketCounts":["1","2","1"],"explicitBounds":[0.5,1])"));
  CHECK(first.contains(R"("isMonotonic":true)"));
  const std::string second = convert(
      "prometheus,le=0.5 d_bucket=1 1\nprometheus,le=+Inf d_bucket=4 1\nprometheus,le=1 d_bucket=3 "
      "1\nprometheus d_count=4,d_sum=9 1\nprometheus,quantile=0.9 s=7 1\nprometheus "
      "s_count=4,s_sum=9 1\nprometheus g=1 1");
  CAPTURE(second);
  CHECK(second.contains(R"("bucketCounts":["1","2","1"],"explicitBounds":[0.5,1])"));
  CHECK(second.contains(R"("quantileValues":[{"quantile":0.9,"value":7}])"));
  CHECK(second.contains(R"("name":"g","gauge")"));
}

TEST_CASE("otelcol.receiver.influxdb answers as InfluxDB does") {
  TestReceiver receiver(otelcol_receiver_influxdb, R"(
    endpoint = "ADDRESS"
    output {
      metrics = [test]
    }
  )");
  CHECK(receiver.post("/write?precision=s", "a v=1 1750000000", "").status == 204);
  CHECK(receiver.take()[0].contains(R"("timeUnixNano":"1750000000000000000")"));
  CHECK(receiver.post("/write?precision=%C2%B5s&precision=s", "a v=1 2", "").status == 204);
  CHECK(receiver.take()[0].contains(R"("timeUnixNano":"2000")"));
  CHECK(receiver.fetch("GET", "/ping", "").status == 204);
  const auto refused = receiver.post("/api/v2/write?precision=h", "a v=1", "");
  CHECK(refused.status == 400);
  CHECK(refused.body == "unrecognized precision 'h'");
  receiver.consumer->refuse(Refusal{.message = "no"});
  CHECK(receiver.post("/write", "a v=1", "").status == 500);
}

}  // namespace otelcol
}  // namespace alloy
