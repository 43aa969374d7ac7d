// Makes log records of the lines that files are read into, and hands them on. A line counts as read
// once its record is durable.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/linux/crash_note.h"
#include "base/mutex.h"
#include "components/otelcol/receiver/filelog/arguments.h"
#include "components/otelcol/receiver/filelog/file_facts.h"
#include "components/otelcol/shared/operators/operator_failures.h"
#include "components/otelcol/shared/receiving/forwarder.h"
#include "components/shared/line_holds.h"
#include "components/shared/outgoing/storage/line_route.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "signals/logs_receiver.h"

namespace alloy::otelcol::receiver_filelog {

class RecordMaker final : public LogsReceiver,
                          public outgoing::LeadsLinesToDestinations,
                          public outgoing::LineRules {
 public:
  RecordMaker(const Options& options, std::shared_ptr<Forwarder> forwarder);

  outgoing::OutputIdentity line_destinations() const override {
    return forwarder_->destinations(otlp::Signal::logs);
  }

  // Fails for invalid arguments, and then keeps the old ones.
  Result<> update(const Arguments& arguments);

  Result<> receive(const LogBatch& batch) override;
  // Passes on records whose wait for more lines is over, and refused ones. At the end, it passes
  // all.
  void flush(SteadyTime now);
  // Returns how often flushing is useful.
  Duration flush_interval() const;
  // Forgets files that are gone. `followed` are the paths of the others, sorted.
  void forget_others(const std::vector<std::string>& followed);
  const operators::OperatorFailures& failures() const { return failures_; }

 private:
  // The immutable settings from the arguments.
  struct Rules {
    Arguments arguments;
    std::unique_ptr<FileInspector> inspector;
    std::unique_ptr<operators::Chain> chain;
    std::optional<operators::RecordPattern> pattern;
    std::vector<std::pair<std::string, operators::Interpolation>> attributes;
    std::vector<std::pair<std::string, operators::Interpolation>> resource;
    bool has_memory = false;  // Records may be held back to be joined with others.
    bool has_offsets = false;
  };
  using RulesPointer = std::shared_ptr<const Rules>;

  // The state that results from a file's lines up to an offset.
  struct Progress {
    int64_t offset = 0;
    uint64_t records = 0;
    std::string header;
    std::string uncounted;                   // The incomplete record where counting paused.
    std::shared_ptr<const FileFacts> facts;  // Null until the file's header is fully read.
  };
  struct File {
    Progress now;
    Progress before;  // The state before the last batch, which may be retried.
  };
  struct Part {
    size_t bytes = 0;
    DeliveryPointer delivery;
    std::string_view line;  // Points into the current batch, and is empty afterwards.
  };
  // The state of making records from the files under one path.
  struct Source {
    std::string path;
    uint64_t path_hash = std::hash<std::string>()(path);
    std::map<std::weak_ptr<const void>, File, std::owner_less<>> files;
    File* file = nullptr;  // The file that the latest lines came from.
    int64_t line_end = 0;  // The offset after the last line and its newline.
    bool only_counts = false;
    bool is_truncated = false;  // The text is the rest of a record that has been passed on.
    // The lines of a record that may still continue.
    std::string text;
    // Patterns see the text without the carriage returns of its line ends, so that `$` matches
    // there. Each flag says whether a newline had one; trailing false flags are omitted.
    std::vector<bool> had_return;
    std::deque<Part> parts;
    size_t counted = 0;     // The text's bytes that are counted in `held_bytes_`.
    size_t unsearched = 0;  // Bytes at the end of the text in which no record was looked for yet.
    std::array<std::string, 2> cut_characters;  // Incomplete characters of stdout and stderr.
    SteadyTime grown_at;
    SteadyTime used_at;

    // Returns how many bytes the text between these positions has in the file.
    int64_t bytes_in_file(size_t begin, size_t end) const;
    int64_t offset_of_text() const { return line_end - bytes_in_file(0, text.size()); }
  };
  using Sources = std::map<std::string, std::shared_ptr<Source>, std::less<>>;  // Keyed by path.
  // Encoded records that were refused temporarily.
  struct Refused {
    otlp::Part part;
    DeliveryPointer delivery;
  };

  RulesPointer rules() const {
    const MutexLock lock(mutex_);
    return rules_;
  }
  Result<> take(const LogBatch& lines);
  std::shared_ptr<Source> source_of(const Series& labels) REQUIRES_SHARED(making_);
  Result<> count_earlier(const FilePlace& place, const Source& source, const Rules& rules);
  void go_to(const FilePlace& place, Source& source, const Rules& rules, operators::Batch& batch,
             std::vector<operators::Entry>& entries);
  void end_record(Source& source, const Rules& rules, operators::Batch& batch,
                  std::vector<operators::Entry>& entries) const;
  void recount(Source& source) REQUIRES(sources_mutex_);
  void limit_held(const Rules& rules, operators::Batch& batch,
                  std::vector<operators::Entry>& entries) REQUIRES(sources_mutex_);
  void add_lines(const LogBatch& lines, const FilePlace& place, Source& source, const Rules& rules,
                 operators::Batch& batch, std::vector<operators::Entry>& entries);
  void add_line(std::string_view line, Source& source, const Rules& rules, operators::Batch& batch,
                std::vector<operators::Entry>& entries);
  // Looks for records in what was added since the last time.
  void add_joined(Source& source, const Rules& rules, operators::Batch& batch,
                  std::vector<operators::Entry>& entries);
  // `record` is a part of the source's text.
  void add_with_returns(std::string_view record, int64_t offset, Source& source, const Rules& rules,
                        operators::Batch& batch, std::vector<operators::Entry>& entries) const;
  void add_record(std::string_view text, int64_t offset, Source& source, const Rules& rules,
                  operators::Batch& batch, std::vector<operators::Entry>& entries) const;
  void add_entry(otlp::AnyValue body, int64_t offset, Source& source, const Rules& rules,
                 operators::Batch& batch, std::vector<operators::Entry>& entries) const;
  void add_attributes(const Rules& rules, operators::Entry& entry, Scratch& scratch) const;
  // Finishes records that have waited long enough by now, in the `former` sources if there are any.
  void finish_waiting(const RulesPointer& rules, const Sources* former, SteadyTime now,
                      operators::Batch& batch);
  Result<> pass_on(operators::Batch& batch, bool has_memory);
  Result<> offer(const Refused& records);
  Result<> pass_on_refused();

  const Options& options_;
  SeriesStore& store_;
  const std::shared_ptr<Forwarder> forwarder_;
  Counter& ended_early_;
  operators::OperatorFailures failures_{options_.metrics};
  DeferredWork deferred_;
  std::optional<Arguments> given_;  // Only update() uses these arguments.

  // Locked in shared mode while records are made, so that the rules and sources don't change.
  SharedMutex making_;
  mutable Mutex mutex_;
  RulesPointer rules_ GUARDED_BY(mutex_);
  Mutex sources_mutex_;  // Also guards each source if records can span batches.
  Sources sources_ GUARDED_BY(sources_mutex_);
  // The total size of the unfinished records.
  size_t held_bytes_ GUARDED_BY(sources_mutex_) = 0;
  SteadyTime looked_at_ GUARDED_BY(sources_mutex_);  // When files that are gone were looked for.
  std::deque<Refused> refused_ GUARDED_BY(sources_mutex_);
};

}  // namespace alloy::otelcol::receiver_filelog
