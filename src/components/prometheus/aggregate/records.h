// The one format of the state on disk and of the messages in a cluster: a row of records, each a
// protobuf message behind its size. A record belongs to one result. It contains either samples
// that are still to be counted, or the result's totals and what they have counted.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/prometheus/aggregate/buckets.h"
#include "components/prometheus/aggregate/rule.h"

namespace alloy::prometheus::aggregate {

inline constexpr int64_t never = INT64_MIN;

// The newest sample of a matched series.
struct Reading {
  int64_t time_ms = never;
  double value = 0;
  uint32_t arrived_s = 0;  // When it arrived, in seconds since 1970.
  bool has_ended = false;  // A staleness marker came after the value.
  bool is_first = false;   // No sample came before it.
};

// The increases that a result has counted.
template <class Amount>
struct Total {
  Amount sent = {};     // The last value that was sent.
  Amount pending = {};  // What has been added since.
};

struct Progress {
  int64_t sent_ms = never;  // The timestamp of the last value or staleness marker.
  bool is_open = false;     // Values were sent, and no staleness marker after them.
  // When the totals were written into a record. A record that comes twice counts once by this.
  int64_t written_ms = never;
  Total<double> total;
};

struct RecordHead {
  uint64_t owner_key = 0;  // Decides which node of a cluster owns the result.
  uint64_t rule_key = 0;
  Kind declared = Kind::unknown;  // What the metadata says.
};

struct Record {
  struct Input {
    uint64_t id = 0;
    Reading reading;
    std::optional<Buckets> histogram;
  };

  RecordHead head;
  std::vector<Label> labels;         // The text belongs to the encoded record.
  std::optional<Progress> progress;  // Missing if the inputs are still to be counted.
  std::optional<Total<Buckets>> histograms;
  std::vector<Input> inputs;
};

// Appends records to a text. The calls for one record are begin(), any of the others, and end().
class RecordWriter {
 public:
  explicit RecordWriter(const LabelPool& pool) : pool_(pool) {}

  void begin(const RecordHead& head, const Series& result);
  void add_progress(const Progress& progress, const Total<Buckets>* histograms);
  void add_input(uint64_t id, const Reading& reading, const Buckets* histogram);
  size_t size() const { return record_.size(); }
  void end(std::string& out);

 private:
  const LabelPool& pool_;
  std::string record_;
  std::string field_;
};

// Calls `visit` for each record, and for its bytes including the size. The record is reused. Fails
// at the first one that is malformed.
Result<> read_records(std::string_view records,
                      const std::function<void(const Record&, std::string_view bytes)>& visit);

}  // namespace alloy::prometheus::aggregate
