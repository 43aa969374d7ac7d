// Opens the positions and read marks that a component has stored in earlier runs.
#pragma once

#include <memory>
#include <string>

#include "components/shared/file_tail/rotation/read_marks.h"

namespace alloy::file_tail {

struct StoredPositions {
  // `legacy` names a file in Promtail's format, or is empty. Blocks.
  static Result<StoredPositions> open(const std::string& folder, outgoing::StoredData* stored,
                                      const std::string& legacy = {});
  // Writes positions.yml, and lets the marks recognise its text. The call blocks.
  Result<> save(PositionsFile::Origin origin = PositionsFile::Origin::read) const;
  // Merges the positions and marks of another folder, if it exists, and removes it. The call
  // blocks.
  Result<> absorb(const std::string& folder) const;

  std::shared_ptr<PositionsFile> positions;
  std::shared_ptr<ReadMarks> marks;
};

}  // namespace alloy::file_tail
