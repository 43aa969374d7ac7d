// A shared library that is loaded when something first needs it. What few configurations use should
// not cost every start of the program the time and memory of its dependencies.
#pragma once

#include <mutex>

#include "base/error.h"

namespace alloy {

class DynamicLibrary {
 public:
  // `file` is a soname, looked for where the dynamic linker looks: "libcurl.so.4".
  explicit DynamicLibrary(const char* file) : file_(file) {}
  // Once loaded it stays until the process ends.
  ~DynamicLibrary() = default;
  DynamicLibrary(const DynamicLibrary&) = delete;
  DynamicLibrary& operator=(const DynamicLibrary&) = delete;

  // Loads it unless it is loaded, and says why that is impossible. A failure isn't remembered: it
  // may have been a lack of memory or descriptors. From any thread.
  Result<> load() const;

  // The address of a function. Only once load() has succeeded; the name must exist.
  void* symbol(const char* name) const;
  // Fills a function pointer declared as decltype(&name).
  template <class Function>
  void bind(Function& function, const char* name) const {
    function = reinterpret_cast<Function>(symbol(name));
  }

 private:
  const char* const file_;
  mutable std::mutex mutex_;  // Guards load().
  mutable void* handle_ = nullptr;
};

}  // namespace alloy
