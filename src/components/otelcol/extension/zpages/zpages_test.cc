#include "components/otelcol/shared/testing/test_page.h"

namespace alloy {

extern const ComponentType otelcol_extension_zpages;

namespace otelcol {

TEST_CASE("otelcol.extension.zpages lists each component with its health") {
  const auto page =
      ask_page(otelcol_extension_zpages, "/debug/pipelinez",
               {{"/api/v0/web/components",
                 R"([{"localID":"a.b","health":{"state":"unhealthy","message":"down"}}])"}});
  CHECK(page.body.starts_with("unhealthy  a.b: down\n"));
}

}  // namespace otelcol
}  // namespace alloy
