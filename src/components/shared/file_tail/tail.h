// Follows one target: it reads the file under its path, and earlier files that aren't read to their
// end yet. path_follower.h determines these files.
#pragma once

#include <atomic>
#include <memory>

#include "components/shared/file_tail/rotation/path_follower.h"

namespace alloy::file_tail {

// If a removed target has more unread bytes than this, none are read, since it may have been added
// by mistake. The kubelet's files are smaller.
inline constexpr int64_t last_read_bytes_max = int64_t{64} << 20;

// Other threads only use the TargetState part of a Tail.
class Tail final : public TargetState, public std::enable_shared_from_this<Tail> {
 public:
  Tail(const TailEnvironment& environment, const PositionKey& key, SeriesRef labels,
       const std::shared_ptr<const TailSettings>& settings);

  // load() restores the saved read state, and open() finds and opens the files. The steps are
  // separate, so that no target begins a file that another one has to finish.
  void load();
  void open();
  // If a target had to wait for memory, it skips at most the bytes that the file had before that.
  void set_first_seen(const FileInfo& file) { path_.set_first_seen(file); }
  // Tells whether load() has found marks or a position.
  bool had_marks() const { return had_marks_; }

  // The next action after work().
  struct Next {
    bool at_once = false;
    bool is_over = false;  // The target has ended, and work() must not be called again.
    Duration after = Duration::zero();
  };
  // Reads a limited amount of the available data. It blocks, and must not be called concurrently.
  Next work(ReadBuffers& buffers);
  // After the last work(), tells the processing stages whether the rest of their buffered lines may
  // be found after a restart. The call blocks.
  void announce_pause();
  // Logs and returns the bytes of a deleted log that are lost if reading stops now. The call
  // blocks.
  int64_t abandon_deleted();

  // The counters may be read from any thread.
  const ReadCounters& counters() const { return turn_.counters; }

 private:
  void begin_turn();
  bool awaits_held_lines();
  bool has_lost_link() const;
  bool is_deleted() const;
  void await_descriptor();
  enum class Opening : unsigned char { waits, was_tried };
  void watch_unopened(Opening opening);
  bool close_unread();
  bool has_scarce_descriptor() const;
  bool give_way();
  bool stays_closed();
  bool read_archives(ReadBuffers& buffers);
  bool read_files(ReadBuffers& buffers);
  bool read_file(LogFile& file, ReadBuffers& buffers, int& budget);
  LogFile::Joining join_cut_line(LogFile& file, LogFile* successor, ReadBuffers& buffers);
  void read_rest(LogFile& file, const LogFile* successor, ReadBuffers& buffers);
  void limit_last_read(LogFile& file);
  void announce_end(SteadyTime looked_at);
  bool is_current(const LogFile& file) const;
  bool is_over(LogFile& file) const;
  bool is_finished(const LogFile& file) const;
  bool is_given_away(const LogFile& file) const;
  void finish_files();
  void show_problem();
  Next next(bool has_more);
  Duration next_pause();

  std::atomic<bool> is_open_ = false;     // Set when open() has succeeded.
  std::atomic<bool> wants_open_ = false;  // Tells work() to call open().

  // Only load(), open() and the thread that runs work() use the following members.
  Turn turn_;
  FileChain files_;
  PathFollower path_;
  SeriesRef series_;  // This copy keeps the labels unchanged while lines are passed on.
  Inode wanted_;      // The file that another target currently waits for.
  const SteadyTime begin_at_;
  std::optional<FileInfo> closed_;  // The file's state when it was closed to free its descriptor.
  std::optional<FileEvents::Watch> closed_watch_;
  std::optional<FileInfo> unopened_;  // The file awaits a descriptor and has no position.
  std::optional<SteadyTime> cut_off_at_;
  bool had_marks_ = false;
  bool has_read_ = false;
  bool is_refused_ = false;
  bool is_held_back_ = false;  // Reading hasn't caught up since lines were refused.
  bool awaits_unpacking_ = false;
  bool has_progress_ = false;
  Duration refused_pause_ = Duration::zero();
  Duration poll_pause_ = Duration::zero();
};

}  // namespace alloy::file_tail
