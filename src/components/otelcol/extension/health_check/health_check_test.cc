#include "components/otelcol/shared/testing/test_page.h"

namespace alloy {

extern const ComponentType otelcol_extension_health_check;

namespace otelcol {

TEST_CASE("otelcol.extension.health_check fails before the load and for exited components only") {
  const auto status = [](const std::string& state) {
    return ask_page(otelcol_extension_health_check, "/",
                    {{"/-/ready", ""},
                     {"/api/v0/web/components", R"([{"health":{"state":")" + state + "\"}}]"}})
        .status;
  };
  CHECK(status("healthy") == 200);
  CHECK(status("unhealthy") == 200);
  CHECK(status("exited") == 503);
  CHECK(ask_page(otelcol_extension_health_check, "/", {}).status == 503);
}

}  // namespace otelcol
}  // namespace alloy
