#include "components/shared/file_tail/rotation/read_marks.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/file.h"
#include "base/memory/memory_share.h"
#include "base/system/private_storage.h"

namespace alloy::file_tail {
namespace {

// The first record of the file has this magic number.
constexpr uint64_t magic = 0x31736b72616d6c61;  // The bytes of the text "almarks1".
// A log's location is stored in a record that looks free. `device` holds the path key, `inode` the
// location's hash, and `offset` this magic number mixed with the target's labels.
constexpr uint64_t place_magic = 0x316563616c706c61;  // The bytes of the text "alplace1".

uint64_t hash(std::string_view text) { return XXH3_64bits(text.data(), text.size()); }

}  // namespace

// The positions still tell how far each log was read, so such a file only fails one start.
static Result<> set_aside_if_unusable(const std::string& path) {
  constexpr uint64_t marks_bytes_max = 1 << 30;
  std::error_code error;
  const uintmax_t bytes = std::filesystem::file_size(path, error);
  if (error ? error != std::errc::is_a_directory
            : bytes <= bytes_of_share({.bytes_max = marks_bytes_max}))
    return {};
  std::filesystem::rename(path, path + ".damaged", error);
  return fail(path + " is a folder, or too large for the memory" +
              (error ? "" : "; it is renamed to .damaged, so the next start has none"));
}

Result<std::unique_ptr<ReadMarks>> ReadMarks::open(const std::string& path,
                                                   std::optional<uint64_t> positions_text,
                                                   uint64_t boot) {
  TRY(set_aside_if_unusable(path));
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return std::unexpected(Error::from_errno("open " + path));
  ::flock(file.get(), LOCK_SH | LOCK_NB);
  std::unique_ptr<ReadMarks> marks(new ReadMarks(path, std::move(file)));
  TRY(marks->load(positions_text, boot));
  return marks;
}

bool ReadMarks::is_in_use(const std::string& path) {
  const auto file = open_file(path);
  return file && ::flock(file->get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

uint64_t ReadMarks::key_of(std::string_view path) { return hash(path); }

std::vector<uint64_t> ReadMarks::keys() {
  std::vector<uint64_t> keys;
  const MutexLock lock(mutex_);
  for (const auto& [path, record] : by_path_) keys.insert(keys.end(), {path, record->inode});
  for (const auto& [place, record] : by_place_) keys.push_back(place);
  return keys;
}

uint64_t ReadMarks::this_boot() {
  const auto id = read_file("/proc/sys/kernel/random/boot_id");
  return id ? hash(*id) : 0;
}

ReadMarks::~ReadMarks() {
  if (!blocks_.empty()) header().device = 0;
  for (const Block block : blocks_) ::munmap(block, block_size);
}

Result<> ReadMarks::load(std::optional<uint64_t> positions_text, uint64_t boot) {
  const MutexLock lock(mutex_);
  TRY(const FileInfo info, inspect(file_.get()));
  constexpr auto block_bytes = static_cast<int64_t>(block_size);
  const auto count = static_cast<size_t>(std::max<int64_t>(info.size / block_bytes, 1));
  while (blocks_.size() < count) TRY(add_block());
  ReadMark::Record& first = header();
  if (first.sequence != magic) {
    for (const Block block : blocks_)
      std::memset(static_cast<void*>(block), 0, static_cast<size_t>(block_bytes));
    first.sequence = magic;
  }
  opened_ns_ = file_time_now();
  // Earlier releases have left these fields of the header at 0.
  has_past_ = first.begun_ns != 0;
  if (!has_past_) {
    // The precise clock is used, so that no existing file has a later timestamp.
    first.begun_ns = first.seen_ns =
        ReadMark::as_bits(std::chrono::system_clock::now().time_since_epoch() / 1ns);
  }
  first_run_ns_ = static_cast<int64_t>(first.begun_ns);
  unwatched_since_ns_ = last_run_ns_ = static_cast<int64_t>(first.seen_ns);
  is_unchanged_ = positions_text == first.published || positions_text == first.publishing;
  // The header's `device` field holds the boot id until a clean shutdown clears it.
  const uint64_t last_boot = std::exchange(first.device, boot);
  may_have_lost_power_ = last_boot != 0 && last_boot != boot;
  for (size_t i = 0; i < blocks_.size(); ++i) {
    for (size_t j = i == 0 ? 1 : 0; j < block_records; ++j) {
      ReadMark::Record* record = &blocks_[i][j];
      if (record->sequence == 0) {
        if (record->path == place_magic && places_.emplace(record->device, record).second)
          by_place_.emplace(record->inode, record);
        else
          free_.push_back(record);
        continue;
      }
      // After a power loss, a mark may be ahead of the queue on disk. The position in positions.yml
      // is safe, because it was written after the lines.
      if (ReadMark mark(record); may_have_lost_power_ && !mark.is_finished())
        mark.set_offset(std::min(mark.offset(), std::max<int64_t>(mark.published(), 0)));
      next_sequence_ = std::max(next_sequence_, record->sequence + 1);
      enter(record);
    }
  }
  load_notes(!may_have_lost_power_);
  return {};
}

void ReadMarks::set_place(std::string_view path, uint64_t place) {
  const uint64_t key = hash(path);
  if (place == 0 || place == this->place(key)) return;
  const MutexLock lock(mutex_);
  free_place(key);
  if (free_.empty() && !add_free_block()) return;
  ReadMark::Record* record = places_[key] = free_.back();
  free_.pop_back();
  ReadMark::store(record->device, key);
  ReadMark::store(record->inode, place);
  ReadMark::store(record->offset, 0);
  ReadMark::store_behind(record->path, place_magic);
  by_place_.emplace(place, record);
}

void ReadMarks::set_followed(const PositionKey& key, bool is_followed) {
  if (is_followed == this->is_followed(key)) return;
  const MutexLock lock(mutex_);
  if (const auto found = places_.find(hash(key.path)); found != places_.end())
    ReadMark::store(found->second->offset, is_followed ? hash(key.labels) ^ place_magic : 0);
}

bool ReadMarks::is_followed(const PositionKey& key) {
  const MutexLock lock(mutex_);
  const auto found = places_.find(hash(key.path));
  return found != places_.end() && found->second->offset == (hash(key.labels) ^ place_magic);
}

void ReadMarks::free_place(uint64_t path_key) {
  const auto found = places_.extract(path_key);
  if (!found) return;
  erase(by_place_, found.mapped()->inode, found.mapped());
  ReadMark::store(found.mapped()->path, 0);
  free_.push_back(found.mapped());
}

uint64_t ReadMarks::place(uint64_t path_key) {
  const MutexLock lock(mutex_);
  const auto found = places_.find(path_key);
  return found == places_.end() ? 0 : found->second->inode;
}

std::vector<uint64_t> ReadMarks::path_keys_at(uint64_t place) {
  std::vector<uint64_t> keys;
  const MutexLock lock(mutex_);
  const auto [begin, end] = by_place_.equal_range(place);
  for (auto at = begin; at != end; ++at) keys.push_back(at->second->device);
  return keys;
}

Result<> ReadMarks::copy(ReadMarks& other, const std::vector<ReadMark>& marks,
                         const PositionKey& key) {
  {
    const MutexLock lock(mutex_);
    while (free_.size() < marks.size()) TRY(add_free_block());
  }
  const std::vector<ReadMark> replaced = find(key);
  for (const ReadMark mark : marks) {
    std::array<uint64_t, sizeof(ReadMark::Record) / sizeof(uint64_t)> words = {};
    for (size_t i = 0; i < words.size(); ++i)
      words[i] = ReadMark::load(reinterpret_cast<uint64_t*>(mark.record_)[i]);
    auto record = std::bit_cast<ReadMark::Record>(words);
    record.path = hash(key.path);
    record.labels = hash(key.labels);
    ReadMark(&record).set_handed_on_ns(file_time_now());
    TRY(const ReadMark added, add_record(record));
    for (const Range& range : other.delivered(mark)) add_delivered(added, range);
    set_whole_text(added, other.whole_text(mark));
  }
  for (const ReadMark mark : replaced) free(mark);
  if (!marks.empty()) set_place(key.path, other.place(marks.back().path_key()));
  return {};
}

// At the first start, the time since another program last saved its positions counts as downtime.
void ReadMarks::note_positions_time(int64_t time) {
  if (is_unchanged_) return;
  ReadMark::store(header().modified_ns, ReadMark::as_bits(time));
  if (time <= 0 || time >= first_run_ns_ || has_past_.exchange(true)) return;
  unwatched_since_ns_ = last_run_ns_ = first_run_ns_ = time;
  ReadMark::store(header().begun_ns, ReadMark::as_bits(time));
  ReadMark::store(header().seen_ns, ReadMark::as_bits(time));
}

void ReadMarks::succeed(ReadMarks& other) {
  begin_with(other.first_run_ns_, static_cast<int64_t>(ReadMark::load(other.header().seen_ns)));
  if (has_past_.exchange(true)) return;
  last_run_ns_ = other.last_run_ns_.load();
  if (inherited_ns() == 0)
    ReadMark::store(header().modified_ns, ReadMark::as_bits(other.inherited_ns()));
}

void ReadMarks::begin_with(int64_t first_run_ns, int64_t ended_ns) {
  if (!has_past_) unwatched_since_ns_ = ended_ns;
  first_run_ns_ = std::min(first_run_ns_.load(), first_run_ns);
  ReadMark::store(header().begun_ns, ReadMark::as_bits(first_run_ns_));
}

// Both sets of marks have just been opened, so no other thread uses them.
Result<> ReadMarks::absorb(ReadMarks& other) {
  MutexLock lock(other.mutex_);
  const Index records = other.by_path_;
  lock.unlock();
  std::map<uint64_t, const ReadMark::Record*> in_order;
  for (const auto& [path, record] : records) {
    in_order[record->sequence] = record;
    for (const ReadMark mark : find_key(path)) free(mark);
  }
  for (const auto& [sequence, record] : in_order) TRY(add_record(*record));
  return {};
}

Result<> ReadMarks::add_block() {
  const auto begin = static_cast<off_t>(blocks_.size() * block_size);
  TRY(const FileInfo info, inspect(file_.get()));
  const auto end = begin + static_cast<off_t>(block_size);
  // The block is allocated now, so that a full disk is an error here and not a SIGBUS later.
  if (info.size < end && ::posix_fallocate(file_.get(), begin, block_size) != 0)
    return fail("no room for read marks", ErrorKind::full);
  void* mapped =
      ::mmap(nullptr, block_size, PROT_READ | PROT_WRITE, MAP_SHARED, file_.get(), begin);
  if (mapped == MAP_FAILED) return std::unexpected(Error::from_errno("mmap read marks"));
  blocks_.push_back(static_cast<Block>(mapped));
  if (header_ == nullptr) header_ = blocks_.front();
  return {};
}

void ReadMarks::enter(ReadMark::Record* record) {
  by_path_.emplace(record->path, record);
  by_inode_.emplace(record->inode, record);
}

void ReadMarks::erase(Index& index, uint64_t key, const ReadMark::Record* record) {
  const auto [begin, end] = index.equal_range(key);
  const auto found = std::find_if(begin, end, [&](const auto& e) { return e.second == record; });
  if (found != end) index.erase(found);
}

Result<> ReadMarks::add_free_block() {
  TRY(add_block());
  for (size_t i = block_records; i > 0; --i) free_.push_back(&blocks_.back()[i - 1]);
  return {};
}

Result<> ReadMarks::make_room() {
  constexpr size_t few = 32;
  const MutexLock lock(mutex_);
  if (free_.size() < few) TRY(add_free_block());
  return {};
}

Result<> ReadMarks::keep_file() {
  const MutexLock lock(mutex_);
  TRY(const FileInfo ours, inspect(file_.get()));
  const auto there = inspect(path_);
  if (there && there->inode == ours.inode) return {};
  if (!there && there.error().kind() != ErrorKind::not_found) return std::unexpected(there.error());
  TRY(make_private_folder(std::filesystem::path(path_).parent_path()));
  Descriptor fresh(::open(path_.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!fresh) return std::unexpected(Error::from_errno("open " + path_));
  const auto size = static_cast<off_t>(blocks_.size() * block_size);
  if (::posix_fallocate(fresh.get(), 0, size) != 0)
    return fail("no room for read marks", ErrorKind::full);
  // The new file is mapped at the old addresses, so that ReadMark handles stay valid. A concurrent
  // write to a record may be lost, and the next update repeats it.
  for (size_t i = 0; i < blocks_.size(); ++i) {
    const auto begin = static_cast<off_t>(i * block_size);
    if (::pwrite(fresh.get(), blocks_[i], block_size, begin) != ssize_t{block_size})
      return std::unexpected(Error::from_errno("write " + path_));
  }
  for (size_t i = 0; i < blocks_.size(); ++i) {
    const auto begin = static_cast<off_t>(i * block_size);
    if (::mmap(blocks_[i], block_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fresh.get(),
               begin) == MAP_FAILED)
      return std::unexpected(Error::from_errno("mmap " + path_));
  }
  ::flock(fresh.get(), LOCK_SH | LOCK_NB);
  file_ = std::move(fresh);
  return {};
}

void ReadMarks::set_newest(ReadMark mark) {
  const MutexLock lock(mutex_);
  ReadMark::store(mark.record_->sequence, next_sequence_++);
  if (const auto found = whole_texts_.find(mark.record_); found != whole_texts_.end())
    ReadMark::store(found->second->labels, mark.sequence());
  if (const auto found = delivered_.find(mark.record_); found != delivered_.end())
    for (const auto& [begin, range] : found->second)
      ReadMark::store(range->labels, mark.sequence());
}

Result<ReadMark> ReadMarks::add(const PositionKey& key, Inode inode, Head head, int64_t offset,
                                const Beginning& beginning) {
  return add_record({.path = hash(key.path),
                     .labels = hash(key.labels),
                     .device = inode.device,
                     .inode = inode.number,
                     .head = head.bits(),
                     .offset = static_cast<uint64_t>(offset),
                     .publishing = ReadMark::as_bits(beginning.publishing),
                     .published = ReadMark::as_bits(beginning.published),
                     .begun_ns = ReadMark::as_bits(beginning.begun_ns),
                     .born_ns = ReadMark::as_bits(beginning.born_ns)});
}

Result<ReadMark> ReadMarks::add_record(ReadMark::Record fresh) {
  const MutexLock lock(mutex_);
  if (free_.empty()) TRY(add_free_block());
  ReadMark::Record* record = free_.back();
  free_.pop_back();
  fresh.sequence = 0;
  // Another target may still be reading this reused record, so each word is stored atomically.
  const auto words = std::bit_cast<std::array<uint64_t, sizeof fresh / sizeof(uint64_t)>>(fresh);
  for (size_t i = 0; i < words.size(); ++i)
    ReadMark::store(reinterpret_cast<uint64_t*>(record)[i], words[i]);
  // The sequence is stored last, so that a crash before it leaves the record free.
  std::atomic_ref(record->sequence).store(next_sequence_++, std::memory_order_release);
  enter(record);
  return ReadMark(record);
}

void ReadMarks::free(ReadMark mark) {
  const MutexLock lock(mutex_);
  free_whole_text(mark);
  free_delivered(mark, std::numeric_limits<int64_t>::max());
  erase(by_path_, mark.record_->path, mark.record_);
  erase(by_inode_, mark.record_->inode, mark.record_);
  if (!by_path_.contains(mark.record_->path)) free_place(mark.record_->path);
  std::atomic_ref(mark.record_->sequence).store(0, std::memory_order_relaxed);
  free_.push_back(mark.record_);
}

void ReadMarks::move(ReadMark mark, const PositionKey& key) {
  const MutexLock lock(mutex_);
  erase(by_path_, mark.record_->path, mark.record_);
  ReadMark::store(mark.record_->labels, hash(key.labels));
  ReadMark::store(mark.record_->path, hash(key.path));
  mark.set_publishing(ReadMark::unpublished);
  mark.set_published(ReadMark::unpublished);
  by_path_.emplace(mark.record_->path, mark.record_);
}

void ReadMarks::set_inode(ReadMark mark, const FileInfo& info) {
  const Inode inode = info.inode;
  const MutexLock lock(mutex_);
  erase(by_inode_, mark.record_->inode, mark.record_);
  mark.set_born_ns(0);
  ReadMark::store(mark.record_->device, inode.device);
  ReadMark::store(mark.record_->inode, inode.number);
  if (info.is_birth_known)
    ReadMark::store_behind(mark.record_->born_ns, ReadMark::as_bits(info.born_ns));
  by_inode_.emplace(inode.number, mark.record_);
}

std::vector<ReadMark> ReadMarks::find(const PositionKey& key) {
  std::vector<ReadMark> found = find_path(key.path);
  const uint64_t labels = hash(key.labels);
  std::erase_if(found, [&](ReadMark mark) { return mark.record_->labels != labels; });
  return found;
}

std::vector<ReadMark> ReadMarks::find_key(uint64_t path_key) {
  std::vector<ReadMark> found;
  const MutexLock lock(mutex_);
  const auto [begin, end] = by_path_.equal_range(path_key);
  for (auto at = begin; at != end; ++at) found.push_back(ReadMark(at->second));
  std::ranges::sort(found, {}, &ReadMark::sequence);
  return found;
}

std::vector<ReadMark> ReadMarks::find_inode(Inode inode, std::optional<std::string_view> labels) {
  std::vector<ReadMark> found;
  const uint64_t wanted = hash(labels.value_or(""));
  const MutexLock lock(mutex_);
  const auto [begin, end] = by_inode_.equal_range(inode.number);
  for (auto at = begin; at != end; ++at)
    if (!labels || at->second->labels == wanted) found.push_back(ReadMark(at->second));
  std::ranges::sort(found, {}, &ReadMark::sequence);
  return found;
}

std::vector<ReadMark> ReadMarks::find_beginning(std::string_view beginning) {
  std::vector<ReadMark> found;
  std::vector<Head> heads(Head::size_max + 1);  // Caches the hash for each prefix length.
  const MutexLock lock(mutex_);
  for (const auto& [path, record] : by_path_) {
    const Head head = ReadMark(record).head();
    const size_t size = std::min(static_cast<size_t>(head.size()), Head::size_max);
    if (heads[size].empty()) heads[size] = Head::of(beginning.substr(0, size));
    if (!head.empty() && heads[size] == head) found.push_back(ReadMark(record));
  }
  std::ranges::sort(found, {}, &ReadMark::sequence);
  return found;
}

int64_t ReadMarks::new_since_ns() {
  constexpr int64_t discovery_ns = std::chrono::nanoseconds(discovery_time_max).count();
  const int64_t now = file_time_now();
  const int64_t watched = now - opened_ns_ < discovery_ns ? last_run_ns_.load() : now;
  return std::max(first_run_ns_.load(), watched - discovery_ns);
}

bool ReadMarks::has_path(ReadMark mark, std::string_view path) const {
  return ReadMark::load(mark.record_->path) == hash(path);
}

}  // namespace alloy::file_tail
