// The spans of traces that wait for their decision: in memory, and beyond a limit on disk.
//
// Those that are due first have waited longest and hardly get more spans, so they go to disk first.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/clock.h"
#include "components/otelcol/processor/tail_sampling/disk_room.h"
#include "components/otelcol/processor/tail_sampling/outline.h"
#include "components/otelcol/processor/tail_sampling/packed_spans.h"
#include "components/otelcol/processor/tail_sampling/phrase_book.h"
#include "components/otelcol/processor/tail_sampling/senders.h"
#include "components/otelcol/processor/tail_sampling/trace_key.h"

namespace alloy::otelcol::tail_sampling {

struct Spans {
  std::string encoded;
  Outline outline;
  uint8_t hops = 0;  // How many nodes have forwarded the spans.
  SenderShares senders = {};
};

// The class isn't thread-safe.
class WaitingTraces {
 public:
  explicit WaitingTraces(std::string folder) : disk_(std::move(folder)) {}

  void set_disk_limit(uint64_t bytes_max) { disk_.set_limit(bytes_max); }

  size_t size() const { return traces_.size(); }
  int64_t spans() const { return spans_; }
  size_t on_disk() const { return on_disk_; }
  // Spans are compressed, so they take less in memory and on disk than on the wire.
  uint64_t memory_bytes() const { return memory_bytes_; }
  uint64_t disk_bytes() const { return disk_.bytes(); }
  bool has(const TraceKey& key) const { return traces_.contains(key); }
  std::vector<TraceKey> keys() const;
  // Returns the size of all its spans as they came; 0 if the trace doesn't wait.
  uint64_t bytes_of(const TraceKey& key) const;
  // These three need a waiting trace. append_spans() fails if it can't be read from disk.
  const Outline& outline_of(const TraceKey& key) const { return traces_.at(key)->outline; }
  const SenderShares& senders_of(const TraceKey& key) const { return traces_.at(key)->senders; }
  Result<> append_spans(const TraceKey& key, std::string& out) const;

  // Adds spans to a trace, whose earliest `due` time counts. Returns its new size, as bytes_of().
  uint64_t add(const TraceKey& key, const Spans& spans, SteadyTime due);
  // Returns the trace that is due first, if it is due at `by`.
  std::optional<TraceKey> first_due(SteadyTime by = SteadyTime::max());

  struct Taken {
    Spans spans;
    SteadyTime due;
  };
  // Removes a trace and gives what it had. Fails if there is none, or if the disk doesn't return
  // it.
  Result<Taken> take(const TraceKey& key);
  // Removes a trace without reading it, and returns its number of spans.
  int64_t drop(const TraceKey& key);

  // Writes spans to disk until at most `memory_bytes_max` are left in memory, or there is nothing
  // to write. Fails with ErrorKind::full if there is no room for more.
  Result<> move_to_disk(uint64_t memory_bytes_max);

 private:
  struct Waiting {
    std::shared_ptr<PhraseBook> book;  // The dictionary that shortens the trace's spans.
    PackedSpans in_memory;             // The spans that came after those on disk.
    std::vector<DiskRoom::Piece> on_disk;
    SenderShares senders;
    uint64_t bytes = 0;
    uint64_t shortened_bytes = 0;
    Outline outline;
    SteadyTime due;
    bool is_being_written = false;
    uint8_t hops = 0;
  };
  // A flat hash table detects a new trace without reading the memory of other traces.
  using Traces = boost::unordered_flat_map<TraceKey, std::unique_ptr<Waiting>, TraceKeyHash>;
  // The traces with one deadline. Keys of removed or rescheduled traces are skipped.
  struct Moment {
    std::vector<TraceKey> keys;
    size_t next = 0;          // The keys before this index are done.
    bool is_on_disk = false;  // All of these traces are on disk.
  };

  const std::shared_ptr<PhraseBook>& book_for_new_trace();
  static void add_senders(Waiting& waiting, const Spans& spans);
  void forget(Traces::iterator trace);
  Result<> write(std::vector<Waiting*>& traces);

  Traces traces_;
  std::map<SteadyTime, Moment> moments_;
  std::shared_ptr<PhraseBook> book_;
  std::weak_ptr<PhraseBook> former_book_;
  mutable std::string room_;  // A reused buffer for a trace's shortened form.
  DiskRoom disk_;
  int64_t spans_ = 0;
  uint64_t memory_bytes_ = 0;
  size_t on_disk_ = 0;  // The number of traces with spans on disk.
};

}  // namespace alloy::otelcol::tail_sampling
