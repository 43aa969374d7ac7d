#include "base/testing/test_variable.h"
#include "components/otelcol/processor/resourcedetection/detectors.h"
#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_resourcedetection;

namespace otelcol {

TEST_CASE(
    "otelcol.processor.resourcedetection adds what the environment says, unless it is there") {
  const TestVariable variable("OTEL_RESOURCE_ATTRIBUTES", "service.name=env, k = a%20b");
  TestProcessor detection(otelcol_processor_resourcedetection, "override = false");
  REQUIRE(detection.send(otlp::Signal::logs, logs_json("{}")));
  CHECK(detection.passed().empty());  // Waits for the detectors.
  detection.harness().start();
  std::string passed;
  REQUIRE(detection.harness().wait_until([&] { return !(passed += detection.passed()).empty(); }));
  CHECK(passed.contains(R"({"key":"k","value":{"stringValue":"a b"}})"));
  CHECK(!passed.contains("env"));
  detection.harness().stop();
}

TEST_CASE("otelcol.processor.resourcedetection adds the attributes of the system that are wanted") {
  TestProcessor detection(otelcol_processor_resourcedetection, R"(
    detectors = ["system"]
    system {
      hostname_sources = ["os"]
      resource_attributes {
        host.name {
          enabled = false
        }
        host.arch {
          enabled = true
        }
      }
    })");
  detection.harness().start();
  REQUIRE(detection.send(otlp::Signal::logs, logs_json("{}")));
  std::string passed;
  REQUIRE(detection.harness().wait_until([&] { return !(passed += detection.passed()).empty(); }));
  CHECK(passed.contains(R"({"key":"os.type","value":{"stringValue":"linux"}})"));
  CHECK(passed.contains("host.arch"));
  CHECK(!passed.contains("host.name"));
  CHECK(passed.contains("opentelemetry.io/schemas"));
  detection.harness().stop();
}

TEST_CASE("attributes of the environment are all right or none") {
  using resourcedetection::parse_attributes;
  CHECK(parse_attributes("")->empty());
  CHECK(parse_attributes(" a = new ,d=")->size() == 2);
  CHECK(!parse_attributes("a=b,c"));
}

TEST_CASE("the name of a host is the first one of its line in the hosts file") {
  using resourcedetection::canonical_name_in;
  CHECK(canonical_name_in("10.1.2.3\tweb1.example.net  web1\n", "web1") == "web1.example.net");
  CHECK(canonical_name_in("127.0.0.1 localhost # web1\n127.0.0.1 web1\n", "web1") == "web1");
  CHECK(canonical_name_in("127.0.0.1 localhost web10\n", "web1").empty());
}

}  // namespace otelcol
}  // namespace alloy
