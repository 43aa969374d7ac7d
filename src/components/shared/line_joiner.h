// Buffers the parts of lines, or the lines of blocks, until they are complete. All code that joins
// lines uses it, so that the buffered text and the holds on its files are limited in bytes and
// time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "components/shared/line_holds.h"

namespace alloy {

// These size limits for joined lines apply unless the configuration allows longer lines.
inline constexpr size_t joined_bytes_max = size_t{4} << 20;
inline constexpr size_t all_joined_bytes_max = size_t{32} << 20;
// While memory is short, longer lines are passed on in pieces.
inline constexpr size_t joined_bytes_short = size_t{64} << 10;

// Tells whether the incomplete lines of one joiner use too much memory. They get only a share of
// the memory limit, because forwarding them needs twice their size again. While memory is short,
// every joiner of the process is limited to a quarter of its share.
inline bool holds_too_much(size_t bytes, size_t line_bytes_max, MemoryBudget* memory) {
  const bool has_limit = memory != nullptr && memory->limit() > 0;
  const size_t share = std::min(all_joined_bytes_max, has_limit ? memory->limit() / 8 : SIZE_MAX);
  return bytes > std::max(share, line_bytes_max) ||
         (has_limit && bytes > share / 4 && memory->is_at_least(MemoryLevel::high));
}

struct JoinLimits {
  Duration quiet_max;  // The maximum wait after the last part of a line.
  Duration age_max;    // The maximum wait after the first part of a line.
  size_t bytes_max = joined_bytes_max;
  // If true, an emptied group keeps its head until the stream has been quiet for `quiet_max`.
  bool keeps_heads = false;
  // If true, lines have end marks. An open group is then known to be incomplete, and is preserved
  // across a stop or reload if possible.
  bool has_marked_ends = false;
};

// A text with the deliveries that wait for it.
struct JoinedText {
  std::string text;
  std::vector<DeliveryPointer> deliveries;
};

// `Key` identifies a stream, and `Head` holds a line's data besides its text. The class isn't
// thread-safe.
template <class Key, class Head>
class LineJoiner {
  // After its timeout, a group still waits for the lines that its source already had at that time.
  struct Overtime {
    SteadyTime due_at;
    SteadyTime ends_at;
    SteadyTime next_check = {};
    std::optional<SteadyTime> caught_up_at = {};
  };

 public:
  class Group {
   public:
    Head head{};
    size_t parts() const { return parts_; }
    size_t bytes() const { return joined_.text.size(); }

   private:
    friend class LineJoiner;
    JoinedText joined_;
    size_t head_bytes_ = 0;
    size_t parts_ = 0;
    SteadyTime begun_at_;
    SteadyTime grown_at_;
    std::optional<Overtime> overtime_;
  };

  // `memory` is null where there is no budget.
  LineJoiner(JoinLimits limits, MemoryBudget* memory) : limits_(limits), memory_(memory) {}

  // Returns how often flush() has to be called while lines wait. A file may end at any time.
  Duration flush_interval() const {
    constexpr Duration end_check_interval = std::chrono::milliseconds(500);
    return has_files_ ? std::min(limits_.quiet_max, end_check_interval) : limits_.quiet_max;
  }
  bool has_marked_ends() const { return limits_.has_marked_ends; }
  size_t size() const { return groups_.size(); }
  Group* find(const Key& key) {
    const auto found = groups_.find(key);
    return found == groups_.end() ? nullptr : &found->second;
  }
  const std::map<Key, Group>& groups() const { return groups_; }
  Group& open(const Key& key) { return groups_[key]; }
  // Sets the memory size of the group's first part, which counts towards the limit for all groups.
  void weigh_head(Group& group, size_t bytes) {
    bytes_ += bytes - std::exchange(group.head_bytes_, bytes);
  }

  struct Part {
    std::string_view text;
    std::string_view separator = {};  // Precedes the text, except in the first part.
    DeliveryPointer delivery = nullptr;
    LineOrigin origin = {};
  };
  // Appends a part to the group. Returns false if the group is now full; the caller must then
  // take() it.
  [[nodiscard]] bool append(Group& group, const Part& part, SteadyTime now) {
    auto& [text, deliveries] = group.joined_;
    const size_t before = text.size();
    if (!text.empty()) text += part.separator;
    text += part.text;
    bytes_ += text.size() - before;
    hold_line(part.delivery, part.origin, deliveries);
    has_files_ = has_files_ || source_of(group) != SourceState::unknown;
    if (group.parts_++ == 0) group.begun_at_ = now;
    group.grown_at_ = now;
    if (group.overtime_ && group.overtime_->due_at != due_at(group)) group.overtime_.reset();
    return !is_full(group);
  }
  // A group can also become full while it waits, if memory gets short.
  bool is_full(const Group& group) const {
    return group.bytes() > limits_.bytes_max ||
           (group.bytes() > joined_bytes_short && memory_ != nullptr &&
            memory_->is_at_least(MemoryLevel::high)) ||
           holds_too_much(bytes_ - group.head_bytes_, limits_.bytes_max, memory_);
  }

  // Returns the joined text and empties the group, but keeps the data about its first line.
  JoinedText take(Group& group) {
    bytes_ -= group.bytes();
    group.parts_ = 0;
    return std::exchange(group.joined_, {});
  }
  // Removes a group that has been emptied.
  void close(const Key& key) {
    if (const auto entry = groups_.extract(key)) bytes_ -= entry.mapped().head_bytes_;
  }

  // From now on, flush() leaves the lines that another joiner will take over.
  void await_successor() { awaits_successor_ = limits_.has_marked_ends; }
  // Takes over the incomplete lines of the joiner that this one replaces, if lines have end marks.
  void take_over(LineJoiner& former) {
    if (!limits_.has_marked_ends) return;
    groups_.swap(former.groups_);
    std::swap(bytes_, former.bytes_);
    has_files_ = former.has_files_;
  }

  // Tells whether a line arriving now is too late to join. A file's line may be much older.
  bool is_due(const Group& group, SteadyTime now) const {
    return due_at(group) <= now &&
           (is_full(group) || (!group.overtime_ && source_of(group) == SourceState::unknown));
  }
  // flush() calls `release(group)`, which must take() the group, for each group that is due or
  // whose source has stopped. With `delayed_since`, only due groups are released, because the
  // rest of a line may be among the delayed lines. With `is_held_up`, sources have just been
  // refused and couldn't bring the rest, so no time limit counts.
  struct Flush {
    SteadyTime now;
    std::optional<SteadyTime> delayed_since = {};  // The oldest delayed line came at this time.
    bool is_held_up = false;
  };
  template <class Release>
  void flush(Flush when, Release release) {
    if (awaits_successor_) return;
    const auto is_late = [&](Group& group) {
      return is_full(group) || (!when.is_held_up && check_time(group, when));
    };
    const TextEnd end = limits_.has_marked_ends ? TextEnd::missing : TextEnd::unknown;
    for (auto entry = groups_.begin(); entry != groups_.end();) {
      Group& group = entry->second;
      const bool has_ended = !when.delayed_since && has_stopped(source_of(group));
      if (has_ended && leave_to_next_run(group.joined_.deliveries, end)) take(group);
      if (group.parts_ > 0 && (has_ended || is_late(group))) release(group);
      const bool is_over = group.parts_ == 0 && (!limits_.keeps_heads || is_late(group));
      if (is_over) weigh_head(group, 0);
      entry = is_over ? groups_.erase(entry) : std::next(entry);
    }
  }
  // Returns the time at which flush() has something to do.
  std::optional<SteadyTime> deadline() const {
    std::optional<SteadyTime> earliest;
    for (const auto& [key, group] : groups_) {
      SteadyTime due = due_at(group);
      if (group.overtime_) due = std::max(due, group.overtime_->next_check);
      earliest = std::min(earliest.value_or(SteadyTime::max()), due);
    }
    return earliest;
  }

 private:
  static constexpr Duration held_back_max = std::chrono::minutes(5);
  static constexpr Duration overtime_interval = std::chrono::milliseconds(20);

  // Returns whether the group has waited long enough. The clock alone can't say so, because the
  // process may have been paused, or the rest may be on its way.
  bool check_time(Group& group, const Flush& when) {
    const SteadyTime due = due_at(group);
    if (when.now < due) return false;
    if (when.now == SteadyTime::max() || source_of(group) == SourceState::held_back) return true;
    if (!group.overtime_) group.overtime_ = Overtime{due, when.now + held_back_max};
    Overtime& overtime = *group.overtime_;
    overtime.next_check = when.now + overtime_interval;
    const std::vector<DeliveryPointer>& holds = group.joined_.deliveries;
    if (!overtime.caught_up_at && (holds.empty() || catch_up(holds.back(), due)))
      overtime.caught_up_at = when.now;
    return when.now >= overtime.ends_at ||
           (overtime.caught_up_at &&
            when.delayed_since.value_or(SteadyTime::max()) > *overtime.caught_up_at);
  }
  static SourceState source_of(const Group& group) {
    const std::vector<DeliveryPointer>& holds = group.joined_.deliveries;
    return holds.empty() ? SourceState::unknown : source_state(holds.back());
  }
  SteadyTime due_at(const Group& group) const {
    if (is_full(group)) return group.grown_at_;
    // A source under backpressure gets more time, as the rest of the line is probably in its file.
    if (source_of(group) == SourceState::held_back)
      return group.begun_at_ + std::max(limits_.age_max, held_back_max);
    const SteadyTime quiet = group.grown_at_ + limits_.quiet_max;
    return group.parts_ == 0 ? quiet : std::min(quiet, group.begun_at_ + limits_.age_max);
  }

  const JoinLimits limits_;
  MemoryBudget* const memory_;
  std::map<Key, Group> groups_;
  size_t bytes_ = 0;
  bool has_files_ = false;
  bool awaits_successor_ = false;
};

}  // namespace alloy
