#include "components/loki/write/streams.h"

#include <algorithm>

#include "components/shared/tenant_name.h"
#include "queue/record.h"
#include "wire/loki_push.h"

namespace alloy::loki::write {

size_t size_of(const LogEntry& entry) {
  size_t size = entry.line.size();
  // Grafana Alloy's Label::Size() is that of the message: two bytes more for each text.
  for (const Label& label : entry.structured_metadata)
    size += label.name.size() + label.value.size() + 4;
  return size;
}

Streams::Streams(const SeriesStore& store, const EncodingSettings& settings)
    : store_(store), external_labels_(settings.external_labels), tenant_id_(settings.tenant_id) {}

Stream& Streams::find_elsewhere(const Series& series) {
  Known& known = by_uid_[series.uid()];
  if (known.stream == nullptr) known.stream = &make(series);
  known.last_used = period_;
  known.stream->last_used = period_;
  recent_[series.uid() % recent_count] = {series.uid(), known.stream};
  return *known.stream;
}

// Returns the reason why entries of this tenant can't be sent, or an empty text.
std::string_view Streams::admit(const std::string& tenant) const {
  if (!is_tenant_sendable(tenant)) return "invalid_tenant";
  if (tenants_.size() >= tenants_max && !tenants_.contains(tenant)) return "too_many_tenants";
  return {};
}

Stream& Streams::make(const Series& series) {
  store_.labels_of(series, labels_);
  builder_.reset(labels_);
  for (const auto& [name, value] : external_labels_) {
    if (!builder_.has(name)) builder_.put(name, value);
  }
  std::string tenant(builder_.has(tenant_label) ? builder_.get(tenant_label) : tenant_id_);
  const std::string_view refusal = admit(tenant);
  if (!refusal.empty()) tenant.clear();
  std::string labels = wire::loki_stream_labels(builder_.labels());
  hashed_.assign(tenant).append(1, '\0').append(labels);
  const uint64_t hash = queue::checksum(hashed_);
  for (auto [each, end] = by_hash_.equal_range(hash); each != end; ++each) {
    Stream& known = each->second;
    if (known.labels == labels && known.tenant->name == tenant && known.refusal == refusal)
      return known;
  }
  new_bytes_ += labels.size();
  Stream stream{.tenant = nobody_,
                .refusal = refusal,
                .labels = std::move(labels),
                .hash = hash,
                .number = made_++};
  if (refusal.empty()) {
    auto& known = tenants_[tenant];
    if (!known) known = std::make_shared<outgoing::Tenant>(std::move(tenant));
    stream.tenant = known;
  }
  return by_hash_.emplace(hash, std::move(stream))->second;
}

void Streams::sweep() {
  ++period_;
  recent_ = {};
  new_bytes_ = 0;
  // Refused streams are checked again.
  const auto is_over = [&](uint32_t last_used, const Stream& stream) {
    return last_used + 2 <= period_ || !stream.refusal.empty();
  };
  std::erase_if(by_uid_, [&](const auto& entry) {
    return is_over(entry.second.last_used, *entry.second.stream);
  });
  std::erase_if(by_hash_,
                [&](const auto& entry) { return is_over(entry.second.last_used, entry.second); });
  std::erase_if(tenants_, [](const auto& entry) { return entry.second.use_count() == 1; });
  crowd_ = std::max(crowd_min, 2 * by_uid_.size());
}

}  // namespace alloy::loki::write
