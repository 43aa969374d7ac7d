#include "components/otelcol/shared/batches/batch_file.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <fmt/format.h>

#include "components/otelcol/shared/exporting/queue_record.h"

namespace alloy::otelcol {
namespace {

// A file has this many unused bytes, then the client, then the telemetry. The `kind` of its
// description is the size of the client.
constexpr size_t head_bytes = 16;
// A file's size is a multiple of this.
constexpr size_t step_bytes = size_t{64} << 10;
// Each batch that is being sent has a file. After a backlog, only a few small files are kept for
// reuse.
constexpr size_t spare_max = 2;
constexpr size_t spare_bytes_max = size_t{16} << 20;

size_t rounded(size_t bytes) { return (bytes + step_bytes - 1) / step_bytes * step_bytes; }

// Keeps a file for as long as somebody has its memory.
struct FileKeeper {
  std::shared_ptr<BatchFile> file;
  void operator()(std::string* text) const { std::default_delete<std::string>()(text); }
};

}  // namespace

BatchFile::BatchFile(Place place, size_t number, size_t bytes)
    : place_(std::move(place)),
      number_(number),
      batch_(options_of(number, rounded(head_bytes + bytes))) {}

queue::OpenBatch::Options BatchFile::options_of(size_t number, size_t capacity) const {
  return {.path = fmt::format("{}/{}", place_.folder, queue::OpenBatch::file_name(number)),
          .capacity = capacity,
          .files = place_.files,
          .logger = place_.logger};
}

size_t BatchFile::offset() const { return head_bytes + client_bytes_; }

queue::RecordInfo BatchFile::info() const { return queue_record_info(items_, size_, requests_); }

void BatchFile::commit(queue::OpenBatch& batch) const {
  queue::RecordInfo described = info();
  described.kind = static_cast<uint32_t>(client_bytes_);
  batch.commit(offset() + size_, described);
}

// A disk writes the pages of a file in any order, so bytes are synced before they are committed.
bool BatchFile::sync(queue::OpenBatch& batch, bool is_new) const {
  if (safety_ == Safety::from_kill) return batch.is_durable();
  return batch.sync() && (!is_new || place_.files->sync_folder(place_.folder));
}

void BatchFile::start(std::string_view client, size_t bytes, Safety safety) {
  safety_ = safety;
  client_bytes_ = client.size();
  size_ = items_ = requests_ = 0;
  batch_.clear(rounded(offset() + bytes));
  is_safe_ = sync(batch_, true);  // The former batch is forgotten before it is overwritten.
  client.copy(batch_.bytes().data() + head_bytes, client.size());
  telemetry_ = batch_.bytes().data() + offset();
}

void BatchFile::keep_from_power_loss() {
  if (std::exchange(safety_, Safety::from_power_loss) == Safety::from_kill)
    is_safe_ = sync(batch_, true) && is_safe_;
}

// Moves the batch to a larger file. After a crash before the old one is deleted, both are sent.
bool BatchFile::grow(size_t capacity) {
  queue::OpenBatch larger(options_of(number_ ^ 1, capacity));
  std::ranges::copy(batch_.bytes().first(offset() + size_), larger.bytes().begin());
  const bool is_written = sync(larger, false);
  commit(larger);
  if (!(is_written && sync(larger, true)) && batch_.is_durable()) {
    larger.remove();
    return false;
  }
  batch_.remove();
  batch_ = std::move(larger);
  number_ ^= 1;
  telemetry_ = batch_.bytes().data() + offset();
  return true;
}

bool BatchFile::add(std::string_view encoded, size_t items) {
  const size_t end = offset() + size_ + encoded.size();
  if (end > capacity() && !grow(rounded(std::max(end, 2 * capacity())))) return false;
  encoded.copy(batch_.bytes().data() + offset() + size_, encoded.size());
  size_ += encoded.size();
  items_ += items;
  ++requests_;
  is_safe_ = sync(batch_, false) && is_safe_;
  commit(batch_);
  is_safe_ = sync(batch_, false) && is_safe_;
  return true;
}

void BatchFile::settle() {
  batch_.commit(0, {});
  requests_ = 0;
}

BatchFiles::~BatchFiles() { release(); }

std::shared_ptr<BatchFile> BatchFiles::take(size_t bytes) {
  std::unique_ptr<BatchFile> file;
  if (const MutexLock lock(mutex_); !spare_.empty()) {
    file = std::move(spare_.back());
    spare_.pop_back();
  }
  // File numbers are unique in the process, as an earlier component's files may still be in use
  // here. Each file gets two, the second for when it grows.
  static std::atomic<size_t> next_number = 0;
  if (!file) file = std::make_unique<BatchFile>(place_, next_number.fetch_add(2), bytes);
  return {file.release(), [self = shared_from_this()](BatchFile* given) { self->put_back(given); }};
}

void BatchFiles::put_back(BatchFile* file) {
  std::unique_ptr<BatchFile> own(file);
  if (!own->is_settled()) return;
  const MutexLock lock(mutex_);
  if (spare_.size() < spare_max && own->capacity() <= spare_bytes_max) {
    spare_.push_back(std::move(own));
  } else {
    own->remove();
  }
}

void BatchFiles::release() {
  const MutexLock lock(mutex_);
  for (const auto& file : std::exchange(spare_, {})) file->remove();
}

queue::FinishBatch finish_batch_file(otlp::Signal signal) {
  return [signal](std::span<const char> bytes, queue::RecordInfo& info, std::string& payload) {
    if (bytes.size() <= head_bytes + info.kind) return false;
    const std::string_view all(bytes.data() + head_bytes, bytes.size() - head_bytes);
    const QueueRecord content{all.substr(0, info.kind), all.substr(info.kind)};
    // After a crash of the machine, the file may contain anything.
    const auto items = otlp::check_accepted(signal, content.encoded);
    if (!items) return false;
    const size_t joined = std::min<size_t>(info.counts[record_joined_count], *items);
    info = queue_record_info(*items, content.encoded.size(), joined + 1);
    payload = queue_record_head(content);
    payload += content.encoded;
    return true;
  };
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
