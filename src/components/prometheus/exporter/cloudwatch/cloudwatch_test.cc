#include <cstdlib>

#include <doctest/doctest.h>

#include "components/prometheus/exporter/cloudwatch/api.h"
#include "components/prometheus/exporter/cloudwatch/cbor.h"
#include "components/prometheus/exporter/cloudwatch/places.h"
#include "components/prometheus/exporter/cloudwatch/series.h"
#include "components/prometheus/exporter/cloudwatch/services.h"
#include "components/shared/testing/exporter_harness.h"
#include "components/shared/testing/fake_service.h"

namespace alloy {
extern const ComponentType prometheus_exporter_cloudwatch;
}

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

// AWS with one metric that has no values.
struct IdleAws {
  IdleAws() {
    ::setenv("AWS_ENDPOINT_URL", service.url().c_str(), 1);
    ::setenv("AWS_ACCESS_KEY_ID", "id", 1);
    ::setenv("AWS_SECRET_ACCESS_KEY", "key", 1);
  }
  ~IdleAws() {
    for (const char* name : {"AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"})
      ::unsetenv(name);
  }
  IdleAws(const IdleAws&) = delete;
  IdleAws& operator=(const IdleAws&) = delete;

  static net::ServerResponse answer(const std::string& request) {
    CborWriter body;
    if (request.ends_with("/ListMetrics")) {
      body.map(1).text("Metrics").array(1).map(2);
      body.text("Namespace").text("Shop").text("MetricName").text("Orders");
    } else {
      body.map(0);
    }
    net::ServerResponse response;
    response.body = request.contains("/operation/") ? body.bytes() : "<Answer/>";
    return response;
  }

  const FakeService service{answer};
};

TEST_CASE("CBOR that is written can be read") {
  CborWriter writer;
  writer.map(3).text("a").array(2).integer(300).boolean(true).text("t").time(1'798'000'000);
  writer.text("long").text(std::string(300, 'x'));
  const auto value = parse_cbor(writer.bytes());
  REQUIRE(value);
  CHECK((*value)["a"].elements[0].number == 300);
  CHECK((*value)["a"].elements[1].number == 1);
  CHECK((*value)["t"].number == 1'798'000'000);
  CHECK((*value)["long"].text.size() == 300);
  CHECK((*value)["missing"].kind == CborValue::Kind::null);
}

TEST_CASE("CBOR of open length and small numbers can be read, broken CBOR is refused") {
  // {_ "a": [_ 1.5 as half, 2.5 as single]}
  const auto value =
      parse_cbor(std::string_view("\xbf\x61\x61\x9f\xf9\x3e\x00\xfa\x40\x20\0\0\xff\xff", 14));
  REQUIRE(value);
  CHECK((*value)["a"].elements[0].number == 1.5);
  CHECK((*value)["a"].elements[1].number == 2.5);
  for (const std::string_view text :
       {"", "\x62x", "\x9f\x01", "\x9b\xff\xff\xff\xff\xff\xff\xff\xff"})
    CHECK_FALSE(parse_cbor(text));
  CHECK_FALSE(parse_cbor(std::string(100, '\x81')));
}

TEST_CASE("ARNs say which dimensions their metrics have") {
  const auto dimensions = [](std::string_view service, std::string_view arn) {
    const auto found = read_arn(*find_service(service), arn);
    return found.empty() ? Dimensions() : found.front();
  };
  CHECK(dimensions("sqs", "arn:aws:sqs:us-east-2:1:mail") == Dimensions{{"QueueName", "mail"}});
  CHECK(dimensions("AWS/EC2", "arn:aws:ec2:us-east-2:1:instance/i-1") ==
        Dimensions{{"InstanceId", "i-1"}});
  CHECK(dimensions("alb", "arn:aws:elasticloadbalancing:x:1:loadbalancer/app/web/5") ==
        Dimensions{{"LoadBalancer", "app/web/5"}});
  CHECK(dimensions("alb", "arn:aws:elasticloadbalancing:x:1:targetgroup/web/5") ==
        Dimensions{{"TargetGroup", "targetgroup/web/5"}});
  CHECK(dimensions("kafka", "arn:aws:kafka:x:1:cluster/events/9-a") ==
        Dimensions{{"Cluster Name", "events"}});
  CHECK(dimensions("sfn", "arn:aws:states:x:1:stateMachine:a") ==
        Dimensions{{"StateMachineArn", "arn:aws:states:x:1:stateMachine:a"}});
  CHECK(
      dimensions("asg", "arn:aws:autoscaling:x:1:autoScalingGroup:9-a:autoScalingGroupName/web") ==
      Dimensions{{"AutoScalingGroupName", "web"}});
  CHECK(dimensions("ec2", "arn:aws:ec2:us-east-2:1:volume/v-1").empty());
  CHECK(dimensions("ec2", "nonsense").empty());
}

TEST_CASE("a metric belongs to the resource with the most dimensions in common") {
  const std::vector<Resource> resources = {{.arn = "arn:aws:ecs:x:1:cluster/c"},
                                           {.arn = "arn:aws:ecs:x:1:service/c/s"}};
  const Association association(*find_service("ecs-svc"), resources);
  CHECK(association.find({{"ClusterName", "c"}, {"ServiceName", "s"}}) == &resources[1]);
  CHECK(association.find({{"ClusterName", "c"}}) == &resources[0]);
  CHECK(association.find({{"ClusterName", "other"}}) == nullptr);
  CHECK(association.is_about_resources({{"ClusterName", "other"}}));
  CHECK_FALSE(association.is_about_resources({{"Other", "x"}}));
}

TEST_CASE("metrics of CloudWatch get names of Prometheus") {
  CHECK(metric_name("AWS/SQS", "NumberOfMessagesSent", "Sum") ==
        "aws_sqs_number_of_messages_sent_sum");
  CHECK(metric_name("AWS/EC2", "CPUUtilization", "p90") == "aws_ec2_cpuutilization_p90");
  CHECK(metric_name("MyApp", "Latency", "Maximum") == "aws_myapp_latency_maximum");
  CHECK(metric_name("/aws/sagemaker/Endpoints", "Usage", "Average") ==
        "aws_sagemaker_endpoints_usage_average");
}

TEST_CASE("averages and percentiles of a metric are asked for separately, as AWS wants it") {
  const auto queries = statistics_queries({.metric = {.service = "AWS/EC2", .name = "CPU"}},
                                          {"Average", "p95", "Sum"}, 100, 200);
  REQUIRE(queries.size() == 2);
  const auto first = parse_cbor(queries[0].bytes());
  const auto second = parse_cbor(queries[1].bytes());
  REQUIRE(first);
  REQUIRE(second);
  CHECK((*first)["Statistics"].elements.size() == 2);
  CHECK((*first)["ExtendedStatistics"].kind == CborValue::Kind::null);
  CHECK((*second)["Statistics"].kind == CborValue::Kind::null);
  CHECK((*second)["ExtendedStatistics"].elements[0].text == "p95");
  CHECK((*second)["Period"].number == 300);
}

TEST_CASE("a metric without values is 0, unless that would be newer than its next value") {
  const IdleAws aws;
  ExporterHarness exporter(prometheus_exporter_cloudwatch);
  REQUIRE(exporter.update(R"(sts_region = "eu-west-1"
custom_namespace "own" {
  regions = ["eu-west-1"]
  namespace = "Shop"
  metric {
    name = "Orders"
    statistics = ["Sum"]
  }
  metric {
    name = "Orders"
    statistics = ["Maximum"]
    add_cloudwatch_timestamp = true
  }
  metric {
    name = "Orders"
    statistics = ["Minimum"]
    nil_to_zero = false
  }
}
static "one" {
  regions = ["eu-west-1"]
  namespace = "Shop"
  dimensions = {"City" = "Rome"}
  metric {
    name = "Orders"
    statistics = ["Average"]
  }
})"));
  const std::string text = exporter.scrape();
  CAPTURE(text);
  CHECK(text.contains("\naws_shop_orders_sum{name=\"own\",region=\"eu-west-1\"} 0\n"));
  for (const std::string_view other : {"orders_maximum", "orders_minimum", "orders_average"})
    CHECK_FALSE(text.contains(other));
  CHECK(text.contains("\nyace_cloudwatch_getmetricstatistics_requests_total 1\n"));
}

TEST_CASE("each service is asked where it is") {
  std::map<std::string, std::string> variables;
  const auto url_of = [&](std::string_view service, std::string_view region, bool uses_fips) {
    return find_place(service, region, uses_fips, [&](const char* name) { return variables[name]; })
        .url;
  };
  CHECK(url_of("monitoring", "us-east-1", false) == "https://monitoring.us-east-1.amazonaws.com");
  CHECK(url_of("monitoring", "us-east-1", true) ==
        "https://monitoring-fips.us-east-1.amazonaws.com");
  CHECK(url_of("monitoring", "us-gov-west-1", true) ==
        "https://monitoring.us-gov-west-1.amazonaws.com");
  // These have no endpoints of that kind.
  CHECK(url_of("tagging", "us-east-1", true) == "https://tagging.us-east-1.amazonaws.com");
  CHECK(url_of("autoscaling", "us-east-1", true) == "https://autoscaling.us-east-1.amazonaws.com");
  CHECK(url_of("iam", "cn-northwest-1", false) == "https://iam.cn-north-1.amazonaws.com.cn");
  CHECK(find_place("iam", "us-gov-east-1", false, [](const char*) { return ""; }).region ==
        "us-gov-west-1");
  variables["AWS_ENDPOINT_URL_CLOUDWATCH"] = "https://vpce-1.example.com/";
  CHECK(url_of("monitoring", "us-east-1", true) == "https://vpce-1.example.com");
}

}  // namespace
}  // namespace alloy::prometheus::exporter_cloudwatch
