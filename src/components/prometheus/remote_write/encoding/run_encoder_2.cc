// Encodes known runs of series for protocol 2.0 by copying their packed form with new values.
#include <algorithm>
#include <bit>

#include "base/protobuf.h"
#include "components/prometheus/remote_write/encoding/batch_writer_2.h"
#include "components/prometheus/remote_write/encoding/protocol_2.h"
#include "components/prometheus/remote_write/encoding/run_packer.h"

namespace alloy::prometheus::remote_write {
namespace {

constexpr size_t long_copy_bytes = 3;
constexpr size_t step_copy_bytes = 16;
constexpr size_t usual_pair_bytes = 40;
// A sample adds at most two literals to its step: one for its own time, and one for its value.
constexpr size_t sample_literal_bytes_max = 2 * (1 + sizeof(double));

void write_time(char* out, int64_t timestamp_ms) {
  protobuf::write_varint(out, static_cast<uint64_t>(timestamp_ms));
}

// Shortens the preceding snappy copy, which ends with the timestamp of another series, and writes
// this timestamp instead.
char* replace_time(char* out, int64_t timestamp_ms) {
  constexpr size_t field_size = usual_time_bytes + 1;  // The timestamp and the value's tag.
  char* const tag = out - long_copy_bytes;
  const size_t size = (static_cast<uint8_t>(*tag) >> 2) + size_t{1};
  if (size == field_size) {
    out = tag;
  } else {
    *tag = static_cast<char>(static_cast<uint8_t>(*tag) - (field_size << 2));
  }
  *out++ = (field_size - 1) << 2;
  write_time(out, timestamp_ms);
  out[usual_time_bytes] = sample_value_tag;
  return out + field_size;
}

// Copies the precompressed bytes of a run of series, and writes the sample values between them.
void write_samples(const LabelPool& pool, const SeriesRun& run, std::span<const Sample> samples,
                   EncodedRuns& runs) {
  char* const begin = runs.begin_run(
      run.elements.size() + samples.size() * sample_literal_bytes_max, run.references.size());
  EncodedRun::Gap* gap = runs.gaps();
  ValuePlaces& values = runs.values();
  const uint32_t begin_position = values.begin_run();
  uint32_t position = begin_position;
  int64_t time_min_ms = samples.front().timestamp_ms;
  int64_t time_max_ms = time_min_ms;
  char* out = begin;
  const char* element = run.elements.data();
  const SeriesRun::Reference* reference = run.references.data();
  const auto bits_of = [&](size_t i) { return std::bit_cast<uint64_t>(samples[i].value); };
  size_t back = 0;  // How many bytes of the previous value the step's first copy covers.
  for (size_t i = 0;; ++i) {
    const SeriesRun::Step& step = run.steps[i];
    char* const step_begin = out;
    out = copy_piece<step_copy_bytes>(out, element, step.packed_bytes);
    element += step.packed_bytes;
    *step_begin = static_cast<char>(static_cast<uint8_t>(*step_begin) + (back << 2));
    for (size_t k = 0; k < step.references; ++k, ++reference) {
      char* const place = step_begin + reference->offset;
      if (reference->part == SeriesRun::Part::time) {
        write_time(place, samples[i].timestamp_ms);
      } else {
        // Prefetches the label, as a later cache miss would stall threads that wait for the lock.
        if (reference->part == SeriesRun::Part::value)
          pool.prefetch(reference->id, usual_pair_bytes);
        *gap++ = {.offset = static_cast<uint32_t>(place - begin),
                  .id = reference->id,
                  .part = reference->part};
      }
    }
    position += step.unpacked_bytes;
    if (i == samples.size()) break;

    const int64_t time_ms = samples[i].timestamp_ms;
    time_min_ms = std::min(time_min_ms, time_ms);
    time_max_ms = std::max(time_max_ms, time_ms);
    const uint64_t bits = bits_of(i);
    size_t front = 0;  // The number of the value's leading bytes that the last Snappy copy covers.
    if (step.last_copy != 0) {
      const size_t source = i - step.last_copy;
      if (samples[source].timestamp_ms == time_ms) [[likely]] {
        const auto equal = static_cast<size_t>(std::countr_zero(bits ^ bits_of(source)));
        front = prolong_copy(out - long_copy_bytes, equal / 8);
      } else {
        out = replace_time(out, time_ms);
      }
    }
    back = 0;
    const size_t next_copy = run.steps[i + 1].first_copy;
    if (next_copy != 0) {
      const auto equal = static_cast<size_t>(std::countl_zero(bits ^ bits_of(i - next_copy)));
      const size_t room = size_t{63} - (static_cast<uint8_t>(*element) >> 2);
      back = std::min(std::min(equal / 8, room), sizeof bits - front);
    }
    if (const size_t rest = sizeof bits - front - back; rest != 0) {
      out = write_value_part(out, bits >> (8 * front), rest, values.distance(bits, position));
    }
    values.set(bits, position);
    position += sizeof bits;
  }
  values.end_run(position);
  runs.end_run(out, gap,
               {.samples = samples.size(),
                .unpacked = position - begin_position,
                .time_min_ms = time_min_ms,
                .time_max_ms = time_max_ms});
}

}  // namespace

bool BatchWriter2::encode(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples,
                          EncodedRuns& runs) {
  const auto is_usual = [](const Sample& sample) { return is_usual_time(sample.timestamp_ms); };
  if (run.is_new || run.is_unfit || !std::ranges::all_of(samples, is_usual)) return false;
  if (!run.is_packed()) {
    if (!RunPacker(pool).pack(run, samples)) {
      run.unpack();
      run.is_unfit = true;
      return false;
    }
    run.elements.append(step_copy_bytes, '\0');
    run.elements.shrink_to_fit();
  }
  write_samples(pool, run, samples, runs);
  return true;
}

}  // namespace alloy::prometheus::remote_write
