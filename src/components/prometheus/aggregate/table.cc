#include "components/prometheus/aggregate/table.h"

#include <algorithm>
#include <cmath>

namespace alloy::prometheus::aggregate {
namespace {

// A larger group takes several records, so that each fits into a message.
constexpr size_t record_bytes_max = 256 << 10;

template <class Entry>
uint32_t take_free(std::vector<Entry>& entries, std::vector<uint32_t>& free) {
  if (free.empty()) {
    entries.emplace_back();
    return static_cast<uint32_t>(entries.size() - 1);
  }
  const uint32_t number = free.back();
  free.pop_back();
  return number;
}

Total<Buckets>& histograms_of(Group& group) {
  if (!group.histograms) group.histograms = std::make_unique<Total<Buckets>>();
  return *group.histograms;
}

// The total goes on from the value that the backend has got last, whoever sent it. Any other value
// would look like a jump there.
void join_totals(Group& group, const Record& record) {
  Progress& ours = group.progress;
  const Progress& theirs = *record.progress;
  if (std::exchange(ours.written_ms, theirs.written_ms) == theirs.written_ms) return;
  if (theirs.sent_ms > ours.sent_ms) {
    ours.sent_ms = theirs.sent_ms;
    ours.is_open = theirs.is_open;
    ours.total.sent = theirs.total.sent;
    if (record.histograms) histograms_of(group).sent = record.histograms->sent;
  }
  ours.total.pending += theirs.total.pending;
  if (record.histograms) histograms_of(group).pending.add(record.histograms->pending);
}

}  // namespace

void Table::configure(std::vector<RulePointer> rules, Duration stale_after) {
  rules_ = std::move(rules);
  stale_after_s_ = std::chrono::ceil<std::chrono::seconds>(stale_after).count();
  for (Group& group : groups_)
    if (group.result) set_rule(group, find_rule(group.head.rule_key));
}

void Table::place_groups(OwnerTest is_here) {
  is_here_ = std::move(is_here);
  for (Group& group : groups_)
    if (group.result) group.is_here = is_here_(group.head.owner_key);
}

InputNumber Table::find_input(uint64_t id) const {
  return input_ids_.find(id, [&](InputNumber number) { return inputs_[number].id == id; });
}

InputNumber Table::add_input(uint64_t id, std::span<const Label> result, uint32_t now_s) {
  const GroupNumber group = find_or_add_group(result);
  const InputNumber number = take_free(inputs_, free_inputs_);
  inputs_[number] = {.id = id, .reading = {.arrived_s = now_s}, .group = group};
  input_ids_.insert(id, number);
  ++groups_[group].inputs;
  return number;
}

GroupNumber Table::find_or_add_group(std::span<const Label> result) {
  const uint64_t hash = stable_hash(result);
  GroupNumber number =
      group_ids_.find(hash, [&](GroupNumber n) { return groups_[n].hash == hash; });
  if (number != IdTable::none) return number;
  number = take_free(groups_, free_groups_);
  group_ids_.insert(hash, number);
  Group& group = groups_[number];
  group.result = store_->intern(result);
  group.hash = hash;
  // All parts of a classic histogram have the same owner, so they are counted and sent together.
  group.head.owner_key = histogram_hash(result);
  group.guessed = guess_kind(result);
  group.is_here = is_here_(group.head.owner_key);
  return number;
}

RulePointer Table::find_rule(uint64_t key) const {
  const auto found = std::ranges::find(rules_, key, &Rule::key);
  return found == rules_.end() ? nullptr : *found;
}

void Table::offer_rule(Group& group, uint64_t rule_key) {
  if (group.rule || group.head.rule_key == rule_key) return;
  group.head.rule_key = rule_key;
  set_rule(group, find_rule(rule_key));
}

void Table::set_rule(Group& group, RulePointer rule) {
  const bool is_same = group.rule && rule && group.rule->key == rule->key;
  group.rule = std::move(rule);
  if (is_same || !group.rule) return;

  std::vector<SeriesRef> former = std::exchange(group.outputs, {});
  LabelBuilder labels;
  for (const Output& output : group.rule->outputs) {
    labels.reset(store_->labels_of(*group.result));
    output.rename(labels);
    group.outputs.push_back(store_->intern(labels.labels()));
  }
  if (!group.progress.is_open) return;
  for (SeriesRef& series : former) {
    if (std::ranges::count(group.outputs, series.get(), &SeriesRef::get) == 0)
      ended_.push_back(std::move(series));
  }
}

Counted Table::count(InputNumber number, const Reading& sample, const Buckets* histogram) {
  Reading& last = inputs_[number].reading;
  // A sender may repeat a batch, and a target may repeat a sample with its own timestamp.
  if (sample.time_ms <= last.time_ms)
    return sample.time_ms == last.time_ms ? Counted::yes : Counted::late;
  Group& group = group_of(number);
  const bool is_counter = group.kind() == Kind::counter;
  if (std::isnan(sample.value)) {
    if (last.time_ms == never) {
      last.arrived_s = 0;  // A series that never had a value is forgotten at the next chance.
      return Counted::yes;
    }
    // The value stays, so a counter that returns after a failed scrape loses nothing.
    last.time_ms = sample.time_ms;
    last.has_ended = true;
    return Counted::yes;
  }
  if (is_counter && std::isinf(sample.value)) return Counted::invalid;

  // A first sample only says where counting begins. If it is long before the second one, it is the
  // zero at the start of an old series, whose whole life must not count as one increase.
  const bool is_first = last.time_ms == never;
  const double gap_ms = static_cast<double>(sample.time_ms) - static_cast<double>(last.time_ms);
  const bool has_baseline =
      !is_first && !(last.is_first && gap_ms > static_cast<double>(stale_after_s_) * 1000);
  if (histogram != nullptr) {
    if (!count_histogram(number, *histogram, has_baseline)) return Counted::invalid;
  } else {
    const bool was_histogram = group.histograms && histograms_.erase(number) > 0;
    if (is_counter && has_baseline && !was_histogram) {
      const bool is_reset = sample.value < last.value;
      group.progress.total.pending += is_reset ? sample.value : sample.value - last.value;
    }
  }
  last = {.time_ms = sample.time_ms,
          .value = sample.value,
          .arrived_s = sample.arrived_s,
          .is_first = is_first};
  group.has_state = true;
  return Counted::yes;
}

bool Table::count_histogram(InputNumber number, const Buckets& histogram, bool has_baseline) {
  Total<Buckets>& total = histograms_of(group_of(number));
  const Buckets* before = histogram_of(number);
  // The float zero that stands for a start time is a baseline for histograms too.
  if (before == nullptr && inputs_[number].reading.value != 0) has_baseline = false;
  if (!histogram.is_gauge && has_baseline) {
    Buckets rise = before != nullptr ? histogram.since(*before) : histogram;
    if (!std::isfinite(rise.sum)) rise.sum = 0;  // It would stay in the total for ever.
    if (!total.pending.add(std::move(rise))) return false;
  }
  histograms_[number] = histogram;
  return true;
}

const Buckets* Table::histogram_of(InputNumber number) const {
  if (!groups_[inputs_[number].group].histograms) return nullptr;
  const auto found = histograms_.find(number);
  return found == histograms_.end() ? nullptr : &found->second;
}

void Table::adopt(const Record& record) {
  Group& group = groups_[find_or_add_group(record.labels)];
  offer_rule(group, record.head.rule_key);
  if (group.head.declared == Kind::unknown) group.declare(record.head.declared);
  group.has_state = true;
  join_totals(group, record);
  for (const Record::Input& input : record.inputs) {
    InputNumber number = find_input(input.id);
    if (number == IdTable::none) number = add_input(input.id, record.labels, 0);
    if (input.reading.time_ms <= inputs_[number].reading.time_ms) continue;
    inputs_[number].reading = input.reading;
    histograms_.erase(number);
    if (!input.histogram) continue;
    histograms_of(group_of(number));
    histograms_[number] = *input.histogram;
  }
}

void Table::write(const OwnerTest& is_chosen, int64_t now_ms, std::string& out) {
  RecordWriter writer(store_->pool());
  for_each_group([&](const Group& group, std::span<const InputNumber> inputs) {
    if (!group.has_state || !is_chosen(group.head.owner_key)) return;
    Progress progress = group.progress;
    progress.written_ms = now_ms;
    auto next = inputs.begin();
    do {
      writer.begin(group.head, *group.result);
      writer.add_progress(progress, group.histograms.get());
      const size_t head_bytes = writer.size();
      for (; next != inputs.end() && writer.size() - head_bytes < record_bytes_max; ++next) {
        const Input& input = inputs_[*next];
        if (input.reading.time_ms != never)
          writer.add_input(input.id, input.reading, histogram_of(*next));
      }
      writer.end(out);
    } while (next != inputs.end());
  });
}

void Table::give_up(const OwnerTest& is_chosen) {
  for_each_group([&](Group& group, std::span<const InputNumber> inputs) {
    if (!group.has_state || !is_chosen(group.head.owner_key)) return;
    // The inputs stay without values. Those of this node's targets still lead to their group.
    for (const InputNumber number : inputs) {
      inputs_[number].reading = {.arrived_s = inputs_[number].reading.arrived_s};
      histograms_.erase(number);
    }
    group.progress = {};
    group.histograms.reset();
    group.has_state = false;
  });
}

void Table::forget_idle(uint32_t now_s) {
  for (InputNumber number = 1; number < inputs_.size(); ++number)
    if (inputs_[number].group != 0 && is_idle(inputs_[number].reading, now_s)) remove_input(number);
  for (GroupNumber number = 1; number < groups_.size(); ++number) {
    Group& group = groups_[number];
    if (!group.result || group.inputs > 0 || group.progress.is_open) continue;
    group_ids_.erase(group.hash, number);
    group = {};
    free_groups_.push_back(number);
  }
}

void Table::remove_input(InputNumber number) {
  --group_of(number).inputs;
  input_ids_.erase(inputs_[number].id, number);
  histograms_.erase(number);
  inputs_[number] = {};
  free_inputs_.push_back(number);
}

void Table::for_each_group(const std::function<void(Group&, std::span<const InputNumber>)>& visit) {
  // A counting sort puts the inputs of each group side by side.
  std::vector<size_t> ends(groups_.size());
  for (size_t i = 1; i < groups_.size(); ++i) ends[i] = ends[i - 1] + groups_[i - 1].inputs;
  std::vector<InputNumber> sorted(inputs_count());
  for (InputNumber number = 1; number < inputs_.size(); ++number)
    if (const GroupNumber group = inputs_[number].group) sorted[ends[group]++] = number;
  for (size_t i = 1; i < groups_.size(); ++i) {
    Group& group = groups_[i];
    if (group.result) visit(group, std::span(sorted).subspan(ends[i] - group.inputs, group.inputs));
  }
}

}  // namespace alloy::prometheus::aggregate
