// otelcol.extension.own_metrics serves the program's metrics on a port of its own.
#include "components/otelcol/shared/serving/page_server.h"
#include "services/http/metrics_endpoint.h"

namespace alloy::otelcol::extension_own_metrics {
namespace {

struct Arguments {
  PageServerArguments server{.endpoint = "localhost:8888"};

  static constexpr auto schema() { return fields(inlined<&Arguments::server>()); }
  bool operator==(const Arguments&) const = default;
};

Task<net::ServerResponse> answer(const Services* services, Arguments /*arguments*/,
                                 net::ServerRequest request) {
  const auto* const metrics = services->find<SelfMetrics>();
  if (metrics == nullptr || request.path != "/metrics") co_return page_not_found();
  co_return metrics_response(*metrics, request.headers);
}

}  // namespace
}  // namespace alloy::otelcol::extension_own_metrics

namespace alloy {

extern constexpr ComponentType otelcol_extension_own_metrics = {
    .name = "otelcol.extension.own_metrics",
    .doc = "Serves the program's own metrics on a port of its own.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::extension_own_metrics::Arguments>,
    .create = create<otelcol::PageComponent<otelcol::extension_own_metrics::Arguments,
                                            otelcol::extension_own_metrics::answer>>,
};

}  // namespace alloy
