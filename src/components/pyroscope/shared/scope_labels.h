// The labels that say which component has made a profile.
#pragma once

#include "signals/labels.h"

namespace alloy::pyroscope {

// Adds the scope's name and version unless the target has its own. Our version is never combined
// with another name. Both texts must outlive the builder's labels.
inline void add_scope_labels(LabelBuilder& labels, std::string_view name,
                             std::string_view version) {
  if (labels.get("otel.scope.name").empty()) labels.set("otel.scope.name", name);
  if (labels.get("otel.scope.name") == name && labels.get("otel.scope.version").empty())
    labels.set("otel.scope.version", version);
}

}  // namespace alloy::pyroscope
