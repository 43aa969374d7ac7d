#include "components/loki/write/streams.h"

#include <algorithm>

#include "components/shared/tenant_name.h"
#include "queue/record.h"
#include "wire/loki_push.h"

namespace alloy::loki::write {

size_t size_of(const LogEntry& entry) {
  size_t size = entry.line.size();
  // Grafana Alloy counts a label's protobuf size: two extra bytes each for name and value.
  for (const Label& label : entry.structured_metadata)
    size += label.name.size() + label.value.size() + 4;
  return size;
}

Streams::Streams(const SeriesStore& store, const EncodingSettings& settings)
    : store_(store), external_labels_(settings.external_labels), tenant_id_(settings.tenant_id) {}

Stream& Streams::find(const Series& series) {
  const uint64_t uid = series.uid();
  const auto* known = by_uid_.find(uid, [&](const KnownSeries& each) { return each.uid == uid; });
  if (known == nullptr) return *by_uid_.add(uid, {uid, &find_by_text(series)}).stream;
  limit_.note_hit();
  return *known->stream;
}

Stream& Streams::find_by_text(const Series& series) {
  const std::span<const Label> labels = all_labels_of(series);
  const auto named = std::ranges::find(labels, tenant_label, &Label::name);
  std::string_view tenant = named == labels.end() ? tenant_id_ : named->value;
  const std::string_view refusal = admit(tenant);
  if (!refusal.empty()) tenant = {};
  hashed_.clear();
  (hashed_ += tenant) += '\0';
  wire::append_loki_stream_labels(hashed_, labels);
  const std::string_view text = std::string_view(hashed_).substr(tenant.size() + 1);
  const uint64_t hash = queue::checksum(hashed_);
  const auto is_same = [&](const Stream* each) {
    return each->labels == text && each->tenant->name == tenant && each->refusal == refusal;
  };
  if (Stream** known = by_hash_.find(hash, is_same)) return **known;
  labels_bytes_ += text.size();
  const Stream stream{.tenant = refusal.empty() ? use_tenant(tenant) : nobody_,
                      .refusal = refusal,
                      .labels = memory_->keep(text),
                      .hash = hash,
                      .number = number_of(hash)};
  return *by_hash_.add(hash, memory_->make(stream));
}

std::span<const Label> Streams::all_labels_of(const Series& series) {
  store_.labels_of(series, labels_);
  builder_.reset(labels_);
  for (const auto& [name, value] : external_labels_) {
    if (!builder_.has(name)) builder_.put(name, value);
  }
  return builder_.labels();
}

// Returns the reason why entries of this tenant can't be sent, or an empty text.
std::string_view Streams::admit(std::string_view tenant) const {
  if (!is_tenant_sendable(tenant)) return "invalid_tenant";
  if (tenants_.size() >= tenants_max && !tenants_.contains(tenant)) return "too_many_tenants";
  return {};
}

const outgoing::TenantPointer& Streams::use_tenant(std::string_view name) {
  auto known = tenants_.find(name);
  if (known == tenants_.end()) {
    auto tenant = std::make_shared<outgoing::Tenant>(std::string(name));
    known = tenants_.emplace(name, KnownTenant{std::move(tenant)}).first;
  }
  known->second.is_in_period = true;
  return known->second.tenant;
}

uint64_t Streams::number_of(uint64_t hash) {
  // Beyond this many streams, hashes spread them over the parallel lanes as evenly as numbers.
  constexpr size_t numbered_max = 2'500;
  const auto* known = numbers_.find(hash, [&](const Numbered& each) { return each.hash == hash; });
  if (known != nullptr) return known->number;
  return numbers_.size() < numbered_max ? numbers_.add(hash, {hash, numbers_.size()}).number : hash;
}

void Streams::trim() {
  if (!limit_.is_reached(size()) && !is_full()) return;
  limit_.note_emptied(size());
  sets_in_period_ += size();
  by_uid_.clear();
  by_hash_.clear();
  memory_->reset();
  labels_bytes_ = 0;
  if (sets_in_period_ >= label_sets_max) forget_idle_tenants();
}

void Streams::sweep() {
  by_uid_ = {};
  by_hash_ = {};
  numbers_ = {};
  memory_ = std::make_unique<Scratch>();
  labels_bytes_ = 0;
  forget_idle_tenants();
}

// A tenant stays if it has had a stream since the last call, or has an open request.
void Streams::forget_idle_tenants() {
  std::erase_if(tenants_, [](const auto& entry) {
    return !entry.second.is_in_period && entry.second.tenant.use_count() == 1;
  });
  for (auto& [name, known] : tenants_) known.is_in_period = false;
  sets_in_period_ = 0;
}

}  // namespace alloy::loki::write
