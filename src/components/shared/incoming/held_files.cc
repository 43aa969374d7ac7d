#include "components/shared/incoming/held_files.h"

#include <charconv>
#include <filesystem>
#include <fstream>

#include "base/file.h"
#include "base/system/private_storage.h"

namespace alloy::incoming {
namespace {

// A file takes at least one disk block of this size.
constexpr uint64_t block_bytes = 4096;
// A file has this suffix while it is being written. It can be deleted after a crash, because its
// source was not told that the data is safe.
constexpr std::string_view unfinished = ".new";
// A file begins with this mark, the owner and a zero byte. Files of earlier releases begin with a
// checksum.
constexpr std::string_view owner_mark = "held for ";
// This overwrites that mark when the batch is set aside.
constexpr std::string_view set_aside_mark = "kept for ";
static_assert(set_aside_mark.size() == owner_mark.size());

}  // namespace

HeldFiles::HeldFiles(std::string folder, uint64_t bytes_max, outgoing::StoredData* stored)
    : folder_(std::move(folder)),
      bytes_max_(bytes_max),
      stored_(stored),
      claim_(std::make_shared<outgoing::StoredData::Claim>([this] { return sync(); })) {
  claim_->note_settled();
  if (stored_ != nullptr) stored_->claim(folder_, claim_);
}

outgoing::QueuePlace HeldFiles::place_without_owner() const {
  const std::filesystem::path own = folder_;
  return outgoing::QueuePlace{own.parent_path(), own.filename()}.for_removed("held");
}

std::set<uint64_t> HeldFiles::open() {
  std::set<uint64_t> numbers = take_back();
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(folder_, ignored)) {
    if (file.path().extension() == unfinished) std::filesystem::remove(file.path(), ignored);
    enter(file.path(), numbers);
  }
  return numbers;
}

std::set<uint64_t> HeldFiles::take_back() {
  std::set<uint64_t> numbers;
  std::error_code error;  // The folder usually doesn't exist.
  for (const auto& file : std::filesystem::directory_iterator(place_without_owner().own(), error)) {
    const std::filesystem::path own = folder_ / file.path().filename();
    if (make_private_folder(folder_) && ::rename(file.path().c_str(), own.c_str()) == 0)
      enter(own, numbers);
  }
  return numbers;
}

void HeldFiles::enter(const std::filesystem::path& file, std::set<uint64_t>& numbers) {
  const std::string name = file.filename();
  uint64_t number = 0;
  const auto read = std::from_chars(name.data(), name.data() + name.size(), number);
  if (read.ec != std::errc() || read.ptr != name.data() + name.size()) return;
  if (!numbers.insert(number).second) return;
  std::error_code ignored;
  const MutexLock lock(mutex_);
  bytes_in_all_ += bytes_[number] = std::filesystem::file_size(file, ignored);
  next_ = std::max(next_, number + 1);
}

Result<uint64_t> HeldFiles::reserve(uint64_t bytes) {
  const MutexLock lock(mutex_);
  if (bytes_in_all_ + bytes > bytes_max_)
    return fail("the held lines have reached their limit", ErrorKind::full);
  bytes_in_all_ += bytes;
  bytes_[next_] = bytes;
  return next_++;
}

Result<uint64_t> HeldFiles::add(const Batch& batch) {
  const std::string head = std::string(owner_mark) + batch.owner + '\0';
  TRY(const uint64_t number,
      reserve(std::max<uint64_t>(head.size() + batch.bytes.size(), block_bytes)));
  if (auto made = make_private_folder(folder_); !made) {
    remove(number);
    return std::unexpected(std::move(made).error());
  }
  const std::string written = path(number) + std::string(unfinished);
  std::ofstream file(written, std::ios::binary);
  file << head << batch.bytes;
  file.close();
  if (file && ::rename(written.c_str(), path(number).c_str()) == 0) {
    MutexLock lock(mutex_);
    unsynced_.insert(number);
    lock.unlock();
    if (stored_ == nullptr || !stored_->is_synced() || sync()) return number;
  }
  auto failure = Error::from_errno("write " + path(number));
  std::error_code ignored;
  std::filesystem::remove(written, ignored);
  remove(number);
  return std::unexpected(std::move(failure));
}

Result<> HeldFiles::sync() {
  const SerialLock syncing(syncing_);
  MutexLock lock(mutex_);
  const std::set<uint64_t> numbers = unsynced_;
  lock.unlock();
  queue::FileSystem& files = queue::real_file_system();
  for (const uint64_t number : numbers) {
    // A file that is gone has been delivered.
    if (const auto file = files.open(path(number), queue::OpenMode::read_write))
      TRY((*file)->sync());
  }
  if (!numbers.empty()) TRY(files.sync_folder(folder_));
  lock.lock();
  for (const uint64_t number : numbers) unsynced_.erase(number);
  return {};
}

Result<HeldFiles::Batch> HeldFiles::read(uint64_t number) const {
  TRY(std::string bytes, read_file(path(number), bytes_max_));
  const size_t end = bytes.find('\0');
  const bool was_set_aside = bytes.starts_with(set_aside_mark);
  if (!(was_set_aside || bytes.starts_with(owner_mark)) || end == std::string::npos)
    return Batch{.bytes = std::move(bytes)};
  std::string owner = bytes.substr(owner_mark.size(), end - owner_mark.size());
  return Batch{std::move(owner), std::move(bytes.erase(0, end + 1)), was_set_aside};
}

Result<std::string> HeldFiles::set_aside(uint64_t number) {
  const outgoing::QueuePlace place = place_without_owner();
  TRY(const auto file, queue::real_file_system().open(path(number), queue::OpenMode::read_write));
  TRY(file->write_at(0, {&set_aside_mark, 1}));
  TRY(make_private_folder(place.own()));
  if (::rename(path(number).c_str(), (place.own() + "/" + std::to_string(number)).c_str()) != 0)
    return std::unexpected(Error::from_errno("move " + path(number)));
  remove(number);
  return place.component;
}

void HeldFiles::remove(uint64_t number) {
  std::error_code ignored;
  std::filesystem::remove(path(number), ignored);
  const MutexLock lock(mutex_);
  unsynced_.erase(number);
  const auto held = bytes_.find(number);
  if (held == bytes_.end()) return;
  bytes_in_all_ -= held->second;
  bytes_.erase(held);
}

}  // namespace alloy::incoming
