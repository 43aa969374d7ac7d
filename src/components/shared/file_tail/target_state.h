// Holds the state through which other threads control and observe a target while it is being read.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "components/shared/file_tail/tail_environment.h"
#include "signals/series.h"

namespace alloy::file_tail {

// The class is thread-safe.
class TargetState {
 public:
  // A target is kept for this long after its file has disappeared.
  static constexpr Duration linger_time = 60s;

  TargetState(const TailEnvironment& environment, PositionKey key, SeriesRef labels,
              std::shared_ptr<const TailSettings> settings);

  // Gives the target new labels, and the matching key for its position.
  void set_key(PositionKey key, SeriesRef labels);
  void set_settings(std::shared_ptr<const TailSettings> settings);
  // Removes the target. Rotated or deleted files are still read to their end. The file under the
  // path is read up to the size in `at_path`, if that is given.
  void retire(const std::optional<FileInfo>& at_path = std::nullopt);
  // Ends the target at its next work(), and leaves unread data to whoever takes over its positions.
  void give_up() { is_retired_ = is_given_up_ = true; }
  // Returns the file's size at retire(), or -1 if it wasn't the file under the path then.
  int64_t size_at_retirement(Inode inode) const;
  // Retires the target after linger_time unless it is revived, since its missing file may return.
  void linger();
  // Extends the wait for a missing file if the target is about to be retired.
  void linger_on();
  // Returns whether the target continues as if it had never been removed; otherwise it is ending. A
  // target whose file disappeared and returned is a new target, which is read from the start.
  bool revive();
  // Notes that another target has this file under its path, and waits to continue reading it.
  void ask_for(Inode inode);
  // Call publish_begin() before saving positions.yml to enter the position, and publish_end()
  // after.
  void publish_begin();
  void publish_end();

  outgoing::ReaderRoute& route() { return route_; }
  PositionKey key() const;
  Compression compression() const;
  bool is_retired() const { return is_retired_; }
  bool is_given_up() const { return is_given_up_; }
  // Tells whether the target's file was moved away and back. Grafana Alloy rereads such a file.
  bool begins_anew() const { return begins_anew_; }
  bool is_lingering() const { return lingers_until() != SteadyTime::max(); }
  SteadyTime lingers_until() const { return lingers_until_; }
  bool is_running() const { return is_running_; }
  // Tells whether the target waits for change notifications, which implies a local file.
  bool is_notified() const { return is_notified_; }
  // Tells whether files that have left the path are still read.
  bool has_earlier_files() const { return has_earlier_files_; }
  // Tells whether the target's path has had a file yet.
  bool has_begun() const { return has_begun_; }
  int64_t position() const { return position_; }
  int64_t size() const { return size_; }
  // Returns why the file under the path can't be read, or an empty text.
  std::string problem() const;
  // Returns a name that this log is known to get when rotated; see Folder::proven_name().
  std::string proven_name() const;
  // The number of bytes from the beginning of a file that are durable elsewhere; for a compressed
  // file, all or none.
  struct Durable {
    Inode inode;
    int64_t bytes = 0;
    bool operator==(const Durable&) const = default;
  };
  Durable durable() const;
  // Tells whether the file is the one under the target's path. Blocks.
  bool is_at_path(Inode inode) const;
  // Each check of the path gets a number. After a complete check, the target knows all files that
  // had been rotated when the check began.
  uint64_t last_look() const { return last_look_; }
  uint64_t last_complete_look() const { return last_complete_look_; }

  // Only the thread that currently reads the target may use the following functions.

  // Holds the changes that other threads have requested since the target was last read.
  struct News {
    SeriesRef labels;
    std::shared_ptr<const TailSettings> settings;
    std::optional<PositionKey> key;
    Inode asked_for;
  };
  News take_news();
  // Tells other threads how far the last file, which may be null, has been read.
  void show(const LogFile* last, bool is_gone, bool is_compressed);
  void set_problem(std::string problem);
  void set_proven_name(std::string_view name);
  // Returns the stored read position of the target's newest file.
  std::optional<ReadMark> current() const;
  void set_current(ReadMark mark);
  // forget() stops writing the position to positions.yml, and can also remove it there.
  enum class Position : unsigned char { stays, goes };
  void forget(Position position);
  void set_notified(bool is_notified) { is_notified_ = is_notified; }
  void set_has_earlier_files(bool has_them) { has_earlier_files_ = has_them; }
  void begin_look() { ++last_look_; }
  void complete_look() { last_complete_look_ = last_look(); }

 private:
  const TailEnvironment& environment_;
  outgoing::ReaderRoute route_{environment_.read.route};
  std::atomic<bool> is_retired_ = false;
  std::atomic<bool> is_given_up_ = false;
  std::atomic<bool> begins_anew_ = false;
  std::atomic<SteadyTime> lingers_until_ = SteadyTime::max();
  std::atomic<bool> is_running_ = false;
  std::atomic<bool> is_notified_ = false;
  std::atomic<bool> has_earlier_files_ = false;
  std::atomic<bool> has_begun_ = false;
  std::atomic<uint64_t> last_look_ = 0;
  std::atomic<uint64_t> last_complete_look_ = 0;
  std::atomic<int64_t> position_ = 0;
  std::atomic<int64_t> size_ = 0;

  mutable Mutex mutex_;
  PositionKey key_ GUARDED_BY(mutex_);
  SeriesRef labels_ GUARDED_BY(mutex_);
  std::optional<PositionKey> next_key_ GUARDED_BY(mutex_);
  std::shared_ptr<const TailSettings> settings_ GUARDED_BY(mutex_);
  std::optional<ReadMark> current_ GUARDED_BY(mutex_);
  std::shared_ptr<DeliveryLedger> current_ledger_ GUARDED_BY(mutex_);
  Inode vanished_ GUARDED_BY(mutex_);  // The newest file's inode when it disappeared.
  int64_t vanished_begun_ns_ GUARDED_BY(mutex_) = 0;
  Durable at_retirement_ GUARDED_BY(mutex_);
  Inode asked_for_ GUARDED_BY(mutex_);
  // For a compressed file, its size once it has been read to its end, and 0 before.
  std::optional<int64_t> unpacked_size_ GUARDED_BY(mutex_);
  bool is_published_ GUARDED_BY(mutex_) = true;  // The position is written to positions.yml.
  int64_t publishing_ GUARDED_BY(mutex_) = ReadMark::unpublished;
  std::string proven_name_ GUARDED_BY(mutex_);
  std::string problem_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
