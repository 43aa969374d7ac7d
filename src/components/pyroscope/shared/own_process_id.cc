#include "components/pyroscope/shared/own_process_id.h"

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "text/number_text.h"

namespace alloy::pyroscope {

// The list NSpid in /proc/pid/status begins with the id in our namespace, and ends with its own.
int own_process_id(int pid) {
  const std::string status = read_file(fmt::format("/proc/{}/status", pid)).value_or("");
  const size_t at = status.find("\nNSpid:");
  if (at == std::string::npos) return pid;
  const std::string_view line = std::string_view(status).substr(at + 7);
  const std::string_view ids = trim(line.substr(0, line.find('\n')));
  return static_cast<int>(parse_integer(ids.substr(ids.find_last_of(" \t") + 1)).value_or(pid));
}

}  // namespace alloy::pyroscope
