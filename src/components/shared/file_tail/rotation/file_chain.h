// Holds a target's files and their marks in reading order: the unfinished files that were under its
// path earlier, and then the current file.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "components/shared/file_tail/rotation/folder.h"
#include "components/shared/file_tail/turn.h"

namespace alloy::file_tail {

// All methods block on disk I/O.
class FileChain {
 public:
  // `turn` must outlive this object.
  explicit FileChain(Turn& turn) : turn_(turn) {}
  ~FileChain();
  FileChain(const FileChain&) = delete;
  FileChain& operator=(const FileChain&) = delete;

  bool empty() const { return files_.empty(); }
  size_t size() const { return files_.size(); }
  LogFile& operator[](size_t index) const { return *files_[index]; }
  // Returns the file that is under the path, or was there last.
  LogFile& last() const { return *files_.back(); }
  bool has_finished_files() const { return !finished_.empty(); }
  bool has(ReadMark mark) const;
  // Tells whether a process may add lines to one of the files, wherever that is now.
  bool is_written() const;
  ReadHistory history() const;
  // Returns a function that schedules the target for reading. It may be called from any thread.
  std::function<void()> waker() const;

  // Takes the marks of earlier runs, and returns whether there are any. The files aren't open yet.
  bool load();
  // Works like load(), but takes the marks of a former target with this path and other labels.
  bool load_from_other_labels();
  // Moves the files' stored read state to another position key.
  void move_to(const PositionKey& key);

  // Opens the file that a stored read position refers to.
  bool open(LogFile& file, FoundFile found);
  // Stores the log's physical location (see place_of()). Returns false if the file has left the
  // path.
  bool note_place(Inode at_path);
  // Appends a file. `content` is what is known of it up to the offset, in case it changes before it
  // is opened.
  bool add(FoundFile found, int64_t offset, int64_t begun_ns, const Identity& content = {});
  // Appends the files that no other target has begun meanwhile.
  void add_all(std::vector<Unread> unread);
  // Inserts files before the last file, which must be unread and is given as `at_path`.
  void insert_before_last(std::vector<Unread> unread, FoundFile at_path);
  void make_last(size_t index);
  // Continues in a copy at the same offset. The mark names the original until set_inode().
  void continue_in(LogFile& file, FoundFile copy);
  void set_inode(LogFile& file, const FileInfo& info);

  // Closes a file that will get no more lines.
  void let_go(LogFile& file);
  // Closes the only file and keeps it unopened, as after load(). All lines read must be
  // acknowledged.
  void close_last();
  // Removes a file from the chain. Its read state is kept for a while, to recognise the file.
  void finish(LogFile& file);
  // Removes a file that can't be found from the chain, and counts its undelivered bytes as lost.
  void drop(LogFile& file, std::string_view why);
  // Marks a copy of the log as read, since it may later become a target itself.
  void mark_as_read(const FoundFile& copy) { mark_finished(copy, copy.text_size()); }
  // Remembers the content of a file that this target skips. A target that names the file itself
  // still reads it.
  void mark_as_left_out(const FoundFile& file) { mark_finished(file, 0); }
  // Remembers a file that begins like the last file. It may be the log of a worker with the same
  // banner, so it only counts as read once the last file has been truncated.
  void mark_as_possible_copy(const FoundFile& file);
  // Remembers the text of a compressed file, since its own mark only knows the packed bytes.
  void mark_text(LogFile& file);
  // Logs and counts bytes of a file that were never read.
  void count_lost(const LogFile& file, int64_t bytes, std::string_view why);
  // Cleans up after the target was removed. Its read positions stay, in case it comes back.
  void leave();
  // Lets other threads see how far the last file has been read.
  void show();

 private:
  void append(ReadMark mark);
  int64_t known_text_size(const FoundFile& archive) const;
  void remember(ReadMark finished);
  void mark_finished(const FoundFile& copy, int64_t offset, int64_t seen_ns = 0);

  Turn& turn_;
  // This identity tells stages that a line continues in the next file, even under other labels.
  const std::shared_ptr<const void> identity_ = std::make_shared<char>();
  std::deque<std::unique_ptr<LogFile>> files_;
  std::vector<ReadMark> finished_;
  bool is_noted_ = false;  // positions.yml or the list of new logs names the target.
};

}  // namespace alloy::file_tail
