// A step of a pipeline: looks at a line, changes it, and passes it on to the next one, or doesn't.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/memory/memory_budget.h"
#include "base/memory/memory_ceiling.h"
#include "base/metrics.h"
#include "components/loki/process/run.h"
#include "text/template/allowance.h"

namespace alloy::loki::process {

class CustomMetrics;
class Stage;

// Everything that a stage can use when it is created.
struct StageContext {
  NameTable& names;
  MetricRegistry& metrics;
  CustomMetrics& custom_metrics;
  Logger logger;
  SeriesStore& store;
  Clock& clock;
  MemoryBudget* memory = nullptr;
  // A test run from the web UI limits templates, and adds a check after each stage, even in
  // `match`.
  go_template::Allowance* allowance = nullptr;
  std::function<std::unique_ptr<Stage>()> make_check = nullptr;
  std::string selectors = {};                     // The selectors of the enclosing `match` stages.
  std::vector<class JoiningStage*> joining = {};  // Joining stages register here.
  size_t stages_made = 0;
};

// Warns if an expression subtracts where a name with a hyphen was probably meant.
void warn_of_hyphen(std::string_view expression, const Logger& logger);

// Lines in and out of a stage, for debug info.
struct StageCounts {
  std::string name;
  uint64_t in = 0;
  uint64_t out = 0;
  uint64_t dropped = 0;
  uint64_t unmatched = 0;  // Lines that the stage couldn't use.
  std::string example;     // The last input that the stage couldn't use.
  std::string reason;      // The reason for dropping lines; empty if none was dropped.
};

// Stages are used by one thread at a time.
class Stage {
 public:
  explicit Stage(std::string_view name) : name_(name) {}
  virtual ~Stage() = default;
  Stage(const Stage&) = delete;
  Stage& operator=(const Stage&) = delete;

  void accept(Line& line, Run& run) {
    ++in_;
    if (!run.budget.is_exceeded()) return process(line, run);
    note_too_costly(run);
  }
  // Works like accept(), but drops the line if this stage and the next ones take too much memory.
  void accept_under_ceiling(Line& line, Run& run) {
    try {
      const MemoryCeiling ceiling(run.budget.ceiling_bytes());
      accept(line, run);
    } catch (const MemoryCeiling::Reached&) {
      run.budget.spend_line();
      note_too_costly(run);
    }
  }
  void set_next(Stage& next) {
    next_ = &next;
    holds_lines_ = wait_min().has_value();
  }
  // Must be called before a stage can report input that it couldn't use.
  void report_to(const StageContext& context) {
    registry_ = &context.metrics;
    unmatched_logger_ = context.logger;
  }

  // Releases the held lines that are due, which is all of them if `now` is the maximum time.
  virtual void flush(SteadyTime /*now*/, Run& /*run*/) {}
  // Returns the time at which flush() has something to do, or none.
  virtual std::optional<SteadyTime> deadline() const { return std::nullopt; }
  // Returns the shortest time that the stage waits before it flushes a held line.
  virtual std::optional<Duration> wait_min() const { return std::nullopt; }
  // Tells whether so many lines are held back that no more can be accepted.
  virtual bool is_full() const { return false; }
  // Appends the counts of the nested stages.
  virtual void append_inner_counts(std::string_view /*path*/,
                                   std::vector<StageCounts>& /*out*/) const {}
  void append_counts(std::string_view path, size_t index, std::vector<StageCounts>& out) const;

 protected:
  virtual void process(Line& line, Run& run) = 0;

  void pass(Line& line, Run& run) {
    ++out_;
    // No exception may leave a stage in the middle of giving up a line that it has held.
    holds_lines_ ? next_->accept_under_ceiling(line, run) : next_->accept(line, run);
  }
  // Drops the line; `counter` must be the counter for this reason.
  void drop(Counter& counter, std::string_view reason) {
    counter.add();
    note_drop(reason);
  }
  void note_drop(std::string_view reason) {
    ++dropped_;
    if (reason_.empty()) reason_ = reason;
  }
  // The stage couldn't use its input, which is the line unless another one is given.
  void note_unmatched(const Line& line, std::optional<std::string_view> input = std::nullopt) {
    constexpr size_t example_bytes_max = 200;
    if (unmatched_counter_ == nullptr) report_first_unmatched();
    unmatched_counter_->add();
    ++unmatched_;
    example_ = input.value_or(line.text).substr(0, example_bytes_max);
  }
  void pass_unmatched(Line& line, Run& run, std::optional<std::string_view> input = std::nullopt) {
    note_unmatched(line, input);
    pass(line, run);
  }
  Stage& next() { return *next_; }

 private:
  void report_first_unmatched();
  void note_too_costly(Run& run) {
    ++run.too_costly;
    note_drop("the stages before it made too much of the line");
  }

  const std::string_view name_;
  Stage* next_ = nullptr;
  bool holds_lines_ = false;
  uint64_t in_ = 0;
  uint64_t out_ = 0;
  uint64_t dropped_ = 0;
  uint64_t unmatched_ = 0;
  MetricRegistry* registry_ = nullptr;
  Counter* unmatched_counter_ = nullptr;
  Logger unmatched_logger_;
  std::string example_;
  std::string reason_;
};

using StagePointer = std::unique_ptr<Stage>;

// loki_process_dropped_lines_total of a reason.
Counter& dropped_lines(MetricRegistry& metrics, std::string_view reason);

// The input of a stage: the line, or an extracted value.
class Source {
 public:
  // By default, the input is the line.
  Source() = default;
  Source(const std::optional<std::string>& name, StageContext& context) {
    if (name) id_ = context.names.add(*name);
  }
  bool is_line() const { return !id_.has_value(); }
  NameId id() const { return *id_; }
  // None if the value doesn't exist, or is no text.
  std::optional<std::string_view> text(const Line& line, Run& run) const {
    return id_ ? run.read(line.extracted[*id_]) : line.text;
  }

 private:
  std::optional<NameId> id_;
};

// Accepts any UTF-8 text that isn't empty, unlike is_legacy_label_name().
bool is_label_name(std::string_view name);

}  // namespace alloy::loki::process
