// The memory, buffers and time for processing a batch. It is reused for the next batch.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/linux/crash_note.h"
#include "components/loki/process/batch_budget.h"
#include "components/loki/process/line.h"
#include "components/shared/line_holds.h"

namespace alloy::loki::process {

class Run {
 public:
  Run(SeriesStore& store, Clock& clock) : series(store), clock_(clock) {}
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  // Forgets the last batch.
  void begin(DeliveryPointer of_batch) {
    out.clear();
    out_origins.clear();
    out_parts.clear();
    earlier = nullptr;
    released.clear();
    suspects = all_suspects = {};
    origin = {};
    delayed_since.reset();
    is_held_up = is_copy = false;
    scratch.reset();
    finished_texts_.reset();
    lines_finished_ = 0;
    budget.begin_batch();
    too_costly = 0;
    long_texts_.clear();
    series.trim();
    delivery = std::move(of_batch);
    source_delivery = &delivery;
    wall_ns_ = 0;
  }

  // Each stage leaves its version of a line in the scratch memory, which would add up to many times
  // a large batch. This frees them, and may only be called while no line is in the stages.
  void free_scratch_if_large() {
    if (scratch.bytes() > scratch_bytes_usual && too_costly == 0) free_scratch();
  }

  // The time of day, asked for at most once a batch.
  int64_t wall_ns() {
    if (wall_ns_ == 0) wall_ns_ = clock_.wall().time_since_epoch().count();
    return wall_ns_;
  }
  SteadyTime steady() const { return clock_.steady(); }
  Clock& clock() { return clock_; }

  // Returns a value as text, and charges the budget for each use, as many lines can share a long
  // value. Returns nothing once the budget is exceeded, which ends any loop over names.
  std::optional<std::string_view> read(const ExtractedValue& value) {
    if (budget.is_exceeded()) return std::nullopt;
    if (value.is_text()) budget.charge_reading(value.raw_text().size());
    return value.as_text(scratch);
  }

  // Runs the stages for some lines, so that a crash is blamed on those lines only.
  void work_for(Suspects of_lines, auto work) {
    all_suspects.add(of_lines);
    std::swap(suspects, of_lines);
    suspects.blame_for(work);
    std::swap(suspects, of_lines);
  }

  // Sets `origin` for the next entry of the batch. `cursor` begins at 0, and belongs to the batch.
  void find_origin(const LogEntry& entry, size_t& cursor) {
    origin = earlier == nullptr ? LineOrigin{.line = entry.line} : earlier_origin(entry, cursor);
  }

  // Lends a spare Line to a stage that creates lines, and returns it on destruction.
  class BorrowedLine {
   public:
    explicit BorrowedLine(Run& run) : run_(run) {
      if (run.lines_used_ == run.lines_.size()) run.lines_.push_back(std::make_unique<Line>());
      line_ = run.lines_[run.lines_used_++].get();
    }
    ~BorrowedLine() { --run_.lines_used_; }
    BorrowedLine(const BorrowedLine&) = delete;
    BorrowedLine& operator=(const BorrowedLine&) = delete;
    Line& operator*() { return *line_; }
    Line* operator->() { return line_; }

   private:
    Run& run_;
    Line* line_;
  };

  Scratch scratch;
  BatchBudget budget{scratch};
  uint64_t too_costly = 0;  // The lines that were dropped because of the budget.
  SeriesCache series;
  std::vector<LogEntry> out;  // The lines that have passed all stages.
  // Where a line of `out` came from, so that the next component can hold back a single line.
  struct OutOrigin {
    std::string_view line;
    size_t parts_end = 0;  // The end of the line's parts in `out_parts`.
  };
  std::vector<OutOrigin> out_origins;
  std::vector<DeliveryPointer> out_parts;
  const Run* earlier = nullptr;  // The earlier Run whose output this batch consists of, if any.
  // Line origins refer to the batch with this delivery, as the first component received it.
  const DeliveryPointer* source_delivery = &delivery;
  DeliveryPointer delivery;               // The delivery of the batch.
  std::vector<DeliveryPointer> released;  // Acknowledgements of lines held back earlier.
  Suspects suspects;                      // Blamed if the current line causes a crash.
  Suspects all_suspects;                  // The work to blame if the lines in `out` cause a crash.
  LineOrigin origin;                      // The origin of the current line.
  uint64_t series_uid = 0;                // The id of the current line's original labels.
  // During a flush, the arrival time of the oldest line that an earlier stage still holds.
  std::optional<SteadyTime> delayed_since;
  bool is_held_up = false;  // In a flush, the receivers have just refused a batch.
  bool is_copy = false;     // These lines are copies, and are counted elsewhere.

 private:
  friend class HeldLine;

  static constexpr size_t scratch_bytes_usual = 8 << 20;
  void free_scratch();
  LineOrigin earlier_origin(const LogEntry& entry, size_t& cursor) const;

  Scratch finished_texts_;
  size_t lines_finished_ = 0;  // This many lines of `out` use `finished_texts_`.
  // Lines that are held share the copy of a long text. The key is where the text is in this batch.
  std::map<std::pair<const char*, size_t>, std::shared_ptr<const std::string>> long_texts_;
  Clock& clock_;
  int64_t wall_ns_ = 0;
  std::vector<std::unique_ptr<Line>> lines_;
  size_t lines_used_ = 0;
};

// A line that a stage keeps beyond its batch, with a copy of everything.
class HeldLine {
 public:
  HeldLine(const Line& line, const DeliveryPointer& delivery, Run& run);

  size_t bytes() const { return text_.size() + memory_.bytes(); }
  // Copies the held line into `line` and the run's memory, and hands its delivery to the run.
  void restore(Line& line, const NameTable& names, Run& run);

  Suspects suspects;

 private:
  void copy_to(Line& line, const NameTable& names, Run& run) const;

  std::string text_;
  Scratch memory_;
  std::vector<std::shared_ptr<const std::string>> long_texts_;
  std::vector<Label> labels_;
  int64_t timestamp_ns_ = 0;
  std::vector<Label> metadata_;
  std::vector<Label> parsed_;
  std::vector<std::pair<std::string_view, ExtractedValue>> extracted_;
  DeliveryPointer delivery_;
};

}  // namespace alloy::loki::process
