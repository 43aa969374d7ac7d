#include "components/otelcol/shared/exporting/queue_folder.h"

#include <filesystem>

#include <climits>

#include "components/otelcol/shared/batches/batch_file.h"
#include "queue/reader.h"

namespace alloy::otelcol {
namespace {

std::string storage_note_of(const QueueFolder& folder) { return folder.own + ".storage"; }

std::string read_storage_note(const QueueFolder& folder) {
  const auto file = folder.files.open(storage_note_of(folder), queue::OpenMode::read_only);
  if (!file) return {};
  std::string path(PATH_MAX, '\0');
  path.resize((*file)->read_at(0, path).value_or(0));
  return path;
}

Result<> write_storage_note(const QueueFolder& folder) {
  TRY(folder.files.remove(storage_note_of(folder)));
  if (folder.stored.empty()) return {};
  TRY(folder.files.create_folder(std::filesystem::path(folder.own).parent_path()));
  TRY(const auto file, folder.files.open(storage_note_of(folder), queue::OpenMode::create));
  const std::string_view parts[] = {folder.stored};
  return file->write_at(0, parts);
}

// Returns the folders that exist besides the present one.
std::vector<std::string> other_folders(const QueueFolder& folder) {
  std::vector<std::string> all = folder.former;
  all.push_back(folder.own);
  all.push_back(read_storage_note(folder));
  std::erase_if(all, [&](const std::string& path) {
    std::error_code ignored;
    return path.empty() || path == folder.path() || folder.files.is_missing(path) ||
           std::filesystem::equivalent(path, folder.path(), ignored);
  });
  return all;
}

Result<> move_records(queue::FileSystem& files, const std::string& from, queue::Log& to,
                      otlp::Signal signal, const Logger& logger) {
  TRY(const auto former, queue::Log::open({.folder = from,
                                           .limits = {.bytes_max = UINT64_MAX / 2},
                                           .files = &files,
                                           .logger = logger}));
  former->add_reader(exporter_reader);
  recover_batch_files(*former, files, signal, logger);
  const auto reader = former->reader(exporter_reader);
  for (;;) {
    TRY(const auto record, reader->next());
    if (!record) break;
    // The rest follows at the next start.
    if (!to.has(to.append(record->header.info, record->payload)))
      return fail("the disk takes no more");
    reader->acknowledge(record->header.sequence);
  }
  for (const queue::Counts& lost : reader->dropped()) to.lose(lost);
  return queue::Log::destroy(files, from);
}

}  // namespace

bool QueueFolder::exists() const {
  return !files.is_missing(path()) || !other_folders(*this).empty();
}

void QueueFolder::take_over(queue::Log& log, otlp::Signal signal, const Logger& logger) const {
  for (const std::string& other : other_folders(*this)) {
    if (const auto moved = move_records(files, other, log, signal, logger); !moved) {
      logger.warn("can't send all that waits in the former folder of the queue",
                  {{"folder", other}, {"err", moved.error()}});
      return;
    }
  }
  if (read_storage_note(*this) == stored) return;
  if (const auto noted = write_storage_note(*this); !noted)
    logger.warn("can't note where the queue is stored", {{"err", noted.error()}});
}

Result<> QueueFolder::destroy() const {
  TRY(files.remove(storage_note_of(*this)));
  return files.is_missing(path()) ? Result<>() : queue::Log::destroy(files, path());
}

}  // namespace alloy::otelcol
