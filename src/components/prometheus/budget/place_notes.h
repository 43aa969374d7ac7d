// Stores the admitted series of a budget as a sequence of notes: one with all series, and then one
// for each batch that has added more. The file and the copies in a cluster have this format, and
// sequences can be joined in any order.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"

namespace alloy::prometheus::budget {

struct Note {
  int64_t time_ms = 0;
  std::string places;  // The admitted series, encoded by Ledger::places().

  std::string encode() const;
};

// Returns false if it has stopped at a note that is damaged or cut off.
bool read_notes(std::string_view row, std::vector<Note>& out);

// All functions block, but append() and finish_rewrite() don't wait for the disk.
class PlaceFile {
 public:
  explicit PlaceFile(const std::string& folder) : path_(folder + "/places") {}

  // Reads the saved records; after an error, `out` has those before the damage. It fails if
  // restoring them would take more than `room_bytes` of memory.
  Result<> read(int64_t now_ms, std::vector<Note>& out, uint64_t room_bytes = UINT64_MAX) const;
  Result<> append(std::string_view notes) const;
  // Starts rewriting the file. It only changes at finish_rewrite(), which adds the newer entries.
  Result<> begin_rewrite(std::string_view notes) const;
  Result<> finish_rewrite(std::string_view later_notes) const;

 private:
  std::string path_;
};

}  // namespace alloy::prometheus::budget
