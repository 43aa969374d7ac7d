// Determines the tenant of each series from one of its labels.
//
// The value becomes a header of the request, so only values that are valid there are accepted.
// Series with other values are refused instead of being sent to another tenant.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/memory/slot_table.h"
#include "components/prometheus/remote_write/encoding/encoding_settings.h"
#include "components/shared/outgoing/open_request.h"
#include "signals/relabel_cache.h"
#include "signals/series.h"

namespace alloy::prometheus::remote_write {

// Not thread-safe.
class TenantTable {
 public:
  // No installation reaches this limit, which keeps outside input from growing the table forever.
  static constexpr size_t tenants_max = 10'000;

  TenantTable(SeriesStore& store, TenantSettings settings);

  struct Found {
    const outgoing::TenantPointer* tenant = nullptr;
    // The series to send. It keeps the tenant label only with `keep_label`.
    const Series* series = nullptr;
  };
  // Returns nothing if the series has no valid tenant. The result is valid until the next call.
  std::optional<Found> find(const Series& series);

  // Forgets a series that has ended.
  void forget(const Series& series) { stripped_.forget(series); }
  // Sweeps like RelabelCache::sweep(), and also removes unused tenants if the table is full.
  void sweep(bool and_unused);

 private:
  static constexpr uint32_t refused = UINT32_MAX;
  struct Entry {
    uint64_t uid = 0;  // The uid of the series; 0 means none.
    uint32_t tenant = 0;
  };
  struct Known {
    outgoing::TenantPointer tenant;
    std::optional<uint32_t> number;  // Unset if the tenant had no series since the last sweep.
  };

  uint32_t number_of(const Series& series);

  SeriesStore& store_;
  const TenantSettings settings_;
  RelabelCache stripped_;
  std::map<std::string, Known, std::less<>> known_;
  std::vector<outgoing::TenantPointer> tenants_;  // The index is the number of the tenant.
  SlotTable<Entry> entries_;
};

}  // namespace alloy::prometheus::remote_write
