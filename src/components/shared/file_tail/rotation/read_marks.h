// Stores how far each file has been read and acknowledged, in a memory-mapped file beside
// positions.yml. It is exact even after a crash, and uses the identity of files instead of their
// names.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "components/shared/file_tail/rotation/file_identity.h"
#include "components/shared/file_tail/rotation/new_logs.h"
#include "components/shared/positions.h"

namespace alloy::file_tail {

// A new file is expected to become a target within this time.
inline constexpr std::chrono::minutes discovery_time_max{10};

class ReadMarks;

// A ReadMark refers to the stored read state of one file. Each field is set with a single store
// into the mapped file.
class ReadMark {
 public:
  // This value means that positions.yml has no entry for the file.
  static constexpr int64_t unpublished = -1;

  uint64_t sequence() const { return load(record_->sequence); }
  Inode inode() const { return {load(record_->device), load(record_->inode)}; }
  Head head() const { return Head(load(record_->head)); }
  int64_t offset() const { return static_cast<int64_t>(load(record_->offset)); }
  // Returns when the file was created or truncated. None of its content is older.
  int64_t begun_ns() const { return static_cast<int64_t>(load(record_->begun_ns)); }
  // Returns the birth time of the inode, or 0 if it is unknown.
  int64_t born_ns() const { return static_cast<int64_t>(load(record_->born_ns)); }
  // Describes the last bytes that were read, whether or not they were acknowledged.
  Print print() const {
    return print_end() < 0 ? Print() : Print(print_end(), load(record_->print_bits));
  }
  // An archive has no fingerprint. The size of its text is stored there as a negative number.
  void set_archive_end(int64_t text_size) { set_print({~text_size, 0}); }
  bool is_archive_delivered() const { return print_end() < 0 && ~print_end() <= offset(); }
  Identity identity() const {
    return {.inode = inode(),
            .head = head(),
            .born_max_ns = begun_ns(),
            .born_ns = born_ns(),
            .print = print()};
  }
  // Returns the last time at which the file was seen intact under its path, or 0 if it is unknown.
  // Copies made before then can't contain unread data from that path.
  int64_t seen_ns() const { return static_cast<int64_t>(load(record_->seen_ns)); }
  // The time of the last change that was read completely. 0 means that it isn't known.
  int64_t modified_ns() const { return static_cast<int64_t>(load(record_->modified_ns)); }
  bool is_finished() const { return load(record_->finished) != 0; }
  // Tells whether the file is only known by its content. Nothing of it has been delivered.
  bool is_only_known() const { return is_finished() && offset() == 0; }
  // Tells whether the file began like the log at seen_ns(), as a copy or another worker's log does.
  bool is_possible_copy() const { return is_only_known() && seen_ns() != 0; }

  // The keys are the hashes that ReadMarks::key_of() returns.
  uint64_t path_key() const { return load(record_->path); }
  uint64_t labels_key() const { return load(record_->labels); }
  bool has_path_of(ReadMark other) const {
    return load(record_->path) == load(other.record_->path);
  }

  friend bool operator==(const ReadMark&, const ReadMark&) = default;

  void set_head(Head head) { store(record_->head, head.bits()); }
  void set_offset(int64_t offset) { store(record_->offset, static_cast<uint64_t>(offset)); }
  void set_begun_ns(int64_t time) { store(record_->begun_ns, as_bits(time)); }
  void set_born_ns(int64_t time) { store(record_->born_ns, as_bits(time)); }
  void set_seen_ns(int64_t time) { store(record_->seen_ns, as_bits(time)); }
  void set_modified_ns(int64_t time) { store(record_->modified_ns, as_bits(time)); }
  // The stores are ordered so that a crash leaves no fingerprint rather than a wrong one.
  void set_print(Print print) {
    store(record_->print_bits, 0);
    store_behind(record_->print_end, as_bits(print.end()));
    store_behind(record_->print_bits, print.bits());
  }
  void set_finished() { store(record_->finished, 1); }
  void set_unfinished() { store(record_->finished, 0); }
  // The positions before and after positions.yml is written. The mark is valid with either value.
  // Another value means that a different program has changed the file.
  void set_publishing(int64_t position) { store(record_->publishing, as_bits(position)); }
  void set_published(int64_t position) { store(record_->published, as_bits(position)); }
  int64_t publishing() const { return static_cast<int64_t>(load(record_->publishing)); }
  int64_t published() const { return static_cast<int64_t>(load(record_->published)); }
  bool agrees_with(int64_t position) const {
    return published() == position || publishing() == position;
  }

  // Returns when another component took over this read offset, or 0. The time is stored as a
  // negative position, which earlier releases ignore.
  int64_t handed_on_ns() const { return publishing() < unpublished ? ~publishing() : 0; }
  void set_handed_on_ns(int64_t time) { set_publishing(~time); }

 private:
  friend class ReadMarks;
  struct Record {
    uint64_t sequence;  // Rises with each new file; 0 marks a free record.
    uint64_t path;      // The path and the labels are stored as hashes.
    uint64_t labels;
    uint64_t device;
    uint64_t inode;
    uint64_t head;
    uint64_t offset;
    uint64_t finished;
    uint64_t publishing;
    uint64_t published;
    uint64_t begun_ns;
    uint64_t born_ns;
    uint64_t print_end;
    uint64_t print_bits;
    // The next two fields are 0 in files of earlier releases.
    uint64_t seen_ns;
    uint64_t modified_ns;
  };
  static_assert(sizeof(Record) == 128);

  explicit ReadMark(Record* record) : record_(record) {}
  int64_t print_end() const { return static_cast<int64_t>(load(record_->print_end)); }
  static uint64_t as_bits(int64_t value) { return static_cast<uint64_t>(value); }
  static uint64_t load(uint64_t& field) {
    return std::atomic_ref(field).load(std::memory_order_relaxed);
  }
  static void store(uint64_t& field, uint64_t value) {
    std::atomic_ref(field).store(value, std::memory_order_relaxed);
  }
  // Stores with release order, so that the compiler can't move the store before earlier ones.
  static void store_behind(uint64_t& field, uint64_t value) {
    std::atomic_ref(field).store(value, std::memory_order_release);
  }

  Record* record_;
};

// Holds all read marks of a component, and must outlive them. The class is thread-safe.
class ReadMarks {
 public:
  // Opens or creates the file. A damaged file is replaced. Blocks. `positions_text` is the hash of
  // the current positions.yml if it may show who changed it.
  static Result<std::unique_ptr<ReadMarks>> open(
      const std::string& path, std::optional<uint64_t> positions_text = std::nullopt,
      uint64_t boot = this_boot());
  // Returns an id of the machine's current boot, or 0 if it is unknown.
  static uint64_t this_boot();
  ~ReadMarks();
  ReadMarks(const ReadMarks&) = delete;
  ReadMarks& operator=(const ReadMarks&) = delete;

  // The initial values of a mark.
  struct Beginning {
    int64_t begun_ns = 0;
    int64_t born_ns = 0;
    int64_t publishing = ReadMark::unpublished;
    int64_t published = ReadMark::unpublished;
  };
  Result<ReadMark> add(const PositionKey& key, Inode inode, Head head, int64_t offset,
                       const Beginning& beginning);
  Result<ReadMark> add(const PositionKey& key, Inode inode, Head head, int64_t offset) {
    return add(key, inode, head, offset, {});
  }
  void free(ReadMark mark);
  // Gives the mark to another path or other labels.
  void move(ReadMark mark, const PositionKey& key);
  void set_inode(ReadMark mark, const FileInfo& info);
  // Makes this file's offset record the newest one of its target.
  void set_newest(ReadMark mark);
  // Checks whether a few marks can be added; otherwise, the disk is full.
  Result<> make_room();
  // Recreates the file of marks if it was removed or replaced from outside. The call blocks.
  Result<> keep_file();

  // Takes over the marks of another file. They replace those of the same paths.
  Result<> absorb(ReadMarks& other);

  // Replaces a target's read offsets with copies from another component. They count as handed over
  // until the caller publishes them, so a copy that a kill interrupted is made again.
  Result<> copy(ReadMarks& other, const std::vector<ReadMark>& marks, const PositionKey& key);
  // In its first run, a component inherits the times that decide which files are new from `other`.
  void succeed(ReadMarks& other);
  // Backdates this component's first start to that of a component which it may have replaced.
  void begin_with(int64_t first_run_ns, int64_t ended_ns);
  int64_t first_run_ns() const { return first_run_ns_; }
  // Tells whether this process or another one has the file open. Blocks.
  static bool is_in_use(const std::string& path);
  // Returns each ReadMark's path hash and inode number, and all stored file locations.
  std::vector<uint64_t> keys();
  static uint64_t key_of(std::string_view path);

  // Stores the location of a path's file (see place_of()) while the path has any read offset.
  void set_place(std::string_view path, uint64_t place);
  // Returns the stored location of a path, or 0 if it is unknown.
  uint64_t place(uint64_t path_key);
  // Stores which target follows a path, so that after a restart it can be told from targets that
  // were removed long ago.
  void set_followed(const PositionKey& key, bool is_followed);
  bool is_followed(const PositionKey& key);
  std::vector<uint64_t> path_keys_at(uint64_t place);

  // Ranges beyond a mark's offset may have been delivered while a line before them is held back.
  // They are noted as far as there is room, so that a kill doesn't repeat them.
  static constexpr size_t delivered_max = 1024;
  void add_delivered(ReadMark mark, Range range);
  // Forgets the delivered ranges that the offset has passed, and returns whether any are left.
  bool trim_delivered(ReadMark mark);
  // Returns the delivered ranges beyond the mark's offset, from the last to the first.
  std::vector<Range> delivered(ReadMark mark);
  // Returns how much of an unfinished file was read but not delivered.
  int64_t undelivered_bytes(ReadMark mark);

  // Stores a fingerprint of a small file's whole content beside its position, if there is room.
  void set_whole_text(ReadMark mark, WholeText text);
  WholeText whole_text(ReadMark mark);

  // The marks of a target, older ones first.
  std::vector<ReadMark> find(const PositionKey& key);
  // Returns the stored read records of a path, under any label set.
  std::vector<ReadMark> find_path(std::string_view path) { return find_key(key_of(path)); }
  std::vector<ReadMark> find_key(uint64_t path_key);
  // Returns the marks of a file under any path, with these labels or with any.
  std::vector<ReadMark> find_inode(Inode inode, std::optional<std::string_view> labels = {});
  bool has_path(ReadMark mark, std::string_view path) const;
  // Returns the marks of all files that begin like this text, older ones first.
  std::vector<ReadMark> find_beginning(std::string_view beginning);

  // Files created after this time are new to the component: they appeared recently, or while the
  // program wasn't running. Older files existed before they became targets.
  int64_t new_since_ns();
  // Returns about when the component or its predecessor last ran, or else the start of this run.
  int64_t unwatched_since_ns() const { return unwatched_since_ns_; }
  // Returns when another program wrote positions.yml, or 0. This program's saves don't change it.
  int64_t inherited_ns() { return static_cast<int64_t>(ReadMark::load(header().modified_ns)); }
  void note_positions_time(int64_t time);
  // Notes that the component is running now.
  void note_running() { ReadMark::store(header().seen_ns, ReadMark::as_bits(file_time_now())); }

  // The hashes of the text before and after positions.yml is written. If the file has either, no
  // other program has changed it, and all marks are valid.
  void set_publishing(uint64_t text) { ReadMark::store(header().publishing, text); }
  void set_published(uint64_t text) { ReadMark::store(header().published, text); }
  // Tells whether the mark is valid although positions.yml contains this position for its target.
  bool agree(ReadMark mark, int64_t position) const {
    return is_unchanged_ || mark.agrees_with(position);
  }
  // Tells whether the exact offsets are current: no other program or power loss has outdated them.
  bool are_ahead_of_positions() const { return is_unchanged_ && !may_have_lost_power_; }

  NewLogs& new_logs() { return new_logs_; }

 private:
  static constexpr size_t block_records = 512;
  static constexpr size_t block_size = block_records * sizeof(ReadMark::Record);
  using Block = ReadMark::Record*;

  using Index = std::unordered_multimap<uint64_t, ReadMark::Record*>;

  ReadMarks(std::string path, Descriptor file) : path_(std::move(path)), file_(std::move(file)) {}
  Result<> load(std::optional<uint64_t> positions_text, uint64_t boot);
  ReadMark::Record& header() { return *header_; }
  Result<> add_block() REQUIRES(mutex_);
  Result<> add_free_block() REQUIRES(mutex_);
  Result<ReadMark> add_record(ReadMark::Record fresh);
  void load_notes(bool is_valid) REQUIRES(mutex_);
  ReadMark::Record* add_note(ReadMark mark) REQUIRES(mutex_);
  void free_whole_text(ReadMark mark) REQUIRES(mutex_);
  bool free_delivered(ReadMark mark, int64_t until) REQUIRES(mutex_);
  void free_place(uint64_t path_key) REQUIRES(mutex_);
  void enter(ReadMark::Record* record) REQUIRES(mutex_);
  static void erase(Index& index, uint64_t key, const ReadMark::Record* record);

  const std::string path_;
  NewLogs new_logs_{path_ + ".logs"};
  Descriptor file_ GUARDED_BY(mutex_);
  bool is_unchanged_ = false;  // No other program has changed positions.yml.
  bool may_have_lost_power_ = false;
  int64_t opened_ns_ = 0;
  std::atomic<bool> has_past_ = true;   // The component has run before, or has a predecessor.
  ReadMark::Record* header_ = nullptr;  // The file's first record; its address is stable.
  std::atomic<int64_t> first_run_ns_ = 0;
  std::atomic<int64_t> last_run_ns_ = 0;  // About when the previous process ended.
  std::atomic<int64_t> unwatched_since_ns_ = 0;
  Mutex mutex_;
  std::vector<Block> blocks_ GUARDED_BY(mutex_);
  std::vector<ReadMark::Record*> free_ GUARDED_BY(mutex_);
  uint64_t next_sequence_ GUARDED_BY(mutex_) = 1;
  Index by_path_ GUARDED_BY(mutex_);
  Index by_inode_ GUARDED_BY(mutex_);
  // The key is the hash of the path.
  std::unordered_map<uint64_t, ReadMark::Record*> places_ GUARDED_BY(mutex_);
  Index by_place_ GUARDED_BY(mutex_);
  std::unordered_map<ReadMark::Record*, ReadMark::Record*> whole_texts_ GUARDED_BY(mutex_);
  // For each file's offset record, its delivered byte ranges, keyed by their start.
  std::unordered_map<ReadMark::Record*, std::map<int64_t, ReadMark::Record*>> delivered_
      GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
