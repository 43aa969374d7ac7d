#include "components/shared/file_tail/quiet_files.h"

#include <algorithm>
#include <sstream>
#include <unistd.h>

#include "base/file.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_detector.h"

namespace alloy::file_tail {
namespace {

constexpr std::string_view quiet_marks_name = "/quiet_marks";

// Fingerprints a file's content in advance, so that no file is read while ReadMarks is locked.
struct OldText {
  OldText(const FoundFile& file, int64_t size)
      : info(file.info),
        head(Head::of_file(file.bytes(), size)),
        print(Print::of_file(file.bytes(), size)) {}

  FileInfo info;
  Head head;
  Print print;
};

// An unfinished last line is read whole once it has its end. The encoding isn't known here, so a
// text with zeros, as in UTF-16, isn't searched.
int64_t end_of_old_lines(const FoundFile& file, int64_t size) {
  if (ends_line_at(file, size)) return size;
  const int64_t begin = std::max<int64_t>(size - header_bytes_max, 0);
  std::string text(static_cast<size_t>(size - begin), '\0');
  file.bytes().read(text.data(), text.size(), begin);
  const size_t end = text.rfind('\n') + 1;
  return text.contains('\0') || (end == 0 && begin > 0) ? size : begin + static_cast<int64_t>(end);
}

// Rotated files get new times when compressed, so only their text shows later that they are old.
std::vector<OldText> find_old_texts(Directories& directories, const std::string& path) {
  constexpr size_t noted_max = 8;
  const std::string log = behind_links(path);
  std::vector<OldText> texts;
  for (const FoundFile& file : find_between({directories, {log}}, 0, no_time_limit))
    if (file.info.size > 0 && is_clearly_rotated_name(name_in(log), name_in(file.path)))
      texts.emplace_back(file, file.text_size());
  if (texts.size() > noted_max) texts.erase(texts.begin(), texts.end() - noted_max);
  return texts;
}

std::optional<ReadMark> add_old_text(ReadMarks& marks, const std::string& path, const OldText& text,
                                     int64_t offset, int64_t begun_ns) {
  auto mark = marks.add({path, ""}, text.info.inode, text.head, offset,
                        {.begun_ns = begun_ns,
                         .born_ns = text.info.is_birth_known ? text.info.born_ns : 0,
                         .published = offset});
  if (mark) mark->set_print(text.print);
  return mark ? std::optional(*mark) : std::nullopt;
}

// Lines written after the saved position aren't old, even if the log went quiet again while the
// program was stopped. So the position stays valid until a target has resumed from it.
bool stays_valid(ReadMark mark, const FoundFile& log) {
  const bool is_same = is_same_file(log, mark.identity());
  if (is_same && log.info.modified_ns == mark.modified_ns()) return true;
  return mark.handed_on_ns() == 0 &&
         (is_same || log.info.modified_ns > std::max(mark.modified_ns(), mark.begun_ns()));
}

}  // namespace

void QuietFiles::note(const std::string& path, int64_t size) {
  if (common_ != nullptr) common_->note(path, size);
  if (folder_.empty() || compression_by_name(path) != Compression::none) return;
  enter_imported(path);
  const uint64_t key = ReadMarks::key_of(path);
  MutexLock lock(mutex_);
  if (std::exchange(seen_[key], {file_time_now(), size}).size == size) return;
  const std::vector<ReadMark> known = open() ? marks_->find_key(key) : std::vector<ReadMark>();
  lock.unlock();
  // Opening a pipe would wake its writer.
  if (!inspect(path).value_or(FileInfo()).is_regular) return;
  if (const auto log = known.empty() ? std::nullopt : open_found(path);
      log && stays_valid(known.back(), *log)) {
    if (ReadMark last = known.back(); last.handed_on_ns() != 0) last.set_handed_on_ns(0);
  } else if (!enter(path, size)) {
    lock.lock();
    seen_[key].size = -1;  // An impossible size makes the next file search try again.
  }
}

// Replaces the log's marks, and returns whether that was possible.
bool QuietFiles::enter(const std::string& path, int64_t size) {
  const auto folder = inspect(folder_of(behind_links(path)));
  const auto log = open_found(path);
  if (!folder || !log) return false;
  // We take the time from the folder, as a target does, because file times use its clock.
  int64_t begun = std::max(folder->changed_ns, log->info.born_ns);
  if (begun < file_time_now()) ++begun;
  OldText text(*log, size_of_text(log->bytes(), std::min(size, log->info.size)));
  const int64_t offset = end_of_old_lines(*log, text.print.end());
  MutexLock lock(mutex_);
  const auto directories = directories_;
  lock.unlock();
  const std::vector<OldText> rotated = find_old_texts(*directories, path);
  lock.lock();
  if (open() == nullptr) {
    auto created = ReadMarks::open(folder_ + std::string(quiet_marks_name));
    if (!created) return false;
    marks_ = *std::move(created);
  }
  for (const ReadMark mark : marks_->find_path(path)) marks_->free(mark);
  // The log's position is stored first, so that a kill never leaves only those of its rotated
  // files.
  auto mark = add_old_text(*marks_, path, text, offset, begun);
  if (!mark) return false;
  mark->set_modified_ns(size < log->info.size ? std::min(begun, log->info.modified_ns)
                                              : log->info.modified_ns);
  for (const OldText& each : rotated) {
    if (auto known = add_old_text(*marks_, path, each, 0, each.info.born_ns)) known->set_finished();
    marks_->set_newest(*mark);
  }
  seen_[ReadMarks::key_of(path)].at_ns = file_time_now();
  return true;
}

// Returns null if there are no marks. Most installations never need the file.
ReadMarks* QuietFiles::open() {
  const std::string path = folder_ + std::string(quiet_marks_name);
  if (std::exchange(is_looked_for_, true) || folder_.empty() || !inspect(path)) return marks_.get();
  if (auto opened = ReadMarks::open(path)) marks_ = *std::move(opened);
  if (marks_ == nullptr) return nullptr;
  // Stored offsets count as just seen, as new components may replace those of the last process.
  swept_ns_ = file_time_now();
  for (const uint64_t key : marks_->keys()) {
    const std::vector<ReadMark> marks = marks_->find_key(key);
    if (!marks.empty()) seen_[key].at_ns = marks.back().handed_on_ns() == 0 ? swept_ns_ : 0;
  }
  return marks_.get();
}

std::vector<ReadMark> QuietFiles::marks_of(uint64_t path_key, ReadMarks& heir) {
  if (open() == nullptr) return {};
  const auto seen = seen_.find(path_key);
  // The times of searches come from a clock that may lag behind that of the first start.
  const bool is_valid =
      seen != seen_.end() && seen->second.at_ns >= heir.first_run_ns() - file_time_grain_ns;
  return is_valid ? marks_->find_key(path_key) : std::vector<ReadMark>();
}

bool QuietFiles::hand_on(const PositionKey& key, ReadMarks& heir, const Filter& is_wanted) {
  enter_imported(key.path);
  const uint64_t path_key = ReadMarks::key_of(key.path);
  MutexLock lock(mutex_);
  std::vector<ReadMark> marks = marks_of(path_key, heir);
  lock.unlock();
  if (marks.empty()) return common_ != nullptr && common_->hand_on(key, heir, is_wanted);
  const bool is_taken = is_wanted(marks.back());
  lock.lock();
  marks = marks_of(path_key, heir);
  if (marks.empty() || (is_taken && !heir.copy(*marks_, marks, key))) return false;
  // The read records are kept for the other targets of the same file search.
  marks.back().set_handed_on_ns(file_time_now());
  seen_[path_key].size = -1;
  lock.unlock();
  if (common_ != nullptr) common_->hand_on(key, heir, [](ReadMark) { return false; });
  return is_taken;
}

std::vector<ReadMark> QuietFiles::find(const FoundFile& file, ReadMarks& heir) {
  std::vector<ReadMark> found = common_ ? common_->find(file, heir) : std::vector<ReadMark>();
  const MutexLock lock(mutex_);
  if (open() == nullptr) return found;
  for (const ReadMark mark : marks_->find_inode(file.info.inode))
    if (!is_other_file(file.info, mark.identity()) && !marks_of(mark.path_key(), heir).empty())
      found.push_back(mark);
  for (const std::string& log : original_paths(file.path))
    if (is_clearly_rotated_name(name_in(log), name_before_compression(file.path)))
      std::ranges::copy(marks_of(ReadMarks::key_of(log), heir), std::back_inserter(found));
  return found;
}

void QuietFiles::import(const std::string& folder) {
  const std::string path = folder + "/quiet_files";
  const auto text = read_file(path, file_bytes_max);
  if (!text) return;
  std::istringstream lines(*text);
  const MutexLock lock(mutex_);
  imported_files_.push_back(path);
  swept_ns_ = file_time_now();
  int64_t size = 0;
  for (uint64_t key = 0, bits = 0; lines >> key >> size >> bits && size >= 0;)
    imported_.try_emplace(key, size, bits);
}

// An imported entry only has a path's hash, so its read position is made once the path is found.
void QuietFiles::enter_imported(const std::string& path) {
  MutexLock lock(mutex_);
  const auto entry = imported_.extract(ReadMarks::key_of(path));
  if (!entry) return;
  const std::vector<ReadMark> known = open() ? marks_->find_path(path) : std::vector<ReadMark>();
  lock.unlock();
  const Print end = entry.mapped();
  const auto log = open_found(path);
  const bool is_intact = log && end.end() <= log->info.size && end.agrees(log->bytes());
  // A file search before this import may have mistaken newer lines for old ones.
  if (known.empty() || (is_intact && end.end() < known.back().print().end()))
    enter(path, is_intact ? end.end() : 0);
}

void QuietFiles::tidy() {
  const MutexLock lock(mutex_);
  directories_ = std::make_shared<Directories>();
  const bool is_due = Duration(file_time_now() - swept_ns_) >= discovery_time_max;
  if (is_due) imported_.clear();
  if (imported_.empty())
    for (const std::string& path : std::exchange(imported_files_, {})) ::unlink(path.c_str());
  if (open() == nullptr) return;
  (void)marks_->keep_file();  // On failure, positions stay in memory until the next try.
  if (!is_due) return;
  // Entries expire by the time of the last sweep, so that a long pause of the process removes none.
  const int64_t outdated = std::exchange(swept_ns_, file_time_now());
  std::erase_if(seen_, [&](const auto& entry) {
    mutex_.assume_held();
    if (entry.second.at_ns >= outdated) return false;
    for (const ReadMark mark : marks_->find_key(entry.first)) marks_->free(mark);
    return true;
  });
}

}  // namespace alloy::file_tail
