// Opens a log and recovers what an earlier process, a crash or a failing disk left in the folder.
#include <algorithm>

#include <fmt/format.h>

#include "queue/log.h"
#include "queue/segment.h"

namespace alloy::queue {

Result<std::shared_ptr<Log>> Log::open(Options options) {
  std::shared_ptr<Log> log(new Log(std::move(options)));
  TRY(log->options_.files->create_folder(log->options_.folder));
  TRY(log->recover());
  return log;
}

std::shared_ptr<Log> Log::open_anyway(Options options) {
  auto opened = open(options);
  if (opened) return *std::move(opened);
  std::shared_ptr<Log> log(new Log(std::move(options)));
  const MutexLock lock(log->mutex_);
  log->folder_problem_ = std::move(opened).error();
  log->failing_ = true;  // The log's owner reports the error, so the log doesn't.
  return log;
}

Result<> Log::check_folder() const {
  const MutexLock lock(mutex_);
  if (folder_problem_) return std::unexpected(*folder_problem_);
  return {};
}

// A folder that becomes usable late is only used if empty. Old files wait for the next start, as
// they have their own sequence numbers.
void Log::use_folder_if_new() {
  if (!folder_problem_ || !options_.files->create_folder(options_.folder)) return;
  const auto names = options_.files->list(options_.folder);
  if (names && names->empty()) folder_problem_.reset();
}

Result<> Log::recover() {
  const MutexLock lock(mutex_);
  // An old spare file is deleted: if other files were lost, its records could pass for new ones.
  has_spare_ = true;
  remove_spare();
  TRY(const auto names, options_.files->list(options_.folder));
  for (const std::string& name : names) {
    if (const auto sequence = parse_segment_file_name(name)) recover_segment(name, *sequence);
  }
  recover_end();
  for (const std::string& name : names) {
    if (CursorFile::is_file_name(name)) recover_cursor(name);
  }
  has_no_cursors_ = readers_.empty() && lost_cursors_.empty() && !segments_.empty();
  TRY(align_cursors());
  first_own_sequence_ = next_sequence_;
  if (lost_cursors_.empty()) remove_passed();
  return {};
}

// A cursor may be ahead of the segments: their records were never written, or went with a loss of
// power.
Result<> Log::align_cursors() {
  const auto raise_end_to = [this](const Cursor& cursor) {
    mutex_.assume_held();
    if (cursor.sequence <= next_sequence_) return;
    next_sequence_ = cursor.sequence;
    for (size_t i = 0; i < count_kinds; ++i) counted_[i] = std::max(counted_[i], cursor.counted[i]);
  };
  if (readers_.empty()) return {};
  const auto sequence_of = [](const auto& each) { return each.second->progress.cursor().sequence; };
  // Records that only some readers finished are recovered from their open batch with new numbers.
  // Without the end position's file they may be lost, and the other readers must count them.
  raise_end_to((end_file_ ? std::ranges::min_element(readers_, {}, sequence_of)
                          : std::ranges::max_element(readers_, {}, sequence_of))
                   ->second->progress.cursor());
  for (const auto& [key, reader] : readers_) {
    TRY(recover_withheld(key));
    const std::string path = path_of(finished_file_name(key));
    const std::vector<RecordRange> finished = load_finished(*options_.files, path);
    (void)options_.files->remove(path);
    if (reader->progress.cursor().sequence > next_sequence_) {
      reader->progress = Progress({next_sequence_, counted_});
      store_cursor(*reader);
    } else if (!finished.empty() && finished.back().end.sequence <= next_sequence_) {
      reader->progress.set_finished(finished);
    }
  }
  return {};
}

// Restores the records that the last segment should have contained but were cut off or deleted.
// Readers that reach the hole count them.
void Log::recover_end() {
  const std::string path = path_of(end_file_name);
  auto loaded = CursorFile::load(*options_.files, path);
  if (!loaded || !loaded->cursor) {
    if (!loaded && loaded.error().kind() == ErrorKind::not_found) return;
    options_.logger.error("the file that says where the queue ends is damaged", {{"file", path}});
    ++stats_.damages;
    return;
  }
  end_file_ = std::move(loaded->file);
  const Cursor& end = *loaded->cursor;
  if (end.sequence <= next_sequence_) return;
  next_sequence_ = end.sequence;
  for (size_t i = 0; i < count_kinds; ++i) counted_[i] = std::max(counted_[i], end.counted[i]);
}

// Segments come in rising order, so the last one says where the log ends.
void Log::recover_segment(const std::string& name, uint64_t named_sequence) {
  const std::string path = path_of(name);
  auto file = options_.files->open(path, OpenMode::read_only);
  Result<SegmentSummary> summary =
      file ? summarize_segment(**file, named_sequence) : std::unexpected(file.error());
  if (!summary) {
    options_.logger.error("cannot read a queue segment",
                          {{"file", path}, {"err", summary.error()}});
    ++stats_.damages;
    next_sequence_ = std::max(next_sequence_, named_sequence + 1);  // Never reuse this file name.
    return;
  }
  if (!summary->header) ++stats_.damages;
  if (!summary->last) {
    // The segment has no readable record. The reader that reaches the hole counts the loss.
    (void)options_.files->remove(path);
    next_sequence_ = std::max(next_sequence_, named_sequence);
    return;
  }
  Segment segment{.path = path,
                  .first_sequence = named_sequence,
                  .end_sequence = named_sequence,
                  .created_at = summary->first->header.appended_at,
                  .appended_at = summary->first->header.appended_at,
                  .counted_before = summary->header ? summary->header->counted_before
                                                    : summary->first->header.counted_before,
                  .bytes = summary->end};
  const RecordHeader& last = summary->last->header;
  segment.end_sequence = last.sequence + 1;
  segment.appended_at = last.appended_at;
  // The next sequence must also exceed the file's name, so that no two segments share a file.
  next_sequence_ = std::max({next_sequence_, named_sequence + 1, segment.end_sequence});
  counted_ = last.counted_after();
  bytes_ += segment.bytes;
  segments_.push_back(std::move(segment));
}

void Log::recover_cursor(const std::string& name) {
  const std::string path = path_of(name);
  auto loaded = CursorFile::load(*options_.files, path);
  if (!loaded) {
    options_.logger.error("cannot read a queue cursor; sending everything again",
                          {{"file", path}, {"err", loaded.error()}});
    ++stats_.damages;
    (void)options_.files->remove(path);
    lost_cursors_.insert(name);
    return;
  }
  auto state = std::make_shared<ReaderState>();
  state->key = loaded->key;
  state->file = std::move(loaded->file);
  state->appended = std::make_shared<Event>();
  if (loaded->cursor) {
    state->progress = Progress(*loaded->cursor);
    state->stored = loaded->cursor;
  } else {
    // The reader restarts at the oldest record, because duplicates are better than loss.
    options_.logger.error("a queue cursor is damaged; sending everything again", {{"file", path}});
    ++stats_.damages;
    state->progress = Progress(oldest());
  }
  readers_[state->key] = std::move(state);
}

}  // namespace alloy::queue
