// Stores batches that receivers have accepted but not made durable, because a part of them waits
// for more data. The source can therefore continue or respond, and `kill -9` loses nothing.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/mutex.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::incoming {

// The item name that identifies held batches in the store of refused requests.
inline constexpr std::string_view held_items_name = "batches of held lines";

// All methods block on disk I/O. remove() only waits for one deletion, so any thread may call it.
class HeldFiles {
 public:
  // `stored` tells whether the files must be synced to disk; it may be null.
  HeldFiles(std::string folder, uint64_t bytes_max, outgoing::StoredData* stored);
  ~HeldFiles() { claim_->end(); }
  HeldFiles(const HeldFiles&) = delete;
  HeldFiles& operator=(const HeldFiles&) = delete;

  struct Batch {
    std::string owner;  // The destination's LineRoute::key(); empty allows any.
    std::string bytes;
    bool was_set_aside = false;
  };

  // Returns the numbers of the batches that an earlier process has left, and must be called first.
  // Batches that were set aside are included, because their destination may be back.
  std::set<uint64_t> open();
  // Stores a batch and returns its number. It also fails if the size limit is reached.
  Result<uint64_t> add(const Batch& batch);
  Result<Batch> read(uint64_t number) const;
  void remove(uint64_t number);
  // Moves a batch to a folder that no component owns, and returns the folder's name.
  Result<std::string> set_aside(uint64_t number);
  // Moves all batches that were set aside back, and returns their numbers.
  std::set<uint64_t> take_back();

 private:
  std::string path(uint64_t number) const { return folder_ + "/" + std::to_string(number); }
  outgoing::QueuePlace place_without_owner() const;
  void enter(const std::filesystem::path& file, std::set<uint64_t>& numbers);
  Result<uint64_t> reserve(uint64_t bytes);
  Result<> sync();

  const std::string folder_;  // The folder is created on first use.
  const uint64_t bytes_max_;
  outgoing::StoredData* const stored_;
  const std::shared_ptr<outgoing::StoredData::Claim> claim_;
  SerialMutex syncing_;
  Mutex mutex_;
  std::map<uint64_t, uint64_t> bytes_ GUARDED_BY(mutex_);  // The key is the number of the file.
  std::set<uint64_t> unsynced_ GUARDED_BY(mutex_);
  uint64_t bytes_in_all_ GUARDED_BY(mutex_) = 0;
  uint64_t next_ GUARDED_BY(mutex_) = 1;
};

}  // namespace alloy::incoming
