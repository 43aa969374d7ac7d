#include "components/shared/file_tail/rotation/file_chain.h"

#include <algorithm>
#include <set>
#include <unistd.h>

#include "base/contains.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/log_traces.h"
#include "components/shared/file_tail/start_position.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {
namespace {

// This many finished files are remembered, plus one for each rotated file that exists.
constexpr size_t finished_max = 16;

}  // namespace

FileChain::~FileChain() {
  for (const auto& file : files_) turn_.environment.open_files.remove(file->mark());
}

bool FileChain::has(ReadMark mark) const {
  return std::ranges::any_of(files_, [&](const auto& file) { return file->mark() == mark; });
}

bool FileChain::is_written() const {
  return std::ranges::any_of(files_, [](const auto& file) {
    if (!file->is_open() || file->has_ended()) return false;
    // If writers can't be detected, the file stays open for as long as it grows.
    return has_writer(file->descriptor()).value_or(file->links() > 0);
  });
}

ReadHistory FileChain::history() const {
  ReadHistory history{.is_compressed = turn_.is_compressed()};
  for (const auto& file : files_) {
    history.files.push_back(file->known());
    if (file != files_.back())
      history.modified_ns = std::max(history.modified_ns, file->modified_ns());
  }
  for (const ReadMark mark : finished_) {
    if (!mark.is_possible_copy()) history.finished.push_back(mark.identity());
    history.modified_ns = std::max(history.modified_ns, mark.modified_ns());
  }
  return history;
}

std::function<void()> FileChain::waker() const {
  return [tail = turn_.tail.weak_from_this(), &environment = turn_.environment] {
    if (auto alive = tail.lock()) environment.wake(std::move(alive));
  };
}

void FileChain::append(ReadMark mark) {
  files_.push_back(std::make_unique<LogFile>(turn_.environment.read, mark, waker(), identity_));
  turn_.environment.open_files.add(mark, turn_.tail.weak_from_this());
}

bool FileChain::load() {
  ReadMarks& marks = turn_.marks();
  std::vector<ReadMark> known = marks.find(turn_.key);
  if (known.empty()) return false;
  if (!marks.agree(known.back(), published_position(turn_.environment.positions, turn_.key))) {
    turn_.logger().info("positions.yml was changed by somebody else", {{"path", turn_.key.path}});
    for (const ReadMark mark : known) marks.free(mark);
    return false;
  }
  for (const ReadMark mark : known) {
    if (mark.is_finished())
      finished_.push_back(mark);
    else
      append(mark);
  }
  if (known.back().handed_on_ns() != 0) known.back().set_handed_on_ns(0);
  turn_.state.set_current(known.back());
  return true;
}

bool FileChain::load_from_other_labels() {
  ReadMarks& marks = turn_.marks();
  PositionsFile& positions = turn_.environment.positions;
  const std::string& path = turn_.key.path;
  const std::vector<PositionKey> present = turn_.environment.keys_of(path);
  std::vector<ReadMark> left = marks.find_path(path);
  std::set<uint64_t> owned;
  for (const PositionKey& key : present) owned.insert(ReadMarks::key_of(key.labels));
  // A reader that has just got other labels may not have moved its marks yet.
  for (const ReadMark mark : left)
    if (turn_.environment.open_files.has(mark)) owned.insert(mark.labels_key());
  std::erase_if(left, [&](ReadMark mark) { return owned.contains(mark.labels_key()); });
  const auto take = [&](const std::vector<ReadMark>& known, const PositionKey& entry) {
    for (const ReadMark mark : known) marks.move(mark, turn_.key);
    positions.remove(entry);
    return load();
  };
  for (const auto& [other, position] : positions.all_of(path)) {
    const uint64_t labels = ReadMarks::key_of(other.labels);
    if (std::erase_if(left, [&](ReadMark mark) { return mark.labels_key() == labels; }) == 0)
      continue;
    const std::vector<ReadMark> known = marks.find(other);
    if (!known.empty() && marks.agree(known.back(), published_position(positions, other)))
      return take(known, other);
  }
  // Marks have no entry in positions.yml after a kill, or if their log was missing for a while.
  if (left.empty() || left.back().handed_on_ns() != 0 || !marks.are_ahead_of_positions())
    return false;
  const uint64_t labels = left.back().labels_key();
  std::erase_if(left, [&](ReadMark mark) { return mark.labels_key() != labels; });
  for (const auto& [other, position] : positions.all_of(path))
    if (!contains(present, other) && marks.find(other).empty()) positions.remove(other);
  return take(left, turn_.key);
}

void FileChain::move_to(const PositionKey& key) {
  for (const auto& file : files_) turn_.marks().move(file->mark(), key);
  for (const ReadMark mark : finished_) turn_.marks().move(mark, key);
  turn_.marks().set_followed(key, true);
  is_noted_ = false;
}

bool FileChain::open(LogFile& file, FoundFile found) {
  if (const auto opened =
          file.open({found.path, std::move(found.file), found.info}, turn_.settings->read);
      !opened) {
    turn_.report_once("failed to run tailer", opened.error().message());
    turn_.failed = found.info;
    return false;
  }
  // While a copy is open instead of the original, another file may reuse the stored inode.
  turn_.environment.open_files.set_open(file.mark(), file.open_inode() == file.mark().inode());
  // No notification reports a rotation that happened before the file was watched.
  if (found.path == turn_.key.path && !note_place(found.info.inode)) turn_.has_news = true;
  turn_.logger().debug("start tailing file", {{"path", turn_.key.path},
                                              {"found_at", found.path},
                                              {"inode", found.info.inode.number},
                                              {"position", file.position()},
                                              {"size", found.info.size}});
  return true;
}

bool FileChain::note_place(Inode at_path) {
  const uint64_t place = place_of(turn_.key.path);
  if (!turn_.state.is_at_path(at_path)) return false;
  turn_.marks().set_place(turn_.key.path, place);
  turn_.marks().set_followed(turn_.key, true);
  return true;
}

bool FileChain::add(FoundFile found, int64_t offset, int64_t begun_ns, const Identity& content) {
  if (offset == 0 && turn_.is_compressed()) offset = known_text_size(found);
  // positions.yml still has the position of the target's previous file.
  const std::optional<ReadMark> current = turn_.state.current();
  const int64_t published =
      current ? current->published() : published_position(turn_.environment.positions, turn_.key);
  const bool is_content_there = content.print.end() <= found.info.size;
  auto mark = turn_.marks().add(turn_.key, found.info.inode,
                                is_content_there ? content.head : Head(), offset,
                                {.begun_ns = begun_ns,
                                 .born_ns = found.info.is_birth_known ? found.info.born_ns : 0,
                                 .publishing = current ? current->publishing() : published,
                                 .published = published});
  if (!mark) {
    turn_.report_once("failed to tail file", mark.error().message());
    return false;
  }
  if (is_content_there) mark->set_print(content.print);
  mark->set_modified_ns(found.info.modified_ns);
  append(*mark);
  if (!open(last(), std::move(found))) {
    turn_.environment.open_files.remove(*mark);
    last().ledger()->abandon();
    files_.pop_back();
    turn_.marks().free(*mark);
    return false;
  }
  show();
  return true;
}

void FileChain::add_all(std::vector<Unread> unread) {
  OpenFiles& open_files = turn_.environment.open_files;
  for (auto& [file, offset] : unread) {
    const auto taking = open_files.lock_taking(turn_.settings->read.compression);
    // Skip a file that another target has begun meanwhile. The path can't tell: an archive's target
    // may ignore it, or another file may be there by now. An unpacked file has no links and isn't
    // checked, since an old mark may have its inode number.
    if (file.info.links > 0 && open_files.find_other(file, turn_.tail) != nullptr) continue;
    const int64_t born = file.info.born_ns;
    // The file's first bytes are recorded, so that it can be recognised after any rotation.
    const Head head = Head::of_file(file.bytes(), file.text_size());
    // An archive may be newer than the files after it, so its time doesn't advance the next search.
    const int64_t seen = file.info.links > 0 || empty() ? 0 : last().known().searched_until_ns();
    if (add(std::move(file), offset, born, {.inode = {}, .head = head}))
      last().mark().set_seen_ns(seen);
  }
}

// The last file's position is stored anew, because it must sort after those of the inserted files.
void FileChain::insert_before_last(std::vector<Unread> unread, FoundFile at_path) {
  ASSERT(!unread.empty());
  const std::unique_ptr<LogFile> before = std::move(files_.back());
  files_.pop_back();
  const int64_t begun = unread.back().file.info.born_ns;
  add_all(std::move(unread));
  turn_.environment.open_files.remove(before->mark());
  add(std::move(at_path), 0, begun);
  before->ledger()->abandon();
  turn_.marks().free(before->mark());
}

void FileChain::make_last(size_t index) {
  const auto file = files_.begin() + static_cast<std::ptrdiff_t>(index);
  turn_.marks().set_newest((*file)->mark());
  std::rotate(file, file + 1, files_.end());
}

void FileChain::continue_in(LogFile& file, FoundFile copy) {
  turn_.logger().debug(
      "going on in a copy",
      {{"path", turn_.key.path}, {"copy", copy.path}, {"position", file.position()}});
  file.continue_in(std::move(copy.file));
}

void FileChain::set_inode(LogFile& file, const FileInfo& info) {
  OpenFiles& open_files = turn_.environment.open_files;
  open_files.remove(file.mark());
  turn_.marks().set_inode(file.mark(), info);
  open_files.add(file.mark(), turn_.tail.weak_from_this());
  open_files.set_open(file.mark(), file.is_open());
}

void FileChain::let_go(LogFile& file) {
  file.let_go();
  turn_.environment.open_files.set_open(file.mark(), false);
}

void FileChain::close_last() {
  const ReadMark mark = last().mark();
  turn_.environment.open_files.remove(mark);
  files_.pop_back();
  append(mark);
}

void FileChain::finish(LogFile& file) {
  turn_.logger().debug(
      "stopped tailing file",
      {{"path", turn_.key.path}, {"inode", file.inode().number}, {"position", file.position()}});
  if (file.failed_since())
    count_lost(file, file.size() - file.position(), "gave up a file that can't be read");
  turn_.environment.open_files.remove(file.mark());
  // The new file contains everything that the old one had.
  if (file.is_handed_over()) {
    file.ledger()->abandon();
    turn_.marks().free(file.mark());
  } else {
    remember(file.mark());
  }
  std::erase_if(files_, [&](const auto& other) { return other.get() == &file; });
}

void FileChain::drop(LogFile& file, std::string_view why) {
  turn_.logger().warn(
      why,
      {{"path", turn_.key.path}, {"inode", file.inode().number}, {"position", file.position()}});
  turn_.counters.lost_bytes += static_cast<uint64_t>(turn_.marks().undelivered_bytes(file.mark()));
  ++turn_.counters.vanished;
  finish(file);
}

void FileChain::remember(ReadMark finished) {
  finished.set_finished();
  finished_.push_back(finished);
  if (finished_.size() <= finished_max) return;
  if (finished_.size() <=
      finished_max + count_rotated(turn_.environment.directories, turn_.key.path))
    return;
  const std::optional<ReadMark> current = turn_.state.current();
  if (current && finished_.front().sequence() == current->sequence()) return;
  turn_.marks().free(finished_.front());
  finished_.erase(finished_.begin());
}

// File times can be ahead of the coarse clock, so the noted time is at least the log's start time.
void FileChain::mark_as_possible_copy(const FoundFile& file) {
  mark_finished(file, 0, std::max(file_time_now(), last().mark().begun_ns()));
}

void FileChain::mark_finished(const FoundFile& copy, int64_t offset, int64_t seen_ns) {
  const FileInfo& info = copy.info;
  const int64_t size = copy.text_size();
  for (ReadMark other : turn_.marks().find_inode(info.inode, turn_.key.labels)) {
    if (!is_same_file(copy, other)) continue;
    // A rotated copy may have grown since it was recorded as read.
    if (other.offset() < offset && std::ranges::find(finished_, other) != finished_.end()) {
      other.set_offset(offset);
      other.set_print(Print::of_file(copy.bytes(), size));
    }
    return;
  }
  auto read = turn_.marks().add(
      turn_.key, info.inode, Head::of_file(copy.bytes(), size), offset,
      {.begun_ns = info.born_ns, .born_ns = info.is_birth_known ? info.born_ns : 0});
  if (!read) return;
  read->set_print(Print::of_file(copy.bytes(), size));
  read->set_seen_ns(seen_ns);
  remember(*read);
}

void FileChain::mark_text(LogFile& file) {
  const Print print = file.take_text_print();
  file.mark().set_archive_end(print.end() > 0 ? print.end() : file.position());
  // A short text isn't remembered, because a new archive may well contain the same text.
  if (print.end() < int64_t{Head::size_max}) return;
  const ArchiveReader archive(
      {{.file = Descriptor(::dup(file.descriptor()))}, turn_.settings->read.compression});
  auto text = turn_.marks().add(turn_.key, file.inode(), Head::of(archive.beginning()), 0,
                                {.born_ns = file.mark().born_ns()});
  if (!text) return;
  text->set_print(print);
  make_last(size() - 1);
  remember(*text);
}

// Returns how much of an archive's text has been read under this path, however it was packed then.
int64_t FileChain::known_text_size(const FoundFile& archive) const {
  const std::optional<ReadMark> before = turn_.state.current();
  int64_t known = 0;
  for (const ReadMark text : finished_) {
    const int64_t end = text.print().end();
    // The text only counts as read if a kill can't have interrupted the delivery of its lines.
    const bool is_safe = (!empty() && last().is_open()) || (before && before->offset() >= end);
    if (!text.is_only_known() || end <= known || !is_safe) continue;
    ArchiveReader reader({{.file = Descriptor(::dup(archive.file.get())), .info = archive.info},
                          turn_.settings->read.compression});
    if (reader.has_content_of(text.identity())) known = end;
  }
  return known;
}

void FileChain::count_lost(const LogFile& file, int64_t bytes, std::string_view why) {
  if (bytes <= 0) return;
  turn_.counters.lost_bytes += static_cast<uint64_t>(bytes);
  turn_.logger().error(why, {{"path", turn_.key.path},
                             {"inode", file.inode().number},
                             {"position", file.position()},
                             {"bytes", bytes}});
}

void FileChain::leave() {
  turn_.marks().set_followed(turn_.key, false);
  const bool begins_anew = turn_.state.begins_anew() && !turn_.is_compressed();
  const bool keeps_position = turn_.is_compressed() || (!begins_anew && !turn_.is_missing);
  // A removed target that is added again resumes as after a restart, even if the file was rotated.
  if (auto last = turn_.state.current(); last && keeps_position && !turn_.is_compressed())
    last->set_unfinished();
  turn_.state.forget(keeps_position ? TargetState::Position::stays : TargetState::Position::goes);
  const int64_t position = published_position(turn_.environment.positions, turn_.key);
  for (ReadMark mark : finished_) {
    if (begins_anew)
      turn_.marks().free(mark);
    else
      mark.set_publishing(position);
  }
  finished_.clear();
}

void FileChain::show() {
  // A missing log keeps its position until all lines are delivered, so a restart knows about it.
  const auto has_rest = [](const auto& file) {
    const bool is_read =
        !file->is_open() || file->has_ended() || file->position() >= file->text_size();
    return !is_read || !file->is_settled();
  };
  const auto has_name = [](const auto& file) { return file->is_open() && file->links() > 0; };
  const bool is_gone = turn_.is_missing && std::ranges::none_of(files_, has_rest) &&
                       !(std::ranges::any_of(files_, has_name) && is_written());
  turn_.state.set_has_earlier_files(size() > 1);
  turn_.state.show(empty() ? nullptr : &last(), is_gone, turn_.is_compressed());
  if (is_gone) is_noted_ = false;
  if (is_gone || empty() || std::exchange(is_noted_, true)) return;
  if (const auto noted = turn_.marks().new_logs().add(turn_.key); !noted)
    turn_.logger().warn("error noting a new log", {{"error", noted.error()}});
}

}  // namespace alloy::file_tail
