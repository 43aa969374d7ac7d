// This part of FileTable lets a target resume a log where another target has stopped.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <ranges>

#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/file_tail/searched_folders.h"
#include "components/shared/file_tail/start_position.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::file_tail {
namespace {

constexpr size_t left_folders_max = 1000;
// After this time, the former reader is stopped, and its lines in flight are read again.
constexpr Duration handover_wait_max = 30s;
// When a component is added again, a load waits this long for its former lines in flight.
constexpr Duration former_run_wait_max = 10s;
// A change of targets reaches two components at most this far apart.
constexpr Duration targets_skew_max = 250ms;

// Holds one target's progress in a log. Positions from Grafana Alloy come without marks.
struct Reading {
  const FileTable::Section* section;
  PositionKey key;  // The key is empty if positions.yml has no entry.
  std::vector<ReadMark> marks;
  int64_t position = ReadMark::unpublished;
  bool has_same_labels = false;

  int64_t looked_ns() const { return marks.empty() ? 0 : marks.back().modified_ns(); }
  int64_t handed_on_ns() const { return marks.empty() ? 0 : marks.back().handed_on_ns(); }
  std::pair<int64_t, int64_t> progress() const {
    const auto open = std::ranges::find(marks, false, &ReadMark::is_finished);
    return open == marks.end() ? std::pair(no_time_limit, position)
                               : std::pair(open->born_ns(), open->offset());
  }
};

// A path under which a component knows a log. Only its hash is stored, so `text` may be empty.
struct FormerPath {
  const FileTable::Section* section;
  uint64_t key;
  std::string text;
};

std::vector<Reading> readings_of(const FormerPath& path, const std::string& labels) {
  const FileTable::Section& section = *path.section;
  ReadMarks& marks = *section.marks;
  std::vector<Reading> readings;
  std::vector<ReadMark> unlisted = marks.find_key(path.key);
  const auto add = [&](const PositionKey& key, std::vector<ReadMark> found, bool has_same_labels) {
    const int64_t position = published_position(*section.positions, key);
    for (const ReadMark mark : found) std::erase(unlisted, mark);
    if (!found.empty() && !section.reads && !marks.agree(found.back(), position)) found.clear();
    if (!found.empty() || position > 0)
      readings.push_back({&section, key, std::move(found), position, has_same_labels});
  };
  for (const auto& [each, text] : section.positions->all_of(path.text))
    add(each, marks.find(each), each.labels == labels);
  // Stored read offsets may lack an entry in positions.yml after a kill, or if the path has no
  // file.
  for (const uint64_t wanted :
       {ReadMarks::key_of(labels), unlisted.empty() ? 0 : unlisted.back().labels_key()}) {
    std::vector<ReadMark> found = unlisted;
    std::erase_if(found, [&](ReadMark mark) { return mark.labels_key() != wanted; });
    add({}, std::move(found), wanted == ReadMarks::key_of(labels));
  }
  return readings;
}

// A file that a local.file_match leaves out for its age, or that has been moved out of its pattern,
// still belongs to its reader.
bool is_still_searched(const FormerPath& path, const FileTable::Claim& claim,
                       const std::vector<TargetList>& searches) {
  const bool is_moved = path.text != claim.key.path && !inspect(path.text);
  for (const TargetList& patterns : searches) {
    for (const Target& pattern : patterns) {
      const std::string age(pattern.get(age_max_label));
      const bool is_quiet =
          !age.empty() && claim.file &&
          file_time_now() - claim.file->modified_ns >= std::strtoll(age.c_str(), nullptr, 10);
      if (!is_moved && !is_quiet) continue;
      if (const auto glob = Glob::parse(pattern.get("__path__")); glob && glob->matches(path.text))
        return true;
    }
  }
  return false;
}

// Removes marks that were handed to another component, so that former labels can't revive them.
void forget_handed_on(const FileTable::Section& heir, const PositionKey& kept) {
  for (const auto& [key, position] : heir.positions->all_of(kept.path)) {
    const std::vector<ReadMark> marks = heir.marks->find(key);
    if (key == kept || marks.empty() || marks.back().handed_on_ns() == 0) continue;
    for (const ReadMark mark : marks) heir.marks->free(mark);
    heir.positions->remove(key);
  }
}

// Tells whether the last file only counts as finished because it is no longer at its path.
bool has_lost_its_file(const Reading& reading, const FileTable::Claim& claim) {
  if (reading.marks.empty()) return false;
  const ReadMark last = reading.marks.back();
  const std::vector<ReadMark> readers = reading.section->marks->find_inode(last.inode());
  return last.path_key() != ReadMarks::key_of(claim.key.path) && !readers.empty() &&
         readers.back().has_path_of(last);
}

// If the file had several readers, the new target can't know which one it replaces. It follows the
// slowest of the most recent readers, which loses nothing. Returns these recent readers.
std::vector<Reading> follow_slowest(std::vector<Reading> readings, const FileTable::Section& heir,
                                    FileTable::Claim& claim) {
  if (!std::ranges::all_of(readings, &Reading::handed_on_ns))
    std::erase_if(readings, std::mem_fn(&Reading::handed_on_ns));
  if (std::ranges::any_of(readings, &Reading::has_same_labels))
    std::erase_if(readings, [](const Reading& each) { return !each.has_same_labels; });
  const int64_t latest = std::ranges::max_element(readings, {}, &Reading::looked_ns)->looked_ns();
  std::erase_if(readings,
                [&](const Reading& each) { return each.looked_ns() < latest - 60 * second_ns; });
  const Reading& slowest = *std::ranges::min_element(readings, {}, &Reading::progress);
  heir.marks->succeed(*slowest.section->marks);
  // A position without a saved file identity can only be matched to a file by when it was saved.
  const int64_t saved = slowest.section->marks->inherited_ns();
  const bool has_file =
      saved == heir.marks->inherited_ns() || (claim.file && claim.file->born_ns <= saved);
  if (slowest.marks.empty() && (!has_file || !heir.marks->find(claim.key).empty())) return {};
  const bool goes_on_in_last = has_lost_its_file(slowest, claim);
  if (!heir.marks->copy(*slowest.section->marks, slowest.marks, claim.key)) return {};
  forget_handed_on(heir, claim.key);
  std::vector<ReadMark> copied = heir.marks->find(claim.key);
  if (goes_on_in_last) copied.back().set_unfinished();
  // Until the next save, the copied marks must agree with the new owner's current positions.yml.
  for (ReadMark mark : copied) mark.set_published(published_position(*heir.positions, claim.key));
  heir.positions->put(claim.key,
                      std::to_string(copied.empty() ? slowest.position : copied.back().offset()));
  claim.from = slowest.section->folder;
  // The old component keeps its read state, since it may only be late in asking for the file.
  for (Reading& each : readings) {
    if (each.marks.empty()) continue;
    each.marks.back().set_published(each.position);
    each.marks.back().set_handed_on_ns(file_time_now());
  }
  for (ReadMark mark : copied) mark.set_publishing(mark.offset());
  return readings;
}

// Adds the physical locations of logs, which earlier releases and Grafana Alloy didn't store.
void note_places(const StoredPositions& stored, const HangingMounts& hanging) {
  for (const auto& [key, position] : stored.positions->all())
    if (!hanging.concern(key.path) && stored.marks->place(ReadMarks::key_of(key.path)) == 0)
      stored.marks->set_place(key.path, place_of(key.path));
}

// The state of one call of hand_over().
class Handover {
 public:
  Handover(const FileTable::Heir& heir, bool is_loading, std::vector<TargetList> searches)
      : heir_(heir),
        own_(heir.section),
        followed_(own_.paths()),
        is_loading_(is_loading),
        searches_(std::move(searches)) {
    std::erase_if(followed_, std::not_fn(std::cref(own_.reads)));
  }

  // Tells whether the path is a rotated name of a wanted log, whose target knows what was read.
  bool is_past_of_a_log(const std::string& path) const {
    return std::ranges::any_of(original_paths(path), [&](const std::string& log) {
      return heir_.wanted.contains(log) || followed_.contains(log);
    });
  }

  // Adds the paths under which a component knows the log, unless the new owner keeps reading them.
  void find_paths(const FileTable::Section& section, const FileTable::Claim& claim, uint64_t place,
                  LogTraces* traces, std::vector<FormerPath>& paths) {
    const uint64_t own_key = ReadMarks::key_of(claim.key.path);
    if (&section != &own_) paths.push_back({&section, own_key, claim.key.path});
    std::set<uint64_t> keys;
    if (traces != nullptr) keys = find_moved(section, claim, *traces);
    for (const uint64_t key : section.marks->path_keys_at(place)) keys.insert(key);
    keys.erase(own_key);
    for (const uint64_t key : keys) {
      const auto& texts = names_of(section).by_key;
      FormerPath path{&section, key, texts.contains(key) ? texts.at(key) : ""};
      if (path.text.empty() || !is_kept(path, claim)) paths.push_back(std::move(path));
    }
  }

  void settle(FileTable::Claim& claim, const std::vector<FormerPath>& paths) {
    const int64_t asked_ns = std::min(own_.announced_ns, file_time_now() - claim.waited / 1ns);
    bool is_stopping_reader = false;
    std::vector<Reading> readings;
    std::vector<Reading> obsolete;
    for (const FormerPath& path : paths) {
      const FileTable::Section& other = *path.section;
      std::vector<Reading> found = readings_of(path, claim.key.labels);
      for (const Reading& each : found)
        if (&other == &own_ && each.handed_on_ns() != 0) obsolete.push_back(each);
      // One change of the configuration may give a file to several components.
      std::erase_if(found, [&](const Reading& each) {
        return each.handed_on_ns() != 0 && each.handed_on_ns() < asked_ns;
      });
      if (found.empty()) continue;
      if (&other == &own_ && followed_.contains(path.text)) {
        claim.has_to_wait = true;
        claim.awaited = path.text;
      } else if (&other != &own_ && other.reads) {
        claim.has_to_wait |= is_loading_ || claim.waited < targets_skew_max;
        if (other.asks_for(path.text) || is_still_searched(path, claim, searches_)) continue;
        claim.has_to_wait |=
            other.reads(path.text) || file_time_now() - other.begun_ns < first_targets_ns;
      }
      if (other.reads && claim.waited >= handover_wait_max)
        is_stopping_reader |= other.gives_up(path.text);
      std::ranges::move(found, std::back_inserter(readings));
    }
    claim.has_to_wait &= claim.waited < handover_wait_max * (is_stopping_reader ? 2 : 1);
    if (claim.has_to_wait || !claim.awaited.empty() || readings.empty()) return;
    for (Reading& each : follow_slowest(std::move(readings), own_, claim))
      if (each.section == &own_) obsolete.push_back(std::move(each));
    if (claim.from.empty()) return;
    for (const Reading& each : obsolete) {
      replaced_keys_.insert(each.key);
      for (const ReadMark mark : each.marks) replaced_.emplace(mark.sequence(), mark);
    }
  }

  // Frees the read state under the component's former paths, where it would seem to be other
  // files'.
  void forget_replaced() {
    for (const PositionKey& key : replaced_keys_) own_.positions->remove(key);
    // After a kill, a position without marks would pass for one that Grafana Alloy has left. If the
    // save fails, the next one is tried within seconds and reports the error.
    if (!replaced_keys_.empty()) (void)StoredPositions{own_.positions, own_.marks}.save();
    for (const auto& [sequence, mark] : replaced_)
      if (mark.sequence() == sequence) own_.marks->free(mark);
  }

 private:
  struct Names {
    std::map<uint64_t, std::string> by_key;
    std::multimap<std::string_view, uint64_t> by_file_name;  // by_key owns the names.
  };

  const Names& names_of(const FileTable::Section& section) {
    const auto [entry, is_new] = names_.try_emplace(&section);
    Names& names = entry->second;
    if (!is_new) return names;
    const auto add = [&](const std::string& path) {
      const auto [added, is_first] = names.by_key.emplace(ReadMarks::key_of(path), path);
      if (is_first && !heir_.wanted.contains(path))
        names.by_file_name.emplace(name_in(added->second), added->first);
    };
    for (const auto& [key, position] : section.positions->all()) add(key.path);
    if (section.paths) std::ranges::for_each(section.paths(), add);
    std::ranges::for_each(heir_.wanted, add);
    return names;
  }

  // Finds the former paths of the files that have been moved to the claimed path.
  std::set<uint64_t> find_moved(const FileTable::Section& section, const FileTable::Claim& claim,
                                LogTraces& traces) {
    const bool is_own = &section == &own_;
    // The claiming component's own marks of these files are newer, so they take precedence.
    if (!is_own && !traces.find_readers(*own_.marks).empty()) return {};
    std::set<uint64_t> keys = traces.find_readers(*section.marks);
    if (!keys.empty() || (!is_own && section.reads)) return keys;
    const Names& names = names_of(section);
    const auto [begin, end] = names.by_file_name.equal_range(name_in(claim.key.path));
    for (const auto& [name, key] : std::ranges::subrange(begin, end))
      if (traces.are_copies_of(section.marks->find_key(key)) && !inspect(names.by_key.at(key)))
        keys.insert(key);
    return keys;
  }

  // Tells whether the claiming component reads the log under its former path, now or once it
  // exists.
  bool is_kept(const FormerPath& path, const FileTable::Claim& claim) const {
    const PositionKey key{path.text, claim.key.labels};
    const bool is_wanted = heir_.wanted.contains(path.text);
    if (is_wanted &&
        (path.section != &own_ || followed_.contains(path.text) || own_.marks->find(key).empty()))
      return true;
    if (place_of(path.text) != path.section->marks->place(path.key)) return false;
    if (is_wanted || inspect(path.text)) return is_wanted || own_.asks_for(path.text);
    return heir_.would_find(key) && count_rotated(heir_.directories, path.text) > 0;
  }

  const FileTable::Heir& heir_;
  const FileTable::Section& own_;
  std::set<std::string> followed_;  // The paths of the component's targets that haven't ended.
  const bool is_loading_;
  const std::vector<TargetList> searches_;
  std::map<const FileTable::Section*, Names> names_;
  std::set<PositionKey> replaced_keys_;
  std::map<uint64_t, ReadMark> replaced_;  // The key is the mark's sequence number.
};

}  // namespace

std::vector<PositionKey> FileTable::find_left(const Section& heir, const HangingMounts& hanging) {
  const MutexLock lock(handover_mutex_);
  find_left_folders(storage_, hanging);
  if (!heir.folder.starts_with(storage_)) find_left_folders(folder_of(heir.folder), hanging);
  for (const auto& section : sections())
    if (section->positions) note_places({section->positions, section->marks}, hanging);
  std::vector<PositionKey> vanished;
  for (Left& left : left_) {
    for (const PositionKey& key : std::exchange(left.unchecked, {})) {
      if (hanging.concern(key.path) || inspect(key.path)) continue;
      left.vanished.push_back(key);
      left.keys.push_back(ReadMarks::key_of(name_in(key.path)));  // The log may be on a new disk.
    }
    std::ranges::sort(left.keys);
    std::ranges::copy(left.vanished, std::back_inserter(vanished));
  }
  return vanished;
}

bool FileTable::have_left_labels(const std::string& labels) {
  const MutexLock lock(handover_mutex_);
  return std::ranges::any_of(left_, [key = ReadMarks::key_of(labels)](const Left& left) {
    return std::ranges::binary_search(left.keys, key);
  });
}

void FileTable::hand_over(const Heir& heir, std::vector<Claim>& claims) {
  const MutexLock lock(handover_mutex_);
  const auto running = sections();
  for (const auto& section : running)
    std::erase_if(left_, [&](const Left& left) { return left.folder == section->folder; });
  // A component that ended about when this one began may be its predecessor, even if no log file
  // proves that yet, so this one inherits its first start time.
  for (const Left& left : left_)
    if (std::abs(heir.section.begun_ns - left.ended_ns) <= discovery_time_max / 1ns)
      heir.section.marks->begin_with(left.first_run_ns, left.ended_ns);
  std::map<std::string, Section> opened;
  Handover handover(heir, stored_ != nullptr && stored_->is_loading(), patterns());
  // A log usually keeps its location, so all claims are matched by location first. Files are only
  // compared in a second pass, since a rotation moves them to other names.
  for (const bool looks_at_files : {false, true}) {
    for (Claim& claim : claims) {
      const std::string& path = claim.key.path;
      if (looks_at_files && (claim.is_repeated || claim.has_to_wait || !claim.from.empty()))
        continue;
      std::optional<LogTraces> traces;
      // A path that has no file, such as old/app.log, is only guessed from rotated files' names.
      if (looks_at_files && claim.file && !handover.is_past_of_a_log(path))
        traces.emplace(heir.directories, path);
      const uint64_t place = place_of(path);
      std::vector<uint64_t> sought = traces ? traces->inodes() : std::vector<uint64_t>();
      if (traces) sought.push_back(ReadMarks::key_of(name_in(path)));
      sought.insert(sought.end(), {ReadMarks::key_of(path), place});
      std::vector<const Section*> known = open_left(claim, sought, opened);
      known.push_back(&heir.section);
      for (const auto& section : running)
        if (section->marks != heir.section.marks) known.push_back(section.get());
      std::vector<FormerPath> paths;
      for (const Section* section : known)
        handover.find_paths(*section, claim, place, traces ? &*traces : nullptr, paths);
      handover.settle(claim, paths);
    }
  }
  handover.forget_replaced();
}

Task<> FileTable::await_former_run(std::string folder, Clock* clock, StopToken stop) {
  std::weak_ptr<ReadMarks> marks;
  {
    const MutexLock lock(mutex_);
    if (const auto former = ending_.find(folder); former != ending_.end()) marks = former->second;
  }
  for (const SteadyTime end = clock->steady() + former_run_wait_max;
       !marks.expired() && clock->steady() < end;)
    if (co_await clock->sleep(10ms, stop) != Wake::elapsed) break;
}

std::vector<const FileTable::Section*> FileTable::open_left(
    Claim& claim, const std::vector<uint64_t>& sought, std::map<std::string, Section>& opened) {
  std::vector<const Section*> found;
  for (const Left& left : left_) {
    const std::string& folder = left.folder;
    const auto has = [&](uint64_t key) { return std::ranges::binary_search(left.keys, key); };
    if (std::ranges::none_of(sought, has)) continue;
    if (!opened.contains(folder)) {
      // Lines in flight keep the marks of a stopped component open.
      claim.has_to_wait |=
          claim.waited < handover_wait_max && ReadMarks::is_in_use(folder + "/read_marks");
      if (claim.has_to_wait || !inspect(folder)) continue;
      const auto stored = StoredPositions::open(folder, nullptr);
      if (!stored) continue;
      opened[folder] = {.marks = stored->marks, .positions = stored->positions, .folder = folder};
    }
    found.push_back(&opened[folder]);
  }
  return found;
}

void FileTable::leave(const Section& section) {
  const MutexLock handover(handover_mutex_);
  note_left(section.folder, {section.positions, section.marks}, file_time_now());
  ++departures_;
  const MutexLock lock(mutex_);
  std::erase_if(ending_, [](const auto& entry) { return entry.second.expired(); });
  ending_[section.folder] = section.marks;
  std::erase_if(sections_, [&](const auto& other) { return other.lock().get() == &section; });
}

void FileTable::note_left(const std::string& folder, const StoredPositions& stored,
                          int64_t ended_ns) {
  std::vector<uint64_t> keys = stored.marks->keys();
  std::vector<PositionKey> targets;
  for (const auto& [key, position] : stored.positions->all()) {
    keys.insert(keys.end(), {ReadMarks::key_of(key.path), ReadMarks::key_of(key.labels)});
    targets.push_back(key);
  }
  std::ranges::sort(keys);
  std::erase_if(left_, [&](const Left& left) { return left.folder == folder; });
  if (left_.size() == left_folders_max) left_.erase(left_.begin());
  left_.push_back({.folder = folder,
                   .keys = std::move(keys),
                   .first_run_ns = stored.marks->first_run_ns(),
                   .ended_ns = ended_ns,
                   .unchecked = std::move(targets)});
}

void FileTable::find_left_folders(const std::string& root, const HangingMounts& hanging) {
  if (!searched_.insert(root).second) return;
  std::multimap<int64_t, std::string> by_age;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator
           entry(root, std::filesystem::directory_options::skip_permission_denied, error),
       end;
       !error && entry != end; entry.increment(error)) {
    const std::string path = entry->path();
    const std::string_view name = name_in(path);
    const bool is_source = name.starts_with("loki.source.file.") ||
                           name.starts_with("otelcol.receiver.filelog.") ||
                           name.starts_with("receiver_filelog_");
    const bool may_be_module =
        name.find('.', 1) != name.npos || name.starts_with("foreach_") || name == "remotecfg";
    // A folder with a lock is the storage of another process.
    if (!may_be_module || inspect(path + "/alloy.lock")) entry.disable_recursion_pending();
    if (!is_source) continue;
    if (const auto info = inspect(path); info && info->is_directory)
      by_age.emplace(info->modified_ns, path);
    if (by_age.size() > left_folders_max) by_age.erase(by_age.begin());
  }
  for (const auto& [time, folder] : by_age) {
    if (ReadMarks::is_in_use(folder + "/read_marks")) continue;
    const auto stored = StoredPositions::open(folder, nullptr);
    if (!stored) continue;
    note_places(*stored, hanging);
    note_left(folder, *stored, stored->marks->unwatched_since_ns());
  }
}

}  // namespace alloy::file_tail
