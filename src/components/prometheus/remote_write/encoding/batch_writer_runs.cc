// Encodes recurring groups of series by replaying their stored plan with new values.
#include <algorithm>
#include <bit>

#include "components/prometheus/remote_write/encoding/batch_writer.h"
#include "components/prometheus/remote_write/encoding/point_text.h"
#include "components/prometheus/remote_write/encoding/run_plan.h"

namespace alloy::prometheus::remote_write {
namespace {

constexpr uint32_t value_bytes = sizeof(double);
// The maximum bytes that one move adds to the output, including what it writes past its end.
constexpr size_t move_bytes_max = 16;
// The most that a label takes besides its text: the tag of a literal, and its length.
constexpr size_t label_head_bytes_max = 5;

// Tells whether all samples have the same timestamp, of the encoded size that plans expect.
bool have_one_time(std::span<const Sample> samples) {
  const int64_t time = samples.front().timestamp_ms;
  return point_size(time) == usual_point_size &&
         std::ranges::all_of(samples, [&](const Sample& s) { return s.timestamp_ms == time; });
}

// Reads four bytes of a plan, and moves `at` behind them.
uint32_t take_word(const char*& at) {
  uint32_t word = 0;
  std::memcpy(&word, at, sizeof word);
  at += sizeof word;
  return word;
}

// Turns the moves of a plan into elements of a snappy block. A copy stays open until something else
// follows, because it often extends into the value.
class RunEncoder {
 public:
  RunEncoder(const LabelPool& pool, const SeriesRun& run, std::span<const Sample> samples,
             EncodedRuns& runs)
      : pool_(pool),
        samples_(samples),
        runs_(runs),
        begin_(runs.begin_run(
            (run.elements.size() / Move::bytes + samples.size() + 1) * move_bytes_max,
            run.elements.size() / Move::bytes)),
        gap_(runs.gaps()),
        begin_position_(runs.values().begin_run()) {}

  [[gnu::always_inline]] void make_moves(std::string_view plan) {
    for (const char* at = plan.data(); at != plan.data() + plan.size();) {
      const Move move = Move::read(at);
      at += Move::bytes;
      if (move.is_copy()) {
        if (move.number != copy_distance_) close_copy();
        copy_distance_ = move.number;
        copy_size_ += move.kind;
        position_ += move.kind;
      } else if (move.is_value()) {
        const bool is_near = move.kind != Move::value;
        at -= is_near ? sizeof move.number : 0;
        // A value is always followed by another move, at least that of its timestamp.
        write_value(is_near ? move.kind - Move::near_value : move.number, Move::read(at));
      } else if (move.kind == Move::short_label) {
        at -= sizeof move.number;
        const uint32_t word = take_word(at);
        leave_gap(word >> 8, word & UINT8_MAX);
      } else if (move.kind == Move::label) {
        leave_gap(take_word(at), move.number);
      } else {
        write_plain(move);
      }
    }
    finish();
  }

 private:
  // A snappy element copies up to 64 bytes. Four elements are always written, because that is
  // faster than checking how many are needed.
  [[gnu::always_inline]] void close_copy() {
    if (copy_size_ == 0) return;
    constexpr uint32_t size_max = SnappyWriter::copy_size_max;
    const uint32_t element = copy_distance_ << 8 | 2;
    const auto write = [&](size_t index, uint32_t size) {
      const uint32_t bytes = element | (size - 1) << 2;
      std::memcpy(out_ + index * SnappyWriter::long_copy_bytes, &bytes, sizeof bytes);
    };
    for (; copy_size_ > 4 * size_max; copy_size_ -= size_max) {
      write(0, size_max);
      out_ += SnappyWriter::long_copy_bytes;
    }
    const uint32_t full = (copy_size_ - 1) / size_max;
    for (size_t i = 0; i < 3; ++i) write(i, size_max);
    write(full, copy_size_ - full * size_max);
    out_ += (full + 1) * SnappyWriter::long_copy_bytes;
    copy_size_ = 0;
  }

  // Bytes that equal the source's value become part of the snappy copies before and after it.
  [[gnu::always_inline]] void write_value(size_t source, Move next) {
    const auto bits = std::bit_cast<uint64_t>(samples_[series_].value);
    const uint64_t difference =
        source == 0 ? UINT64_MAX : bits ^ std::bit_cast<uint64_t>(samples_[series_ - source].value);
    const uint32_t front = static_cast<uint32_t>(std::countr_zero(difference)) / 8;
    copy_size_ += front;
    if (difference != 0) {
      close_copy();
      const bool goes_on = next.is_copy() && next.number == copy_distance_;
      copy_size_ = goes_on ? static_cast<uint32_t>(std::countl_zero(difference)) / 8 : 0;
      const uint32_t size = value_bytes - front - copy_size_;
      out_ = write_value_part(out_, bits >> (8 * front), size,
                              runs_.values().distance(bits, position_));
      runs_.values().set(bits, position_);
    }
    position_ += value_bytes;
    ++series_;
  }

  // Leaves a gap for a label, since only the request knows whether it has the label already.
  [[gnu::always_inline]] void leave_gap(LabelId id, uint32_t size) {
    // Fetching the label later would stall other threads that wait for the request's lock.
    pool_.prefetch(id, size);
    close_copy();
    *gap_++ = {.offset = static_cast<uint32_t>(out_ - begin_),
               .position = position_ - begin_position_,
               .id = id};
    position_ += size;
  }

  [[gnu::always_inline]] void write_plain(Move move) {
    close_copy();
    char text[point_size_max];
    std::string_view bytes;
    if (move.kind == Move::series_head) {
      text[0] = timeseries_1_tag;
      bytes = {text, protobuf::write_varint(text + 1, move.number)};
    } else {
      const std::string_view point(text, write_point_text(text, samples_[0].timestamp_ms, 0));
      bytes = move.kind == Move::time ? point.substr(point_time_offset)
                                      : point.substr(0, point_value_offset);
    }
    out_ = write_literal(out_, bytes.data(), bytes.size());
    position_ += static_cast<uint32_t>(bytes.size());
  }

  [[gnu::always_inline]] void finish() {
    close_copy();
    runs_.values().end_run(position_);
    const uint32_t unpacked = position_ - begin_position_;
    runs_.end_run(out_, gap_,
                  {.samples = samples_.size(),
                   .unpacked = unpacked,
                   .time_min_ms = samples_.front().timestamp_ms,
                   .time_max_ms = samples_.front().timestamp_ms,
                   .last = samples_.back(),
                   .last_position = unpacked - usual_time_field_size - value_bytes});
  }

  const LabelPool& pool_;
  const std::span<const Sample> samples_;  // The caller owns the samples.
  EncodedRuns& runs_;
  char* const begin_;
  char* out_ = begin_;
  EncodedRun::Gap* gap_;
  const uint32_t begin_position_;
  uint32_t position_ = begin_position_;  // The uncompressed offset after the pending copy.
  uint32_t copy_distance_ = 0;
  uint32_t copy_size_ = 0;
  size_t series_ = 0;  // The index of the current series.
};

}  // namespace

bool BatchWriter::encode(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples,
                         EncodedRuns& runs) {
  if (run.is_new || run.is_unfit || !have_one_time(samples)) return false;
  if (!run.is_packed() && !plan_run(pool, run, samples)) {
    run.is_unfit = true;
    return false;
  }
  RunEncoder(pool, run, samples, runs).make_moves(run.elements);
  return true;
}

// Writes a label that is new to this sequence of series, though maybe not to the request.
void BatchWriter::write_text(LabelId id) {
  Place& place = place_of(id);
  const uint32_t position = out_.position();
  if (place.series >= first_series_ && place.part.id == id) {
    out_.copy(place.part.position, place.part.size);
    place.part.position = position;  // A nearer copy source takes fewer bytes.
    return;
  }
  pool_.acquire(id);
  held_.push_back(id);
  const std::string_view text = pool_.encoded(id);
  place = {{id, static_cast<uint32_t>(text.size()), position}, first_series_ + series_count()};
  out_.literal(text.data(), text.size());
}

bool BatchWriter::add(const SeriesRun& run, const EncodedRun& encoded) {
  const size_t gaps_bytes = run.text_bytes + encoded.gaps.size() * label_head_bytes_max;
  if (out_.room() < encoded.bytes.size() + gaps_bytes + move_bytes_max) return false;
  const uint32_t begin = out_.position();
  const char* from = encoded.bytes.data();
  const auto copy_until = [&](size_t offset, uint32_t position) {
    const auto size = static_cast<size_t>(encoded.bytes.data() + offset - from);
    if (size == 0) return;  // Adjacent labels may share one snappy element.
    out_.flush();
    std::memcpy(out_.end(), from, size);
    out_.set_end(out_.end() + size, begin + position);
    from += size;
  };
  constexpr size_t ahead = 8;  // Prefetch, as the table has left the CPU cache by now.
  for (size_t i = 0; i < encoded.gaps.size(); ++i) {
    if (i + ahead < encoded.gaps.size()) __builtin_prefetch(&place_of(encoded.gaps[i + ahead].id));
    const EncodedRun::Gap& gap = encoded.gaps[i];
    copy_until(gap.offset, gap.position);
    write_text(gap.id);
  }
  copy_until(encoded.bytes.size(), encoded.unpacked);
  last_point_ = {std::bit_cast<uint64_t>(encoded.last.value), encoded.last.timestamp_ms,
                 begin + encoded.last_position - point_value_offset, usual_point_size};
  return true;
}

}  // namespace alloy::prometheus::remote_write
