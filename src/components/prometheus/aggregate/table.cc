#include "components/prometheus/aggregate/table.h"

#include <algorithm>
#include <cmath>

namespace alloy::prometheus::aggregate {
namespace {

// A larger group takes several records, so that each fits into a message.
constexpr size_t record_bytes_max = 256 << 10;
constexpr size_t misleading_names_max = 20'000;
constexpr size_t forgotten_counters_max = 1 << 16;

size_t bytes_of_labels(SeriesStore& store, const Series& series, size_t bytes_per_label = 0) {
  size_t bytes = 0;
  for (const LabelId label : series.labels())
    bytes += bytes_per_label + store.pool().encoded(label).size();
  return bytes;
}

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

// A gauge's copied state isn't used, because it may have series that have ended since.
bool needs_copy(const Group& group, const Progress& copy) {
  if (!group.is_total() && !copy.sent.histogram) return false;
  return !group.has_state || (group.progress.is_copy && copy.sent_ms >= group.progress.sent_ms);
}

size_t bytes_of_further_outputs(SeriesStore& store, const Group& group) {
  constexpr size_t output_bytes = 96;
  if (group.outputs.size() <= 1) return 0;
  return (group.outputs.size() - 1) * (output_bytes + 2 * bytes_of_labels(store, *group.result));
}

}  // namespace

void Table::declare(Group& group, Kind told, int64_t now_ms) {
  if (told == Kind::unknown) return;
  const auto now_s = static_cast<uint32_t>(now_ms / 1000);
  const auto is_past = [&](int64_t time_s) {
    return now_ms - time_s * 1000 >
           2 * std::max<int64_t>(group.step_ms, timing_.interval_ms) + timing_.delay_max_ms;
  };
  const bool was_recalled = std::exchange(group.head.is_recalled, false);
  if (told == group.head.declared) {
    group.agreed_s = now_s;
    if (is_past(group.disputed_s)) group.disputed_s = 0;
    return;
  }
  if (group.head.declared != Kind::unknown && !was_recalled) {
    if (std::exchange(group.disputed_s, now_s) == 0) group.agreed_s = now_s;
    if (!is_past(group.agreed_s)) return;
  }
  const bool was_total = group.is_total();
  group.head.declared = told;
  const Label name{metric_name_label, store_->label(*group.result, metric_name_label)};
  if (told == guess_kind({&name, 1})) {
    misleading_names_.erase(stable_hash({&name, 1}));
  } else if (misleading_names_.size() < misleading_names_max) {
    misleading_names_.insert(stable_hash({&name, 1}));
  }
  group.disputed_s = 0;
  if (was_total == group.is_total() || !group.has_state) return;
  Progress& progress = group.progress;
  // The open intervals were aggregated for the former metric type, so they are skipped.
  if (!progress.windows.empty()) progress.skip_until(progress.windows.back().end_ms + 1);
  progress.began_ms = never;
  progress.late = {};
  progress.must_restart = true;
}

void Table::offer_type(Group& group, const RecordHead& head, int64_t now_ms) {
  if (!head.is_recalled) return declare(group, head.declared, now_ms);
  if (group.has_state || group.head.declared != Kind::unknown) return;
  group.head.declared = head.declared;
  group.head.is_recalled = true;
}

void Table::set_rules(std::vector<RulePointer> rules) {
  rules_ = RuleIndex(std::move(rules));
  for (Group& group : groups_) {
    group.is_rule_matched = false;
    if (group.is_here) end_if_abandoned(group);
  }
}

// Ends a sum that a failed owner node left open, since without its rule no sample may come to end
// it. If a raw series continues under the sum's labels, a staleness marker would be out of order.
void Table::end_if_abandoned(Group& group) {
  Progress& progress = group.progress;
  if (progress.left_open_ms == never || progress.sent_ms != never || group.is_own_input ||
      rules_.with_key(group.head.rule_key))
    return;
  progress.sent_ms = std::max(progress.left_open_ms + 1, reloaded_ms_);
  for (const SeriesRef& series : group.outputs) ended_.push_back({series, progress.sent_ms});
}

void Table::set_timing(const Timing& timing, int64_t now_ms) {
  const int64_t former_ms = std::exchange(timing_, timing).interval_ms;
  if (former_ms == timing.interval_ms) return;
  for_each_group([&](Group& group, std::span<const InputNumber> inputs) {
    int64_t until_ms = now_ms;
    for (const InputNumber number : inputs)
      until_ms = std::max(until_ms, inputs_[number].reading.time_ms + 1);
    if (group.has_state) group.progress.refit(former_ms, until_ms, timing);
  });
}

void Table::place_groups(OwnerTest is_here, int64_t now_ms) {
  is_here_ = std::move(is_here);
  owned_since_ms_ = placed_ms_ = now_ms;
  begin_round(now_ms);
  for (Group& group : groups_) {
    if (group.result) group.is_here = is_here_(group.head.owner_key);
    if (group.is_here) group.progress.is_copy = group.progress.is_replaced = false;
    if (group.is_here) end_if_abandoned(group);
  }
}

void Table::set_node_label(std::string name) {
  node_label_ = std::move(name);
  for (Group& group : groups_)
    if (group.rule) name_outputs(group);
}

InputNumber Table::find_input(uint64_t id) const {
  return input_ids_.find(id, [&](InputNumber number) { return inputs_[number].id == id; });
}

InputNumber Table::add_input(uint64_t id, GroupNumber group, uint32_t now_s) {
  const InputNumber number = take_free(inputs_, free_inputs_);
  inputs_[number] = {.id = id, .reading = {.arrived_s = now_s}, .group = group};
  input_ids_.insert(id, number);
  ++groups_[group].inputs;
  if (id == groups_[group].own_id) groups_[group].is_own_input = true;
  return number;
}

GroupNumber Table::find_group(uint64_t hash) const {
  return group_ids_.find(hash, [&](GroupNumber number) { return groups_[number].hash == hash; });
}

Group* Table::find_group(std::span<const Label> result) {
  const GroupNumber number = find_group(stable_hash(result));
  return number == IdTable::none ? nullptr : &groups_[number];
}

GroupNumber Table::find_or_add_group(std::span<const Label> result) {
  const uint64_t hash = stable_hash(result);
  GroupNumber number = find_group(hash);
  if (number != IdTable::none) return number;
  number = take_free(groups_, free_groups_);
  group_ids_.insert(hash, number);
  Group& group = groups_[number];
  group.result = store_->intern(result);
  label_bytes_ += bytes_of_labels(*store_, *group.result);
  group.hash = hash;
  group.own_id = stable_hash(result, hash);
  // All parts of a classic histogram have the same owner, so they are counted and sent together.
  group.head.owner_key = histogram_hash(result);
  group.guessed = guess_kind(result);
  group.head.declared = labelled_kind(result);
  const Label name{metric_name_label, value_of(result, metric_name_label)};
  group.head.is_recalled =
      group.head.declared == Kind::unknown && misleading_names_.contains(stable_hash({&name, 1}));
  if (group.head.is_recalled)
    group.head.declared = guess_kind({&name, 1}) == Kind::gauge ? Kind::counter : Kind::gauge;
  group.is_part = is_histogram_part(result);
  group.is_here = is_here_(group.head.owner_key);
  return number;
}

bool Table::match_rule(Group& group, const RulePointer& rule) {
  if (!std::exchange(group.is_rule_matched, true)) set_rule(group, rule);
  return group.rule->recipe == rule->recipe;
}

void Table::offer_rule(Group& group, const Record& record) {
  if (record.head.is_shared) group.head.is_shared = true;
  if (record.head.has_results) group.head.has_results = true;
  group.expect_type(record.head.type_due_s);
  const uint64_t key = record.head.rule_key;
  if (group.rule && (group.rule->key == key || group.is_rule_matched)) return;
  RulePointer rule = rules_.with_key(key);
  if (!rule && group.rule && rules_.with_key(group.rule->key)) return;
  if (!rule) {
    // Each output repeats all labels, so a small record could demand a lot of memory.
    constexpr size_t output_label_bytes_max = 64 << 10;
    constexpr size_t bytes_per_label = 32;
    const size_t bytes = bytes_of_labels(*store_, *group.result, bytes_per_label);
    rule = Rule::from_recipe(key, record.recipe);
    if (rule && rule->outputs.size() * bytes > output_label_bytes_max) rule = nullptr;
  }
  if (rule) set_rule(group, std::move(rule));
  if (!group.rule) group.head.rule_key = key;
}

void Table::set_rule(Group& group, RulePointer rule) {
  const bool is_same = group.rule && group.rule->recipe == rule->recipe;
  group.head.rule_key = rule->key;
  // After a rule change, the open intervals lack the values that the new outputs need.
  const bool lacks_values = group.rule && !is_same && group.is_total();
  group.rule = std::move(rule);
  if (lacks_values && !group.progress.windows.empty())
    group.progress.skip_until(group.progress.windows.back().end_ms);
  if (!is_same) name_outputs(group);
}

void Table::name_outputs(Group& group) {
  output_bytes_ -= bytes_of_further_outputs(*store_, group);
  std::vector<SeriesRef> former = std::exchange(group.outputs, {});
  group.last_values.assign(group.rule->outputs.size(), std::nan(""));
  LabelBuilder labels;
  for (const Output& output : group.rule->outputs) {
    labels.reset(store_->labels_of(*group.result));
    output.rename(labels);
    if (!node_label_.empty()) labels.set("alloy_node", node_label_);
    group.outputs.push_back(store_->intern(labels.labels()));
  }
  output_bytes_ += bytes_of_further_outputs(*store_, group);
  if (!group.progress.is_open) return;
  for (SeriesRef& series : former) {
    if (std::ranges::count(group.outputs, series.get(), &SeriesRef::get) == 0)
      ended_.push_back({std::move(series), group.progress.sent_ms + 1});
  }
}

bool Table::adopt(const Record& record, int64_t now_ms, size_t room) {
  if (room == 0 && find_group(record.labels) == nullptr) return false;
  const GroupNumber number = find_or_add_group(record.labels);
  Group& group = groups_[number];
  offer_rule(group, record);
  mixed_ms_ = std::max(mixed_ms_, std::min(record.mixed_ms, now_ms));
  if (!group.has_state && std::exchange(group.head.is_recalled, false))
    group.head.declared = Kind::unknown;
  if (group.head.declared == Kind::unknown) declare(group, record.head.declared, now_ms);
  const Progress& theirs = *record.progress;
  group.has_lost_owner = theirs.is_copy && !group.has_state;
  if (theirs.is_copy && !needs_copy(group, theirs)) {
    if (!group.is_total() && theirs.is_open && !theirs.is_own)
      group.progress.left_open_ms = theirs.sent_ms;
    if (group.is_here) end_if_abandoned(group);  // Else its owner node may still hand it over.
    return true;
  }
  if (group.progress.is_copy && !(theirs.is_copy && theirs.written_ms == group.progress.written_ms))
    group.progress = {};
  group.has_state = true;
  group.lost_markers = {.adopted_s = theirs.is_copy ? static_cast<uint32_t>(now_ms / 1000) : 0};
  // An adopted total continues from the last samples that come with it, even if ours are newer.
  const bool is_further_record = theirs.written_ms == group.progress.written_ms;
  group.progress.is_replaced = is_further_record ? group.progress.is_replaced && !group.is_here
                                                 : theirs.sent_ms > group.progress.sent_ms;
  join_totals(group.progress, theirs, timing_);
  if (!theirs.is_copy) group.progress.is_handed_over = true;
  // The result's series may all have left, so that only the total shows that it is a histogram.
  if (theirs.sent.histogram) group.take_form_of(*theirs.sent.histogram);
  group.progress.is_copy = theirs.is_copy && !group.is_here;
  // A backend refuses points from long ago, and the rest of their request with them.
  if (now_ms - record.progress->written_ms > timing_.stale_after_ms) {
    group.progress.skip_until(now_ms);
    group.progress.is_open = false;
    group.progress.began_ms = never;
  }
  bool has_all = true;
  int64_t until_ms = std::min(theirs.written_ms, now_ms);
  for (const Record::Input& input : record.inputs) {
    if (input.reading.time_ms < 0 || input.reading.time_ms > now_ms + future_max_ms) continue;
    until_ms = std::max(until_ms, input.reading.time_ms + 1);
    if (find_input(input.id) == IdTable::none) {
      has_all = has_all && room > 0;
      if (room == 0) continue;
      --room;
      add_input(input.id, number, 0);
    }
    if (group.progress.is_replaced) inputs_[find_input(input.id)].reading.time_ms = never;
    adopt_input(record, input, now_ms);
  }
  if (record.interval_ms > 0 && record.interval_ms != timing_.interval_ms)
    group.progress.refit(record.interval_ms, until_ms, timing_);
  return has_all;
}

void Table::doubt_pushed_gauges(int64_t now_ms) {
  for (Group& group : groups_)
    group.lost_markers = {.adopted_s = static_cast<uint32_t>(now_ms / 1000)};
}

void Table::adopt_input(const Record& record, const Record::Input& input, int64_t now_ms) {
  const InputNumber number = find_input(input.id);
  Reading& reading = inputs_[number].reading;
  if (input.reading.time_ms <= reading.time_ms) return;
  reading = input.reading;
  if (input.gathering_id != 0) gathering_.adopt(number, input.gathering_id);
  // Time that the state spent on disk or in transit doesn't make a sample overdue.
  const int64_t away_s = std::max(now_ms - record.progress->written_ms, int64_t{0}) / 1000;
  if (reading.arrived_s != 0)
    reading.arrived_s = static_cast<uint32_t>(std::min(reading.arrived_s + away_s, now_ms / 1000));
  keep_histogram(number, input.histogram ? &*input.histogram : nullptr);
  if (input.histogram) group_of(number).take_form_of(*input.histogram);
  if (Group& group = group_of(number);
      group.progress.is_own && group.is_total() && !reading.is_start)
    group.progress.own_points.push_back(
        {reading.time_ms, Amount::of(reading.value, histogram_of(number)), true});
}

void Table::write(const OwnerTest& is_chosen, int64_t now_ms, std::string& out) {
  RecordWriter writer(store_->pool());
  for_each_group([&](const Group& group, std::span<const InputNumber> inputs) {
    if (!group.has_state || !is_chosen(group.head.owner_key)) return;
    prefetch_inputs(inputs);
    auto next = inputs.begin();
    do {
      writer.begin(group.head, *group.result, group.rule.get());
      writer.add_progress(group.progress, now_ms);
      if (next == inputs.begin())
        writer.add_windows(group.progress, timing_.interval_ms, mixed_ms_);
      const size_t head_bytes = writer.size();
      for (; next != inputs.end() && writer.size() - head_bytes < record_bytes_max; ++next) {
        const Input& input = inputs_[*next];
        if (input.reading.time_ms == never) continue;
        writer.add_input(input.id, input.reading, histogram_of(*next));
        if (const uint64_t id = gathering_.id_of(*next); id != 0 && gathering_.is_member(*next))
          writer.add_gathering_id(id);
      }
      writer.end(out);
    } while (next != inputs.end());
  });
  for (const auto* entries : {&forgotten_, &delivered_}) {
    for (const Forgotten& entry : *entries) {
      if ((entry.id == 0 && entry.delivered_ms == 0) || !is_chosen(entry.owner_key)) continue;
      writer.begin(entry);
      writer.end(out);
    }
  }
}

void Table::give_up(const OwnerTest& is_chosen) {
  for_each_group([&](Group& group, std::span<const InputNumber> inputs) {
    if (!is_chosen(group.head.owner_key)) return;
    end_if_abandoned(group);
    // The inputs lose their values but stay, so that this node's targets still map to their group.
    for (const InputNumber number : inputs) {
      inputs_[number].reading = {.arrived_s = inputs_[number].reading.arrived_s};
      keep_histogram(number, nullptr);
      gathering_.remove(number);
    }
    group.progress = {};
    group.has_state = false;
    group.first_arrived_s = 0;
  });
}

// Returns the round that is under way, or else a new one.
Table::NewRound& Table::round_at(int64_t now_ms) {
  const int64_t spare_ms =
      now_ms - std::max(new_round_.last_ms, new_round_.longer_ms) - timing_.delay_max_ms;
  const auto is_in_round = [&](const Group& group) { return spare_ms <= group.step_ms; };
  if (spare_ms > new_round_.step_ms && std::ranges::none_of(groups_, is_in_round))
    new_round_ = {.first_ms = now_ms};
  return new_round_;
}

// The interval was changed before the next scrape at the former one, which may have been late.
void Table::note_longer_step(const Reading& last, const Reading& sample) {
  const int64_t now_ms = int64_t{sample.arrived_s} * 1000;
  NewRound& round = round_at(now_ms);
  round.longer_ms = now_ms;
  round.step_ms = std::max<int64_t>(round.step_ms, sample.step_ms);
  round.changed_ms = std::max(round.changed_ms, last.time_ms + 2 * int64_t{last.step_ms});
}

void Table::postpone(uint32_t pause_s, uint32_t now_s) {
  woke_ms_ = int64_t{now_s} * 1000;
  begin_round(woke_ms_);
  gathering_.postpone(pause_s, now_s);
  for (Input& input : inputs_) {
    if (input.reading.arrived_s == 0) continue;
    const uint64_t arrived_s = uint64_t{input.reading.arrived_s} + pause_s;
    input.reading.arrived_s = static_cast<uint32_t>(std::min(arrived_s, uint64_t{now_s}));
  }
}

void Table::forget_idle(uint32_t now_s, Room room) {
  for (InputNumber number = 1; number < inputs_.size(); ++number) {
    if (inputs_[number].group == 0) continue;
    const Reading& reading = inputs_[number].reading;
    // Only the second sample tells whether a series is slower than `stale_after` expects.
    const bool may_be_slow = reading.is_first && reading.step_ms == 0 && !reading.has_ended &&
                             (int64_t{now_s} - reading.arrived_s) * 1000 <= learned_step_max_ms;
    const bool is_needless = room == Room::lacking
                                 ? reading.has_ended || is_idle(inputs_[number], now_s)
                                 : is_idle(inputs_[number], now_s) && !may_be_slow;
    if (is_needless && (int64_t{now_s} - gathering_.arrived_s(number)) * 1000 >
                           timing_.stale_after_ms + timing_.delay_max_ms)
      remove_input(number, now_s);
  }
  for (GroupNumber number = 1; number < groups_.size(); ++number) {
    Group& group = groups_[number];
    const Progress& progress = group.progress;
    const bool has_unsent = group.is_total() && !progress.windows.empty() &&
                            progress.windows.back().end_ms >= progress.next_ms();
    if (!group.result || group.inputs > 0 || progress.is_open || has_unsent) continue;
    if (room == Room::enough && progress.left_open_ms > int64_t{now_s} * 1000 - lookback_ms)
      continue;
    // A group is kept a while after its marker, or a slow scrape could restart it out of order.
    if (room == Room::enough && progress.sent_ms > int64_t{now_s} * 1000 - timing_.delay_max_ms)
      continue;
    note_delivered(group, progress.sent_ms, now_s);
    group_ids_.erase(group.hash, number);
    label_bytes_ -= bytes_of_labels(*store_, *group.result);
    output_bytes_ -= bytes_of_further_outputs(*store_, group);
    group = {};
    free_groups_.push_back(number);
  }
}

void Table::note_forgotten(const Forgotten& counter) {
  if (counter.delivered_ms != 0) {
    delivered_.resize(forgotten_counters_max);
    Forgotten& known = delivered_[counter.owner_key % delivered_.size()];
    if (counter.delivered_ms > known.delivered_ms) known = counter;
    return;
  }
  forgotten_.resize(forgotten_counters_max);
  forgotten_[counter.id % forgotten_.size()] = counter;
}

// A sender whose clock is ahead mustn't shut out the new series of the others.
void Table::note_delivered(const Group& group, int64_t time_ms, uint32_t now_s) {
  if (time_ms <= 0 || (!expects_replicas_ && !group.has_replicas)) return;
  note_forgotten({.owner_key = group.head.owner_key,
                  .delivered_ms = std::min(time_ms, int64_t{now_s} * 1000)});
}

void Table::remove_input(InputNumber number, uint32_t now_s) {
  note_delivered(group_of(number), inputs_[number].reading.time_ms, now_s);
  if (const Input& input = inputs_[number]; input.reading.value > 0 && group_of(number).is_total())
    note_forgotten({input.id, group_of(number).head.owner_key, input.reading.value});
  --group_of(number).inputs;
  if (inputs_[number].id == group_of(number).own_id) group_of(number).is_own_input = false;
  input_ids_.erase(inputs_[number].id, number);
  keep_histogram(number, nullptr);
  if (number < choices_.size()) choices_[number] = {};
  gathering_.set_id(number, 0);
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
  std::unordered_map<uint64_t, GroupNumber> first_parts;
  std::vector<std::pair<GroupNumber, GroupNumber>> order;
  for (GroupNumber i = 1; i < groups_.size(); ++i) {
    const Group& group = groups_[i];
    if (!group.result) continue;
    order.emplace_back(
        group.is_part ? first_parts.try_emplace(group.head.owner_key, i).first->second : i, i);
  }
  if (!std::ranges::is_sorted(order)) std::ranges::sort(order);
  for (const auto& [first, i] : order) {
    Group& group = groups_[i];
    visit(group, std::span(sorted).subspan(ends[i] - group.inputs, group.inputs));
  }
}

}  // namespace alloy::prometheus::aggregate
