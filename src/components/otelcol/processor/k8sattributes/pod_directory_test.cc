#include "components/otelcol/processor/k8sattributes/pod_directory.h"

#include <doctest/doctest.h>

namespace alloy::otelcol::k8sattributes {
namespace {

PodObject pod_named(const std::string& name, const std::string& started) {
  PodObject pod;
  pod.meta.name = name;
  pod.meta.name_space = "shop";
  pod.meta.uid = "u-" + name;
  pod.started = started;
  pod.ip = "10.7.0.1";
  return pod;
}

// Names the pod that is found by the values of one association's sources.
class PodFinder {
 public:
  explicit PodFinder(std::vector<SourceArguments> sources, ExtractBlock extract = {}) {
    auto arguments = std::make_shared<Arguments>();
    arguments->associations = {{std::move(sources)}};
    arguments->extract = std::move(extract);
    directory_.emplace(arguments, Extraction::create(*arguments).value());
  }
  PodDirectory& directory() { return *directory_; }
  void add(const PodObject& pod) { change(pod_type, nullptr, std::make_shared<PodObject>(pod)); }
  void remove(const PodObject& pod) { change(pod_type, std::make_shared<PodObject>(pod), nullptr); }
  void change(const kubernetes::ObjectType& type, kubernetes::ClusterObjectPointer before,
              kubernetes::ClusterObjectPointer after) {
    const kubernetes::ObjectWatch::Change change{&type, std::move(before), std::move(after)};
    directory_->apply({&change, 1}, SteadyTime());
  }
  std::shared_ptr<const PodFacts> facts(const std::vector<std::string>& values) const {
    std::string key;
    for (size_t i = 0; i < values.size(); ++i)
      append_to_key(key, directory_->arguments().associations[0].sources[i], values[i]);
    return directory_->find_pod(key);
  }
  std::string operator()(const std::vector<std::string>& values) const {
    const auto found = facts(values);
    return found == nullptr ? "" : found->attributes.at("k8s.pod.name");
  }

 private:
  std::optional<PodDirectory> directory_;
};

const SourceArguments by_connection{.from = "connection", .name = ""};

SourceArguments by_attribute(const std::string& name) {
  return {.from = "resource_attribute", .name = name};
}

}  // namespace

TEST_CASE("of several pods with an address, the one that started last has it") {
  const PodObject older = pod_named("z-older", "2024-05-06T07:08:09Z");
  const PodObject newer = pod_named("a-newer", "2024-05-06T07:08:10Z");
  PodFinder in_order({by_connection});
  in_order.add(older);
  in_order.add(newer);
  CHECK(in_order({"10.7.0.1"}) == "a-newer");
  PodFinder the_other_way({by_connection});
  the_other_way.add(newer);
  the_other_way.add(older);
  CHECK(the_other_way({"10.7.0.1"}) == "a-newer");
}

TEST_CASE("a pod that has finished or is gone leaves its address to a running one") {
  PodObject finished = pod_named("finished", "2024-05-06T07:08:11Z");
  finished.is_finished = true;
  PodFinder find({by_connection});
  find.add(finished);
  CHECK(find({"10.7.0.1"}) == "finished");  // For what it sent at its end.
  find.add(pod_named("running", "2024-05-06T07:08:09Z"));
  find.add(pod_named("deleted", "2024-05-06T07:08:12Z"));
  find.remove(pod_named("deleted", "2024-05-06T07:08:12Z"));
  find.add(finished);
  CHECK(find({"10.7.0.1"}) == "running");
}

TEST_CASE("a pod in the network of its node is not found by the address of a connection") {
  PodObject pod = pod_named("agent", "2024-05-06T07:08:09Z");
  pod.is_on_host_network = true;
  PodFinder by_address({by_connection});
  by_address.add(pod);
  CHECK(by_address({"10.7.0.1"}).empty());
  PodFinder by_id({by_attribute("k8s.pod.uid")});
  by_id.add(pod);
  CHECK(by_id({"u-agent"}) == "agent");
}

TEST_CASE("a pod whose annotation says so is ignored, and no other has its address") {
  PodObject ignored = pod_named("ignored", "2024-05-06T07:08:10Z");
  ignored.meta.annotations = {{"opentelemetry.io/k8s-processor/ignore", "True "}};
  PodFinder find({by_connection});
  find.add(pod_named("before", "2024-05-06T07:08:09Z"));
  CHECK(find({"10.7.0.1"}) == "before");
  find.add(ignored);
  CHECK(find({"10.7.0.1"}).empty());
}

TEST_CASE("a pod is found by the id of any of its containers") {
  PodObject pod = pod_named("web", "2024-05-06T07:08:09Z");
  pod.containers = {{.name = "app", .image = "a", .id = "c0"},
                    {.name = "side", .image = "b", .id = "c1"},
                    {.name = "init", .image = "c", .id = "c2"}};
  PodFinder find({by_attribute("container.id")});
  find.add(pod);
  for (const char* id : {"c0", "c1", "c2"}) CHECK(find({id}) == "web");
  CHECK(find({"c3"}).empty());
  CHECK(find({""}).empty());
}

TEST_CASE("a pod is found by labels and annotations that become attributes") {
  PodObject pod = pod_named("web", "2024-05-06T07:08:09Z");
  pod.meta.labels = {{"app", "shop"}};
  pod.meta.annotations = {{"team", "blue"}};
  const std::vector sources = {by_attribute("app.name"), by_attribute("k8s.pod.annotations.team")};
  PodFinder without_rules(sources);
  without_rules.add(pod);
  CHECK(without_rules({"shop", "blue"}).empty());
  PodFinder find(sources, {.annotations = {{.key = "team"}},
                           .labels = {{.tag_name = "app.name", .key = "app"}}});
  find.add(pod);
  CHECK(find({"shop", "blue"}) == "web");
}

TEST_CASE("a deleted pod is found for the grace period, unless it has come back") {
  const PodObject pod = pod_named("web", "2024-05-06T07:08:09Z");
  PodFinder find({by_connection});
  find.add(pod);
  find.remove(pod);
  find.add(pod);
  CHECK(find.directory().forget_deleted(SteadyTime() + 1h) == SteadyTime::max());
  find.remove(pod);
  CHECK(find.directory().forget_deleted(SteadyTime() + 1min) == SteadyTime() + 2min);
  CHECK(find({"10.7.0.1"}) == "web");
  CHECK(find.directory().forget_deleted(SteadyTime() + 2min) == SteadyTime::max());
  CHECK(find({"10.7.0.1"}).empty());
  CHECK(find.directory().size() == 0);
}

TEST_CASE("a change describes only the pods that it concerns") {
  PodObject owned = pod_named("owned", "2024-05-06T07:08:09Z");
  owned.owners = {{.kind = "ReplicaSet", .name = "set", .uid = "u-set"}};
  PodFinder find({by_attribute("k8s.pod.uid")});
  find.add(owned);
  find.add(pod_named("other", "2024-05-06T07:08:09Z"));
  const auto other = find.facts({"u-other"});
  const auto set = std::make_shared<Workload>();
  set->meta.uid = "u-set";
  set->owners = {{.kind = "Deployment", .name = "web", .uid = "u-web", .is_controller = true}};
  find.change(replica_set_type, nullptr, set);
  CHECK(find.facts({"u-owned"})->attributes.at("k8s.deployment.name") == "web");
  // Kubernetes deletes the owner first, and the pod's last telemetry comes after both.
  find.change(replica_set_type, set, nullptr);
  find.remove(owned);
  CHECK(find.facts({"u-owned"})->attributes.at("k8s.deployment.name") == "web");
  CHECK(find.facts({"u-other"}) == other);
}

}  // namespace alloy::otelcol::k8sattributes
