#include "components/otelcol/connector/spanmetrics/dimensions.h"

#include <doctest/doctest.h>

namespace alloy::otelcol::spanmetrics {

TEST_CASE("dimensions have a name or a glob, and names come once") {
  const auto error = [](const std::vector<DimensionArguments>& arguments) {
    const auto dimensions = Dimensions::create(arguments, {"span.kind"});
    return dimensions ? "" : std::string(dimensions.error().message());
  };
  CHECK(error({{.name = "a", .default_value = "x", .glob = ""},
               {.name = "", .default_value = {}, .glob = "b.*"}})
            .empty());
  CHECK(error({{.name = "b.c", .default_value = {}, .glob = ""},
               {.name = "", .default_value = {}, .glob = "b.*"}})
            .contains("conflicting with glob"));
  CHECK(error({{.name = "span.kind", .default_value = {}, .glob = ""}}).contains("duplicate"));
  CHECK(error({{.name = "a", .default_value = {}, .glob = "b"}}).contains("only one"));
  CHECK(error({{}}).contains("must set one"));
  CHECK(error({{.name = "", .default_value = "x", .glob = "b"}}).contains("default"));
}

}  // namespace alloy::otelcol::spanmetrics
