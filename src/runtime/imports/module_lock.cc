#include "runtime/imports/module_lock.h"

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "schema/decode.h"
#include "syntax/parser.h"

namespace alloy::runtime {
namespace {

bool is_hex_of_size(std::string_view text, size_t size) {
  return text.size() == size && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

struct LockEntry {
  std::string url;
  std::string revision;
  std::string path;
  std::string commit;
  std::string sha256;

  static constexpr auto schema() {
    return fields(required<&LockEntry::url>("url", "URL of the module or of its repository."),
                  optional<&LockEntry::revision>("revision", "The revision that is asked for."),
                  optional<&LockEntry::path>("path", "Path of the module in the repository."),
                  optional<&LockEntry::commit>("commit", "The commit that is used."),
                  required<&LockEntry::sha256>("sha256", "Hash of the module's text."));
  }
  Result<> validate() const {
    if (!is_hex_of_size(sha256, 64)) return fail("sha256 must be 64 hexadecimal digits");
    if (!revision.empty() && !is_hex_of_size(commit, 40))
      return fail("commit must be 40 hexadecimal digits");
    return {};
  }
};

struct LockFile {
  std::vector<LockEntry> modules;

  static constexpr auto schema() {
    return fields(blocks<&LockFile::modules>("module", "A module that may be imported."));
  }
};

}  // namespace

std::string ModuleOrigin::to_string() const {
  return revision.empty() ? url : fmt::format("{} of {} at {}", quote(path), url, revision);
}

void ModuleLock::enforce(Entries entries, std::string path) {
  const MutexLock lock(mutex_);
  mode_ = Mode::enforcing;
  entries_ = std::move(entries);
  path_ = std::move(path);
}

void ModuleLock::record() {
  const MutexLock lock(mutex_);
  mode_ = Mode::recording;
}

ModuleLock::Entries ModuleLock::entries() const {
  const MutexLock lock(mutex_);
  return entries_;
}

Result<std::optional<LockedModule>> ModuleLock::find(const ModuleOrigin& origin) const {
  const MutexLock lock(mutex_);
  if (mode_ != Mode::enforcing) return std::nullopt;
  const auto found = entries_.find(origin);
  if (found != entries_.end()) return found->second;
  return fail(fmt::format("the module {} is not in the lock file {}; `alloy lock` adds it",
                          origin.to_string(), path_),
              ErrorKind::invalid);
}

Result<> ModuleLock::admit(const ModuleOrigin& origin, const ConfigSource& content,
                           std::string commit) {
  TRY(const std::optional<LockedModule> locked, find(origin));
  const std::string sha256 = content.sha256();
  const MutexLock lock(mutex_);
  if (locked && locked->sha256 != sha256) {
    return fail(fmt::format("the module {} has the hash {}, but the lock file {} demands {}",
                            origin.to_string(), sha256, path_, locked->sha256),
                ErrorKind::invalid);
  }
  if (mode_ != Mode::recording) return {};
  const auto recorded = entries_.try_emplace(origin, LockedModule{sha256, std::move(commit)}).first;
  if (recorded->second.sha256 == sha256) return {};
  return fail(fmt::format("two imports get different contents for {}", origin.to_string()),
              ErrorKind::invalid);
}

Result<ModuleLock::Entries> read_lock_file(const std::string& path) {
  TRY(std::string text, read_file(path));
  const auto file = syntax::parse_file(syntax::make_source(path, std::move(text)));
  if (!file) return std::unexpected(file.error().to_error());
  const Variables none;
  EvaluationBudget budget;
  const auto decoded = decode<LockFile>((*file)->body(), {none, path, budget});
  if (!decoded) return fail(decoded.error().to_string(), ErrorKind::invalid);
  ModuleLock::Entries entries;
  for (const LockEntry& entry : decoded->modules) {
    const ModuleOrigin origin{entry.url, entry.revision, entry.path};
    if (!entries.try_emplace(origin, LockedModule{entry.sha256, entry.commit}).second)
      return fail(fmt::format("{} is listed twice", origin.to_string()), ErrorKind::invalid);
  }
  return entries;
}

std::string lock_file_text(const ModuleLock::Entries& entries) {
  std::string text = "// `alloy lock` writes this file. Keep it with the configuration.\n";
  for (const auto& [origin, locked] : entries) {
    if (origin.revision.empty()) {
      text += fmt::format("\nmodule {{\n\turl    = {}\n\tsha256 = {}\n}}\n", quote(origin.url),
                          quote(locked.sha256));
      continue;
    }
    text += fmt::format(
        "\nmodule {{\n\turl      = {}\n\trevision = {}\n\tpath     = {}\n\tcommit   = {}\n"
        "\tsha256   = {}\n}}\n",
        quote(origin.url), quote(origin.revision), quote(origin.path), quote(locked.commit),
        quote(locked.sha256));
  }
  return text;
}

}  // namespace alloy::runtime
