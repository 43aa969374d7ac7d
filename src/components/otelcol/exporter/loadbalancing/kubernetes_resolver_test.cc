#include "base/linux/file_in_memory.h"
#include "base/testing/test_variable.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy {

extern const ComponentType otelcol_exporter_loadbalancing;

namespace otelcol {

TEST_CASE("the resolver for Kubernetes reads endpoints if it may not read their slices") {
  kubernetes::FakeApiServer server;
  server.refuse(403, "endpointslices");
  const auto kubeconfig = FileInMemory::create(
      "current-context: c\nclusters:\n- {name: k, cluster: {server: '" + server.url() +
      "'}}\nusers:\n- {name: u, user: {}}\ncontexts:\n- {name: c, context: {cluster: k, user: u}}");
  const TestVariable variable("KUBECONFIG", kubeconfig.value()->path());
  TestExporter exporter(otelcol_exporter_loadbalancing);
  exporter.start(R"(
    resolver {
      kubernetes { service = "web.d" }
    }
    protocol {
      otlp {
        client { }
      }
    })");
  CHECK(exporter.wait_until([&] { return server.count("/namespaces/d/endpoints?") > 0; }));
}

}  // namespace otelcol
}  // namespace alloy
