// The unit of data in a logs pipeline: one batch for each chunk that a source has read.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "signals/delivery.h"
#include "signals/labels.h"
#include "signals/series.h"

namespace alloy {

// A line and what is known about it; as in a push request of Loki. Small, so that a stage copies
// the entries of a batch, changes or leaves out some, and passes the copies on: text is not copied.
struct LogEntry {
  // The labels of the stream, interned in the program's SeriesStore like those of metrics (here
  // values may be empty). One address means one label set, so what a stage or writer makes of it
  // can be remembered by slot() and uid(). Consecutive entries usually have the same.
  const Series* labels = nullptr;
  int64_t timestamp_ns = 0;
  std::string_view line;  // The line without its line break.
  std::span<const Label> structured_metadata;
  std::span<const Label> parsed;
};

// Lines, labels and all spans are borrowed from the sender during the call. A receiver that keeps
// entries must copy their text and acquire their series. The lines usually lie in one chunk of the
// sender's memory. Entries are in the order in which they were read.
struct LogBatch {
  std::span<const LogEntry> entries;
  // The batch's acknowledgement, which a component holds until the entries it keeps are durable. It
  // is null if no source waits for it.
  DeliveryPointer delivery;
  int64_t read_at_ns = 0;  // When the source read the entries; 0 if unknown.
  // The source has stored the entries for certain destinations, which it checks before each
  // attempt.
  bool is_stored = false;

  bool empty() const { return entries.empty(); }
};

}  // namespace alloy
