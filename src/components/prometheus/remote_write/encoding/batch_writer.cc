#include "components/prometheus/remote_write/encoding/batch_writer.h"

#include "components/prometheus/remote_write/encoding/histogram_message.h"
#include "components/prometheus/remote_write/encoding/point_text.h"
#include "components/prometheus/remote_write/fetch_text.h"

namespace alloy::prometheus::remote_write {
namespace {

// Fields of a TimeSeries.
constexpr uint32_t exemplars_field = 3;
constexpr uint32_t histograms_field = 4;

}  // namespace

BatchWriter::BatchWriter(LabelPool& pool)
    : pool_(pool), places_(places_count), points_(points_count) {}

BatchWriter::~BatchWriter() { forget(); }

void BatchWriter::forget() {
  for (const LabelId id : held_) fetch_text(pool_, id);
  for (const LabelId id : held_) pool_.release(id);
  held_.clear();
  // Series numbers keep rising, so that cached positions from earlier requests are recognized.
  first_series_ += series_count() + 1;
  if (first_series_ > UINT32_MAX / 2) {
    places_.assign(places_count, {});
    first_series_ = 1;
  }
  points_.assign(points_count, {});
  parts_count_ = 0;
  series_ends_.clear();
  reference_ = no_series;
  head_size_ = 0;
  last_point_ = {};
}

void BatchWriter::start(std::span<char> block) {
  forget();
  out_.start(block);
}

std::span<const BatchWriter::Part> BatchWriter::parts_of(uint32_t series) const {
  if (series >= series_ends_.size()) return {};
  const size_t begin = series == 0 ? 0 : series_ends_[series - 1];
  return std::span(parts_).subspan(begin, series_ends_[series] - begin);
}

// A label usually has the same index in both series. Otherwise only the next few are searched:
// labels are sorted, so equal ones come in the same order.
inline const BatchWriter::Part* BatchWriter::find_near(std::span<const Part> parts, size_t index,
                                                       size_t& hint, LabelId id) {
  if (index < parts.size() && parts[index].id == id) {
    hint = index + 1;
    return &parts[index];
  }
  constexpr size_t steps_max = 4;
  const size_t end = std::min(parts.size(), hint + steps_max);
  for (size_t i = hint; i < end; ++i) {
    if (parts[i].id != id) continue;
    hint = i + 1;
    return &parts[i];
  }
  return nullptr;
}

// Plans how to write a label that is in neither the previous nor the reference series.
void BatchWriter::look_up(LabelId label, Plan& plan) {
  const Place& place = place_of(label);
  if (place.series >= first_series_ && place.part.id == label) {
    plan.elsewhere = place.part.position;
    plan.size = place.part.size;
    // The label pair that was unseen for longest is the best guide to a similar earlier series.
    reference_ = std::min(reference_, place.series - first_series_);
  } else {
    const std::string_view text = pool_.encoded(label);
    plan.text = text.data();
    plan.size = static_cast<uint32_t>(text.size());
  }
}

size_t BatchWriter::measure(std::span<const LabelId> labels) {
  plans_.resize(labels.size());
  // If there is no previous series, the index wraps around.
  const std::span<const Part> before = parts_of(series_count() - 1);
  // Series tend to repeat earlier ones in order, so the one after the last reference is tried
  // first.
  const uint32_t guess = reference_ == no_series ? no_series : reference_ + 1;
  const std::span<const Part> guessed = parts_of(guess);
  reference_ = no_series;
  size_t hint_before = 0;
  size_t hint_guessed = 0;
  size_t total = 0;
  bool is_of_use = false;
  for (size_t i = 0; i < labels.size(); ++i) {
    Plan& plan = plans_[i];
    plan.text = nullptr;
    plan.before = find_near(before, i, hint_before, labels[i]);
    plan.other = find_near(guessed, i, hint_guessed, labels[i]);
    if (plan.before != nullptr) {
      plan.size = plan.before->size;
    } else if (plan.other != nullptr) {
      plan.size = plan.other->size;
      is_of_use = true;
    } else {
      look_up(labels[i], plan);
    }
    total += plan.size;
  }
  if (reference_ != no_series) {
    find_in_reference(labels);
  } else {
    reference_ = is_of_use ? guess : no_series;
    if (!is_of_use) {
      for (Plan& plan : plans_) plan.other = nullptr;
    }
  }
  return total;
}

// Searches the reference series for labels that weren't at the guessed position.
void BatchWriter::find_in_reference(std::span<const LabelId> labels) {
  const std::span<const Part> reference = parts_of(reference_);
  size_t hint = 0;
  for (size_t i = 0; i < labels.size(); ++i) {
    Plan& plan = plans_[i];
    const Part* guessed = plan.other;
    plan.other = find_near(reference, i, hint, labels[i]);
    if (plan.other == nullptr && plan.before == nullptr && guessed != nullptr) {
      plan.elsewhere = guessed->position;
    }
  }
}

// Returns the cheapest place from which to copy a label. Continuing the open copy is free.
// Otherwise, a place is better if the next label can be copied from it as well.
inline uint32_t BatchWriter::choose_source(size_t index, const Part* reference_end) const {
  const Plan& plan = plans_[index];
  if (plan.other == nullptr) {
    return plan.before != nullptr ? plan.before->position : plan.elsewhere;
  }
  if (plan.before == nullptr || out_.continues(plan.other->position)) return plan.other->position;
  if (out_.continues(plan.before->position)) return plan.before->position;
  const bool before_goes_on = index + 1 < plans_.size() && plans_[index + 1].before != nullptr;
  const bool other_goes_on = plan.other + 1 < reference_end;
  return before_goes_on || !other_goes_on ? plan.before->position : plan.other->position;
}

void BatchWriter::write_labels(std::span<const LabelId> labels) {
  const uint32_t number = first_series_ + series_count();
  const std::span<const Part> reference = parts_of(reference_);
  const Part* const reference_end = reference.data() + reference.size();
  Part* part = parts_.data() + parts_count_;
  for (size_t i = 0; i < labels.size(); ++i, ++part) {
    const Plan& plan = plans_[i];
    *part = {labels[i], plan.size, out_.position()};
    if (plan.text == nullptr || plan.other != nullptr) {
      out_.copy(choose_source(i, reference_end), plan.size);
    } else {
      pool_.acquire(labels[i]);
      held_.push_back(labels[i]);
      out_.literal(plan.text, plan.size);
    }
    if (plan.before == nullptr) place_of(labels[i]) = {*part, number};
  }
  parts_count_ += labels.size();
  series_ends_.push_back(static_cast<uint32_t>(parts_count_));
}

void BatchWriter::make_room_for_parts(size_t count) {
  if (parts_.size() < parts_count_ + count) parts_.resize(2 * (parts_count_ + count));
}

void BatchWriter::write_head(size_t message_size) {
  char head[head_bytes_max];
  head[0] = timeseries_1_tag;
  const char* end = protobuf::write_varint(head + 1, message_size);
  const auto size = static_cast<uint32_t>(end - head);
  const uint32_t position = out_.position();
  if (size == head_size_ && std::memcmp(head, head_, size) == 0) {
    out_.copy(head_position_, size);
  } else {
    out_.literal(head, size);
    std::memcpy(head_, head, size);
    head_size_ = size;
  }
  head_position_ = position;
}

bool BatchWriter::begin_series(const Series& series, size_t field_size) {
  const auto labels = series.labels().unpack(labels_);
  // Room is made first, so that the parts aren't reallocated while they are read.
  make_room_for_parts(labels.size());
  const size_t labels_size = measure(labels);
  bytes_wanted_ = SnappyWriter::bound(labels_size + field_size, labels.size() + 5);
  if (out_.room() < bytes_wanted_) return false;
  write_head(labels_size + field_size);
  write_labels(labels);
  return true;
}

// Most bytes of a point equal those of the last point, at the same copy distance as the labels.
void BatchWriter::write_point(const Point& point, const char* text) {
  const Point& last = last_point_;
  if (last.size != point.size) {
    out_.literal(text, point.size);
    return;
  }
  const uint64_t difference = point.bits ^ last.bits;
  const size_t equal_bytes = static_cast<size_t>(std::countr_zero(difference)) / 8;
  const Point& known = point_of(point.bits);
  if (equal_bytes < 4 && known.bits == point.bits && known.timestamp_ms == point.timestamp_ms &&
      known.size == point.size) {
    out_.copy(known.position, point.size);
    return;
  }
  size_t front = point_value_offset + equal_bytes;
  // A separate Snappy copy of so few bytes would cost as much as the bytes themselves.
  if (front < 6 && !out_.continues(last.position)) front = 0;
  if (front != 0) out_.copy(last.position, static_cast<uint32_t>(front));
  if (last.timestamp_ms != point.timestamp_ms) {
    out_.literal(text + front, point.size - front);
    return;
  }
  if (equal_bytes < sizeof point.bits) out_.literal(text + front, point_time_offset - front);
  out_.copy(last.position + static_cast<uint32_t>(point_time_offset),
            static_cast<uint32_t>(point.size - point_time_offset));
}

bool BatchWriter::add(const Sample& sample, const Series& series, const Extras&) {
  char text[point_size_max];
  const auto size =
      static_cast<uint32_t>(write_point_text(text, sample.timestamp_ms, sample.value) - text);
  if (!begin_series(series, size)) return false;
  const Point point{std::bit_cast<uint64_t>(sample.value), sample.timestamp_ms, out_.position(),
                    size};
  write_point(point, text);
  point_of(point.bits) = point;
  last_point_ = point;
  return true;
}

bool BatchWriter::add_message(const Series& series, std::string_view field) {
  if (!begin_series(series, field.size())) return false;
  out_.literal(field.data(), field.size());
  return true;
}

bool BatchWriter::add(const HistogramSample& sample, const Series& series, const Extras&) {
  scratch_.clear();
  protobuf::append_bytes_field(scratch_, histograms_field,
                               histogram_message(*sample.histogram, sample.timestamp_ms));
  return add_message(series, scratch_);
}

bool BatchWriter::add(const Exemplar& exemplar, const Series& series, const Extras&) {
  std::string message;
  for (const Label& label : exemplar.labels) {
    std::string pair;
    protobuf::append_bytes_field(pair, 1, label.name);
    protobuf::append_bytes_field(pair, 2, label.value);
    protobuf::append_bytes_field(message, 1, pair);
  }
  if (exemplar.value != 0) protobuf::append_double_field(message, 2, exemplar.value);
  if (exemplar.timestamp_ms != 0) {
    protobuf::append_varint_field(message, 3, static_cast<uint64_t>(exemplar.timestamp_ms));
  }
  scratch_.clear();
  protobuf::append_bytes_field(scratch_, exemplars_field, message);
  return add_message(series, scratch_);
}

void BatchWriter::add_family(std::string_view family, const FamilyMetadata& metadata) {
  std::string message;
  protobuf::append_varint_field(message, 1, static_cast<uint64_t>(metadata.type));
  protobuf::append_bytes_field(message, 2, family);
  protobuf::append_bytes_field(message, 4, metadata.help);
  protobuf::append_bytes_field(message, 5, metadata.unit);
  scratch_.clear();
  protobuf::append_bytes_field(scratch_, metadata_1_field, message);
  if (out_.room() >= SnappyWriter::bound(scratch_.size(), 2))
    out_.literal(scratch_.data(), scratch_.size());
}

}  // namespace alloy::prometheus::remote_write
