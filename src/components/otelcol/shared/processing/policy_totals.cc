#include "components/otelcol/shared/processing/policy_totals.h"

#include "components/otelcol/shared/add_count.h"

namespace alloy::otelcol {

void PolicyTotals::add_to(MetricFamilies& families) const {
  for (const PolicyTotal& policy : policies) {
    const MetricLabels labels = {{"policy", policy.policy}};
    add_count(families, "otelcol_policy_matched_total", "Items that a sampling policy was for",
              labels, policy.matched);
    add_count(families, "otelcol_policy_dropped_total",
              "Items dropped because of a sampling policy", labels, policy.dropped);
    add_count(families, "otelcol_policy_failed_total",
              "Items that a sampling policy could not judge", labels, policy.failed);
  }
}

}  // namespace alloy::otelcol
