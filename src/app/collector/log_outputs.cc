#include "app/collector/log_outputs.h"

#include <fmt/format.h>

namespace alloy::app {

std::vector<std::string> LogOutputs::open(std::span<const std::string> paths) {
  constexpr std::string_view scheme = "file://";
  std::vector<Stream> streams;
  std::vector<std::string> warnings;
  for (const std::string& path : paths) {
    const std::string name = path.substr(path.starts_with(scheme) ? scheme.size() : 0);
    if (auto stream = StreamOutput::open(name))
      streams.push_back(*std::move(stream));
    else
      warnings.push_back(
          fmt::format("the log isn't written to {}: {}", path, stream.error().message()));
  }
  const MutexLock lock(mutex_);
  streams_.swap(streams);
  return warnings;
}

void LogOutputs::write(std::string_view line) {
  const MutexLock lock(mutex_);
  bool is_written = false;
  for (const Stream& stream : streams_) is_written |= stream->write_or_skip(line).has_value();
  if (!is_written) (void)StreamOutput::standard_error().write_or_skip(line);
}

}  // namespace alloy::app
