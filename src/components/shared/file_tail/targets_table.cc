// This part of TailedTargets deals with the program's table of files.
#include <algorithm>
#include <charconv>

#include <fmt/ranges.h>

#include "base/file.h"
#include "base/system/private_storage.h"
#include "base/text.h"
#include "components/shared/cursors/position_labels.h"
#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/start_position.h"
#include "components/shared/file_tail/targets.h"

namespace alloy::file_tail {
namespace {

// Discovery is expected to bring a component's targets within this time.
constexpr int64_t discovery_ns = 10 * second_ns;

bool is_known(const std::string& path, const TargetsOptions& component) {
  const std::vector<ReadMark> own = component.marks->find_path(path);
  return own.empty() ? !component.positions->all_of(path).empty() : own.back().handed_on_ns() == 0;
}

// A container gets 2 s to stop after its pod was deleted by force, and the kubelet may be slow.
constexpr Duration last_words_time = 10s;

bool is_of_container(const std::string& path) {
  static const Glob layout = *Glob::parse("/**/pods/*_*_*/*/[0-9]*.log");
  return layout.matches(behind_links(path));
}

bool is_of_running_container(const std::string& path) {
  if (!is_of_container(path)) return false;
  const auto file = open_file(path);
  return file && has_writer(file->get()) != false;
}

}  // namespace

TailedTargets::~TailedTargets() { leave_table(); }

void TailedTargets::announce(std::function<bool(const std::string& path)> asks_for) {
  if (options_.table == nullptr) return;
  const auto reads = [this](const std::string& path) {
    const auto has_path = [&](const auto& tails) {
      const auto next = tails.lower_bound({path, ""});
      return next != tails.end() && next->first.path == path;
    };
    const MutexLock lock(mutex_);
    return has_path(tails_) || has_path(retired_) || (is_undecided() && is_known(path, options_));
  };
  const auto paths = [this] {
    std::set<std::string> followed;
    const MutexLock lock(mutex_);
    for (const auto& [key, tail] : tails_) followed.insert(followed.end(), key.path);
    for (const auto& [key, tail] : retired_) followed.insert(key.path);
    for (const auto& [key, since] : departed_) followed.insert(key.path);
    return followed;
  };
  const auto gives_up = [this](const std::string& path) {
    const MutexLock lock(mutex_);
    const auto first = retired_.lower_bound({path, ""});
    auto at = first;
    for (; at != retired_.end() && at->first.path == path; ++at) {
      at->second->give_up();
      queue_.wake(at->second);
    }
    return at != first;
  };
  MutexLock lock(mutex_);
  const int64_t announced_ns = is_undecided() ? begun_ns_ : file_time_now();
  lock.unlock();
  auto section = options_.table->add({.marks = options_.marks,
                                      .asks_for = std::move(asks_for),
                                      .positions = options_.positions,
                                      .folder = options_.data_folder,
                                      .reads = reads,
                                      .paths = paths,
                                      .gives_up = gives_up,
                                      .begun_ns = begun_ns_,
                                      .announced_ns = announced_ns});
  lock.lock();
  section_ = std::move(section);
}

// A new component without targets may just be waiting for its discovery, so it keeps its files.
bool TailedTargets::is_undecided() const {
  return tails_.empty() && retired_.empty() && departed_.empty() &&
         file_time_now() - begun_ns_ < discovery_ns;
}

// Discovery may take long, and the labels of a local.file_match only come with its first file.
bool TailedTargets::awaits_targets() const {
  return !previous_->would_find && previous_->targets.empty();
}

// A file that a component's own patterns don't find any more was excluded on purpose, unless the
// patterns come from discovery.
void TailedTargets::note_followed(std::span<const PositionKey> former, const Labels& wanted,
                                  const HangingMounts& hanging) {
  const bool searches = previous_->searches_itself() && !awaits_targets();
  for (const PositionKey& key : former) {
    if (hanging.concern(key.path) || !options_.marks->is_followed(key) || find_target(key) ||
        wanted.contains(key))
      continue;
    const auto file = inspect(key.path);
    removed_[key].is_missing = !file;
    if (file && !searches && has_unread_rest(key)) removed_[key].with_rest = *file;
  }
}

// A target that was removed while the program was stopped is still read to its end, after a delay
// for discovery and other components.
void TailedTargets::finish_removed(const HangingMounts& hanging) {
  const int64_t age_ns = file_time_now() - begun_ns_;
  std::vector<PositionKey> gone;
  std::erase_if(removed_, [&](const auto& entry) {
    const auto& [key, found] = entry;
    const std::vector<ReadMark> marks = options_.marks->find(key);
    if (marks.empty() || !keys_of(key.path).empty()) return true;
    // If much of the file is unread, wait longer for its target, or that part would count as lost.
    const bool waits_longer = found.with_rest &&
                              found.with_rest->size - marks.back().offset() > last_read_bytes_max &&
                              awaits_targets();
    const int64_t due_ns =
        waits_longer ? discovery_time_max / 1ns : discovery_ns + first_targets_ns;
    if (age_ns < due_ns || hanging.concern(key.path)) return false;
    const bool is_counted = !options_.marks->is_followed(key);
    options_.marks->set_followed(key, false);
    const bool is_awaited = options_.table != nullptr && options_.table->is_awaited(key.path);
    if (marks.back().handed_on_ns() != 0) return true;
    if (found.with_rest && !is_awaited) begin_removed(key, *found.with_rest);
    if (found.is_missing && !is_counted) gone.push_back(key);
    if (!found.is_missing && awaits_targets()) undiscovered_.push_back(key);
    return true;
  });
  if (!awaits_targets()) {
    for (const PositionKey& key : std::exchange(undiscovered_, {})) {
      const std::vector<ReadMark> marks = options_.marks->find(key);
      const bool is_handed_on = !marks.empty() && marks.back().handed_on_ns() != 0;
      if (!is_handed_on && !hanging.concern(key.path) && !inspect(key.path)) gone.push_back(key);
    }
  }
  count_gone(std::move(gone));
  if (!removed_.empty()) is_complete_ = false;
  const MutexLock lock(mutex_);
  keeps_route_ = !removed_.empty();
}

// Keeps reading the logs of a pod that leaves discovery before its containers stop. A reload, an
// exclusion or another reader still ends the target at once.
void TailedTargets::await_last_words(const Labels& wanted) {
  auto until = std::exchange(ending_pods_, {});
  if (options_.route.is_undecided()) return;
  const SteadyTime now = options_.clock.steady();
  MutexLock lock(mutex_);
  const auto settings = settings_;
  std::vector<PositionKey> unwanted;
  for (const auto& [key, tail] : tails_) {
    const auto next = wanted.lower_bound({key.path, ""});
    if (next == wanted.end() || next->first.path != key.path) unwanted.push_back(key);
  }
  lock.unlock();
  for (const PositionKey& key : unwanted) {
    const SteadyTime end = until.try_emplace(key, now + last_words_time).first->second;
    const auto excludes = [&](const Glob& pattern) { return pattern.matches(key.path); };
    if (now < end && is_of_running_container(key.path) &&
        std::ranges::none_of(settings->excluded, excludes) &&
        (options_.table == nullptr || !options_.table->is_awaited(key.path)))
      ending_pods_.emplace(key, end);
  }
}

void TailedTargets::count_gone(std::vector<PositionKey> logs) {
  for (const PositionKey& key : logs) options_.marks->set_followed(key, false);
  const MutexLock lock(mutex_);
  std::erase_if(logs, [this](const PositionKey& key) {
    mutex_.assume_held();
    return settings_of(key.path)->read.compression == Compression::none
               ? compression_by_name(key.path) != Compression::none
               : !may_have_unread_archive(options_.marks->find(key));
  });
  if (logs.empty()) return;
  losses_.vanished += logs.size();
  options_.logger.warn(
      "logs have gone or been rotated away since the last run, and may have unread lines",
      {{"files", logs.size()}, {"first", logs.front().path}});
}

// The kubelet names a container's logs by the number of the run, and only keeps the last two. A
// container that was created during a stop has no marks that would show the loss of earlier ones.
void TailedTargets::count_earlier_runs(const std::string& path) {
  if (!options_.marks->find_path(path).empty() || !is_of_container(path)) return;
  const std::string log = behind_links(path);
  const auto is_from_stop = [this](const std::string& each) {
    const auto info = inspect(each);
    return info && info->is_birth_known && info->born_ns > options_.marks->unwatched_since_ns() &&
           info->born_ns < begun_ns_;
  };
  const std::string_view name = name_in(log);
  uint32_t run = 0;
  std::from_chars(name.data(), name.data() + name.size(), run);
  const std::string folder = folder_of(log);
  if (run == 0 || !is_from_stop(folder) || !is_from_stop(log) ||
      inspect(fmt::format("{}{}.log", folder, run - 1)))
    return;
  options_.logger.warn("the logs of a container's first runs were deleted during the stop",
                       {{"path", path}, {"runs", run}});
  const MutexLock lock(mutex_);
  losses_.vanished += run;
}

bool TailedTargets::save_file(const std::string& name, const std::string& text) const {
  const auto saved = replace_private_file(options_.data_folder + "/" + name, text);
  if (!saved)
    options_.logger.error("error writing a file beside the positions",
                          {{"file", name}, {"error", saved.error()}});
  return saved.has_value();
}

void TailedTargets::save_route() {
  const outgoing::LineOwner owner = options_.route.owner();
  if (!owner) return;
  const std::string rules = fmt::to_string(fmt::join(options_.route.rules(), "\n"));
  MutexLock lock(mutex_);
  if (keeps_route_ || (*owner == saved_route_ && rules == saved_rules_)) return;
  const Retired retired = retired_;
  lock.unlock();
  // Abandons removed targets, or the next start would send their unread lines to the new
  // destination.
  for (const auto& [key, tail] : retired) leave_rest(*tail);
  lock.lock();
  if (save_file("route", *owner)) saved_route_ = *owner;
  if (save_file("rules", rules)) saved_rules_ = rules;
}

// Tells whether a stage of the last run is gone or changed; false if none were recorded.
bool TailedTargets::has_lost_rule() const {
  const std::string former = read_file(options_.data_folder + "/rules").value_or("");
  return !former.empty() && !std::ranges::includes(options_.route.rules(), split(former, '\n'),
                                                   std::less<std::string_view>());
}

outgoing::ReaderRoute::Cause TailedTargets::cause_of_removal(const std::string& path) {
  using enum outgoing::ReaderRoute::Cause;
  // The kubelet deletes the links to a container's log together with the container.
  const bool is_deleted_link = folder_of(path).ends_with("/containers/") && !inspect(path);
  return is_deleted_link || (is_of_container(path) && !is_of_running_container(path))
             ? has_ended
             : may_be_unwanted;
}

// A search misses a file during its rotation. The table also has the patterns of other sources.
bool TailedTargets::is_removed(const PositionKey& key) const {
  return !previous_->find_pattern(key, searches_) ||
         (!previous_->searches_itself() && inspect(key.path));
}

// A log that has finally ended in this run stays gone, or each new rotated file would revive it.
bool TailedTargets::may_be_recreated(const PositionKey& key) const {
  if (tails_.contains(key) || retired_.contains(key)) return false;
  const std::vector<ReadMark> marks = options_.marks->find(key);
  return !marks.empty() && !(departed_.contains(key) && marks.back().is_finished());
}

// The file search skips an empty log as too old, though its writer goes on in the rotated file.
bool TailedTargets::is_only_quiet(const Tail& tail, const FileInfo& at_path) const {
  if (at_path.size > 0 || !tail.has_earlier_files()) return false;
  const PositionKey key = tail.key();
  return previous_->is_fed_with(key) && previous_->find_pattern(key, searches_);
}

// The positions stay, so a target that returns goes on where it was.
void TailedTargets::leave_rest(Tail& tail) {
  MutexLock lock(mutex_);  // The lock keeps the target from being restarted.
  if (tail.is_given_up() || !tail.route().is_cut_off()) return;
  const bool is_behind = tail.durable().bytes < tail.size();
  const PositionKey key = tail.key();
  options_.marks->set_followed(key, false);
  tail.give_up();
  lock.unlock();
  if (!is_behind && (mounts_.hanging().concern(key.path) || !has_unread_rest(key))) return;
  if (options_.table != nullptr && options_.table->is_awaited(key.path)) return;
  options_.logger.warn(
      "the rest of a removed target is left, since its destination or a stage is gone",
      {{"path", key.path}});
  lock.lock();
  ++losses_.vanished;
}

void TailedTargets::begin_removed(const PositionKey& key, const FileInfo& file) {
  const std::optional<LabelSet> labels = labels_of_position(key);
  const bool is_there = inspect(key.path).has_value();
  const bool has_other_tenant =
      options_.route.replaces(read_file(options_.data_folder + "/route").value_or(""));
  // A target may have been removed together with the stages that masked its lines.
  const bool may_be_unmasked =
      cause_of_removal(key.path) != outgoing::ReaderRoute::Cause::has_ended && has_lost_rule();
  MutexLock lock(mutex_);
  const auto& settings = settings_of(key.path);
  const auto excludes = [&](const Glob& pattern) { return pattern.matches(key.path); };
  if (std::ranges::any_of(settings->excluded, excludes)) return;
  if (!labels || !is_there || has_other_tenant || may_be_unmasked || previous_->searches_itself()) {
    ++losses_.vanished;
    options_.logger.warn("a removed target was not read to its end", {{"path", key.path}});
    return;
  }
  const auto tail = std::make_shared<Tail>(environment_, key, series_of(key, *labels), settings);
  retired_.emplace(key, tail);
  lock.unlock();
  tail->load();
  tail->route().leave();
  tail->retire(file);
  tail->open();
  queue_.wake(tail);
}

void TailedTargets::finish() {
  save_positions();
  leave_table();
  const MutexLock lock(mutex_);
  for (const auto& [key, tail] : retired_) {
    const int64_t rest = tail->size() - tail->durable().bytes;
    if (rest > 0 && tail->is_running())
      options_.logger.warn("a removed target was not read to its end before the stop",
                           {{"path", key.path}, {"bytes", rest}});
  }
}

void TailedTargets::Losses::add(const ReadCounters& target) {
  bytes += target.lost_bytes;
  uncopied += target.uncopied;
  zero_bytes += target.zero_bytes;
  vanished += target.vanished;
}

TailedTargets::Losses TailedTargets::losses() const {
  const MutexLock lock(mutex_);
  if (options_.table != nullptr && !is_stopped_) losses_.bytes += options_.table->take_lost_bytes();
  Losses losses = losses_;
  for (const auto& [key, tail] : retired_) losses.add(tail->counters());
  for (const auto& [key, tail] : tails_) losses.add(tail->counters());
  return losses;
}

void TailedTargets::leave_table() {
  MutexLock lock(mutex_);
  const auto section = std::exchange(section_, nullptr);
  lock.unlock();
  if (section != nullptr) options_.table->leave(*section);
}

// Removes the path's targets at once, without reading their rest, since another target takes over.
void TailedTargets::retire_at_once(const std::string& path) {
  const MutexLock lock(mutex_);
  for (auto at = tails_.lower_bound({path, ""}); at != tails_.end() && at->first.path == path;)
    retired_.insert(tails_.extract(at++));
  for (auto at = retired_.lower_bound({path, ""}); at != retired_.end() && at->first.path == path;
       ++at) {
    at->second->retire();
    queue_.wake(at->second);
  }
}

// Returns the logs of removed components that this component would find if their files existed.
// Targets may come late, so each search in the component's first minute checks again.
std::set<PositionKey> TailedTargets::find_left(const FileTable::Section& section,
                                               const HangingMounts& hanging) {
  const bool is_young = file_time_now() - begun_ns_ < 60 * second_ns;
  const uint64_t departures = options_.table->departures();
  if (!seen_departures_ || (is_young && departures != *seen_departures_)) {
    seen_departures_ = departures;
    left_ = options_.table->find_left(section, hanging);
  }
  if (left_.empty()) return {};
  const std::vector<Target> patterns = previous_->serving_patterns(previous_->feeders());
  const auto were_there = std::bind_front(&FileTable::have_left_labels, options_.table);
  std::set<PositionKey> found;
  std::erase_if(left_, [&](const PositionKey& former) {
    const bool is_found = previous_->would_find && previous_->would_find(former.path);
    const auto keys =
        is_found ? std::vector{former} : previous_->keys_under(patterns, former, were_there);
    found.insert(keys.begin(), keys.end());
    return !keys.empty() || (!is_young && !awaits_targets());
  });
  return found;
}

// Removes targets that have to wait for their previous readers from `wanted`. Returns the logs
// whose positions were taken over although their file is missing.
std::vector<PositionKey> TailedTargets::take_over_marks(Labels& wanted,
                                                        const HangingMounts& hanging) {
  MutexLock lock(mutex_);
  const auto section = section_;
  lock.unlock();
  if (section == nullptr) return {};
  const SteadyTime now = options_.clock.steady();
  auto since = std::exchange(awaited_, {});
  const auto unknown = std::exchange(unknown_, {});
  std::vector<FileTable::Claim> claims;
  const auto claim = [&](const PositionKey& key) {
    if (is_known(key.path, options_) || section->reads(key.path)) return;
    const auto file = inspect(key.path);
    claims.push_back({.key = key,
                      .file = file ? std::optional(*file) : std::nullopt,
                      .waited = now - since.try_emplace(key, now).first->second,
                      .is_repeated = unknown.contains(ReadMarks::key_of(key.path))});
  };
  // A rotated file needs its log's saved read state, even while no file is at the log's path.
  std::map<PositionKey, std::vector<PositionKey>> rotated;
  for (const auto& [key, labels] : wanted) {
    if (hanging.concern(key.path) || find_target(key)) continue;
    claim(key);
    for (const std::string& path : original_paths(key.path))
      rotated[{path, key.labels}].push_back(key);
  }
  for (const auto& [log, files] : rotated) {
    if (wanted.contains(log)) continue;
    // Without claim(), begin_vanished() would resume from positions given to another component.
    const bool has_vanished = !options_.marks->find(log).empty() && !inspect(log.path);
    if (has_vanished || previous_->is_fed_with(log)) claim(log);
  }
  const std::set<PositionKey> left = find_left(*section, hanging);
  std::set<PositionKey> unclaimed = left;
  for (const FileTable::Claim& each : claims) unclaimed.erase(each.key);
  for (const PositionKey& key : unclaimed)
    if (!wanted.contains(key)) claim(key);
  if (claims.empty()) return {};
  FileTable::Heir heir{*section, directories_, {}, [this](const PositionKey& key) {
                         return previous_->asks_for(key.path) ||
                                previous_->find_pattern(key, searches_);
                       }};
  for (const auto& [key, labels] : wanted) heir.wanted.insert(heir.wanted.end(), key.path);
  for (const FileTable::Claim& each : claims) heir.wanted.insert(each.key.path);
  options_.table->hand_over(heir, claims);
  std::vector<PositionKey> taken;
  for (const FileTable::Claim& each : claims) {
    if (left.contains(each.key) && each.has_to_wait) left_.push_back(each.key);
    if (left.contains(each.key) && !each.from.empty()) taken.push_back(each.key);
    if (!each.from.empty())
      options_.logger.info(each.from == options_.data_folder
                               ? "going on where another path to the log has stopped"
                               : "going on where another component has stopped",
                           {{"path", each.key.path}, {"positions", each.from}});
    if (!each.awaited.empty()) retire_at_once(each.awaited);
    if (!each.has_to_wait) unknown_.insert(ReadMarks::key_of(each.key.path));
    if (!each.has_to_wait) continue;
    awaited_.emplace(each.key, now - each.waited);
    wanted.erase(each.key);
    for (const PositionKey& key : rotated[each.key]) wanted.erase(key);
  }
  return taken;
}

}  // namespace alloy::file_tail
