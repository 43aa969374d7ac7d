// A working copy of a remote Git repository on disk, kept up to date for import.git.
#pragma once

#include <memory>
#include <string>

#include "base/duration.h"
#include "base/error.h"
#include "base/task.h"

namespace alloy::runtime {

// The requested revision and the credentials. The password and the private key (its text or its
// file) belong to the user name.
struct GitRevision {
  std::string repository;  // As `git clone` takes it: http(s)://, ssh://, host:path, a folder.
  std::string revision;    // A tag, else a branch, else a commit's (shortened) id.
  std::string username;
  std::string password;
  std::string ssh_key;
  std::string ssh_key_file;
  std::string ssh_passphrase;
  // The revision is the whole id of a commit, and no tag or branch of that name may take its place.
  bool is_commit = false;
  // If it is set, this other clone of the repository is fetched from, and not the remote.
  std::string mirror = {};

  bool operator==(const GitRevision&) const = default;
};

// An update fails if the remote is silent for this long.
inline constexpr Duration git_silence_max = std::chrono::seconds(30);
// An update fails if the remote sends more than this in one fetch.
inline constexpr uint64_t git_received_bytes_max = uint64_t{1} << 30;

class GitClone {
 public:
  // The folder is made with the first update, and emptied if it is no repository.
  explicit GitClone(std::string folder);
  ~GitClone();

  const std::string& folder() const { return folder_; }

  struct Update {
    std::string commit;  // The id of the commit that is checked out now.
    // The error if the server could not be reached but a clone of the repository already existed.
    Result<> fetched;
    bool is_offline = false;  // The fetch failed for the repository itself, not a submodule.
  };
  // Fetches all branches and tags and checks the revision out. If that fails, what was checked out
  // before stays as it was. Errors: `invalid revision "x"`, what the remote or libgit2 says, or
  // that the remote was silent for `silence_max`. libgit2 blocks, so this happens on a thread of
  // its own; a remote that has been given up holds it until its connection ends.
  Task<Result<Update>> update(GitRevision wanted, StopToken stop,
                              Duration silence_max = git_silence_max);
  // Works like an update whose fetch fails for this reason, but doesn't ask the remote.
  Task<Result<Update>> update_offline(GitRevision wanted, Error reason, StopToken stop);

 private:
  struct Work;
  struct Call;

  Task<Result<Update>> run(std::shared_ptr<Call> call, StopToken stop, Duration silence_max);

  std::string folder_;
  std::shared_ptr<Work> work_;
};

}  // namespace alloy::runtime
