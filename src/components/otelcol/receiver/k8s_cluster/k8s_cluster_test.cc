#include "components/otelcol/shared/receiving/leadership.h"
#include "components/otelcol/shared/testing/test_fetcher.h"
#include "components/otelcol/shared/testing/test_points.h"
#include "components/shared/testing/fake_api_server.h"
#include "components/shared/testing/test_kubeconfig.h"

namespace alloy {

extern const ComponentType otelcol_receiver_k8s_cluster;

namespace otelcol {
namespace {

constexpr std::string_view pod_with_two_containers =
    R"(,"spec":{"nodeName":"n1","containers":[)"
    R"({"name":"app","resources":{"requests":{"cpu":"250m","memory":"1Ki"},"limits":{"cpu":"2"}}},)"
    R"({"name":"side"}]},"status":{"phase":"Running","qosClass":"Burstable","containerStatuses":[)"
    R"({"name":"side","image":"proxy","restartCount":7,"state":{"waiting":{"reason":)"
    R"("CrashLoopBackOff"}},"lastState":{"terminated":{"reason":"OOMKilled"}}},)"
    R"({"name":"app","image":"r:5000/web:1.2","containerID":"containerd://c0ffee","ready":true,)"
    R"("state":{"running":{"startedAt":"2029-01-02T03:04:05Z"}}}]})";

// The receiver and a server that has all kinds of Kubernetes, but not those of OpenShift.
struct ObservedCluster {
  ObservedCluster() {
    serve("/api/v1", {"pods", "nodes", "namespaces", "resourcequotas", "replicationcontrollers",
                      "services", "persistentvolumes", "persistentvolumeclaims"});
    serve("/apis/apps/v1", {"deployments", "replicasets", "daemonsets", "statefulsets"});
    serve("/apis/batch/v1", {"jobs", "cronjobs"});
    serve("/apis/autoscaling/v2", {"horizontalpodautoscalers"});
    serve("/apis/discovery.k8s.io/v1", {"endpointslices"});
    server.refuse(404, "openshift");
  }

  void serve(const std::string& prefix, std::initializer_list<std::string_view> plurals) {
    server.answer_with(
        prefix,
        fmt::format(R"({{"groupVersion":"{}","resources":[{{"name":"{}"}}]}})",
                    prefix.substr(prefix.find('/', 1) + 1), fmt::join(plurals, R"("},{"name":")")));
  }
  void put_pod() { server.put("/api/v1/pods", "p", std::string(pod_with_two_containers)); }
  void start(const std::string& arguments, std::string_view signals = "metrics") {
    receiver.start("auth_type = \"kubeConfig\"\n" + arguments, signals);
  }
  // Returns the next batches that contain the text. The clock stands still meanwhile.
  std::string next(std::string_view text = "") {
    std::string all;
    REQUIRE(receiver.harness().wait_until([&] {
      for (const std::string& batch : receiver.consumer().take()) all += batch;
      return !all.empty() && all.contains(text);
    }));
    return all;
  }
  TestPoints first_points(const std::string& arguments = "") {
    start(arguments);
    return TestPoints(next());
  }
  bool comes_to_say(std::string_view text) {
    return receiver.harness().wait_until([&] { return health().message.contains(text); });
  }
  Health health() { return receiver.harness().health(); }

  kubernetes::FakeApiServer server{kubernetes::FakeApiServer::Lists::streamed};
  kubernetes::TestKubeconfig kubeconfig{server.url()};
  TestFetcher receiver{otelcol_receiver_k8s_cluster};
};

std::string switch_on(std::string_view argument, std::initializer_list<std::string_view> names) {
  return fmt::format("{} = {{\"{}\" = {{enabled = true}}}}\n", argument,
                     fmt::join(names, "\" = {enabled = true}, \""));
}

std::string text_attribute(std::string_view name, std::string_view value) {
  return fmt::format(R"({{"key":"{}","value":{{"stringValue":"{}"}}}})", name, value);
}

}  // namespace

TEST_CASE("otelcol.receiver.k8s_cluster reports a pod and each of its containers") {
  ObservedCluster f;
  f.put_pod();
  const TestPoints points = f.first_points();
  REQUIRE(points.resources().size() == 3);
  CHECK(points.resources()[0] ==
        "{k8s.namespace.name=d,k8s.node.name=n1,k8s.pod.name=p,k8s.pod.uid=u-p}");
  CHECK(points.resources()[1] ==
        "{container.id=c0ffee,container.image.name=r:5000/web,container.image.tag=1.2,"
        "k8s.container.name=app,k8s.namespace.name=d,k8s.node.name=n1,k8s.pod.name=p,"
        "k8s.pod.uid=u-p}");
  CHECK(points.at("k8s.pod.phase") == "2");
  CHECK(points.at("k8s.container.cpu_request") == "0.25");
  CHECK(points.at("k8s.container.cpu_limit") == "2.0");
  CHECK(points.at("k8s.container.memory_request") == "1024");
  CHECK(points.at("k8s.container.ready") == "1 0");
  CHECK(points.at("k8s.container.restarts", "tag=latest") == "7");
  CHECK(points.size() == 8);
  CHECK(f.server.count("services") + f.server.count("persistentvolume") == 0);
}

TEST_CASE("otelcol.receiver.k8s_cluster reports what a container without a status asks for") {
  ObservedCluster f;
  f.server.put(
      "/api/v1/pods", "p",
      R"(,"spec":{"containers":[{"name":"c","resources":{"requests":{"storage":"1k"},)"
      R"("limits":{"storage":"2k","memory":"no amount"}}}]},"status":{"phase":"Pending"})");
  const TestPoints points = f.first_points();
  CHECK(points.at("k8s.container.storage_request", "{container.id=,container.image.name=,") ==
        "1000");
  CHECK(points.at("k8s.container.storage_limit") == "2000");
  CHECK(points.at("k8s.pod.phase") == "1");
  CHECK(points.size() == 3);
}

TEST_CASE("otelcol.receiver.k8s_cluster reports the states of containers on request") {
  ObservedCluster f;
  f.put_pod();
  const TestPoints points = f.first_points(
      switch_on("metrics", {"k8s.container.status.state", "k8s.container.status.reason",
                            "k8s.pod.status_reason"}) +
      switch_on("resource_attributes",
                {"k8s.pod.qos_class", "k8s.container.status.last_terminated_reason"}));
  CHECK(points.at("k8s.pod.status_reason", "qos_class=Burstable") == "6");
  CHECK(points.at("k8s.container.status.state{k8s.container.status.state=waiting}") == "0 1");
  CHECK(points.at("k8s.container.status.reason{k8s.container.status.reason=CrashLoopBackOff}",
                  "last_terminated_reason=OOMKilled") == "1");
  CHECK(points.count("k8s.container.status.reason") == 18);
}

TEST_CASE("otelcol.receiver.k8s_cluster reports the chosen conditions and resources of nodes") {
  ObservedCluster f;
  f.server.put("/api/v1/nodes", "n1",
               R"(,"status":{"conditions":[{"type":"Ready","status":"True"},{"type":"PIDPressure",)"
               R"("status":"False"}],"allocatable":{"cpu":"3900m","ephemeral-storage":"1k"},)"
               R"("nodeInfo":{"containerRuntimeVersion":"cri-o://1.2"}})");
  const TestPoints points =
      f.first_points(
          R"(node_conditions_to_report = ["Ready", "PIDPressure", "Odd", "Ready"]
         allocatable_types_to_report = ["cpu", "ephemeral-storage", "storage"]
      )" + switch_on("resource_attributes", {"container.runtime"}));
  CHECK(points.at("k8s.node.condition_ready",
                  "{container.runtime=cri-o,k8s.node.name=n1,k8s.node.uid=u-n1}") == "1");
  CHECK(points.at("k8s.node.condition_pid_pressure") == "0");
  CHECK(points.at("k8s.node.condition_odd") == "-1");
  CHECK(points.at("k8s.node.allocatable_cpu") == "3.9");
  CHECK(points.at("k8s.node.allocatable_ephemeral_storage") == "1000");
  CHECK(points.size() == 5);
}

TEST_CASE("otelcol.receiver.k8s_cluster reports an omitted status as 0, but not an omitted wish") {
  ObservedCluster f;
  f.server.put("/apis/batch/v1/jobs", "j", R"(,"spec":{"parallelism":3},"status":{"failed":2})");
  const TestPoints points = f.first_points();
  CHECK(points.at("k8s.job.failed_pods") == "2");
  CHECK(points.at("k8s.job.active_pods") == "0");
  CHECK(points.at("k8s.job.max_parallel_pods") == "3");
  CHECK(points.count("k8s.job.desired_successful_pods") == 0);
}

TEST_CASE("otelcol.receiver.k8s_cluster adds up the endpoints of a service's slices") {
  ObservedCluster f;
  f.server.put("/api/v1/services", "web", R"(,"spec":{"type":"ClusterIP"})");
  const auto put_slice = [&](const char* name, const char* service, const char* conditions) {
    f.server.put(
        "/apis/discovery.k8s.io/v1/endpointslices", name,
        fmt::format(R"(,"addressType":"IPv4","endpoints":[{{"zone":"z","conditions":{}}}])",
                    conditions),
        fmt::format(R"("labels":{{"kubernetes.io/service-name":"{}"}},)", service));
  };
  put_slice("a", "web", "{}");
  put_slice("b", "web", R"({"ready":false,"serving":true,"terminating":true})");
  put_slice("c", "other", "{}");
  const TestPoints points = f.first_points(switch_on("metrics", {"k8s.service.endpoint.count"}));
  const auto count = [&](std::string_view condition) {
    return points.at(
        fmt::format("k8s.service.endpoint.count{{k8s.service.endpoint.address_type="
                    "IPv4,k8s.service.endpoint.condition={},k8s.service.endpoint.zone=z}}",
                    condition));
  };
  CHECK(count("ready") == "1");
  CHECK(count("serving") == "2");
  CHECK(count("terminating") == "1");
}

TEST_CASE("otelcol.receiver.k8s_cluster reports OpenShift's quotas, or that the server has none") {
  ObservedCluster f;
  SUBCASE("with quotas") {
    f.server.refuse(0);
    f.serve("/apis/quota.openshift.io/v1", {"clusterresourcequotas"});
    f.server.put("/apis/quota.openshift.io/v1/clusterresourcequotas", "q",
                 R"(,"status":{"total":{"hard":{"limits.cpu":"2"}},"namespaces":[)"
                 R"({"namespace":"x","status":{"used":{"pods":"3"}}}]})");
    const TestPoints points = f.first_points(R"(distribution = "openshift")");
    CHECK(points.at("openshift.clusterquota.limit{resource=limits.cpu}") == "2000");
    CHECK(points.at("openshift.appliedclusterquota.used{k8s.namespace.name=x,resource=pods}") ==
          "3");
  }
  SUBCASE("without") {
    f.start(R"(distribution = "openshift")");
    REQUIRE(f.comes_to_say("no clusterresourcequotas"));
    CHECK(f.health().state == HealthState::unhealthy);
  }
}

TEST_CASE("otelcol.receiver.k8s_cluster asks for nothing outside of its namespaces") {
  ObservedCluster f;
  f.server.put("/api/v1/namespaces/d/pods", "p", "");
  CHECK(f.first_points(R"(namespaces = ["d", "e", "d"])").at("k8s.pod.phase") == "5");
  CHECK(f.server.count("/namespaces/e/pods?") > 0);
  CHECK(f.server.count("/v1/pods") + f.server.count("nodes") + f.server.count("namespaces?") == 0);
}

TEST_CASE("otelcol.receiver.k8s_cluster names a kind that the server lacks, and stays healthy") {
  ObservedCluster f;
  f.put_pod();
  f.server.refuse(404, "autoscaling");
  CHECK(f.first_points().at("k8s.pod.phase") == "2");
  CHECK(f.health().message.contains("no horizontalpodautoscalers"));
  CHECK(f.health().state == HealthState::healthy);
}

TEST_CASE("otelcol.receiver.k8s_cluster names a forbidden kind, and reports the others") {
  ObservedCluster f;
  f.put_pod();
  f.server.refuse(403, "cronjobs");
  f.start("");
  REQUIRE(f.comes_to_say("cronjobs is forbidden"));
  CHECK(f.health().state == HealthState::unhealthy);
  CHECK(f.receiver.take().contains("k8s.pod.phase"));
  f.server.refuse(0);
  CHECK(f.receiver.wait_until([&] { return f.health().state == HealthState::healthy; }));
}

TEST_CASE("otelcol.receiver.k8s_cluster reports a large cluster in several batches") {
  ObservedCluster f;
  for (int i = 0; i < 501; ++i) f.server.put("/api/v1/pods", std::to_string(i), "");
  f.start("");
  REQUIRE(f.receiver.harness().wait_until([&] { return f.receiver.consumer().items() == 501; }));
  CHECK(f.receiver.consumer().take().size() == 2);
}

TEST_CASE("otelcol.receiver.k8s_cluster is unhealthy while its metrics are refused") {
  ObservedCluster f;
  f.put_pod();
  f.receiver.consumer().set_full(true);
  f.start("");
  CHECK(f.comes_to_say("nobody took the metrics"));
  f.receiver.consumer().set_full(false);
  CHECK(f.receiver.wait_until([&] { return f.health().state == HealthState::healthy; }));
}

TEST_CASE("otelcol.receiver.k8s_cluster works only while its process is the leader") {
  ObservedCluster f;
  f.put_pod();
  const auto leadership = std::make_shared<Leadership>();
  f.receiver.harness().variables().set("elector", encapsulate(leadership));
  f.start("k8s_leader_elector = elector");
  for (int term = 0; term < 2; ++term) {
    REQUIRE(f.comes_to_say("stands by"));
    f.receiver.harness().clock().advance(1min);
    CHECK(f.receiver.consumer().take().empty());
    leadership->begin_term(true);
    CHECK(TestPoints(f.next()).at("k8s.pod.phase") == "2");
    leadership->begin_term(false);
  }
}

TEST_CASE("otelcol.receiver.k8s_cluster describes a pod with its workload and its services") {
  ObservedCluster f;
  const auto owner = [](std::string_view kind, std::string_view name) {
    return fmt::format(R"("ownerReferences":[{{"kind":"{0}","name":"{1}","uid":"u-{1}"}}],)", kind,
                       name);
  };
  f.server.put("/apis/apps/v1/replicasets", "web-1", "", owner("Deployment", "web"));
  f.server.put("/api/v1/services", "front", R"(,"spec":{"selector":{"app":"web"}})");
  f.server.put("/api/v1/services", "back", R"(,"spec":{"selector":{"app":"db"}})");
  f.server.put("/api/v1/services", "any", "");
  f.server.put("/api/v1/pods", "p", std::string(pod_with_two_containers),
               R"("labels":{"app":"web"},)" + owner("ReplicaSet", "web-1"));
  f.start("", "logs");
  const std::string events = f.next();
  CHECK(events.contains(text_attribute("k8s.pod.label.app", "web")));
  CHECK(events.contains(text_attribute("k8s.replicaset.uid", "u-web-1") + "," +
                        text_attribute("k8s.service.front", "") + "," +
                        text_attribute("k8s.workload.kind", "Deployment") + "," +
                        text_attribute("k8s.workload.name", "web")));
  CHECK(events.contains(text_attribute("container.creation_timestamp", "2029-01-02T03:04:05Z")));
  CHECK(events.contains(R"({"key":"otel.entity.interval","value":{"intValue":"300000"}})"));
  // The container that has never run has no id.
  CHECK(f.receiver.consumer().items() == 6);
  CHECK(f.receiver.take() != "");
  CHECK(f.receiver.consumer().items() % 6 == 0);
}

TEST_CASE("otelcol.receiver.k8s_cluster follows services whose selectors share a label") {
  ObservedCluster f;
  const auto select = [&](const std::string& service, std::string_view tier) {
    f.server.put("/api/v1/services", service,
                 fmt::format(R"(,"spec":{{"selector":{{"app":"web","tier":"{}"}}}})", tier));
  };
  const auto put_pod = [&](const std::string& name) {
    f.server.put("/api/v1/pods", name, "", R"("labels":{"app":"web","tier":"a"},)");
    return f.next(text_attribute("k8s.pod.name", name));
  };
  for (const auto* service : {"one", "two", "three"}) select(service, "a");
  select("four", "b");
  f.start("", "logs");
  f.next("four");
  const std::string before = put_pod("p");
  for (const std::string service : {"one", "two", "three", "four"})
    CHECK(before.contains(text_attribute("k8s.service." + service, "")) == (service != "four"));
  f.server.remove("/api/v1/services", "one");
  f.next("entity_delete");
  select("two", "moved");
  f.next("moved");
  const std::string after = put_pod("q");
  for (const std::string service : {"one", "two", "three", "four"})
    CHECK(after.contains(text_attribute("k8s.service." + service, "")) == (service == "three"));
}

TEST_CASE("otelcol.receiver.k8s_cluster doesn't lose the event of a deletion that is refused") {
  ObservedCluster f;
  f.put_pod();
  f.start(R"(metadata_collection_interval = "0s")", "logs");
  CHECK_FALSE(f.next().contains("otel.entity.interval"));
  f.receiver.consumer().set_full(true);
  f.server.remove("/api/v1/pods", "p");
  REQUIRE(
      f.receiver.harness().wait_until([&] { return f.receiver.harness().clock().sleepers() > 0; }));
  f.receiver.consumer().set_full(false);
  const std::string events = f.receiver.take();
  CHECK(events.contains(text_attribute("container.id", "c0ffee")));
  CHECK(events.contains(text_attribute("k8s.pod.uid", "u-p")));
  CHECK(events.contains("entity_delete"));
  CHECK_FALSE(events.contains("entity_state"));
}

}  // namespace otelcol
}  // namespace alloy
