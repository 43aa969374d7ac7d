#include "base/system/stack_room.h"

#include <cstdint>
#include <pthread.h>

namespace alloy {
namespace {

// Stacks grow towards lower addresses. Returns 0 if the system doesn't tell where this one ends.
uintptr_t lowest_usable_address() {
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return 0;
  void* lowest = nullptr;
  size_t bytes = 0;
  pthread_attr_getstack(&attributes, &lowest, &bytes);
  pthread_attr_destroy(&attributes);
  return reinterpret_cast<uintptr_t>(lowest) + (bytes / 8);
}

}  // namespace

bool is_stack_nearly_full() {
  thread_local const uintptr_t lowest = lowest_usable_address();
  return reinterpret_cast<uintptr_t>(__builtin_frame_address(0)) < lowest;
}

}  // namespace alloy
