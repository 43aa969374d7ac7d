#include "components/loki/shared/held_batches.h"

#include <cstring>

#include "base/protobuf.h"
#include "queue/record.h"

namespace alloy::loki {
namespace {

// A batch consists of a checksum and fields. An entry's fields end with its line. An entry without
// labels has those of the previous entry.
enum Field : uint32_t { labels_field = 1, metadata_field, parsed_field, time_field, line_field };

std::string write_labels(std::span<const Label> labels) {
  std::string text;
  for (const Label& label : labels) {
    protobuf::append_bytes_field(text, 1, label.name);
    protobuf::append_bytes_field(text, 2, label.value);
  }
  return text;
}

std::vector<Label> read_labels(ProtobufReader& fields) {
  std::vector<Label> labels;
  ProtobufReader reader(fields.bytes());
  while (reader.next()) {
    if (reader.field() == 1) labels.push_back({.name = reader.bytes(), .value = {}});
    if (reader.field() == 2 && !labels.empty()) labels.back().value = reader.bytes();
  }
  if (reader.is_broken()) fields.fail();
  return labels;
}

}  // namespace

std::string write_held_batch(std::span<const LogEntry> entries, const SeriesStore& store) {
  using namespace protobuf;
  std::string text(sizeof(uint64_t), '\0');
  const Series* labels = nullptr;
  for (const LogEntry& entry : entries) {
    if (entry.labels != labels)
      append_bytes_field(text, labels_field, write_labels(store.labels_of(*entry.labels)));
    labels = entry.labels;
    if (!entry.structured_metadata.empty())
      append_bytes_field(text, metadata_field, write_labels(entry.structured_metadata));
    if (!entry.parsed.empty()) append_bytes_field(text, parsed_field, write_labels(entry.parsed));
    append_varint_field(text, time_field, zigzag(entry.timestamp_ns));
    append_bytes_field(text, line_field, entry.line);
  }
  const uint64_t sum = queue::checksum(std::string_view(text).substr(sizeof sum));
  std::memcpy(text.data(), &sum, sizeof sum);
  return text;
}

Result<> read_held_batch(std::string_view text, SeriesStore& store, LogBatchBuilder& batch) {
  uint64_t sum = 0;
  if (text.size() < sizeof sum) return fail("it is cut off");
  std::memcpy(&sum, text.data(), sizeof sum);
  text.remove_prefix(sizeof sum);
  if (queue::checksum(text) != sum) return fail("it is cut off or damaged");
  ProtobufReader fields(text);
  LogEntry entry;
  while (fields.next()) {
    if (fields.field() == labels_field)
      entry.labels = batch.hold(store.intern(read_labels(fields)));
    if (fields.field() == metadata_field)
      entry.structured_metadata = batch.keep(read_labels(fields));
    if (fields.field() == parsed_field) entry.parsed = batch.keep(read_labels(fields));
    if (fields.field() == time_field) entry.timestamp_ns = fields.zigzag();
    if (fields.field() != line_field || entry.labels == nullptr) continue;
    entry.line = batch.keep(fields.bytes());
    batch.entries().push_back(entry);
    entry = {.labels = entry.labels};
  }
  if (fields.is_broken()) return fail("it can't be understood");
  return {};
}

}  // namespace alloy::loki
