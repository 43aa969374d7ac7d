// The texts a configuration consists of, and reading them from a file or a directory.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/error.h"
#include "syntax/source.h"

namespace alloy::runtime {

struct ConfigSource {
  // The files are in the order in which they are merged.
  std::vector<syntax::SourcePointer> files;
  // The value of the variable `module_path`: the folder of the files, as the user wrote it.
  std::string module_path;
  std::string commit = {};  // Only set for a Git repository.

  // The number of bytes in all files.
  size_t size() const;
  // Returns the SHA-256 of all files in hex, as alloy_config_hash shows it.
  std::string sha256() const;
};

// Returns the value of `module_path` for a configuration that is read from this path.
std::string module_path_of(const std::string& path);

// Makes a configuration from a single text with the given file name.
ConfigSource config_from_text(std::string name, std::string text, std::string module_path = ".");

// Reads a file (with any extension), or all *.alloy files right in a directory, in path order.
// Errors are the reason alone: "open x: no such file or directory".
Result<ConfigSource> read_config(const std::string& path);

// Like read_config(), but waits until no writer has the files open, since a half-written file may
// lack its security settings. A writer may never close a file, so after some seconds this calls
// `warn`, if that is set, and returns what is there.
Result<ConfigSource> read_finished_config(const std::string& path,
                                          const std::function<void(const std::string&)>& warn);
bool is_open_for_writing(const syntax::SourcePointer& source);

}  // namespace alloy::runtime
