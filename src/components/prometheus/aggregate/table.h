// The state of the aggregation: the results, and the matched series that each of them consists of.
//
// A matched series (an input) is known by a hash of its labels, so it takes 40 bytes however long
// they are, and means the same after a restart and on another node.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "components/prometheus/aggregate/records.h"
#include "signals/id_table.h"

namespace alloy::prometheus::aggregate {

// Both kinds of numbers begin at 1, and are reused.
using InputNumber = uint32_t;
using GroupNumber = uint32_t;

struct Input {
  static constexpr uint32_t no_slot = UINT32_MAX;

  uint64_t id = 0;
  Reading reading;
  GroupNumber group = 0;    // 0 means that this entry is free.
  uint32_t slot = no_slot;  // The slot of the Series that last brought a sample here.
};

// One result, with all of its outputs.
struct Group {
  // The rule's type counts most, then the metadata, then the name.
  Kind kind() const {
    if (rule && rule->kind != Kind::unknown) return rule->kind;
    return head.declared != Kind::unknown ? head.declared : guessed;
  }
  void declare(Kind kind) {
    if (kind != Kind::unknown) head.declared = kind;
  }

  SeriesRef result;   // Null if this entry is free.
  uint64_t hash = 0;  // The stable hash of the result's labels.
  RecordHead head;
  RulePointer rule;                // Null if the configuration doesn't have that rule.
  std::vector<SeriesRef> outputs;  // One for each output of the rule that it had last.
  Kind guessed = Kind::gauge;
  bool is_here = true;     // This node counts the samples and sends the result.
  bool has_state = false;  // This node has counted or adopted something.
  uint32_t inputs = 0;
  Progress progress;
  std::unique_ptr<Total<Buckets>> histograms;  // Null until a native histogram is counted.
};

enum class Counted : uint8_t { yes, late, invalid };

// Not thread-safe.
class Table {
 public:
  using OwnerTest = std::function<bool(uint64_t owner_key)>;

  explicit Table(SeriesStore& store) : store_(&store) {}

  void configure(std::vector<RulePointer> rules, Duration stale_after);
  const std::vector<RulePointer>& rules() const { return rules_; }
  // Decides from now on which groups are here.
  void place_groups(OwnerTest is_here);

  InputNumber find_input(uint64_t id) const;
  // Adds an input, and its group if that is new.
  InputNumber add_input(uint64_t id, std::span<const Label> result, uint32_t now_s);
  // Gives a group without a rule this one. Totals therefore go on when their rule is edited.
  void offer_rule(Group& group, uint64_t rule_key);

  // Counts a sample. `histogram` is null for a float or a staleness marker.
  Counted count(InputNumber number, const Reading& sample, const Buckets* histogram);
  // Joins a record that has totals with what is here.
  void adopt(const Record& record);
  // Appends the state of the chosen groups as records.
  void write(const OwnerTest& is_chosen, int64_t now_ms, std::string& out);
  // Forgets the state of the chosen groups, which another node now has.
  void give_up(const OwnerTest& is_chosen);
  // Removes the inputs that have been idle for too long, and groups that have ended.
  void forget_idle(uint32_t now_s);
  void clear() { *this = Table(*store_); }

  void for_each_group(const std::function<void(Group&, std::span<const InputNumber>)>& visit);
  // Returns the outputs that have ended because their rule was edited, once.
  std::vector<SeriesRef> take_ended() { return std::exchange(ended_, {}); }
  bool is_idle(const Reading& reading, uint32_t now_s) const {
    return int64_t{now_s} - reading.arrived_s > stale_after_s_;
  }

  Input& input(InputNumber number) { return inputs_[number]; }
  Group& group_of(InputNumber number) { return groups_[inputs_[number].group]; }
  // Returns the input's last native histogram, or null if its last sample was a float.
  const Buckets* histogram_of(InputNumber number) const;
  size_t inputs_count() const { return input_ids_.size(); }
  size_t groups_count() const { return group_ids_.size(); }

 private:
  GroupNumber find_or_add_group(std::span<const Label> result);
  RulePointer find_rule(uint64_t key) const;
  void set_rule(Group& group, RulePointer rule);
  bool count_histogram(InputNumber number, const Buckets& histogram, bool has_baseline);
  void remove_input(InputNumber number);

  SeriesStore* store_;
  std::vector<RulePointer> rules_;
  int64_t stale_after_s_ = 0;
  OwnerTest is_here_ = [](uint64_t) { return true; };

  // Inputs are in the order of their arrival, so a scrape walks through memory in a line.
  std::vector<Input> inputs_ = std::vector<Input>(1);
  std::vector<InputNumber> free_inputs_;
  IdTable input_ids_;
  std::unordered_map<InputNumber, Buckets> histograms_;

  std::vector<Group> groups_ = std::vector<Group>(1);
  std::vector<GroupNumber> free_groups_;
  IdTable group_ids_;
  std::vector<SeriesRef> ended_;
};

}  // namespace alloy::prometheus::aggregate
