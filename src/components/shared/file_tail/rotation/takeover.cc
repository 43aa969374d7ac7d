#include "components/shared/file_tail/rotation/takeover.h"

#include <utility>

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
    return mark.head().empty() || !is_same_file(found, mark) || own.has(mark);
  });
  if (marks.empty()) return {};
  // Unfinished ones are of targets that are gone since an earlier run. If they come back, they are
  // not to read it again; so that comes first, in case of a kill.
  for (ReadMark& mark : marks)
    if (!mark.is_finished()) mark.set_finished();
  return {.read = marks.back()};
}

}  // namespace alloy::file_tail
