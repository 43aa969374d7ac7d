#include "components/loki/process/trial.h"

#include <algorithm>

#include "components/loki/process/pipeline.h"
#include "schema/encode.h"

namespace alloy::loki::process {
namespace {

// Anyone who can open the pages may try any stages, so there must be limits.
constexpr size_t stages_max = 100;
constexpr size_t bytes_max = 16 << 20;
// A line with its labels and extracted values may grow to this size, or to a multiple of the
// longest input line.
constexpr size_t line_bytes_usual = 256 << 10;
constexpr size_t line_growth_max = 4;
constexpr size_t json_bytes_max = 128 << 20;
constexpr size_t template_steps_per_line = 20'000;
constexpr Duration time_max = 2s;
// The time limit is only checked between stages, so sizes are limited too: a stage may compare each
// of its names with each field, and each filter of a selector with each byte.
constexpr size_t list_size_max = 1000;
constexpr size_t fields_max = 4000;
constexpr size_t selector_bytes_max = 2 << 10;

// Tells whether a list is too long. A short expression can generate a very long list.
bool has_long_list(const Value& value) {
  if (value.is_object()) {
    const auto members = value.as_object()->members();
    return members.size() > list_size_max ||
           std::ranges::any_of(members, has_long_list, &Object::Member::value);
  }
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    if (i == list_size_max || has_long_list(value.as_array()->at(i))) return true;
  return false;
}

bool has_long_selector(const StageArguments& stage) {
  return stage.match && (stage.match->selector.size() > selector_bytes_max ||
                         std::ranges::any_of(stage.match->stages, has_long_selector));
}

size_t count_stages(std::span<const StageArguments> stages) {
  size_t count = stages.size();
  for (const StageArguments& stage : stages)
    if (stage.match) count += count_stages(stage.match->stages);
  return count;
}

// Estimates how many copies of a line the JMESPath expressions make: each comma or to_string may
// double the result. Each expression has a limit of its own, but many of them take seconds to reach
// it.
size_t json_copies(std::span<const StageArguments> stages) {
  size_t copies = 0;
  for (const StageArguments& stage : stages) {
    if (stage.match) copies += json_copies(stage.match->stages);
    if (!stage.json) continue;
    for (const auto& [name, text] : stage.json->expressions) {
      const ptrdiff_t doublings =
          std::min<ptrdiff_t>(std::ranges::count(text, ',') +
                                  (text.contains("to_string") ? std::ranges::count(text, '(') : 0),
                              20);
      copies += size_t{1} << doublings;
    }
  }
  return copies;
}

// The results for the current line, and the remaining space for all lines.
struct TrialRecord {
  std::vector<TrialStep>* steps = nullptr;
  SteadyTime end;
  size_t line_bytes_max = 0;
  size_t bytes = 0;
  bool is_over = false;  // The trial has hit its time or size limit.

  bool may_go_on(const Line& line, SteadyTime now) {
    size_t size = line.text.size();
    size_t fields = line.metadata.size() + line.labels.get().size();
    for (const Label& label : line.metadata) size += label.name.size() + label.value.size();
    for (const Label& label : line.labels.get()) size += label.name.size() + label.value.size();
    line.extracted.for_each([&](std::string_view name, const ExtractedValue& value) {
      size += name.size() + (value.is_text() ? value.raw_text().size() : 0);
      ++fields;
    });
    bytes += size;
    is_over =
        is_over || size > line_bytes_max || fields > fields_max || bytes > bytes_max || now > end;
    return !is_over;
  }
};

// Ends the trial before the next stage can make even more of a line that has become too large.
class TrialCheck final : public Stage {
 public:
  TrialCheck(TrialRecord& record, Clock& clock) : Stage("check"), record_(record), clock_(clock) {}

 protected:
  void process(Line& line, Run& run) override {
    if (record_.may_go_on(line, clock_.steady())) pass(line, run);
  }

 private:
  TrialRecord& record_;
  Clock& clock_;
};

// Stands behind a stage, writes down what comes out of it, and passes it on.
class TrialProbe final : public Stage {
 public:
  TrialProbe(size_t stage, const StageChain& chain, TrialRecord& record)
      : Stage("probe"), stage_(stage), chain_(chain), record_(record) {}

 protected:
  void process(Line& line, Run& run) override {
    TrialStep step{
        .stage = stage_, .line = std::string(line.text), .timestamp_ns = line.timestamp_ns};
    for (const Label& label : line.labels.get()) step.labels.emplace(label.name, label.value);
    for (const Label& label : line.metadata) step.metadata.emplace(label.name, label.value);
    line.extracted.for_each([&](std::string_view name, const ExtractedValue& value) {
      if (!value.is_absent()) step.extracted.emplace(name, value.as_text(run.scratch).value_or(""));
    });
    std::vector<StageCounts> counts;
    chain_.append_counts("", counts);
    step.is_unmatched =
        std::exchange(unmatched_, counts.front().unmatched) < counts.front().unmatched;
    record_.steps->push_back(std::move(step));
    pass(line, run);
  }

 private:
  const size_t stage_;
  const StageChain& chain_;
  TrialRecord& record_;
  uint64_t unmatched_ = 0;
};

class TrialEnd final : public Stage {
 public:
  TrialEnd() : Stage("end") {}

 protected:
  void process(Line&, Run&) override {}
};

// A stage can name a file. Someone who may only look at the pages must not be able to open files.
bool reads_files(std::span<const StageArguments> stages) {
  return std::ranges::any_of(stages, [](const StageArguments& stage) {
    return stage.geoip.has_value() || (stage.match && reads_files(stage.match->stages));
  });
}

// Returns the stage's name without its number: "json" for "0.json".
std::string name_of_stage(const StageChain& chain) {
  std::vector<StageCounts> counts;
  chain.append_counts("", counts);
  return counts.front().name.substr(counts.front().name.find('.') + 1);
}

class Trial {
 public:
  Trial(SeriesStore& store, Clock& clock, size_t line_bytes_max)
      : store_(store),
        clock_(clock),
        record_{.end = clock.steady() + time_max, .line_bytes_max = line_bytes_max},
        run_(store, clock) {}

  Result<> create(const TrialArguments& arguments) {
    StageContext context{
        .names = names_,
        .metrics = metrics_,
        .custom_metrics = custom_metrics_,
        .logger = Logger(),
        .store = store_,
        .clock = clock_,
        .allowance = &allowance_,
        .make_check = [this] { return std::make_unique<TrialCheck>(record_, clock_); }};
    for (const StageArguments& stage : arguments.stages) {
      TRY(StageChain chain, StageChain::create({&stage, 1}, context));
      chains_.push_back(std::make_unique<StageChain>(std::move(chain)));
      probes_.push_back(std::make_unique<TrialProbe>(chains_.size() - 1, *chains_.back(), record_));
    }
    Stage* next = &end_;
    for (size_t i = chains_.size(); i-- > 0;) {
      probes_[i]->set_next(*next);
      next = &chains_[i]->connect(*probes_[i]);
    }
    first_ = next;
    return {};
  }

  void process(std::string_view text, const LabelSet& labels, std::vector<TrialStep>& steps) {
    record_.steps = &steps;
    run_.begin(nullptr);
    Run::BorrowedLine line(run_);
    const std::vector<Label> all = labels.labels();
    line->labels.assign(all);
    line->timestamp_ns = run_.wall_ns();
    line->text = text;
    line->metadata = {};
    line->parsed = {};
    line->extracted.clear(names_);
    line->extract_labels();
    allowance_.steps = template_steps_per_line;
    run_.budget.begin_line(text.size());
    if (record_.may_go_on(*line, clock_.steady())) first_->accept_under_ceiling(*line, run_);
    if (run_.too_costly > 0) record_.is_over = true;
  }

  void release(std::vector<TrialStep>& steps) {
    record_.steps = &steps;
    run_.begin(nullptr);
    allowance_.steps = template_steps_per_line;
    for (const auto& chain : chains_) chain->flush(SteadyTime::max(), run_);
  }

  bool is_over() const { return record_.is_over || !refusal().empty(); }
  const std::string& refusal() const { return allowance_.refusal; }

  std::vector<std::string> names() const {
    std::vector<std::string> names;
    for (const auto& chain : chains_) names.push_back(name_of_stage(*chain));
    return names;
  }

 private:
  SeriesStore& store_;
  Clock& clock_;
  MetricRegistry metrics_;
  CustomMetrics custom_metrics_{metrics_, clock_, Logger(), Services(), ""};
  NameTable names_;
  TrialRecord record_;
  go_template::Allowance allowance_;
  std::vector<std::unique_ptr<StageChain>> chains_;  // One chain per stage.
  std::vector<std::unique_ptr<TrialProbe>> probes_;
  TrialEnd end_;
  Stage* first_ = nullptr;
  Run run_;
};

}  // namespace

Result<TrialResult> try_stages(const TrialArguments& arguments, std::span<const std::string> lines,
                               const LabelSet& labels, SeriesStore& store, Clock& clock) {
  if (reads_files(arguments.stages))
    return fail("stage.geoip opens a file, which can't be tried here", ErrorKind::invalid);
  if (count_stages(arguments.stages) > stages_max)
    return fail("these are too many stages to try", ErrorKind::invalid);
  if (has_long_list(encode(arguments)) || std::ranges::any_of(arguments.stages, has_long_selector))
    return fail(
        "a list of more than 1000 elements, or a selector of more than 2 KiB, is too much to try",
        ErrorKind::invalid);
  size_t line_bytes_max = line_bytes_usual;
  for (const std::string& line : lines)
    line_bytes_max = std::max(line_bytes_max, line_growth_max * line.size());
  if (json_copies(arguments.stages) > json_bytes_max / line_bytes_max)
    return fail("the expressions of stage.json could make too much to try here",
                ErrorKind::invalid);
  Trial trial(store, clock, line_bytes_max);
  TRY(trial.create(arguments));
  TrialResult result{.stages = trial.names()};
  for (const std::string& line : lines) {
    if (trial.is_over()) break;
    trial.process(line, labels, result.lines.emplace_back());
  }
  trial.release(result.released);
  if (!trial.refusal().empty()) return fail(trial.refusal(), ErrorKind::invalid);
  if (trial.is_over())
    return fail("this is too much to try at once: take fewer or shorter lines", ErrorKind::invalid);
  return result;
}

}  // namespace alloy::loki::process
