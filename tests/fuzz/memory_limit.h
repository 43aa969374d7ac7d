// Ends the program when a fuzz target takes far more memory than its input has bytes.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <sys/resource.h>
#include <thread>

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define FUZZ_WITH_SANITIZER
#include <sanitizer/allocator_interface.h>
#endif
#endif

// Sanitizers keep freed memory for a while, so with them the allocations are counted. Without them
// it is the peak of the resident memory, which a thread watches. There is one such limit.
class MemoryLimit {
 public:
  // Tables that are built once, and the limits of decompression, need the fixed part.
  static constexpr size_t fixed_bytes = size_t{96} << 20;
  static constexpr size_t bytes_per_input_byte = 1000;

  MemoryLimit() {
#ifdef FUZZ_WITH_SANITIZER
    __sanitizer_install_malloc_and_free_hooks(
        [](const volatile void*, size_t size) {
          // Counting takes long, so most small allocations pass.
          if (size >= 4096 || ++allocations_ % 1024 == 0) check();
        },
        [](const volatile void*) {});
#else
    watch_ = std::thread([this] {
      for (; !is_over_; check()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    });
#endif
  }
  ~MemoryLimit() {
    bytes_max_ = SIZE_MAX;
    is_over_ = true;
    if (watch_.joinable()) watch_.join();
  }
  MemoryLimit(const MemoryLimit&) = delete;
  MemoryLimit& operator=(const MemoryLimit&) = delete;

  // The input must live until end(), because it is printed if it takes too much.
  void begin(std::string_view input) {
    input_ = input.data();
    input_size_ = input.size();
    longest_ = std::max(longest_, input.size());  // The peak never goes down.
    bytes_max_ = bytes_before_ + fixed_bytes + bytes_per_input_byte * longest_;
  }

  void end() {
    check();
    bytes_max_ = SIZE_MAX;
  }

 private:
  static void check() {
    if (bytes_in_use() <= bytes_max_ || bytes_max_.exchange(SIZE_MAX) == SIZE_MAX) return;
    std::fputs("this input takes far more memory than it has bytes:\n", stderr);
    std::fwrite(input_, 1, input_size_, stderr);
    std::_Exit(1);
  }

  static size_t bytes_in_use() {
#ifdef FUZZ_WITH_SANITIZER
    return __sanitizer_get_current_allocated_bytes();
#else
    rusage usage = {};
    ::getrusage(RUSAGE_SELF, &usage);
    return static_cast<size_t>(usage.ru_maxrss) << 10;
#endif
  }

  // The hooks of the sanitizers have no context.
  static inline std::atomic<size_t> bytes_max_ = SIZE_MAX;
  static inline std::atomic<size_t> allocations_ = 0;
  static inline std::atomic<const char*> input_ = nullptr;
  static inline std::atomic<size_t> input_size_ = 0;

  const size_t bytes_before_ = bytes_in_use();
  size_t longest_ = 0;
  std::atomic<bool> is_over_ = false;
  std::thread watch_;
};
