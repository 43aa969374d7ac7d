#include "queue/inspect.h"

#include <algorithm>
#include <optional>

#include "queue/cursor.h"
#include "queue/log.h"
#include "queue/open_batch.h"
#include "queue/segment.h"

namespace alloy::queue {
namespace {

// The first count has a record's main items, such as samples. A record with only other items, such
// as histograms, counts as one, since it still waits to be sent.
uint64_t main_items(const Counts& counts) { return std::max<uint64_t>(counts[0], 1); }

// A reader whose cursor is damaged gets everything again, and so does a queue without readers.
uint64_t first_waiting_sequence(FileSystem& files, const std::string& folder,
                                const std::vector<std::string>& names) {
  std::optional<uint64_t> first;
  for (const std::string& name : names) {
    if (!CursorFile::is_file_name(name)) continue;
    const auto loaded = CursorFile::load(files, folder + "/" + name);
    const uint64_t sequence = loaded && loaded->cursor ? loaded->cursor->sequence : 0;
    first = std::min(first.value_or(sequence), sequence);
  }
  return first.value_or(0);
}

// Calls `take` with each waiting record of each segment.
Result<> visit_waiting(FileSystem& files, const std::string& folder,
                       const std::function<Result<>(File&, const FoundRecord&)>& take) {
  TRY(const auto names, files.list(folder));
  const uint64_t first_waiting = first_waiting_sequence(files, folder, names);
  for (const std::string& name : names) {
    const auto first_in_file = parse_segment_file_name(name);
    if (!first_in_file) continue;
    const std::string path = folder + "/" + name;
    auto file = files.open(path, OpenMode::read_only);
    if (!file && files.is_missing(path)) continue;  // The segment was just finished and deleted.
    TRY(const auto segment, std::move(file));
    TRY(const uint64_t size, segment->size());
    for (uint64_t offset = 0;;) {
      TRY(const auto record, find_record(*segment, offset, size));
      if (!record) break;
      offset = record->end();
      // A reused file may still end with records of its previous segment. A record without a
      // payload was already finished when it was written.
      const RecordHeader& header = record->header;
      if (header.sequence >= std::max(first_waiting, *first_in_file) && header.payload_bytes > 0)
        TRY(take(*segment, *record));
    }
  }
  return {};
}

}  // namespace

bool is_queue_file_name(std::string_view name) {
  return parse_segment_file_name(name) || CursorFile::is_file_name(name) ||
         OpenBatch::is_file_name(name) || name == end_file_name ||
         // These files hold only metadata: finished records, a queue's location, the endpoints'
         // order.
         name.ends_with(".finished") || name.ends_with(".storage") || name == "endpoints" ||
         name == "spare" || name.ends_with(".in-hand") || name.ends_with(".withheld") ||
         name.ends_with(".direct") || name == "parked";
}

Result<uint64_t> count_waiting_items(FileSystem& files, const std::string& folder) {
  uint64_t items = 0;
  TRY(visit_waiting(files, folder, [&](File&, const FoundRecord& record) {
    items += main_items(record.header.info.total());
    return Result<>();
  }));
  TRY(const auto names, files.list(folder));
  for (const std::string& name : names) {
    if (!OpenBatch::is_file_name(name)) continue;
    const std::string path = folder + "/" + name;
    auto file = files.open(path, OpenMode::read_only);
    if (!file && files.is_missing(path)) continue;
    TRY(const auto batch, std::move(file));
    if (const Counts open = OpenBatch::peek(*batch); open != Counts{}) items += main_items(open);
  }
  return items;
}

Result<> for_each_waiting(FileSystem& files, const std::string& folder,
                          const std::function<void(const Record&)>& take) {
  return visit_waiting(files, folder, [&](File& file, const FoundRecord& record) -> Result<> {
    TRY(auto payload, read_payload(file, record));
    if (payload) take({record.header, *std::move(payload)});
    return {};
  });
}

}  // namespace alloy::queue
