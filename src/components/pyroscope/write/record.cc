#include "components/pyroscope/write/record.h"

#include <limits>
#include <span>

#include "base/protobuf.h"
#include "net/url.h"

namespace alloy::pyroscope::write {
namespace {

using ExternalLabels = std::map<std::string, std::string>;

// Fields of a record.
constexpr uint32_t push_field = 1;
constexpr uint32_t query_field = 2;
constexpr uint32_t type_field = 3;
constexpr uint32_t body_field = 4;

// Labels that begin with two underscores are internal, except for `__name__` and `__delta__`.
bool is_private(const Label& label) {
  return label.name.starts_with("__") && label.name != metric_name_label &&
         label.name != "__delta__";
}

size_t size_of_bytes_field(size_t size) { return 1 + protobuf::varint_size(size) + size; }

// Appends the tag and length of a protobuf field; the caller appends the content.
void begin_bytes_field(std::string& out, uint32_t field, size_t size) {
  protobuf::append_tag(out, field, WireType::bytes);
  protobuf::append_varint(out, size);
}

std::string encode_labels(const ProfileBatch& batch, const ExternalLabels& external_labels) {
  LabelBuilder labels;
  labels.reset(batch.labels);
  labels.erase_if(is_private);
  for (const auto& [name, value] : external_labels) labels.put(name, value);
  std::string encoded;
  for (const auto& [name, value] : labels.labels()) {
    begin_bytes_field(encoded, 1,
                      size_of_bytes_field(name.size()) + size_of_bytes_field(value.size()));
    protobuf::append_bytes_field(encoded, 1, name);
    protobuf::append_bytes_field(encoded, 2, value);
  }
  return encoded;
}

size_t size_of_sample(const RawProfile& profile) {
  return (profile.id.empty() ? 0 : size_of_bytes_field(profile.id.size())) +
         (profile.encoded.empty() ? 0 : size_of_bytes_field(profile.encoded.size()));
}

// A PushRequest of Pyroscope (push.v1) with one series.
void add_push(EncodedProfile& record, const ProfileBatch& batch,
              const ExternalLabels& external_labels) {
  const std::string labels = encode_labels(batch, external_labels);
  size_t series_size = labels.size();
  for (const RawProfile& profile : batch.profiles)
    series_size += size_of_bytes_field(size_of_sample(profile));
  begin_bytes_field(record.frame, push_field, size_of_bytes_field(series_size));
  begin_bytes_field(record.frame, 1, series_size);
  record.frame += labels;
  for (const RawProfile& profile : batch.profiles) {
    begin_bytes_field(record.frame, 2, size_of_sample(profile));
    if (!profile.encoded.empty()) {
      begin_bytes_field(record.frame, 1, profile.encoded.size());
      record.profiles.push_back({record.frame.size(), profile.encoded});
    }
    if (!profile.id.empty()) protobuf::append_bytes_field(record.frame, 2, profile.id);
  }
}

// "service{a=b,c=d}": what a profile is called on `/ingest`.
std::string ingest_name(const ProfileBatch& batch, const ExternalLabels& external_labels) {
  LabelBuilder labels;
  labels.reset(batch.labels);
  const std::string_view service = labels.get("service_name");
  if (!service.empty()) labels.put(metric_name_label, service);
  for (const auto& [name, value] : external_labels) labels.put(name, value);
  std::string text(labels.get(metric_name_label));
  char separator = '{';
  for (const Label& label : labels.labels()) {
    if (label.name == metric_name_label) continue;
    text += separator;
    text += label.name;
    text += '=';
    text += label.value;
    separator = ',';
  }
  if (separator == '{') text += separator;
  return text + '}';
}

std::string encode_query(const ProfileBatch& batch, const ExternalLabels& external_labels) {
  std::multimap<std::string, std::string> parameters(batch.ingest->parameters.begin(),
                                                     batch.ingest->parameters.end());
  parameters.emplace("name", ingest_name(batch, external_labels));
  return net::encode_query(parameters);
}

uint32_t clamp(size_t value) {
  return static_cast<uint32_t>(std::min<size_t>(value, std::numeric_limits<uint32_t>::max()));
}

}  // namespace

EncodedProfile encode_record(const ProfileBatch& batch, const ExternalLabels& external_labels) {
  EncodedProfile record;
  size_t size = 0;
  for (const RawProfile& profile : batch.profiles) size += profile.encoded.size();
  if (batch.ingest != nullptr) {
    protobuf::append_bytes_field(record.frame, query_field, encode_query(batch, external_labels));
    protobuf::append_bytes_field(record.frame, type_field, batch.ingest->content_type);
    const std::string_view body =
        batch.profiles.empty() ? std::string_view() : batch.profiles.front().encoded;
    begin_bytes_field(record.frame, body_field, body.size());
    record.profiles.push_back({record.frame.size(), body});
  } else {
    add_push(record, batch, external_labels);
  }
  record.info.lanes = 0;  // Profiles may be sent in any order.
  record.info.counts[profiles_count] = clamp(batch.profiles.size());
  record.info.counts[bytes_count] = clamp(size);
  record.info.unpacked_bytes = clamp(size);
  return record;
}

std::vector<std::string_view> EncodedProfile::parts() const {
  std::vector<std::string_view> parts;
  const std::string_view all = frame;
  size_t begin = 0;
  for (const auto& [place, profile] : profiles) {
    parts.push_back(all.substr(begin, place - begin));
    parts.push_back(profile);
    begin = place;
  }
  if (begin < all.size()) parts.push_back(all.substr(begin));
  return parts;
}

std::vector<queue::Record> halve_push(const queue::RecordInfo& info, const OutgoingProfile& push) {
  ProtobufReader request(push.body);
  if (push.is_ingest || !request.next()) return {};
  std::string labels;
  std::vector<std::string_view> samples;
  for (ProtobufReader series(request.bytes()); series.next();) {
    if (series.field() == 1) labels += series.whole_field();
    if (series.field() == 2) samples.push_back(series.whole_field());
  }
  if (samples.size() < 2) return {};
  std::vector<queue::Record> halves;
  const size_t middle = samples.size() / 2;
  for (const auto own : {std::span(samples).first(middle), std::span(samples).subspan(middle)}) {
    std::string series = labels;
    for (const std::string_view sample : own) series += sample;
    queue::Record& half = halves.emplace_back();
    begin_bytes_field(half.payload, push_field, size_of_bytes_field(series.size()));
    protobuf::append_bytes_field(half.payload, 1, series);
    half.header.info = info;
    half.header.info.unpacked_bytes = clamp(series.size() - labels.size());
    half.header.info.counts = {clamp(own.size()), half.header.info.unpacked_bytes};
  }
  return halves;
}

OutgoingProfile parse_record(std::string_view payload) {
  OutgoingProfile profile;
  for (ProtobufReader fields(payload); fields.next();) {
    switch (fields.field()) {
      case push_field:
        profile.body = fields.bytes();
        break;
      case query_field:
        profile.is_ingest = true;
        profile.query = fields.bytes();
        break;
      case type_field:
        profile.content_type = fields.bytes();
        break;
      case body_field:
        profile.body = fields.bytes();
        break;
      default:
        break;
    }
  }
  return profile;
}

}  // namespace alloy::pyroscope::write
