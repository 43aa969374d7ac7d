// Joins log records that belong together: lines of a stack trace, or parts of a long line.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/operators/operator.h"
#include "components/shared/line_joiner.h"

namespace alloy::otelcol::operators {

struct RecombineSettings {
  Field field = Field::body();                       // The field that is combined.
  std::string between = "\n";                        // The separator between joined texts.
  Field source = Field::attribute("log.file.path");  // Records of different sources stay apart.
  std::optional<Field> stream;  // Different streams of one source also stay apart.
  bool matches_first = false;   // If set, a matching record begins a group. Otherwise it ends one.
  bool keeps_newest = false;    // If set, the other fields come from the group's last record.
  size_t entries_max = 1000;    // 0 means no limit on the records per group.
  size_t unmatched_max = 100;  // The maximum number of records in a group without a match; 0: none.
  size_t sources_max = 1000;
  int64_t bytes_max = 0;  // 0 means the default, joined_bytes_max.
  Duration timeout = 5s;
  bool has_marked_ends = false;  // See the same field in JoinLimits.
};

class Recombiner {
 public:
  using Pass = std::function<void(Entry& entry, Batch& batch)>;
  Recombiner(const Operator& owner, RecombineSettings settings, const OperatorContext& around,
             Pass pass);

  void add(Entry& entry, bool is_match, Batch& batch);
  // Passes on the groups whose time is up.
  void flush(SteadyTime now, Batch& batch);
  void take_over(Recombiner& former) { joiner_.take_over(former.joiner_); }
  Duration timeout() const { return settings_.timeout; }

 private:
  // The record whose other fields the combined record gets.
  struct Head {
    std::unique_ptr<Scratch> scratch;
    Entry entry;
    bool has_match = false;
  };
  using Joiner = LineJoiner<std::string, Head>;  // Keyed by the lines' source.

  void pass_on(Joiner::Group& group, Batch& batch);
  void release(Joiner::Group& group, Batch& batch);
  void note_split() const;

  const Operator& owner_;
  OperatorFailures* const failures_;
  const RecombineSettings settings_;
  Clock& clock_;
  const Pass pass_;
  Joiner joiner_;
};

}  // namespace alloy::otelcol::operators
