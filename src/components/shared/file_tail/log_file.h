// One file, whatever it is called by now: reads its lines, hands them on, and knows how far that
// has been acknowledged.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/system/file_events.h"
#include "components/shared/file_tail/byte_source.h"
#include "components/shared/file_tail/delivery_ledger.h"
#include "components/shared/file_tail/rotation/read_history.h"
#include "components/shared/file_tail/text_encoding.h"
#include "signals/log_batch_builder.h"
#include "signals/logs_receiver.h"

namespace alloy {
struct Options;
namespace outgoing {
class StoredData;
}  // namespace outgoing
}  // namespace alloy

namespace alloy::file_tail {

// Lines that have ended the program have this name among the refused requests.
inline constexpr std::string_view deadly_lines_name = "lines of files";

// Says where the files of a component note such lines; see CrashNote.
struct CrashWatch {
  static CrashWatch of(const Options& component);

  outgoing::StoredData* stored = nullptr;  // If it is null, no line is watched.
  std::string component_id = {};
  uint64_t growth_bytes_max = uint64_t{64} << 20;
};

// The settings for reading the files of a target.
struct ReadSettings {
  std::string encoding;
  Compression compression = Compression::none;
  Duration initial_delay = Duration::zero();  // For compressed files.
  // Files that are no text are handed on in pieces of up to this size. 0: in lines.
  size_t piece_bytes = 0;
  bool reads_earlier = false;  // The receiver uses FilePlace::read_earlier.
};

// State that all files of a component share. It outlives them.
struct ReadEnvironment {
  LogsFanout& fanout;
  Clock& clock;
  Logger logger;
  FileEvents* events = nullptr;  // Null: everything has to be polled.
  std::shared_ptr<ReadMarks> marks;
  CrashWatch crashes = {};
  SerialMutex* huge_batch_turn = nullptr;  // It is the FileTable's, if there is one.

  // Receivers copy a batch several times, so the huge ones of all files take turns. A turn that
  // hangs, as on a network file system, only delays the others.
  SerialLock turn_for(size_t batch_bytes) const {
    constexpr size_t usual_bytes_max = size_t{2} << 20;
    if (huge_batch_turn == nullptr || batch_bytes <= usual_bytes_max) return {};
    return {*huge_batch_turn, std::chrono::system_clock::now() + 5s};
  }
};

// Buffers that the reading thread lends to one file after another.
struct ReadBuffers {
  std::vector<char> bytes;
  std::string text;
  LogBatchBuilder batch;
};

// The counters that a target's files share.
struct ReadCounters {
  std::atomic<uint64_t> lines = 0;
  std::atomic<uint64_t> lost_bytes = 0;  // Gone before they were handed on, or refused for good.
  std::atomic<uint64_t> uncopied = 0;    // Truncations without a copy of what the file had.
  std::atomic<uint64_t> zero_bytes = 0;  // Runs of zeros that were skipped.
  std::atomic<uint64_t> vanished = 0;    // Files that went away while they weren't open.
};

// Returns the time for a line that is read now. It is later than that of the previous line, which
// keeps them in order. If the previous time is much too late, the clock has been set back, and the
// current time is used.
int64_t timestamp_after(int64_t last_ns, int64_t now_ns);

class LogFile {
 public:
  // A file known by its mark only, until open() finds it.
  // `wake` is called, from any thread, when the file has changed or something has to be handed on
  // again.
  LogFile(const ReadEnvironment& environment, ReadMark mark, std::function<void()> wake);
  ~LogFile();
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  // Error: an unknown encoding, or a file that can't be decompressed.
  Result<> open(Descriptor file, const ReadSettings& settings);
  bool is_open() const { return static_cast<bool>(file_); }
  // Goes to the end of the last line; only of a file that has just been opened.
  Result<> skip_lines();
  // Goes on in a copy of the file, at the same position. The mark still names the original.
  void continue_in(Descriptor copy);
  // Closes a file that is read to its end and gone. What was read of it stays known, to compare.
  void let_go();
  bool is_let_go() const { return is_let_go_; }

  // The result of checking whether the open file is still the one that was read.
  enum class Check : unsigned char { same, other };
  Check check();
  // The next check() looks at the content, whether it seems to have changed or not.
  void doubt() { is_doubtful_ = true; }
  bool is_doubtful() const { return is_doubtful_; }
  // After Check::other: whether that may be a moment between two states. Who writes a file over in
  // place leaves the old rest until the end, and what gets shorter may get back what it had.
  bool is_being_rewritten() const;
  // Tells whether the file, in its current state, still contains everything that was read. This is
  // unknown if nothing was read: the file may have been copied and truncated.
  bool is_whole(const FileInfo& now) const;
  // Returns the size of the unread part that existed before the last change.
  int64_t unread_before() const { return unread_before_; }
  // Tells whether nothing has been read, so that it could be any file.
  bool is_untouched() const { return head_.empty(); }
  // Tells whether so much has been read that no other file is likely to have the same beginning.
  bool is_distinctive() const { return position_ >= int64_t{Head::size_max}; }

  enum class Progress : unsigned char {
    more,     // Lines were handed on, and there may be more.
    at_end,   // There are no more whole lines for now.
    refused,  // The receivers want to be asked again a little later.
    failed,   // It can't be read.
  };
  // Hands on the next lines, at most a chunk. Blocks.
  Progress read_some(ReadBuffers& buffers, const Series& labels, ReadCounters& counters);
  // Hands on what stands behind the last newline, as a line. Only at the end.
  Progress read_rest(ReadBuffers& buffers, const Series& labels, ReadCounters& counters);
  const std::string& error() const { return error_; }
  // Since when it could not be read, if the last attempt failed.
  std::optional<SteadyTime> failed_since() const { return failed_since_; }

  // Notes what the file begins with before anything is read of it, to know it again.
  void learn_beginning();
  // Data before `end` is read from another file.
  void skip_to(int64_t end);
  // Another file has taken its place, and its content: only who still writes to this one matters.
  // After a restart it is not looked for.
  void hand_over();
  bool is_handed_over() const { return is_handed_over_; }
  // Nothing more is to be read, but what failed is handed on again.
  void end_here();
  // No text is read beyond this position.
  void end_at(int64_t end) { end_ = end; }
  bool has_ended() const { return has_ended_; }
  // Tells whether everything that was read has been acknowledged.
  bool is_settled() const;

  // Returns what is known about it now. The bytes are valid while it stays open.
  KnownFile known() const;
  int descriptor() const { return file_.get(); }
  // The size when last looked at, and when it was found to have grown.
  int64_t size() const { return size_; }
  // The size without the zeros at the end, once reading has reached them.
  int64_t text_size() const { return zeros_at_ && !gap_ ? std::min(*zeros_at_, size_) : size_; }
  // Tells whether reading has stopped at zeros, which a writer may replace without a notification.
  bool awaits_text() const { return zeros_at_.has_value(); }
  int64_t modified_ns() const { return modified_ns_; }
  uint64_t links() const { return links_; }
  SteadyTime grown_at() const { return grown_at_; }
  // At this time, something was last found to have happened to the file, such as a new name.
  SteadyTime changed_at() const { return changed_at_; }
  void look();

  Inode inode() const { return mark_.inode(); }
  // Returns the inode of the open file, which may be a copy that the mark doesn't contain yet.
  Inode open_inode() const { return open_inode_; }
  // Returns the identity by which copies of the read part are recognised.
  Identity content() const { return {.inode = {}, .head = head_, .print = print_}; }
  // Returns the print of the unpacked text that was read since the last call, if there is any.
  Print take_text_print() { return std::exchange(text_print_, {}); }
  int64_t position() const { return position_; }
  int64_t committed() const { return ledger_->committed(); }
  ReadMark mark() const { return mark_; }
  std::shared_ptr<DeliveryLedger> ledger() const { return ledger_; }
  // Otherwise it has to be polled.
  bool is_watched() const { return watch_.has_value(); }

 private:
  struct Refused {
    Range range;
    DeliveryPointer delivery;
  };

  // Zeros with text behind them have been seen at this time, when the file had this size.
  struct Gap {
    int64_t begin = 0;
    SteadyTime seen_at;
    int64_t size = 0;
    bool is_skipped = false;
  };
  // The file had only zeros up to its end at this time.
  struct ZeroSearch {
    SteadyTime at;
    int64_t changed_ns = 0;
  };

  ByteSource& source();
  void watch_changes();
  void skip_delivered();
  Result<int64_t> skip_byte_order_mark(const ReadSettings& settings);
  Result<std::optional<Range>> find_lines(ReadBuffers& buffers);
  Result<std::optional<Range>> find_piece(ReadBuffers& buffers);
  Result<size_t> read_text(int64_t position, std::span<char> into);
  Result<std::optional<int64_t>> find_text_behind_zeros(ReadBuffers& buffers);
  Progress pass_zeros(ReadBuffers& buffers, const Series& labels, ReadCounters& counters);
  Progress hand_on(Range range, std::string_view text, DeliveryPointer delivery,
                   ReadBuffers& buffers, ReadCounters& counters);
  Progress hand_on_again(Range range, DeliveryPointer delivery, ReadBuffers& buffers,
                         const Series& labels, ReadCounters& counters);
  void watch_present_lines();
  bool find_suspect_region();
  Result<> pass_to_receivers(Range range, std::string_view text, const LogBatch& batch);
  std::optional<Progress> set_aside_if_deadly(Range range, std::string_view line,
                                              ReadCounters& counters);
  void count_gone(size_t bytes, ReadCounters& counters) const;
  size_t split(std::string_view text, size_t lines_max, ReadBuffers& buffers, const Series& labels);
  int64_t read_earlier(Range range, const FilePlace::Visit& visit);
  static void remove_padding(LogBatchBuilder& batch);
  Progress fail_with(const Error& error);
  bool is_content_of(int descriptor) const;
  bool has_changed() const;
  bool is_confirmed(Range range, std::string_view text);
  void set_head(Head head);
  void set_print(Print print);

  const ReadEnvironment& environment_;
  ReadMark mark_;
  const std::function<void()> wake_;
  std::shared_ptr<DeliveryLedger> ledger_;
  std::vector<Range> delivered_;  // An earlier run has delivered these. The next one is the last.
  Descriptor file_;
  Inode open_inode_;
  std::unique_ptr<ByteSource> source_;
  TextEncoding encoding_;
  size_t piece_bytes_ = 0;
  std::optional<FileEvents::Watch> watch_;
  Compression compression_ = Compression::none;
  Print text_print_;
  Head head_;
  Print print_;           // Describes the last bytes that were read.
  int64_t begun_ns_ = 0;  // When its first lines were read; 0: by an earlier run.
  int64_t position_;      // Everything before has been handed on at least once.
  int64_t scanned_;       // No newline lies between the position and here.
  int64_t end_ = std::numeric_limits<int64_t>::max();
  int64_t size_ = 0;
  uint64_t links_ = 1;
  int64_t modified_ns_ = 0;
  bool is_fresh_ = false;     // Modified so lately that it may have been again, at the same time.
  bool is_doubtful_ = false;  // Set if the last data that was read didn't match.
  std::optional<SteadyTime> other_since_;  // Since when it has not what was read of it.
  int64_t unread_before_ = 0;
  SteadyTime grown_at_;
  int64_t changed_ns_ = 0;
  SteadyTime changed_at_;
  int64_t last_timestamp_ns_ = 0;
  std::optional<Refused> refused_;
  std::optional<int64_t> zeros_at_;  // The last read has met a run of zeros here.
  int64_t padded_until_ = 0;         // Unread zeros before this offset lie within a line.
  std::optional<Gap> gap_;
  std::optional<ZeroSearch> searched_zeros_;
  int64_t watched_until_ = 0;
  std::optional<int64_t> suspect_region_;
  bool has_told_of_wait_ = false;
  bool has_ended_ = false;
  bool is_let_go_ = false;
  bool is_handed_over_ = false;
  std::string error_;
  std::optional<SteadyTime> failed_since_;
};

}  // namespace alloy::file_tail
