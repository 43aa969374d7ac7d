#include "components/otelcol/shared/testing/test_page.h"

namespace alloy {

extern const ComponentType otelcol_extension_pprof;

namespace otelcol {

TEST_CASE("otelcol.extension.pprof serves the profiles and nothing else of the program") {
  const std::map<std::string, std::string> pages = {{"/debug/pprof/heap", "heap"},
                                                    {"/-/reload", ""}};
  CHECK(ask_page(otelcol_extension_pprof, "/debug/pprof/heap", pages).body == "heap");
  CHECK(ask_page(otelcol_extension_pprof, "/-/reload", pages).status == 404);
}

}  // namespace otelcol
}  // namespace alloy
