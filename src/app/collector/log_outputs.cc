#include "app/collector/log_outputs.h"

#include <cerrno>
#include <system_error>

#include <fmt/format.h>

namespace alloy::app {

std::vector<std::string> LogOutputs::open(std::span<const std::string> paths) {
  constexpr std::string_view scheme = "file://";
  std::vector<Stream> streams;
  std::vector<std::string> warnings;
  for (const std::string& path : paths) {
    const std::string name = path.substr(path.starts_with(scheme) ? scheme.size() : 0);
    if (path == "stdout" || path == "stderr") {
      streams.emplace_back(path == "stdout" ? stdout : stderr, [](std::FILE*) {});
    } else if (std::FILE* const file = std::fopen(name.c_str(), "ae")) {
      streams.emplace_back(file, [](std::FILE* opened) { (void)std::fclose(opened); });
    } else {
      const std::string reason = std::generic_category().message(errno);
      warnings.push_back(fmt::format("the log isn't written to {}: {}", path, reason));
    }
  }
  const MutexLock lock(mutex_);
  streams_.swap(streams);
  return warnings;
}

void LogOutputs::write(std::string_view line) {
  const auto put = [line](std::FILE* stream) {
    return std::fwrite(line.data(), 1, line.size(), stream) == line.size() &&
           std::fflush(stream) == 0;
  };
  const MutexLock lock(mutex_);
  bool is_written = false;
  for (const Stream& stream : streams_) is_written |= put(stream.get());
  if (!is_written) put(stderr);
}

}  // namespace alloy::app
