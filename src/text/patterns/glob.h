// Patterns for file names in local.file_match and loki.source.file, with the syntax of the
// doublestar library. Between slashes, `*` matches any text, `?` one character, [a-z] or [^a-z] one
// character of a set, and {a,b} one of several patterns. A part that consists of `**` matches any
// number of directories. `\` removes the special meaning of the next character.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/error.h"

namespace alloy {

// Tells whether a search must skip a file or folder without touching it. It may be empty.
using PathFilter = std::function<bool(const std::string& path)>;

// Is told of a folder that can't be searched or a file that can't be looked at, with its path.
using UnreadableHandler = std::function<void(const std::string& path, const Error& error)>;

// Is told of each folder whose entries a search depends on, before it looks there. The folder may
// not exist. The path ends with a slash, or is empty for the working directory.
using FolderHandler = std::function<void(const std::string& folder)>;

class Glob {
 public:
  // Parses a pattern, or fails with "syntax error in pattern".
  static Result<Glob> parse(std::string_view pattern);

  bool matches(std::string_view path) const;
  // Tells whether it matches the path, or whatever a folder of that name may contain.
  bool covers(const std::string& path) const;
  // The files and directories that match, each once, in the order of a walk by name. What can't be
  // read is left out and reported; but when descriptors are short that says nothing, and it fails
  // (full). Blocks.
  Result<std::vector<std::string>> find(const PathFilter& is_off_limits = {},
                                        const UnreadableHandler& on_unreadable = {},
                                        const FolderHandler& on_folder = {}) const;

 private:
  // One alternative, with its braces resolved.
  struct Path {
    bool is_absolute = false;
    std::vector<std::string> parts;
  };

  std::vector<Path> alternatives_;
};

// The files that belong to one target of a component that follows files.
struct FileQuery {
  std::string pattern;
  std::string exclude;  // A pattern of files to leave out; may be empty.
  // The maximum time since the last change; zero means no limit.
  Duration ignore_older_than = Duration::zero();
  PathFilter is_off_limits = {};
  UnreadableHandler on_unreadable = {};  // Reports unreadable paths, unless excluded.
  FolderHandler on_folder = {};
  std::function<void(const std::string& path, int64_t size)> on_too_old = {};
};

// The absolute paths of the files (no directories) that match. Blocks.
Result<std::vector<std::string>> find_files(const FileQuery& query);

// Tells whether any of the files that a search no longer found still exists, now or a moment later:
// rotation by renaming leaves a moment without a file. Blocks.
bool any_is_back(const std::vector<std::string>& vanished);

}  // namespace alloy
