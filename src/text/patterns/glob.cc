#include "text/patterns/glob.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <dirent.h>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <sys/stat.h>
#include <thread>

#include "base/text.h"
#include "text/evaluation_budget.h"
#include "text/patterns/glob_part.h"

namespace alloy {
namespace {

// Nested braces multiply; a pattern with more alternatives than this is an error.
constexpr size_t alternatives_max = 4096;
constexpr size_t resolved_bytes_max = 16 << 20;
// Links multiply the paths to a folder. A search follows further paths only up to this limit.
constexpr size_t repeated_entries_max = 200'000;
constexpr size_t entries_per_visit = 20;
constexpr std::string_view any_depth = "**";

// The end of the bracket expression that begins at `at`; npos if it has none.
size_t end_of_set(std::string_view pattern, size_t at) {
  for (size_t i = at + 1; i < pattern.size(); ++i) {
    if (pattern[i] == '\\')
      ++i;
    else if (pattern[i] == ']')
      return i;
  }
  return std::string_view::npos;
}

// The positions of the first braces in a pattern, and of the commas at their top level.
struct Braces {
  size_t begin = 0;
  std::vector<size_t> cuts;  // The positions of the commas, then of the closing brace.
};

Result<std::optional<Braces>> find_braces(std::string_view pattern) {
  std::optional<Braces> braces;
  size_t depth = 0;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\\') {
      ++i;
    } else if (c == '[') {
      const size_t end = end_of_set(pattern, i);
      if (end == std::string_view::npos) return bad_pattern();
      i = end;
    } else if (c == '{') {
      if (depth++ == 0) braces.emplace().begin = i;
    } else if (c == ',' && depth == 1) {
      braces->cuts.push_back(i);
    } else if (c == '}') {
      if (depth == 0) return bad_pattern();
      if (--depth > 0) continue;
      braces->cuts.push_back(i);
      return braces;
    }
  }
  if (depth > 0) return bad_pattern();
  return std::nullopt;
}

// Returns the pattern once for each choice that its braces leave.
Result<std::vector<std::string>> resolve_braces(std::string_view whole) {
  EvaluationBudget* const budget = ThreadBudget::current();
  std::vector<std::string> resolved;
  std::vector<std::string> open = {std::string(whole)};
  size_t bytes = 0;
  while (!open.empty()) {
    std::string pattern = std::move(open.back());
    open.pop_back();
    TRY(const auto braces, find_braces(pattern));
    if (!braces) {
      if (resolved.size() == alternatives_max) return fail("pattern with too many alternatives");
      resolved.push_back(std::move(pattern));
      continue;
    }
    const std::string before = pattern.substr(0, braces->begin);
    const std::string after = pattern.substr(braces->cuts.back() + 1);
    size_t begin = braces->begin + 1;
    for (const size_t end : braces->cuts) {
      const std::string& next =
          open.emplace_back(before + pattern.substr(begin, end - begin) + after);
      bytes += next.size();
      if (bytes > resolved_bytes_max) return fail("pattern with too many alternatives");
      if (budget != nullptr && !budget->take_steps(1 + (next.size() / 16)))
        return fail(budget->refusal());
      begin = end + 1;
    }
  }
  return resolved;
}

// The parts between slashes; "." and ".." resolved as far as the text tells.
std::vector<std::string> parts_of(std::string_view path, bool is_absolute) {
  std::vector<std::string> parts;
  for (const std::string_view part : split(path, '/')) {
    if (part.empty() || part == ".") continue;
    if (part == any_depth && !parts.empty() && parts.back() == any_depth) continue;
    const bool is_up = part == "..";
    if (is_up && !parts.empty() && parts.back() != "..")
      parts.pop_back();
    else if (!is_up || !is_absolute)
      parts.emplace_back(part);
  }
  return parts;
}

// Only the last `**` needs backtracking, since it can match whatever an earlier one could.
bool matches_parts(std::span<const std::string> pattern, std::span<const std::string_view> path) {
  std::optional<std::span<const std::string>> after_star;
  std::span<const std::string_view> rest;
  while (!pattern.empty() || !path.empty()) {
    if (!pattern.empty() && pattern.front() == any_depth) {
      after_star = pattern = pattern.subspan(1);
      rest = path;
    } else if (!pattern.empty() && !path.empty() && matches_part(pattern.front(), path.front())) {
      pattern = pattern.subspan(1);
      path = path.subspan(1);
    } else {
      if (!after_star || rest.empty()) return false;
      pattern = *after_star;
      path = rest = rest.subspan(1);
    }
  }
  return true;
}

struct Entry {
  std::string name;
  unsigned char type;  // The d_type of readdir(), such as DT_DIR.
};

using Directory = std::unique_ptr<DIR, decltype([](DIR* directory) { ::closedir(directory); })>;

// Reports the error in errno, unless it only says that there is nothing under the path.
void report_unreadable(const UnreadableHandler& handler, std::string_view action,
                       const std::string& path) {
  const bool is_absent =
      errno == ENOENT || errno == ENOTDIR || errno == ELOOP || errno == ENAMETOOLONG;
  if (handler && !is_absent) handler(path, Error::from_errno(std::string(action) + " " + path));
}

class Walk {
 public:
  Walk(std::vector<std::string>& found, const PathFilter& is_off_limits,
       const UnreadableHandler& on_unreadable, const FolderHandler& on_folder)
      : found_(found),
        is_off_limits_(is_off_limits),
        on_unreadable_(on_unreadable),
        on_folder_(on_folder) {}

  // `directory` is empty or ends with a slash.
  void descend(const std::string& directory, std::span<const std::string> pattern);
  // Returns the reason if something could not be read because descriptors or memory were short. The
  // files may exist.
  const std::optional<Error>& shortage() const { return shortage_; }

 private:
  struct Identity {
    dev_t device;
    ino_t number;
    auto operator<=>(const Identity&) const = default;
  };
  enum class Visit : unsigned char { first, repeated, skipped };

  Visit begin_visit(Identity identity, const std::string& directory, size_t parts_left);
  bool is_directory(const std::string& path, unsigned char type) const;
  void visit(const std::string& directory, std::span<const std::string> pattern);
  void visit_any_depth(const std::string& directory, const std::vector<Entry>& entries,
                       std::span<const std::string> pattern);

  std::vector<std::string>& found_;
  const PathFilter& is_off_limits_;
  const UnreadableHandler& on_unreadable_;
  const FolderHandler& on_folder_;
  std::optional<Error> shortage_;
  std::vector<Identity> above_;  // Directories that the walk is in: links may lead round in a ring.
  // The hash of the first path that led to each directory, per number of remaining pattern parts.
  std::map<std::pair<Identity, size_t>, size_t> first_paths_;
  size_t repeated_entries_ = 0;
  bool has_skipped_ = false;
};

std::vector<Entry> read_entries(DIR* directory) {
  std::vector<Entry> entries;
  while (const dirent* entry = ::readdir(directory)) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") entries.push_back({std::string(name), entry->d_type});
  }
  std::ranges::sort(entries, {}, &Entry::name);
  return entries;
}

bool Walk::is_directory(const std::string& path, unsigned char type) const {
  if (type != DT_UNKNOWN && type != DT_LNK) return type == DT_DIR;
  struct stat info = {};
  if (::stat(path.c_str(), &info) == 0) return S_ISDIR(info.st_mode);
  report_unreadable(on_unreadable_, "stat", path);
  return false;
}

void Walk::descend(const std::string& directory, std::span<const std::string> pattern) {
  std::string path = directory;
  while (!pattern.empty() && is_literal(pattern.front())) {
    path += without_escapes(pattern.front());
    pattern = pattern.subspan(1);
    if (!pattern.empty()) path += '/';
  }
  if (is_off_limits_ && is_off_limits_(path)) return;
  if (!pattern.empty()) return visit(path, pattern);
  if (on_folder_) on_folder_(path.substr(0, path.rfind('/') + 1));
  struct stat info = {};
  if (::lstat(path.c_str(), &info) != 0) return report_unreadable(on_unreadable_, "stat", path);
  found_.push_back(path);
}

// The first path to a directory is always followed, so each file is found under at least one name.
Walk::Visit Walk::begin_visit(Identity identity, const std::string& directory, size_t parts_left) {
  const size_t path = std::hash<std::string>()(directory);
  const auto [first, is_new] = first_paths_.try_emplace({identity, parts_left}, path);
  if (is_new) return Visit::first;
  // Several `**` can match one path in many ways.
  if (first->second == path) return Visit::skipped;
  if (repeated_entries_ < repeated_entries_max) return Visit::repeated;
  if (!std::exchange(has_skipped_, true) && on_unreadable_) {
    on_unreadable_(directory, Error("too many links lead to the same folders, so further paths to "
                                    "them are left out, such as " +
                                    directory));
  }
  return Visit::skipped;
}

void Walk::visit(const std::string& directory, std::span<const std::string> pattern) {
  if (on_folder_) on_folder_(directory);
  const Directory handle(::opendir(directory.empty() ? "." : directory.c_str()));
  if (handle == nullptr && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
    shortage_ = Error::from_errno("open " + directory);
  else if (handle == nullptr)
    report_unreadable(on_unreadable_, "open", directory);
  struct stat info = {};
  if (handle == nullptr || ::fstat(::dirfd(handle.get()), &info) != 0) return;
  const Identity identity{info.st_dev, info.st_ino};
  if (std::ranges::find(above_, identity) != above_.end() && pattern.front() == any_depth) return;
  const Visit kind = begin_visit(identity, directory, pattern.size());
  if (kind == Visit::skipped) return;
  above_.push_back(identity);
  std::vector<Entry> entries = read_entries(handle.get());
  if (kind == Visit::repeated) repeated_entries_ += entries_per_visit + entries.size();
  if (is_off_limits_)
    std::erase_if(entries, [&](const Entry& e) { return is_off_limits_(directory + e.name); });
  if (pattern.front() == any_depth) {
    visit_any_depth(directory, entries, pattern);
  } else {
    for (const Entry& entry : entries) {
      if (!matches_part(pattern.front(), entry.name)) continue;
      const std::string path = directory + entry.name;
      if (pattern.size() == 1)
        found_.push_back(path);
      else if (is_directory(path, entry.type))
        descend(path + "/", pattern.subspan(1));
    }
  }
  above_.pop_back();
}

void Walk::visit_any_depth(const std::string& directory, const std::vector<Entry>& entries,
                           std::span<const std::string> pattern) {
  const bool is_last = pattern.size() == 1;
  if (is_last) {
    const size_t size = directory == "/" ? 1 : directory.size() - 1;  // Drops the last slash.
    found_.push_back(directory.empty() ? "." : directory.substr(0, size));
  } else {
    std::vector<Identity> above;
    std::swap(above, above_);  // Re-entering this directory for the next part is no cycle.
    descend(directory, pattern.subspan(1));
    std::swap(above, above_);
  }
  for (const Entry& entry : entries) {
    const std::string path = directory + entry.name;
    if (is_directory(path, entry.type))
      visit(path + "/", pattern);
    else if (is_last)
      found_.push_back(path);
  }
}

}  // namespace

Result<Glob> Glob::parse(std::string_view pattern) {
  TRY(const std::vector<std::string> texts, resolve_braces(pattern));
  Glob glob;
  for (const std::string& text : texts) {
    Path& path = glob.alternatives_.emplace_back();
    path.is_absolute = text.starts_with('/');
    path.parts = parts_of(text, path.is_absolute);
    for (const std::string& part : path.parts) TRY(check_part(part));
  }
  return glob;
}

bool Glob::matches(std::string_view path) const {
  std::vector<std::string_view> parts = split(path, '/');
  std::erase(parts, "");
  return std::ranges::any_of(alternatives_, [&](const Path& alternative) {
    return alternative.is_absolute == path.starts_with('/') &&
           matches_parts(alternative.parts, parts);
  });
}

bool Glob::covers(const std::string& path) const {
  // Only a wildcard matches the name "\x01", so it stands for any file in the folder.
  return matches(path) || matches(path + "/\x01");
}

Result<std::vector<std::string>> Glob::find(const PathFilter& is_off_limits,
                                            const UnreadableHandler& on_unreadable,
                                            const FolderHandler& on_folder) const {
  std::vector<std::string> found;
  for (const Path& alternative : alternatives_) {
    std::vector<std::string> more;
    Walk walk(more, is_off_limits, on_unreadable, on_folder);
    if (!alternative.parts.empty())
      walk.descend(alternative.is_absolute ? "/" : "", alternative.parts);
    if (walk.shortage()) return fail(walk.shortage()->message(), ErrorKind::full);
    for (std::string& path : more) found.push_back(std::move(path));
  }
  if (alternatives_.size() > 1) {
    std::ranges::sort(found);
    found.erase(std::ranges::unique(found).begin(), found.end());
  }
  return found;
}

Result<std::vector<std::string>> find_files(const FileQuery& query) {
  TRY(const Glob glob, Glob::parse(query.pattern));
  std::optional<Glob> exclude;
  // An invalid pattern excludes nothing.
  if (!query.exclude.empty())
    if (auto parsed = Glob::parse(query.exclude)) exclude = *std::move(parsed);
  const auto now = std::chrono::floor<Duration>(std::chrono::system_clock::now());
  std::vector<std::string> files;
  const UnreadableHandler on_unreadable = [&](const std::string& path, const Error& error) {
    if (query.on_unreadable && !(exclude && exclude->covers(path)))
      query.on_unreadable(path, error);
  };
  TRY(const std::vector<std::string> paths,
      glob.find(query.is_off_limits, on_unreadable, query.on_folder));
  for (const std::string& path : paths) {
    if (exclude && exclude->matches(path)) continue;
    struct stat info = {};
    if (::stat(path.c_str(), &info) != 0) {
      report_unreadable(on_unreadable, "stat", path);
      continue;
    }
    if (S_ISDIR(info.st_mode)) continue;
    const auto changed = std::chrono::sys_time<Duration>(std::chrono::seconds(info.st_mtim.tv_sec) +
                                                         Duration(info.st_mtim.tv_nsec));
    const bool is_too_old =
        query.ignore_older_than != Duration::zero() && changed < now - query.ignore_older_than;
    if (is_too_old && !query.on_too_old) continue;
    std::error_code error;
    std::string absolute = std::filesystem::absolute(path, error).lexically_normal().string();
    if (is_too_old)
      query.on_too_old(absolute, info.st_size);
    else
      files.push_back(std::move(absolute));
  }
  return files;
}

bool any_is_back(const std::vector<std::string>& vanished) {
  constexpr auto moment = std::chrono::milliseconds(20);
  const auto is_there = [](const std::string& path) {
    struct stat info = {};
    return ::stat(path.c_str(), &info) == 0;
  };
  if (vanished.empty() || std::ranges::any_of(vanished, is_there)) return !vanished.empty();
  std::this_thread::sleep_for(moment);
  return std::ranges::any_of(vanished, is_there);
}

}  // namespace alloy
