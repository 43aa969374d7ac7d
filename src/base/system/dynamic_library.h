// A shared library that is loaded when something first needs it. What few configurations use should
// not cost every start of the program the time and memory of its dependencies.
#pragma once

#include <string>

#include "base/error.h"
#include "base/mutex.h"

namespace alloy {

class DynamicLibrary {
 public:
  // `file` is a soname, looked for where the dynamic linker looks: "libcurl.so.4".
  explicit DynamicLibrary(const char* file) : file_(file) {}
  // A loaded library stays loaded until the process ends.
  ~DynamicLibrary() = default;
  DynamicLibrary(const DynamicLibrary&) = delete;
  DynamicLibrary& operator=(const DynamicLibrary&) = delete;

  // Loads the library if necessary, or returns why that is impossible. A failure isn't remembered:
  // it may have been a lack of memory or descriptors. It also fails once a function has been found
  // missing, so ask again after binding. From any thread.
  Result<> load() const;

  // Returns a function's address, or null if the library is too old. load() must have succeeded.
  void* symbol(const char* name) const;
  // Converts to any function pointer type, so that a table of functions needs one line for each:
  // decltype(&PQclear) clear = file["PQclear"];
  struct Symbol {
    void* address;
    template <class Function>
    operator Function*() const {
      return reinterpret_cast<Function*>(address);
    }
  };
  Symbol operator[](const char* name) const { return {symbol(name)}; }
  // Loads the library and calls `bind_all`, which needs to bind only once. Fails if a function is
  // missing.
  template <class BindAll>
  Result<> load(BindAll bind_all) const {
    TRY(load());
    bind_all();
    return load();
  }

 private:
  const char* const file_;
  mutable Mutex mutex_;
  mutable void* handle_ GUARDED_BY(mutex_) = nullptr;
  mutable std::string missing_ GUARDED_BY(mutex_);  // The first function that wasn't found.
};

}  // namespace alloy
