#include "app/process_setup.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <sys/resource.h>
#include <sys/stat.h>
#include <thread>

#include "signals/otlp/request_budget.h"

namespace alloy::app {
namespace {

void set_soft_limit(decltype(RLIMIT_NOFILE) resource, auto change) {
  rlimit limit = {};
  if (::getrlimit(resource, &limit) != 0) return;
  limit.rlim_cur = change(limit);
  ::setrlimit(resource, &limit);
}

}  // namespace

void set_up_process(uint64_t memory_limit) {
  otlp::RequestBudget::set_memory_limit(memory_limit);

  // Each file that is read and each connection needs a descriptor. The lower limit is only there
  // for programs that use select().
  set_soft_limit(RLIMIT_NOFILE, [](const rlimit& limit) { return limit.rlim_max; });

  constexpr mode_t writing_of_group_and_all_of_others = 0027;
  ::umask(::umask(writing_of_group_and_all_of_others) | writing_of_group_and_all_of_others);

  const char* traceback = std::getenv("GOTRACEBACK");
  if (traceback != nullptr && std::string_view(traceback) == "crash") return;
  // Unlike 0, a limit of 1 also holds where cores are piped to a program (Linux, fs/coredump.c).
  set_soft_limit(RLIMIT_CORE,
                 [](const rlimit& limit) { return limit.rlim_max == 0 ? 0 : rlim_t{1}; });
}

unsigned core_count() { return std::max(1U, std::thread::hardware_concurrency()); }

}  // namespace alloy::app
