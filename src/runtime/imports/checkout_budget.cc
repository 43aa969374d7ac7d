#include "runtime/imports/checkout_budget.h"

#include <cstring>

#include <climits>
#include <fmt/format.h>

namespace alloy::runtime {
namespace {

constexpr uint64_t checkout_entries_max = 1'000'000;
constexpr uint64_t checkout_submodules_max = 1'000;
constexpr uint64_t checkout_path_bytes_max = 128 << 20;
constexpr uint64_t checkout_file_bytes_max = uint64_t{8} << 30;

std::unexpected<Error> checkout_exceeds(uint64_t limit, std::string_view unit) {
  return fail(fmt::format("the revision has more than {} {}", limit, unit), ErrorKind::full);
}

}  // namespace

Result<> CheckoutBudget::charge(const GitLibrary& git, git_repository* repository,
                                git_object* commit) {
  git_object* peeled = nullptr;
  if (const int code = git.object_peel(&peeled, commit, GIT_OBJECT_TREE); code < 0)
    return git_failure(git, code);
  const GitObjectPointer tree(peeled);
  git_odb* opened = nullptr;
  if (const int code = git.repository_odb(&opened, repository); code < 0)
    return git_failure(git, code);
  const std::unique_ptr<git_odb, GitFree<&GitLibrary::odb_free>> objects(opened);
  Result<> charged;
  auto visit = [&](const char* folder, const git_tree_entry* entry) {
    charged = charge_entry(git, objects.get(), folder, entry);
    return charged ? GIT_OK : GIT_EUSER;
  };
  const auto call = [](const char* folder, const git_tree_entry* entry, void* payload) -> int {
    return (*static_cast<decltype(visit)*>(payload))(folder, entry);
  };
  const int code =
      git.tree_walk(reinterpret_cast<git_tree*>(peeled), GIT_TREEWALK_PRE, call, &visit);
  if (charged && code < 0) return git_failure(git, code);
  return charged;
}

Result<> CheckoutBudget::charge_entry(const GitLibrary& git, git_odb* objects,
                                      std::string_view folder, const git_tree_entry* entry) {
  // The library's walk is recursive, so this also protects the stack.
  if (folder.size() > PATH_MAX) return checkout_exceeds(PATH_MAX, "bytes in a path");
  if (++entries_ > checkout_entries_max)
    return checkout_exceeds(checkout_entries_max, "files and folders");
  path_bytes_ += folder.size() + std::strlen(git.tree_entry_name(entry));
  if (path_bytes_ > checkout_path_bytes_max)
    return checkout_exceeds(checkout_path_bytes_max >> 20, "MiB of paths");
  git_object_t type = git.tree_entry_type(entry);
  if (type == GIT_OBJECT_COMMIT && ++submodules_ > checkout_submodules_max)
    return checkout_exceeds(checkout_submodules_max, "submodules");
  if (type != GIT_OBJECT_BLOB) return {};
  size_t size = 0;
  if (const int code = git.odb_read_header(&size, &type, objects, git.tree_entry_id(entry));
      code < 0)
    return git_failure(git, code);
  if (size > checkout_file_bytes_max - file_bytes_)
    return checkout_exceeds(checkout_file_bytes_max >> 30, "GiB of files");
  file_bytes_ += size;
  return {};
}

}  // namespace alloy::runtime
