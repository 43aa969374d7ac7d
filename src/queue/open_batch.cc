#include "queue/open_batch.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/memory/memory_limit.h"

namespace alloy::queue {
namespace {

constexpr uint64_t batch_magic = 0x3168637461426f41;  // The bytes of "AoBatch1".
constexpr std::string_view prefix = "open-";
// The prefix of files whose batch is in the log's memory. These batches are older, and the prefix
// sorts them before the others.
constexpr std::string_view kept_prefix = "kept-";
constexpr std::string_view suffix = ".batch";

class PlainMemory final : public Mapping {
 public:
  explicit PlainMemory(size_t size) : bytes_(new char[size]()), size_(size) {}
  std::span<char> bytes() override { return {bytes_.get(), size_}; }

 private:
  std::unique_ptr<char[]> bytes_;
  size_t size_;
};

// Keeps a batch's file while the log has the record only in memory, and deletes it afterwards.
class KeptFile final : public RecordOwner {
 public:
  KeptFile(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  void done() override { (void)files_.remove(path_); }

 private:
  FileSystem& files_;
  const std::string path_;
};

// Limits the counts in a damaged batch to what its size allows: at most one item per byte.
Counts plausible_counts(const OpenBatch& batch) {
  Counts counts = batch.info().total();
  for (uint64_t& count : counts) count = std::min<uint64_t>(count, batch.committed());
  return counts;
}

}  // namespace

// The lowest bit of `state` selects the valid one of `infos`; the other bits are the committed
// size.
struct OpenBatch::Header {
  uint64_t magic;
  std::atomic<uint64_t> announced;
  std::atomic<uint64_t> state;
  RecordInfo infos[2];
  // Older releases wrote 0 into the next two fields.
  uint64_t number;
  uint64_t is_never_synced;
};

std::string OpenBatch::file_name(size_t lane) {
  return fmt::format("{}{}{}", prefix, lane, suffix);
}

bool OpenBatch::is_file_name(std::string_view name) {
  return (name.starts_with(prefix) || name.starts_with(kept_prefix)) && name.ends_with(suffix);
}

Counts OpenBatch::peek(File& file) {
  Header left{};
  const auto read = file.read_at(0, {reinterpret_cast<char*>(&left), sizeof left});
  const uint64_t state = left.state.load();
  if (!read || *read != sizeof left || left.magic != batch_magic || state >> 1 == 0) return {};
  return left.infos[state & 1].total();
}

OpenBatch::OpenBatch(Options options) : options_(std::move(options)) {
  static_assert(sizeof(Header) <= header_bytes);
  static_assert(std::atomic<uint64_t>::is_always_lock_free);
  if (auto file = options_.files->open(options_.path, OpenMode::read_write)) {
    const auto size = (*file)->size();
    if (size && *size > header_bytes && *size <= record_payload_bytes_max) {
      file_ = *std::move(file);
      if (map_file(*size - header_bytes)) {
        durable_ = true;
        reopen();
        return;
      }
      file_.reset();
    }
  }
  start();
}

Result<> OpenBatch::map_file(size_t capacity) {
  mapping_.reset();
  TRY(mapping_, file_->map(header_bytes + capacity));
  return {};
}

// Reads what an earlier process left.
void OpenBatch::reopen() {
  const Header& left = header();
  const uint64_t state = left.state.load(std::memory_order_acquire);
  if (left.magic != batch_magic || state >> 1 > bytes().size()) {
    start();
    return;
  }
  committed_ = state >> 1;
  info_ = left.infos[state & 1];
  if (committed_ == 0) clear();
}

void OpenBatch::start() {
  // The error is logged once, not each time that the disk refuses again.
  const bool is_news = durable_ || !mapping_;
  Result<> mapped = {};
  if (!file_) {
    auto file = options_.files->open(options_.path, OpenMode::create);
    if (file) {
      file_ = *std::move(file);
    } else {
      mapped = std::unexpected(std::move(file).error());
    }
  }
  if (mapped) mapped = map_file(options_.capacity);
  if (!mapped) {
    if (is_news) {
      options_.logger.error("cannot keep the open batch on disk; it would be lost with the process",
                            {{"file", options_.path}, {"err", mapped.error()}});
    }
    if (std::exchange(file_, nullptr)) (void)options_.files->remove(options_.path);
    mapping_ = std::make_unique<PlainMemory>(header_bytes + options_.capacity);
  }
  durable_ = mapped.has_value();
  std::memset(mapping_->bytes().data(), 0, header_bytes);
  header().magic = batch_magic;
  header().is_never_synced = 1;
  committed_ = 0;
  info_ = {};
}

void OpenBatch::commit(size_t size, const RecordInfo& info) {
  Header& head = header();
  const uint64_t slot = 1 - (head.state.load(std::memory_order_relaxed) & 1);
  head.infos[slot] = info;
  head.state.store(uint64_t{size} << 1 | slot, std::memory_order_release);
  set_committed(size);
  info_ = info;
}

// One push can fill the batches of many writers, whose mapped pages all count as our memory.
void OpenBatch::set_committed(size_t size) {
  constexpr size_t step_bytes = 128 << 10;
  if (std::exchange(committed_, size) / step_bytes == size / step_bytes) return;
  const uint64_t limit = program_memory_limit();
  if (limit != 0 && resident_bytes() > limit / 4 * 3) mapping_->release_pages();
}

uint64_t OpenBatch::number() const {
  return reinterpret_cast<const Header*>(mapping_->bytes().data())->number;
}

void OpenBatch::set_number(uint64_t number) { header().number = number; }

uint64_t OpenBatch::announced() const {
  const auto& head = *reinterpret_cast<const Header*>(mapping_->bytes().data());
  return head.announced.load(std::memory_order_acquire);
}

std::atomic<uint64_t>& OpenBatch::announcement() { return header().announced; }

Result<> OpenBatch::sync() {
  header().is_never_synced = 0;
  return durable_ ? file_->sync() : fail("the batch has no file");
}

bool OpenBatch::may_be_synced() const {
  return reinterpret_cast<const Header*>(mapping_->bytes().data())->is_never_synced == 0;
}

bool OpenBatch::is_in(const Log& log) const { return announced() != 0 && log.has(announced()); }

uint64_t OpenBatch::seal(Log& log, std::string_view payload, const RecordInfo& info) {
  const uint64_t sequence = log.append(info, payload, &header().announced);
  if (durable_ && log.has(sequence)) {
    forget();
  } else if (!durable_ || !set_aside(log, sequence)) {
    clear();
  }
  return sequence;
}

bool OpenBatch::lend(Log& log, std::string_view payload, const RecordInfo& info,
                     std::unique_ptr<RecordOwner>& kept) {
  return durable_ && log.lend(info, payload, header().announced, kept);
}

bool OpenBatch::set_aside(Log& log, uint64_t sequence) {
  // Without its sequence number, the batch would follow newer ones after a loss of power.
  if (log.is_synced()) (void)sync();
  // The name includes the time, because an earlier process may have used the same sequence number.
  const auto now = std::chrono::system_clock::now().time_since_epoch() / 1ns;
  std::string path = fmt::format("{}/{}{:016x}-{:x}{}", log.folder(), kept_prefix, sequence,
                                 static_cast<uint64_t>(now), suffix);
  if (const auto renamed = options_.files->rename(options_.path, path); !renamed) {
    options_.logger.error("cannot keep a batch beside the queue; it would be lost with the process",
                          {{"file", options_.path}, {"err", renamed.error()}});
    return false;
  }
  log.keep(sequence, std::make_unique<KeptFile>(*options_.files, std::move(path)));
  mapping_.reset();
  file_.reset();
  start();
  return true;
}

void OpenBatch::clear(size_t capacity) {
  // The file may have been deleted. Data that is written to it would be lost with the process.
  const bool is_lost = durable_ && options_.files->is_missing(options_.path);
  if (is_lost) file_.reset();
  if (is_lost || !durable_ || capacity > bytes().size() || bytes().size() != options_.capacity) {
    options_.capacity = std::max(options_.capacity, capacity);
    start();
    return;
  }
  forget();
}

void OpenBatch::forget() {
  Header& head = header();
  head.state.store(0, std::memory_order_release);
  head.announced.store(0, std::memory_order_release);
  set_committed(0);
  info_ = {};
}

BatchRecovery recover_open_batches(Log& log, FileSystem& files, const Logger& logger,
                                   const FinishBatch& finish) {
  BatchRecovery result;
  struct Left {
    // Sorts oldest first. Batches with a sequence number come first, in that order: if another
    // batch were given the number of one that still waits, the waiting one would seem to be in the
    // log.
    std::tuple<bool, uint64_t, bool, uint64_t, std::string> age;
    std::unique_ptr<OpenBatch> batch;
  };
  const bool was_synced = log.is_synced();
  std::vector<Left> all;
  for (const std::string& name : files.list(log.folder()).value_or(std::vector<std::string>())) {
    if (!OpenBatch::is_file_name(name)) continue;
    auto batch = std::make_unique<OpenBatch>(
        OpenBatch::Options{.path = log.folder() + "/" + name, .files = &files, .logger = logger});
    // The file of a synced batch only goes when its record is just as safe.
    if (batch->committed() > 0 && batch->may_be_synced()) log.set_synced(true);
    // All batches are checked before the first is sealed, because sealing moves the log's end.
    if (batch->committed() > 0 && batch->is_in(log)) batch->clear();
    const bool is_open = !name.starts_with(kept_prefix);
    const uint64_t announced = batch->announced();
    all.push_back({{announced == 0, announced, is_open, is_open ? batch->number() : 0, name},
                   std::move(batch)});
  }
  std::ranges::sort(all, {}, &Left::age);
  for (const auto& [age, batch] : all) {
    RecordInfo info = batch->info();
    std::string payload;
    if (batch->committed() > 0) {
      if (finish(batch->bytes().first(batch->committed()), info, payload)) {
        batch->seal(log, payload, info);
        ++result.sealed;
      } else {
        ++result.unusable;
        const Counts lost = plausible_counts(*batch);
        result.lost = result.lost + lost;
        log.lose(lost);
        logger.error("the open batch of an earlier run is damaged and lost",
                     {{"folder", log.folder()}, {"items", lost[0] + lost[1] + lost[2] + lost[3]}});
      }
    }
    batch->remove();
  }
  // Closing the removed files frees their room, which may be enough for what a full disk refused.
  all.clear();
  log.write_borrowed();
  log.set_synced(was_synced);
  return result;
}

void OpenBatch::remove() {
  (void)options_.files->remove(options_.path);
  durable_ = false;
}

}  // namespace alloy::queue
