#include "components/prometheus/remote_write/encoding/batch_writer_2.h"

#include <algorithm>

#include "base/protobuf.h"
#include "components/prometheus/remote_write/encoding/histogram_message.h"
#include "components/prometheus/remote_write/encoding/protocol_2.h"
#include "components/prometheus/remote_write/encoding/run_packer.h"
#include "components/prometheus/remote_write/fetch_text.h"

namespace alloy::prometheus::remote_write {
namespace {

// The maximum encoded size of a sample, with everything that may belong to it.
constexpr size_t sample_bytes_max = 48;
// Room for the tags and lengths in front of the references.
constexpr size_t head_bytes_max = symbol_head_bytes_max;

size_t hash(uint64_t value, size_t places) {
  return static_cast<size_t>((value * 0x9e3779b97f4a7c15) >> 32) & (places - 1);
}

// Returns an upper bound of the exemplar's encoded size, including its symbols.
size_t size_of(const Exemplar& exemplar) {
  size_t size = 4 * head_bytes_max;
  for (const Label& label : exemplar.labels) {
    size += label.name.size() + label.value.size() + 2 * head_bytes_max;
  }
  return size;
}

size_t size_of(const Extras& extras) {
  size_t size = 8 * head_bytes_max;
  for (const Exemplar* exemplar : extras.exemplars) size += size_of(*exemplar);
  if (extras.metadata != nullptr)
    size += extras.metadata->help.size() + extras.metadata->unit.size();
  return size;
}

// Writes a symbol's number as a varint of two bytes, the form that runs use.
void write_reference(char* out, uint32_t number) {
  out[0] = static_cast<char>(number | 0x80);
  out[1] = static_cast<char>(number >> 7);
}

// The timestamp precedes the value, so the bytes between two values repeat and compress well.
char* write_sample(char* out, const Sample& sample, int64_t created_ms) {
  const auto timestamp = static_cast<uint64_t>(sample.timestamp_ms);
  const auto created = static_cast<uint64_t>(created_ms);
  size_t size = 10 + protobuf::varint_size(timestamp);
  if (created_ms != 0) size += 1 + protobuf::varint_size(created);
  *out++ = sample_tag;
  *out++ = static_cast<char>(size);
  *out++ = sample_timestamp_tag;
  out = protobuf::write_varint(out, timestamp);
  *out++ = sample_value_tag;
  out = protobuf::write_double(out, sample.value);
  if (created_ms == 0) return out;
  *out++ = sample_created_tag;
  return protobuf::write_varint(out, created);
}

}  // namespace

BatchWriter2::BatchWriter2(LabelPool& pool)
    : pool_(pool), places_(places_count), run_symbols_(run_symbols_count) {}

BatchWriter2::~BatchWriter2() { forget(); }

void BatchWriter2::forget() {
  for (const LabelId id : held_) fetch_text(pool_, id);
  for (const LabelId id : held_) pool_.release(id);
  held_.clear();
  symbols_.clear();
  described_ = nullptr;
  if (++request_ == 0) {
    places_.assign(places_count, {});
    run_symbols_.assign(run_symbols_count, {});
    last_.clear();
    request_ = 1;
  }
}

void BatchWriter2::start(std::span<char> block) {
  forget();
  block_ = block;
  out_ = block.data();
  plain_part_ = nullptr;
  unpacked_ = 0;
  write_symbol({});
}

// Begins an uncompressed part of the output unless one is open. The caller ensures there is space.
void BatchWriter2::open_part() {
  if (plain_part_ != nullptr) return;
  plain_part_ = out_;
  out_ += part_head_bytes;
}

size_t BatchWriter2::flush() {
  if (plain_part_ != nullptr) {
    const auto size = static_cast<size_t>(out_ - plain_part_) - part_head_bytes;
    write_part_head(plain_part_, PartKind::plain, size);
    unpacked_ += static_cast<uint32_t>(size);
    plain_part_ = nullptr;
  }
  return static_cast<size_t>(out_ - block_.data());
}

uint32_t BatchWriter2::unpacked() const {
  if (plain_part_ == nullptr) return unpacked_;
  return unpacked_ + static_cast<uint32_t>(out_ - plain_part_ - part_head_bytes);
}

bool BatchWriter2::write_symbol(std::string_view text) {
  if (room() < text.size() + head_bytes_max) return false;
  open_part();
  *out_++ = symbol_tag;
  out_ = protobuf::write_varint(out_, text.size());
  if (!text.empty()) std::memcpy(out_, text.data(), text.size());
  out_ += text.size();
  return true;
}

bool BatchWriter2::make_symbol(std::string_view text, uint32_t& number) {
  const uint32_t fresh = symbols_.size();
  number = symbols_.find_or_add(text);
  return number != fresh || write_symbol(text);
}

// Finds or adds the symbol for a text that doesn't live as long as the request.
bool BatchWriter2::make_kept_symbol(std::string_view text, uint32_t& number) {
  const uint32_t fresh = symbols_.size();
  number = symbols_.find_or_add(text);
  if (number != fresh) return true;
  symbols_.keep(number);
  return write_symbol(text);
}

// Returns a label's name and value, and keeps them valid as long as the request lasts.
Label BatchWriter2::hold(LabelId id) {
  pool_.acquire(id);
  held_.push_back(id);
  return pool_.label(id);
}

bool BatchWriter2::place_pair(LabelId id, Place& place) {
  const Label label = hold(id);
  uint32_t name = 0;
  uint32_t value = 0;
  if (!make_symbol(label.name, name) || !make_symbol(label.value, value)) return false;
  place.id = id;
  place.request = request_;
  char text[10];
  char* end = protobuf::write_varint(text, name);
  end = protobuf::write_varint(end, value);
  // Two symbol numbers could only exceed eight bytes in a request of gigabytes.
  ASSERT(end - text <= 8);
  place.size = static_cast<uint16_t>(end - text);
  std::memcpy(place.text, text, sizeof place.text);
  return true;
}

// Refuses a series that doesn't fit, and notes in `bytes_wanted_` how much room it needs.
bool BatchWriter2::refuse(const Series& series, size_t rest_size) {
  bytes_wanted_ = rest_size + 4 * head_bytes_max;
  for (const LabelId id : series.labels()) {
    bytes_wanted_ += pool_.encoded(id).size() + 2 * head_bytes_max;
  }
  return false;
}

// Returns null if the request has no room for the label's symbols.
inline const BatchWriter2::Place* BatchWriter2::find_place(LabelId id) {
  Place& place = places_[hash(id, places_count)];
  if (place.id != id || place.request != request_) {
    if (!place_pair(id, place)) return nullptr;
  }
  return &place;
}

bool BatchWriter2::collect_references(const Series& series) {
  const auto labels = series.labels().unpack(labels_);
  const size_t size_max = (labels.size() + 1) * sizeof(Place::text);
  if (references_.size() < size_max) references_.resize(2 * size_max);
  if (last_.size() < labels.size()) last_.resize(labels.size());
  char* out = references_.data();
  for (size_t i = 0; i < labels.size(); ++i) {
    const LabelId id = labels[i];
    Place& last = last_[i];
    // About half of the labels are the same as in the previous series.
    if (last.id != id || last.request != request_) {
      const Place* place = find_place(id);
      if (place == nullptr) return false;
      last = *place;
    }
    std::memcpy(out, last.text, sizeof last.text);
    out += last.size;
  }
  references_size_ = static_cast<size_t>(out - references_.data());
  return true;
}

// Writes one TimeSeries: the references to its labels, and what comes behind them.
bool BatchWriter2::write_series(const Series& series, std::string_view rest) {
  if (!collect_references(series) || room() < references_size_ + rest.size() + head_bytes_max) {
    return refuse(series, rest.size());
  }
  open_part();
  const size_t list_size = 1 + protobuf::varint_size(references_size_) + references_size_;
  *out_++ = timeseries_2_tag;
  out_ = protobuf::write_varint(out_, list_size + rest.size());
  *out_++ = references_tag;
  out_ = protobuf::write_varint(out_, references_size_);
  std::memcpy(out_, references_.data(), references_size_);
  out_ += references_size_;
  std::memcpy(out_, rest.data(), rest.size());
  out_ += rest.size();
  return true;
}

bool BatchWriter2::add(const Sample& sample, const Series& series, const Extras& extras) {
  rest_.clear();
  if (extras.metadata != nullptr || !extras.exemplars.empty()) [[unlikely]] {
    if (!write_rest(extras, rest_)) return refuse(series, size_of(extras));
  }
  char text[sample_bytes_max];
  const char* end = write_sample(text, sample, extras.created_ms);
  const std::string_view point(text, static_cast<size_t>(end - text));
  if (rest_.empty()) [[likely]] {
    return write_series(series, point);
  }
  rest_.insert(0, point);
  return write_series(series, rest_);
}

bool BatchWriter2::add(const HistogramSample& sample, const Series& series, const Extras& extras) {
  std::string extra;
  if (!write_rest(extras, extra)) return refuse(series, size_of(extras));
  std::string message = histogram_message(*sample.histogram, sample.timestamp_ms);
  if (extras.created_ms != 0) append_histogram_created(message, extras.created_ms);
  rest_.clear();
  protobuf::append_bytes_field(rest_, histograms_2_field, message);
  rest_ += extra;
  return write_series(series, rest_);
}

bool BatchWriter2::add(const Exemplar& exemplar, const Series& series, const Extras&) {
  rest_.clear();
  if (!write_exemplar(exemplar, rest_)) return refuse(series, size_of(exemplar));
  return write_series(series, rest_);
}

// Both overloads return `references_end` or more if a run can't refer to the symbol.
inline uint32_t BatchWriter2::symbol_of(LabelId id, SeriesRun::Part part) {
  const bool is_name = part == SeriesRun::Part::name;
  // A label's name and its value never get the same index in the table.
  RunSymbol& known = run_symbols_[hash(id, run_symbols_count) ^ (is_name ? 1 : 0)];
  if (known.id == id && known.request == request_) return known.number;
  const Label label = hold(id);
  uint32_t number = 0;
  if (!make_symbol(is_name ? label.name : label.value, number) || number >= references_end)
    return references_end;
  known = {id, request_, static_cast<uint16_t>(number)};
  return number;
}

inline uint32_t BatchWriter2::symbol_of(const SeriesRun& run, const EncodedRun::Gap& gap) {
  using Part = SeriesRun::Part;
  if (gap.part == Part::value || gap.part == Part::name) return symbol_of(gap.id, gap.part);
  const FamilyMetadata& metadata = *run.families[gap.id].metadata;
  uint32_t number = 0;
  const std::string_view text = gap.part == Part::help ? metadata.help : metadata.unit;
  return make_kept_symbol(text, number) ? number : references_end;
}

bool BatchWriter2::add(const SeriesRun& run, const EncodedRun& encoded) {
  if (room() < encoded.bytes.size() + run.text_bytes + 2 * head_bytes_max) return false;
  constexpr size_t ahead = 8;  // Prefetches: the table has left the CPU cache by now.
  for (size_t i = 0; i < encoded.gaps.size(); ++i) {
    if (i + ahead < encoded.gaps.size())
      __builtin_prefetch(&run_symbols_[hash(encoded.gaps[i + ahead].id, run_symbols_count)]);
    const EncodedRun::Gap& gap = encoded.gaps[i];
    const uint32_t number = symbol_of(run, gap);
    if (number >= references_end) return false;
    write_reference(&encoded.bytes[gap.offset], number);
  }
  flush();
  write_part_head(out_, PartKind::compressed, encoded.bytes.size());
  out_ += part_head_bytes;
  std::memcpy(out_, encoded.bytes.data(), encoded.bytes.size());
  out_ += encoded.bytes.size();
  unpacked_ += encoded.unpacked;
  return true;
}

bool BatchWriter2::write_rest(const Extras& extras, std::string& rest) {
  for (const Exemplar* exemplar : extras.exemplars) {
    if (!write_exemplar(*exemplar, rest)) return false;
  }
  if (extras.metadata == nullptr) return true;
  // The series of a family are adjacent, so the last encoded metadata usually still fits.
  if (extras.metadata != described_ && !describe(*extras.metadata)) return false;
  rest += description_;
  return true;
}

bool BatchWriter2::describe(const FamilyMetadata& metadata) {
  described_ = nullptr;
  uint32_t help = 0;
  uint32_t unit = 0;
  if (!make_kept_symbol(metadata.help, help) || !make_kept_symbol(metadata.unit, unit))
    return false;
  std::string message;
  // The protocol numbers the types as we do.
  if (metadata.type != FamilyType::unknown) {
    protobuf::append_varint_field(message, 1, static_cast<uint64_t>(metadata.type));
  }
  if (help != 0) protobuf::append_varint_field(message, 3, help);
  if (unit != 0) protobuf::append_varint_field(message, 4, unit);
  description_.clear();
  protobuf::append_bytes_field(description_, metadata_tag >> 3, message);
  described_ = &metadata;
  return true;
}

bool BatchWriter2::write_exemplar(const Exemplar& exemplar, std::string& rest) {
  std::string references;
  for (const Label& label : exemplar.labels) {
    for (const std::string_view text : {label.name, label.value}) {
      uint32_t number = 0;
      if (!make_kept_symbol(text, number)) return false;
      protobuf::append_varint(references, number);
    }
  }
  std::string message;
  if (!references.empty()) protobuf::append_bytes_field(message, 1, references);
  if (exemplar.value != 0) protobuf::append_double_field(message, 2, exemplar.value);
  if (exemplar.timestamp_ms != 0) {
    protobuf::append_varint_field(message, 3, static_cast<uint64_t>(exemplar.timestamp_ms));
  }
  protobuf::append_bytes_field(rest, exemplars_2_field, message);
  return true;
}

}  // namespace alloy::prometheus::remote_write
