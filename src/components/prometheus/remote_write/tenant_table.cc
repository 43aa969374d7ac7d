#include "components/prometheus/remote_write/tenant_table.h"

#include <algorithm>

#include "components/shared/tenant_name.h"

namespace alloy::prometheus::remote_write {

TenantTable::TenantTable(SeriesStore& store, TenantSettings settings)
    : store_(store),
      settings_(std::move(settings)),
      stripped_(store, {.when_short = RelabelCache::WhenShort::forget}) {
  stripped_.reset_to([label = settings_.label](LabelBuilder& labels) { labels.erase(label); });
}

uint32_t TenantTable::number_of(const Series& series) {
  std::string_view name = store_.label(series, settings_.label);
  if (name.empty()) name = settings_.fallback;
  if (!is_valid_tenant(name)) return refused;
  auto found = known_.find(name);
  if (found == known_.end()) {
    if (known_.size() >= tenants_max) return refused;
    found = known_.emplace(name, Known{std::make_shared<outgoing::Tenant>(std::string(name)), {}})
                .first;
  }
  Known& known = found->second;
  if (!known.number) {
    known.number = static_cast<uint32_t>(tenants_.size());
    tenants_.push_back(known.tenant);
  }
  return *known.number;
}

void TenantTable::sweep(bool and_unused) {
  (void)stripped_.end_batch();
  stripped_.sweep(and_unused);
  if (!and_unused || known_.size() < tenants_max) return;
  // A tenant that is in use has a second reference, from `tenants_` or an open request.
  std::erase_if(known_, [](const auto& each) { return each.second.tenant.use_count() == 1; });
  for (auto& [name, known] : known_) known.number.reset();
  tenants_.clear();
  entries_.clear();
}

std::optional<TenantTable::Found> TenantTable::find(const Series& series) {
  Entry& entry = entries_[series.slot()];
  if (entry.uid != series.uid()) entry = {series.uid(), number_of(series)};
  if (entry.tenant == refused) return std::nullopt;
  const Series* sent = settings_.keep_label ? &series : stripped_.find(series);
  if (sent == nullptr) return std::nullopt;  // The tenant was the series' only label.
  return Found{&tenants_[entry.tenant], sent};
}

}  // namespace alloy::prometheus::remote_write
