#include "components/pyroscope/ebpf/sample_watch.h"

#include <poll.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/system/thread.h"

namespace alloy::pyroscope::ebpf {
namespace {

// Without permission for a high priority, the thread may have to wait for the CPU. It still runs on
// the sampled thread's CPU, so that thread mostly waits as well.
void go_first_on(int cpu) {
  cpu_set_t cpus;
  CPU_ZERO(&cpus);
  CPU_SET(static_cast<size_t>(cpu), &cpus);
  ::sched_setaffinity(0, sizeof cpus, &cpus);
  const sched_param lowest = {.sched_priority = 1};
  ::sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &lowest);
}

}  // namespace

Result<std::unique_ptr<SampleWatch>> SampleWatch::start(const PerfEvents& events, Visit visit) {
  std::unique_ptr<SampleWatch> watch(new SampleWatch(std::move(visit)));
  watch->stop_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (watch->stop_ < 0) return std::unexpected(Error::from_errno("eventfd"));
  for (const auto& ring : events.rings()) {
    TRY(std::thread thread,
        start_thread([watch = watch.get(), ring = ring.get()] { watch->run(*ring); }));
    watch->threads_.push_back(std::move(thread));
  }
  return watch;
}

SampleWatch::~SampleWatch() {
  if (stop_ < 0) return;
  ::eventfd_write(stop_, 1);
  for (std::thread& thread : threads_) thread.join();
  ::close(stop_);
}

void SampleWatch::run(SampleRing& ring) const {
  go_first_on(ring.cpu());
  ring.begin_looking();
  pollfd waits[] = {{.fd = ring.descriptor(), .events = POLLIN, .revents = 0},
                    {.fd = stop_, .events = POLLIN, .revents = 0}};
  while (::poll(waits, std::size(waits), -1) >= 0 || errno == EINTR) {
    if (waits[1].revents != 0 || (waits[0].revents & (POLLERR | POLLHUP)) != 0) break;
    ring.look(visit_);
  }
  ring.end_looking();
}

}  // namespace alloy::pyroscope::ebpf
