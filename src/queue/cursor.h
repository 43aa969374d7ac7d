// Stores the position of a reader in its own file. The two slots are written in turn, so an
// incomplete write loses one step but never the whole cursor.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/error.h"
#include "queue/file_system.h"
#include "queue/record.h"

namespace alloy::queue {

struct Cursor {
  uint64_t sequence = 0;  // The next record to deliver; everything before it is done with.
  Counts counted = {};    // The number of items in the log before `sequence`.

  bool operator==(const Cursor&) const = default;
};

// The records from one position up to another.
struct RecordRange {
  Cursor begin;
  Cursor end;
};

// A file beside that of a cursor names the later records that the reader has finished, so that they
// aren't repeated after a clean stop. It is only a hint: without it, nothing is lost.
std::string finished_file_name(std::string_view key);
Result<> store_finished(FileSystem& files, const std::string& path,
                        std::span<const RecordRange> all);
// Returns nothing if the file is missing or damaged.
std::vector<RecordRange> load_finished(FileSystem& files, const std::string& path);

// A reader that leads to several destinations keeps the records before `until` from one of them.
struct Withheld {
  uint64_t destination = 0;
  Cursor until;
};
std::string withheld_file_name(std::string_view key);
Result<> store_withheld(FileSystem& files, const std::string& path, std::span<const Withheld> all);
// Loads which records are withheld from a reader. A missing file means none; a damaged one fails.
Result<std::vector<Withheld>> load_withheld(FileSystem& files, const std::string& path);

class CursorFile {
 public:
  // The result of load(). A missing `cursor` means that both slots of the file are damaged.
  struct Loaded {
    std::string key;
    std::optional<Cursor> cursor;
    std::unique_ptr<CursorFile> file;
  };

  static std::string file_name(std::string_view key);
  static bool is_file_name(std::string_view name);

  static Result<std::unique_ptr<CursorFile>> create(FileSystem& files, const std::string& path,
                                                    std::string_view key, const Cursor& cursor);
  static Result<Loaded> load(FileSystem& files, const std::string& path);

  Result<> store(const Cursor& cursor);
  Result<> sync() { return file_->sync(); }

 private:
  CursorFile(std::unique_ptr<File> file, uint64_t generation)
      : file_(std::move(file)), generation_(generation) {}

  std::unique_ptr<File> file_;
  // The generation of the newest slot. Its lowest bit is the index of the slot.
  uint64_t generation_;
};

}  // namespace alloy::queue
