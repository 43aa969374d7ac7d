// discovery.file reads targets from files, and follows their changes.
#include "base/file.h"

#include <cerrno>
#include <filesystem>
#include <fnmatch.h>
#include <glob.h>
#include <set>
#include <sys/stat.h>

#include "base/ascii.h"
#include "components/discovery/shared/discovery.h"
#include "components/discovery/shared/refresh.h"
#include "components/shared/scraping/former_targets.h"
#include "components/shared/target_group_text.h"
#include "signals/long_targets.h"
#include "text/saved_text.h"

namespace alloy::discovery::file {
namespace {

struct Arguments {
  std::vector<std::string> files;
  Duration refresh_interval = 5min;

  static constexpr auto schema() {
    return fields(
        required<&Arguments::files>(
            "files",
            "Paths of JSON (.json) and YAML (.yml, .yaml) files; they can contain wildcards."),
        optional<&Arguments::refresh_interval>(
            "refresh_interval", "How often to read the files even without a notification."));
  }
  Result<> validate() const { return validate_refresh_interval(refresh_interval); }
};

// This delay merges a writer's successive file operations into one change.
constexpr Duration settle_time = 20ms;
constexpr Duration shortage_pause = 1s;

// Paths that match the pattern, as Go's filepath.Glob finds them: wildcards match leading dots too.
// Fails when descriptors are short: a folder that can't be opened is not empty.
Result<std::vector<std::string>> matching_paths(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> paths;
  const auto on_error = [](const char*, int code) {
    return static_cast<int>(code == EMFILE || code == ENFILE || code == ENOMEM);
  };
  const int outcome = ::glob(pattern.c_str(), GLOB_PERIOD, on_error, &found);
  if (outcome == GLOB_ABORTED || outcome == GLOB_NOSPACE) {
    globfree(&found);
    return fail(fmt::format("looking for {}: too many open files", pattern), ErrorKind::full);
  }
  if (outcome == 0) {
    for (size_t i = 0; i < found.gl_pathc; ++i) {
      const std::string path = found.gl_pathv[i];
      if (!path.ends_with("/.") && !path.ends_with("/..")) paths.push_back(path);
    }
  }
  globfree(&found);
  return paths;
}

Result<std::vector<TargetGroup>> read_groups(const std::string& path, size_t& guessed_line) {
  TRY(const std::string bytes, read_file(path));
  const auto [text, guessed] = decode_saved_text(bytes);
  guessed_line = guessed;
  const std::string extension = ascii::lower(std::filesystem::path(path).extension().string());
  const GroupOrigin origin{.label = "__meta_filepath", .value = path};
  if (extension == ".json") return read_json_groups(text, origin);
  if (extension == ".yml" || extension == ".yaml") return read_yaml_groups(text, origin);
  return fail("only files named .json, .yml and .yaml can be read");
}

// Identifies the version of a file that was read. Two writes within one tick of the kernel's clock
// leave the same time, so a recently written file must be checked again.
struct Stamp {
  dev_t device = 0;
  ino_t inode = 0;
  off_t size = 0;
  std::pair<time_t, long> modified;  // The time as seconds and nanoseconds.
  std::pair<time_t, long> changed;
  bool is_sure = false;

  bool says_same(const Stamp& other) const {
    return is_sure && device == other.device && inode == other.inode && size == other.size &&
           modified == other.modified && changed == other.changed;
  }
};
using Stamps = std::map<std::string, Stamp>;

Stamp stamp_of(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return {};
  constexpr time_t sure_after_seconds = 2;
  return {.device = status.st_dev,
          .inode = status.st_ino,
          .size = status.st_size,
          .modified = {status.st_mtim.tv_sec, status.st_mtim.tv_nsec},
          .changed = {status.st_ctim.tv_sec, status.st_ctim.tv_nsec},
          .is_sure = ::time(nullptr) - status.st_ctim.tv_sec > sure_after_seconds};
}

// The result of reading all files.
struct FileContent {
  Stamp stamp;
  std::optional<Result<std::vector<TargetGroup>>> groups;  // Unset if the file is unchanged.
  size_t guessed_line = 0;  // See the field of this name in SavedText.
};
struct Scan {
  std::map<std::string, FileContent> files;
  std::set<std::string> directories;  // Directories in which a change can be relevant.
  bool has_links = false;  // Through links, a file's content can change with a file of any name.
};

// All files share the limit for long targets, so each scan rereads the files that have any.
void limit_long_targets(FileContent& content, size_t& long_bytes) {
  if (!content.groups || !*content.groups) return;
  const size_t before = long_bytes;
  for (TargetGroup& group : **content.groups)
    for (Target& target : group.targets)
      if (!admit_target(long_bytes, bytes_of_labels(target))) target = Target();
  content.stamp.is_sure &= long_bytes == before;
}

Result<Scan> scan_files(const std::vector<std::string>& patterns, const Stamps& known,
                        const TargetSink& sink) {
  Scan scan;
  std::optional<FormerTargets> former;  // Most scans read no file, and needn't hash the targets.
  size_t long_bytes = 0;
  for (const std::string& pattern : patterns) {
    TRY(const std::vector<std::string> paths, matching_paths(pattern));
    for (const std::string& path : paths) {
      if (scan.files.contains(path)) continue;
      FileContent content{.stamp = stamp_of(path)};  // Taken before the content is read.
      const auto before = known.find(path);
      if (before == known.end() || !before->second.says_same(content.stamp)) {
        if (!former) former.emplace(sink.list());
        const FormerTargets::Scope sharing(&*former);
        content.groups = read_groups(path, content.guessed_line);
      }
      limit_long_targets(content, long_bytes);
      std::error_code ignored;
      scan.has_links |= std::filesystem::is_symlink(path, ignored);
      scan.files.insert_or_assign(path, std::move(content));
    }
    const std::filesystem::path parent = std::filesystem::path(pattern).parent_path();
    TRY(std::vector<std::string> directories,
        matching_paths(parent.empty() ? "." : parent.string()));
    for (std::string& directory : directories) scan.directories.insert(std::move(directory));
  }
  return scan;
}

class File final : public Discoverer {
 public:
  File(Arguments arguments, const DiscoveryContext& context);
  Task<> run(TargetSink& sink, StopToken stop) override;

 private:
  Task<> tick(StopToken stop);
  Task<> watch(std::string directory, StopToken stop);
  bool concerns_us(std::string_view name) const;
  void apply(Scan scan, TargetSink& sink);

  Arguments arguments_;
  const DiscoveryContext& context_;
  Counter& read_errors_;
  Counter& watcher_errors_;
  Summary& scan_durations_;
  std::map<std::string, std::vector<TargetGroup>> groups_;  // The last valid content of each file.
  Stamps stamps_;                                           // The readable files' metadata.
  bool has_links_ = false;
  bool has_reported_ = false;  // Tells whether the sink has received anything yet.
  std::set<std::string> watched_;
  Event changed_;
};

File::File(Arguments arguments, const DiscoveryContext& context)
    : arguments_(std::move(arguments)),
      context_(context),
      read_errors_(context.metrics.counter("prometheus_sd_file_read_errors_total",
                                           "The number of File-SD read errors.")),
      watcher_errors_(context.metrics.counter(
          "prometheus_sd_file_watcher_errors_total",
          "The number of File-SD errors caused by filesystem watch failures.")),
      scan_durations_(context.summaries.get("prometheus_sd_file_scan_duration_seconds",
                                            "The duration of the File-SD scan in seconds.")) {
  scan_durations_.add({});
}

Task<> File::run(TargetSink& sink, StopToken stop) {
  TaskGroup tasks(context_.strand, TaskGroup::Strands::shared);
  tasks.spawn(tick(stop));
  while (!stop.stop_requested()) {
    const SteadyTime started = context_.clock.steady();
    Result<Scan> scan = co_await run_blocking(context_.executor.blocking(),
                                              [files = arguments_.files, known = stamps_, &sink] {
                                                return scan_files(files, known, sink);
                                              });
    scan_durations_.observe(context_.clock.steady() - started);
    if (!scan) {  // After a failed scan, all previous targets are kept.
      read_errors_.add();
      sink.report(std::unexpected(std::move(scan).error()));
      co_await sleep_for(shortage_pause, stop);
      continue;
    }
    for (const std::string& directory : scan->directories)
      if (watched_.insert(directory).second) tasks.spawn(watch(directory, stop));
    apply(*std::move(scan), sink);
    if (co_await changed_.wait(stop) == Wake::notified) co_await sleep_for(settle_time, stop);
  }
  co_await tasks.join();
  for (const auto& [path, groups] : groups_)
    context_.metrics.remove("prometheus_sd_file_mtime_seconds", {{"filename", path}});
}

Task<> File::tick(StopToken stop) {
  while (co_await context_.clock.sleep(arguments_.refresh_interval, stop) == Wake::elapsed)
    changed_.notify();
}

Task<> File::watch(std::string directory, StopToken stop) {
  const auto on_change = [this](std::string_view name) {
    if (concerns_us(name)) changed_.notify();
  };
  const auto ended = co_await watch_directory(directory, on_change, stop);
  watched_.erase(directory);  // The next scan tries again.
  if (ended || stop.stop_requested()) co_return;
  watcher_errors_.add();
  context_.logger.error("Error adding file watch", {{"path", directory}, {"err", ended.error()}});
}

// Tells whether the change of a file in one of our directories can change the targets. "" means
// that the name is unknown.
bool File::concerns_us(std::string_view name) const {
  return name.empty() || has_links_ || std::ranges::any_of(arguments_.files, [&](const auto& file) {
           const std::string pattern = std::filesystem::path(file).filename();
           return ::fnmatch(pattern.c_str(), std::string(name).c_str(), 0) == 0;
         });
}

// An unreadable file keeps its previous targets; a deleted file's targets are removed.
void File::apply(Scan scan, TargetSink& sink) {
  has_links_ = scan.has_links;
  bool is_changed =
      std::erase_if(groups_, [&](const auto& entry) {
        if (scan.files.contains(entry.first)) return false;
        context_.metrics.remove("prometheus_sd_file_mtime_seconds", {{"filename", entry.first}});
        stamps_.erase(entry.first);
        return true;
      }) > 0;
  Result<> result;
  for (auto& [path, content] : scan.files) {
    if (!content.groups) continue;
    is_changed = true;
    Result<std::vector<TargetGroup>>& groups = *content.groups;
    if (content.guessed_line > 0) {
      context_.logger.warn("the file is not UTF-8 and was read as Windows-1252",
                           {{"path", path}, {"line", content.guessed_line}});
    }
    if (groups) {
      groups_[path] = *std::move(groups);
      stamps_[path] = content.stamp;
      context_.metrics
          .gauge("prometheus_sd_file_mtime_seconds",
                 "Timestamp (mtime) of files read by FileSD. Timestamp is set at read time.",
                 {{"filename", path}})
          .set(static_cast<double>(content.stamp.modified.first));
      continue;
    }
    read_errors_.add();
    stamps_.erase(path);
    context_.logger.error("Error reading file", {{"path", path}, {"err", groups.error()}});
    result = std::unexpected(std::move(groups).error().with_context(path));
  }
  if (!is_changed && has_reported_) return;
  has_reported_ = true;
  std::vector<TargetGroup> all;
  for (const auto& [path, groups] : groups_) all.insert(all.end(), groups.begin(), groups.end());
  sink.replace(std::move(all));
  sink.report(std::move(result));
}

Result<std::unique_ptr<Discoverer>> make(Arguments arguments, const DiscoveryContext& context) {
  return std::make_unique<File>(std::move(arguments), context);
}

}  // namespace
}  // namespace alloy::discovery::file

namespace alloy {

extern constexpr ComponentType discovery_file =
    discovery::discovery_type<discovery::file::Arguments, discovery::file::make>(
        "discovery.file", "Discovers targets from files.");

}  // namespace alloy
