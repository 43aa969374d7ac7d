// This part of TailedTargets says which paths the patterns name, and which name the same file.
#include <algorithm>
#include <filesystem>

#include "components/shared/cursors/position_labels.h"
#include "components/shared/file_tail/targets.h"
#include "signals/long_targets.h"

namespace alloy::file_tail {
namespace {

using Paths = std::set<std::string, std::less<>>;

bool finds_any(const TargetList& patterns, const Paths& paths) {
  return std::ranges::any_of(patterns, [&](const Target& pattern) {
    const std::string_view start = fixed_start(pattern.get(path_label));
    auto at = paths.lower_bound(start);
    if (at == paths.end() || !at->starts_with(start)) return false;
    const auto glob = Glob::parse(pattern.get(path_label));
    for (; glob && at != paths.end() && at->starts_with(start); ++at)
      if (glob->matches(*at) && has_pattern_for(pattern, *at)) return true;
    return false;
  });
}

// Tells whether a file that nobody follows may have been rotated to `rotated`. It isn't enough
// that something nearby has a part of that name, such as the folder of nginx/nginx-1.log.gz.
bool may_be_source_of(const std::string& log, const std::string& rotated) {
  const auto info = inspect(log);
  if (!info || !info->is_regular) return false;
  if (name_before_compression(rotated).contains(".log") && !name_in(log).contains(".log"))
    return false;
  const std::string folder = rotated.substr(0, rotated.rfind('/'));
  return folder_of(log) == folder_of(rotated) || is_named_for_rotated(name_in(folder)) ||
         begins_with_date(name_in(folder));
}

std::string behind_link(const std::string& path) {
  std::error_code ignored;
  return (folder_of(path) / std::filesystem::read_symlink(path, ignored)).lexically_normal();
}

}  // namespace

LabelSet public_labels(const Target& target) {
  std::vector<Label> labels = target.labels();
  std::erase_if(labels, [](const Label& label) { return label.name.starts_with("__"); });
  return LabelSet::from_sorted(labels);
}

bool has_pattern_for(const Target& target, const std::string& path) {
  const auto matches = [&](std::string_view text) {
    const auto pattern = Glob::parse(text);
    return pattern && pattern->matches(path);
  };
  return matches(target.get(path_label)) && !matches(target.get(exclude_label));
}

std::vector<PositionKey> FileSearch::keys_under(
    std::span<const Target> patterns, const PositionKey& former,
    const std::function<bool(const std::string& labels)>& were_there) const {
  std::vector<PositionKey> keys;
  for (const Target& pattern : patterns) {
    if (!former.path.starts_with(fixed_start(pattern.get(path_label))) ||
        !has_pattern_for(pattern, former.path))
      continue;
    PositionKey key{former.path, public_labels(pattern).describe()};
    if (key == former) return {key};
    // Fewer labels, or a label set seen before, suggest relabelling rather than an edited pattern.
    if (has_patterns ||
        (public_labels(pattern).size() >= labels_of_position(former).value_or(LabelSet()).size() &&
         !were_there(key.labels)))
      keys.push_back(std::move(key));
  }
  return keys;
}

std::vector<Target> FileSearch::serving_patterns(std::span<const TargetList> searches) const {
  if (has_patterns) return {targets.begin(), targets.end()};
  if (would_find) return {};
  std::set<std::string> labels;
  for (const Target& target : targets) labels.insert(public_labels(target).describe());
  std::vector<Target> patterns;
  for (const TargetList& list : searches)
    for (const Target& each : list)
      if (labels.contains(public_labels(each).describe())) patterns.push_back(each);
  return patterns;
}

std::vector<TargetList> FileSearch::feeders() const {
  std::vector<TargetList> patterns;
  for (const TargetsPointer& origin : targets.pointer()->origins()) patterns.emplace_back(origin);
  return patterns;
}

bool FileSearch::is_fed_with(const PositionKey& key) const {
  return find_pattern(key, feeders()).has_value();
}

bool FileSearch::asks_for(const std::string& path) const {
  return std::ranges::any_of(index->candidates(targets, path), [&](const Target* target) {
    return has_patterns ? has_pattern_for(*target, path) : target->get(path_label) == path;
  });
}

bool FileSearch::may_find(const std::string& path, const TargetList& patterns) const {
  if (would_find) return would_find(path);
  return std::ranges::any_of(index->candidates(patterns, path),
                             [&](const Target* each) { return has_pattern_for(*each, path); });
}

std::multimap<std::string, Glob> FileSearch::exclusions_by_labels() const {
  std::set<std::pair<std::string, std::string_view>> texts;
  for (const Target& target : targets)
    if (const std::string_view text = target.get(exclude_label); !text.empty())
      texts.emplace(public_labels(target).describe(), text);
  std::multimap<std::string, Glob> patterns;
  for (const auto& [labels, text] : texts)
    if (auto pattern = Glob::parse(text)) patterns.emplace(labels, *std::move(pattern));
  return patterns;
}

bool FileSearch::has_lost_pattern_for(const PositionKey& key) const {
  if (searches_itself()) return false;
  const auto count_in = [&](const std::vector<TargetList>& lists, const Target& pattern) {
    size_t count = 0;
    for (const TargetList& patterns : lists)
      for (const Target* each : index->candidates(patterns, key.path))
        count += *each == pattern ? 1 : 0;
    return count;
  };
  for (const TargetList& patterns : found_by_before)
    for (const Target* pattern : index->candidates(patterns, key.path))
      if (has_pattern_for(*pattern, key.path) &&
          count_in(found_by, *pattern) < count_in(found_by_before, *pattern))
        return true;
  return false;
}

std::optional<Target> FileSearch::find_pattern(const PositionKey& key,
                                               std::span<const TargetList> searches) const {
  if (would_find) return would_find(key.path) ? std::optional(Target()) : std::nullopt;
  for (const TargetList& patterns : has_patterns ? std::span(&targets, 1) : searches)
    for (const Target* target : index->candidates(patterns, key.path))
      if (has_pattern_for(*target, key.path) && public_labels(*target).describe() == key.labels)
        return *target;
  return std::nullopt;
}

// Returns the wanted targets, or nothing if they can't be determined at the moment.
std::optional<TailedTargets::Labels> TailedTargets::find_wanted(const FileSearch& search,
                                                                const HangingMounts& hanging) {
  Labels wanted;
  std::set<std::string> problems;
  size_t long_bytes = 0;
  awaits_mount_ = false;
  searched_ = {};
  for (const Target& target : search.targets) {
    const std::string path(target.get(path_label));
    if (!search.has_patterns && hanging.concern(path)) {
      awaits_mount_ = true;
      continue;
    }
    const LabelSet labels = public_labels(target);
    const std::string text = labels.describe();
    if (!search.has_patterns) {
      if (path.empty() && reported_.insert(path).second)
        options_.logger.error("failed to tail file", {{"error", "target without __path__"}});
      if (!path.empty()) wanted.emplace(PositionKey{path, text}, labels);
      continue;
    }
    FileQuery query{.pattern = path, .exclude = std::string(target.get(exclude_label))};
    query.on_unreadable = [&](const std::string&, const Error& error) {
      problems.insert(error.message());
    };
    if (!hanging.empty())
      query.is_off_limits = [&hanging](const std::string& file) { return hanging.concern(file); };
    query.on_folder = searched_.recorder();
    const auto files = find_files(query);
    if (!files && reported_.insert(path).second)
      options_.logger.error("failed to resolve target", {{"path", path}, {"error", files.error()}});
    if (!files && files.error().kind() == ErrorKind::full) return std::nullopt;
    if (!files) continue;
    searched_.add_files(files->size());
    for (const std::string& file : *files) {
      if (!admit_target(long_bytes, text.size())) {
        problems.insert(std::string(too_many_long_targets) + "; further long ones are left out");
        break;
      }
      wanted.emplace(PositionKey{file, text}, labels);
    }
  }
  // Known targets on a hanging mount stay, because no search can tell whether they are gone.
  const MutexLock lock(mutex_);
  search_problems_ = std::move(problems);
  for (const auto& [key, tail] : tails_)
    if (hanging.concern(key.path)) wanted.emplace(key, LabelSet());
  return wanted;
}

// Returns the patterns from which present or former targets may come. Targets may be relabelled on
// their way here, so the patterns are only good for counting.
TargetList TailedTargets::patterns_of(const FileSearch& search) const {
  if (search.has_patterns) return search.targets;
  if (search.would_find || searches_.empty()) return {};
  Paths paths;
  for (const Target& target : search.targets) paths.emplace(target.get(path_label));
  for (const auto& [key, position] : options_.positions->all()) paths.insert(key.path);
  std::vector<Target> patterns;
  for (const TargetList& list : searches_)
    if (finds_any(list, paths)) patterns.insert(patterns.end(), list.begin(), list.end());
  return TargetList(std::move(patterns));
}

// A log may have come and been rotated or compressed during a stop, so that no search finds it.
// Returns such files beside known logs, or in a pattern's own folder. Nothing proves that they are
// new, so they are only counted.
std::vector<std::string> TailedTargets::find_passed_logs(const FileSearch& search,
                                                         const TargetList& patterns,
                                                         const HangingMounts& hanging) {
  std::set<std::string> folders;
  for (const auto& [key, position] : options_.positions->all()) folders.insert(folder_of(key.path));
  for (const Target& target : search.targets)
    folders.insert(folder_of(std::string(target.get(path_label))));
  for (const Target& target : patterns)
    folders.insert(folder_of(std::string(target.get(path_label))));
  std::erase_if(folders, [&](const std::string& folder) { return hanging.concern(folder); });
  // Relabelling may send a local.file_match's files elsewhere or drop them. That is assumed for an
  // unread file that existed during the last run, unless it was skipped for its age.
  const bool may_be_relabelled = !search.has_patterns && !patterns.empty();
  const auto has_age = [](const Target& pattern) { return !pattern.get(age_max_label).empty(); };
  const int64_t born_min = may_be_relabelled && std::ranges::none_of(patterns, has_age)
                               ? options_.marks->new_since_ns()
                               : 0;
  const auto is_followed = [&](const std::string& log) {
    return !options_.marks->find_path(log).empty() || environment_.is_target(log) ||
           (may_be_relabelled && options_.table->knows(log));
  };
  const auto is_searched = [&](const std::string& path) { return search.may_find(path, patterns); };
  const int64_t since = options_.marks->unwatched_since_ns();
  std::vector<std::string> passed;
  for (const std::string& folder : folders) {
    if (const auto info = inspect(folder); !info || info->changed_ns <= since) continue;
    const auto listing = directories_.list(folder);
    for (const DirectoryEntry& entry : *listing) {
      const std::string path = folder + entry.name;
      if (entry.is_link || environment_.is_target(path)) continue;
      const auto info = inspect(path);
      if (!info || info->modified_ns <= since || info->born_ns < born_min) continue;
      const std::string plain(name_before_compression(path));
      // A log with a date in its name is about to become a target itself.
      if (plain == entry.name && is_searched(path)) continue;
      std::vector<std::string> logs;
      if (plain != entry.name) logs.push_back(folder + plain);
      for (const std::string& name : original_names(plain))
        if (is_clearly_rotated_name(name, plain)) logs.push_back(folder + name);
      const auto is_known = [&](const std::string& log) {
        return is_followed(log) || may_be_source_of(log, path);
      };
      if (std::ranges::none_of(logs, is_known) && std::ranges::any_of(logs, is_searched) &&
          std::ranges::none_of(original_paths(path), is_known))
        passed.push_back(path);
    }
  }
  return passed;
}

// Collects the exclusion patterns, also from local.file_match, which only passes __path_exclude__
// on while it finds a file.
std::vector<Glob> TailedTargets::exclusions_of(const FileSearch& search) const {
  std::set<std::string, std::less<>> texts;
  for (const Target& target : search.targets) texts.emplace(target.get(exclude_label));
  if (!search.has_patterns && !search.would_find && options_.table != nullptr) {
    for (const TargetList& patterns : options_.table->patterns()) {
      for (const Target& target : patterns) {
        const std::string_view text = target.get(exclude_label);
        if (text.empty() || texts.contains(text)) continue;
        const auto pattern = Glob::parse(target.get(path_label));
        const auto is_its = [&, labels = public_labels(target).describe()](const auto& entry) {
          return entry.first.labels == labels && pattern && pattern->matches(entry.first.path);
        };
        const MutexLock lock(mutex_);
        if (std::ranges::any_of(tails_, is_its) || std::ranges::any_of(retired_, is_its) ||
            std::ranges::any_of(options_.positions->all(), is_its))
          texts.emplace(text);
      }
    }
  }
  texts.erase("");
  std::vector<Glob> patterns;
  for (const std::string& text : texts)
    if (auto pattern = Glob::parse(text)) patterns.push_back(*std::move(pattern));
  return patterns;
}

// An open file gets no notification when a parent folder is renamed or its symlink is changed.
void TailedTargets::wake_in_replaced_folders() {
  std::vector<std::pair<std::string, std::shared_ptr<Tail>>> notified;
  const HangingMounts hanging = mounts_.hanging();
  {
    const MutexLock lock(mutex_);
    for (const auto& [key, tail] : tails_)
      if (tail->is_notified() && !hanging.concern(key.path))
        notified.emplace_back(folder_of(key.path), tail);
  }
  std::map<std::string, Inode> inodes;
  for (const auto& [folder, tail] : notified) {
    const auto [now, is_first] = inodes.try_emplace(folder);
    if (is_first) now->second = inspect(folder).value_or(FileInfo()).inode;
    const auto before = folder_inodes_.find(folder);
    if (before == folder_inodes_.end() || before->second != now->second) queue_.wake(tail);
  }
  folder_inodes_ = std::move(inodes);
}

// A file that links give several names is read once for each set of labels: under the name that
// has been read before, or else under its own. Returns whether a name was left out.
bool TailedTargets::leave_out_second_names(Labels& wanted, const HangingMounts& hanging) {
  enum class Rank : unsigned char { known, file, link };
  std::multimap<Rank, PositionKey> names;
  for (const auto& [key, labels] : wanted) {
    std::error_code ignored;
    if (hanging.concern(key.path)) continue;
    const auto has_position = [&] {
      const std::vector<ReadMark> marks = options_.marks->find(key);
      return marks.empty() ? options_.positions->get(key).has_value()
                           : marks.back().handed_on_ns() == 0;
    };
    if (find_target(key) || has_position())
      names.emplace(Rank::known, key);
    else
      names.emplace(std::filesystem::is_symlink(key.path, ignored) ? Rank::link : Rank::file, key);
  }
  const std::set<PositionKey> reported = std::exchange(second_names_, {});
  if (names.count(Rank::known) == names.size()) return false;
  std::map<std::tuple<uint64_t, uint64_t, std::string_view>, const std::string*> first_names;
  for (const auto& [rank, key] : names) {
    const auto file = inspect(key.path);
    const std::string* first = nullptr;
    if (file) {
      first =
          first_names.try_emplace({file->inode.device, file->inode.number, key.labels}, &key.path)
              .first->second;
    }
    if (rank == Rank::known || (!file && file.error().kind() != ErrorKind::not_found)) continue;
    // A rotation may come between two looks, so a symbolic link is also judged by its text.
    const PositionKey behind{rank == Rank::link ? behind_link(key.path) : "", key.labels};
    const bool may_be_missed = !file || file_time_now() - file->born_ns < 5 * second_ns;
    if (wanted.contains(behind) ||
        (may_be_missed && rank == Rank::link && previous_->find_pattern(behind, searches_)))
      first = &behind.path;
    if (first == nullptr || first == &key.path) continue;
    second_names_.insert(key);
    if (!reported.contains(key))
      options_.logger.info("a file is read under another name",
                           {{"path", key.path}, {"other", *first}});
  }
  for (const PositionKey& key : second_names_) wanted.erase(key);
  return !second_names_.empty();
}

}  // namespace alloy::file_tail
