#include "base/dynamic_library.h"

#include <dlfcn.h>

#include <fmt/format.h>

namespace alloy {

Result<> DynamicLibrary::load() const {
  std::lock_guard lock(mutex_);
  if (handle_ == nullptr) handle_ = dlopen(file_, RTLD_LAZY | RTLD_LOCAL);
  if (handle_ == nullptr) return fail(fmt::format("loading {}: {}", file_, dlerror()));
  return {};
}

void* DynamicLibrary::symbol(const char* name) const {
  void* found = dlsym(handle_, name);
  ASSERT(found != nullptr);
  return found;
}

}  // namespace alloy
