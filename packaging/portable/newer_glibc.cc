// What Debian 12's headers and archives use of glibc 2.36, for a program that runs on glibc 2.28.
// The program doesn't export these names, so libraries that it loads keep those of the system.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <dlfcn.h>
#include <link.h>
#include <malloc.h>
#include <pthread.h>
#include <resolv.h>
#include <sys/random.h>

#undef p_type  // A macro of <resolv.h> has the name of a field of ELF.

namespace {

// Returns the system's function, or null if its glibc is too old.
template <class Function>
Function* of_system(Function*, const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

std::chrono::nanoseconds as_duration(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

std::chrono::nanoseconds now(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return as_duration(time);
}

struct UnwindSearch {
  ElfW(Addr) address;
  void* table = nullptr;
};

int find_unwind_table(dl_phdr_info* object, size_t, void* data) {
  auto& search = *static_cast<UnwindSearch*>(data);
  bool has_address = false;
  void* table = nullptr;
  for (int i = 0; i < object->dlpi_phnum; ++i) {
    const ElfW(Phdr)& segment = object->dlpi_phdr[i];
    const ElfW(Addr) start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_LOAD && search.address - start < segment.p_memsz) has_address = true;
    if (segment.p_type == PT_GNU_EH_FRAME) table = reinterpret_cast<void*>(start);
  }
  if (has_address) search.table = table;
  return has_address ? 1 : 0;
}

}  // namespace

extern "C" {

// The standard library then always counts references atomically.
char __libc_single_threaded = 0;

// The unwinder of exceptions reads only this one field.
int _dl_find_object(void* address, dl_find_object* result) noexcept {
  UnwindSearch search{.address = reinterpret_cast<ElfW(Addr)>(address)};
  if (dl_iterate_phdr(find_unwind_table, &search) == 0) return -1;
  *result = {};
  result->dlfo_eh_frame = search.table;
  return 0;
}

void arc4random_buf(void* buffer, size_t size) noexcept {
  for (size_t done = 0; done < size;) {
    const ssize_t got = getrandom(static_cast<char*>(buffer) + done, size - done, 0);
    if (got < 0 && errno != EINTR) std::abort();  // As in glibc: there is no way to report it.
    if (got > 0) done += static_cast<size_t>(got);
  }
}

uint32_t arc4random() noexcept {
  uint32_t number = 0;
  arc4random_buf(&number, sizeof number);
  return number;
}

// Before glibc 2.33, the numbers wrap at 4 GiB.
struct mallinfo2 mallinfo2() noexcept {
  static auto* const system = of_system(mallinfo2, "mallinfo2");
  if (system != nullptr) return system();
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
  const struct mallinfo old = mallinfo();
  const auto wide = [](int number) -> size_t { return static_cast<unsigned>(number); };
  return {wide(old.arena),    wide(old.ordblks), wide(old.smblks),  wide(old.hblks),
          wide(old.hblkhd),   wide(old.usmblks), wide(old.fsmblks), wide(old.uordblks),
          wide(old.fordblks), wide(old.keepcost)};
}

// Before glibc 2.30, a wait follows the wall clock. If that is set forward, the wait ends as a
// spurious wake-up. If it is set back, the wait is longer by as much.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* deadline) {
  static auto* const system = of_system(pthread_cond_clockwait, "pthread_cond_clockwait");
  if (system != nullptr) return system(condition, mutex, clock, deadline);
  using namespace std::chrono_literals;
  const auto left =
      std::clamp<std::chrono::nanoseconds>(as_duration(*deadline) - now(clock), 0s, 1s);
  const auto end = now(CLOCK_REALTIME) + left;
  const timespec wall{.tv_sec = end / 1s, .tv_nsec = (end % 1s).count()};
  const int result = pthread_cond_timedwait(condition, mutex, &wall);
  return result == ETIMEDOUT && now(clock) < as_duration(*deadline) ? 0 : result;
}

int __res_nquery(res_state, const char*, int, int, unsigned char*, int) noexcept;
int __res_nsearch(res_state, const char*, int, int, unsigned char*, int) noexcept;

int res_nquery(res_state state, const char* name, int kind, int type, unsigned char* answer,
               int size) noexcept {
  return __res_nquery(state, name, kind, type, answer, size);
}

int res_nsearch(res_state state, const char* name, int kind, int type, unsigned char* answer,
                int size) noexcept {
  return __res_nsearch(state, name, kind, type, answer, size);
}
}
