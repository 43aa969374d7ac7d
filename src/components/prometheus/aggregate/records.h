// The one format of the state on disk and of the messages in a cluster: a row of records, each a
// protobuf message behind its size. A record belongs to one result. It contains either samples
// that are still to be counted, or the result's totals and what they have counted.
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
  // This marker says that a series and all other parts of its histogram were sent in another way.
  static Reading end_of_whole(int64_t time_ms) {
    return {.time_ms = time_ms, .value = stale_marker(), .is_first = true, .is_start = true};
  }

  // Tells whether a sample to be counted is of a gauge that comes from another result. It is dated
  // ahead, to the time at which it leaves that one.
  bool is_moved() const { return is_start && !is_first && !std::isnan(value); }

  int64_t time_ms = never;
  double value = 0;
  uint32_t arrived_s = 0;  // When it arrived, in seconds since 1970. 0: to be forgotten.
  // The usual time between two samples, or 0 if that isn't known.
  uint32_t step_ms : 28 = 0;
  // A staleness marker came after the value. In a marker, it says that a gauge is sent raw from
  // that time on, and that this was known Timing::notice_ms() before.
  bool has_ended : 1 = false;
  // No real sample came before it. A sample to be counted is then the zero at a start time.
  bool is_first : 1 = false;
  // It is the zero at a start time. In a sample to be counted, it then counts only for a new
  // series. In a staleness marker, it says that the series is sent in another way from now on,
  // and in a gauge that has ended, that it is sent raw.
  bool is_start : 1 = false;
  bool is_scraped : 1 = false;  // It has the time of a scrape, whose interval is the step.
};

// A hash of the value of `replica_label`, or 0 for a series without it.
using Replica = uint32_t;

struct RecordHead {
  uint64_t owner_key = 0;  // Decides which node of a cluster owns the result.
  uint64_t rule_key = 0;
  Kind declared = Kind::unknown;  // What the metadata says.
  bool is_shared = false;         // It has series of targets that the nodes share.
  bool has_results = false;       // Some of its series come from another aggregation.
  bool is_recalled = false;       // The type was declared only for other results of its name.
  uint32_t type_due_s = 0;  // If its samples may precede their type, this is when that is due.
};

// A counter that has been silent for too long. If it returns, its value isn't news.
struct Forgotten {
  uint64_t id = 0;
  uint64_t owner_key = 0;
  double value = 0;
  // If this is set, it stands for no counter, but for all forgotten series of the results with this
  // key. A replica has delivered them until this time.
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
  std::vector<Label> labels;         // The text belongs to the encoded record.
  std::string_view recipe;           // The same. Older releases don't send it.
  std::optional<Progress> progress;  // Missing if the inputs are still to be counted.
  std::vector<Input> inputs;
  int64_t interval_ms = 0;             // The windows have this length. Older releases leave it 0.
  int64_t mixed_ms = 0;                // When a member may last have sent its series raw.
  std::optional<Forgotten> forgotten;  // Such a record has nothing else.
  Replica replica = 0;                 // The sender of the samples.
  bool is_contested = false;  // A series with the labels of the result passes on the other node.
  // The counter is in another result from this sample on. It may never have been in this one.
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
  // It belongs to the last input.
  void add_gathering_id(uint64_t id);
  void add_contest();
  // Comes last. Older releases see a record without samples.
  void mark_as_parting(uint64_t owner_key);
  void begin(const Forgotten& counter);
  size_t size() const { return record_.size(); }
  void end(std::string& out);

 private:
  const LabelPool& pool_;
  std::string record_;
  std::string field_;
};

// Takes and returns one record with its size.
std::string marked_as_copy(std::string_view record);

// Takes well-formed records of samples. Those of one series and sender change places until they are
// in order, and all others stay where they are.
std::string with_series_in_order(std::string_view samples);

// Calls `visit` for each record, and for its bytes including the size. The record is reused. Fails
// at the first one that is malformed.
Result<> read_records(std::string_view records,
                      const std::function<void(const Record&, std::string_view bytes)>& visit);

}  // namespace alloy::prometheus::aggregate
