#include "app/commands/command_watchdog.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/file.h"
#include "base/memory/memory_limit.h"
#include "base/system/is_sanitized.h"
#include "base/system/thread.h"

namespace alloy::app {
namespace {

// Loading a configuration may need this much. Evaluation has lower limits with better messages.
constexpr uint64_t command_bytes_base = uint64_t{3} << 30;
// A file of nothing but small components takes about 200 times its size.
constexpr uint64_t command_growth_max = 512;

// Returns how much the process has read from files and pipes.
uint64_t bytes_read_by_process() {
  constexpr std::string_view first = "rchar: ";
  const std::string text = read_file("/proc/self/io").value_or("");
  uint64_t bytes = 0;
  if (text.starts_with(first))
    std::from_chars(text.data() + first.size(), text.data() + text.size(), bytes);
  return bytes;
}

}  // namespace

CommandWatchdog::CommandWatchdog(std::function<void(const std::string& reason)> give_up) {
  // Sanitizers take many times the memory.
  if (is_sanitized) return;
  const uint64_t base = std::max(command_bytes_base, program_memory_limit());
  auto started = start_thread([give_up = std::move(give_up), ended = end_.get_future(), base] {
    uint64_t limit = base;
    while (ended.wait_for(std::chrono::milliseconds(10)) == std::future_status::timeout) {
      const uint64_t used = resident_bytes();
      if (used > limit) limit = base + command_growth_max * bytes_read_by_process();
      if (used <= limit) continue;
      give_up(
          fmt::format("the command takes more than {} MiB of memory, plus {} times what it has "
                      "read; a higher GOMEMLIMIT allows more",
                      base >> 20, command_growth_max));
    }
  });
  if (started) thread_ = *std::move(started);
}

CommandWatchdog::~CommandWatchdog() {
  end_.set_value();
  if (thread_.joinable()) thread_.join();
}

}  // namespace alloy::app
