// The record that is being built, in a memory-mapped file. Committed bytes survive a crash of the
// process. After a crash of the machine, the file may hold anything, so its content must be
// checked.
//
// The owner writes into room(), commits after each item, and finally appends the record to a log
// and clears it. After a crash, open() finds the batch that was left over.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>

#include "base/log.h"
#include "queue/file_system.h"
#include "queue/log.h"
#include "queue/record.h"

namespace alloy::queue {

class OpenBatch {
 public:
  struct Options {
    std::string path;
    size_t capacity = 1 << 20;
    FileSystem* files = &real_file_system();
    Logger logger;
  };

  // Continues the batch in the file, or starts an empty one. It never fails: while the disk
  // refuses, the batch lives in plain memory, and clear() tries the disk again.
  explicit OpenBatch(Options options);

  static std::string file_name(size_t lane);
  // Tells whether a file in a log's folder contains a batch.
  static bool is_file_name(std::string_view name);
  // Returns the number of items in a batch's file without changing it.
  static Counts peek(File& file);

  // All bytes of the batch; the first committed() of them count.
  std::span<char> bytes() { return mapping_->bytes().subspan(header_bytes); }
  size_t committed() const { return committed_; }
  std::span<char> room() { return bytes().subspan(committed_); }
  const RecordInfo& info() const { return info_; }

  // Commits the first `size` bytes together with `info`. A crash keeps either both or neither.
  void commit(size_t size, const RecordInfo& info);

  // If a process leaves several batches, those with lower numbers are older.
  uint64_t number() const;
  void set_number(uint64_t number);

  // Returns the sequence number that a log gave the batch, or 0. The log may have only borrowed the
  // batch, or not have written it completely.
  uint64_t announced() const;
  // Tells whether the log already contains this batch because the process died between append() and
  // clear().
  bool is_in(const Log& log) const;
  // Appends `payload`, made of the batch's bytes, clears the batch and returns the record's
  // sequence. While the log has the record only in memory, the file is kept under another name for
  // recovery.
  uint64_t seal(Log& log, std::string_view payload, const RecordInfo& info);
  // Lets the log read `payload`, which is made of the batch's bytes, until `kept` is done (see
  // Log::lend). After that, forget() the batch. If it returns false, call seal() instead.
  bool lend(Log& log, std::string_view payload, const RecordInfo& info,
            std::unique_ptr<RecordOwner>& kept);
  // Returns the field in which a log stores the sequence number that it gives the batch.
  std::atomic<uint64_t>& announcement();
  // Returns when the batch, as it is now, survives a loss of power.
  Result<> sync();
  // Tells whether this or an earlier process may have synced the batch's file.
  bool may_be_synced() const;
  // Discards the committed data. Call clear() before the batch is used again.
  void forget();
  // Starts an empty batch with at least this capacity.
  void clear(size_t capacity = 0);

  // Tells whether committed data survives the process.
  bool is_durable() const { return durable_; }
  // Deletes the batch's file, so its data is no longer durable. It is for batches that are given
  // up.
  void remove();

 private:
  struct Header;
  static constexpr size_t header_bytes = 256;

  Header& header() { return *reinterpret_cast<Header*>(mapping_->bytes().data()); }
  Result<> map_file(size_t capacity);
  void start();
  void set_committed(size_t size);
  bool set_aside(Log& log, uint64_t sequence);
  void reopen();

  Options options_;
  std::unique_ptr<File> file_;
  std::unique_ptr<Mapping> mapping_;
  bool durable_ = false;
  size_t committed_ = 0;
  RecordInfo info_;
};

// Makes a log record of a left-over batch, and may change `info`. Returns false if it is unusable.
using FinishBatch =
    std::function<bool(std::span<const char> bytes, RecordInfo& info, std::string& payload)>;
struct BatchRecovery {
  size_t sealed = 0;    // Batches that went into the log.
  size_t unusable = 0;  // Batches that were given up.
  Counts lost = {};     // The items of the unusable batches, according to their headers.
};
// Seals all batches in the log's folder that an earlier process left, and removes their files.
BatchRecovery recover_open_batches(Log& log, FileSystem& files, const Logger& logger,
                                   const FinishBatch& finish);

}  // namespace alloy::queue
