#include "components/pyroscope/java/async_profiler.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "components/pyroscope/java/attach.h"
#include "components/pyroscope/java/process_files.h"

namespace alloy::pyroscope::java {
namespace {

constexpr std::string_view library_path = "/lib/libasyncProfiler.so";
constexpr size_t complaint_bytes_max = 4096;

bool exists(const std::string& path) {
  struct stat info = {};
  return ::stat(path.c_str(), &info) == 0;
}

// Returns the library's name for an option of the launcher.
std::string_view option_of(std::string_view word) {
  constexpr std::pair<std::string_view, std::string_view> names[] = {
      {"-e", "event"},       {"-i", "interval"}, {"-j", "jstackdepth"},
      {"-t", "threads"},     {"-s", "simple"},   {"-n", "norm"},
      {"-g", "sig"},         {"-a", "ann"},      {"-l", "lib"},
      {"-I", "include"},     {"-X", "exclude"},  {"-L", "loglevel"},
      {"--log", "loglevel"}, {"-F", "features"}, {"--all-user", "alluser"}};
  const auto found =
      std::ranges::find(names, word, &std::pair<std::string_view, std::string_view>::first);
  if (found != std::end(names)) return found->second;
  return word.substr(std::min(word.find_first_not_of('-'), word.size()));
}

}  // namespace

std::string agent_options(const std::vector<std::string>& command_line) {
  std::string options;
  for (size_t i = 0; i < command_line.size(); ++i) {
    if (!options.empty()) options += ',';
    const std::string_view option = option_of(command_line[i]);
    options += option;
    if (i + 1 == command_line.size() || command_line[i + 1].starts_with('-')) continue;
    std::string value = command_line[++i];
    // A comma would end the option, so the library has another separator for this list.
    if (option == "features") std::ranges::replace(value, ',', '+');
    options += "=" + value;
  }
  return options;
}

Result<AsyncProfiler> AsyncProfiler::open(const std::string& folder) {
  const std::string library = folder + std::string(library_path);
  if (exists(library)) return AsyncProfiler(library);
  // Grafana Alloy looks for the launcher first, which isn't needed here.
  const std::string launcher = folder + "/bin/asprof";
  const bool has_launcher = exists(launcher);
  errno = ENOENT;
  return std::unexpected(Error::from_errno(
      fmt::format("invalid asprof dist: asprof {} not found: stat {}",
                  has_launcher ? "lib" : "launcher", has_launcher ? library : launcher)));
}

Result<AsyncProfiler> AsyncProfiler::find() {
  const char* path = std::getenv("PATH");
  for (const std::string_view folder : split(path != nullptr ? path : "/usr/bin:/bin", ':')) {
    std::error_code error;
    const auto launcher =
        std::filesystem::canonical(std::filesystem::path(folder) / "asprof", error);
    if (error) continue;
    if (auto found = open(launcher.parent_path().parent_path())) return found;
  }
  for (const char* folder : {"/opt/async-profiler", "/usr/local", "/usr"})
    if (auto found = open(folder)) return found;
  return fail(
      "async-profiler is not installed: unpack a release of "
      "github.com/async-profiler/async-profiler, and say with dist where it is");
}

// The copy's name tells library versions apart, since a process can load only one of them.
Result<std::string> AsyncProfiler::copy_into(int pid, const std::string& folder) const {
  TRY(const std::string content, read_file(library_));
  const std::string path =
      fmt::format("{}/alloy-asprof-{:016x}{}", folder, XXH3_64bits(content.data(), content.size()),
                  "/libasyncProfiler.so");
  TRY(write_program_of(pid, path, content));
  return path;
}

Result<std::string> AsyncProfiler::command(int pid, const std::string& folder,
                                           const std::string& options) const {
  TRY(const std::string library, copy_into(pid, folder));
  const std::string log = fmt::format("{}/asprof-{}-{}.log", folder, ::getpid(), pid);
  auto loaded = load_agent(pid, library, fmt::format("{},log={}", options, log));
  const std::string complaint = read_file_of(pid, log, complaint_bytes_max).value_or("");
  remove_file_of(pid, log);
  if (loaded) return std::string(trim(complaint));
  if (trim(complaint).empty()) return std::unexpected(std::move(loaded).error());
  return fail(fmt::format("{}: {}", loaded.error().message(), trim(complaint)));
}

}  // namespace alloy::pyroscope::java
