#include "components/prometheus/aggregate/records.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>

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
  // Older releases skip the following fields.
  recipe_field,
  windows_field,
  zero_time_field,
  replica_field,
  replica_input_field,  // Separate, or older releases would mix replicas and see resets.
  contest_field,
  shared_field,
  copy_field,
  recalled_field,
  gathering_id_field,
  rate_field,
  before_stop_field,
  interval_field,
  newest_field,
  mixed_field,
  forgotten_id_field,
  forgotten_value_field,
  delivered_field,
  own_field,
  results_field,
  type_due_field,
  parting_field,  // Wraps the fields of a whole record.
  // This field has the time of the first point, and each window's number of intervals. Older
  // releases only see a window's last interval, so `windows_field` tells them to skip earlier ones.
  rows_field,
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

void write_amount(std::string& out, double value, const Buckets* histogram) {
  // Absurd counts can add up to infinity, which no record may contain.
  if (histogram != nullptr && !histogram->is_valid()) histogram = nullptr;
  append_double(out, value);
  append_varint(out, histogram != nullptr ? 1 : 0);
  if (histogram != nullptr) write_buckets(out, *histogram);
}

void read_amount(ProtobufReader& in, double& value, std::unique_ptr<Buckets>& histogram) {
  value = read_double(in);
  histogram = in.varint() != 0 ? std::make_unique<Buckets>(read_buckets(in)) : nullptr;
}

int64_t read_time(ProtobufReader& in) {
  const int64_t time_ms = read_signed(in);
  return time_ms == never ? never : std::clamp(time_ms, int64_t{0}, time_max_ms);
}

// Unsent increases are stored as one amount, as older releases need. It counts for the time of
// writing, unless the record also has its time windows.
bool read_progress(std::string_view bytes, Record& record) {
  ProtobufReader in(bytes);
  Progress& progress = record.progress.emplace();
  progress.sent_ms = read_time(in);
  progress.written_ms = std::max(read_time(in), int64_t{0});
  progress.is_open = in.varint() != 0 && progress.sent_ms != never;
  progress.sent.value = read_double(in);
  Amount pending{.value = read_double(in)};
  if (!in.at_end()) {
    progress.sent.histogram = std::make_unique<Buckets>(read_buckets(in));
    pending.histogram = std::make_unique<Buckets>(read_buckets(in));
  }
  if (!pending.is_zero()) progress.window_at(progress.written_ms).increase = std::move(pending);
  return !in.is_broken();
}

bool read_windows(std::string_view bytes, Record& record) {
  if (!record.progress) return false;
  ProtobufReader in(bytes);
  Progress& progress = *record.progress;
  progress.windows.clear();
  progress.began_ms = read_time(in);
  progress.first_point_ms = std::max(read_time(in), int64_t{0});
  progress.late_until_ms = std::max(read_time(in), int64_t{0});
  progress.must_restart = in.varint() != 0;
  read_amount(in, progress.late.value, progress.late.histogram);
  while (!in.at_end() && !in.is_broken()) {
    Window& window = progress.window_at(std::max(read_time(in), int64_t{0}));
    read_amount(in, window.increase.value, window.increase.histogram);
    window.values.count = static_cast<uint32_t>(in.varint());
    if (window.values.count == 0) continue;
    read_amount(in, window.values.sum, window.values.histogram);
    window.values.min = read_double(in);
    window.values.max = read_double(in);
  }
  return !in.is_broken();
}

bool read_rows(std::string_view bytes, Record& record) {
  if (!record.progress || record.interval_ms <= 0 || record.interval_ms > time_max_ms) return false;
  ProtobufReader in(bytes);
  record.progress->first_point_ms = std::max(read_time(in), int64_t{0});
  int64_t before_ms = -1;
  int64_t all = 0;
  for (Window& window : record.progress->windows) {
    window.intervals = static_cast<int64_t>(std::clamp<uint64_t>(in.varint(), 1, windows_max));
    window.interval_ms = record.interval_ms;
    all += window.intervals;
    if (window.first_ms() <= std::exchange(before_ms, window.end_ms)) return false;
  }
  return !in.is_broken() && all <= windows_max;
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
  input.reading.is_start = (flags & 4) != 0;
  input.reading.is_scraped = (flags >> 32 & 1) != 0;
  input.reading.step_ms = static_cast<uint32_t>(flags >> 3) & Reading::step_max_ms;
  if (!in.at_end()) input.histogram = read_buckets(in);
  return !in.is_broken();
}

void read_progress_field(const ProtobufReader& in, Progress& progress) {
  const int64_t time_ms = std::clamp(in.zigzag(), int64_t{0}, time_max_ms);
  if (in.field() == zero_time_field) progress.zero_ms = time_ms;
  if (in.field() == before_stop_field) progress.before_stop_ms = time_ms;
  if (in.field() == newest_field) progress.newest_ms = time_ms;
  if (in.field() == rate_field) progress.rate = in.floating();
  if (in.field() == copy_field) progress.is_copy = true;
  if (in.field() == own_field) progress.is_own = true;
}

bool read_fields(std::string_view bytes, Record& record);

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
    case replica_input_field:
      return read_input(in.bytes(), record);
    case recipe_field:
      record.recipe = in.bytes();
      return true;
    case windows_field:
      return read_windows(in.bytes(), record);
    case rows_field:
      return read_rows(in.bytes(), record);
    case interval_field:
      record.interval_ms = static_cast<int64_t>(in.number());
      return true;
    case mixed_field:
      record.mixed_ms = static_cast<int64_t>(in.number());
      return true;
    case forgotten_id_field:
      record.forgotten = {.id = in.number(), .owner_key = record.head.owner_key};
      return true;
    case forgotten_value_field:
      if (record.forgotten) record.forgotten->value = in.floating();
      return true;
    case delivered_field:
      if (record.forgotten) record.forgotten->delivered_ms = in.zigzag();
      return true;
    case replica_field:
      record.replica = static_cast<Replica>(in.number());
      return true;
    case results_field:
      record.head.has_results = true;
      return true;
    case shared_field:
      record.head.is_shared = true;
      return true;
    case recalled_field:
      record.head.is_recalled = true;
      return true;
    case type_due_field:
      record.head.type_due_s = static_cast<uint32_t>(in.number());
      return true;
    case gathering_id_field:
      if (!record.inputs.empty()) record.inputs.back().gathering_id = in.number();
      return true;
    case contest_field:
      record.is_contested = true;
      return true;
    case parting_field:
      return !std::exchange(record.is_parting, true) && read_fields(in.bytes(), record);
    default:
      if (record.progress) read_progress_field(in, *record.progress);
      return true;  // A later version may add fields.
  }
}

bool read_fields(std::string_view bytes, Record& record) {
  ProtobufReader in(bytes);
  while (in.next())
    if (!read_field(in, record)) return false;
  return !in.is_broken();
}

bool read_record(std::string_view bytes, Record& record) {
  record.head = {};
  record.labels.clear();
  record.progress.reset();
  record.recipe = {};
  record.forgotten.reset();
  record.interval_ms = record.mixed_ms = 0;
  record.replica = 0;
  record.is_contested = record.is_parting = false;
  record.inputs.clear();
  if (!read_fields(bytes, record)) return false;
  if (record.progress) {
    for (const Record::Input& input : record.inputs)
      if (std::isnan(input.reading.value)) return false;
  }
  return true;
}

}  // namespace

void RecordWriter::begin(const RecordHead& head, const Series& result, const Rule* rule) {
  record_.clear();
  for (const LabelId label : result.labels()) record_ += pool_.encoded(label);
  protobuf::append_fixed64_field(record_, owner_key_field, head.owner_key);
  protobuf::append_fixed64_field(record_, rule_key_field, head.rule_key);
  protobuf::append_varint_field(record_, declared_field, static_cast<uint64_t>(head.declared));
  if (head.has_results) protobuf::append_varint_field(record_, results_field, 1);
  if (head.is_shared) protobuf::append_varint_field(record_, shared_field, 1);
  if (head.is_recalled) protobuf::append_varint_field(record_, recalled_field, 1);
  if (head.type_due_s != 0 && head.declared == Kind::unknown)
    protobuf::append_varint_field(record_, type_due_field, head.type_due_s);
  if (rule != nullptr) protobuf::append_bytes_field(record_, recipe_field, rule->recipe);
}

void RecordWriter::begin(const Forgotten& counter) {
  record_.clear();
  protobuf::append_fixed64_field(record_, owner_key_field, counter.owner_key);
  protobuf::append_fixed64_field(record_, forgotten_id_field, counter.id);
  protobuf::append_fixed64_field(record_, forgotten_value_field,
                                 std::bit_cast<uint64_t>(counter.value));
  if (counter.delivered_ms != 0)
    protobuf::append_varint_field(record_, delivered_field, zigzag(counter.delivered_ms));
}

void RecordWriter::add_progress(const Progress& progress, int64_t written_ms) {
  Amount pending;
  pending.add(progress.late);
  for (const Window& window : progress.windows) pending.add(window.increase);
  field_.clear();
  append_varint(field_, zigzag(progress.sent_ms));
  append_varint(field_, zigzag(written_ms));
  append_varint(field_, progress.is_open ? 1 : 0);
  append_double(field_, progress.sent.value);
  append_double(field_, pending.value);
  if (progress.sent.histogram || pending.histogram) {
    for (const Buckets* histogram : {progress.sent.histogram.get(), pending.histogram.get()})
      write_buckets(field_, histogram != nullptr && histogram->is_valid() ? *histogram : Buckets());
  }
  protobuf::append_bytes_field(record_, progress_field, field_);
  if (progress.is_copy) protobuf::append_varint_field(record_, copy_field, 1);
  if (progress.is_own) protobuf::append_varint_field(record_, own_field, 1);
  if (progress.zero_ms != 0)
    protobuf::append_varint_field(record_, zero_time_field, zigzag(progress.zero_ms));
  if (progress.rate != 0)
    protobuf::append_fixed64_field(record_, rate_field, std::bit_cast<uint64_t>(progress.rate));
  if (progress.before_stop_ms != never)
    protobuf::append_varint_field(record_, before_stop_field, zigzag(progress.before_stop_ms));
}

void RecordWriter::add_windows(const Progress& progress, int64_t interval_ms, int64_t mixed_ms) {
  if (mixed_ms != 0)
    protobuf::append_varint_field(record_, mixed_field, static_cast<uint64_t>(mixed_ms));
  protobuf::append_varint_field(record_, interval_field, static_cast<uint64_t>(interval_ms));
  if (progress.newest_ms > progress.sent_ms)
    protobuf::append_varint_field(record_, newest_field, zigzag(progress.newest_ms));
  field_.clear();
  const int64_t first_point_ms = std::max(progress.first_point_ms, progress.former_until_ms);
  int64_t rows_end_ms = never;
  for (const Window& window : progress.windows)
    if (window.intervals > 1) rows_end_ms = window.end_ms;
  for (const int64_t time_ms :
       {progress.began_ms, std::max(first_point_ms, rows_end_ms), progress.late_until_ms})
    append_varint(field_, zigzag(time_ms));
  append_varint(field_, progress.must_restart ? 1 : 0);
  write_amount(field_, progress.late.value, progress.late.histogram.get());
  for (const Window& window : progress.windows) {
    append_varint(field_, zigzag(window.end_ms));
    write_amount(field_, window.increase.value, window.increase.histogram.get());
    append_varint(field_, window.values.count);
    if (window.values.count == 0) continue;
    write_amount(field_, window.values.sum, window.values.histogram.get());
    append_double(field_, window.values.min);
    append_double(field_, window.values.max);
  }
  // Oversized time windows are omitted to fit into a message. The record still has their total.
  constexpr size_t windows_bytes_max = 4 << 20;
  if (field_.size() > windows_bytes_max) return;
  protobuf::append_bytes_field(record_, windows_field, field_);
  if (rows_end_ms == never) return;
  field_.clear();
  append_varint(field_, zigzag(first_point_ms));
  for (const Window& window : progress.windows)
    append_varint(field_, static_cast<uint64_t>(window.intervals));
  protobuf::append_bytes_field(record_, rows_field, field_);
}

void RecordWriter::add_input(uint64_t id, const Reading& reading, const Buckets* histogram,
                             Replica replica) {
  // This runs for each series in each interval, so the fields are appended in one piece.
  char bytes[48];
  char* const fields = bytes + 2;
  std::memcpy(fields, &id, 8);
  std::memcpy(fields + 8, &reading.value, 8);
  char* end = protobuf::write_varint(fields + 16, zigzag(reading.time_ms));
  end = protobuf::write_varint(end, reading.arrived_s);
  end = protobuf::write_varint(end, (reading.has_ended ? 1U : 0U) | (reading.is_first ? 2U : 0U) |
                                        (reading.is_start ? 4U : 0U) |
                                        uint64_t{reading.step_ms} << 3 |
                                        uint64_t{reading.is_scraped} << 32);
  const RecordField field = replica != 0 ? replica_input_field : input_field;
  if (histogram == nullptr) {
    bytes[0] = static_cast<char>(field << 3 | static_cast<int>(WireType::bytes));
    bytes[1] = static_cast<char>(end - fields);
    record_.append(bytes, static_cast<size_t>(end - bytes));
  } else {
    field_.assign(fields, end);
    write_buckets(field_, *histogram);
    protobuf::append_bytes_field(record_, field, field_);
  }
  if (replica != 0) protobuf::append_varint_field(record_, replica_field, replica);
}

void RecordWriter::add_gathering_id(uint64_t id) {
  if (id != 0) protobuf::append_fixed64_field(record_, gathering_id_field, id);
}

void RecordWriter::add_contest() { protobuf::append_varint_field(record_, contest_field, 1); }

void RecordWriter::mark_as_parting(uint64_t owner_key) {
  field_.swap(record_);
  record_.clear();
  protobuf::append_fixed64_field(record_, owner_key_field, owner_key);
  protobuf::append_bytes_field(record_, parting_field, field_);
}

void RecordWriter::end(std::string& out) {
  append_varint(out, record_.size());
  out += record_;
}

std::string marked_as_copy(std::string_view record) {
  ProtobufReader in(record);
  std::string fields(in.take(in.varint()));
  protobuf::append_varint_field(fields, copy_field, 1);
  std::string marked;
  append_varint(marked, fields.size());
  return marked + fields;
}

std::string with_series_in_order(std::string_view samples) {
  struct Entry {
    std::pair<uint64_t, Replica> series;
    std::pair<uint32_t, int64_t> age;
    size_t place = 0;
    std::string_view bytes;
  };
  std::vector<Entry> entries;
  const auto read = read_records(samples, [&](const Record& record, std::string_view bytes) {
    Entry& entry = entries.emplace_back(Entry{{}, {}, entries.size(), bytes});
    if (record.inputs.empty()) return;
    const Reading& sample = record.inputs.front().reading;
    entry.series = {record.inputs.front().id, record.replica};
    // A gauge sample that was postdated for a move must still sort before the gauge's later
    // samples.
    entry.age = {sample.arrived_s, sample.is_moved() ? never : sample.time_ms};
  });
  ASSERT(read.has_value());
  std::ranges::sort(entries, {},
                    [](const Entry& one) { return std::tuple(one.series, one.place); });
  std::vector<size_t> places;
  places.reserve(entries.size());
  for (const Entry& entry : entries) places.push_back(entry.place);
  std::ranges::sort(entries, {},
                    [](const Entry& one) { return std::tuple(one.series, one.age, one.place); });
  std::vector<std::string_view> records(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) records[places[i]] = entries[i].bytes;
  std::string sorted;
  sorted.reserve(samples.size());
  for (const std::string_view record : records) sorted += record;
  return sorted;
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
