#include "components/otelcol/shared/processing/series_table.h"

namespace alloy::otelcol {

otlp::Digest series_key(const ottl::Context& context, const otlp::Metric& metric,
                        const otlp::Attributes& attributes) {
  const otlp::Scope& scope = context.scope->read();
  return otlp::Digest()
      .add(context.resource->read().attributes)
      .add(scope.name)
      .add(scope.version)
      .add(metric.name)
      .add(metric.unit)
      .add(static_cast<uint64_t>(otlp::type_of(metric)))
      .add(attributes);
}

}  // namespace alloy::otelcol
