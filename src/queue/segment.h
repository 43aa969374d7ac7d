// Reading records out of a segment file that may be damaged anywhere.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "queue/file_system.h"
#include "queue/record.h"

namespace alloy::queue {

// Names a segment after its first record ("00000000000000a1.segment"), so that names sort by age.
std::string segment_file_name(uint64_t first_sequence);
std::optional<uint64_t> parse_segment_file_name(std::string_view name);

struct FoundRecord {
  RecordHeader header;
  uint64_t payload_offset = 0;

  uint64_t end() const { return payload_offset + header.payload_bytes; }
};

// Returns the first record at or after `offset` that has an undamaged header and ends at or before
// `limit`, or an empty result. Damaged bytes are skipped. Fails only if reading fails.
Result<std::optional<FoundRecord>> find_record(File& file, uint64_t offset, uint64_t limit);

// Returns the payload, or nothing if it is damaged. The memory of `buffer` is reused for it.
Result<std::optional<std::string>> read_payload(File& file, const FoundRecord& record,
                                                std::string buffer = {});

// The result of scanning all headers of a segment.
struct SegmentSummary {
  std::optional<SegmentHeader> header;
  std::optional<FoundRecord> first;
  std::optional<FoundRecord> last;  // The last record with an undamaged payload, if there is one.
  uint64_t end = 0;  // The offset at which the data ends. A reused file may be longer.
};

// `first_sequence` is the one in the file's name.
Result<SegmentSummary> summarize_segment(File& file, uint64_t first_sequence);

}  // namespace alloy::queue
