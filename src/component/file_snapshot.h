// Kubernetes mounts a ConfigMap or a Secret as a folder whose files lead through the link "..data".
// It replaces them all by swapping that link, and deletes the former generation at once. Two files
// that are read one after the other may thus be of different generations.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/mutex.h"

namespace alloy {

// Returns the folder of the mount that has this file or folder, or "". It blocks.
std::string mount_of(const std::string& path);

// Shows each mount as it was when one of its paths was first passed to this object. Other files are
// read as usual. It is thread-safe, and all methods block.
class FileSnapshot {
 public:
  using Files = std::map<std::string, std::string>;

  Result<std::string> read(const std::string& path) const;
  // Returns a text that changes when a link on the way to the file is swapped.
  std::string behind_links(const std::string& path) const;
  // Returns nothing while the disk has the snapshot's generation. Otherwise returns the snapshot's
  // copy of this file, or of the files directly in this folder, by their paths.
  std::optional<Files> replaced_files(const std::string& path) const;
  // Must be called before a path is read in another way than by read().
  void include(const std::string& path) const;
  // Updates the snapshot to each mount's current version, unless the configuration changed in it.
  void catch_up(const std::string& config_path) const;

 private:
  struct Generation;
  static std::shared_ptr<const Generation> read_present(const std::string& mount);
  std::shared_ptr<const Generation> generation_of(const std::string& mount) const;

  mutable Mutex mutex_;
  mutable std::map<std::string, std::shared_ptr<const Generation>> generations_ GUARDED_BY(mutex_);
};

using FileSnapshotPointer = std::shared_ptr<const FileSnapshot>;

// Does the same as FileSnapshot::behind_links() for what the disk has now.
std::string behind_links(const std::string& path);

}  // namespace alloy
