#include "base/dynamic_library.h"

#include <dlfcn.h>

#include <fmt/format.h>

namespace alloy {

namespace {

// Returns the name of the package on Debian and Ubuntu; empty if there is none.
std::string_view package_of(std::string_view file) {
  constexpr std::pair<std::string_view, std::string_view> packages[] = {
      {"libbson-1.0", "libbson-1.0-0"},     {"libcurl", "libcurl4"},
      {"libgit2", "libgit2-1.5"},           {"libmariadb", "libmariadb3"},
      {"libmongoc-1.0", "libmongoc-1.0-0"}, {"libodbc", "libodbc2"},
      {"libpg_query", "libpg-query1504.0"}, {"libpq", "libpq5"},
      {"librdkafka", "librdkafka1"},        {"libsystemd", "libsystemd0"}};
  for (const auto& [stem, package] : packages)
    if (file.substr(0, file.find(".so")) == stem) return package;
  return {};
}

std::unexpected<Error> unusable(std::string_view file, std::string_view why,
                                std::string_view remedy) {
  const std::string_view package = package_of(file);
  if (package.empty()) return fail(fmt::format("loading {}: {}", file, why));
  return fail(fmt::format("loading {}: {}; {} the package {}", file, why, remedy, package));
}

}  // namespace

Result<> DynamicLibrary::load() const {
  std::lock_guard lock(mutex_);
  if (handle_ == nullptr) handle_ = dlopen(file_, RTLD_LAZY | RTLD_LOCAL);
  if (handle_ == nullptr) return unusable(file_, dlerror(), "install");
  if (!missing_.empty()) return unusable(file_, "it is too old to have " + missing_, "upgrade");
  return {};
}

void* DynamicLibrary::symbol(const char* name) const {
  std::lock_guard lock(mutex_);
  void* found = dlsym(handle_, name);
  if (found == nullptr && missing_.empty()) missing_ = name;
  return found;
}

}  // namespace alloy
