// Reads the lines of one file, even after a rename, passes them on, and tracks how far they have
// been acknowledged.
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
#include "components/shared/file_tail/decoding/byte_source.h"
#include "components/shared/file_tail/decoding/text_encoding.h"
#include "components/shared/file_tail/delivery_ledger.h"
#include "components/shared/file_tail/rotation/read_history.h"
#include "components/shared/outgoing/storage/reader_route.h"
#include "signals/log_batch_builder.h"

namespace alloy {
class CrashNote;
struct Options;
}  // namespace alloy

namespace alloy::file_tail {

// Lines that have crashed the program are stored under this name among the refused requests.
inline constexpr std::string_view deadly_lines_name = "lines of files";

// Says where a component notes the lines that have crashed the program; see CrashNote.
struct CrashWatch {
  static CrashWatch of(const Options& component);

  outgoing::StoredData* stored = nullptr;  // If it is null, crashes aren't tracked.
  std::string component_id = {};
  uint64_t growth_bytes_max = uint64_t{64} << 20;
};

// Chooses where reading continues in a file that has become shorter, but has kept its beginning.
enum class ShortenedFile : unsigned char { from_beginning, from_new_end, from_old_end };

// The settings for reading the files of a target.
struct ReadSettings {
  std::string encoding;
  Compression compression = Compression::none;
  Duration initial_delay = Duration::zero();  // Only applies to compressed files.
  // Binary files are passed on in pieces of up to this size. 0 means that files are read as lines.
  size_t piece_bytes = 0;
  bool reads_earlier = false;  // The receiver uses FilePlace::read_earlier.
  bool keeps_carriage_returns = false;
  ShortenedFile shortened = ShortenedFile::from_beginning;
};

// The state that all files of a component share. It must outlive the files.
struct ReadEnvironment {
  outgoing::SourceRoute& route;
  Clock& clock;
  Logger logger;
  FileEvents* events = nullptr;  // If null, files are polled.
  std::shared_ptr<ReadMarks> marks;
  CrashWatch crashes = {};
  SerialMutex* huge_batch_turn = nullptr;  // The FileTable owns this mutex; it may be null.

  // Receivers copy a batch several times, so only one huge batch is passed on at a time. The wait
  // has a timeout, so a reader that hangs on a network file system only delays the others.
  SerialLock turn_for(size_t batch_bytes) const {
    constexpr size_t usual_bytes_max = size_t{2} << 20;
    if (huge_batch_turn == nullptr || batch_bytes <= usual_bytes_max) return {};
    return {*huge_batch_turn, std::chrono::system_clock::now() + 5s};
  }
};

// Buffers that the reading thread lends to one file after another.
struct ReadBuffers {
  std::vector<char> bytes;
  std::string text;  // The decoded lines, each with a newline.
  struct LineEnd {
    size_t in_text = 0;
    int64_t in_file = 0;
  };
  std::vector<LineEnd> ends;
  LogBatchBuilder batch;
  outgoing::LineOwner owner;  // The owner of the lines that are being read.
};

// The counters that a target's files share.
struct ReadCounters {
  std::atomic<uint64_t> lines = 0;
  std::atomic<uint64_t> lost_bytes = 0;  // These bytes vanished unsent or were refused for good.
  std::atomic<uint64_t> uncopied = 0;    // Counts truncations for which no copy was found.
  std::atomic<uint64_t> zero_bytes = 0;  // Counts the zero bytes that were skipped.
  std::atomic<uint64_t> vanished = 0;    // Counts files that disappeared while they weren't open.
};

// Returns the time for a line that is read now. It is later than that of the previous line, which
// keeps them in order. If the previous time is much too late, the clock has been set back, and the
// current time is used.
int64_t timestamp_after(int64_t last_ns, int64_t now_ns);

class LogFile {
 public:
  // Creates a file from its read mark; open() supplies the descriptor. `wake` is called from any
  // thread when the file has changed or lines have to be sent again. For `log`, see log_of().
  LogFile(const ReadEnvironment& environment, ReadMark mark, std::function<void()> wake,
          std::shared_ptr<const void> log);
  ~LogFile();
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  // Fails if the encoding is unknown or the file can't be decompressed. `found.info` must be from
  // before the search for the file's copies.
  Result<> open(FoundFile found, const ReadSettings& settings);
  bool is_open() const { return static_cast<bool>(file_); }
  // Skips to the end of the last complete line within `bytes`. Call it only before the first read.
  Result<> skip_lines(int64_t bytes);
  // Skips the lines that end within `bytes`, even those that are yet to be written.
  void skip_coming_lines(int64_t bytes) { skipped_until_ = bytes; }
  int64_t skipped_until() const { return skipped_until_; }
  // Continues in a copy of the file at the same offset. The mark still names the original.
  void continue_in(Descriptor copy);
  // Closes a file that was read to its end and has left its path. Its identity is kept for
  // comparison.
  void let_go();
  bool is_let_go() const { return is_let_go_; }

  // The result of checking whether the open file is still the one that was read.
  enum class Check : unsigned char { same, other };
  Check check();
  // Lifts the read limit that check() sets, for a file that has left its path and is no longer
  // checked.
  void forget_check() { checked_.reset(); }
  // Makes new text wait for the next check(), since the file may have been rewritten meanwhile.
  void revoke_check() { checked_ = Checked{.modified_ns = -1}; }
  // Tells whether the file is known to have lost no text since check().
  bool is_as_checked() const { return !is_modified_since_check() || has_checked_end(); }
  // Tells whether the last read has left text, because the file has changed since the check.
  bool awaits_check() const { return checked_ && checked_->is_outdated; }
  // Makes the next check() compare the content even if the size and time are unchanged.
  void doubt() { is_doubtful_ = true; }
  bool is_doubtful() const { return is_doubtful_; }
  // Tells whether Check::other may only be temporary. A file that is overwritten in place keeps its
  // old end until the writer is done, and a shortened file may regain its content.
  bool is_being_rewritten() const;
  // Tells whether the file, in its current state, still contains everything that was read. This is
  // unknown if nothing was read: the file may have been copied and truncated.
  bool is_whole(const FileInfo& now) const;
  // Returns how many bytes were still unread when the file's content was found to be replaced.
  int64_t unread_before() const { return unread_before_; }
  // Tells whether nothing has been read, so that the content can't identify the file.
  bool is_untouched() const { return head_.empty(); }
  // Tells whether so much has been read that no other file is likely to have the same beginning.
  bool is_distinctive() const { return position_ >= int64_t{Head::size_max}; }

  enum class Progress : unsigned char {
    more,     // Lines were handed on, and there may be more.
    at_end,   // There are no more whole lines for now.
    refused,  // The receivers refused the lines, and the caller should retry later.
    failed,   // The file can't be read.
  };
  // Passes on the next lines, at most one chunk. The call blocks.
  Progress read_some(ReadBuffers& buffers, const Series& labels, ReadCounters& counters);
  // Passes on the text after the last newline as a line. Call it only at the end of the file.
  Progress read_rest(ReadBuffers& buffers, const Series& labels, ReadCounters& counters);
  // The state of an unfinished last line that a truncation may have cut in two.
  enum class Joining : unsigned char { none, awaits_end, joined };
  // Prepends the unfinished last line to the first line of `next`, which has the later text.
  Joining join_rest_to(LogFile& next, ReadBuffers& buffers);
  // Returns whether the joined line has been passed on. If not, its start returns to this file.
  bool settle_joined_rest();
  const std::string& error() const { return error_; }
  // Returns the time since which reads have failed, or nothing if the last read succeeded.
  std::optional<SteadyTime> failed_since() const { return failed_since_; }

  // Records the hash of the first bytes of an unread file, so that it can be recognised later.
  void learn_beginning();
  // Skips the data before `end`, for example because it is read from another file.
  void skip_to(int64_t end);
  // Notes that a new file has replaced this one with the same content. Only late writes to this
  // file still matter, and it isn't searched for after a restart.
  void hand_over();
  bool is_handed_over() const { return is_handed_over_; }
  // Stops reading new data. Failed deliveries are still sent again.
  void end_here();
  // No text is read beyond this position.
  void end_at(int64_t end) { end_ = end; }
  bool has_ended() const { return has_ended_; }
  // Tells whether everything that was read has been acknowledged.
  bool is_settled() const;
  // Tells whether read_some() would read anything, new data or lines that have to be sent again.
  bool needs_reading() const;
  // Frees the decompressor. The next read then has to unpack the file from its start.
  void drop_source() { source_.reset(); }

  // Returns a snapshot of the file's state. Its `bytes` are valid while the file stays open.
  KnownFile known() const;
  int descriptor() const { return file_.get(); }
  // Returns the file's size at the last look().
  int64_t size() const { return size_; }
  // The size without the zeros at the end, once reading has reached them.
  int64_t text_size() const { return zeros_at_ && !gap_ ? std::min(*zeros_at_, size_) : size_; }
  // Tells whether reading has stopped at zeros, which a writer may replace without a notification.
  bool awaits_text() const { return zeros_at_.has_value(); }
  int64_t modified_ns() const { return modified_ns_; }
  uint64_t links() const { return links_; }
  SteadyTime grown_at() const { return grown_at_; }
  // Returns when a change of the file's ctime, as by a rename, was last noticed.
  SteadyTime changed_at() const { return changed_at_; }
  void look();
  // Tells whether the open file, or a folder above it, has been renamed or deleted since open().
  bool has_moved() const;

  Inode inode() const { return mark_.inode(); }
  // Returns the inode of the open file, which may be a copy that the mark doesn't contain yet.
  Inode open_inode() const { return open_inode_; }
  // Returns the identity by which copies of the read part are recognised.
  Identity content() const { return {.inode = {}, .head = head_, .print = print_}; }
  // Returns the fingerprint of the decompressed text read since the last call, if there is any.
  Print take_text_print() { return std::exchange(text_print_, {}); }
  int64_t position() const { return position_; }
  int64_t committed() const { return ledger_->committed(); }
  ReadMark mark() const { return mark_; }
  std::shared_ptr<DeliveryLedger> ledger() const { return ledger_; }
  // Tells whether the file has change notifications. Otherwise, it has to be polled.
  bool is_watched() const { return watch_.has_value(); }

 private:
  struct Refused {
    Range range;
    DeliveryPointer delivery;
  };

  // The state of a file before the last search for its copies. While only a header may have been
  // read, nothing else shows that the file wasn't copied and truncated during that search.
  struct Checked {
    int64_t modified_ns = 0;
    Print end = {};
    bool is_outdated = false;
  };

  // Describes a run of zeros with text behind it, when it was first seen, and the file's size then.
  struct Gap {
    int64_t begin = 0;
    SteadyTime seen_at;
    int64_t size = 0;
    bool is_skipped = false;
  };
  // Records a search that found only zeros up to the end of the file.
  struct ZeroSearch {
    SteadyTime at;
    int64_t changed_ns = 0;
  };

  // The unfinished last line of a rotated copy, which ends in the next file. Both files share it.
  struct CutLine {
    std::string text;
    Range range;
    std::shared_ptr<DeliveryLedger> ledger;
    // The offset at which the line continues in the next file.
    std::optional<int64_t> continued_at;
    bool is_passed_on = false;
  };

  static void make_room(ReadBuffers& buffers, size_t size);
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
  void keep_until_delivered(Range range, std::shared_ptr<const CrashNote> note);
  Result<> pass_to_receivers(Range range, std::string_view text, const LogBatch& batch,
                             const std::string& owner);
  std::optional<Progress> set_aside_if_deadly(Range range, std::string_view line,
                                              ReadCounters& counters);
  void count_gone(size_t bytes, ReadCounters& counters) const;
  bool continues_line_at(int64_t offset) const {
    return cut_first_ && cut_first_->continued_at == offset;
  }
  void take_cut_line();
  size_t split(std::string_view text, int64_t offset, size_t lines_max, ReadBuffers& buffers,
               const Series& labels);
  int64_t read_earlier(Range range, const FilePlace::Visit& visit);
  static void remove_padding(LogBatchBuilder& batch);
  Progress fail_with(const Error& error);
  bool is_content_of(int descriptor) const;
  void note_whole_text(int64_t end);
  bool may_regain_text() const;
  bool has_other_middle() const;
  bool may_be_in_header() const { return position_ < header_bytes_max || is_untouched(); }
  void look_before_search();
  bool is_modified_since_check() const;
  bool has_checked_end() const;
  std::string_view checked_part(std::string_view text);
  bool is_confirmed(Range range, std::string_view text);
  void set_head(Head head);
  void set_print(Print print);

  const ReadEnvironment& environment_;
  ReadMark mark_;
  const std::function<void()> wake_;
  std::shared_ptr<DeliveryLedger> ledger_;
  std::vector<Range> delivered_;  // The ranges that an earlier run delivered, in reverse order.
  Descriptor file_;
  Inode open_inode_;
  std::unique_ptr<ByteSource> source_;
  TextEncoding encoding_;
  size_t piece_bytes_ = 0;
  std::optional<FileEvents::Watch> watch_;
  Compression compression_ = Compression::none;
  bool keeps_carriage_returns_ = false;
  Print text_print_;
  Head head_;
  Print print_;  // Describes the last bytes that were read.
  WholeText whole_;
  std::vector<Print> samples_;  // Fingerprints of the text before 2, 4, 8 and up to 64 KiB.
  int64_t begun_ns_ = 0;        // The time of the first read, or 0 if an earlier run did it.
  int64_t position_;            // All data before this offset was passed on at least once.
  int64_t scanned_;             // There is no newline between position_ and this offset.
  int64_t end_ = std::numeric_limits<int64_t>::max();
  int64_t skipped_until_ = 0;
  int64_t size_ = 0;
  uint64_t links_ = 1;
  size_t real_path_hash_ = 0;
  int64_t modified_ns_ = 0;
  bool is_fresh_ = false;     // The mtime is so recent that another write may not change it.
  bool is_doubtful_ = false;  // The last data read didn't match the known content.
  std::optional<Checked> checked_;
  std::optional<SteadyTime> other_since_;  // Since when the file differs from what was read.
  int64_t unread_before_ = 0;
  SteadyTime grown_at_;
  int64_t changed_ns_ = 0;
  SteadyTime changed_at_;
  int64_t last_timestamp_ns_ = 0;
  std::shared_ptr<CutLine> cut_first_;
  std::shared_ptr<CutLine> cut_last_;
  std::optional<Refused> refused_;
  std::optional<SteadyTime> missed_since_;  // Since when retries have failed to find their lines.
  std::optional<int64_t> zeros_at_;         // The last read has met a run of zeros here.
  int64_t padded_until_ = 0;  // Unread zero bytes before this offset are part of a line.
  std::optional<Gap> gap_;
  std::optional<ZeroSearch> searched_zeros_;
  int64_t watched_until_ = 0;
  std::optional<int64_t> suspect_region_;
  std::optional<int64_t> set_aside_until_;  // The last line that was set aside ends here.
  bool has_ended_ = false;
  bool is_let_go_ = false;
  bool is_handed_over_ = false;
  bool is_unpacked_ = false;
  std::string error_;
  std::optional<SteadyTime> failed_since_;
};

}  // namespace alloy::file_tail
