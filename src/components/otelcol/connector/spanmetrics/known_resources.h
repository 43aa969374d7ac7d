// Finds a resource's series by the resource's encoded bytes. A client sends the same bytes with
// each request, so they needn't be decoded again.
#pragma once

#include <string_view>

#include "components/otelcol/connector/spanmetrics/series.h"

namespace alloy::otelcol::spanmetrics {

class KnownResources {
 public:
  struct Known {
    ResourceMetrics* metrics = nullptr;  // Null until the caller looks the metrics up.
    otlp::Digest attributes;
  };

  // Returns the entry of a resource, which is valid until the next call.
  Known& entry_of(std::string_view sender, std::string_view encoded) {
    if (known_.size() >= size_max) clear();
    otlp::Digest key;
    if (!sender.empty()) key.add(sender);
    return known_[key.add(encoded)];
  }
  // Call this whenever the metrics of any resource are removed.
  void clear() { known_.clear(); }

 private:
  static constexpr size_t size_max = 25'000;

  boost::unordered_flat_map<otlp::Digest, Known, otlp::DigestHash> known_;
};

}  // namespace alloy::otelcol::spanmetrics
