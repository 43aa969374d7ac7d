#include "components/shared/file_tail/rotation/takeover.h"

#include <algorithm>
#include <unistd.h>
#include <utility>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {
namespace {

// Tells whether the file is an unfinished copy of another target's file, which will be truncated
// afterwards. That target reads the rest and reports how much of the copy has been read.
bool is_copy_of_target(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  using Copying = TargetState::Copying;
  const std::string folder = folder_of(turn.key.path);
  for (const std::string& name : original_names(turn.key.path.substr(folder.size()))) {
    const auto original = turn.environment.find_target({folder + name, turn.key.labels});
    if (original == nullptr || original.get() == &turn.tail) continue;
    const Copying copying = original->is_copied_to(found);
    if (copying == Copying::no) continue;
    turn.environment.wake(original);
    const bool is_certain =
        copying == Copying::in_progress && found.info.size >= int64_t{Head::size_max};
    if (is_certain || growth.is_growing(found.info, GrowthWatch::wait_max, turn.now())) return true;
  }
  return false;
}

// Tells whether an archive that begins like the file was made of it before its last lines came.
bool is_earlier_state(const FoundFile& found, ArchiveReader& archive, ReadMark mark,
                      const ReadMarks& marks) {
  const std::string folder = found.path.substr(0, found.path.rfind('/') + 1);
  const auto is_its_log = [&](const std::string& name) {
    return marks.has_path(mark, folder + name);
  };
  return mark.head().size() == int64_t{Head::size_max} &&
         found.info.modified_ns >= mark.begun_ns() &&
         found.info.modified_ns <= mark.modified_ns() &&
         std::ranges::any_of(original_names(name_before_compression(found.path)), is_its_log) &&
         !archive.has_more_than(mark.print().end() - 1);
}

// Finds out how much of a compressed target the plain targets have read, or waits for them.
Takeover take_over_content(const FoundFile& found, Turn& turn, GrowthWatch& growth) {
  OpenFiles& open_files = turn.environment.open_files;
  if (growth.original && open_files.has(*growth.original)) return {.has_to_wait = true};
  growth.original.reset();
  // An archive can't be compared before it is complete.
  const auto is_written = has_writer(found.file.get());
  const Duration age(file_time_now() - found.info.changed_ns);
  if (is_written.value_or(age < 1s) && growth.is_growing(found.info, 2s, turn.now()))
    return {.has_to_wait = true};

  ArchiveReader archive({{found.path, Descriptor(::dup(found.file.get())), found.info},
                         turn.settings->read.compression});
  Takeover takeover;
  for (const ReadMark mark : turn.marks().find_beginning(archive.beginning())) {
    const Identity content = mark.identity();
    if (mark.is_only_known()) continue;
    if (is_written == true && content.head.size() == int64_t{Head::size_max})
      return {.has_to_wait = true};
    if (!archive.has_content_of(content) && !is_earlier_state(found, archive, mark, turn.marks()))
      continue;
    // Files may begin with the same few lines, so these only count if they are all there is.
    const int64_t end = content.print.end();
    const bool is_it = end >= int64_t{Head::size_max} || !archive.has_more_than(end);
    if (!open_files.has(mark)) {
      if (is_it) takeover.content_read = std::max(takeover.content_read, mark.offset());
      continue;
    }
    if (is_it) growth.original = mark;
    if (is_it || growth.is_growing(found.info, GrowthWatch::wait_max, turn.now()))
      return {.has_to_wait = true};
  }
  takeover.has_to_wait =
      archive.has_failed() && (is_written == true || age < GrowthWatch::wait_max);
  if (takeover.has_to_wait) takeover.content_read = 0;
  return takeover;
}

}  // namespace

bool GrowthWatch::is_growing(const FileInfo& file, Duration timeout, SteadyTime now) {
  if (!watched_ || watched_->inode != file.inode)
    watched_ = {.inode = file.inode, .size = file.size, .found_at = now, .grown_at = now};
  if (std::exchange(watched_->size, file.size) != file.size) watched_->grown_at = now;
  return now - watched_->grown_at < timeout && now - watched_->found_at < wait_max;
}

Takeover take_over(const FoundFile& found, Turn& turn, const FileChain& own, GrowthWatch& growth) {
  const Inode inode = found.info.inode;
  if (is_copy_of_target(found, turn, growth)) return {.has_to_wait = true};
  if (const auto other = turn.environment.open_files.find_other(found, turn.tail)) {
    // Links to a file are files of their own; but one that is renamed may have got there only now.
    if (other->is_at_path(inode) && turn.state.is_at_path(inode)) return {};
    other->ask_for(inode);
    turn.environment.wake(other);
    return {.has_to_wait = true};
  }
  std::vector<ReadMark> marks = turn.marks().find_inode(inode, turn.key.labels);
  std::erase_if(marks, [&](ReadMark mark) {
    return mark.head().empty() || mark.is_only_known() || !is_same_file(found, mark) ||
           own.has(mark);
  });
  const bool may_be_read = turn.is_compressed() && turn.settings->is_compressed_target;
  if (marks.empty()) return may_be_read ? take_over_content(found, turn, growth) : Takeover();
  // Unfinished ones are of targets that are gone since an earlier run. If they come back, they are
  // not to read it again; so that comes first, in case of a kill.
  for (ReadMark& mark : marks)
    if (!mark.is_finished()) mark.set_finished();
  return {.read = marks.back()};
}

}  // namespace alloy::file_tail
