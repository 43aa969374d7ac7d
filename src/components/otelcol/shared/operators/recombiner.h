// Puts records together that belong to one: lines of a stack trace, or parts of a long line.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/operators/operator.h"

namespace alloy::otelcol::operators {

struct RecombineSettings {
  Field field = Field::body();                       // The field that is combined.
  std::string between = "\n";                        // and what stands between.
  Field source = Field::attribute("log.file.path");  // Records of different sources stay apart.
  std::optional<Field> stream;  // So do those of different streams of one source.
  bool matches_first = false;   // A match is the first one of its group, rather than the last.
  bool keeps_newest = false;    // Decides whether the other fields come from the last record.
  size_t entries_max = 1000;    // 0: no limit.
  size_t unmatched_max = 100;  // The maximum number of records in a group without a match; 0: none.
  size_t sources_max = 1000;
  int64_t bytes_max = 0;  // 0: no limit.
  Duration timeout = 5s;
};

class Recombiner {
 public:
  using Pass = std::function<void(Entry& entry, Batch& batch)>;
  Recombiner(RecombineSettings settings, Clock& clock, Pass pass)
      : settings_(std::move(settings)), clock_(clock), pass_(std::move(pass)) {}

  void add(Entry& entry, bool is_match, Batch& batch);
  // Passes on the groups that were begun before `begun_before`.
  void flush(SteadyTime begun_before, Batch& batch);
  Duration timeout() const { return settings_.timeout; }

 private:
  struct Group {
    Scratch scratch{1024};
    Entry entry;
    std::string text;
    size_t count = 0;
    bool has_match = false;
    SteadyTime begun_at;
    std::vector<DeliveryPointer> deliveries;
  };
  using Groups = std::map<std::string, std::unique_ptr<Group>, std::less<>>;

  Groups::iterator pass_on(Groups::iterator group, Batch& batch);

  const RecombineSettings settings_;
  Clock& clock_;
  const Pass pass_;
  Groups groups_;  // The key is the source.
};

}  // namespace alloy::otelcol::operators
