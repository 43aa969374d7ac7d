#include "components/otelcol/shared/processing/connector_output.h"

#include "base/memory/memory_ceiling.h"
#include "components/otelcol/shared/processing/offer.h"

namespace alloy::otelcol {

Result<otlp::Part> within_working_memory(const otlp::Batch& batch,
                                         const std::function<Result<otlp::Part>()>& work) {
  auto made = under_ceiling(2 * Offer::working_bytes_max(batch.encoded.size()), work);
  if (made) return *std::move(made);
  return std::unexpected(
      Error::too_large("the request is too large to process: " + made.error().message()));
}

}  // namespace alloy::otelcol
