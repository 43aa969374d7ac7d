// Limits what one update of a clone writes, with all its submodules. Git stores equal files and
// folders once, so a repository of a few kilobytes can have billions of them.
#pragma once

#include <cstdint>

#include "runtime/imports/git_library.h"

namespace alloy::runtime {

class CheckoutBudget {
 public:
  // Call it before the commit is checked out. The error names the limit.
  Result<> charge(const GitLibrary& git, git_repository* repository, git_object* commit);

 private:
  Result<> charge_entry(const GitLibrary& git, git_odb* objects, std::string_view folder,
                        const git_tree_entry* entry);

  uint64_t entries_ = 0;
  uint64_t submodules_ = 0;
  uint64_t path_bytes_ = 0;
  uint64_t file_bytes_ = 0;
};

}  // namespace alloy::runtime
