#include "components/prometheus/remote_write/encoding/request_reader.h"

#include <algorithm>
#include <cstring>
#include <functional>

#include <snappy.h>

#include "base/protobuf.h"
#include "components/prometheus/remote_write/encoding/histogram_message.h"

namespace alloy::prometheus::remote_write {
namespace {

// The counts and the time range of the samples, exemplars and histograms in a series.
struct Items {
  queue::Counts counts = {};
  int64_t time_min_ms = INT64_MAX;
  int64_t time_max_ms = INT64_MIN;
};

// The protobuf field numbers of one kind of item in a series, and of the item's timestamp.
struct Kind {
  uint64_t field;
  uint64_t timestamp_field;
  size_t kind;
};
constexpr Kind kinds_v1[] = {
    {2, 2, samples_count}, {3, 3, exemplars_count}, {4, 15, histograms_count}};
constexpr Kind kinds_v2[] = {
    {2, 2, samples_count}, {4, 3, exemplars_count}, {3, 15, histograms_count}};

uint64_t series_field(Protocol protocol) { return protocol == Protocol::v2 ? 5 : 1; }

std::optional<Items> read_items(std::string_view series, Protocol protocol) {
  Items items;
  ProtobufReader fields(series);
  while (fields.next()) {
    for (const Kind& kind : protocol == Protocol::v2 ? kinds_v2 : kinds_v1) {
      if (fields.field() != kind.field || !fields.is_bytes()) continue;
      int64_t timestamp_ms = 0;
      ProtobufReader inner(fields.bytes());
      while (inner.next()) {
        if (inner.field() == kind.timestamp_field) {
          timestamp_ms = static_cast<int64_t>(inner.number());
        }
      }
      if (inner.is_broken()) return std::nullopt;
      ++items.counts[kind.kind];
      items.time_min_ms = std::min(items.time_min_ms, timestamp_ms);
      items.time_max_ms = std::max(items.time_max_ms, timestamp_ms);
    }
  }
  if (fields.is_broken()) return std::nullopt;
  return items;
}

}  // namespace

std::optional<std::string> unpack(std::string_view compressed) {
  std::string request;
  if (!unpack_into(compressed, request)) return std::nullopt;
  return request;
}

bool unpack_into(std::string_view compressed, std::string& request) {
  // Snappy needs at least 3 bytes per 64. A damaged header may claim more, even gigabytes.
  constexpr size_t ratio_max = 22;
  size_t size = 0;
  return snappy::GetUncompressedLength(compressed.data(), compressed.size(), &size) &&
         size / ratio_max <= compressed.size() &&
         snappy::Uncompress(compressed.data(), compressed.size(), &request);
}

std::optional<queue::Counts> count_items(std::string_view compressed, Protocol protocol) {
  const auto request = unpack(compressed);
  if (!request) return std::nullopt;
  queue::Counts counts = {};
  ProtobufReader fields(*request);
  while (fields.next()) {
    if (!fields.is_bytes()) return std::nullopt;
    if (fields.field() == series_field(protocol)) {
      const auto items = read_items(fields.bytes(), protocol);
      if (!items) return std::nullopt;
      counts = counts + items->counts;
    } else if (protocol == Protocol::v1 && fields.field() != metadata_1_field) {
      return std::nullopt;  // Our own requests have no other fields.
    }
  }
  if (fields.is_broken()) return std::nullopt;
  return counts;
}

// Returns the request with the series for whose items `keeps` is true; empty if it is damaged.
static std::optional<FilteredRequest> filter_series(
    std::string_view request, const queue::RecordInfo& info,
    const std::function<bool(const Items&)>& keeps) {
  const Protocol protocol = protocol_of(info);
  FilteredRequest result{.info = info};
  result.info.counts = {};
  result.info.time_min = INT64_MAX;
  result.info.time_max = INT64_MIN;
  std::string kept;
  ProtobufReader fields(request);
  while (fields.next()) {
    if (fields.field() != series_field(protocol)) {
      kept += fields.whole_field();  // A symbol, or the metadata of a family.
      continue;
    }
    const auto items = read_items(fields.bytes(), protocol);
    if (!items) return std::nullopt;
    if (!keeps(*items)) {
      result.dropped = result.dropped + items->counts;
      continue;
    }
    kept += fields.whole_field();
    for (size_t i = 0; i < queue::count_kinds; ++i) {
      result.info.counts[i] += static_cast<uint32_t>(items->counts[i]);
    }
    result.info.time_min = std::min(result.info.time_min, items->time_min_ms);
    result.info.time_max = std::max(result.info.time_max, items->time_max_ms);
  }
  if (fields.is_broken()) return std::nullopt;
  result.info.unpacked_bytes = static_cast<uint32_t>(kept.size());
  snappy::Compress(kept.data(), kept.size(), &result.compressed);
  return result;
}

std::optional<FilteredRequest> drop_older(std::string_view compressed,
                                          const queue::RecordInfo& info, int64_t time_min_ms) {
  const auto request = unpack(compressed);
  if (!request) return std::nullopt;
  return filter_series(*request, info,
                       [&](const Items& items) { return items.time_max_ms >= time_min_ms; });
}

std::vector<FilteredRequest> halve_request(std::string_view compressed,
                                           const queue::RecordInfo& info) {
  const auto request = unpack(compressed);
  if (!request) return {};
  size_t series = 0;
  for (ProtobufReader fields(*request); fields.next();)
    if (fields.field() == series_field(protocol_of(info))) ++series;
  if (series < 2) return {};
  std::vector<FilteredRequest> halves;
  for (const bool is_first : {true, false}) {
    size_t seen = 0;
    auto half = filter_series(*request, info,
                              [&](const Items&) { return (seen++ < series / 2) == is_first; });
    if (!half) return {};
    halves.push_back(*std::move(half));
  }
  return halves;
}

Protocol protocol_of(const queue::RecordInfo& info) {
  return (info.format & ~format_has_tenant) == format_v2 ? Protocol::v2 : Protocol::v1;
}

Envelope open_envelope(std::string_view payload, const queue::RecordInfo& info) {
  if ((info.format & format_has_tenant) == 0) return {.tenant = {}, .request = payload};
  return outgoing::open_envelope(payload);
}

void replace_request(queue::Record& record, std::string_view request) {
  const size_t old_size = open_envelope(record.payload, record.header.info).request.size();
  record.payload.replace(record.payload.size() - old_size, old_size, request);
}

namespace {

std::string labels_v1(std::span<const Label> labels) {
  std::string out;
  for (const Label& label : labels) {
    std::string pair;
    protobuf::append_bytes_field(pair, 1, label.name);
    protobuf::append_bytes_field(pair, 2, label.value);
    protobuf::append_bytes_field(out, 1, pair);
  }
  return out;
}

std::string point_v1(double value, uint32_t timestamp_field, int64_t timestamp_ms,
                     uint32_t value_field) {
  std::string out;
  protobuf::append_double_field(out, value_field, value);
  protobuf::append_varint_field(out, timestamp_field, static_cast<uint64_t>(timestamp_ms));
  return out;
}

}  // namespace

std::optional<FilteredRequest> rewrite_as_v1(std::string_view compressed,
                                             const queue::RecordInfo& info) {
  const auto request = unpack(compressed);
  wire::WriteRequest parsed;
  if (!request || !parsed.parse(*request, Protocol::v2)) return std::nullopt;
  FilteredRequest result{.info = info};
  std::string out;
  for (const auto& series : parsed.series()) {
    std::string message = labels_v1(parsed.labels(series.labels));
    const size_t labels_size = message.size();
    for (const auto& sample : parsed.samples(series)) {
      protobuf::append_bytes_field(message, 2, point_v1(sample.value, 2, sample.timestamp_ms, 1));
    }
    for (const auto& exemplar : parsed.exemplars(series)) {
      protobuf::append_bytes_field(message, 3,
                                   labels_v1(parsed.labels(exemplar.labels)) +
                                       point_v1(exemplar.value, 3, exemplar.timestamp_ms, 2));
    }
    for (const auto& sample : parsed.histograms(series)) {
      if (sample.histogram.uses_custom_buckets()) {
        ++result.dropped[histograms_count];
        continue;
      }
      protobuf::append_bytes_field(message, 4,
                                   histogram_message(sample.histogram, sample.timestamp_ms));
    }
    if (message.size() > labels_size) protobuf::append_bytes_field(out, 1, message);
  }
  result.info.format = format_v1 | (info.format & format_has_tenant);
  result.info.counts[histograms_count] -= static_cast<uint32_t>(result.dropped[histograms_count]);
  result.info.unpacked_bytes = static_cast<uint32_t>(out.size());
  snappy::Compress(out.data(), out.size(), &result.compressed);
  return result;
}

}  // namespace alloy::prometheus::remote_write
