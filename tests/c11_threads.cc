// Only builds with the thread sanitizer link this. librdkafka uses the threads of C11, which the
// sanitizer doesn't know: it crashes in such a thread. So they are mapped to POSIX threads here.
#include <cerrno>
#include <cstdint>
#include <pthread.h>
#include <threads.h>

namespace {

struct ThreadStart {
  thrd_start_t function;
  void* argument;
};

void* run_thread(void* given) {
  const ThreadStart start = *static_cast<ThreadStart*>(given);
  delete static_cast<ThreadStart*>(given);
  return reinterpret_cast<void*>(intptr_t{start.function(start.argument)});
}

// glibc gives the types of C11 the layout of the POSIX ones.
pthread_mutex_t* posix(mtx_t* mutex) { return reinterpret_cast<pthread_mutex_t*>(mutex); }
pthread_cond_t* posix(cnd_t* condition) { return reinterpret_cast<pthread_cond_t*>(condition); }

int c11_status(int error) {
  return error == 0 ? thrd_success : error == ETIMEDOUT ? thrd_timedout : thrd_error;
}

}  // namespace

int thrd_create(thrd_t* thread, thrd_start_t function, void* argument) {
  return c11_status(
      pthread_create(thread, nullptr, run_thread, new ThreadStart{function, argument}));
}

int thrd_join(thrd_t thread, int* result) {
  void* returned = nullptr;
  const int error = pthread_join(thread, &returned);
  if (result != nullptr) *result = static_cast<int>(reinterpret_cast<intptr_t>(returned));
  return c11_status(error);
}

int mtx_lock(mtx_t* mutex) { return c11_status(pthread_mutex_lock(posix(mutex))); }
int mtx_unlock(mtx_t* mutex) { return c11_status(pthread_mutex_unlock(posix(mutex))); }

int cnd_wait(cnd_t* condition, mtx_t* mutex) {
  return c11_status(pthread_cond_wait(posix(condition), posix(mutex)));
}

int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const timespec* deadline) {
  return c11_status(pthread_cond_timedwait(posix(condition), posix(mutex), deadline));
}
