// The state of the aggregation: the results, and the matched series that each of them consists of.
//
// A matched series (an input) is known by a hash of its labels, so it takes 48 bytes however long
// they are, and means the same after a restart and on another node.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <span>
#include <unordered_map>
#include <vector>

#include "base/contains.h"
#include "components/prometheus/aggregate/gathering.h"
#include "components/prometheus/aggregate/replica_choice.h"
#include "components/prometheus/aggregate/rules/rule_index.h"
#include "signals/id_table.h"

namespace alloy::prometheus::aggregate {

// Group numbers begin at 1, and are reused.
using GroupNumber = uint32_t;

// The longest time between two samples that is taken for a series' usual step.
inline constexpr int64_t learned_step_max_ms = 60 * 60'000;

inline void prefetch(const void* begin, size_t bytes) {
  constexpr size_t cache_line_bytes = 64;
  const auto* const first = static_cast<const char*>(begin);
  for (size_t offset = 0; offset < bytes; offset += cache_line_bytes)
    __builtin_prefetch(first + offset);
  if (bytes > 0) __builtin_prefetch(first + bytes - 1);
}

struct Input {
  static constexpr uint32_t no_slot = UINT32_MAX;

  uint64_t id = 0;
  Reading reading;
  int64_t scraped_ms = never;  // The time of the series' last scrape or push here.
  GroupNumber group = 0;       // 0 means that this entry is free.
  uint32_t slot = no_slot;     // The slot of the Series that last brought a sample here.
};

// A crash loses the staleness markers that came after the last saving, and senders don't repeat
// them. So once a result gets samples again, its other pushed gauges must prove that they go on.
// The same holds if all series have other ids, because `replica_label` was changed during a stop.
struct LostMarkers {
  bool may_concern(const Reading& reading) const {
    return reading.arrived_s <= adopted_s && reading.time_ms < resumed_ms && !reading.is_scraped;
  }

  // When the saved state was taken over; 0 if it lacks no staleness markers.
  uint32_t adopted_s = 0;
  // The arrival time and the timestamp of the first sample after the state was adopted.
  uint32_t resumed_s = 0;
  int64_t resumed_ms = never;
};

// One aggregate, with all of its output series.
struct Group {
  enum class Form : uint8_t { number, histogram, gauge_histogram };

  // Returns the metric type: the rule's, else the one in the metadata, else a guess by name.
  Kind kind() const {
    if (rule && rule->kind != Kind::unknown) return rule->kind;
    return head.declared != Kind::unknown ? head.declared : guessed;
  }
  bool is_guessed() const {
    return form == Form::number && head.declared == Kind::unknown &&
           (!rule || rule->kind == Kind::unknown);
  }
  // A gauge that only ever rises is probably a counter, and a counter is seldom reset.
  bool is_doubtful() const {
    if (!is_guessed()) return false;
    return guessed == Kind::gauge ? rises >= 20 && falls <= rises / 100
                                  : falls >= 5 && falls >= rises / 4;
  }
  void expect_type(uint32_t due_s) {
    if (due_s != 0 && (head.type_due_s == 0 || due_s < head.type_due_s)) head.type_due_s = due_s;
  }
  // Tells whether the result sums up increases, as for counters, rather than last values.
  bool is_total() const {
    return form == Form::number ? kind() == Kind::counter : form == Form::histogram;
  }
  // Tells whether the result's only series has the result's labels, or had before it was forgotten.
  bool is_unchanged() const {
    return !has_replicas && (inputs == 0 ? progress.is_own : inputs == 1 && is_own_input);
  }
  // A total that has begun at zero can't switch to the raw values of its series without a spike.
  bool has_own_values() const {
    return is_unchanged() && (progress.is_own || progress.sent_ms == never);
  }
  bool hides_own_input() const {
    return is_own_input && is_total() && !has_replicas && !has_own_values() &&
           contains(outputs, result.get(), &SeriesRef::get);
  }
  // The inputs are gauge results of another aggregation, which move among the nodes as targets do.
  bool is_chained_gauge() const { return head.has_results && !is_total(); }
  int64_t step_of(const Reading& reading) const {
    return reading.step_ms != 0 ? reading.step_ms : step_ms;
  }
  void take_form_of(const Buckets& histogram) {
    form = histogram.is_gauge ? Form::gauge_histogram : Form::histogram;
  }

  SeriesRef result;     // Null if this entry is free.
  uint64_t hash = 0;    // The stable hash of the result's labels.
  uint64_t own_id = 0;  // The id of an input with exactly the result's labels.
  RecordHead head;
  // The rule may be a former one or that of another node. It is null if it isn't known.
  RulePointer rule;
  std::vector<SeriesRef> outputs;   // One series per output of the rule.
  std::vector<double> last_values;  // What each output has last sent, or NaN.
  Kind guessed = Kind::gauge;
  Form form = Form::number;
  bool is_here = true;           // This node counts the samples and sends the result.
  bool has_state = false;        // This node has counted samples or adopted state.
  bool is_part = false;          // The result may be a part of a classic histogram.
  bool is_rule_matched = false;  // `rule` has matched a series since the rules changed.
  bool asks_type = false;        // The next sample checks whether a type has been declared by now.
  bool has_replicas = false;
  bool is_own_input = false;     // A matched series has the labels of the result.
  bool is_inherited = false;     // The result has come from another component.
  bool has_lost_owner = false;   // The former owner has failed, and some samples were lost.
  bool has_had_backlog = false;  // A pushed sample has come late, soon after a reload or a start.
  // While senders disagree about the type, these are the last times that one agreed and disagreed.
  // Without a disagreement, `disputed_s` is 0.
  uint32_t agreed_s = 0;
  uint32_t disputed_s = 0;
  uint32_t first_arrived_s = 0;  // When this node first saw samples for the group.
  uint32_t inputs = 0;
  uint32_t parts_min = 0;  // The number of series in the result's smallest histogram.
  uint32_t step_ms = 0;    // The inputs' longest sample interval at the last check.
  // How often the inputs have risen and fallen, which tells whether a guessed type is plausible.
  uint32_t rises = 0;
  uint32_t falls = 0;
  uint32_t resets = 0;       // How often an input counter was reset.
  uint32_t restarts = 0;     // How often the total had to begin at zero again.
  int64_t ended_ms = never;  // The time of the newest staleness marker of an input.
  uint32_t arrived_s = 0;    // When the group's last sample arrived.
  // These describe the last outage of all inputs: when the first input came back, and the timestamp
  // of the newest sample before the outage.
  uint32_t returned_s = 0;
  int64_t outage_ms = never;
  Progress progress;
  LostMarkers lost_markers;
};

// An output that no rule has any more, and the time of its staleness marker.
struct EndedOutput {
  SeriesRef series;
  int64_t time_ms = 0;
};

// Not thread-safe. Counting is in counting.cc.
class Table {
 public:
  using OwnerTest = std::function<bool(uint64_t owner_key)>;

  Table(SeriesStore& store, int64_t now_ms)
      : store_(&store), owned_since_ms_(now_ms), new_round_{now_ms, now_ms} {}

  void set_rules(std::vector<RulePointer> rules);
  const RuleIndex& rules() const { return rules_; }
  void set_timing(const Timing& timing, int64_t now_ms);
  const Timing& timing() const { return timing_; }
  // Sets the test that decides which groups this node owns from now on.
  void place_groups(OwnerTest is_here, int64_t now_ms);
  bool is_in_cluster() const { return placed_ms_ != 0; }
  // Gives all outputs the label `alloy_node`, or removes it if the name is empty.
  void set_node_label(std::string name);

  InputNumber find_input(uint64_t id) const;
  InputNumber add_input(uint64_t id, GroupNumber group, uint32_t now_s);
  // Returns null if there is no such result.
  Group* find_group(std::span<const Label> result);
  // The lookup reads all labels, so call it once per record, not for each of its inputs.
  GroupNumber find_or_add_group(std::span<const Label> result);
  // Records that this rule maps a series to the group. Totals continue when their rule is edited.
  // Returns false if other series map to it by a rule with other outputs or another type.
  bool match_rule(Group& group, const RulePointer& rule);
  // Like match_rule(), for the rule of another node's record, which this node needn't have.
  void offer_rule(Group& group, const Record& record);
  // Notes the type that a sender declares. It replaces another type only once no sender declares
  // that.
  void declare(Group& group, Kind told, int64_t now_ms);
  // Works like declare(), for the metric type in a sample from another node.
  void offer_type(Group& group, const RecordHead& head, int64_t now_ms);
  bool may_get_type(const Group& group, int64_t now_ms) const {
    return group.is_guessed() &&
           now_ms < int64_t{group.head.type_due_s} * 1000 + group.step_ms + timing_.delay_max_ms;
  }
  // The hashes of the names that suggest another type than their senders have declared. A type may
  // come a minute after the first samples, and a counter that is taken for a gauge makes a spike.
  std::set<uint64_t>& misleading_names() { return misleading_names_; }

  // Counts a sample. `histogram` is null for a float or a staleness marker.
  Counted count(InputNumber number, const Reading& sample, const Buckets* histogram,
                Replica replica);
  // Call this before counting a sample whose target may have moved here from another node. It does
  // nothing if the nodes share the component, as they then agree on who sends the result.
  void restart_if_moved(InputNumber number, const Reading& sample) {
    if (placed_ms_ == 0) restart_if_silent(number, sample);
  }
  // Tells whether the next sample of an input isn't overdue yet.
  bool is_awaited(const Reading& reading, const Group& group, uint32_t now_s) const {
    const int64_t step_ms = group.step_of(reading);
    if (step_ms != 0)
      return !is_overdue(reading, group, std::min(step_ms, timing_.stale_after_ms),
                         timing_.delay_max_ms, now_s);
    return (int64_t{now_s} - reading.arrived_s) * 1000 <
           std::max(timing_.interval_ms, timing_.delay_max_ms);
  }
  void end_gauge_if_overdue(InputNumber number, uint32_t now_s);
  // Ends a gauge just before another member scrapes it, and no later than `latest_ms`.
  void end_at_next_scrape(InputNumber number, int64_t latest_ms);
  // Returns a point of the group's sum for each earlier time at which gauges may have switched to
  // raw, and notes them as sent. `staying` has the gauges that are left at `until_ms`.
  std::vector<Sample> take_departures(Group& group, std::span<const InputNumber> inputs,
                                      int64_t until_ms, const InputValues& staying);
  Gathering& gathering() { return gathering_; }
  // Counts the held-back histogram samples that Gathering has released.
  void count_released();
  // Returns and resets the number of released samples for each outcome other than `yes`.
  std::map<Counted, size_t> take_outcomes() { return std::exchange(outcomes_, {}); }
  // Counts the held-back histogram samples of the chosen groups, as far as they are complete.
  void finish_gathering(const OwnerTest& is_chosen);
  // Another process may have sent the same results up to this time, so new ones begin no earlier.
  int64_t first_time() const { return first_time_ms_; }
  // Returns the time until which an unknown predecessor may have sent this result.
  int64_t first_time_of(const Progress& progress) const {
    return progress.is_handed_over ? std::min(first_time_ms_, progress.first_point_ms)
                                   : first_time_ms_;
  }
  void set_first_time(int64_t time_ms) { first_time_ms_ = time_ms; }
  bool is_singleton() const { return is_singleton_; }
  void set_singleton(bool is_singleton) { is_singleton_ = is_singleton; }
  // Returns the time at which all new sums of gauges begin after a singleton's predecessor ended
  // them: that of the first round's last scrape, or a query would add up only some of the sums.
  int64_t common_begin() const { return common_begin_ms_; }
  // The groups of a scrape are scattered in memory, so this prefetches what count() will need.
  void prefetch_group(InputNumber number) const {
    prefetch(&groups_[inputs_[number].group], sizeof(Group));
  }
  void prefetch_windows(InputNumber number) const {
    const std::vector<Window>& windows = groups_[inputs_[number].group].progress.windows;
    prefetch(windows.data(), std::min(windows.size(), size_t{3}) * sizeof(Window));
  }
  // Prefetches a group's inputs, which are scattered in memory.
  void prefetch_inputs(std::span<const InputNumber> numbers) const {
    for (const InputNumber number : numbers) prefetch(&inputs_[number], sizeof(Input));
  }
  // Adds an input's last value to the open intervals that end from `from_ms` to before `until_ms`.
  void add_last_value(InputNumber number, int64_t from_ms, int64_t until_ms);
  void add_value(InputNumber number, InputValues& values);

  // Joins a record that has totals with what is here. Returns false if that would have added more
  // inputs than `room`.
  bool adopt(const Record& record, int64_t now_ms, size_t room);
  // Marks all adopted pushed gauges as possibly having missed a staleness marker; see LostMarkers.
  void doubt_pushed_gauges(int64_t now_ms);
  // Appends the state of the chosen groups as records.
  void write(const OwnerTest& is_chosen, int64_t now_ms, std::string& out);
  // Forgets the state of the chosen groups, which another node now has.
  void give_up(const OwnerTest& is_chosen);
  // Subtracts a pause of the program from the age of all inputs.
  void postpone(uint32_t pause_s, uint32_t now_s);
  // Gives each target a whole scrape interval from now on before it is overdue.
  void begin_round(int64_t now_ms) { round_at(now_ms).last_ms = now_ms; }
  // Notes that another member doesn't answer, and may be holding the samples of its targets.
  void await_member(int64_t now_ms) { begin_round(member_missed_ms_ = now_ms); }
  bool awaits_member(int64_t now_ms) const {
    return now_ms >= member_missed_ms_ &&
           now_ms < member_missed_ms_ + std::min(timing_.delay_max_ms, transit_max_ms);
  }
  // Removes the inputs that have been idle for too long, and groups that have ended.
  enum class Room : uint8_t { enough, lacking };
  void forget_idle(uint32_t now_s, Room room);
  void note_forgotten(const Forgotten& counter);
  // A series that ends may be forgotten before its replicas have sent anything to this process.
  void expect_replicas(bool expects) { expects_replicas_ = expects; }
  void clear() { *this = Table(*store_, 0); }

  // Visits all groups, with the parts of a classic histogram one after another.
  void for_each_group(const std::function<void(Group&, std::span<const InputNumber>)>& visit);
  // Returns and forgets the outputs that have ended because their rule was edited.
  std::vector<EndedOutput> take_ended() { return std::exchange(ended_, {}); }
  bool is_idle(const Input& input, uint32_t now_s) const {
    const Reading& reading = input.reading;
    const int64_t age_ms = (int64_t{now_s} - reading.arrived_s) * 1000;
    return age_ms > timing_.lifetime_ms(reading.step_ms) ||
           (may_lose_targets_ && groups_[input.group].is_here &&
            groups_[input.group].head.is_shared && reading.step_ms != 0 &&
            (!reading.is_scraped || groups_[input.group].is_total()) &&
            !may_go_raw(groups_[input.group]) && age_ms >= reading.step_ms + timing_.delay_max_ms);
  }
  // A target that moves to a node without the rule ends here without staleness markers, and is sent
  // raw from there. While that can happen, a series is idle as soon as it is overdue, unless
  // end_gauge_if_overdue() ends it.
  void set_may_lose_targets(bool may_lose, int64_t now_ms) {
    if (std::exchange(may_lose_targets_, may_lose) || may_lose) mixed_ms_ = now_ms;
  }
  bool may_lose_targets() const { return may_lose_targets_; }
  void set_raw_members(bool has_any) { has_raw_members_ = has_any; }
  // Tells whether a sum's input gauges may go unaggregated to a node without the component.
  bool may_go_raw(const Group& group) const {
    return has_raw_members_ && group.head.is_shared && group.form == Group::Form::number &&
           !group.is_total() && !group.is_own_input;
  }
  // Tells whether the scrape after `time_ms` may have been done by a node with other rules.
  bool may_have_moved(const Group& group, int64_t time_ms) const {
    const bool is_chained = group.is_chained_gauge();
    const int64_t until_ms = std::max(mixed_ms_, is_chained ? reloaded_ms_ : 0);
    return until_ms != 0 && placed_ms_ != 0 && (group.head.is_shared || is_chained) &&
           time_ms <= until_ms + 1000;
  }
  void note_reloaded_rules(int64_t now_ms) { reloaded_ms_ = now_ms; }
  int64_t mixed_until() const { return mixed_ms_; }
  // Until this time, shared targets may move to nodes that aggregate on their own.
  void set_shared_until(int64_t time_ms) { mixed_ms_ = time_ms; }

  // Tells whether a sample took much longer than `max_delay` to arrive, by no fault of this node.
  bool is_lagging(const Reading& reading) const {
    return !reading.is_first && reading.time_ms > std::max(woke_ms_, owned_since_ms_) &&
           int64_t{reading.arrived_s} * 1000 - reading.time_ms > 2 * timing_.delay_max_ms;
  }

  const SeriesStore& store() const { return *store_; }
  Input& input(InputNumber number) { return inputs_[number]; }
  Group& group_of(InputNumber number) { return groups_[inputs_[number].group]; }
  // These lists are indexed by input or group number, and include free entries.
  std::span<const Input> inputs() const { return inputs_; }
  std::span<Group> groups() { return groups_; }
  // Returns the input's last native histogram, or null if its last sample was a float.
  const Buckets* histogram_of(InputNumber number) const;
  size_t inputs_count() const { return input_ids_.size(); }
  size_t groups_count() const { return group_ids_.size(); }
  size_t label_bytes() const { return label_bytes_; }  // The sum over all results.
  // Returns the memory needed to send all outputs other than each result's first one.
  size_t output_bytes() const { return output_bytes_; }
  // Returns the memory needed to save and send the buckets of native histograms.
  size_t bucket_bytes() const;

 private:
  // A start, a pause, a move of targets or a longer scrape interval may skip a scrape without a
  // staleness marker. Silence then only counts after every target has had a whole interval.
  struct NewRound {
    int64_t first_ms = 0;    // Series that were overdue before this time get no extra wait.
    int64_t last_ms = 0;     // The last time that this wait was restarted.
    int64_t step_ms = 0;     // The longest of the new scrape intervals, or 0.
    int64_t longer_ms = 0;   // When a series last came with a longer interval than before.
    int64_t changed_ms = 0;  // The intervals were changed before this time.

    // Returns when a series has had its turn. If it was scraped at its usual interval after the
    // change, and can't have moved since, the longer interval is probably that of another job.
    int64_t end_for(const Reading& reading, const Group& group, int64_t own_step_ms) const {
      if (reading.time_ms > std::max(changed_ms, last_ms) && group.step_ms < step_ms)
        return last_ms + own_step_ms;
      return std::max(last_ms, longer_ms) + std::max(own_step_ms, step_ms);
    }
  };
  NewRound& round_at(int64_t now_ms);
  void note_longer_step(const Reading& last, const Reading& sample);
  int64_t expected_step(const Reading& reading, const Group& group) const {
    return group.step_of(reading) != 0 ? group.step_of(reading) : timing_.interval_ms;
  }
  // Tells whether a lack of samples after this one means that the series was routed elsewhere.
  bool is_regular(const Reading& reading, const Group& group) const {
    return reading.is_scraped ||
           (group.is_chained_gauge() &&
            may_have_moved(group, reading.time_ms - expected_step(reading, group)));
  }
  bool is_overdue(const Reading& reading, const Group& group, int64_t step_ms, int64_t delay_ms,
                  uint32_t now_s) const {
    const bool is_unproven = !reading.has_ended && group.lost_markers.may_concern(reading);
    const uint32_t since_s = is_unproven ? group.lost_markers.resumed_s : reading.arrived_s;
    // Another replica takes over up to one step after a sample was due.
    int64_t due_ms = int64_t{since_s} * 1000 + step_ms * (group.has_replicas ? 2 : 1);
    // Input from another aggregation comes later: it waits for overdue samples and its interval's
    // end.
    if (group.head.has_results && !reading.has_ended) due_ms += step_ms + delay_ms;
    if (is_regular(reading, group) && !reading.has_ended && due_ms + delay_ms > new_round_.first_ms)
      due_ms = std::max(due_ms, new_round_.end_for(reading, group, step_ms));
    // Series that failed together return one by one, each with its own increase for the outage.
    const int64_t unsent_ms = reading.has_ended ? 0 : delay_ms;
    if (group.returned_s != 0 && (reading.has_ended || !reading.is_scraped) &&
        reading.time_ms + 2 * step_ms + unsent_ms > group.outage_ms)
      due_ms = std::max(due_ms, int64_t{group.returned_s} * 1000 + step_ms);
    return int64_t{now_s} * 1000 >= due_ms + delay_ms;
  }

  GroupNumber find_group(uint64_t hash) const;
  void set_rule(Group& group, RulePointer rule);
  void name_outputs(Group& group);
  void end_if_abandoned(Group& group);
  void adopt_input(const Record& record, const Record::Input& input, int64_t now_ms);
  void remove_input(InputNumber number, uint32_t now_s);
  void note_delivered(const Group& group, int64_t time_ms, uint32_t now_s);

  bool was_delivered(InputNumber number, const Reading& sample);
  bool is_silent(InputNumber number, const Reading& sample);
  void restart_if_silent(InputNumber number, const Reading& sample);
  bool is_backlog_after_change(const Reading& sample) const;
  bool was_sent_otherwise(InputNumber number, const Reading& sample);
  Counted count_now(InputNumber number, const Reading& sample, const Buckets* histogram,
                    Replica replica);
  Counted count_chosen(InputNumber number, const Reading& sample, const Buckets* histogram);
  void note_return(InputNumber number, const Reading& sample);
  void note_new_sum(const Reading& sample);
  Counted count_before_move(InputNumber number, const Reading& sample, const Buckets* histogram);
  Counted count_end(InputNumber number, const Reading& marker);
  Counted count_increase(InputNumber number, const Reading& sample, const Buckets* histogram);
  void count_value(InputNumber number, const Reading& sample);
  void keep_histogram(InputNumber number, const Buckets* histogram);

  SeriesStore* store_;
  RuleIndex rules_;
  Timing timing_;
  OwnerTest is_here_ = [](uint64_t) { return true; };
  // Before this time, another process may have counted the same series.
  int64_t owned_since_ms_;
  NewRound new_round_;
  int64_t placed_ms_ = 0;  // When the owners in a cluster last changed.
  int64_t reloaded_ms_ = 0;
  int64_t woke_ms_ = 0;
  int64_t member_missed_ms_ = 0;
  int64_t first_time_ms_ = 0;
  int64_t first_sum_ms_ = 0;  // The first scrape of a gauge since `first_time_ms_`.
  int64_t common_begin_ms_ = never;
  bool may_lose_targets_ = false;
  bool has_raw_members_ = false;
  bool is_singleton_ = false;
  bool expects_replicas_ = false;
  int64_t mixed_ms_ = 0;  // When a target could last move to a node that lacks the rule.
  std::string node_label_;
  std::set<uint64_t> misleading_names_;

  // Inputs are in the order of their arrival, so a scrape walks through memory in a line.
  std::vector<Input> inputs_ = std::vector<Input>(1);
  std::vector<InputNumber> free_inputs_;
  IdTable input_ids_;
  std::vector<Forgotten> forgotten_;  // A lossy cache, indexed by a part of the id.
  // Indexed by a part of the owner key. Keys that collide share the latest of their times.
  std::vector<Forgotten> delivered_;
  std::unordered_map<InputNumber, Buckets> histograms_;
  size_t buckets_count_ = 0;            // The number of buckets in all `histograms_`.
  std::vector<ReplicaChoice> choices_;  // Indexed by input. Empty without replicas.
  Gathering gathering_;
  std::map<Counted, size_t> outcomes_;

  std::vector<Group> groups_ = std::vector<Group>(1);
  std::vector<GroupNumber> free_groups_;
  IdTable group_ids_;
  size_t label_bytes_ = 0;
  size_t output_bytes_ = 0;
  std::vector<EndedOutput> ended_;
};

}  // namespace alloy::prometheus::aggregate
