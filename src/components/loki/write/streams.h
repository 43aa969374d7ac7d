// The streams of the writer: for each label set, the text of its labels and its tenant.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/memory/memory_share.h"
#include "base/memory/scratch.h"
#include "components/loki/shared/cache_limit.h"
#include "components/loki/shared/hashed_list.h"
#include "components/loki/write/encoding_settings.h"
#include "components/shared/outgoing/open_request.h"
#include "signals/log_batch.h"

namespace alloy::loki::write {

// This label names an entry's tenant. It isn't sent.
inline constexpr std::string_view tenant_label = "__tenant_id__";

// One stream of one tenant. Several label sets may be the same stream: internal labels are not
// sent. Its tenant and its labels belong to Streams.
struct Stream {
  const outgoing::TenantPointer& tenant;
  std::string_view refusal;  // The reason why its entries can't be sent, or empty.
  bool is_refusal_told = false;
  std::string_view labels;  // The labels as text: {job="x"}.
  uint64_t hash = 0;        // The hash of the tenant and the labels.
  // The first streams after a cleanup are numbered consecutively. Later ones use their hash.
  uint64_t number = 0;
  // Working state of the outbox: the open request that has this stream, the stream's number there,
  // and the list of its entries in the current batch.
  uint64_t in_request = 0;
  uint32_t number_in_request = 0;
  uint64_t in_batch = 0;
  uint32_t first = 0;
  uint32_t last = 0;
};

// Returns the size that counts for the limit of a request, as in Grafana Alloy.
size_t size_of(const LogEntry& entry);

// Maps label sets to streams. The class isn't thread-safe.
class Streams {
 public:
  // No installation has this many tenants, but input must not grow the table without limit.
  static constexpr size_t tenants_max = 10'000;

  Streams(const SeriesStore& store, const EncodingSettings& settings);

  // The result is valid until the next trim() or sweep().
  Stream& find(const Series& series);
  // Tells whether the texts of the streams take so much memory that trim() has to come first.
  bool is_full() const { return labels_bytes_ > labels_bytes_max_; }
  // Forgets the streams if they are many, as when a label differs in each entry. One that comes
  // back has the same number as before.
  void trim();
  // Forgets the streams and their numbers, and frees their memory.
  void sweep();
  size_t size() const { return by_uid_.size(); }

 private:
  static constexpr size_t label_sets_max = 10'000;
  struct KnownSeries {
    uint64_t uid = 0;
    Stream* stream = nullptr;
  };
  struct KnownTenant {
    outgoing::TenantPointer tenant;
    bool is_in_period = false;
  };
  struct Numbered {
    uint64_t hash = 0;
    uint64_t number = 0;
  };
  Stream& find_by_text(const Series& series);
  std::span<const Label> all_labels_of(const Series& series);
  std::string_view admit(std::string_view tenant) const;
  const outgoing::TenantPointer& use_tenant(std::string_view name);
  uint64_t number_of(uint64_t hash);
  void forget_idle_tenants();

  const SeriesStore& store_;
  std::map<std::string, std::string> external_labels_;
  std::string tenant_id_;
  std::unique_ptr<Scratch> memory_ = std::make_unique<Scratch>();  // The memory of the streams.
  size_t labels_bytes_ = 0;
  size_t labels_bytes_max_ = bytes_of_share({.parts = 16, .bytes_max = 32 << 20});
  HashedList<KnownSeries> by_uid_;
  CacheLimit limit_{label_sets_max};
  HashedList<Stream*> by_hash_;
  HashedList<Numbered> numbers_;
  std::map<std::string, KnownTenant, std::less<>> tenants_;
  size_t sets_in_period_ = 0;  // Label sets seen since idle tenants were last forgotten.
  // The tenant of refused streams.
  const outgoing::TenantPointer nobody_ = std::make_shared<outgoing::Tenant>();
  std::vector<Label> labels_;
  LabelBuilder builder_;
  std::string hashed_;
};

}  // namespace alloy::loki::write
