#include "components/pyroscope/scrape/pprof_view.h"

#include <bit>
#include <random>
#include <xxhash.h>

#include "base/memory/memory_share.h"
#include "base/protobuf.h"

namespace alloy::pyroscope::scrape {
namespace {

// Go's profiles have up to four value types. Each sample takes memory for all of them.
constexpr size_t value_types_max = 64;
constexpr size_t view_bytes_max = 256 << 20;

// Hashes are the keys of a table, which a target must not be able to crowd in one place.
uint64_t first_hash() {
  static const uint64_t hash = std::random_device()();
  return hash;
}

uint64_t mix(uint64_t hash, uint64_t value) {
  return XXH3_64bits_withSeed(&value, sizeof value, hash);
}
uint64_t mix(uint64_t hash, std::string_view text) {
  return XXH3_64bits_withSeed(text.data(), text.size(), hash);
}
// This cheap mixing is enough for a value that is already a hash.
uint64_t mix_hashes(uint64_t hash, uint64_t other) {
  return (std::rotl(hash, 29) ^ other) * 0x9e3779b97f4a7c15;
}

// Appends numbers that are packed, or stand alone. False: they are damaged.
template <class Number>
bool read_numbers(const ProtobufReader& field, std::vector<Number>& out) {
  if (!field.is_bytes()) {
    out.push_back(static_cast<Number>(field.number()));
    return true;
  }
  const size_t before = out.size();
  out.resize(before + field.bytes().size());
  Number* end = out.data() + before;
  ProtobufReader packed(field.bytes());
  while (!packed.at_end()) *end++ = static_cast<Number>(packed.varint());
  out.resize(static_cast<size_t>(end - out.data()));
  return !packed.is_broken();
}

// Returns a reader for the message in a field that has been read before.
ProtobufReader message_in(std::string_view field) {
  ProtobufReader outer(field);
  outer.next();
  return ProtobufReader(outer.bytes());
}

template <class Item>
uint32_t end_of(const std::vector<Item>& list) {
  return static_cast<uint32_t>(list.size());
}

}  // namespace

void PprofView::Indexes::set(uint64_t id, size_t index) {
  (id < of_small_ids_.size() ? of_small_ids_[id] : of_large_ids_[id]) =
      static_cast<uint32_t>(index);
}

uint32_t PprofView::Indexes::find_large(uint64_t id) const {
  const auto found = of_large_ids_.find(id);
  return found == of_large_ids_.end() ? none : found->second;
}

Result<PprofView> PprofView::read(std::string_view profile) {
  PprofView view;
  bool is_good = view.read_fields(profile);
  if (view.type_messages_.size() > value_types_max)
    return fail("the profile has more than 64 sample types", ErrorKind::invalid);
  const size_t values = view.samples.size() * view.type_messages_.size();
  if (profile.size() > UINT32_MAX || !view.charge(values * sizeof(int64_t)))
    return fail("the profile is too large: it would become more than 256 MiB", ErrorKind::invalid);
  // Strings may stand behind what refers to them, and so may functions and locations.
  for (const std::string_view message : view.type_messages_) {
    ValueType& type = view.value_types.emplace_back();
    for (ProtobufReader fields(message); fields.next();) {
      if (fields.field() == 1) type.type = view.string_at(fields.number());
      if (fields.field() == 2) type.unit = view.string_at(fields.number());
    }
  }
  for (const std::string_view text : view.strings)
    view.string_hashes_.push_back(mix(first_hash(), text));
  view.function_indexes_.expect(view.functions.size());
  view.location_indexes_.expect(view.locations.size());
  view.indexes_.reserve(profile.size() / 2);
  view.values_.reserve(values);
  for (size_t i = 0; i < view.functions.size(); ++i) is_good = is_good && view.read_function(i);
  for (size_t i = 0; i < view.locations.size(); ++i) is_good = is_good && view.read_location(i);
  for (Sample& sample : view.samples) is_good = is_good && view.read_sample(sample);
  if (!is_good) return fail("the profile is damaged", ErrorKind::invalid);
  return view;
}

bool PprofView::charge(size_t bytes) {
  charged_bytes_ += bytes;
  return charged_bytes_ <= bytes_of_share({.parts = 2, .bytes_max = view_bytes_max});
}

bool PprofView::read_fields(std::string_view profile) {
  ProtobufReader fields(profile);
  while (fields.next()) {
    const std::string_view message = fields.bytes();
    // Except in the string table, each byte of a field may decode to a 32-bit reference.
    if (!charge(sizeof(Sample) + (fields.field() == 6 ? 0 : message.size() * sizeof(uint32_t))))
      return false;
    switch (fields.field()) {
      case 1:
        type_messages_.push_back(message);
        other_fields.push_back(fields.whole_field());
        if (!read_other(message, 1, 0)) return false;
        break;
      case 2:
        samples.push_back({.message = message});
        break;
      case 4:
        locations.push_back({.field = fields.whole_field()});
        break;
      case 5:
        functions.push_back({.field = fields.whole_field()});
        break;
      case 6:
        strings.push_back(message);
        break;
      default:
        other_fields.push_back(fields.whole_field());
        if (!read_other(message, fields.field(), fields.number())) return false;
    }
  }
  return !fields.is_broken();
}

// Notes the strings that a field refers to, for fields that are passed on unchanged.
bool PprofView::read_other(std::string_view message, uint32_t field, uint64_t number) {
  constexpr uint32_t mapping = 3;
  constexpr uint32_t period_type = 11;
  if (field == 1 || field == mapping || field == period_type) {
    ProtobufReader fields(message);
    while (fields.next()) {
      const bool is_string =
          field == mapping ? fields.field() == 5 || fields.field() == 6 : fields.field() <= 2;
      if (is_string) other_strings.push_back(fields.number());
    }
    return !fields.is_broken();
  }
  // These fields refer to strings: drop_frames, keep_frames, comment and default_sample_type.
  if (field == 7 || field == 8 || field == 14) other_strings.push_back(number);
  if (field == 13 && message.empty()) other_strings.push_back(number);
  if (field == 13 && !message.empty()) {
    for (ProtobufReader packed(message); !packed.at_end();)
      other_strings.push_back(packed.varint());
  }
  return true;
}

bool PprofView::read_function(size_t index) {
  Function& function = functions[index];
  uint64_t id = 0;
  ProtobufReader fields = message_in(function.field);
  while (fields.next()) {
    if (fields.field() == 1) id = fields.number();
    if (fields.field() >= 2 && fields.field() <= 4)
      function.strings[fields.field() - 2] = fields.number();
  }
  function_indexes_.set(id, index);
  return !fields.is_broken();
}

bool PprofView::read_location(size_t index) {
  Location& location = locations[index];
  location.hash = first_hash();
  location.functions.begin = end_of(indexes_);
  uint64_t id = 0;
  ProtobufReader fields = message_in(location.field);
  while (fields.next()) {
    if (fields.field() == 1) id = fields.number();
    if (fields.field() == 3) location.hash = mix(location.hash, fields.number());
    if (fields.field() != 4) continue;
    for (ProtobufReader line(fields.bytes()); line.next();) {
      if (line.field() == 2) location.hash = mix(location.hash, line.number());
      if (line.field() != 1) continue;
      const uint32_t function = function_indexes_.find(line.number());
      if (function == Indexes::none) continue;
      indexes_.push_back(function);
      location.hash = mix(location.hash, hash_at(functions[function].strings[0]));
    }
  }
  location.functions.end = end_of(indexes_);
  location_indexes_.set(id, index);
  return !fields.is_broken();
}

// Reads a label, and returns `hash` with the label mixed in.
uint64_t PprofView::read_label(std::string_view message, uint64_t hash) {
  for (ProtobufReader label(message); label.next();) {
    hash = mix(hash, uint64_t{label.field()});
    if (label.field() == 3) {
      hash = mix(hash, label.number());
    } else {
      hash = mix(hash, hash_at(label.number()));
      label_strings_.push_back(label.number());
    }
  }
  return hash;
}

bool PprofView::read_sample(Sample& sample) {
  sample.locations.begin = end_of(indexes_);
  sample.strings.begin = end_of(label_strings_);
  sample.values.begin = end_of(values_);
  sample.values.end = sample.values.begin + end_of(value_types);
  uint64_t labels_hash = first_hash();
  stack_.clear();
  ProtobufReader fields(sample.message);
  while (fields.next()) {
    if (fields.field() == 1 && !read_numbers(fields, stack_)) return false;
    if (fields.field() == 2 && !read_numbers(fields, values_)) return false;
    if (fields.field() == 3) labels_hash = read_label(fields.bytes(), labels_hash);
  }
  uint64_t stack_hash = 0;
  for (const uint64_t id : stack_) {
    const uint32_t index = location_indexes_.find(id);
    if (index == Indexes::none) [[unlikely]] {
      stack_hash = mix(stack_hash, id);
      continue;
    }
    indexes_.push_back(index);
    stack_hash = mix_hashes(stack_hash, locations[index].hash);
  }
  sample.hash = mix(labels_hash, stack_hash);
  sample.locations.end = end_of(indexes_);
  sample.strings.end = end_of(label_strings_);
  values_.resize(sample.values.end);
  return !fields.is_broken();
}

}  // namespace alloy::pyroscope::scrape
