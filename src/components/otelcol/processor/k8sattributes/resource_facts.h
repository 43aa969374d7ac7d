// Adds what the directory knows to one resource.
#pragma once

#include <string>
#include <string_view>

#include "components/otelcol/processor/k8sattributes/pod_directory.h"
#include "ottl/context.h"

namespace alloy::otelcol::k8sattributes {

struct Association {
  const AssociationArguments* used = nullptr;  // The first association that fits the resource.
  bool has_pod = false;
  auto operator<=>(const Association&) const = default;
};

// `peer` is the address of the sender. Attributes that the resource has are kept.
Association add_facts(const PodDirectory& directory, std::string_view peer, ottl::Context& context);

}  // namespace alloy::otelcol::k8sattributes
