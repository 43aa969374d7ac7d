#include "components/otelcol/receiver/filelog/file_search.h"

#include <algorithm>
#include <charconv>
#include <fcntl.h>
#include <filesystem>
#include <map>
#include <set>
#include <sys/file.h>

#include <fmt/format.h>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/backups.h"
#include "text/evaluation_budget.h"

namespace alloy::otelcol::receiver_filelog {
namespace {

Result<std::vector<Glob>> parse_patterns(const std::vector<std::string>& texts,
                                         std::string_view what) {
  // Braces multiply a pattern, and a loop in the configuration multiplies the patterns.
  constexpr uint64_t pattern_steps_max = 2'000'000;
  EvaluationBudget own({.steps = pattern_steps_max});
  EvaluationBudget* const outer = ThreadBudget::current();
  const ThreadBudget charged(&own);
  std::vector<Glob> globs;
  for (const std::string& text : texts) {
    const uint64_t steps_before = own.steps();
    auto glob = Glob::parse(text);
    if (outer != nullptr && !outer->take_steps(own.steps() - steps_before))
      return fail(outer->refusal());
    if (!glob) {
      return fail(fmt::format("parse {} glob: {}: {}", what, glob.error().message(), text),
                  ErrorKind::invalid);
    }
    globs.push_back(*std::move(glob));
  }
  return globs;
}

// Tells whether another process has locked the file.
bool is_locked(const std::string& path) {
  const auto file = file_tail::open_file(path);
  if (!file) return false;
  if (::flock(file->get(), LOCK_SH | LOCK_NB) != 0) return errno == EWOULDBLOCK;
  ::flock(file->get(), LOCK_UN);
  return false;
}

// Returns the beginning of a file; empty if the file is empty or unreadable.
std::string read_beginning(const std::string& path, size_t size) {
  const auto file = file_tail::open_file(path);
  if (!file) return {};
  std::string text(size, '\0');
  const ssize_t got = ::pread(file->get(), text.data(), size, 0);
  text.resize(got > 0 ? static_cast<size_t>(got) : 0);
  text.shrink_to_fit();
  return text;
}

std::filesystem::path real_folder(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::canonical(path, ignored).parent_path();
}

// A file among those with the same fingerprint. Each of them is compared with all others, so a
// longer part of it is kept, which tells most of them apart without a system call.
struct AlikeFile {
  const std::string& text() {
    constexpr size_t compared_bytes = 8 << 10;
    if (kept.empty()) kept = read_beginning(path, compared_bytes);
    return kept;
  }

  std::string path;
  std::string kept = {};
};

// Tells whether the times of a file show that it hasn't got its text by copying from `alike`.
bool is_log_of_its_own(const FileInfo& file, const FileInfo& alike, int64_t new_since_ns) {
  using file_tail::second_ns;
  // Each run of a job may write the same text into a file of its own.
  if (file.size < file_tail::header_bytes_max && file.modified_ns > alike.modified_ns + second_ns)
    return true;
  if (!file.is_birth_known) return false;
  const auto has_grown = [](const FileInfo& each) { return !file_tail::is_written_at_once(each); };
  // A copy may come before its log in the order of names, and must not be read together with it.
  if (has_grown(file)) return has_grown(alike) || alike.born_ns < file.modified_ns;
  // Old files that were made together count as one, as in Grafana Alloy.
  return file.born_ns > new_since_ns && file.modified_ns >= file.born_ns &&
         std::abs(file.born_ns - alike.born_ns) <= second_ns;
}

// Tells whether one of the other files has the same bytes where this one ends.
bool ends_within_any(const std::string& path, std::vector<AlikeFile>& others, bool has_rotated_name,
                     int64_t new_since_ns) {
  const auto file = file_tail::open_file(path);
  const auto info = inspect(path);
  if (!file || !info) return false;
  const int64_t size = file_tail::size_of_text(file->get(), info->size);
  const auto end = file_tail::Print::of_file(file->get(), size);
  const std::string text = AlikeFile{path}.text().substr(0, static_cast<size_t>(size));
  return size > 0 && std::ranges::any_of(others, [&](AlikeFile& alike) {
           // The other file may have grown since its text was kept.
           if (!alike.text().starts_with(text) && !text.starts_with(alike.text())) return false;
           const std::string& name = alike.path;
           // A short match across folders proves no copy: instances of a program log the same first
           // lines.
           if (size < file_tail::header_bytes_max && real_folder(name) != real_folder(path))
             return false;
           const auto earlier = inspect(name);
           if (earlier && (has_rotated_name ? file_tail::has_grown_beside(*info, *earlier)
                                            : is_log_of_its_own(*info, *earlier, new_since_ns)))
             return false;
           const auto other = file_tail::open_file(name);
           // If two names refer to the same file, the one to read is chosen later.
           std::error_code ignored;
           return other && file_tail::Print::of_file(other->get(), size) == end &&
                  !std::filesystem::equivalent(path, name, ignored);
         });
}

// Tells whether a file is a log that has been rotated, and may have no more than its header yet.
bool has_own_past(const std::string& path, file_tail::Directories& directories) {
  const auto info = inspect(path);
  return info && info->size < file_tail::header_bytes_max &&
         file_tail::count_rotated(directories, path) > 0;
}

}  // namespace

Result<FileSearch> FileSearch::create(const Arguments& arguments) {
  FileSearch search;
  TRY(search.included_, parse_patterns(arguments.include, "include"));
  TRY(search.excluded_, parse_patterns(arguments.exclude, "exclude"));
  search.age_max_ = arguments.exclude_older_than;
  search.respects_locks_ = arguments.acquire_fs_lock;
  // The beginnings of all files are in memory at once. Files that share one are compared further.
  constexpr int64_t fingerprint_bytes_max = 1 << 20;
  search.fingerprint_bytes_ =
      static_cast<size_t>(std::min(arguments.fingerprint_size.bytes, fingerprint_bytes_max));
  if (arguments.ordering_criteria) TRY(search.read_ordering(*arguments.ordering_criteria));
  return search;
}

Result<> FileSearch::read_ordering(const OrderingArguments& arguments) {
  if (arguments.top_n < 0) return fail("'top_n' must be a positive integer", ErrorKind::invalid);
  first_count_ = arguments.top_n == 0 ? 1 : static_cast<size_t>(arguments.top_n);
  if (!arguments.regex.empty()) {
    TRY(expression_, SearchExpression::create(arguments.regex));
  }
  if (!arguments.group_by.empty()) {
    TRY(group_, SearchExpression::create(arguments.group_by));
  }
  for (const SortArguments& each : arguments.sort_by) {
    TRY(auto sorting, read_sorting(each, expression_));
    sorting_.push_back(std::move(sorting));
  }
  if (sorting_.empty()) first_count_ = 0;
  return {};
}

Result<FileSearch::Sorting> FileSearch::read_sorting(
    const SortArguments& arguments, const std::optional<SearchExpression>& expression) {
  Sorting sorting{.is_ascending = arguments.ascending};
  const std::string& type = arguments.sort_type;
  if (type == "mtime") {
    sorting.by = Sorting::By::change;
    return sorting;
  }
  if (type == "numeric") {
    sorting.by = Sorting::By::number;
  } else if (type == "timestamp") {
    sorting.by = Sorting::By::time;
    TRY(sorting.format, ottl::TimeFormat::create(arguments.layout));
    TRY(sorting.zone, TimeZone::load(arguments.location));
  } else if (type != "lexicographic" && type != "alphabetical") {
    return fail(
        fmt::format("'sort_type' must be numeric, lexicographic, timestamp or mtime, not '{}'",
                    type),
        ErrorKind::invalid);
  }
  if (!expression) return fail("'regex' must be specified when sorting", ErrorKind::invalid);
  const auto& names = expression->group_names();
  const auto found = std::ranges::find(names, arguments.regex_key);
  if (arguments.regex_key.empty() || found == names.end()) {
    return fail(fmt::format("'regex' has no group '{}'", arguments.regex_key), ErrorKind::invalid);
  }
  sorting.group = static_cast<int>(found - names.begin());
  return sorting;
}

bool FileSearch::includes(const std::string& path) const {
  const auto matches = [&](const Glob& glob) { return glob.matches(path); };
  return std::ranges::any_of(included_, matches) && std::ranges::none_of(excluded_, matches);
}

bool FileSearch::is_too_old(const FileInfo& file) const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return age_max_ > 0s && Duration(file.modified_ns) < now - age_max_;
}

bool FileSearch::is_wanted(const std::string& path, const UnreadableHandler& on_unreadable) const {
  if (std::ranges::any_of(excluded_, [&](const Glob& glob) { return glob.matches(path); }))
    return false;
  const auto info = inspect(path);
  if (!info && info.error().kind() != ErrorKind::not_found) on_unreadable(path, info.error());
  return info && info->is_regular;
}

Result<std::vector<std::string>> FileSearch::find(const std::vector<std::string>& all_followed,
                                                  const file_tail::HangingMounts& hanging,
                                                  const UnreadableHandler& on_unreadable,
                                                  Sizes* too_old) const {
  const UnreadableHandler unless_excluded = [&](const std::string& path, const Error& error) {
    const auto covers = [&](const Glob& glob) { return glob.covers(path); };
    if (on_unreadable && std::ranges::none_of(excluded_, covers)) on_unreadable(path, error);
  };
  const auto hangs = [&hanging](const std::string& path) { return hanging.concern(path); };
  std::vector<std::string> followed;
  std::vector<std::string> out_of_reach;
  std::ranges::partition_copy(all_followed, std::back_inserter(out_of_reach),
                              std::back_inserter(followed), hangs);
  std::set<std::string> found;
  for (const Glob& glob : included_) {
    TRY(auto paths, glob.find(hangs, unless_excluded));
    found.insert(std::make_move_iterator(paths.begin()), std::make_move_iterator(paths.end()));
  }
  const auto is_followed = [&](const std::string& path) {
    return std::ranges::binary_search(followed, path);
  };
  std::vector<std::string> paths;
  for (const std::string& path : found) {
    if (!is_wanted(path, unless_excluded)) continue;
    // Files that are already being read stay.
    if (!is_followed(path)) {
      const auto info = inspect(path);
      if (info && is_too_old(*info)) {
        if (too_old != nullptr) too_old->emplace(path, info->size);
        continue;
      }
      if (respects_locks_ && is_locked(path)) continue;
    }
    paths.push_back(path);
  }
  if (first_count_ > 0) pick_first(paths);
  paths.insert(paths.end(), out_of_reach.begin(), out_of_reach.end());
  std::ranges::sort(paths);
  return paths;
}

// A file with its sort keys.
struct FileSearch::Candidate {
  std::string path;
  // One key per sort rule: a number or a text.
  std::vector<std::pair<double, std::string>> keys;
};

void FileSearch::pick_first(std::vector<std::string>& paths) const {
  std::map<std::string, std::vector<Candidate>> groups;
  for (std::string& path : paths) {
    std::vector<std::string_view> parts(
        expression_ ? static_cast<size_t>(expression_->group_count()) + 1 : 1);
    if (expression_ && !expression_->search(path, parts)) continue;
    std::vector<std::string_view> group_parts(
        group_ ? static_cast<size_t>(group_->group_count()) + 1 : 1);
    if (group_ && !group_->search(path, group_parts)) continue;
    Candidate candidate;
    bool is_readable = true;
    for (const Sorting& sorting : sorting_) {
      auto& [number, text] = candidate.keys.emplace_back();
      const std::string_view part = parts[static_cast<size_t>(sorting.group)];
      if (sorting.by == Sorting::By::text) text = part;
      if (sorting.by == Sorting::By::number) {
        const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), number);
        is_readable &= error == std::errc() && end == part.data() + part.size();
      } else if (sorting.by == Sorting::By::time) {
        const auto time = sorting.format->reading().parse(part, *sorting.zone, *sorting.zone);
        is_readable &= time.has_value();
        if (time) number = static_cast<double>(time->seconds) + time->nanoseconds * 1e-9;
      } else if (sorting.by == Sorting::By::change) {
        const auto info = inspect(path);
        if (info) number = static_cast<double>(info->modified_ns);
      }
    }
    if (!is_readable) continue;
    candidate.path = std::move(path);
    groups[std::string(group_parts.back())].push_back(std::move(candidate));
  }
  paths.clear();
  for (auto& [name, group] : groups) {
    std::ranges::sort(group, [&](const Candidate& left, const Candidate& right) {
      for (size_t i = 0; i < sorting_.size(); ++i) {
        if (left.keys[i] == right.keys[i]) continue;
        return (left.keys[i] < right.keys[i]) == sorting_[i].is_ascending;
      }
      return left.path < right.path;
    });
    for (size_t i = 0; i < std::min(first_count_, group.size()); ++i)
      paths.push_back(std::move(group[i].path));
  }
  std::ranges::sort(paths);
}

// A copy of another file is not read again. Logs with a long banner begin alike too, so the end has
// to agree as well. An empty file may still become anything.
void FileSearch::remove_doubles(std::vector<std::string>& paths,
                                const file_tail::HangingMounts& hanging,
                                const std::function<bool(const std::string&)>& is_known,
                                int64_t new_since_ns) const {
  if (fingerprint_bytes_ == 0 || std::ranges::all_of(paths, is_known)) return;
  // If the fingerprint is shorter than the Collector's default, it alone identifies a copy.
  constexpr size_t usual_fingerprint_bytes = 1000;
  const bool beginning_decides = fingerprint_bytes_ < usual_fingerprint_bytes;
  std::map<std::string, std::vector<AlikeFile>> by_beginning;
  // A followed log that has only its header so far wins over its rotated files, which it tracks
  // itself.
  enum class Rank : unsigned char { followed, other, rotated };
  std::map<std::string, Rank> ranks;
  file_tail::Directories directories;
  const auto is_found = [&](const std::string& log) {
    return std::ranges::binary_search(paths, log);
  };
  for (const std::string& path : paths) {
    if (is_known(path))
      ranks[path] = Rank::followed;
    else
      ranks[path] = std::ranges::any_of(file_tail::original_paths(path), is_found) ? Rank::rotated
                                                                                   : Rank::other;
  }
  for (const Rank rank : {Rank::followed, Rank::other, Rank::rotated}) {
    const bool is_followed = rank == Rank::followed;
    std::erase_if(paths, [&](const std::string& path) {
      if (ranks[path] != rank || hanging.concern(path)) return false;
      std::string beginning = read_beginning(path, fingerprint_bytes_);
      if (beginning.empty()) return false;
      std::vector<AlikeFile>& alike = by_beginning[std::move(beginning)];
      if (!is_followed && !alike.empty() &&
          (beginning_decides ||
           (ends_within_any(path, alike, rank == Rank::rotated, new_since_ns) &&
            !has_own_past(path, directories))))
        return true;
      alike.push_back({path});
      return false;
    });
  }
}

}  // namespace alloy::otelcol::receiver_filelog
