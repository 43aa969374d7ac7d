// Decides whether the aggregator has room for new series.
#include "components/prometheus/aggregate/aggregator.h"

namespace alloy::prometheus::aggregate {

// Capacity is checked once per batch, so that a histogram is never only partly admitted.
void Aggregator::begin_batch() {
  now_ms_ = to_unix_milliseconds(clock_.wall());
  has_room_ = room() > 0;
  if (has_room_) closable_output_bytes_ = table_.output_bytes();
}

size_t Aggregator::room() {
  if (memory_ != nullptr && (memory_->is_at_least(MemoryLevel::high) || !can_close())) return 0;
  return inputs_max_ - std::min(inputs_max_, table_.inputs_count());
}

// A native histogram gains buckets long after its series was admitted. A lower resolution would be
// no way out, because the next sample of the finer one would then count as a reset.
bool Aggregator::admits_buckets(InputNumber input, const Buckets& histogram) {
  if (has_room_ || memory_ == nullptr) return true;
  const Buckets* const kept = table_.histogram_of(input);
  if (kept != nullptr && histogram.size() <= kept->size()) return true;
  // New series are admitted until memory is short, so known ones may go a little further.
  return !memory_->is_at_least(MemoryLevel::full) && can_close(memory_->limit() / 16);
}

// The last histograms that are admitted may exceed the series limit, so that they stay whole.
bool Aggregator::admits_input(uint64_t gathering_id) {
  constexpr size_t surplus_inputs_max = 100'000;
  // Ended series are removed to make room. A larger table is searched for them less often.
  const auto sweep_interval_ms = static_cast<int64_t>(table_.inputs_count() / 5000);
  if (!has_room_ && has_ended_inputs_ && table_.inputs_count() >= inputs_max_ &&
      std::abs(now_ms_ - swept_ms_) > sweep_interval_ms) {
    has_ended_inputs_ = false;
    swept_ms_ = now_ms_;
    table_.forget_idle(static_cast<uint32_t>(now_ms_ / 1000), Table::Room::lacking);
    has_room_ = room() > 0;
  }
  return (has_room_ || table_.gathering().knows(gathering_id)) &&
         table_.inputs_count() < inputs_max_ + surplus_inputs_max;
}

// Each output is a series, so one batch or a new rule can multiply the memory of the results.
// Between the parts of a histogram, memory is checked less often.
bool Aggregator::admits_outputs(const Rule& rule) {
  if (memory_ == nullptr || memory_->limit() == 0 || rule.outputs.size() <= 1) return true;
  const Group* const group = table_.find_group(result_.labels());
  if (group != nullptr && group->outputs.size() >= rule.outputs.size()) return true;
  const size_t step_bytes = is_histogram_part(labels_) ? 8 << 20 : 2 << 20;
  if (table_.output_bytes() < closable_output_bytes_ + step_bytes) return true;
  if (!can_close()) return false;
  closable_output_bytes_ = table_.output_bytes();
  return true;
}

}  // namespace alloy::prometheus::aggregate
