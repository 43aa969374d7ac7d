// The logs of one queue on disk, and which reader has to send which of them.
//
// <folder>/<number>-<encoding>/ holds what was written with one set of encoding settings. When an
// output's settings change, it gets a newer log, and sends the older ones first. A backlog that has
// come from another folder is such an older log too.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/shared/outgoing/storage/shared_backlogs.h"
#include "queue/log.h"
#include "queue/open_batch.h"

namespace alloy::outgoing {

// A queue has this file if it stored data before it could look for backlogs to inherit.
inline constexpr const char* new_queue_mark = "/new";

// The class is thread-safe.
class QueueStore {
 public:
  using LogPointer = std::shared_ptr<queue::Log>;
  struct Options {
    std::string folder;
    Clock& clock;
    Logger logger = {};
    // Makes a record of a batch that a crashed process left open.
    queue::FinishBatch finish = nullptr;
    queue::LogLimits limits = {};
    queue::FileSystem* files = &queue::real_file_system();
  };
  explicit QueueStore(Options options) : options_(std::move(options)) {}

  // Opens the logs that are there, and seals what was left open in them.
  Result<> open();
  // Fails if open() has left out a log whose files it can't open.
  const Result<>& check_complete() const { return unopened_; }
  // The peek functions tell what open() would find, without changing any file.
  static uint64_t peek_items(queue::FileSystem& files, const std::string& folder);
  static std::vector<std::string> peek_reader_keys(queue::FileSystem& files,
                                                   const std::string& folder);

  std::vector<std::string> reader_keys() const;
  queue::ReaderStats waiting_for(const std::string& key) const;
  // Gives each new reader key the position of the slowest reader that it replaces, and drops those.
  // Returns the readers that `shared` has split off for removed destinations.
  std::set<std::string> pass_on(const std::map<std::string, std::vector<std::string>>& former_keys,
                                const SharedBacklogs& shared = {});
  // Moves a reader's unsent records to another store, and removes the reader here.
  // Records from further up a pipeline are newer than all in the target, whatever their log's age.
  enum class Order : unsigned char { by_age, last };
  Result<> move_reader(const std::string& key, QueueStore& target, Order order = Order::by_age);

  // Returns the log for readers with this encoding: the present one if it is already theirs alone
  // and the newest for each of them, and otherwise a new one. All of them get a reader there. If
  // its folder can't be made, the log keeps its records in memory; see Log::check_folder().
  LogPointer assign(uint64_t encoding, const std::vector<std::string>& keys);
  // Keeps assign() from choosing any of the logs that have readers now.
  void close_logs();
  // Returns a log for records that must wait for a backlog which is yet to come. Until unpark(),
  // also after a crash, it sorts behind all other logs, and queues_of() leaves it out.
  LogPointer park(const std::string& key);
  bool has_parked() const { return parked_from_ != UINT64_MAX; }
  void unpark();
  // Makes sure that there is a log with this encoding. It stays until the next set_current().
  Result<> prepare(uint64_t encoding);
  // Sets the logs that still get records. Others are deleted when they have no more readers.
  void set_current(std::vector<LogPointer> logs);
  // Returns the logs that a reader has to send, the oldest first.
  std::vector<LogPointer> queues_of(const std::string& key) const;
  // Removes a reader that has sent all of a log that takes no more records.
  void finish(const LogPointer& log, const std::string& key);
  // Deletes all logs with whatever is in them.
  void destroy();

  std::vector<LogPointer> logs() const;
  uint64_t bytes() const;
  void set_synced(bool is_synced);
  const std::string& folder() const { return options_.folder; }

 private:
  struct Entry {
    uint64_t number = 0;
    uint64_t encoding = 0;
    LogPointer log;
    bool has_had_readers = false;
    bool is_closed = false;
  };

  queue::Log::Options options_of(uint64_t number, uint64_t encoding) const;
  uint64_t next_number() const REQUIRES(mutex_);
  void add(Entry entry) REQUIRES(mutex_);
  Result<> receive(queue::Log& source, uint64_t number, const std::string& key, Order order);
  void remove_unread() REQUIRES(mutex_);
  bool suits(const Entry& entry, const std::vector<std::string>& keys) const REQUIRES(mutex_);

  const Options options_;
  Result<> unopened_;                               // The error of open(), if it failed.
  std::atomic<uint64_t> parked_from_ = UINT64_MAX;  // The number of the first parked log.
  mutable Mutex mutex_;
  std::vector<Entry> entries_ GUARDED_BY(mutex_);  // The entries are sorted by number.
  std::vector<LogPointer> current_ GUARDED_BY(mutex_);
  bool is_synced_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::outgoing
