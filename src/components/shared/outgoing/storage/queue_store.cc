#include "components/shared/outgoing/storage/queue_store.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/shared/outgoing/storage/destination.h"
#include "queue/inspect.h"
#include "queue/segment.h"

namespace alloy::outgoing {
namespace {

constexpr const char* parked_mark = "/parked";
// This many log numbers stay free for logs that must sort before a parked log.
constexpr uint64_t parking_gap = 1000;

struct LogName {
  uint64_t number = 0;
  uint64_t encoding = 0;
  std::string folder;
};

// Up to format 3, an exporter had its only log in the queue's folder itself.
std::vector<LogName> find_logs(const std::string& folder, const std::vector<std::string>& names) {
  std::vector<LogName> logs;
  const auto is_of_log = [](const std::string& name) {
    return queue::parse_segment_file_name(name) || queue::CursorFile::is_file_name(name) ||
           queue::OpenBatch::is_file_name(name);
  };
  if (std::ranges::any_of(names, is_of_log)) logs.push_back({.folder = folder});
  for (const std::string& name : names) {
    LogName log{.folder = folder + "/" + name};
    const char* const end = name.data() + name.size();
    const auto dash = std::from_chars(name.data(), end, log.number);
    if (dash.ec != std::errc() || dash.ptr == end || *dash.ptr != '-') continue;
    const auto last = std::from_chars(dash.ptr + 1, end, log.encoding, 16);
    if (last.ec == std::errc() && last.ptr == end) logs.push_back(std::move(log));
  }
  return logs;
}

// Checks that the files can be opened, since recovery would discard the others as damaged.
Result<> check_access(queue::FileSystem& files, const std::string& folder) {
  std::vector<std::unique_ptr<queue::File>> open_files;
  TRY(const auto names, files.list(folder));
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/{}", folder, name);
    if (queue::parse_segment_file_name(name)) {
      TRY(files.open(path, queue::OpenMode::read_only));
    } else if (queue::CursorFile::is_file_name(name) || queue::OpenBatch::is_file_name(name) ||
               name.ends_with(".withheld")) {
      TRY(open_files.emplace_back(), files.open(path, queue::OpenMode::read_write));
    }
    // A crash may leave next.withheld unfinished, and nobody reads that file.
    if (name.ends_with(".withheld") && name != "next.withheld")
      TRY(queue::load_withheld(files, path));
  }
  return {};
}

}  // namespace

Result<> QueueStore::open() {
  queue::FileSystem& files = *options_.files;
  if (files.is_missing(options_.folder)) return {};
  TRY(const auto names, files.list(options_.folder));
  (void)files.remove(options_.folder + "/endpoints");  // Format 3 kept the endpoints' order here.
  const MutexLock lock(mutex_);
  for (const LogName& name : find_logs(options_.folder, names)) {
    if (const auto usable = check_access(files, name.folder); !usable) {
      options_.logger.error("can't open a part of the queue; it is kept for the next start",
                            {{"err", usable.error()}});
      unopened_ = usable;
      continue;
    }
    queue::Log::Options place = options_of(name.number, name.encoding);
    place.folder = name.folder;
    TRY(auto log, queue::Log::open(std::move(place)));
    if (name.folder == options_.folder && log->reader_keys().empty())
      log->add_reader(released_exporter_key);
    queue::recover_open_batches(*log, files, options_.logger, options_.finish);
    if (files.open(name.folder + parked_mark, queue::OpenMode::read_only))
      parked_from_ = std::min(parked_from_.load(), name.number);
    add({name.number, name.encoding, std::move(log)});
  }
  return {};
}

uint64_t QueueStore::peek_items(queue::FileSystem& files, const std::string& folder) {
  uint64_t items = 0;
  for (const LogName& log :
       find_logs(folder, files.list(folder).value_or(std::vector<std::string>())))
    items += queue::count_waiting_items(files, log.folder).value_or(0);
  return items;
}

std::vector<std::string> QueueStore::peek_reader_keys(queue::FileSystem& files,
                                                      const std::string& folder) {
  const auto list = [&](const std::string& path) {
    return files.list(path).value_or(std::vector<std::string>());
  };
  std::vector<std::string> keys;
  for (const LogName& log : find_logs(folder, list(folder))) {
    for (const std::string& name : list(log.folder)) {
      if (!queue::CursorFile::is_file_name(name)) continue;
      const auto cursor = queue::CursorFile::load(files, log.folder + "/" + name);
      if (cursor && !contains(keys, cursor->key)) keys.push_back(cursor->key);
    }
  }
  return keys;
}

queue::Log::Options QueueStore::options_of(uint64_t number, uint64_t encoding) const {
  return {.folder = fmt::format("{}/{:08}-{:016x}", options_.folder, number, encoding),
          .limits = options_.limits,
          .files = options_.files,
          .clock = &options_.clock,
          .logger = options_.logger};
}

// Numbers come from the clock, so that they also give the order of logs from different folders.
uint64_t QueueStore::next_number() const {
  const auto now =
      static_cast<uint64_t>(std::max<int64_t>(to_unix_milliseconds(options_.clock.wall()), 0));
  const auto end = std::ranges::lower_bound(entries_, parked_from_.load(), {}, &Entry::number);
  return std::max(std::min(now, parked_from_ - parking_gap),
                  end == entries_.begin() ? 0 : std::prev(end)->number + 1);
}

void QueueStore::add(Entry entry) {
  entry.log->set_synced(is_synced_);
  entry.has_had_readers = !entry.log->reader_keys().empty();
  const auto place = std::ranges::upper_bound(entries_, entry.number, {}, &Entry::number);
  entries_.insert(place, std::move(entry));
}

std::vector<std::string> QueueStore::reader_keys() const {
  std::vector<std::string> keys;
  for (const LogPointer& log : logs())
    for (std::string& key : log->reader_keys())
      if (!contains(keys, key)) keys.push_back(std::move(key));
  return keys;
}

queue::ReaderStats QueueStore::waiting_for(const std::string& key) const {
  queue::ReaderStats sum;
  for (const LogPointer& log : logs()) {
    const queue::ReaderStats own = log->reader_stats(key);
    sum.pending = sum.pending + own.pending;
    sum.records_pending += own.records_pending;
  }
  return sum;
}

std::set<std::string> QueueStore::pass_on(
    const std::map<std::string, std::vector<std::string>>& former_keys,
    const SharedBacklogs& shared) {
  std::set<std::string> split_off;
  std::map<std::string, size_t> heirs;
  for (const auto& [key, former] : former_keys)
    for (const std::string& each : former) ++heirs[each];
  for (const LogPointer& log : logs()) {
    for (auto [key, former] : former_keys) {
      std::erase_if(former, [&](const std::string& each) { return !log->has_reader(each); });
      if (former.empty() || contains(former, key)) continue;
      const std::string slowest = std::ranges::min(
          former, {}, [&](const std::string& each) { return log->reader_stats(each).position; });
      for (const std::string& each : former) split_off.insert(shared.split_off(*log, each));
      std::vector<queue::Withheld> withheld = shared.withheld_by(*log, key, former);
      if (log->position_of(key).sequence > log->position_of(slowest).sequence)
        log->remove_reader(key);
      log->withhold(key, std::move(withheld));
      if (log->has_reader(key)) continue;
      // A renamed reader keeps its handle, so its sender can finish requests in flight. Merged
      // readers get a new handle, since one sender's requests don't reach the destinations of the
      // others.
      const bool is_renamed = heirs[slowest] == 1 && former.size() == 1;
      is_renamed ? log->rename_reader(slowest, key) : log->add_reader(key, slowest);
    }
    for (const auto& [former, count] : heirs)
      if (!former_keys.contains(former)) log->remove_reader(former);
  }
  split_off.erase("");
  return split_off;
}

Result<> QueueStore::move_reader(const std::string& key, QueueStore& target, Order order) {
  MutexLock lock(mutex_);
  const std::vector<Entry> entries = entries_;
  lock.unlock();
  for (const Entry& entry : entries) {
    if (entry.log->reader_stats(key).records_pending > 0)
      TRY(target.receive(*entry.log, entry.number, key, order));
    entry.log->remove_reader(key);
  }
  lock.lock();
  // Before the first set_current(), a log without readers may still get one.
  if (!current_.empty()) remove_unread();
  return {};
}

// Copies a reader's backlog. With Order::by_age, the copy sorts before the source log, which other
// readers may still use. Its name is deterministic, so a copy interrupted by a crash is redone.
Result<> QueueStore::receive(queue::Log& source, uint64_t number, const std::string& key,
                             Order order) {
  const uint64_t name = queue::checksum(
      fmt::format("{}\n{}\n{}", source.folder(), source.reader_stats(key).position, key));
  const MutexLock lock(mutex_);
  number = order == Order::last ? next_number() : number - std::min<uint64_t>(number, 1);
  if (const auto begun = std::ranges::find(entries_, name, &Entry::encoding);
      begun != entries_.end()) {
    number = begun->number;
    begun->log->remove_reader(key);
    entries_.erase(begun);
  }
  const queue::Log::Options place = options_of(number, name);
  (void)queue::Log::destroy(*options_.files, place.folder);
  if (auto copied = source.copy_for_reader(key, place.folder); !copied) {
    (void)queue::Log::destroy(*options_.files, place.folder);
    return copied;
  }
  TRY(auto log, queue::Log::open(place));
  add({number, name, std::move(log)});
  return {};
}

bool QueueStore::suits(const Entry& entry, const std::vector<std::string>& keys) const {
  for (const std::string& key : entry.log->reader_keys()) {
    if (!contains(keys, key)) return false;
  }
  // A new reader may still inherit a backlog that is newer than this log from another folder.
  const auto is_reader = [&](const std::string& key) { return entry.log->has_reader(key); };
  if (entry.is_closed || (entry.has_had_readers && !std::ranges::all_of(keys, is_reader)))
    return false;
  for (const Entry& other : entries_) {
    if (other.number <= entry.number || other.number >= parked_from_) continue;
    for (const std::string& key : other.log->reader_keys()) {
      if (contains(keys, key)) return false;
    }
  }
  return true;
}

QueueStore::LogPointer QueueStore::assign(uint64_t encoding, const std::vector<std::string>& keys) {
  const MutexLock lock(mutex_);
  // Restore readers with damaged cursors, or an older log would be deleted for having no reader.
  for (const Entry& entry : entries_)
    for (const std::string& key : keys)
      if (entry.log->has_lost_reader(key)) entry.log->add_reader(key);
  LogPointer chosen;
  for (const Entry& entry : entries_) {
    if (entry.encoding != encoding || entry.number >= parked_from_) continue;
    // A reader that has moved on and has nothing left here doesn't require a new log.
    for (const std::string& key : entry.log->reader_keys()) {
      const bool is_through = entry.log->reader_stats(key).records_pending == 0;
      if (is_through && !contains(keys, key)) entry.log->remove_reader(key);
    }
    if (suits(entry, keys)) chosen = entry.log;
  }
  if (!chosen) {
    const uint64_t number = next_number();
    chosen = queue::Log::open_anyway(options_of(number, encoding));
    add({number, encoding, chosen});
  }
  for (const std::string& key : keys) chosen->add_reader(key);
  std::ranges::find(entries_, chosen, &Entry::log)->has_had_readers = true;
  return chosen;
}

void QueueStore::close_logs() {
  const MutexLock lock(mutex_);
  for (Entry& entry : entries_) entry.is_closed = entry.has_had_readers;
}

QueueStore::LogPointer QueueStore::park(const std::string& key) {
  const MutexLock lock(mutex_);
  const uint64_t last = entries_.empty() ? 0 : entries_.back().number;
  if (last >= parked_from_ && entries_.back().log->has_reader(key)) return entries_.back().log;
  if (!has_parked()) parked_from_ = std::max(next_number(), last + parking_gap);
  const uint64_t number = std::max(parked_from_.load(), last + 1);
  LogPointer log = queue::Log::open_anyway(options_of(number, 0));
  (void)options_.files->open(log->folder() + parked_mark, queue::OpenMode::create);
  add({number, 0, log});
  log->add_reader(key);
  return log;
}

void QueueStore::unpark() {
  const MutexLock lock(mutex_);
  for (const Entry& entry : entries_)
    (void)options_.files->remove(entry.log->folder() + parked_mark);
  parked_from_ = UINT64_MAX;
}

Result<> QueueStore::prepare(uint64_t encoding) {
  const MutexLock lock(mutex_);
  for (const Entry& entry : entries_)
    if (entry.encoding == encoding && contains(current_, entry.log)) return {};
  const uint64_t number = next_number();
  TRY(auto log, queue::Log::open(options_of(number, encoding)));
  current_.push_back(log);
  add({number, encoding, std::move(log)});
  return {};
}

void QueueStore::set_current(std::vector<LogPointer> logs) {
  const MutexLock lock(mutex_);
  current_ = std::move(logs);
  remove_unread();
}

std::vector<QueueStore::LogPointer> QueueStore::queues_of(const std::string& key) const {
  const MutexLock lock(mutex_);
  std::vector<LogPointer> queues;
  for (const bool is_current : {false, true})
    for (const Entry& entry : entries_)
      if (contains(current_, entry.log) == is_current && entry.number < parked_from_ &&
          entry.log->has_reader(key))
        queues.push_back(entry.log);
  return queues;
}

void QueueStore::finish(const LogPointer& log, const std::string& key) {
  const MutexLock lock(mutex_);
  log->remove_reader(key);
  remove_unread();
}

void QueueStore::destroy() {
  for (const LogPointer& log : logs())
    for (const std::string& key : log->reader_keys()) log->remove_reader(key);
  set_current({});
  (void)options_.files->remove(options_.folder + new_queue_mark);
  (void)options_.files->remove(options_.folder);
}

void QueueStore::remove_unread() {
  std::erase_if(entries_, [&](const Entry& entry) {
    mutex_.assume_held();
    if (!entry.log->reader_keys().empty() || contains(current_, entry.log)) return false;
    const auto removed = queue::Log::destroy(*options_.files, entry.log->folder());
    if (!removed && entry.log->check_folder())
      options_.logger.warn("cannot remove an old queue", {{"err", removed.error()}});
    return true;
  });
}

std::vector<QueueStore::LogPointer> QueueStore::logs() const {
  const MutexLock lock(mutex_);
  std::vector<LogPointer> logs;
  for (const Entry& entry : entries_) logs.push_back(entry.log);
  return logs;
}

uint64_t QueueStore::bytes() const {
  const MutexLock lock(mutex_);
  uint64_t bytes = 0;
  for (const Entry& entry : entries_) bytes += entry.log->stats().bytes;
  return bytes;
}

void QueueStore::set_synced(bool is_synced) {
  const MutexLock lock(mutex_);
  is_synced_ = is_synced;
  for (const Entry& entry : entries_) entry.log->set_synced(is_synced);
}

}  // namespace alloy::outgoing
