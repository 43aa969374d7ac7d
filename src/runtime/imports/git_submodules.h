// Reads the submodules of a commit.
#pragma once

#include <string>
#include <vector>

#include "runtime/imports/git_library.h"

namespace alloy::runtime {

struct GitSubmodule {
  std::string path;    // The path is relative to the outer repository's folder.
  std::string url;     // The complete URL, even if the commit contains a relative one.
  std::string commit;  // The commit that belongs in the folder.
};

// Finds the submodules of the commit that is checked out in the folder and came from `repository`.
Result<std::vector<GitSubmodule>> find_submodules(const GitLibrary& git, git_object* commit,
                                                  const std::string& folder,
                                                  const std::string& repository);

// Returns the paths and addresses as the file has them, without commits.
Result<std::vector<GitSubmodule>> read_gitmodules(const GitLibrary& git, const std::string& file);

// Resolves a URL such as "../other.git" against the repository's URL. Absolute URLs are unchanged.
std::string resolve_submodule_url(const std::string& repository, const std::string& url);

// The scheme, host and port of an address, as `git clone` takes it; empty for a folder.
std::string git_server_of(const std::string& repository);

}  // namespace alloy::runtime
