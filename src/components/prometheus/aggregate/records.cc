#include "components/prometheus/aggregate/records.h"

#include <bit>
#include <cmath>

#include "base/protobuf.h"

namespace alloy::prometheus::aggregate {
namespace {

using protobuf::append_double;
using protobuf::append_varint;
using protobuf::zigzag;

// Labels are field 1, because the pool keeps them encoded that way. The fields from `progress` on
// contain rows of values without tags.
enum RecordField : uint8_t {
  label_field = 1,
  owner_key_field,
  rule_key_field,
  declared_field,
  progress_field,
  input_field,
};

double read_double(ProtobufReader& in) { return std::bit_cast<double>(in.fixed(8)); }
int64_t read_signed(ProtobufReader& in) { return ProtobufReader::decode_zigzag(in.varint()); }

void write_buckets(std::string& out, const Buckets& buckets) {
  append_varint(out, buckets.is_gauge ? 1 : 0);
  append_varint(out, zigzag(buckets.schema));
  for (const double value :
       {buckets.zero_threshold, buckets.zero_count, buckets.count, buckets.sum})
    append_double(out, value);
  for (const Buckets::Side* side : {&buckets.positive, &buckets.negative}) {
    append_varint(out, side->size());
    for (const Buckets::Bucket& bucket : *side) {
      append_varint(out, zigzag(bucket.index));
      append_double(out, bucket.count);
    }
  }
  append_varint(out, buckets.bounds.size());
  for (const double bound : buckets.bounds) append_double(out, bound);
}

Buckets read_buckets(ProtobufReader& in) {
  Buckets buckets;
  buckets.is_gauge = in.varint() != 0;
  buckets.schema = static_cast<int32_t>(read_signed(in));
  for (double* value : {&buckets.zero_threshold, &buckets.zero_count, &buckets.count, &buckets.sum})
    *value = read_double(in);
  for (Buckets::Side* side : {&buckets.positive, &buckets.negative}) {
    for (uint64_t left = in.varint(); left > 0 && !in.is_broken(); --left)
      side->push_back({.index = static_cast<int32_t>(read_signed(in)), .count = read_double(in)});
  }
  for (uint64_t left = in.varint(); left > 0 && !in.is_broken(); --left)
    buckets.bounds.push_back(read_double(in));
  if (!buckets.is_valid()) in.fail();
  return buckets;
}

bool read_label(std::string_view bytes, Record& record) {
  Label label;
  ProtobufReader in(bytes);
  while (in.next()) (in.field() == 1 ? label.name : label.value) = in.bytes();
  const bool is_in_order = record.labels.empty() || record.labels.back().name < label.name;
  record.labels.push_back(label);
  return !in.is_broken() && is_in_order && !label.value.empty();
}

bool read_progress(std::string_view bytes, Record& record) {
  ProtobufReader in(bytes);
  Progress& progress = record.progress.emplace();
  progress.sent_ms = read_signed(in);
  progress.written_ms = read_signed(in);
  progress.is_open = in.varint() != 0;
  progress.total = {.sent = read_double(in), .pending = read_double(in)};
  if (!in.at_end()) record.histograms = {.sent = read_buckets(in), .pending = read_buckets(in)};
  return !in.is_broken();
}

bool read_input(std::string_view bytes, Record& record) {
  ProtobufReader in(bytes);
  Record::Input& input = record.inputs.emplace_back();
  input.id = in.fixed(8);
  input.reading.value = read_double(in);
  input.reading.time_ms = read_signed(in);
  input.reading.arrived_s = static_cast<uint32_t>(in.varint());
  const uint64_t flags = in.varint();
  input.reading.has_ended = (flags & 1) != 0;
  input.reading.is_first = (flags & 2) != 0;
  if (!in.at_end()) input.histogram = read_buckets(in);
  return !in.is_broken();
}

bool read_field(const ProtobufReader& in, Record& record) {
  switch (in.field()) {
    case label_field:
      return read_label(in.bytes(), record);
    case owner_key_field:
      record.head.owner_key = in.number();
      return true;
    case rule_key_field:
      record.head.rule_key = in.number();
      return true;
    case declared_field:
      record.head.declared = static_cast<Kind>(static_cast<uint8_t>(in.number()));
      return record.head.declared <= Kind::gauge;
    case progress_field:
      return read_progress(in.bytes(), record);
    case input_field:
      return read_input(in.bytes(), record);
    default:
      return true;  // A later version may add fields.
  }
}

bool read_record(std::string_view bytes, Record& record) {
  record.head = {};
  record.labels.clear();
  record.progress.reset();
  record.histograms.reset();
  record.inputs.clear();
  ProtobufReader in(bytes);
  while (in.next())
    if (!read_field(in, record)) return false;
  if (record.progress) {
    for (const Record::Input& input : record.inputs)
      if (std::isnan(input.reading.value)) return false;
  }
  return !in.is_broken();
}

}  // namespace

void RecordWriter::begin(const RecordHead& head, const Series& result) {
  record_.clear();
  for (const LabelId label : result.labels()) record_ += pool_.encoded(label);
  protobuf::append_fixed64_field(record_, owner_key_field, head.owner_key);
  protobuf::append_fixed64_field(record_, rule_key_field, head.rule_key);
  protobuf::append_varint_field(record_, declared_field, static_cast<uint64_t>(head.declared));
}

void RecordWriter::add_progress(const Progress& progress, const Total<Buckets>* histograms) {
  field_.clear();
  append_varint(field_, zigzag(progress.sent_ms));
  append_varint(field_, zigzag(progress.written_ms));
  append_varint(field_, progress.is_open ? 1 : 0);
  append_double(field_, progress.total.sent);
  append_double(field_, progress.total.pending);
  if (histograms != nullptr) {
    write_buckets(field_, histograms->sent);
    write_buckets(field_, histograms->pending);
  }
  protobuf::append_bytes_field(record_, progress_field, field_);
}

void RecordWriter::add_input(uint64_t id, const Reading& reading, const Buckets* histogram) {
  field_.clear();
  field_.append(reinterpret_cast<const char*>(&id), sizeof id);
  append_double(field_, reading.value);
  append_varint(field_, zigzag(reading.time_ms));
  append_varint(field_, reading.arrived_s);
  append_varint(field_, (reading.has_ended ? 1U : 0U) | (reading.is_first ? 2U : 0U));
  if (histogram != nullptr) write_buckets(field_, *histogram);
  protobuf::append_bytes_field(record_, input_field, field_);
}

void RecordWriter::end(std::string& out) {
  append_varint(out, record_.size());
  out += record_;
}

Result<> read_records(std::string_view records,
                      const std::function<void(const Record&, std::string_view bytes)>& visit) {
  Record record;
  while (!records.empty()) {
    ProtobufReader in(records);
    const std::string_view bytes = in.take(in.varint());
    if (in.is_broken() || !read_record(bytes, record))
      return fail("a record is malformed", ErrorKind::invalid);
    const auto size = static_cast<size_t>(bytes.data() + bytes.size() - records.data());
    visit(record, records.substr(0, size));
    records.remove_prefix(size);
  }
  return {};
}

}  // namespace alloy::prometheus::aggregate
