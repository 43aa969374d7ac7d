// The labels that targets have from Kubernetes objects, and the targets of a pod.
#pragma once

#include <string_view>
#include <vector>

#include "components/shared/kubernetes/objects.h"
#include "components/shared/target_groups.h"

namespace alloy::discovery {

// Adds the labels __meta_kubernetes_<role>_label_x, _labelpresent_x, _annotation_x and
// _annotationpresent_x.
void put_labels_and_annotations(TargetBuilder& builder, const kubernetes::ObjectMeta& meta,
                                std::string_view role);
// Adds __meta_kubernetes_<role>_name and the object's labels and annotations. `meta` must outlive
// the builder's use.
void put_object_meta(TargetBuilder& builder, const kubernetes::ObjectMeta& meta,
                     std::string_view role);

// Adds the labels __meta_kubernetes_pod_*. The caller adds the namespace.
void put_pod(TargetBuilder& builder, const kubernetes::Pod& pod);

// Adds the properties of a container's port: name, image, port, and whether it is an init
// container.
void put_container_port(TargetBuilder& builder, const kubernetes::Container& container,
                        const kubernetes::ContainerPort& port, std::string_view protocol);

// Returns one target per container port, and one per container without ports. All targets have the
// labels in `common`.
std::vector<Target> pod_targets(const kubernetes::Pod& pod, std::span<const Label> common);

}  // namespace alloy::discovery
