#include "components/prometheus/aggregate/aggregator.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <unordered_set>

#include <fmt/format.h>

#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate {
namespace {

// A larger first value may be the whole count of an old counter that a target only shows at times,
// or whose sender reports its own start as the start time.
constexpr double new_counter_max = 1000;

// A target may relay the counters of other processes, and discover those processes one by one.
uint64_t name_and_process(const Series& series, const SeriesStore& store) {
  std::array<Label, 3> labels = {{{metric_name_label}, {"exported_instance"}, {"instance"}}};
  for (Label& label : labels) label.value = store.label(series, label.name);
  return stable_hash(labels);
}

}  // namespace

Counter& dropped_counter(MetricRegistry& metrics, std::string reason) {
  return metrics.counter("alloy_prometheus_aggregate_dropped_samples_total",
                         "Samples that are missing from the results, or results that were refused.",
                         flow::lost(flow::metrics), {{"reason", std::move(reason)}});
}

Aggregator::Aggregator(const Options& options)
    : SamplesRelay(options),
      store_(options.services.get<SeriesStore>()),
      clock_(options.clock),
      memory_(options.services.find<MemoryBudget>()),
      neighbours_(options.services.find<Neighbours>()),
      live_(options, store_),
      absorbed_(options.metrics.counter("alloy_prometheus_aggregate_replaced_samples_total",
                                        "Samples that a rule has matched and not passed on.",
                                        flow::left_out(flow::metrics, "aggregated"))),
      duplicates_(options.metrics.counter(
          "alloy_prometheus_aggregate_duplicate_samples_total",
          "Samples that didn't count, because those of another replica or node did.")),
      late_(dropped_counter(options.metrics, "late")),
      invalid_(dropped_counter(options.metrics, "invalid")),
      refused_(dropped_counter(options.metrics, "too_many_series")),
      unsent_(dropped_counter(options.metrics, "refused")),
      withheld_(dropped_counter(options.metrics, "two_writers")),
      inputs_(options.metrics.gauge("alloy_prometheus_aggregate_input_series",
                                    "Matched series that are remembered.")),
      results_(options.metrics.gauge("alloy_prometheus_aggregate_results",
                                     "Results that are remembered.")),
      lag_(options.metrics.gauge("alloy_prometheus_aggregate_lag_seconds",
                                 "How far the result that has waited longest is behind.")),
      now_ms_(to_unix_milliseconds(clock_.wall())),
      table_(store_, now_ms_),
      passed_series_(store_),
      called_ms_(now_ms_),
      closed_ms_(now_ms_),
      writer_(store_.pool()) {}

void Aggregator::configure(std::vector<RulePointer> rules, const Arguments& arguments) {
  set_next(arguments.forward_to);
  const MutexLock lock(mutex_);
  begin_batch();
  next_ = arguments.forward_to;
  if (std::exchange(replica_label_, arguments.replica_label) != arguments.replica_label ||
      !std::ranges::equal(rules, table_.rules().rules(), [](const auto& one, const auto& other) {
        return one->key == other->key && one->keeps_input == other->keeps_input &&
               one->ends_input == other->ends_input;
      })) {
    retire_places();
    matched_rules_.clear();
    viewed_ms_ = 0;
    rules_problem_.clear();
    removed_labels_.clear();
    rules_changed_ms_ = now_ms_;
    added_rules_.clear();
    rules_new_until_ms_ = until_first_results;
    are_rules_reloaded_ = inputs_max_ != 0;
    if (are_rules_reloaded_) table_.note_reloaded_rules(now_ms_);
    for (const RulePointer& rule : rules)
      if (are_rules_reloaded_ && !table_.rules().with_key(rule->key))
        added_rules_.insert(rule->key);
    table_.set_rules(std::move(rules));
  }
  table_.set_timing({.interval_ms = arguments.interval / 1ms,
                     .stale_after_ms = arguments.stale_after / 1ms,
                     .delay_max_ms = arguments.max_delay / 1ms},
                    now_ms_);
  table_.expect_replicas(!replica_label_.empty());
  inputs_max_ = static_cast<size_t>(arguments.max_series);
  next_look_ms_ = 0;
}

Result<> Aggregator::take(const MetricBatch& batch) {
  Passed passed;
  const Scrape scrape;
  {
    const MutexLock lock(mutex_);
    begin_batch();
    admit_in_order(batch, scrape);
    sort_out_descriptions(batch, passed);
    count_known_starts(batch);
    count_new_counters(batch, scrape);
    sort_out_samples(batch, scrape, passed);
    if (scrape.has_source()) passed_series_.note(passed.samples, now_ms_);
    note_size();
  }
  const MetricBatch rest{.samples = passed.samples,
                         .histograms = passed.histograms,
                         .exemplars = passed.exemplars,
                         .created = passed.created,
                         .metadata = passed.metadata,
                         .source = batch.source,
                         .news_begin_ms = batch.news_begin_ms,
                         .delivery = batch.delivery};
  return rest.empty() ? Result<>() : pass_on(rest);
}

void Aggregator::sort_out_descriptions(const MetricBatch& batch, Passed& passed) {
  for (const SeriesMetadata& item : batch.metadata) {
    const Place place = find(*item.series);
    if (place.is_passed) passed.metadata.push_back(item);
    if (place.input == 0) continue;
    Group& group = table_.group_of(place.input);
    table_.declare(group, kind_of(item.metadata.type), now_ms_);
    if (std::ranges::count(group.outputs, group.result.get(), &SeriesRef::get) > 0)
      passed.metadata.push_back({passed.described.emplace_back(group.result).get(), item.metadata});
  }
  for (const CreatedTimestamp& item : batch.created) {
    if (find(*item.series).is_passed) passed.created.push_back(item);
    count_start(item, StartSource::batch);
  }
  for (const Exemplar& item : batch.exemplars)
    if (find(*item.series).is_passed) passed.exemplars.push_back(item);
}

// A component before this one may have dropped or relabelled some of the sender's series.
void Aggregator::count_known_starts(const MetricBatch& batch) {
  const auto starts = current_batch_facts().starts;
  if (starts.empty()) return;
  std::unordered_map<const Series*, std::pair<const Series*, double>> news;
  const auto note_if_new = [&](const Series& series, double value) {
    mutex_.assume_held();
    const InputNumber input = find(series).input;
    if (input != 0 && table_.input(input).reading.time_ms == never)
      news[&sent_series(series)] = {&series, value};
  };
  for (const Sample& sample : batch.samples) note_if_new(*sample.series, sample.value);
  for (const auto& [series, time_ms, histogram] : batch.histograms)
    note_if_new(*series, histogram->is_float ? histogram->count_float
                                             : static_cast<double>(histogram->count));
  // A histogram's series are all judged by its largest count, or by its sum if it has no count.
  std::map<std::pair<uint64_t, int64_t>, std::pair<bool, double>> largest;
  std::vector<std::pair<CreatedTimestamp, const double*>> judged;
  for (const auto& [sent, created_ms, time_ms] : starts) {
    const auto found = news.find(sent);
    if (found == news.end()) continue;
    const auto [series, value] = found->second;
    const Group& group = table_.group_of(find(*series).input);
    auto& size = largest[{group.is_part ? group.head.owner_key : series->uid(), created_ms}];
    size = std::max(size, {!store_.label(*series, metric_name_label).ends_with("_sum"), value});
    judged.push_back({{series, created_ms, time_ms}, &size.second});
  }
  for (const auto& [start, size] : judged)
    if (*size <= new_counter_max) count_start(start, StartSource::facts);
}

// Counts a zero at the series' start time. A start that no backend would get isn't a reset.
void Aggregator::count_start(const CreatedTimestamp& start, StartSource source) {
  if (start.created_ms <= 0 || start.created_ms >= start.sample_timestamp_ms) return;
  const Place place = find(*start.series);
  if (place.input == 0) return;
  Reading zero{
      .time_ms = start.created_ms, .is_first = true, .is_start = source == StartSource::facts};
  // A series older than its rule has sent its earlier count elsewhere, so its start time is set far
  // in the past. Without a start time, it could be mistaken for a new series.
  if (start.created_ms < rules_changed_ms_ &&
      added_rules_.contains(table_.group_of(place.input).head.rule_key))
    zero.time_ms = 1;
  count_or_keep(place.input, zero, nullptr, replica_of(*start.series));
}

// A new counter counts from zero if its process had others of that name at the previous scrape.
void Aggregator::count_new_counters(const MetricBatch& batch, const Scrape& scrape) {
  if (scrape.added.empty()) return;
  const int64_t previous_ms = scrape.facts.previous_scrape_ms;
  // Many counters that appear at once are likely old ones that return, so their sum is limited.
  std::unordered_map<std::string_view, double> sums;
  std::unordered_set<uint64_t> known;
  std::vector<const Sample*> news;
  for (const Sample& sample : batch.samples) {
    if (!scrape.has_added(*sample.series) || !(sample.value <= new_counter_max)) continue;
    if (find(*sample.series).input == 0) continue;
    news.push_back(&sample);
    sums[store_.label(*sample.series, metric_name_label)] += std::abs(sample.value);
  }
  if (news.empty()) return;
  for (const Sample& sample : batch.samples) {
    if (!scrape.has_added(*sample.series) && !is_stale_marker(sample.value) &&
        sums.contains(store_.label(*sample.series, metric_name_label)))
      known.insert(name_and_process(*sample.series, store_));
  }
  for (const Sample* sample : news) {
    const InputNumber input = find(*sample->series).input;
    const Group& group = table_.group_of(input);
    const std::string_view name = store_.label(*sample->series, metric_name_label);
    if (!group.is_total() || group.is_part || sample->timestamp_ms <= previous_ms ||
        !known.contains(name_and_process(*sample->series, store_)) || sums[name] > new_counter_max)
      continue;
    count_or_keep(input, {.time_ms = previous_ms, .is_first = true, .is_start = true}, nullptr);
  }
}

void Aggregator::sort_out_samples(const MetricBatch& batch, const Scrape& scrape, Passed& passed) {
  size_t absorbed = 0;
  bool has_matched = false;
  const bool is_changing = !former_places_.empty() || may_arrive(scrape);
  for (const Sample& sample : batch.samples) {
    prefetch_after(batch.samples, sample);
    Place place = find(*sample.series);
    const bool is_new = place.input != 0 && !place.is_passed &&
                        is_new_here(*sample.series, place.input, scrape.facts);
    const Reading reading{sample.timestamp_ms, sample.value};
    Way way{place.is_passed ? PassTime(sample.timestamp_ms) : PassTime(),
            is_new ? end_raw_gauge(sample, place, scrape, passed) : sample.timestamp_ms};
    if (is_changing) {
      count_into_former_total(*sample.series, place, reading, nullptr, scrape);
      way = change_way(sample, way.begins_ms, scrape, passed);
      place = find(*sample.series);
    }
    if (way.pass_ms) passed.samples.push_back({sample.series, *way.pass_ms, sample.value});
    absorbed += way.pass_ms ? 0U : 1U;
    has_matched = has_matched || place.is_matched;
    if (place.is_matched)
      count_sample(*sample.series, place, reading, nullptr, scrape, way.begins_ms);
  }
  for (const auto& [series, time_ms, histogram] : batch.histograms) {
    const bool is_marker = is_stale_marker(histogram->sum);
    const auto buckets =
        find(*series).is_matched && !is_marker ? Buckets::from(*histogram) : std::nullopt;
    if (buckets) count_into_former_total(*series, find(*series), {time_ms}, &*buckets, scrape);
    const bool switches = is_changing && histogram->reset_hint == NativeHistogram::ResetHint::gauge;
    Way way = switches ? change_way({series, time_ms, histogram->sum}, time_ms, scrape, passed)
                       : Way{time_ms, end_former_place(*series, time_ms, passed)};
    const Place place = find(*series);
    if (!switches && !place.is_passed) way.pass_ms.reset();
    if (way.pass_ms) passed.histograms.push_back({series, *way.pass_ms, histogram});
    absorbed += way.pass_ms ? 0U : 1U;
    if (!place.is_matched) continue;
    has_matched = true;
    if (is_marker || buckets) {
      count_sample(*series, place, {time_ms, is_marker ? stale_marker() : 0},
                   buckets ? &*buckets : nullptr, scrape, way.begins_ms);
    } else {
      invalid_.add();
    }
  }
  absorbed_.add(static_cast<double>(absorbed));
  if (has_matched && (scrape.facts.is_shared || scrape.facts.previous_push_ms != nullptr))
    has_shared_sources_ = true;
}

void Aggregator::prefetch_after(std::span<const Sample> samples, const Sample& sample) {
  const auto input_after = [&](size_t distance) -> InputNumber {
    mutex_.assume_held();
    const size_t index = static_cast<size_t>(&sample - samples.data()) + distance;
    const size_t slot = index < samples.size() ? samples[index].series->slot() : SIZE_MAX;
    return slot < places_.size() ? places_[slot].input : 0;
  };
  if (const InputNumber input = input_after(8)) table_.prefetch_group(input);
  if (const InputNumber input = input_after(4)) table_.prefetch_windows(input);
}

Aggregator::Place Aggregator::find(const Series& series) {
  if (series.slot() >= places_.size()) places_.resize(store_.slots());
  Place& place = places_[series.slot()];
  const bool is_known =
      place.generation == series.generation() &&
      (place.input != 0 ? leads_to(series, place.input) : !place.is_matched || !admits_input());
  if (!is_known) place = look_up(series);
  return place;
}

bool Aggregator::leads_to(const Series& series, InputNumber input) {
  Input& known = table_.input(input);
  if (replica_of(series) != 0 && replica_places_[series.slot()].input_id == known.id)
    known.slot = series.slot();
  return known.slot == series.slot();
}

Aggregator::Place Aggregator::look_up(const Series& series) {
  const Place unmatched{.generation = series.generation(), .is_passed = 1};
  store_.labels_of(series, labels_);
  if (!stored_shapes_.empty()) find_stored_place(series);
  const RulePointer rule = table_.rules().first_match(labels_);
  if (!rule) return unmatched;
  matched_rules_.insert(rule->key);
  Place place{.generation = series.generation(), .is_matched = 1, .is_passed = rule->keeps_input};

  const Replica replica = take_replica_label();
  result_.reset(labels_);
  rule->reduce(result_);
  note_removed_labels(*rule);
  const uint64_t id = stable_hash(labels_, stable_hash(result_.labels()));
  InputNumber input = table_.find_input(id);
  const uint64_t gathering_id = current_batch_facts().may_be_partial && is_histogram_part(labels_)
                                    ? 2 * histogram_hash(labels_) + histogram_hash(result_.labels())
                                    : 0;
  if ((input == IdTable::none && !admits_input(gathering_id)) ||
      !admits_result(*rule, gathering_id))
    return place;
  const GroupNumber number = input == IdTable::none ? table_.find_or_add_group(result_.labels())
                                                    : table_.input(input).group;
  Group& group = table_.groups()[number];
  admitted_key_ = group.head.owner_key;
  if (!table_.match_rule(group, rule)) {
    rules_problem_ = fmt::format(
        "two rules with different outputs or types have the result {}, so the series of {} pass "
        "unchanged: give that rule or the one for {} a prefix",
        store_.describe(*group.result), rule->match, group.rule->match);
    return unmatched;
  }
  if (input == IdTable::none)
    input = table_.add_input(id, number, static_cast<uint32_t>(now_ms_ / 1000));
  table_.input(input).slot = series.slot();
  table_.gathering().set_id(input, gathering_id);
  if (replica != 0 && series.slot() >= replica_places_.size())
    replica_places_.resize(store_.slots());
  if (series.slot() < replica_places_.size()) replica_places_[series.slot()] = {id, replica, true};
  table_.declare(group, declared_kind(series), now_ms_);
  if (current_batch_facts().is_shared) group.head.is_shared = true;
  if (current_batch_facts().is_aggregated) group.head.has_results = true;
  if (current_batch_facts().may_be_partial)
    group.expect_type(static_cast<uint32_t>((now_ms_ + types_interval_ms) / 1000));
  place.input = input & ((1U << 30) - 1);
  return place;
}

Replica Aggregator::take_replica_label() {
  if (replica_label_.empty()) return 0;
  const auto label = std::ranges::find(labels_, std::string_view(replica_label_), &Label::name);
  if (label == labels_.end()) return 0;
  const Replica replica = static_cast<Replica>(stable_hash({&*label, 1})) | 1U;
  labels_.erase(label);
  return replica;
}

Kind Aggregator::declared_kind(const Series& series) const {
  return kind_of(type_declared_by_target(store_.label(sent_series(series), metric_name_label)));
}

void Aggregator::count_sample(const Series& series, Place place, Reading sample,
                              const Buckets* histogram, const Scrape& scrape, int64_t begins_ms) {
  if (place.input == 0) return refuse(1);
  // A sample with its own timestamp may come less often than its target is scraped.
  sample.is_scraped = sample.time_ms == scrape.time_ms && scrape.step_ms != 0;
  if (sample.is_scraped)
    sample.step_ms = static_cast<uint32_t>(scrape.step_ms) & Reading::step_max_ms;
  // If the previous scrape had the series but didn't bring it here, it was routed elsewhere. For an
  // input that is new to this node, the owner can tell that only by the scrape's timestamps.
  int64_t& scraped_ms = table_.input(place.input).scraped_ms;
  const int64_t previous_ms = scrape.facts.previous_scrape_ms;
  if (scraped_ms < previous_ms && scrape.follows_success && !scrape.has_added(series) &&
      (sample.step_ms != 0 || (scraped_ms != never && sample.time_ms > 0)))
    end_input(place.input, sample.step_ms != 0 ? previous_ms : sample.time_ms - 1);
  if (scrape.facts.is_new_target && scraped_ms != never)
    table_.restart_if_moved(place.input, sample);
  scraped_ms = std::max(scraped_ms, scrape.time_ms);
  if (scrape.facts.previous_push_ms != nullptr && table_.group_of(place.input).is_total()) {
    // A pushed series went elsewhere for a while if its source sent a sample that never came here.
    const int64_t pushed_ms = (*scrape.facts.previous_push_ms)(sent_series(series));
    if (scraped_ms < pushed_ms && pushed_ms < sample.time_ms)
      count_or_keep(place.input, Reading::end_of_whole(pushed_ms), nullptr);
  }
  // The time is noted for all pushed series, since a result may turn out to be a total later.
  if (scrape.is_pushed()) scraped_ms = std::max(scraped_ms, sample.time_ms);
  if (Group& group = table_.group_of(place.input); group.asks_type || group.disputed_s != 0) {
    group.asks_type = table_.may_get_type(group, now_ms_);
    table_.declare(group, declared_kind(series), now_ms_);
  }
  // prometheus.budget dates its staleness marker just before the scrape whose sample it diverts.
  const bool is_diverted = is_stale_marker(sample.value) && scrape.time_ms != never &&
                           sample.time_ms == scrape.time_ms - 1;
  sample.is_start = std::exchange(sample.time_ms, begins_ms) < begins_ms || is_diverted;
  note(count_or_keep(place.input, sample, histogram, replica_of(series)));
}

Counted Aggregator::count_or_keep(InputNumber input, Reading sample, const Buckets* histogram,
                                  Replica replica) {
  Group& group = table_.group_of(input);
  if (group.is_here) return count_here(input, sample, histogram, replica);
  if (!admits_sample_for_others(sample)) return Counted::refused;
  if (histogram != nullptr) group.take_form_of(*histogram);
  group.step_ms = std::max(group.step_ms, uint32_t{sample.step_ms});
  sample.arrived_s = static_cast<uint32_t>(now_ms_ / 1000);
  Input& known = table_.input(input);
  if (std::isnan(sample.value)) has_ended_inputs_ = true;
  // A gauge that ends in the future stays an input until then, to remember when it leaves.
  const bool has_ended = std::isnan(sample.value) && sample.time_ms <= now_ms_ + 1;
  if (known.reading.time_ms == never) known.reading.arrived_s = has_ended ? 0 : sample.arrived_s;
  writer_.begin(group.head, *group.result, group.rule.get());
  writer_.add_input(known.id, sample, histogram, replica);
  writer_.add_gathering_id(table_.gathering().id_of(input));
  writer_.end(for_others_);
  return Counted::yes;
}

Counted Aggregator::count_here(InputNumber input, Reading sample, const Buckets* histogram,
                               Replica replica) {
  if (sample.time_ms > now_ms_ + future_max_ms) return Counted::invalid;
  if (histogram != nullptr && !admits_buckets(input, *histogram)) return Counted::refused;
  if (std::isnan(sample.value)) has_ended_inputs_ = true;
  sample.arrived_s = static_cast<uint32_t>(now_ms_ / 1000);
  if (!contested_.empty() && !std::isnan(sample.value) && table_.group_of(input).is_unchanged())
    contested_.erase(table_.group_of(input).result->uid());
  return table_.count(input, sample, histogram, replica);
}

void Aggregator::note(Counted counted, size_t samples) {
  if (counted == Counted::duplicate) duplicates_.add(static_cast<double>(samples));
  if (counted == Counted::late) late_.add(static_cast<double>(samples));
  if (counted == Counted::refused) refuse(samples);
  if (counted == Counted::invalid) invalid_.add(static_cast<double>(samples));
}

void Aggregator::refuse(size_t samples) {
  has_refused_ = true;
  refused_.add(static_cast<double>(samples));
}

void Aggregator::take_records(std::string_view records) {
  const MutexLock lock(mutex_);
  begin_batch();
  uint64_t owner_key = 0;
  const auto result = read_records(records, [&](const Record& record, std::string_view) {
    mutex_.assume_held();
    // The parts of a classic histogram share their key, and are let in together.
    if (std::exchange(owner_key, record.head.owner_key) != owner_key) has_room_ = room() > 0;
    if (record.forgotten) table_.note_forgotten(*record.forgotten);
    if (!record.progress) return record.is_parting ? count_parting(record) : count_record(record);
    const size_t room_left = admits_input() ? std::max(room(), size_t{1}) : 0;
    if (!table_.adopt(record, now_ms_, room_left)) refuse(1);
  });
  ASSERT(result.has_value());
  note_size();
  next_look_ms_ = std::min(next_look_ms_, now_ms_ + table_.timing().interval_ms / 12);
}

void Aggregator::count_record(const Record& record) {
  if (const Group* group = record.is_contested ? table_.find_group(record.labels) : nullptr)
    contested_[group->result->uid()] = now_ms_;
  std::optional<GroupNumber> result;
  for (const auto& [id, sample, histogram, gathering_id] : record.inputs) {
    InputNumber input = table_.find_input(id);
    if (input == IdTable::none && admits_input(gathering_id)) {
      if (!result) result = table_.find_or_add_group(record.labels);
      input = table_.add_input(id, *result, static_cast<uint32_t>(now_ms_ / 1000));
    }
    if (input == IdTable::none) {
      refuse(1);
      continue;
    }
    Group& group = table_.group_of(input);
    table_.offer_rule(group, record);
    table_.offer_type(group, record.head, now_ms_);
    if (gathering_id != 0) table_.gathering().set_id(input, gathering_id);
    note(count_here(input, sample, histogram ? &*histogram : nullptr, record.replica));
  }
}

std::string Aggregator::take_samples_for_others() {
  const MutexLock lock(mutex_);
  return std::exchange(for_others_, {});
}

void Aggregator::set_mixed_cluster(bool is_mixed) {
  const MutexLock lock(mutex_);
  table_.set_may_lose_targets(is_mixed, to_unix_milliseconds(clock_.wall()));
}

}  // namespace alloy::prometheus::aggregate
