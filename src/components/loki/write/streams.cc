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
  std::string key = tenant;
  key += '\0';
  key += labels;
  if (!refusal.empty()) key.append(1, '\0').append(refusal);
  auto& stream = by_text_[key];
  if (!stream) {
    stream = std::make_unique<Stream>();
    stream->hash = queue::checksum(key);
    stream->number = made_++;
    stream->refusal = refusal;
    stream->tenant = nobody_;
    if (refusal.empty()) {
      auto& known = tenants_[tenant];
      if (!known) known = std::make_shared<outgoing::Tenant>(std::move(tenant));
      stream->tenant = known;
    }
    stream->labels = std::move(labels);
  }
  return *stream;
}

void Streams::sweep() {
  ++period_;
  recent_ = {};
  // Refused streams are checked again.
  const auto is_over = [&](uint32_t last_used, const Stream& stream) {
    return last_used + 2 <= period_ || !stream.refusal.empty();
  };
  std::erase_if(by_uid_, [&](const auto& entry) {
    return is_over(entry.second.last_used, *entry.second.stream);
  });
  std::erase_if(by_text_,
                [&](const auto& entry) { return is_over(entry.second->last_used, *entry.second); });
  std::erase_if(tenants_, [](const auto& entry) { return entry.second.use_count() == 1; });
  crowd_ = std::max(crowd_min, 2 * by_uid_.size());
}

}  // namespace alloy::loki::write
