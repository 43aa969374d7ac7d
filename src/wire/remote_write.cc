// Decodes the protobuf of remote write requests into lists.
#include "wire/remote_write.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "wire/bucket_fields.h"
#include "wire/remote_write_types.h"

namespace alloy::wire {

namespace {

using Range = WriteRequest::Range;

template <class T>
uint32_t size_of(const std::vector<T>& list) {
  return static_cast<uint32_t>(list.size());
}

template <class T>
void close(Range& range, const std::vector<T>& list) {
  range.size = size_of(list) - range.begin;
}

// Two bytes of input can become an element of hundreds of bytes, so the lists are limited.
constexpr size_t parsed_list_bytes_max = 128 << 20;

template <class... T>
bool have_room(const std::vector<T>&... lists) {
  return ((lists.size() < parsed_list_bytes_max / sizeof(T)) && ...);
}

void read_buckets(ProtobufReader& field, NativeHistogram& h) {
  switch (field.field()) {
    case 8:
      return read_bucket_span(field, h.negative_spans);
    case 9:
      return read_bucket_deltas(field, h.negative_deltas);
    case 10:
      return read_bucket_doubles(field, h.negative_counts);
    case 11:
      return read_bucket_span(field, h.positive_spans);
    case 12:
      return read_bucket_deltas(field, h.positive_deltas);
    case 13:
      return read_bucket_doubles(field, h.positive_counts);
    case 16:
      return read_bucket_doubles(field, h.custom_bounds);
    default:
      break;
  }
}

void read_histogram_field(const ProtobufReader& field, NativeHistogram& h) {
  switch (field.field()) {
    case 1:
      h.count = field.number();
      h.is_float = false;
      break;
    case 2:
      h.count_float = field.floating();
      h.is_float = true;
      break;
    case 3:
      h.sum = field.floating();
      break;
    case 4:
      h.schema = static_cast<int32_t>(field.zigzag());
      break;
    case 5:
      h.zero_threshold = field.floating();
      break;
    case 6:
      h.zero_count = field.number();
      break;
    case 7:
      h.zero_count_float = field.floating();
      break;
    case 14:
      if (field.number() <= static_cast<uint64_t>(NativeHistogram::ResetHint::gauge)) {
        h.reset_hint = static_cast<NativeHistogram::ResetHint>(field.number());
      }
      break;
    default:
      break;
  }
}

// Returns the type for an enum value. Both protocols use the same numbers.
FamilyType family_type(uint64_t number) {
  constexpr FamilyType types[] = {
      FamilyType::unknown,         FamilyType::counter, FamilyType::gauge, FamilyType::histogram,
      FamilyType::gauge_histogram, FamilyType::summary, FamilyType::info,  FamilyType::stateset};
  return number < std::size(types) ? types[number] : FamilyType::unknown;
}

}  // namespace

void WriteRequest::clear() {
  symbols_.clear();
  labels_.clear();
  samples_.clear();
  histograms_.clear();
  exemplars_.clear();
  series_.clear();
}

Result<> WriteRequest::parse(std::string_view message, RemoteWriteProtocol protocol) {
  clear();
  const bool is_v2 = protocol == RemoteWriteProtocol::v2;
  bool is_whole = true;
  if (is_v2) {
    // Symbols may stand anywhere, also behind what refers to them.
    ProtobufReader field(message);
    while (have_room(symbols_) && field.next()) {
      if (field.field() == 4 && field.is_bytes()) symbols_.push_back(field.bytes());
    }
  }
  ProtobufReader field(message);
  while (is_whole && have_room(series_) && field.next()) {
    if (!field.is_bytes()) continue;
    if (is_v2) {
      if (field.field() == 5) is_whole = read_v2_series(field.bytes());
    } else if (field.field() == 1) {
      is_whole = read_v1_series(field.bytes());
    } else if (field.field() == 3) {
      is_whole = is_metadata(field.bytes());
    }
  }
  const bool fits = have_room(symbols_, labels_, samples_, histograms_, exemplars_, series_);
  if (fits && is_whole && !field.is_broken()) return {};
  clear();
  if (!fits)
    return fail(fmt::format("the request is too large to process: it would become more than {} MiB",
                            parsed_list_bytes_max >> 20));
  return fail(
      fmt::format("the message is not a whole {}", is_v2 ? write_request_v2 : write_request_v1));
}

bool WriteRequest::read_v1_series(std::string_view message) {
  Series series{.labels = {.begin = size_of(labels_)},
                .samples = {.begin = size_of(samples_)},
                .histograms = {.begin = size_of(histograms_)},
                .exemplars = {.begin = size_of(exemplars_)}};
  // The series' labels are read first, because those of exemplars go into the same list.
  ProtobufReader labels(message);
  while (labels.next()) {
    if (labels.field() == 1 && !read_v1_label(labels.bytes())) return false;
  }
  close(series.labels, labels_);
  ProtobufReader field(message);
  bool is_whole = true;
  while (is_whole && field.next()) {
    if (field.field() == 2) is_whole = read_sample(field.bytes());
    if (field.field() == 3) is_whole = read_v1_exemplar(field.bytes());
    if (field.field() == 4) is_whole = read_histogram(field.bytes());
  }
  close(series.samples, samples_);
  close(series.histograms, histograms_);
  close(series.exemplars, exemplars_);
  series_.push_back(std::move(series));
  return is_whole && !field.is_broken();
}

bool WriteRequest::read_v1_label(std::string_view message) {
  Label label;
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 1) label.name = field.bytes();
    if (field.field() == 2) label.value = field.bytes();
  }
  labels_.push_back(label);
  return !field.is_broken() && have_room(labels_);
}

bool WriteRequest::read_v1_exemplar(std::string_view message) {
  Exemplar exemplar{.labels = {.begin = size_of(labels_)}};
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 1 && !read_v1_label(field.bytes())) return false;
    if (field.field() == 2) exemplar.value = field.floating();
    if (field.field() == 3) exemplar.timestamp_ms = static_cast<int64_t>(field.number());
  }
  close(exemplar.labels, labels_);
  exemplars_.push_back(exemplar);
  return !field.is_broken() && have_room(exemplars_);
}

// The metadata of protocol 1.0 doesn't belong to a series, and is not used.
bool WriteRequest::is_metadata(std::string_view message) {
  ProtobufReader field(message);
  while (field.next()) {
  }
  return !field.is_broken();
}

bool WriteRequest::read_sample(std::string_view message) {
  Sample sample;
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 1) sample.value = field.floating();
    if (field.field() == 2) sample.timestamp_ms = static_cast<int64_t>(field.number());
    if (field.field() == 3) sample.created_ms = static_cast<int64_t>(field.number());
  }
  samples_.push_back(sample);
  return !field.is_broken() && have_room(samples_);
}

bool WriteRequest::read_histogram(std::string_view message) {
  Histogram sample;
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 15) sample.timestamp_ms = static_cast<int64_t>(field.number());
    if (field.field() == 17) sample.created_ms = static_cast<int64_t>(field.number());
    read_histogram_field(field, sample.histogram);
    read_buckets(field, sample.histogram);
  }
  histograms_.push_back(std::move(sample));
  return !field.is_broken() && have_room(histograms_);
}

// Senders may pack the numbers, or give each a field of its own, or mix both.
bool WriteRequest::take_references(const ProtobufReader& field) {
  if (!field.is_bytes()) {
    references_.push_back(static_cast<uint32_t>(field.number()));
    return true;
  }
  ProtobufReader numbers(field.bytes());
  while (!numbers.at_end()) references_.push_back(static_cast<uint32_t>(numbers.varint()));
  return !numbers.is_broken();
}

void WriteRequest::resolve_references(Range& range, std::string& problem) {
  if (references_.size() % 2 != 0) {
    problem = fmt::format("invalid labelRefs length {}", references_.size());
    return;
  }
  for (size_t i = 0; i < references_.size() && have_room(labels_); i += 2) {
    const uint32_t name = references_[i];
    const uint32_t value = references_[i + 1];
    if (name >= symbols_.size() || value >= symbols_.size()) {
      problem = fmt::format("labelRefs {} (name) = {} (value) outside of symbols table (size {})",
                            name, value, symbols_.size());
      break;
    }
    labels_.push_back({symbols_[name], symbols_[value]});
  }
  close(range, labels_);
}

bool WriteRequest::read_v2_series(std::string_view message) {
  Series series{.labels = {.begin = size_of(labels_)},
                .samples = {.begin = size_of(samples_)},
                .histograms = {.begin = size_of(histograms_)},
                .exemplars = {.begin = size_of(exemplars_)}};
  ProtobufReader labels(message);
  references_.clear();
  while (labels.next())
    if (labels.field() == 1 && !take_references(labels)) return false;
  resolve_references(series.labels, series.problem);
  series_references_.swap(references_);
  const auto complain = [&](std::string_view about, std::string_view problem) {
    series.problem = fmt::format("parsing {} for series [{}]: {}", about,
                                 fmt::join(series_references_, " "), problem);
  };
  if (!series.problem.empty()) complain("labels", std::string(series.problem));
  bool is_whole = true;
  std::string metadata_problem;
  int64_t created_ms = 0;  // Early protocol drafts had one start time per series.
  ProtobufReader field(message);
  while (is_whole && field.next()) {
    if (field.field() == 2) is_whole = read_sample(field.bytes());
    if (field.field() == 3) is_whole = read_histogram(field.bytes());
    if (field.field() == 4) is_whole = read_v2_exemplar(field.bytes());
    if (field.field() == 5) is_whole = read_v2_metadata(field.bytes(), series, metadata_problem);
    if (field.field() == 6) created_ms = static_cast<int64_t>(field.number());
  }
  close(series.samples, samples_);
  close(series.histograms, histograms_);
  close(series.exemplars, exemplars_);
  if (created_ms != 0) {
    for (size_t i = series.samples.begin; i < samples_.size(); ++i) {
      if (samples_[i].created_ms == 0) samples_[i].created_ms = created_ms;
    }
    for (size_t i = series.histograms.begin; i < histograms_.size(); ++i) {
      if (histograms_[i].created_ms == 0) histograms_[i].created_ms = created_ms;
    }
  }
  if (series.problem.empty() && !metadata_problem.empty()) complain("metadata", metadata_problem);
  series_.push_back(std::move(series));
  return is_whole && !field.is_broken();
}

bool WriteRequest::read_v2_exemplar(std::string_view message) {
  Exemplar exemplar{.labels = {.begin = size_of(labels_)}};
  ProtobufReader field(message);
  references_.clear();
  while (field.next()) {
    if (field.field() == 1 && !take_references(field)) return false;
    if (field.field() == 2) exemplar.value = field.floating();
    if (field.field() == 3) exemplar.timestamp_ms = static_cast<int64_t>(field.number());
  }
  resolve_references(exemplar.labels, exemplar.problem);
  exemplars_.push_back(std::move(exemplar));
  return !field.is_broken() && have_room(exemplars_);
}

bool WriteRequest::read_v2_metadata(std::string_view message, Series& series,
                                    std::string& problem) const {
  const auto find = [&](std::string_view what, uint64_t reference) -> std::string_view {
    if (reference < symbols_.size()) return symbols_[reference];
    problem = fmt::format("metadata {} {} outside of symbols table (size {})", what, reference,
                          symbols_.size());
    return {};
  };
  ProtobufReader field(message);
  while (field.next()) {
    if (field.field() == 1) series.metadata.type = family_type(field.number());
    if (field.field() == 3) series.metadata.help = find("help_ref", field.number());
    if (field.field() == 4) series.metadata.unit = find("unit_ref", field.number());
  }
  return !field.is_broken();
}

DeclaredTypes declared_types(const WriteRequest& request, std::string_view message,
                             RemoteWriteProtocol protocol) {
  DeclaredTypes types;
  for (const WriteRequest::Series& series : request.series()) {
    if (series.metadata.type == FamilyType::unknown) continue;
    for (const Label& label : request.labels(series.labels))
      if (label.name == metric_name_label) types.add(label.value, series.metadata.type);
  }
  // Protocol 1.0 has its types apart from the series.
  ProtobufReader field(message);
  while (protocol == RemoteWriteProtocol::v1 && field.next()) {
    if (field.field() != 3 || !field.is_bytes()) continue;
    std::string_view family;
    FamilyType type = FamilyType::unknown;
    for (ProtobufReader part(field.bytes()); part.next();) {
      if (part.field() == 1 && !part.is_bytes()) type = family_type(part.number());
      if (part.field() == 2 && part.is_bytes()) family = part.bytes();
    }
    if (type != FamilyType::unknown) types.add(family, type);
  }
  return types;
}

}  // namespace alloy::wire
