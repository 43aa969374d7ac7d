// Reads a target's entry in positions.yml, and decides where reading starts.
#pragma once

#include <optional>

#include "components/shared/file_tail/turn.h"

namespace alloy::file_tail {

// Returns the position that the marks of a target must agree with.
int64_t published_position(const PositionsFile& positions, const PositionKey& key);

// Returns the position of the target, also one of the older format; 0 if there is none.
int64_t stored_position(const Turn& turn);

// Gives a target without marks those that its log has got while it was left out for its age, and
// returns whether there are any. `at_path` may be null. The call blocks.
bool take_quiet_marks(Turn& turn, const FoundFile* at_path);
// Returns the marks of logs left out for their age, whose old text is skipped if `found` has it.
std::vector<ReadMark> find_quiet_marks(const Turn& turn, const FoundFile& found);

// Tells whether a log is so new that `tail_from_end` skips nothing of it.
bool is_young(const FileInfo& file, ReadMarks& marks);

// Says where to begin the first file of a target that has no marks.
struct StartPosition {
  int64_t offset = 0;
  int64_t skipped_bytes = 0;  // Reading begins after the last whole line in this many bytes.
  bool is_new = false;        // Recently rotated files are read too.
};
// Returns nothing if the file must be left alone, because its position can't be understood.
std::optional<StartPosition> find_start_position(Turn& turn, const FoundFile& found);

// Tells whether, by the marks of a compressed target, one of its archives may have undelivered
// text.
bool may_have_unread_archive(std::span<const ReadMark> marks);

}  // namespace alloy::file_tail
