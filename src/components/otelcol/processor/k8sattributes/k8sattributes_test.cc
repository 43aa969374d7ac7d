#include <cstdlib>
#include <fstream>

#include "base/testing/test_variable.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy {

extern const ComponentType otelcol_processor_k8sattributes;

namespace otelcol {
namespace {

std::string log_from(std::string_view address) {
  return fmt::format(
      R"({{"resourceLogs":[{{"resource":{{"attributes":[{{"key":"k8s.pod.ip",)"
      R"("value":{{"stringValue":"{}"}}}}]}},"scopeLogs":[{{"logRecords":[{{}}]}}]}}]}})",
      address);
}

}  // namespace

TEST_CASE("otelcol.processor.k8sattributes names the pod with the address") {
  kubernetes::FakeApiServer server;
  server.put("/api/v1/pods", "web-6c45-x1",
             R"(,"spec":{"nodeName":"n1","containers":[{"name":"c","image":"r:5000/img:1.2"}]},)"
             R"("status":{"podIP":"10.7.0.1"})");
  const std::string path = "/tmp/k8sattributes_test.kubeconfig";
  std::ofstream(path) << "current-context: c\nclusters:\n- name: k\n  cluster:\n    server: "
                      << server.url() << "\nusers:\n- name: u\n  user: {}\ncontexts:\n- name: c\n"
                      << "  context:\n    cluster: k\n    user: u\n";
  const TestVariable variable("KUBECONFIG", path);
  TestProcessor pods(otelcol_processor_k8sattributes, R"(
    auth_type         = "kubeConfig"
    wait_for_metadata = true)");
  pods.harness().start();
  REQUIRE(pods.send(otlp::Signal::logs, log_from("10.7.0.1")));
  std::string passed;
  REQUIRE(pods.harness().wait_until([&] { return !(passed += pods.passed()).empty(); }));
  CHECK(passed.contains("web-6c45-x1"));
  CHECK(passed.contains("r:5000/img"));
  CHECK(passed.contains(R"({"key":"k8s.node.name","value":{"stringValue":"n1"}})"));
  CHECK(!pods.passed(otlp::Signal::logs, log_from("10.7.0.2")).contains("k8s.pod.name"));
  pods.harness().stop();
  std::remove(path.c_str());
}

TEST_CASE("otelcol.processor.k8sattributes refuses attributes that it doesn't know") {
  TestProcessor pods(otelcol_processor_k8sattributes, "passthrough = true");
  CHECK(!pods.update("extract {\n metadata = [\"k8s.pod.color\"]\n}"));
}

TEST_CASE("otelcol.processor.k8sattributes passes the address on that a resource names") {
  TestProcessor pods(otelcol_processor_k8sattributes, "passthrough = true");
  const auto from = [&](std::string_view key, std::string_view value) {
    return pods.passed(otlp::Signal::logs,
                       fmt::format(R"({{"resourceLogs":[{{"resource":{{"attributes":[{{"key":"{}",)"
                                   R"("value":{{"stringValue":"{}"}}}}]}},)"
                                   R"("scopeLogs":[{{"logRecords":[{{}}]}}]}}]}})",
                                   key, value));
  };
  const std::string_view address = R"({"key":"k8s.pod.ip","value":{"stringValue":"10.7.0.1"}})";
  CHECK(from("ip", "10.7.0.1").contains(address));
  CHECK(from("host.name", "10.7.0.1").contains(address));
  CHECK(!from("host.name", "web").contains("k8s.pod.ip"));
}

TEST_CASE("otelcol.processor.k8sattributes says which rule is wrong") {
  TestProcessor pods(otelcol_processor_k8sattributes, "passthrough = true");
  const auto mistake = [&](std::string_view arguments) {
    const auto updated = pods.update(arguments);
    return updated ? std::string() : std::string(updated.error().message());
  };
  CHECK(mistake("extract {\n label {\n key = \"a\"\n key_regex = \"b\"\n }\n}")
            .contains("currently Key:a and KeyRegex:b"));
  CHECK(mistake("extract {\n label {\n key = \"a\"\n from = \"moon\"\n }\n}")
            .contains("moon is not a valid choice for From"));
  CHECK(mistake("filter {\n field {\n key = \"a\"\n value = \"b\"\n op = \"exists\"\n }\n}")
            .contains("'exists' is not a valid label filter operation for key=a, value=b"));
}

}  // namespace otelcol
}  // namespace alloy
