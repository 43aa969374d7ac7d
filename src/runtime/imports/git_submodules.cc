#include "runtime/imports/git_submodules.h"

#include <array>
#include <filesystem>
#include <map>
#include <string_view>

#include <fmt/format.h>

namespace alloy::runtime {
namespace {

using SubmodulesByName = std::map<std::string, GitSubmodule, std::less<>>;

// Collects the keys "submodule.<name>.path" and "submodule.<name>.url". The name may have dots.
int note_setting(const git_config_entry* entry, void* payload) {
  auto& all = *static_cast<SubmodulesByName*>(payload);
  std::string_view name = entry->name;
  constexpr std::string_view front = "submodule.";
  const size_t dot = name.rfind('.');
  // A key without "=" has no value.
  if (entry->value == nullptr || !name.starts_with(front) || dot < front.size()) return 0;
  // The library follows include.path to any file of this machine; git doesn't for this file.
  if (entry->include_depth > 0) return 0;
  GitSubmodule& said = all[std::string(name.substr(front.size(), dot - front.size()))];
  if (name.ends_with(".path")) said.path = entry->value;
  if (name.ends_with(".url")) said.url = entry->value;
  return 0;
}

// Returns the id of the submodule commit at this path of the tree, or "" if there is none.
std::string commit_at(const GitLibrary& git, git_object* tree, const std::string& path) {
  git_tree_entry* entry = nullptr;
  if (git.tree_entry_bypath(&entry, reinterpret_cast<git_tree*>(tree), path.c_str()) < 0) return {};
  std::array<char, GIT_OID_HEXSZ + 1> hex{};
  if (git.tree_entry_type(entry) == GIT_OBJECT_COMMIT)
    git.oid_tostr(hex.data(), hex.size(), git.tree_entry_id(entry));
  git.tree_entry_free(entry);
  return hex.data();
}

}  // namespace

Result<std::vector<GitSubmodule>> read_gitmodules(const GitLibrary& git, const std::string& file) {
  git_config* settings = nullptr;
  int code = git.config_open_ondisk(&settings, file.c_str());
  SubmodulesByName by_name;
  // No pattern is passed, because libgit2 1.5 leaks 20 kB for each key that doesn't match one.
  if (code == 0) code = git.config_foreach_match(settings, nullptr, note_setting, &by_name);
  git.config_free(settings);
  if (code < 0) return git_failure(git, code);
  std::vector<GitSubmodule> all;
  for (auto& [name, submodule] : by_name) all.push_back(std::move(submodule));
  return all;
}

Result<std::vector<GitSubmodule>> find_submodules(const GitLibrary& git, git_object* commit,
                                                  const std::string& folder,
                                                  const std::string& repository) {
  std::vector<GitSubmodule> found;
  const std::string file = folder + "/.gitmodules";
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(file, ignored)))
    return found;
  TRY(const auto named, read_gitmodules(git, file));
  git_object* peeled = nullptr;
  if (const int code = git.object_peel(&peeled, commit, GIT_OBJECT_TREE); code < 0)
    return git_failure(git, code);
  const GitObjectPointer tree(peeled);
  for (const GitSubmodule& said : named) {
    std::string id = commit_at(git, tree.get(), said.path);
    if (id.empty() || said.url.empty()) continue;
    found.push_back({.path = said.path,
                     .url = resolve_submodule_url(repository, said.url),
                     .commit = std::move(id)});
  }
  return found;
}

std::string resolve_submodule_url(const std::string& repository, const std::string& url) {
  if (!url.starts_with("./") && !url.starts_with("../")) return url;
  std::string base = repository;
  while (base.ends_with('/')) base.pop_back();
  std::string_view rest = url;
  while (true) {
    if (rest.starts_with("./")) {
      rest.remove_prefix(2);
    } else if (rest.starts_with("../")) {
      rest.remove_prefix(3);
      // For "host:path", the host is kept.
      const size_t end = base.find_last_of("/:");
      if (end == std::string::npos) break;
      base.resize(base[end] == ':' ? end + 1 : end);
    } else {
      break;
    }
  }
  return base + (base.ends_with(':') ? "" : "/") + std::string(rest);
}

std::string git_server_of(const std::string& repository) {
  const size_t scheme = repository.find("://");
  const bool has_scheme = scheme != std::string::npos;
  const size_t begin = has_scheme ? scheme + 3 : 0;
  const size_t end = repository.find_first_of(has_scheme ? "/" : "/:", begin);
  // Without a scheme, "host:path" means ssh. A local folder has no colon before its first slash.
  if (!has_scheme && (end == std::string::npos || repository[end] != ':')) return {};
  if (repository.starts_with("file://")) return {};
  std::string server = repository.substr(begin, end - begin);
  if (const size_t at = server.rfind('@'); at != std::string::npos) server.erase(0, at + 1);
  return (has_scheme ? repository.substr(0, begin) : "ssh://") + server;
}

}  // namespace alloy::runtime
