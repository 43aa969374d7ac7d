// The lock file: the contents that import.git and import.http may have, by their hashes.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/mutex.h"
#include "runtime/config_source.h"

namespace alloy::runtime {

// Says where a module comes from. It holds no credentials.
struct ModuleOrigin {
  std::string url;
  std::string revision = {};  // `revision` and `path` are only set for Git.
  std::string path = {};

  auto operator<=>(const ModuleOrigin&) const = default;
  std::string to_string() const;
};

struct LockedModule {
  std::string sha256;
  std::string commit = {};  // The commit id; only set for Git.

  bool operator==(const LockedModule&) const = default;
};

// All imports of a controller share one ModuleLock, however deeply they are nested. It allows any
// content until enforce() is called. It is thread-safe.
class ModuleLock {
 public:
  using Entries = std::map<ModuleOrigin, LockedModule>;

  // From now on, only these modules are allowed. `path` names the file in errors.
  void enforce(Entries entries, std::string path);
  // From now on, any content is allowed and recorded.
  void record();
  Entries entries() const;

  // Returns the module's locked hash and commit, or nothing if any content is allowed. Fails if the
  // module isn't in the lock file.
  Result<std::optional<LockedModule>> find(const ModuleOrigin& origin) const;
  // Fails if the content isn't allowed.
  Result<> admit(const ModuleOrigin& origin, const ConfigSource& content, std::string commit = "");

 private:
  enum class Mode : unsigned char { open, enforcing, recording };

  mutable Mutex mutex_;
  Mode mode_ GUARDED_BY(mutex_) = Mode::open;
  Entries entries_ GUARDED_BY(mutex_);
  std::string path_ GUARDED_BY(mutex_);
};

// Reads a lock file, which is written in the configuration language. The call blocks.
Result<ModuleLock::Entries> read_lock_file(const std::string& path);
std::string lock_file_text(const ModuleLock::Entries& entries);

}  // namespace alloy::runtime
