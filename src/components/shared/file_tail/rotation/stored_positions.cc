#include "components/shared/file_tail/rotation/stored_positions.h"

#include <filesystem>

#include "base/system/private_storage.h"

namespace alloy::file_tail {
namespace {

// Adds the positions that a kill has kept from being saved.
void add_unsaved(const StoredPositions& stored) {
  if (!stored.marks->are_ahead_of_positions()) return;
  for (const PositionKey& key : stored.marks->new_logs().candidates()) {
    const std::vector<ReadMark> marks = stored.marks->find(key);
    if (!marks.empty() && marks.back().handed_on_ns() == 0 && !stored.positions->get(key))
      stored.positions->put(key, std::to_string(marks.back().offset()));
  }
}

}  // namespace

Result<StoredPositions> StoredPositions::open(const std::string& folder,
                                              outgoing::StoredData* stored,
                                              const std::string& legacy) {
  TRY(make_private_folder(folder));
  const std::string path = folder + "/positions.yml";
  StoredPositions opened;
  TRY(opened.positions, legacy.empty() ? PositionsFile::open(path, stored)
                                       : PositionsFile::open(path, stored, legacy));
  TRY(opened.marks, ReadMarks::open(folder + "/read_marks", opened.positions->text_hash()));
  if (const auto saved = inspect(path)) opened.marks->note_positions_time(saved->modified_ns);
  add_unsaved(opened);
  return opened;
}

Result<> StoredPositions::save(PositionsFile::Origin origin) const {
  TRY(positions->save([&](uint64_t text) { marks->set_publishing(text); }, origin));
  marks->set_published(positions->text_hash());
  return {};
}

// The merge is idempotent, so it is simply repeated after a kill.
Result<> StoredPositions::absorb(const std::string& folder) const {
  if (!inspect(folder)) return {};
  TRY(const StoredPositions other, open(folder, nullptr));
  TRY(marks->absorb(*other.marks));
  for (const auto& [key, position] : other.positions->all()) positions->put(key, position);
  TRY(save(PositionsFile::Origin::taken_over));
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (error) return fail("remove " + folder + ": " + error.message());
  return {};
}

}  // namespace alloy::file_tail
