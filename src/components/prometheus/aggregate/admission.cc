// Decides whether the aggregator has room for new series.
#include "components/prometheus/aggregate/aggregator.h"

namespace alloy::prometheus::aggregate {

// Capacity is checked before a batch, so that a histogram is never only partly admitted.
void Aggregator::begin_batch() {
  now_ms_ = to_unix_milliseconds(clock_.wall());
  has_room_ = room() > 0;
  if (has_room_) closable_bytes_ = result_bytes();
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

// Long labels or many outputs multiply the memory of a result, so one batch or a new rule can bring
// more than fits. Memory is checked whenever the results have grown by a step.
bool Aggregator::admits_result(const Rule& rule, uint64_t gathering_id) {
  constexpr size_t step_bytes = 2 << 20;
  if (!is_memory_limited() || result_bytes() < closable_bytes_ + step_bytes) return true;
  const Group* const group = table_.find_group(result_.labels());
  if (group != nullptr && std::max(group->outputs.size(), size_t{1}) >= rule.outputs.size())
    return true;
  // A histogram that has been begun may go a little further, so that it stays whole.
  const bool is_begun =
      histogram_hash(result_.labels()) == admitted_key_ || table_.gathering().knows(gathering_id);
  if (is_begun &&
      result_bytes() < closable_bytes_ + std::max<size_t>(4 * step_bytes, memory_->limit() / 16))
    return true;
  // The rest of the estimate is generous, and would cut a single large target that fits.
  if (can_close(rule.outputs.size() > 1 ? 0 : closing_bytes() - result_bytes())) {
    closable_bytes_ = result_bytes();
    return true;
  }
  has_room_ = false;
  return false;
}

// Each sample for another node repeats the labels of its result, and is copied into a message.
// The end of a series gets more room, since its owner would go on counting it.
bool Aggregator::admits_sample_for_others(const Reading& sample) {
  const uint64_t parts = std::isnan(sample.value) ? 2 : 8;
  return !is_memory_limited() || for_others_.size() < memory_->limit() / parts ||
         2 * for_others_.size() < memory_->room();
}

// Only among the samples do the parts of a histogram follow each other. If exemplars or start times
// brought the new series, a lack of memory would leave many histograms in pieces.
void Aggregator::admit_in_order(const MetricBatch& batch, const Scrape& scrape) {
  if (!has_room_ || !is_memory_limited() ||
      (batch.exemplars.empty() && batch.created.empty() && batch.metadata.empty() &&
       scrape.added.empty()))
    return;
  for (const Sample& sample : batch.samples) find(*sample.series);
}

}  // namespace alloy::prometheus::aggregate
