#include "base/system/dynamic_library.h"

#include <dlfcn.h>
#include <optional>
#include <unistd.h>

#include <fmt/format.h>

#include "base/system/linked_functions.h"

namespace alloy {

namespace {

struct Packages {
  std::string_view library;
  std::string_view deb;
  std::string_view rpm;
};

// Returns the name of the package on this system; empty if there is none.
std::string package_of(std::string_view file) {
  // MongoDB's client brings libbson with it.
  constexpr Packages known[] = {{"libbson-1.0", "libmongoc-1.0-0", "mongo-c-driver-libs"},
                                {"libcurl", "libcurl4", "libcurl"},
                                {"libmariadb", "libmariadb3", "mariadb-connector-c"},
                                {"libmongoc-1.0", "libmongoc-1.0-0", "mongo-c-driver-libs"},
                                {"libodbc", "libodbc2", "unixODBC"},
                                {"libpg_query", "libpg-query-dev", "libpg_query"},
                                {"libpq", "libpq5", "libpq"},
                                {"librdkafka", "librdkafka1", "librdkafka"},
                                {"libsystemd", "libsystemd0", "systemd-libs"}};
  // Red Hat's family and Amazon Linux have this file.
  const bool has_rpm = ::access("/etc/system-release", F_OK) == 0;
  for (const Packages& packages : known) {
    if (file.substr(0, file.find(".so")) == packages.library)
      return std::string(has_rpm ? packages.rpm : packages.deb);
  }
  constexpr std::string_view git = "libgit2.so.";
  if (!file.starts_with(git)) return "";
  return has_rpm ? "libgit2" : fmt::format("libgit2-{}", file.substr(git.size()));
}

// Finds a statically linked function of the library, or any of them if no name is given.
const LinkedFunction* find_linked(std::string_view file, std::optional<std::string_view> name) {
  for (const LinkedFunction* each = linked_functions; each != nullptr && each->file != nullptr;
       ++each) {
    if (each->file == file && (!name || each->name == *name)) return each;
  }
  return nullptr;
}

std::unexpected<Error> unusable(std::string_view file, std::string_view why,
                                std::string_view remedy) {
  const std::string package = package_of(file);
  if (package.empty()) return fail(fmt::format("loading {}: {}", file, why));
  return fail(fmt::format("loading {}: {}; {} the package {}", file, why, remedy, package));
}

}  // namespace

Result<> DynamicLibrary::load() const {
  MutexLock lock(mutex_);
  if (handle_ == nullptr && find_linked(file_, std::nullopt) == nullptr) {
    handle_ = dlopen(file_, RTLD_LAZY | RTLD_LOCAL);
    if (handle_ == nullptr) return unusable(file_, dlerror(), "install");
  }
  if (!missing_.empty()) return unusable(file_, "it is too old to have " + missing_, "upgrade");
  return {};
}

void* DynamicLibrary::symbol(const char* name) const {
  MutexLock lock(mutex_);
  void* found = nullptr;
  if (handle_ != nullptr) {
    found = dlsym(handle_, name);
  } else if (const LinkedFunction* linked = find_linked(file_, name)) {
    found = reinterpret_cast<void*>(linked->address);
  }
  if (found == nullptr && missing_.empty()) missing_ = name;
  return found;
}

}  // namespace alloy
