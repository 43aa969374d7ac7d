#include "components/otelcol/shared/batches/batch_file.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <fmt/format.h>

#include "components/otelcol/shared/exporting/queue_record.h"

namespace alloy::otelcol {
namespace {

// The head of a log's record goes in front of the telemetry when the batch gets into the log.
constexpr size_t head_bytes = 16;
// Larger batches would hardly fit into a record of the log.
constexpr size_t telemetry_bytes_max = size_t{64} << 20;
// A file's size is a multiple of this.
constexpr size_t step_bytes = size_t{64} << 10;
// Batches that are being sent have a file each. After a backlog, most of these go, and large ones
// always do.
constexpr size_t spare_max = 2;
constexpr size_t spare_bytes_max = size_t{16} << 20;

queue::RecordInfo info_of(size_t items, size_t bytes) {
  return {.counts = {static_cast<uint32_t>(items), static_cast<uint32_t>(bytes)},
          .unpacked_bytes = static_cast<uint32_t>(bytes),
          .format = queue_record_format};
}

size_t rounded(size_t bytes) { return (bytes + step_bytes - 1) / step_bytes * step_bytes; }

// Keeps a file for as long as somebody has its memory.
struct FileKeeper {
  std::shared_ptr<BatchFile> file;
  void operator()(std::string* text) const { std::default_delete<std::string>()(text); }
};

}  // namespace

BatchFile::BatchFile(std::string folder, size_t number, size_t bytes, Logger logger)
    : folder_(std::move(folder)),
      number_(number),
      logger_(std::move(logger)),
      batch_(options_of(number, rounded(head_bytes + bytes))) {}

queue::OpenBatch::Options BatchFile::options_of(size_t number, size_t capacity) const {
  return {.path = fmt::format("{}/{}", folder_, queue::OpenBatch::file_name(number)),
          .capacity = capacity,
          .logger = logger_};
}

bool BatchFile::start(size_t bytes) {
  batch_.clear(rounded(head_bytes + bytes));
  telemetry_ = batch_.bytes().data() + head_bytes;
  size_ = 0;
  items_ = 0;
  return batch_.is_durable();
}

// Moves to a larger file. Should the process die before the first one is gone, both are sent.
bool BatchFile::grow(size_t capacity) {
  queue::OpenBatch larger(options_of(number_ ^ 1, capacity));
  if (!larger.is_durable()) return false;
  bytes().copy(larger.bytes().data() + head_bytes, size_);
  larger.commit(head_bytes + size_, info_of(items_, size_));
  batch_.remove();
  batch_ = std::move(larger);
  number_ ^= 1;
  telemetry_ = batch_.bytes().data() + head_bytes;
  return true;
}

bool BatchFile::add(std::string_view encoded, size_t items) {
  const size_t size = size_ + encoded.size();
  if (size > telemetry_bytes_max) return false;
  if (head_bytes + size > capacity() && !grow(rounded(std::max(head_bytes + size, 2 * capacity()))))
    return false;
  encoded.copy(batch_.bytes().data() + head_bytes + size_, encoded.size());
  size_ = size;
  items_ += items;
  batch_.commit(head_bytes + size_, info_of(items_, size_));
  return true;
}

void BatchFile::settle() {
  batch_.commit(0, {});
  items_ = 0;
}

void BatchFile::store(queue::Log& log) {
  const std::string head = queue_record_head(size_, nullptr);
  ASSERT(head.size() <= head_bytes);
  const std::span<char> payload =
      batch_.bytes().subspan(head_bytes - head.size(), head.size() + size_);
  head.copy(payload.data(), head.size());
  batch_.seal(log, {payload.data(), payload.size()}, info_of(items_, size_));
  items_ = 0;
}

BatchFiles::~BatchFiles() { release(); }

std::shared_ptr<BatchFile> BatchFiles::take(size_t bytes) {
  std::unique_ptr<BatchFile> file;
  {
    const std::lock_guard lock(mutex_);
    if (!spare_.empty()) {
      file = std::move(spare_.back());
      spare_.pop_back();
    } else {
      // Requests may still have files of an earlier component with this folder. A file that grows
      // needs two numbers.
      static std::atomic<size_t> next_number = 0;
      file = std::make_unique<BatchFile>(folder_, next_number.fetch_add(2), bytes, logger_);
    }
  }
  const bool is_durable = file->start(bytes);
  std::shared_ptr<BatchFile> shared(
      file.release(), [self = shared_from_this()](BatchFile* given) { self->put_back(given); });
  return is_durable ? shared : nullptr;
}

void BatchFiles::put_back(BatchFile* file) {
  std::unique_ptr<BatchFile> own(file);
  const std::lock_guard lock(mutex_);
  if (!own->is_empty()) {
    unsettled_.push_back(std::move(own));
  } else if (spare_.size() < spare_max && own->capacity() <= spare_bytes_max) {
    spare_.push_back(std::move(own));
  } else {
    own->remove();
  }
}

size_t BatchFiles::store_unsettled(queue::Log& log) {
  std::vector<std::unique_ptr<BatchFile>> files;
  {
    const std::lock_guard lock(mutex_);
    files.swap(unsettled_);
  }
  for (const auto& file : files) {
    file->store(log);
    file->remove();
  }
  return files.size();
}

void BatchFiles::release() {
  const std::lock_guard lock(mutex_);
  for (const auto& file : std::exchange(spare_, {})) file->remove();
}

void recover_batch_files(queue::Log& log, otlp::Signal signal, const Logger& logger) {
  queue::recover_open_batches(
      log, queue::real_file_system(), logger,
      [signal](std::span<const char> bytes, queue::RecordInfo& info, std::string& payload) {
        if (bytes.size() <= head_bytes) return false;
        const std::string_view telemetry(bytes.data() + head_bytes, bytes.size() - head_bytes);
        // The end of the machine may have left anything.
        const auto items = otlp::check_and_count(signal, telemetry);
        if (!items) return false;
        info = info_of(*items, telemetry.size());
        payload = queue_record_head(telemetry.size(), nullptr);
        payload += telemetry;
        return true;
      });
}

std::shared_ptr<std::string> memory_of(std::shared_ptr<BatchFile> file) {
  return {new std::string, FileKeeper{std::move(file)}};
}

bool has_own_memory(const otlp::Batch& batch) {
  if (!batch.memory) return false;
  const auto* const keeper = std::get_deleter<FileKeeper>(batch.memory);
  const char* const begin = keeper ? keeper->file->bytes().data() : batch.memory->data();
  return batch.encoded.data() == begin;
}

}  // namespace alloy::otelcol
