// The objects that otelcol.receiver.k8s_cluster follows. Each keeps only what it reports.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "components/shared/kubernetes/objects.h"

namespace alloy::otelcol::k8s_cluster {

using kubernetes::Texts;

class ClusterCatalog;
class ClusterState;
struct Kind;

// A thing that an entity event describes.
struct Entity {
  std::string type;     // An entity type such as "k8s.pod".
  std::string id_name;  // The id's attribute, such as "k8s.pod.uid".
  std::string id;
  std::map<std::string, std::string> attributes;

  void add(std::string_view prefix, const Texts& texts);
};

// What objects need to know when they report their metrics.
struct Collection {
  // Endpoint slices by the keys of their services.
  using Slices = std::multimap<std::string, kubernetes::ClusterObjectPointer>;

  const ClusterCatalog& catalog;
  Slices slices;
};

struct OwnerReference {
  std::string kind;
  std::string name;
  std::string uid;
  bool operator==(const OwnerReference&) const = default;

  void add_to(Entity& entity) const;
};

// A value of the named metric. The name is a string literal.
struct Reading {
  std::string_view metric;
  double value = 0;
  bool operator==(const Reading&) const = default;
};

struct ObservedObject : kubernetes::ClusterObject {
  static constexpr bool is_entity = true;

  // The next members and the labels are empty unless entity events are wanted.
  std::string created;
  std::vector<OwnerReference> owners;
  Texts facts;  // Attributes of the entity that are particular to the kind.

  bool operator==(const ObservedObject&) const = default;

  // Begins a resource, and adds the metrics.
  void report(const Kind& kind, const Collection& collection,
              SwitchedMetricsBuilder& builder) const;
  // Returns the entity of the object and those of its parts.
  virtual std::vector<Entity> entities(const Kind& kind, const ClusterState& cluster) const;
  const OwnerReference* find_owner(std::string_view kind) const;

  // Reads the name, and what else all kinds have.
  enum class Detail : unsigned char { metrics, entities };
  void read_metadata(JsonNode object, Detail detail);

 protected:
  // The resource has the name, the uid and the namespace already.
  virtual void add_metrics(const Collection& collection, SwitchedMetricsBuilder& builder) const = 0;
  // Returns the entity with its id and its descriptive attributes.
  Entity begin_entity(const Kind& kind) const;
};

struct KindNames {
  std::string_view kind;  // As entity events call it: "Deployment".
  // The prefix of the kind's attributes: "k8s.deployment". Empty if the kind isn't reported itself.
  std::string_view subject;
  std::string_view metric_prefixes;  // Prefixes of metric names, separated by blanks.
  std::string_view api_prefix;
  std::string_view plural;
  bool is_namespaced = true;
};

struct Kind {
  KindNames names;
  bool is_entity;
  kubernetes::ObjectType for_metrics;
  kubernetes::ObjectType for_entities;
};

template <class T, T (*read)(JsonNode), ObservedObject::Detail detail>
T read_with_metadata(JsonNode object) {
  T result = read(object);
  result.read_metadata(object, detail);
  return result;
}

// Describes a kind of Kubernetes object, whose spec and status the function `read` parses into a T.
template <class T, T (*read)(JsonNode)>
constexpr Kind make_kind(const KindNames& names) {
  using enum ObservedObject::Detail;
  return {.names = names,
          .is_entity = T::is_entity,
          .for_metrics = kubernetes::object_type<T, read_with_metadata<T, read, metrics>>(
              names.kind, names.api_prefix, names.plural, names.is_namespaced),
          .for_entities = kubernetes::object_type<T, read_with_metadata<T, read, entities>>(
              names.kind, names.api_prefix, names.plural, names.is_namespaced)};
}

// Adds 1 for the chosen text and 0 for the others. The attribute has the name of the metric.
void add_choice(SwitchedMetricsBuilder& builder, std::string_view metric,
                std::span<const std::string_view> texts, std::string_view chosen);
// Names and ids are repeated with each part of an object, so one that is far longer than Kubernetes
// allows is cut.
std::string read_name(JsonNode name);
// Returns the members of a JSON object of texts.
Texts read_texts(JsonNode map, std::string_view key_prefix = {});
// Returns the annotations, without the copy of the whole object that kubectl leaves there.
Texts read_annotations(JsonNode object, std::string_view key_prefix);

}  // namespace alloy::otelcol::k8s_cluster
