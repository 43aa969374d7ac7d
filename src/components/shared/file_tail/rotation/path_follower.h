// Watches the path of a target, and keeps the chain of its files up to date. It notices changes,
// has rotation_detector.h classify them, and updates the files and marks in an order that survives
// a kill at any point.
#pragma once

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "components/shared/file_tail/rotation/disk_folder.h"
#include "components/shared/file_tail/rotation/rotation_detector.h"
#include "components/shared/file_tail/rotation/takeover.h"

namespace alloy::file_tail {

// All methods block on disk I/O.
class PathFollower {
 public:
  // `turn` and `files` must outlive this object.
  PathFollower(Turn& turn, FileChain& files) : turn_(turn), files_(files), folder_(turn) {}

  // Opens the files, including those of an earlier run. Returns false if it must be retried.
  bool start();
  // follow() is called before the target's files are read, and look_back() afterwards.
  void follow();
  void look_back();

  // Tells whether the file under the path has to wait: for another target, or to be completed.
  bool is_waiting() const { return is_waiting_; }
  // Tells whether the target is left alone for good, because its position can't be understood.
  bool is_skipped() const { return is_skipped_; }
  // Tells whether a copy of the last file can only be judged once more lines are delivered.
  bool awaits_delivery() const {
    return copied_at_ > unsearched && !files_.empty() && files_.last().position() != *copied_at_;
  }
  // Tells whether a rotated file is left out until it can be opened.
  bool awaits_permission() const { return folder_.has_unreadable(); }
  bool is_link() const { return is_link_; }
  // Tells whether there may be a file under the path that can't be opened.
  bool is_locked_out() const { return is_locked_out_; }
  void set_first_seen(const FileInfo& file) { first_seen_ = file; }

 private:
  // This value of copied_at_ requests a search for copies.
  static constexpr int64_t unsearched = -1;
  // Pairs each file known from before the restart with the copy that was opened in its place.
  using Copies = std::vector<std::pair<LogFile*, FileInfo>>;

  // Short rotated copies that matched the log's beginning before the log was first read.
  struct EarlyCopies {
    std::string beginning;
    std::vector<FoundFile> copies;
  };

  void follow_path();
  std::optional<FoundFile> open_at_path();
  std::optional<FoundFile> reopen_last() const;
  bool take_inherited(const std::optional<FoundFile>& found);
  void begin_first(FoundFile found);
  void begin_next(FoundFile found, int64_t begun_ns);
  bool is_taken_over(FoundFile& found);
  bool go_back_to(FoundFile& found);
  void add_passed(const FoundFile* at_path);
  void add_unseen();
  void add_unseen(const Window& window);
  void note_left_out(int64_t before_ns);

  void resume(std::optional<FoundFile> found);
  void resume_rotated(std::vector<FoundFile>& rewritten, Copies& copies);
  void resume_new_content(Finding finding, std::optional<FoundFile> found, Copies& copies);
  void give_up(LogFile& file, std::string_view why);
  bool resume_in(LogFile& file, FoundFile found, Copies& copies);

  void add_readable();
  void count_pruned(Inode at_path);

  void check_content(WaitMode wait_mode);
  void begin_content_anew(WaitMode wait_mode);
  void rotate(FoundFile found);
  void take_awaited(Inode at_path);
  void go_on_in_successor(FoundFile found);
  void move_to_copy(LogFile& file, FoundFile copy);
  void find_continuations();
  void note_folder();

  void end_without_copy(LogFile& truncated, const Finding& finding);
  void mark_copies_as_read(const LogFile& file, int64_t before_ns);
  void note_outgrown_copies();
  void find_early_copies();
  void mark_early_copies();

  Turn& turn_;
  FileChain& files_;
  DiskFolder folder_;
  // The precise clock is used, so that no file that exists now has a later time.
  const int64_t created_ns_ = std::chrono::system_clock::now().time_since_epoch() / 1ns;
  GrowthWatch growth_;
  EarlyCopies early_;
  FileInfo first_seen_;               // The first file as it was when the target found it.
  std::optional<FoundFile> awaited_;  // This file may still be growing into a copy of the log.
  int64_t folder_changed_ns_ = 0;     // The folder's ctime at the last find_continuations().
  int64_t passed_until_ns_ = 0;       // The folder's change time at the last add_passed().
  std::optional<int64_t> copied_at_;  // Copies are checked again when delivery passes this offset.
  int64_t compared_at_ = 0;           // The last file's read position at the last comparison.
  uint64_t deleted_sequence_ = 0;     // The last deleted file that count_pruned() has checked.
  bool was_missing_ = false;          // See ReadHistory::was_missing.
  bool is_waiting_ = false;
  bool is_skipped_ = false;
  bool is_link_ = false;
  bool is_locked_out_ = false;
};

}  // namespace alloy::file_tail
