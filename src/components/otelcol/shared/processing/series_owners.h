// Tells a stateful processor which tenant or account its series belong to. A reload can change that
// owner. The new owner must not get the old one's counts, and the old one's backlog needs its own
// state if that owner returns.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "components/otelcol/shared/consumer.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::otelcol {

// This class isn't thread-safe.
class SeriesOwners {
 public:
  struct Owner {
    outgoing::OutputIdentity destinations = {};
    uint64_t number = 0;
    // When this owner last replaced another, and when it was last replaced. Both are Unix
    // nanoseconds, or 0.
    uint64_t came = 0;
    uint64_t left = 0;
  };

  explicit SeriesOwners(const Options& options)
      : stored_(options.services.find<outgoing::StoredData>()), clock_(options.clock) {}

  // Returns the current owner. Call it before each batch with an object that has destinations().
  const Owner& follow(const auto& outputs) {
    constexpr size_t owners_max = 16;
    if (stored_ == nullptr) return present();
    // During a load, the destinations' version number may change before they do, so it isn't
    // cached.
    std::optional<uint64_t> version;
    if (!stored_->is_loading()) version = stored_->destinations_version();
    if (std::exchange(version_, version) == version && version) return present();
    outgoing::OutputIdentity next = outputs.destinations(otlp::Signal::metrics);
    if (next.empty()) return present();
    const auto is_same = [&](const Owner& owner) { return goes_on(owner.destinations, next); };
    if (!is_same(present())) {
      const auto now = static_cast<uint64_t>(clock_.wall().time_since_epoch().count());
      owners_.back().left = now;
      if (const auto known = std::ranges::find_if(owners_, is_same); known != owners_.end()) {
        std::rotate(known, known + 1, owners_.end());
      } else {
        if (owners_.size() == owners_max) owners_.erase(owners_.begin());
        owners_.push_back({.number = ++last_number_});
      }
      owners_.back().came = now;
    }
    owners_.back().destinations = std::move(next);
    return present();
  }
  const Owner& present() const { return owners_.back(); }

 private:
  // All outputs get the same points. So series continue while any output may keep its tenant and
  // account, because its backend would take a return to older totals for an increase.
  static bool goes_on(const outgoing::OutputIdentity& former,
                      const outgoing::OutputIdentity& next) {
    for (const outgoing::DestinationIdentity& one : former) {
      for (const outgoing::DestinationIdentity& other : next) {
        if (one.tenant == other.tenant &&
            (one.account == other.account || one.account.empty() || other.account.empty()))
          return true;
      }
    }
    return former.empty();
  }

  const outgoing::StoredData* const stored_;  // It may be null.
  Clock& clock_;
  std::optional<uint64_t> version_;
  uint64_t last_number_ = 0;
  std::vector<Owner> owners_ = std::vector<Owner>(1);  // The last entry is the current owner.
};

}  // namespace alloy::otelcol
