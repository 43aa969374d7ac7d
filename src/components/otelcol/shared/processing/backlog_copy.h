// Tells a component that keeps totals when a batch is a second copy from a divided backlog.
#pragma once

#include <algorithm>

#include "components/otelcol/shared/consumer.h"
#include "components/shared/outgoing/storage/withholding.h"

namespace alloy::otelcol {

inline bool is_backlog_copy(const otlp::Batch& batch, const Outputs& outputs) {
  if (!batch.client || batch.client->withheld_from.empty()) return false;
  return std::ranges::any_of(outputs.destinations(batch.signal), [&](const auto& each) {
    return outgoing::is_copy_for(batch.client->withheld_from, number_of(each));
  });
}

}  // namespace alloy::otelcol
