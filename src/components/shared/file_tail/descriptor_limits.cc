#include "components/shared/file_tail/descriptor_limits.h"

#include <algorithm>
#include <fcntl.h>
#include <sys/resource.h>

#include <climits>

#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {
namespace {

int open_files_max() {
  rlimit limit = {.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, INT_MAX));
}

}  // namespace

DescriptorLimits descriptor_limits() {
  const int64_t all = open_files_max();
  const int64_t reserve = std::min(std::clamp<int64_t>(all / 16, 64, 2048), all / 4);
  // A closed file can be deleted with unread lines, so as many files as possible are kept open. But
  // other parts of the program take the lowest free descriptors too, and logs must still be
  // readable in turns when those parts use the whole reserve.
  return {.kept = all - 2 * reserve - reserve / 4,
          .opened = all - reserve,
          .free_min = static_cast<size_t>(std::min<int64_t>(reserve, 64) * 3 / 4)};
}

Result<> check_free_descriptors(size_t count) {
  const auto lowest = open_file("/dev/null");
  if (!lowest && lowest.error().kind() == ErrorKind::not_found) return {};
  if (!lowest) return std::unexpected(lowest.error());
  size_t free = 1;
  for (int number = open_files_max() - 1; number > lowest->get() && free < count; --number)
    if (::fcntl(number, F_GETFD) < 0) ++free;
  return free < count ? fail("too many open files") : Result<>();
}

}  // namespace alloy::file_tail
