#include "components/shared/file_tail/targets.h"

#include <algorithm>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/start_position.h"
#include "text/patterns/glob.h"

namespace alloy::file_tail {
namespace {

// How often to check whether missing files have returned. A search may take longer, and they may be
// gone again by then.
constexpr Duration return_interval = 1s;

constexpr std::string_view filename_label = "filename";

// Tells whether the search may have missed this file by running between a rotation and its
// creation.
bool is_missed_by(const FileSearch& search, const PositionKey& key, const FileInfo& file) {
  if (file_time_now() - std::min(file.born_ns, file.modified_ns) > 5 * second_ns) return false;
  return search.is_fed_with(key) && !search.has_lost_pattern_for(key);
}

}  // namespace

TailedTargets::TailedTargets(TargetsOptions options)
    : options_(std::move(options)),
      mounts_(std::move(options_.mounts)),
      queue_(options_.executor, options_.clock, mounts_,
             [this](const std::shared_ptr<Tail>& tail) { forget(tail); }),
      environment_(make_environment()) {}

TailEnvironment TailedTargets::make_environment() {
  return {.read = {.route = options_.route,
                   .clock = options_.clock,
                   .logger = options_.logger,
                   .events = options_.events,
                   .marks = options_.marks,
                   .crashes = options_.crashes,
                   .huge_batch_turn = options_.table ? options_.table->huge_batch_turn() : nullptr},
          .positions = *options_.positions,
          .open_files = open_files_,
          .directories = directories_,
          .wake = [this](std::shared_ptr<Tail> tail) { queue_.wake(std::move(tail)); },
          .is_target =
              [this](const std::string& path) {
                const MutexLock lock(mutex_);
                const auto next = tails_.lower_bound({path, ""});
                return next != tails_.end() && next->first.path == path;
              },
          .is_target_key =
              [this](const PositionKey& key) {
                const MutexLock lock(mutex_);
                return tails_.contains(key);
              },
          .find_target = [this](const PositionKey& key) { return find_target(key); },
          .targets_of = [this](const std::string& path) { return targets_of(path); },
          .keys_of = [this](const std::string& path) { return keys_of(path); },
          .data_folder = options_.data_folder,
          .is_stopped = [this] { return is_stopped_.load(); },
          .table = options_.table,
          .quiet = options_.quiet,
          .leave_rest = [this](Tail& tail) { leave_rest(tail); }};
}

// Retired targets are found too, because they still know how much of their rotated files was read.
std::shared_ptr<Tail> TailedTargets::find_target(const PositionKey& key) const {
  const MutexLock lock(mutex_);
  if (const auto found = tails_.find(key); found != tails_.end()) return found->second;
  const auto [begin, end] = retired_.equal_range(key);
  return begin == end ? nullptr : std::prev(end)->second;
}

TailEnvironment::Tails TailedTargets::targets_of(const std::string& path) const {
  TailEnvironment::Tails found;
  const MutexLock lock(mutex_);
  for (auto at = tails_.lower_bound({path, ""}); at != tails_.end() && at->first.path == path; ++at)
    found.push_back(at->second);
  return found;
}

// The files that are being read and are not wanted any more.
std::vector<std::string> TailedTargets::paths_besides(const Labels& wanted) const {
  std::vector<std::string> paths;
  const MutexLock lock(mutex_);
  for (const auto& [key, tail] : tails_)
    if (!wanted.contains(key)) paths.push_back(key.path);
  return paths;
}

SeriesRef TailedTargets::series_of(const PositionKey& key, const LabelSet& labels) const {
  LabelBuilder builder;
  builder.reset(labels.labels());
  builder.put(filename_label, key.path);
  return options_.store.intern(builder.labels());
}

bool TailedTargets::reconcile(const FileSearch& search) {
  const HangingMounts hanging = mounts_.look();
  if (previous_ == nullptr && options_.quiet != nullptr)
    options_.quiet->import(options_.data_folder);
  if (options_.table != nullptr) searches_ = options_.table->patterns();
  std::optional<Labels> found = find_wanted(search, hanging);
  const bool is_first = previous_ == nullptr;
  const bool is_same_search = std::exchange(previous_, &search) == &search;
  if (found && is_same_search && any_is_back(paths_besides(*found)))
    found = find_wanted(search, hanging);
  if (!found) return false;  // If the search fails, the files being read are kept.
  Labels wanted = *std::move(found);
  const bool has_links = leave_out_second_names(wanted, hanging);
  std::vector<PositionKey> inherited = take_over_marks(wanted, hanging);
  if (search.has_patterns) leave_out_quiet(wanted, search.ignore_older_than, hanging);
  const auto settings = std::make_shared<TailSettings>(search.settings);
  std::ranges::move(exclusions_of(search), std::back_inserter(settings->excluded));
  settings->excluded_by_labels = search.exclusions_by_labels();
  const auto archive_settings = std::make_shared<TailSettings>(*settings);
  archive_settings->read.compression = Compression::gz;
  {
    const MutexLock lock(mutex_);
    settings_ = settings;
    archive_settings_ = archive_settings;
    room_.keep_places(tails_.size());
    const auto renew = [this](const auto& entry) {
      mutex_.assume_held();
      const auto& own = settings_of(entry.first.path);
      if (entry.second->compression() == own->read.compression) entry.second->set_settings(own);
    };
    std::ranges::for_each(tails_, renew);
    std::ranges::for_each(retired_, renew);
  }
  is_complete_ = search.has_patterns || !has_links;  // A link may be retargeted at any time.
  relabel_missing(wanted);
  relabel(wanted);
  await_last_words(wanted);
  retire_others(wanted, hanging);
  std::vector<std::shared_ptr<Tail>> fresh = begin_new(wanted);
  note_waiting(wanted, fresh, hanging);
  std::vector<std::shared_ptr<Tail>> vanished = begin_vanished(wanted, fresh);
  count_passed_logs(search, hanging);
  if (is_first) {
    inherited.clear();
    for (const auto& [key, position] : options_.positions->all()) inherited.push_back(key);
    note_unmatched(inherited, hanging);
    note_followed(inherited, wanted, hanging);
  }
  relabel_unmatched(inherited);
  if (!inherited.empty()) begin_rotated_away(inherited, hanging, vanished);
  for (const auto& tail : fresh) count_earlier_runs(tail->key().path);
  for (const auto& tail : fresh) tail->load();
  for (const auto& tail : vanished) {
    tail->load();
    tail->linger();
  }
  fresh.insert(fresh.begin(), vanished.begin(), vanished.end());
  // Targets with marks are opened first, or other targets might take their files for new ones.
  for (const bool has_marks : {true, false}) {
    for (const auto& tail : fresh) {
      if (tail->had_marks() != has_marks) continue;
      tail->open();
      queue_.wake(tail);
    }
  }
  finish_removed(hanging);
  if (is_first) save_route();
  return is_complete_ && !awaits_mount_ && awaited_.empty();
}

bool TailedTargets::has_unread_rest(const PositionKey& key) const {
  const auto file = inspect(key.path);
  if (!file || compression_by_name(key.path) != Compression::none) return false;
  const std::vector<ReadMark> marks = options_.marks->find(key);
  if (!marks.empty())
    return marks.back().offset() != file->size || marks.back().inode().number != file->inode.number;
  const auto position = options_.positions->get(key);
  return position && *position != std::to_string(file->size);
}

// Skips new files unchanged for over `age_max`. Such files that are already being read are closed
// at their end.
void TailedTargets::leave_out_quiet(Labels& wanted, Duration age_max,
                                    const HangingMounts& hanging) const {
  if (age_max == Duration::zero()) return;
  std::erase_if(wanted, [&](const auto& entry) {
    const PositionKey& key = entry.first;
    if (hanging.concern(key.path)) return false;
    const auto file = inspect(key.path);
    if (!file || Duration(file_time_now() - file->modified_ns) <= age_max) return false;
    if (!find_target(key)) {
      const auto waiting = waiting_.find(key.path);
      if (has_unread_rest(key) ||
          (waiting != waiting_.end() && file->size > waiting->second.file.size))
        return false;
      if (options_.quiet != nullptr) options_.quiet->note(key.path, file->size);
      return true;
    }
    const MutexLock lock(mutex_);
    const auto tail = tails_.find(key);
    return tail == tails_.end() ||
           tail->second->durable() == Tail::Durable{file->inode, file->size};
  });
}

const std::shared_ptr<const TailSettings>& TailedTargets::settings_of(
    const std::string& path) const {
  const auto& is_archive = settings_->is_compressed_target;
  return is_archive && is_archive(path) ? archive_settings_ : settings_;
}

// A target whose compression changes has to begin again.
void TailedTargets::retire_others(const Labels& wanted, const HangingMounts& hanging) {
  // During a reload, a file may have moved to another source component together with its tenant.
  const bool may_miss = previous_->searches_itself() || !options_.route.awaits_targets();
  const MutexLock lock(mutex_);
  // A reload may bring back a target that is ending, or remove the pattern of a deleted file.
  if (options_.route.is_undecided()) {
    for (const auto& [key, tail] : retired_) {
      if (hanging.concern(key.path)) continue;
      if (wanted.contains(key) || !is_removed(key))
        tail->route().come_back();
      else if (!inspect(key.path))
        tail->route().leave(cause_of_removal(key.path));
    }
  }
  for (auto entry = tails_.begin(); entry != tails_.end();) {
    const std::string& path = entry->first.path;
    const bool is_wanted = wanted.contains(entry->first);
    const auto& settings = settings_of(path);
    if (is_wanted && entry->second->compression() == settings->read.compression) {
      ++entry;
      continue;
    }
    // A writer may delete and recreate a file, so ending its target now could lose lines.
    const auto there = inspect(path);
    if (there && !is_wanted &&
        (ending_pods_.contains(entry->first) ||
         (may_miss && (is_missed_by(*previous_, entry->first, *there) ||
                       is_only_quiet(*entry->second, *there))))) {
      is_complete_ = false;
      ++entry;
      continue;
    }
    if (!is_wanted && is_removed(entry->first))
      entry->second->route().leave(cause_of_removal(path));
    const auto excludes = [&](const Glob& pattern) { return pattern.matches(path); };
    if (!there && there.error().kind() == ErrorKind::not_found && !is_wanted)
      entry->second->linger();
    else if (!there || is_wanted || std::ranges::any_of(settings->excluded, excludes))
      entry->second->retire();
    else
      entry->second->retire(*there);
    queue_.wake(entry->second);
    retired_.emplace(entry->first, std::move(entry->second));
    entry = tails_.erase(entry);
  }
}

// Tells whether a removed target, with any labels, is still reading the file under the path.
bool TailedTargets::is_leaving(const std::string& path) const {
  for (auto at = retired_.lower_bound({path, ""}); at != retired_.end() && at->first.path == path;
       ++at)
    if (at->second->is_retired()) return true;
  return false;
}

std::vector<std::shared_ptr<Tail>> TailedTargets::begin_new(const Labels& wanted) {
  std::vector<std::shared_ptr<Tail>> fresh;
  const MutexLock lock(mutex_);
  room_.begin(tails_.size() + retired_.size());
  for (const auto& [key, labels] : wanted) {
    if (tails_.contains(key)) continue;
    const auto leaving = retired_.find(key);
    const bool is_known = leaving != retired_.end();
    if (is_known) queue_.wake(leaving->second);
    // A new target must wait until the removed target of the same path has ended.
    if (is_known ? !leaving->second->revive() : is_leaving(key.path)) {
      is_complete_ = false;
      continue;
    }
    if (is_known) {
      tails_.insert(retired_.extract(leaving));
      continue;
    }
    if (!room_.admit()) continue;
    auto tail =
        std::make_shared<Tail>(environment_, key, series_of(key, labels), settings_of(key.path));
    tails_.emplace(key, tail);
    fresh.push_back(std::move(tail));
  }
  return fresh;
}

// Recreates targets from before the restart whose path has no file just now, as during a rotation,
// but whose rotated files are targets. They linger as if the program had kept running, because only
// their stored positions tell how much of those files has been read.
std::vector<std::shared_ptr<Tail>> TailedTargets::begin_vanished(
    const Labels& wanted, std::span<const std::shared_ptr<Tail>> fresh) {
  std::vector<std::shared_ptr<Tail>> vanished;
  const MutexLock lock(mutex_);
  for (const auto& tail : fresh) {
    const PositionKey rotated = tail->key();
    for (const std::string& path : original_paths(rotated.path)) {
      const PositionKey key{path, rotated.labels};
      if (wanted.contains(key) || !may_be_recreated(key)) continue;
      // An existing file that the search didn't just miss is no longer a target, or has other
      // labels.
      if (const auto there = inspect(path); there && !is_missed_by(*previous_, key, *there))
        continue;
      vanished.push_back(std::make_shared<Tail>(
          environment_, key, series_of(key, wanted.at(rotated)), settings_of(key.path)));
      retired_.emplace(key, vanished.back());
    }
  }
  return vanished;
}

// A renamed component only learns when it last ran once it takes over its first log.
void TailedTargets::count_passed_logs(const FileSearch& search, const HangingMounts& hanging) {
  const int64_t since = options_.marks->unwatched_since_ns();
  if (counted_since_ns_ == since) return;
  const TargetList patterns = patterns_of(search);
  const bool is_young = Duration(file_time_now() - begun_ns_) < discovery_time_max;
  if (patterns.empty() && awaits_targets() && is_young) return;
  counted_since_ns_ = since;
  const std::vector<std::string> passed = find_passed_logs(search, patterns, hanging);
  if (passed.empty()) return;
  options_.logger.warn(
      "logs seem to have been created and rotated away since the last run; they aren't read, "
      "because nothing shows whether they would have been targets, and with which labels",
      {{"files", passed.size()}, {"first", passed.front()}});
  const MutexLock lock(mutex_);
  losses_.vanished += passed.size();
}

// Recreates the targets of logs that no search finds, because a rotation has left no new file.
void TailedTargets::begin_rotated_away(std::span<const PositionKey> keys,
                                       const HangingMounts& hanging,
                                       std::vector<std::shared_ptr<Tail>>& vanished) {
  const FileSearch& search = *previous_;
  const TargetList patterns = patterns_of(search);
  std::vector<PositionKey> gone;
  for (const PositionKey& key : keys) {
    if (hanging.concern(key.path) || find_target(key) || inspect(key.path)) continue;
    const std::vector<ReadMark> marks = options_.marks->find(key);
    if (!marks.empty() && marks.back().handed_on_ns() != 0) continue;
    const auto pattern = search.find_pattern(key, searches_);
    const bool is_gone = !pattern || count_rotated(directories_, key.path) == 0;
    int64_t lost = 0;
    for (const ReadMark mark : marks) lost += options_.marks->undelivered_bytes(mark);
    if (options_.table != nullptr && options_.table->has_counted(key.path)) lost = 0;
    const MutexLock lock(mutex_);
    if (is_gone && lost > 0) {
      losses_.bytes += static_cast<uint64_t>(lost);
      options_.logger.error("a file is gone with lines that the last run had not delivered",
                            {{"path", key.path}, {"bytes", lost}});
    }
    // If no pattern matches the log, finish_removed() decides after waiting for discovery.
    if (is_gone && (pattern || search.may_find(key.path, patterns))) gone.push_back(key);
    if (is_gone) continue;
    vanished.push_back(std::make_shared<Tail>(
        environment_, key, series_of(key, public_labels(*pattern)), settings_of(key.path)));
    retired_.emplace(key, vanished.back());
  }
  count_gone(std::move(gone));
}

void TailedTargets::forget(const std::shared_ptr<Tail>& tail) {
  const MutexLock lock(mutex_);
  const auto [begin, end] = retired_.equal_range(tail->key());
  const auto found = std::find_if(begin, end, [&](const auto& e) { return e.second == tail; });
  if (found == end) return;
  losses_.add(tail->counters());
  departed_[found->first] = options_.clock.steady();
  retired_.erase(found);
}

// Frees the read records (ReadMark) of ended targets. They outlive the stored position for a while,
// because a new file at the path is read together with its rotated files.
void TailedTargets::forget_departed() {
  const SteadyTime now = options_.clock.steady();
  const MutexLock lock(mutex_);
  std::erase_if(departed_, [&](const auto& entry) {
    mutex_.assume_held();
    const auto& [key, since] = entry;
    if (tails_.contains(key) || retired_.contains(key)) return true;
    if (now - since < discovery_time_max || options_.positions->get(key)) return false;
    for (const ReadMark mark : options_.marks->find(key)) options_.marks->free(mark);
    return true;
  });
}

Task<> TailedTargets::run(StopToken stop) {
  const std::stop_callback on_stop(stop, [this] { is_stopped_ = true; });
  TaskGroup tasks(options_.executor.any());
  tasks.spawn(queue_.run(stop));
  tasks.spawn(await_vanished(stop));
  co_await tasks.join();
  co_await run_blocking(options_.executor.blocking(), [this] {
    const HangingMounts hanging = mounts_.hanging();
    const MutexLock lock(mutex_);
    for (const auto& [key, tail] : tails_)
      if (!hanging.concern(key.path)) tail->announce_pause();
    const auto abandon = [&](const auto& entry) {
      const int64_t lost = hanging.concern(entry.first.path) ? 0 : entry.second->abandon_deleted();
      if (options_.table != nullptr)
        options_.table->leave_lost_bytes(entry.first.path, static_cast<uint64_t>(lost));
    };
    std::ranges::for_each(tails_, abandon);
    std::ranges::for_each(retired_, abandon);
  });
}

Task<> TailedTargets::await_vanished(StopToken stop) {
  while (co_await options_.clock.sleep(return_interval, stop) == Wake::elapsed) {
    co_await run_blocking(options_.executor.blocking(), [this] {
      wake_returned();
      wake_in_replaced_folders();
    });
  }
}

// Wakes the targets whose file has returned. It checks folders, as there may be thousands of files.
void TailedTargets::wake_returned() {
  std::vector<std::pair<std::string, std::shared_ptr<Tail>>> vanished;  // Sorted by path.
  const HangingMounts hanging = mounts_.hanging();
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, tail] : retired_)
      if (tail->is_lingering() && !hanging.concern(key.path)) vanished.emplace_back(key.path, tail);
  }
  std::map<std::string, int64_t, std::less<>> folders;
  std::shared_ptr<const Listing> changed;  // The contents of the last folder, if they have changed.
  for (const auto& [path, tail] : vanished) {
    const size_t name = path.rfind('/') + 1;
    const std::string_view folder = std::string_view(path).substr(0, name);
    if (!folders.contains(folder)) {
      const std::string text = folder_of(path);
      const auto info = inspect(text);
      const int64_t changed_ns = info ? info->changed_ns : 0;
      folders.emplace(folder, changed_ns);
      const auto known = folders_.find(folder);
      const bool is_same = known != folders_.end() && known->second == changed_ns &&
                           file_time_now() - changed_ns > file_time_grain_ns;
      changed = is_same ? nullptr : directories_.list(text);
    }
    if (changed == nullptr) continue;
    const std::string_view wanted = std::string_view(path).substr(name);
    if (std::ranges::binary_search(*changed, wanted, {}, &DirectoryEntry::name)) queue_.wake(tail);
  }
  folders_ = std::move(folders);
}

void TailedTargets::save_positions() {
  ReadMarks& marks = *options_.marks;
  const size_t noted = marks.new_logs().size();
  std::vector<std::shared_ptr<Tail>> tails;
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, tail] : retired_) tails.push_back(tail);
    for (const auto& [key, tail] : tails_) tails.push_back(tail);
  }
  // A mount may have begun to hang since the last look.
  if (mounts_.hanging().empty())
    mounts_.touch_files([positions = options_.positions] { positions->forget_missing_files(); });
  for (const auto& tail : tails) tail->publish_begin();
  forget_departed();
  save_route();
  if (options_.quiet != nullptr) options_.quiet->tidy();
  marks.note_running();
  if (const auto kept = marks.keep_file(); !kept)
    options_.logger.error("error keeping the read marks", {{"error", kept.error()}});
  if (const auto saved = StoredPositions{options_.positions, options_.marks}.save(); !saved) {
    options_.logger.error("error writing positions file", {{"error", saved.error()}});
    return;
  }
  for (const auto& tail : tails) tail->publish_end();
  if (const auto removed = marks.new_logs().remove_first(noted); !removed)
    options_.logger.error("error writing positions file", {{"error", removed.error()}});
}

}  // namespace alloy::file_tail
