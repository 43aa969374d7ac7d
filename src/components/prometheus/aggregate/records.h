// The format of both the state on disk and the messages in a cluster: a sequence of records, each a
// length-prefixed protobuf message. A record belongs to one result. It contains either samples that
// are still to be counted, or the result's totals and what they have counted.
#pragma once

#include <cmath>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/prometheus/aggregate/progress.h"
#include "components/prometheus/aggregate/rules/rule.h"

namespace alloy::prometheus::aggregate {

// The newest sample of a matched series, or a sample that is still to be counted.
struct Reading {
  static constexpr uint32_t step_max_ms = (1U << 28) - 1;
  // Returns a marker that says that a series and the rest of its histogram were routed elsewhere.
  static Reading end_of_whole(int64_t time_ms) {
    return {.time_ms = time_ms, .value = stale_marker(), .is_first = true, .is_start = true};
  }

  // Tells whether the sample is of a gauge that moves here from another result. Such a sample is
  // dated ahead, to the time at which the gauge leaves that result.
  bool is_moved() const { return is_start && !is_first && !std::isnan(value); }

  int64_t time_ms = never;
  double value = 0;
  uint32_t arrived_s = 0;  // Arrival time in Unix seconds. 0 lets the input be forgotten.
  // The usual time between two samples, or 0 if that isn't known.
  uint32_t step_ms : 28 = 0;
  // A staleness marker came after the value. On a marker, the flag says that the gauge is sent raw
  // from that time on, and that this was known Timing::notice_ms() before.
  bool has_ended : 1 = false;
  // No real sample came before this reading. On an incoming sample, it marks a start-time zero.
  bool is_first : 1 = false;
  // Marks the zero at a start time. An incoming one counts only for a new series. On a staleness
  // marker, the flag says that the series is routed elsewhere from now on. On a gauge that has
  // ended, it says that the gauge is sent raw.
  bool is_start : 1 = false;
  bool is_scraped : 1 = false;  // The time and `step_ms` are those of a scrape.
};

// A hash of the value of `replica_label`, or 0 for a series without it.
using Replica = uint32_t;

struct RecordHead {
  uint64_t owner_key = 0;  // Decides which node of a cluster owns the result.
  uint64_t rule_key = 0;
  Kind declared = Kind::unknown;  // The type according to the metadata.
  bool is_shared = false;         // The result has series of targets that the nodes share.
  bool has_results = false;       // Some inputs come from another aggregation.
  bool is_recalled = false;       // The type was declared only for other aggregates of this name.
  uint32_t type_due_s = 0;        // When the metric type is expected, if it may come late.
};

// A counter that was forgotten after a long silence. If it returns, its value is no increase.
struct Forgotten {
  uint64_t id = 0;
  uint64_t owner_key = 0;
  double value = 0;
  // If set, the entry stands for all forgotten series of the results with this owner key, not for
  // one counter. A replica has delivered those series up to this time.
  int64_t delivered_ms = 0;
};

struct Record {
  struct Input {
    uint64_t id = 0;
    Reading reading;
    std::optional<Buckets> histogram;
    uint64_t gathering_id = 0;  // See gathering.h.
  };

  RecordHead head;
  std::vector<Label> labels;         // The texts are views into the encoded record.
  std::string_view recipe;           // A view into the record. Older releases don't send it.
  std::optional<Progress> progress;  // Unset if the inputs haven't been aggregated yet.
  std::vector<Input> inputs;
  int64_t interval_ms = 0;             // The windows have this length. Older releases leave it 0.
  int64_t mixed_ms = 0;                // When a node may last have sent the inputs unaggregated.
  std::optional<Forgotten> forgotten;  // If set, the record's other fields are unused.
  Replica replica = 0;                 // The sender of the samples.
  bool is_contested = false;  // The other node sends a raw series with the result's labels.
  // With this sample the counter moves to another aggregate. It may never have been in this one.
  bool is_parting = false;
};

// Appends records to a text. The calls for one record are begin(), any of the others, and end().
class RecordWriter {
 public:
  explicit RecordWriter(const LabelPool& pool) : pool_(pool) {}

  void begin(const RecordHead& head, const Series& result, const Rule* rule);
  void add_progress(const Progress& progress, int64_t written_ms);
  void add_windows(const Progress& progress, int64_t interval_ms, int64_t mixed_ms);
  void add_input(uint64_t id, const Reading& reading, const Buckets* histogram,
                 Replica replica = 0);
  // Adds the id of the histogram being gathered to the input that was added last.
  void add_gathering_id(uint64_t id);
  void add_contest();
  // Must be the last call before end(). Older releases see a record without samples.
  void mark_as_parting(uint64_t owner_key);
  void begin(const Forgotten& counter);
  size_t size() const { return record_.size(); }
  void end(std::string& out);

 private:
  const LabelPool& pool_;
  std::string record_;
  std::string field_;
};

// Returns the record marked as a backup copy. Argument and result include the size prefix.
std::string marked_as_copy(std::string_view record);

// Sorts the samples of each series and sender among their own positions in valid records. The order
// between different series doesn't change.
std::string with_series_in_order(std::string_view samples);

// Calls `visit` for each record, and for its bytes including the size. The record is reused. Fails
// at the first one that is malformed.
Result<> read_records(std::string_view records,
                      const std::function<void(const Record&, std::string_view bytes)>& visit);

}  // namespace alloy::prometheus::aggregate
