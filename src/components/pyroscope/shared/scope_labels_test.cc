#include "components/pyroscope/shared/scope_labels.h"

#include <doctest/doctest.h>

namespace alloy::pyroscope {

TEST_CASE("the labels of the scope are only filled in") {
  LabelBuilder plain;
  add_scope_labels(plain, "own", "v1");
  CHECK(plain.get("otel.scope.name") == "own");
  CHECK(plain.get("otel.scope.version") == "v1");
  LabelBuilder named;
  named.set("otel.scope.name", "billing");
  add_scope_labels(named, "own", "v1");
  CHECK(named.get("otel.scope.name") == "billing");
  CHECK(named.get("otel.scope.version").empty());
}

}  // namespace alloy::pyroscope
