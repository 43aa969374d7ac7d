#include "components/otelcol/processor/k8sattributes/pod_facts.h"

#include <doctest/doctest.h>

namespace alloy::otelcol::k8sattributes {
namespace {

PodFacts all_facts_of(const PodObject& pod, const ClusterContext& around = {}) {
  Arguments arguments;
  arguments.extract.metadata.emplace(std::begin(metadata_names), std::end(metadata_names));
  arguments.extract.otel_annotations = true;
  Facts identifying;
  return Extraction::create(arguments).value().facts_of(pod, around, identifying);
}

}  // namespace

TEST_CASE("a service is named by annotations, then by labels, then by what its pod belongs to") {
  PodObject pod;
  pod.meta.name = "web-6c45-x1";
  const auto service = [&] { return all_facts_of(pod).attributes["service.name"]; };
  CHECK(service() == "web-6c45-x1");
  pod.owners = {{.kind = "ReplicaSet", .name = "web-6c45", .uid = "u"}};  // It is no controller.
  CHECK(service() == "web-6c45");
  pod.meta.labels = {{"pod-template-hash", "6c45"}};
  CHECK(service() == "web");
  pod.meta.labels = {{"app.kubernetes.io/name", "front"}};
  CHECK(service() == "front");
  pod.meta.labels = {{"app.kubernetes.io/instance", "eu"}, {"app.kubernetes.io/name", "front"}};
  CHECK(service() == "eu");
  pod.meta.annotations = {{"resource.opentelemetry.io/service.name", "shop"}};
  CHECK(service() == "shop");
}

TEST_CASE("only the hash of a deployment is cut off the name of a replica set") {
  PodObject pod;
  pod.owners = {{.kind = "ReplicaSet", .name = "my-web", .uid = "u"}};
  ClusterContext around;
  const auto deployment = [&] {
    return all_facts_of(pod, around).attributes["k8s.deployment.name"];
  };
  CHECK(deployment().empty());  // Somebody has made it without a deployment.
  pod.meta.labels = {{"pod-template-hash", "5d8c7"}};
  CHECK(deployment().empty());
  pod.owners[0].name = "my-web-5d8c7";
  CHECK(deployment() == "my-web");
  around.controllers["u"] = {};  // The replica set is known, and no deployment owns it.
  CHECK(deployment().empty());
}

TEST_CASE("the name of a cron job follows from that of a job that ends in the pod's time") {
  PodObject pod;
  pod.created = "2026-12-26T06:09:03Z";
  const auto cron_job = [&](std::string job) {
    pod.owners = {{.kind = "Job", .name = std::move(job), .uid = "u"}};
    return all_facts_of(pod).attributes["k8s.cronjob.name"];
  };
  CHECK(cron_job("every-night-29971089") == "every-night");
  CHECK(all_facts_of(pod).attributes["service.name"] == "every-night");
  CHECK(cron_job("nightly-29969649") == "nightly");
  CHECK(cron_job("nightly-29969648").empty());
  CHECK(cron_job("backup-20261226").empty());
  CHECK(cron_job("backup-7").empty());
}

TEST_CASE("the version of a service has only the parts that its image names") {
  PodObject pod;
  pod.containers = {{.image = "img"}, {.image = "img@sha256:ab"}, {.image = "img:1@sha256:ab"}};
  PodFacts facts = all_facts_of(pod);
  CHECK(facts.containers[0].attributes["container.image.tag"] == "latest");
  CHECK_FALSE(facts.containers[0].attributes.contains("service.version"));
  CHECK(facts.containers[1].attributes["service.version"] == "sha256:ab");
  CHECK(facts.containers[2].attributes["service.version"] == "1@sha256:ab");
  CHECK(facts.attributes.at("k8s.pod.hostname").empty());
}

TEST_CASE("labels without a name of their own are named after their kind of object") {
  Arguments arguments;
  arguments.extract.labels = {{.tag_name = "fixed", .key_regex = "a.*", .from = "namespace"},
                              {.tag_name = "x.$1", .key_regex = "b(.*)", .from = "namespace"},
                              {.key = "a1", .from = "job"}};
  const Extraction extraction = Extraction::create(arguments).value();
  Workload object;
  object.meta.labels = {{"a1", "1"}, {"a2", ""}, {"b3", "3"}};
  CHECK(extraction.facts_of(namespace_type, object) ==
        Facts{{"k8s.namespace.labels.a1", "1"}, {"x.3", "3"}});
  CHECK(extraction.facts_of(job_type, object) == Facts{{"k8s.job.label.a1", "1"}});
}

}  // namespace alloy::otelcol::k8sattributes
