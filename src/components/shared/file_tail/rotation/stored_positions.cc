#include "components/shared/file_tail/rotation/stored_positions.h"

#include <charconv>
#include <filesystem>

#include <fmt/format.h>

#include "base/system/private_storage.h"
#include "components/shared/file_tail/rotation/archives.h"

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

// Another program knows an archive only by its path, and each rotation since has moved it on to the
// next number. So its position moves along, and a younger archive gets none.
void follow_archives(PositionsFile& positions, int64_t saved_ns) {
  const auto is_younger = [&](const std::string& path) {
    const auto info = inspect(path);
    return info && info->is_birth_known && info->born_ns >= saved_ns + second_ns;
  };
  Positions moved;
  for (const auto& [key, position] : positions.all()) {
    // In a folder newer than the saved positions, all files are copies, so their times say nothing.
    if (compression_by_name(key.path) == Compression::none || is_younger(folder_of(key.path)))
      continue;
    const std::string_view path = key.path;
    const size_t end = path.rfind('.');
    const size_t begin = path.substr(0, end).rfind('.') + 1;
    const auto with_number = [&](int each) {
      return fmt::format("{}{}{}", path.substr(0, begin), each, path.substr(end));
    };
    uint16_t number = 0;
    std::from_chars(path.data() + begin, path.data() + end, number);
    int rotations = 0;
    // The first archive has the number 0 or 1, or one more with `delaycompress`.
    for (int each = 0; with_number(number) == path; ++each) {
      if (is_younger(with_number(each)))
        ++rotations;
      else if (each >= 2)
        break;
    }
    if (rotations > 0 || is_younger(key.path)) positions.remove(key);
    if (rotations > 0) moved[{with_number(number + rotations), key.labels}] = position;
  }
  for (const auto& [key, position] : moved) positions.put(key, position);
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
  if (const auto saved = inspect(path)) {
    opened.marks->note_positions_time(saved->modified_ns);
    if (opened.marks->inherited_ns() == saved->modified_ns)
      follow_archives(*opened.positions, saved->modified_ns);
  }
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
