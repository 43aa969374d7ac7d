// The streams of the writer: for each label set, the text of its labels and its tenant.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "components/loki/write/encoding_settings.h"
#include "components/shared/outgoing/open_request.h"
#include "signals/log_batch.h"

namespace alloy::loki::write {

// A label that says whose an entry is; not sent.
inline constexpr std::string_view tenant_label = "__tenant_id__";

// One stream of one tenant. Several label sets may be the same stream: internal labels are not
// sent.
struct Stream {
  outgoing::TenantPointer tenant;
  std::string_view refusal;  // The reason why its entries can't be sent, or empty.
  bool is_refusal_told = false;
  std::string labels;   // {job="x"}
  uint64_t hash = 0;    // The hash of both.
  uint64_t number = 0;  // The number of streams that were made before it.
  // Scratch of the outbox: which open request it is in already, as which of its streams, and its
  // entries in the batch at hand as a list.
  uint64_t in_request = 0;
  uint32_t number_in_request = 0;
  uint64_t in_batch = 0;
  uint32_t first = 0;
  uint32_t last = 0;
  uint32_t last_used = 0;
};

// Returns the size that counts for the limit of a request, as in Grafana Alloy.
size_t size_of(const LogEntry& entry);

// Label set -> stream. Not thread-safe.
class Streams {
 public:
  // More than any installation has; what comes from outside must not grow without end.
  static constexpr size_t tenants_max = 10'000;

  Streams(const SeriesStore& store, const EncodingSettings& settings);

  // Valid until the next sweep().
  Stream& find(const Series& series) {
    const auto& [uid, stream] = recent_[series.uid() % recent_count];
    return uid == series.uid() ? *stream : find_elsewhere(series);
  }
  // Forgets what was not asked for since the call before the last.
  void sweep();
  // Tells whether there are enough streams for a clean-up. A label may be different for each entry.
  bool is_crowded() const { return by_uid_.size() >= crowd_ || new_bytes_ > new_bytes_max; }
  size_t size() const { return by_uid_.size(); }

 private:
  static constexpr size_t recent_count = 256;
  static constexpr size_t crowd_min = 10'000;
  static constexpr size_t new_bytes_max = 32 << 20;
  struct Recent {
    uint64_t uid = 0;
    Stream* stream = nullptr;
  };
  struct Known {
    Stream* stream = nullptr;
    uint32_t last_used = 0;
  };
  Stream& find_elsewhere(const Series& series);
  Stream& make(const Series& series);
  std::string_view admit(const std::string& tenant) const;

  uint64_t made_ = 0;
  const SeriesStore& store_;
  std::map<std::string, std::string> external_labels_;
  std::string tenant_id_;
  std::array<Recent, recent_count> recent_;
  std::unordered_map<uint64_t, Known> by_uid_;
  std::unordered_multimap<uint64_t, Stream> by_hash_;
  std::unordered_map<std::string, outgoing::TenantPointer> tenants_;
  // The tenant of refused streams.
  const outgoing::TenantPointer nobody_ = std::make_shared<outgoing::Tenant>();
  std::vector<Label> labels_;
  LabelBuilder builder_;
  std::string hashed_;
  uint32_t period_ = 0;
  size_t crowd_ = crowd_min;
  size_t new_bytes_ = 0;  // The size of the labels that have come since the last sweep.
};

}  // namespace alloy::loki::write
