#include "components/otelcol/receiver/k8s_cluster/observed_object.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/formats/unicode.h"

namespace alloy::otelcol::k8s_cluster {

void Entity::add(std::string_view prefix, const Texts& texts) {
  for (const auto& [name, value] : texts) attributes[std::string(prefix) + name] = value;
}

void OwnerReference::add_to(Entity& entity) const {
  entity.add(fmt::format("k8s.{}.", ascii::lower(kind)), {{"name", name}, {"uid", uid}});
}

void ObservedObject::report(const Kind& kind, const Collection& collection,
                            SwitchedMetricsBuilder& builder) const {
  const std::string subject(kind.names.subject);
  if (subject.empty()) return;
  builder.begin_resource({{subject + ".uid", meta.uid}, {subject + ".name", meta.name}});
  if (kind.names.is_namespaced) builder.add_to_resource("k8s.namespace.name", meta.name_space);
  add_metrics(collection, builder);
}

Entity ObservedObject::begin_entity(const Kind& kind) const {
  const std::string subject(kind.names.subject);
  Entity entity{.type = subject, .id_name = subject + ".uid", .id = meta.uid};
  entity.add("", facts);
  entity.add(subject + ".label.", meta.labels);
  if (kind.names.is_namespaced) entity.attributes["k8s.namespace.name"] = meta.name_space;
  return entity;
}

std::vector<Entity> ObservedObject::entities(const Kind& kind, const ClusterState&) const {
  if (!kind.is_entity) return {};
  Entity entity = begin_entity(kind);
  entity.add(entity.type, {{".name", meta.name}, {".creation_timestamp", created}});
  return {std::move(entity)};
}

const OwnerReference* ObservedObject::find_owner(std::string_view kind) const {
  const auto found = std::ranges::find(owners, kind, &OwnerReference::kind);
  return found == owners.end() ? nullptr : &*found;
}

void ObservedObject::read_metadata(JsonNode object, Detail detail) {
  const JsonNode metadata = object["metadata"];
  meta.name = read_name(metadata["name"]);
  meta.name_space = read_name(metadata["namespace"]);
  meta.uid = read_name(metadata["uid"]);
  if (detail == Detail::metrics) {
    facts = Texts();
    return;
  }
  meta.labels = read_texts(metadata["labels"]);
  created = metadata["creationTimestamp"].text();
  for (const JsonNode owner : metadata["ownerReferences"].elements()) {
    owners.push_back({.kind = read_name(owner["kind"]),
                      .name = read_name(owner["name"]),
                      .uid = read_name(owner["uid"])});
  }
}

void add_choice(SwitchedMetricsBuilder& builder, std::string_view metric,
                std::span<const std::string_view> texts, std::string_view chosen) {
  if (!builder.wants(metric)) return;
  for (const std::string_view text : texts) builder.add(metric, text == chosen, {{metric, text}});
}

std::string read_name(JsonNode name) {
  constexpr size_t name_bytes_max = 512;
  return valid_utf8(name.text().substr(0, name_bytes_max));
}

Texts read_texts(JsonNode map, std::string_view key_prefix) {
  const auto members = map.members();
  Texts texts;
  texts.reserve(members.size());
  for (const auto& [key, value] : members)
    texts.emplace_back(std::string(key_prefix).append(key), value.text());
  return texts;
}

Texts read_annotations(JsonNode object, std::string_view key_prefix) {
  Texts annotations = read_texts(object["metadata"]["annotations"], key_prefix);
  std::erase_if(annotations, [](const auto& annotation) {
    return annotation.first.ends_with("kubectl.kubernetes.io/last-applied-configuration");
  });
  return annotations;
}

}  // namespace alloy::otelcol::k8s_cluster
