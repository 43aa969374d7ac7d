// Everything about an endpoint that changes the bytes of its requests. Endpoints with equal
// settings share one queue: a batch is encoded once for all of them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/duration.h"
#include "components/prometheus/remote_write/encoding/request_writer.h"
#include "components/prometheus/remote_write/replica_labels.h"
#include "signals/relabel.h"

namespace alloy::prometheus::remote_write {

// Determines the tenant of a series.
struct TenantSettings {
  std::string label;     // The label whose value is the tenant.
  std::string fallback;  // The tenant of series without the label; empty means none.
  bool keep_label = false;
};

struct EncodingSettings {
  Protocol protocol = Protocol::v1;
  std::map<std::string, std::string> external_labels;
  RelabelRulesPointer relabel_rules;  // Null or empty means no relabelling.
  bool send_exemplars = true;
  bool send_native_histograms = false;
  // The next two flags are only set for remote write 1.0; 2.0 always sends what they enable.
  bool send_custom_buckets = false;
  bool send_metadata = false;
  std::optional<TenantSettings> tenants;  // If unset, all series have the same tenant.
  ReplicaLabels replicas = {};
  size_t samples_max = 2000;         // The limit per request, with exemplars and histograms.
  Duration batch_deadline = 5s;      // A request that is not full is sent after this time.
  bool keeps_senders_apart = false;  // See SenderTurns. hash() ignores this flag.

  // Returns a hash of the settings that stays the same across restarts.
  uint64_t hash() const;
};

}  // namespace alloy::prometheus::remote_write
