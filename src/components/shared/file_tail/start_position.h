// Reads a target's entry in positions.yml, and decides where reading starts.
#pragma once

#include <optional>

#include "components/shared/file_tail/turn.h"

namespace alloy::file_tail {

// Returns the saved position that a target's ReadMarks must agree with.
int64_t published_position(const PositionsFile& positions, const PositionKey& key);

// Returns the position of the target, also one of the older format; 0 if there is none.
int64_t stored_position(const Turn& turn);

// Gives a target without read positions those recorded while its log was ignored as too old, and
// returns whether there are any. `at_path` may be null. The call blocks.
bool take_quiet_marks(Turn& turn, const FoundFile* at_path);
// Returns the ReadMarks of logs ignored for their age, whose old text is skipped if `found` has it.
std::vector<ReadMark> find_quiet_marks(const Turn& turn, const FoundFile& found);

// Tells whether a log is so new that `tail_from_end` skips nothing of it.
bool is_young(const FileInfo& file, ReadMarks& marks);

// Says where to start in the first file of a target that has no stored read position.
struct StartPosition {
  int64_t offset = 0;
  int64_t skipped_bytes = 0;  // Reading starts after the last whole line in these first bytes.
  bool is_new = false;        // Recently rotated files are read too.
};
// Returns nothing if the file must be left alone, because its position can't be understood.
std::optional<StartPosition> find_start_position(Turn& turn, const FoundFile& found);

// Tells whether a compressed target's read positions show an archive that may have undelivered
// lines.
bool may_have_unread_archive(std::span<const ReadMark> marks);

}  // namespace alloy::file_tail
