#include "components/prometheus/remote_write/encoding/run_packer.h"

#include <algorithm>

#include "base/protobuf.h"
#include "components/prometheus/remote_write/encoding/protocol_2.h"

namespace alloy::prometheus::remote_write {
namespace {

// Tokens below 0x100 are plain bytes. The higher ranges hold two tokens per symbol, the tokens of
// the timestamp, and those of values, which never equal another token.
constexpr uint32_t symbol_tokens = 0x100;
constexpr uint32_t time_tokens = 0x4000'0000;
constexpr uint32_t value_tokens = 0x8000'0000;
// The time of the first series is written as it is, and belongs together with the tag behind it.
constexpr uint32_t time_size = usual_time_bytes + 1;

constexpr uint32_t copy_size_max = 64;
constexpr uint32_t copy_cost = 3;
constexpr uint32_t short_copy_size_min = 4;
constexpr uint32_t short_copy_size_max = 11;
constexpr uint32_t short_copy_distance_end = 2048;
constexpr uint32_t short_copy_cost = 2;
// A snappy copy before a value should also cover this many of the value's bytes, often zeros.
constexpr uint32_t value_bytes_saved = 3;
constexpr size_t sources_max = 8;

// Returns the size of the unit that starts with this token and must not be split.
uint32_t size_of_token(uint32_t token) {
  if (token < symbol_tokens || token >= value_tokens) return 1;
  return token >= time_tokens ? time_size : static_cast<uint32_t>(reference_bytes);
}

// Tells whether the token continues a unit that the previous token began.
bool is_inner(uint32_t token) {
  if (token < symbol_tokens || token >= value_tokens) return false;
  return token >= time_tokens ? token != time_tokens : (token - symbol_tokens) % 2 == 1;
}

// `marks` has one output offset per series. Returns how many series back the offset lies that is
// `distance` bytes before the last one, or 0 if there is none or it is too far away.
uint8_t series_between(const std::vector<size_t>& marks, size_t distance, size_t first) {
  const size_t mark = marks.back() - distance;
  const auto found = std::ranges::lower_bound(marks, mark);
  const auto index = static_cast<size_t>(found - marks.begin());
  const size_t between = marks.size() - 1 - index;
  if (index < first || *found != mark || between > UINT8_MAX) return 0;
  return static_cast<uint8_t>(between);
}

}  // namespace

void RunPacker::add_varint(size_t value) {
  for (; value >= 0x80; value >>= 7) tokens_.push_back((value & 0x7f) | 0x80);
  tokens_.push_back(static_cast<Token>(value));
}

void RunPacker::add_symbol(uint32_t symbol) {
  for (uint32_t i = 0; i < reference_bytes; ++i) tokens_.push_back(symbol_tokens + 2 * symbol + i);
}

RunPacker::Pair& RunPacker::find_pair(LabelId id, size_t index) {
  if (index < last_pairs_.size() && last_pairs_[index].id == id) return *last_pairs_[index].pair;
  const auto [found, is_new] = pairs_.try_emplace(id);
  Pair& pair = found->second;
  if (is_new) {
    const auto new_symbol = [&](SeriesRun::Part part) {
      symbols_.push_back({part, id});
      return static_cast<uint32_t>(symbols_.size() - 1);
    };
    const auto [name, is_new_name] = names_.try_emplace(pool_.name(id));
    if (is_new_name) name->second = new_symbol(SeriesRun::Part::name);
    pair.name = name->second;
    pair.value = new_symbol(SeriesRun::Part::value);
    pair.last_series = series_;
    run_->text_bytes += pool_.encoded(id).size() + 2 * symbol_head_bytes_max;
  }
  return pair;
}

void RunPacker::note_last_series(Pair& pair) {
  if (pair.last_series + 1 < series_) {
    oldest_ = std::min(oldest_, pair.last_series);
    newest_ = std::max(newest_, pair.last_series);
  }
  pair.last_series = series_;
}

// Adds the tokens of a TimeSeries up to its sample value.
void RunPacker::add_series(const Series& series, size_t description_size) {
  const auto labels = series.labels().unpack(labels_);
  const size_t size = labels.size() * 2 * reference_bytes;
  constexpr size_t point_size = usual_time_bytes + 2 + sizeof(double);
  tokens_.push_back(timeseries_2_tag);
  add_varint(1 + protobuf::varint_size(size) + size + 2 + point_size + description_size);
  tokens_.push_back(references_tag);
  add_varint(size);
  oldest_ = series_;
  newest_ = 0;
  for (size_t i = 0; i < labels.size(); ++i) {
    Pair& pair = find_pair(labels[i], i);
    add_symbol(pair.name);
    add_symbol(pair.value);
    note_last_series(pair);
    if (i == last_pairs_.size()) last_pairs_.emplace_back();
    last_pairs_[i] = {labels[i], &pair};
  }
  tokens_.push_back(sample_tag);
  tokens_.push_back(point_size);
  tokens_.push_back(sample_timestamp_tag);
  for (uint32_t i = 0; i < time_size; ++i) tokens_.push_back(time_tokens + i);
}

// Adds the field `metadata`; returns its size.
size_t RunPacker::add_description(uint32_t family) {
  const FamilyMetadata* metadata = run_->families[family].metadata;
  if (metadata == nullptr) return 0;
  const size_t begin = tokens_.size();
  tokens_.push_back(metadata_tag);
  tokens_.push_back(0);
  const auto add = [&](Token tag, std::string_view text, SeriesRun::Part part) {
    if (text.empty()) return;
    tokens_.push_back(tag);
    add_symbol(static_cast<uint32_t>(symbols_.size()));
    symbols_.push_back({part, family});
    run_->text_bytes += text.size() + symbol_head_bytes_max;
  };
  if (metadata->type != FamilyType::unknown) {
    tokens_.push_back(metadata_type_tag);
    tokens_.push_back(static_cast<Token>(metadata->type));
  }
  add(metadata_help_tag, metadata->help, SeriesRun::Part::help);
  add(metadata_unit_tag, metadata->unit, SeriesRun::Part::unit);
  const size_t size = tokens_.size() - begin;
  tokens_[begin + 1] = static_cast<Token>(size - 2);
  return size;
}

void RunPacker::add_source(uint32_t series) {
  if (series >= series_ || series_ - series > UINT8_MAX) return;
  const size_t distances[] = {begins_.back() - begins_[series], values_.back() - values_[series]};
  for (const size_t distance : distances) {
    if (distance > UINT16_MAX || sources_.size() == sources_max) continue;
    if (std::ranges::find(sources_, distance, &Source::distance) != sources_.end()) continue;
    sources_.push_back({.distance = static_cast<uint32_t>(distance)});
  }
}

// Finds series to copy from: the previous one, the earliest one that shares a label pair with the
// current one, and the successor of the series that was found last time.
void RunPacker::find_sources() {
  sources_.clear();
  if (series_ == 0) return;
  add_source(series_ - 1);
  const bool is_found = oldest_ != series_;
  if (is_found) add_source(oldest_);
  if (before_oldest_ != 0) add_source(before_oldest_);
  if (is_found) add_source(newest_);
  // The best source for the next series is probably the successor of the current source.
  before_oldest_ = is_found ? oldest_ + 1 : before_oldest_ == 0 ? 0 : before_oldest_ + 1;
}

// Returns how many of the `size` tokens can be written without splitting a multi-token unit.
uint32_t RunPacker::cut(size_t begin, uint32_t size, size_t end) const {
  while (size > 0 && begin + size < end && is_inner(tokens_[begin + size])) --size;
  return size;
}

// The longest copy saves most. The short form covers at most `short_copy_size_max` bytes.
RunPacker::Choice RunPacker::choose_copy(size_t token, size_t begin, size_t end) {
  const Source* longest = &sources_.front();
  const Source* nearest = &sources_.front();
  for (const Source& source : sources_) {
    if (source.equal > longest->equal) longest = &source;
    const bool is_near = source.distance < short_copy_distance_end;
    if (is_near && (source.equal > nearest->equal || nearest->distance >= short_copy_distance_end))
      nearest = &source;
  }
  Choice best{.cost = UINT32_MAX};
  if (longest->equal == 0) return best;
  if (const uint32_t size = cut(token, std::min(longest->equal, copy_size_max), end); size != 0) {
    best = {copy_cost + choices_[token + size - begin].cost, longest->distance, size, false};
  }
  // The first and last copy of a stretch must be able to grow, so they can't use Snappy's short
  // form.
  if (token == begin || nearest->distance >= short_copy_distance_end) return best;
  const uint32_t size = cut(token, std::min(nearest->equal, short_copy_size_max), end);
  if (size < short_copy_size_min || token + size == end) return best;
  const uint32_t cost = short_copy_cost + choices_[token + size - begin].cost;
  return cost < best.cost ? Choice{cost, nearest->distance, size, true} : best;
}

// Finds the smallest way to write these tokens, from the last to the first.
void RunPacker::choose(size_t begin, size_t end) {
  const size_t size = end - begin;
  choices_.resize(std::max(choices_.size(), size + 1));
  choices_in_literal_.resize(choices_.size());
  choices_[size] = {};
  choices_in_literal_[size] = {.cost = value_bytes_saved};
  for (size_t token = end; token-- > begin;) {
    for (Source& source : sources_) {
      const bool is_equal =
          token >= source.distance && tokens_[token] == tokens_[token - source.distance];
      source.equal = is_equal ? source.equal + 1 : 0;
    }
    if (is_inner(tokens_[token])) continue;
    const Choice copy =
        sources_.empty() ? Choice{.cost = UINT32_MAX} : choose_copy(token, begin, end);
    Choice literal{.size = size_of_token(tokens_[token])};
    literal.cost = literal.size + choices_in_literal_[token + literal.size - begin].cost;
    choices_in_literal_[token - begin] = copy.cost <= literal.cost ? copy : literal;
    ++literal.cost;  // A new literal also needs a tag byte.
    choices_[token - begin] = copy.cost <= literal.cost ? copy : literal;
  }
}

void RunPacker::write_copy(const Choice& choice) {
  const uint32_t distance = choice.distance;
  if (choice.is_short) {
    run_->elements += static_cast<char>(1 | (choice.size - 4) << 2 | (distance >> 8) << 5);
    run_->elements += static_cast<char>(distance);
    return;
  }
  run_->elements += static_cast<char>(2 | (choice.size - 1) << 2);
  run_->elements += static_cast<char>(distance);
  run_->elements += static_cast<char>(distance >> 8);
}

void RunPacker::write_literal(size_t begin, size_t end, size_t step_begin) {
  std::string& out = run_->elements;
  const size_t length = end - begin - 1;
  const size_t length_bytes = length < 60 ? 0 : length < 1 << 8 ? 1 : 2;
  out += static_cast<char>((length_bytes == 0 ? length : 59 + length_bytes) << 2);
  for (size_t i = 0; i < length_bytes; ++i) out += static_cast<char>(length >> (8 * i));
  for (size_t i = begin; i < end; i += size_of_token(tokens_[i])) {
    const Token token = tokens_[i];
    if (token < symbol_tokens) {
      out += static_cast<char>(token);
      continue;
    }
    const auto offset = static_cast<uint16_t>(out.size() - step_begin);
    if (token == time_tokens) {
      run_->references.push_back({.offset = offset, .part = SeriesRun::Part::time});
      out.append(usual_time_bytes, '\0');
      out += sample_value_tag;
    } else {
      const Symbol& symbol = symbols_[(token - symbol_tokens) / 2];
      run_->references.push_back({.id = symbol.id, .offset = offset, .part = symbol.part});
      out.append(reference_bytes, '\0');
    }
  }
}

// Writes the tokens between two sample values. Returns false if they are too large.
bool RunPacker::write_step(size_t begin, size_t end) {
  const size_t step_begin = run_->elements.size();
  const size_t references_begin = run_->references.size();
  choose(begin, end);
  SeriesRun::Step step;
  ends_in_copy_ = false;
  for (size_t token = begin; token < end;) {
    const Choice& choice = choices_[token - begin];
    if (choice.distance != 0) {
      write_copy(choice);
      if (token == begin) step.first_copy = series_between(begins_, choice.distance, 1);
      token += choice.size;
      if (token != end) continue;
      step.last_copy = series_between(values_, choice.distance, 0);
      ends_in_copy_ = true;
      continue;
    }
    size_t literal_end = token + choice.size;
    while (literal_end < end && choices_in_literal_[literal_end - begin].distance == 0) {
      literal_end += choices_in_literal_[literal_end - begin].size;
    }
    write_literal(token, literal_end, step_begin);
    token = literal_end;
  }
  const size_t packed = run_->elements.size() - step_begin;
  if (packed > UINT16_MAX || end - begin > UINT16_MAX) return false;
  step.packed_bytes = static_cast<uint16_t>(packed);
  step.unpacked_bytes = static_cast<uint16_t>(end - begin);
  step.references = static_cast<uint16_t>(run_->references.size() - references_begin);
  run_->steps.push_back(step);
  return true;
}

bool RunPacker::pack(SeriesRun& run, std::span<const Sample> samples) {
  run_ = &run;
  begins_.push_back(0);
  uint32_t family = 0;
  uint32_t family_end = run.families.empty() ? UINT32_MAX : run.families[0].series;
  std::vector<Token> description;
  const auto describe = [&] {
    const size_t begin = tokens_.size();
    if (!run.families.empty()) add_description(family);
    description.assign(tokens_.begin() + static_cast<std::ptrdiff_t>(begin), tokens_.end());
    tokens_.resize(begin);
  };
  describe();
  for (const Sample& sample : samples) {
    if (series_ == family_end) {
      family_end += run.families[++family].series;
      describe();
    }
    add_series(*sample.series, description.size());
    values_.push_back(tokens_.size());
    find_sources();
    if (!write_step(begins_.back(), tokens_.size())) return false;
    // A step that copies a timestamp must know which series it is copied from.
    if (ends_in_copy_ && run.steps.back().last_copy == 0) return false;
    for (size_t i = 0; i < sizeof sample.value; ++i) {
      tokens_.push_back(value_tokens + static_cast<Token>(tokens_.size()));
    }
    begins_.push_back(tokens_.size());
    tokens_.insert(tokens_.end(), description.begin(), description.end());
    ++series_;
  }
  // No value follows the last step.
  values_.push_back(tokens_.size());
  find_sources();
  if (!write_step(begins_.back(), tokens_.size())) return false;
  run.steps.back().last_copy = 0;
  run.steps.shrink_to_fit();
  run.references.shrink_to_fit();
  return true;
}

}  // namespace alloy::prometheus::remote_write
