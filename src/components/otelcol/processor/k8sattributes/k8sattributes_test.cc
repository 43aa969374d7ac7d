#include <cstdlib>
#include <fstream>
#include <unistd.h>

#include "base/testing/test_variable.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "components/shared/kubernetes/objects.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy {

extern const ComponentType otelcol_processor_k8sattributes;

namespace otelcol {
namespace {

std::string log_from(std::string_view address, const kubernetes::Texts& more = {}) {
  const auto attribute = [](std::string_view key, std::string_view value) {
    return fmt::format(R"({{"key":"{}","value":{{"stringValue":"{}"}}}})", key, value);
  };
  std::string attributes = attribute("k8s.pod.ip", address);
  for (const auto& [key, value] : more) attributes += "," + attribute(key, value);
  return fmt::format(R"({{"resourceLogs":[{{"resource":{{"attributes":[{}]}},)"
                     R"("scopeLogs":[{{"logRecords":[{{}}]}}]}}]}})",
                     attributes);
}

// The processor, with a cluster whose pods are known once the constructor has returned.
class ProcessorInCluster {
 public:
  explicit ProcessorInCluster(const std::string& arguments, int refusal = 0) {
    server.refuse(refusal);
    server.put("/api/v1/namespaces", "d", "", R"("labels":{"team":"blue"},)");
    server.put("/api/v1/pods", "web-6c45-x1",
               R"(,"spec":{"nodeName":"n1","containers":[{"name":"c","image":"r:5000/img:1.2"}]},)"
               R"("status":{"podIP":"10.7.0.1"})");
    server.put(
        "/api/v1/pods", "meshed",
        R"(,"spec":{"containers":[{"name":"c","image":"app"}],"initContainers":[{"name":"proxy",)"
        R"("image":"envoy"}]},"status":{"podIP":"10.7.0.5","initContainerStatuses":[{"name":)"
        R"("proxy","containerID":"cri-o://c0ffee","imageID":"envoy@sha256:ab",)"
        R"("restartCount":2}]})");
    std::ofstream(path_) << "current-context: c\nclusters:\n- name: k\n  cluster:\n    server: "
                         << server.url()
                         << "\nusers:\n- name: u\n  user: {}\ncontexts:\n- name: c\n"
                         << "  context:\n    cluster: k\n    user: u\n";
    pods.emplace(otelcol_processor_k8sattributes, with_cluster(arguments));
    pods->harness().start();
    if (refusal != 0) return;
    REQUIRE(pods->send(otlp::Signal::logs, log_from("10.7.0.1")));
    REQUIRE(pods->harness().wait_until([&] { return !(first += pods->passed()).empty(); }));
  }
  ~ProcessorInCluster() { std::remove(path_.c_str()); }
  static std::string with_cluster(const std::string& arguments) {
    return "auth_type = \"kubeConfig\"\nwait_for_metadata = true\n" + arguments;
  }
  std::string passed(std::string_view address, const kubernetes::Texts& more = {}) {
    return pods->passed(otlp::Signal::logs, log_from(address, more));
  }

 private:
  const std::string path_ = fmt::format("/tmp/k8sattributes_test.{}.kubeconfig", getpid());
  TestVariable variable_{"KUBECONFIG", path_};

 public:
  kubernetes::FakeApiServer server;
  std::optional<TestProcessor> pods;
  std::string first;  // The log of 10.7.0.1 that has waited for the pods.
};

}  // namespace

TEST_CASE("otelcol.processor.k8sattributes names the pod with the address") {
  ProcessorInCluster f("");
  CHECK(f.first.contains("web-6c45-x1"));
  CHECK(f.first.contains("r:5000/img"));
  CHECK(f.first.contains(R"({"key":"k8s.node.name","value":{"stringValue":"n1"}})"));
  CHECK(!f.passed("10.7.0.2").contains("k8s.pod.name"));
}

TEST_CASE("otelcol.processor.k8sattributes knows each new pod without any time passing") {
  ProcessorInCluster f("");
  for (const std::string name : {"7", "8", "9"}) {
    f.server.put("/api/v1/pods", "new-" + name, R"(,"status":{"podIP":"10.7.0.)" + name + "\"}");
    CHECK(f.pods->harness().wait_until(
        [&] { return f.passed("10.7.0." + name).contains("new-" + name); }));
  }
}

TEST_CASE("otelcol.processor.k8sattributes keeps what it knows when only its outputs change") {
  ProcessorInCluster f("");
  REQUIRE(f.pods->update(ProcessorInCluster::with_cluster("")));
  CHECK(f.passed("10.7.0.1").contains("web-6c45-x1"));
}

TEST_CASE("otelcol.processor.k8sattributes describes sidecars, and only the present run's id") {
  ProcessorInCluster f(R"(extract {
    metadata = ["container.id", "container.image.name", "container.image.repo_digests"]
  })");
  const std::string sidecar = f.passed("10.7.0.5", {{"k8s.container.name", "proxy"}});
  CHECK(sidecar.contains(R"({"stringValue":"envoy"})"));
  CHECK(sidecar.contains(R"({"key":"container.id","value":{"stringValue":"c0ffee"}})"));
  CHECK(sidecar.contains(R"({"values":[{"stringValue":"docker.io/library/envoy@sha256:ab"}]})"));
  const auto run = [&](const char* restarts) {
    return f.passed("10.7.0.5",
                    {{"k8s.container.name", "proxy"}, {"k8s.container.restart_count", restarts}});
  };
  CHECK(run("2").contains("c0ffee"));
  CHECK(!run("1").contains("c0ffee"));
  CHECK(f.passed("10.7.0.5", {{"container.id", "c0ffee"}}).contains("envoy"));
  CHECK(!f.passed("10.7.0.5").contains("container.image.name"));
}

TEST_CASE("otelcol.processor.k8sattributes adds the labels of a namespace without a pod, too") {
  ProcessorInCluster f(R"(extract {
    metadata = []
    label {
      from = "namespace"
      key  = "team"
    }
  })");
  CHECK(f.first.contains("k8s.namespace.labels.team"));
  CHECK(!f.first.contains("k8s.pod.name"));
  CHECK(f.passed("10.7.0.2", {{"k8s.namespace.name", "d"}}).contains("blue"));
}

TEST_CASE("otelcol.processor.k8sattributes asks only for pods to name workloads") {
  ProcessorInCluster f(R"(extract {
    metadata = ["k8s.cronjob.name", "k8s.job.uid", "k8s.deployment.name", "service.name"]
  })");
  CHECK(f.server.count("/apis/") == 0);
}

TEST_CASE("otelcol.processor.k8sattributes is unhealthy while it may not read pods") {
  ProcessorInCluster f("", 403);
  ComponentHarness& harness = f.pods->harness();
  REQUIRE(harness.wait_until([&] { return harness.health().state == HealthState::unhealthy; }));
  CHECK(harness.health().message.contains("pods is forbidden"));
  f.server.refuse(0);
  CHECK(harness.wait_until([&] {
    harness.clock().advance(1s);
    return harness.health().state == HealthState::healthy;
  }));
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
  const auto error = [&](std::string_view arguments) {
    const auto updated = pods.update(arguments);
    return updated ? std::string() : std::string(updated.error().message());
  };
  CHECK(error("extract {\n label {\n key = \"a\"\n key_regex = \"b\"\n }\n}")
            .contains("currently Key:a and KeyRegex:b"));
  CHECK(error("extract {\n label {\n key = \"a\"\n from = \"moon\"\n }\n}")
            .contains("moon is not a valid choice for From"));
  CHECK(error("filter {\n field {\n key = \"a\"\n value = \"b\"\n op = \"exists\"\n }\n}")
            .contains("'exists' is not a valid label filter operation for key=a, value=b"));
}

}  // namespace otelcol
}  // namespace alloy
