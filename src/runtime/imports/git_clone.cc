#include "runtime/imports/git_clone.h"

#include <atomic>
#include <filesystem>
#include <thread>

#include "base/file.h"
#include "base/formats/url_credentials.h"
#include "base/system/private_storage.h"
#include "base/system/thread.h"
#include "base/text.h"
#include "runtime/imports/checkout_budget.h"
#include "runtime/imports/git_library.h"
#include "runtime/imports/git_submodules.h"

namespace alloy::runtime {
namespace {

namespace fs = std::filesystem;

// State that the fetching thread and the waiting task share.
struct Progress {
  std::atomic<int64_t> heard_at_ns = 0;
  std::atomic<bool> is_given_up = false;
  // A thread that is abandoned while it waits for the remote leaves the folder to others.
  enum class Phase : unsigned char { local, fetching, abandoned };
  std::atomic<Phase> phase = Phase::local;
  std::optional<Error> silence;  // If set, each fetch fails at once with this error.
  CheckoutBudget budget;         // Only used by the fetching thread.

  static int64_t now_ns() { return std::chrono::steady_clock::now().time_since_epoch().count(); }
  void hear() { heard_at_ns = now_ns(); }
  bool end_fetching(Phase next) {
    Phase expected = Phase::fetching;
    return phase.compare_exchange_strong(expected, next);
  }
  bool is_abandoned() const { return phase == Phase::abandoned; }
};

// Returns the repository's URL without any credentials in it.
std::string without_login(const std::string& repository) {
  const size_t scheme = repository.find("://");
  if (scheme == std::string::npos) return repository;
  const size_t host = scheme + 3;
  const size_t at = repository.rfind('@', repository.find('/', host));
  if (at == std::string::npos || at < host) return repository;
  return repository.substr(0, host) + repository.substr(at + 1);
}

// libgit2 ends a login at its first "@" and Grafana Alloy at its last, as an e-mail address needs.
// A URL that comes from a file may end in a newline.
std::string for_libgit2(const std::string& repository) {
  const size_t scheme = repository.find("://");
  if (scheme == std::string::npos) return repository;
  std::string url(trim(repository));
  const size_t host = url.find("://") + 3;
  const size_t login_end = url.rfind('@', url.find('/', host));
  if (login_end == std::string::npos) return url;
  for (size_t at = login_end; at-- > host;)
    if (url[at] == '@') url.replace(at, 1, "%40");
  return url;
}

std::string shown(const std::string& repository) {
  return hide_url_credentials(without_login(repository));
}

// The context that libgit2 passes to its callbacks.
struct FetchContext {
  const GitLibrary& git;
  const GitRevision& wanted;
  Progress& progress;
  bool has_signed_in = false;
};

int refuse(const GitLibrary& git, const char* why) {
  git.error_set_str(GIT_ERROR_NET, why);
  return GIT_EUSER;
}

int on_progress(const git_indexer_progress* stats, void* payload) {
  auto& context = *static_cast<FetchContext*>(payload);
  context.progress.hear();
  if (context.progress.is_given_up) return refuse(context.git, "given up");
  if (stats->received_bytes > git_received_bytes_max)
    return refuse(context.git, "the repository is larger than 1 GiB");
  return 0;
}

int on_message(const char*, int, void* payload) {
  static_cast<FetchContext*>(payload)->progress.hear();
  return 0;
}

// libgit2 calls this for credentials, and calls it again if the remote refused them.
int on_credential(git_credential** out, const char*, const char* user_in_url, unsigned allowed,
                  void* payload) {
  auto& context = *static_cast<FetchContext*>(payload);
  const GitLibrary& git = context.git;
  const GitRevision& wanted = context.wanted;
  context.progress.hear();
  const char* user = wanted.username.c_str();
  if (wanted.username.empty() && user_in_url != nullptr) user = user_in_url;
  if (allowed & GIT_CREDENTIAL_USERNAME) return git.credential_username_new(out, user);
  if (std::exchange(context.has_signed_in, true))
    return refuse(git, "authentication failed: the remote refuses the credentials");
  const bool has_key = !wanted.ssh_key.empty() || !wanted.ssh_key_file.empty();
  if ((allowed & GIT_CREDENTIAL_USERPASS_PLAINTEXT) && !wanted.password.empty())
    return git.credential_userpass_plaintext_new(out, user, wanted.password.c_str());
  if (!(allowed & GIT_CREDENTIAL_SSH_KEY) || !has_key)
    return refuse(git, "authentication required");
  const char* passphrase = wanted.ssh_passphrase.c_str();
  if (!wanted.ssh_key.empty())
    return git.credential_ssh_key_memory_new(out, user, nullptr, wanted.ssh_key.c_str(),
                                             passphrase);
  return git.credential_ssh_key_new(out, user, nullptr, wanted.ssh_key_file.c_str(), passphrase);
}

// Only one thread works in a clone, so its lock files are those of a process that has been killed.
void remove_locks(const std::string& folder) {
  std::error_code failed;
  for (fs::recursive_directory_iterator at(folder + "/.git", failed), end; !failed && at != end;
       at.increment(failed)) {
    if (at.depth() == 0 && at->path().filename() == "objects") at.disable_recursion_pending();
    if (at->path().extension() == ".lock") fs::remove(at->path(), failed);
  }
}

// Opens the repository in exactly this folder, without searching its parent folders.
Result<GitRepositoryPointer> open(const GitLibrary& git, const std::string& folder) {
  git_repository* repository = nullptr;
  const int code =
      git.repository_open_ext(&repository, folder.c_str(), GIT_REPOSITORY_OPEN_NO_SEARCH, nullptr);
  if (code < 0) return git_failure(git, code);
  return GitRepositoryPointer(repository);
}

Result<GitRepositoryPointer> create(const GitLibrary& git, const std::string& folder) {
  std::error_code failed;
  fs::remove_all(folder, failed);
  if (failed) return fail(fmt::format("emptying {}: {}", folder, failed.message()));
  TRY(make_private_folder(folder));
  git_repository* repository = nullptr;
  if (const int code = git.repository_init(&repository, folder.c_str(), 0); code < 0)
    return git_failure(git, code);
  return GitRepositoryPointer(repository);
}

// The git settings of the user who runs the program must not influence the configuration. In
// addition, libgit2 1.5 leaks 20 KB for each entry that it compares with "url.*.insteadof".
Result<> forget_settings(const GitLibrary& git, git_repository* repository) {
  git_config* empty = nullptr;
  int code = git.config_new(&empty);
  if (code == 0) code = git.repository_set_config(repository, empty);
  git.config_free(empty);
  if (code < 0) return git_failure(git, code);
  return {};
}

Result<> fetch(const GitLibrary& git, git_repository* repository, const GitRevision& wanted,
               Progress& progress) {
  if (progress.silence) return std::unexpected(*progress.silence);
  const bool is_mirrored = !wanted.mirror.empty();
  const std::string source =
      is_mirrored ? fs::absolute(wanted.mirror).string() : for_libgit2(wanted.repository);
  git_remote* made = nullptr;
  if (const int code = git.remote_create_anonymous(&made, repository, source.c_str()); code < 0)
    return git_failure(git, code);
  const GitRemotePointer remote(made);

  FetchContext context{.git = git, .wanted = wanted, .progress = progress};
  git_fetch_options options;
  git.fetch_options_init(&options, GIT_FETCH_OPTIONS_VERSION);
  options.callbacks.credentials = on_credential;
  options.callbacks.transfer_progress = on_progress;
  options.callbacks.sideband_progress = on_message;
  options.callbacks.payload = &context;
  options.proxy_opts.type = GIT_PROXY_AUTO;  // The environment chooses the proxy.
  // After a redirect to another host, that host would get the credentials, because libgit2 asks for
  // them without naming the host. Redirects within the host are followed all the same.
  const bool has_credentials =
      !wanted.password.empty() || without_login(wanted.repository) != wanted.repository;
  if (has_credentials) options.follow_redirects = GIT_REMOTE_REDIRECT_NONE;
  // The second refspec below fetches the tags.
  options.download_tags = GIT_REMOTE_DOWNLOAD_TAGS_NONE;
  std::string branches = is_mirrored ? "+refs/remotes/origin/*:refs/remotes/origin/*"
                                     : "+refs/heads/*:refs/remotes/origin/*";
  std::string tags = "+refs/tags/*:refs/tags/*";
  std::array<char*, 2> references = {branches.data(), tags.data()};
  const git_strarray list{references.data(), references.size()};
  progress.hear();
  progress.phase = Progress::Phase::fetching;
  int code = git.remote_download(remote.get(), &list, &options);
  if (code == 0) code = git.remote_disconnect(remote.get());
  if (!progress.end_fetching(Progress::Phase::local)) return fail("given up");
  // A removed branch "a/b" would be in the way of a new one named "a".
  if (code == 0) code = git.remote_prune(remote.get(), nullptr);
  if (code == 0)
    code = git.remote_update_tips(remote.get(), nullptr, 0, options.download_tags, nullptr);
  if (code < 0) return git_failure(git, code);
  return {};
}

std::string hex_id_of(const GitLibrary& git, const git_object* object) {
  std::array<char, GIT_OID_HEXSZ + 1> hex{};
  git.oid_tostr(hex.data(), hex.size(), git.object_id(object));
  return hex.data();
}

Result<GitObjectPointer> find_commit(const GitLibrary& git, git_repository* repository,
                                     const GitRevision& wanted) {
  const std::string& revision = wanted.revision;
  for (const char* kind : {"refs/tags/", "refs/remotes/origin/", ""}) {
    git_object* found = nullptr;
    if (const int code = git.revparse_single(&found, repository, (kind + revision).c_str());
        code < 0) {
      // The reference may exist while its object is missing, which means a damaged clone.
      auto failure = git_failure(git, code);
      if (is_damage(failure.error())) return failure;
      continue;
    }
    const GitObjectPointer object(found);
    if (wanted.is_commit && hex_id_of(git, found) != revision) continue;
    git_object* commit = nullptr;
    if (git.object_peel(&commit, object.get(), GIT_OBJECT_COMMIT) < 0) continue;
    return GitObjectPointer(commit);
  }
  // A commit may be missing because the clone is damaged. Resolving HEAD checks for that.
  git_object* last = nullptr;
  if (const int code = git.revparse_single(&last, repository, "HEAD"); code < 0) {
    auto failure = git_failure(git, code);
    if (is_damage(failure.error())) return failure;
  }
  const GitObjectPointer unused(last);
  return fail(fmt::format("invalid revision {}", quote(revision)));
}

Result<GitClone::Update> check_out(const GitLibrary& git, git_repository* repository,
                                   const GitRevision& wanted, CheckoutBudget& budget) {
  TRY(const GitObjectPointer commit, find_commit(git, repository, wanted));
  TRY(budget.charge(git, repository, commit.get()));
  git_checkout_options options;
  git.checkout_options_init(&options, GIT_CHECKOUT_OPTIONS_VERSION);
  options.checkout_strategy = GIT_CHECKOUT_FORCE | GIT_CHECKOUT_REMOVE_UNTRACKED;
  if (const int code = git.checkout_tree(repository, commit.get(), &options); code < 0)
    return git_failure(git, code);
  const git_oid* id = git.object_id(commit.get());
  if (const int code = git.repository_set_head_detached(repository, id); code < 0)
    return git_failure(git, code);
  return GitClone::Update{.commit = hex_id_of(git, commit.get()), .fetched = {}};
}

// The maximum depth of nested repositories.
constexpr int submodule_depth_max = 10;

Result<> update_submodules(const GitLibrary& git, git_repository* repository,
                           const std::string& folder, const GitRevision& wanted, Progress& progress,
                           int depth);

// Checks out the commit that the outer repository refers to. It is only fetched if it is missing.
Result<> update_submodule(const GitLibrary& git, const std::string& folder,
                          const GitRevision& wanted, Progress& progress, int depth) {
  if (progress.is_abandoned()) return fail("given up");
  remove_locks(folder);
  auto repository = open(git, folder);
  if (!repository) repository = create(git, folder);
  if (!repository) return std::unexpected(repository.error());
  TRY(forget_settings(git, repository->get()));
  if (!find_commit(git, repository->get(), wanted)) {
    TRY(fetch(git, repository->get(), wanted, progress));
  }
  TRY(check_out(git, repository->get(), wanted, progress.budget));
  return update_submodules(git, repository->get(), folder, wanted, progress, depth + 1);
}

// Updates the submodules of the current commit. All of them are tried, and the first error is
// returned.
Result<> update_submodules(const GitLibrary& git, git_repository* repository,
                           const std::string& folder, const GitRevision& wanted, Progress& progress,
                           int depth) {
  if (depth > submodule_depth_max) return fail("submodules lie too deep in each other");
  TRY(const GitObjectPointer commit, find_commit(git, repository, wanted));
  TRY(const auto submodules, find_submodules(git, commit.get(), folder, wanted.repository));
  const std::string server = git_server_of(wanted.repository);
  Result<> result;
  for (const GitSubmodule& submodule : submodules) {
    const std::string its_server = git_server_of(submodule.url);
    // Authors of the repository must not get access to files of this machine or credentials of its
    // owner.
    GitRevision inner = its_server == server ? wanted : GitRevision{};
    inner.repository = submodule.url;
    inner.revision = submodule.commit;
    inner.is_commit = true;
    if (!wanted.mirror.empty()) inner.mirror = wanted.mirror + "/" + submodule.path;
    const bool is_local = its_server.empty() && !server.empty();
    auto updated =
        is_local ? fail("a folder of this machine")
                 : update_submodule(git, folder + "/" + submodule.path, inner, progress, depth);
    if (!updated && result)
      result = std::unexpected(std::move(updated).error().with_context(
          fmt::format("submodule {} from {}", submodule.path, shown(submodule.url))));
  }
  return result;
}

// Returns the path of the file that stores the URL from which the clone was last fetched.
std::string origin_file(const std::string& folder) { return folder + "/.git/alloy-origin"; }

Result<GitClone::Update> update_repository(const GitLibrary& git, git_repository* repository,
                                           const std::string& folder, const GitRevision& wanted,
                                           Progress& progress) {
  TRY(forget_settings(git, repository));
  const std::string origin = without_login(wanted.repository);
  const Result<> fetched = fetch(git, repository, wanted, progress);
  if (progress.is_abandoned()) return std::unexpected(fetched.error());
  const Result<std::string> last_origin = read_file(origin_file(folder));
  if (fetched) {
    if (!last_origin || *last_origin != origin)
      (void)replace_private_file(origin_file(folder), origin);
  } else if (last_origin && *last_origin != origin) {
    // The existing clone came from another repository, so its branches can't be used instead.
    return std::unexpected(Error(fetched.error()).with_context("fetching " + shown(origin)));
  }
  progress.budget = {};
  auto update = check_out(git, repository, wanted, progress.budget);
  if (update) {
    const auto inner = update_submodules(git, repository, folder, wanted, progress, /*depth=*/0);
    if (!inner && fetched) update->fetched = inner;
  }
  if (fetched) return update;
  Error why = Error(fetched.error()).with_context("fetching " + shown(origin));
  if (!update) return std::unexpected(std::move(why));
  update->fetched = std::unexpected(std::move(why));
  update->is_offline = true;
  return update;
}

// Returns the folder to which a clone is moved while a new clone replaces it.
std::string former_folder(const std::string& folder) { return folder + ".old"; }

// Makes a clone beside the folder, which it replaces once it is complete.
Result<GitClone::Update> make_anew(const GitLibrary& git, const std::string& folder,
                                   const GitRevision& wanted, Progress& progress) {
  const std::string aside = folder + ".new";
  Result<GitClone::Update> update;
  {
    TRY(const GitRepositoryPointer repository, create(git, aside));
    update = update_repository(git, repository.get(), aside, wanted, progress);
  }
  if (progress.is_abandoned()) return update;
  // A new clone that lacks a submodule must not replace an existing clone, which may have it.
  if (update && !update->fetched && open(git, folder))
    update = std::unexpected(update->fetched.error());
  std::error_code failed;
  if (update) {
    // The old clone is renamed, not removed, so that a whole clone exists if the machine fails.
    const std::string former = former_folder(folder);
    fs::remove_all(former, failed);
    if (!failed && fs::exists(folder)) fs::rename(folder, former, failed);
    if (!failed) fs::rename(aside, folder, failed);
    if (failed) update = fail(fmt::format("replacing {}: {}", folder, failed.message()));
    std::error_code ignored;
    if (!failed) fs::remove_all(former, ignored);
  }
  std::error_code ignored;
  if (!update) fs::remove_all(aside, ignored);
  return update;
}

bool is_damaged(const Result<GitClone::Update>& update) {
  if (!update) return is_damage(update.error());
  return !update->fetched && is_damage(update->fetched.error());
}

// Does the blocking part of an update. A clone that a power failure has damaged is cloned again,
// but kept until the new clone is complete, because the remote may be unreachable. libgit2 doesn't
// report all damage as such, so any failure leads to a new clone, unless it equals `last_failure`,
// which a new clone didn't fix.
Result<GitClone::Update> update_folder(const std::string& folder, const GitRevision& wanted,
                                       Progress& progress, std::string& last_failure) {
  TRY(const GitLibrary* git, git_library());
  std::error_code ignored;
  if (!fs::exists(folder, ignored)) fs::rename(former_folder(folder), folder, ignored);
  remove_locks(folder);
  Result<GitClone::Update> update;
  {
    const auto repository = open(*git, folder);
    if (!repository) return make_anew(*git, folder, wanted, progress);
    update = update_repository(*git, repository->get(), folder, wanted, progress);
  }
  if (progress.is_abandoned()) return update;
  const std::string failure = update ? "" : update.error().message();
  if (update) last_failure.clear();
  if (!is_damaged(update) && failure == last_failure) return update;
  auto renewed = make_anew(*git, folder, wanted, progress);
  if (!progress.is_abandoned() && !renewed && renewed.error().message() == failure)
    last_failure = failure;
  return renewed ? std::move(renewed) : std::move(update);
}

}  // namespace

struct GitClone::Work {
  std::atomic<bool> is_busy = false;
  std::atomic<int> abandoned_threads = 0;
  std::string last_failure;  // Only used by the thread that has set `is_busy`.
};

struct GitClone::Call {
  GitRevision wanted;
  Progress progress;
  Event done;
  std::optional<Result<Update>> result;  // Written before `done` is notified.
};

GitClone::GitClone(std::string folder)
    : folder_(std::move(folder)), work_(std::make_shared<Work>()) {}
GitClone::~GitClone() = default;

Task<Result<GitClone::Update>> GitClone::update(GitRevision wanted, StopToken stop,
                                                Duration silence_max) {
  const auto call = std::make_shared<Call>(wanted);
  // libgit2's sockets have no timeout, so each dead connection keeps its thread.
  constexpr int abandoned_threads_max = 32;
  if (work_->abandoned_threads >= abandoned_threads_max)
    call->progress.silence = Error("too many connections have been given up and not ended");
  Result<Update> update = co_await run(call, stop, silence_max);
  if (update || update.error().kind() != ErrorKind::timeout) co_return update;
  Result<Update> former =
      co_await update_offline(std::move(wanted), update.error(), std::move(stop));
  co_return former ? former : update;
}

Task<Result<GitClone::Update>> GitClone::update_offline(GitRevision wanted, Error reason,
                                                        StopToken stop) {
  const auto call = std::make_shared<Call>(std::move(wanted));
  call->progress.silence = std::move(reason);
  co_return co_await run(call, std::move(stop), git_silence_max);
}

Task<Result<GitClone::Update>> GitClone::run(std::shared_ptr<Call> call, StopToken stop,
                                             Duration silence_max) {
  if (work_->is_busy.exchange(true))
    co_return fail("the previous update has been given up, but has not ended");
  call->progress.hear();
  auto started = start_thread([call, folder = folder_, work = work_] {
    call->result = update_folder(folder, call->wanted, call->progress, work->last_failure);
    if (call->progress.is_abandoned())
      --work->abandoned_threads;
    else
      work->is_busy = false;
    call->done.notify();
  });
  if (!started) {
    work_->is_busy = false;
    co_return std::unexpected(std::move(started).error());
  }
  started->detach();

  while (true) {
    const Duration silence(Progress::now_ns() - call->progress.heard_at_ns);
    const Wake wake =
        co_await call->done.wait(stop, std::max<Duration>(silence_max - silence, 50ms));
    if (wake == Wake::notified) co_return *std::move(call->result);
    if (wake == Wake::stopped) break;
    // Local work on the clone reports no progress, so a shortened timeout doesn't apply to it.
    const bool is_local = call->progress.phase == Progress::Phase::local;
    const Duration limit = is_local ? std::max(silence_max, git_silence_max) : silence_max;
    if (Progress::now_ns() - call->progress.heard_at_ns >= limit.count()) break;
  }
  call->progress.is_given_up = true;
  if (call->progress.end_fetching(Progress::Phase::abandoned)) {
    ++work_->abandoned_threads;
    work_->is_busy = false;
  }
  if (stop.stop_requested()) co_return fail("stopped", ErrorKind::stopped);
  co_return fail(fmt::format("{} has not answered for {}", shown(call->wanted.repository),
                             format_duration(silence_max)),
                 ErrorKind::timeout);
}

}  // namespace alloy::runtime
