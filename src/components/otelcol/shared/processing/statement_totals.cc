#include "components/otelcol/shared/processing/statement_totals.h"

#include <algorithm>

#include "components/otelcol/shared/add_count.h"

namespace alloy::otelcol {

void StatementTotals::add(const ottl::Group& group) {
  const std::vector<ottl::Group::Total> totals = group.totals();
  const bool is_dropping = std::ranges::none_of(
      totals, [](const ottl::Group::Total& total) { return total.changed.has_value(); });
  for (const ottl::Group::Total& total : totals) {
    statements.push_back({.context = std::string(ottl::name_of(group.level())),
                          .statement = std::string(total.text),
                          .applied = total.applied,
                          .changed = total.changed,
                          .dropped = is_dropping ? std::optional(total.applied) : std::nullopt,
                          .failed = total.failed});
  }
}

void StatementTotals::add_to(MetricFamilies& families) const {
  for (size_t i = 0; i < statements.size(); ++i) {
    const StatementTotal& each = statements[i];
    // The same statement may stand in several places.
    const MetricLabels labels = {
        {"context", each.context}, {"index", std::to_string(i)}, {"statement", each.statement}};
    add_count(families, "otelcol_statement_applied_total",
              "Items for which a statement ran or a condition held", labels, each.applied);
    add_count(families, "otelcol_statement_changed_total", "Items that a statement left different",
              labels, each.changed);
    add_count(families, "otelcol_statement_dropped_total", "Items dropped because a condition held",
              labels, each.dropped);
    add_count(families, "otelcol_statement_failed_total",
              "Items for which a statement or condition failed", labels, each.failed);
  }
}

}  // namespace alloy::otelcol
