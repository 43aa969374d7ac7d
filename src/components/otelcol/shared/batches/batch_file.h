// Files in which the next batch of a sending queue is gathered. What was added survives the
// process, and is sent from the file's memory: it is written once, and read by nobody but the
// socket.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "queue/open_batch.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

class BatchFile {
 public:
  struct Place {
    queue::FileSystem* files;
    std::string folder;
    Logger logger;
  };
  enum class Safety : unsigned char { from_kill, from_power_loss };

  // Its files are open-<number>.batch and open-<number + 1>.batch.
  BatchFile(Place place, size_t number, size_t bytes);

  // Begins an empty batch of this client, with room for this much telemetry.
  void start(std::string_view client, size_t bytes, Safety safety);
  // Adds a message. False if the disk has no room for it; never for the first one.
  bool add(std::string_view encoded, size_t items);
  // Tells whether all added data is as durable as requested. On a full disk, it is only in memory.
  bool is_safe() const { return is_safe_; }
  Safety safety() const { return safety_; }
  // Makes this batch survive a power loss too.
  void keep_from_power_loss();
  // Returns all added messages as one message, valid until the next add() or start().
  std::string_view bytes() const { return {telemetry_, size_}; }
  size_t items() const { return items_; }
  queue::RecordInfo info() const;
  size_t capacity() { return batch_.bytes().size(); }
  std::atomic<uint64_t>& announcement() { return batch_.announcement(); }
  // Makes the sequence number that the log has given the batch survive a loss of power.
  void sync_announcement() { (void)batch_.sync(); }
  // Marks the content as stored in the log or sent, so the next process skips it. The bytes stay.
  void settle();
  bool is_settled() const { return requests_ == 0; }
  void remove() { batch_.remove(); }

 private:
  queue::OpenBatch::Options options_of(size_t number, size_t capacity) const;
  size_t offset() const;
  void commit(queue::OpenBatch& batch) const;
  bool sync(queue::OpenBatch& batch, bool is_new) const;
  bool grow(size_t capacity);

  const Place place_;
  size_t number_;
  queue::OpenBatch batch_;
  Safety safety_ = Safety::from_kill;
  bool is_safe_ = false;
  const char* telemetry_ = nullptr;  // Points into the batch's memory.
  size_t client_bytes_ = 0;
  size_t size_ = 0;
  size_t items_ = 0;
  size_t requests_ = 0;
};

// The files of one queue, which are used again and again: new ones would cost more than filling
// them. Thread-safe; calls nobody who has a lock of their own.
class BatchFiles : public std::enable_shared_from_this<BatchFiles> {
 public:
  explicit BatchFiles(BatchFile::Place place) : place_(std::move(place)) {}
  ~BatchFiles();
  BatchFiles(const BatchFiles&) = delete;
  BatchFiles& operator=(const BatchFiles&) = delete;

  // Returns a file for a new batch, which goes back to the pool when it is released. If its batch
  // isn't finished by then, the file stays on disk for the next process.
  std::shared_ptr<BatchFile> take(size_t bytes);
  // Removes the files that nobody uses.
  void release();

 private:
  void put_back(BatchFile* file);

  const BatchFile::Place place_;
  Mutex mutex_;
  std::vector<std::unique_ptr<BatchFile>> spare_ GUARDED_BY(mutex_);
};

// Returns the function that turns batches left open by an earlier process into queue records.
queue::FinishBatch finish_batch_file(otlp::Signal signal);

// Returns an empty string that keeps the file alive, since batches own memory through a string.
std::shared_ptr<std::string> memory_of(std::shared_ptr<BatchFile> file);
// Tells whether a batch's bytes lie in the memory that it carries, so that they can be shared. An
// earlier component may have replaced the source's bytes with its own.
bool has_own_memory(const otlp::Batch& batch);

}  // namespace alloy::otelcol
