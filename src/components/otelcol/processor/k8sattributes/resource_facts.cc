#include "components/otelcol/processor/k8sattributes/resource_facts.h"

#include <boost/asio/ip/address.hpp>

namespace alloy::otelcol::k8sattributes {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

class ResourceEditor {
 public:
  explicit ResourceEditor(ottl::Context& context) : context_(context) {}

  const AnyValue* find(std::string_view key) const {
    return context_.resource->read().attributes.find(key);
  }
  // The text lies in the batch or in the scratch memory.
  std::string_view text(std::string_view key) const {
    const AnyValue* value = find(key);
    return value != nullptr && value->is(AnyKind::text) ? value->as_text() : "";
  }
  void add(std::string_view key, std::string_view text) {
    const AnyValue* known = find(key);
    const bool is_empty = known == nullptr || known->is(AnyKind::none) ||
                          (known->is(AnyKind::text) && known->as_text().empty());
    if (!is_empty) return;
    auto& scratch = context_.scratch;
    AnyValue value = AnyValue::text(scratch.keep(text));
    if (key == "container.image.repo_digests" || key == "container.image.tags") {
      const AnyValue list = AnyValue::array(scratch);
      list.as_array().push_back(scratch, value);
      value = list;
    }
    context_.resource->edit().attributes.set(scratch, scratch.keep(key), value);
  }
  void add(const Facts& facts) {
    for (const auto& [key, value] : facts) add(key, value);
  }

 private:
  ottl::Context& context_;
};

struct Identity {
  const AssociationArguments* association = nullptr;
  std::string key;
  std::string_view address;  // The sender connected from this address.
};

bool is_address(std::string_view text) {
  boost::system::error_code error;
  boost::asio::ip::make_address(text, error);
  return !error;
}

Identity identify(const Arguments& arguments, const ResourceEditor& resource,
                  std::string_view peer) {
  for (const AssociationArguments& association : arguments.associations) {
    Identity identity{.association = &association};
    const bool is_complete = std::ranges::all_of(association.sources, [&](const auto& source) {
      const std::string_view value = source.name.empty() ? peer : resource.text(source.name);
      // In a cluster, the host name of a pod can be its address. Other host names are ignored.
      if (value.empty() || (source.name == "host.name" && !is_address(value))) return false;
      if (source.from == "connection" && identity.address.empty()) identity.address = value;
      append_to_key(identity.key, source, value);
      return true;
    });
    if (is_complete) return identity;
  }
  return {};
}

// Adds the container that the resource names, or the only one.
void add_container(const PodFacts& pod, ResourceEditor& resource) {
  const std::string_view name = resource.text("k8s.container.name");
  const std::string_view id = resource.text("container.id");
  const auto container = std::ranges::find_if(pod.containers, [&](const ContainerFacts& each) {
    if (!name.empty()) return each.name == name;
    return id.empty() ? pod.containers.size() == 1 : each.id == id;
  });
  if (container == pod.containers.end()) return;
  resource.add(container->attributes);
  const AnyValue* restarts = resource.find("k8s.container.restart_count");
  if (restarts == nullptr || restarts->to_text() == std::to_string(container->restarts))
    resource.add(container->of_run);
}

// The resource itself can name these objects, so they count without a pod, too.
void add_other_objects(const PodDirectory& directory, const PodFacts* pod,
                       ResourceEditor& resource) {
  struct Link {
    const kubernetes::ObjectType* type;
    std::string PodFacts::* id;
    std::string_view attribute;
  };
  static constexpr Link links[] = {
      {&namespace_type, &PodFacts::name_space, "k8s.namespace.name"},
      {&node_type, &PodFacts::node, "k8s.node.name"},
      {&deployment_type, &PodFacts::deployment_uid, "k8s.deployment.uid"},
      {&stateful_set_type, &PodFacts::stateful_set_uid, "k8s.statefulset.uid"},
      {&daemon_set_type, &PodFacts::daemon_set_uid, "k8s.daemonset.uid"},
      {&job_type, &PodFacts::job_uid, "k8s.job.uid"}};
  for (const Link& link : links) {
    const bool is_from_pod = pod != nullptr && !(pod->*link.id).empty();
    const std::string_view id =
        is_from_pod ? std::string_view(pod->*link.id) : resource.text(link.attribute);
    if (id.empty()) continue;
    if (const auto facts = directory.find(*link.type, id)) resource.add(*facts);
    if (link.type == &namespace_type && directory.arguments().extract.wants("service.namespace"))
      resource.add("service.namespace", id);
  }
}

}  // namespace

Association add_facts(const PodDirectory& directory, std::string_view peer,
                      ottl::Context& context) {
  const Arguments& arguments = directory.arguments();
  ResourceEditor resource(context);
  const Identity identity = identify(arguments, resource, peer);
  if (!identity.address.empty() && (arguments.passthrough || arguments.extract.wants("k8s.pod.ip")))
    resource.add("k8s.pod.ip", identity.address);
  if (arguments.passthrough) return {};
  const auto pod = directory.find_pod(identity.key);
  if (pod != nullptr) {
    resource.add(pod->attributes);
    add_container(*pod, resource);
  }
  add_other_objects(directory, pod.get(), resource);
  return {.used = identity.association, .has_pod = pod != nullptr};
}

}  // namespace alloy::otelcol::k8sattributes
