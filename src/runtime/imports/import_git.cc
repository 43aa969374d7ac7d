// import.git: the module is a file or folder of a Git repository that is pulled from time to time.
#include <array>
#include <filesystem>

#include "base/formats/url_credentials.h"
#include "base/mutex.h"
#include "base/text.h"
#include "runtime/async_lock.h"
#include "runtime/graph/blocks.h"
#include "runtime/imports/git_clone.h"
#include "runtime/imports/import_source.h"
#include "runtime/imports/module_lock.h"
#include "values/secret.h"

namespace alloy::runtime {
namespace {

namespace fs = std::filesystem;

struct GitBasicAuth {
  std::string username;
  Secret password;

  static constexpr auto schema() {
    return fields(
        required<&GitBasicAuth::username>("username", "Name of the user."),
        required<&GitBasicAuth::password>("password", "The password that clients must send."));
  }
};

struct GitSshKey {
  std::string username;
  Secret key;
  std::string key_file;
  Secret passphrase;

  static constexpr auto schema() {
    return fields(required<&GitSshKey::username>("username", "Name of the user."),
                  optional<&GitSshKey::key>("key", "Private key."),
                  optional<&GitSshKey::key_file>("key_file", "Path of the private key."),
                  optional<&GitSshKey::passphrase>("passphrase", "Passphrase of the private key."));
  }
};

constexpr std::array<std::string_view, 5> special_references = {"HEAD", "FETCH_HEAD", "ORIG_HEAD",
                                                                "MERGE_HEAD", "CHERRY_PICK_HEAD"};

struct GitImport {
  std::string repository;
  std::string revision = "main";
  std::string path;
  Duration pull_frequency = 1min;
  std::optional<GitBasicAuth> basic_auth;
  std::optional<GitSshKey> ssh_key;

  static constexpr auto schema() {
    return fields(
        required<&GitImport::repository>("repository", "URL of the repository."),
        optional<&GitImport::revision>("revision", "Branch, tag or commit."),
        required<&GitImport::path>("path",
                                   "Path of the module's file or folder in the repository."),
        optional<&GitImport::pull_frequency>("pull_frequency", "How often to pull the repository."),
        block<&GitImport::basic_auth>("basic_auth", "Authenticates with a user name and password."),
        block<&GitImport::ssh_key>("ssh_key", "Authenticates with an SSH key."));
  }

  Result<> validate() const {
    if (std::ranges::find(special_references, revision) != special_references.end())
      return fail(
          "revision cannot be a special git reference such as HEAD, FETCH_HEAD, ORIG_HEAD, "
          "MERGE_HEAD, or CHERRY_PICK_HEAD");
    if (pull_frequency < Duration::zero()) return fail("pull_frequency must not be negative");
    return {};
  }

  GitRevision wanted() const {
    GitRevision wanted{.repository = repository, .revision = revision};
    if (basic_auth) {
      wanted.username = basic_auth->username;
      wanted.password = basic_auth->password.value;
    } else if (ssh_key) {
      wanted.username = ssh_key->username;
      wanted.ssh_key = ssh_key->key.value;
      wanted.ssh_key_file = ssh_key->key_file;
      wanted.ssh_passphrase = ssh_key->passphrase.value;
    }
    return wanted;
  }
};

GitRevision at_commit(GitRevision wanted, std::string commit) {
  wanted.revision = std::move(commit);
  wanted.is_commit = true;
  return wanted;
}

// A repository's symbolic links and a path's ".." must not lead to other files of this machine.
Result<> check_inside(const fs::path& folder, const fs::path& path) {
  std::error_code failed;
  const fs::path real = fs::canonical(path, failed);
  if (failed) return fail(fmt::format("stat {}: no such file or directory", path.string()));
  const fs::path inside = real.lexically_relative(fs::canonical(folder, failed));
  if (failed || inside.empty() || *inside.begin() == "..")
    return fail(fmt::format("{} leads out of the repository", path.string()), ErrorKind::invalid);
  return {};
}

Result<ConfigSource> read_inside(const std::string& folder, const std::string& path) {
  const fs::path whole = (fs::path(folder) / fs::path(path).relative_path()).lexically_normal();
  TRY(check_inside(folder, whole));
  std::error_code failed;
  if (fs::is_directory(whole, failed)) {
    for (const auto& entry : fs::directory_iterator(whole, failed)) {
      if (entry.path().extension() != ".alloy") continue;
      TRY(check_inside(folder, entry.path()));
    }
  }
  TRY(auto content, read_config(whole.string()));
  content.module_path = folder;
  return content;
}

// Clones made in a trial load outlive its other folders, since the real reload fetches from them.
const std::string& folder_for_clones(const Environment& environment) {
  return environment.preparation != nullptr ? environment.preparation->folder->path
                                            : environment.options.storage_path;
}

class GitSource final : public ImportSource {
 public:
  GitSource(const std::string& id, Environment& environment)
      : id_(id),
        environment_(environment),
        clone_(fmt::format("{}/{}/repo", folder_for_clones(environment), id)),
        next_clone_(fmt::format("{}/{}/next", environment.options.storage_path, id)) {}

  Task<std::expected<ConfigSource, Failure>> evaluate(BlockContext context) override {
    auto arguments = decode_import<GitImport>(context);
    if (!arguments) co_return std::unexpected(std::move(arguments).error());
    // The other changes of a reload mustn't wait long for a module that is there already.
    const Duration silence_max = has_pulled(*arguments) ? 5s : git_silence_max;
    const auto hold = co_await pulling_.lock(AsyncLock::Mode::exclusive);
    auto content = co_await pull(*arguments, environment_.options.stop, silence_max);
    if (!content) {
      Failure failure = Failure::whole("updating component: " + content.error().message());
      failure.may_pass = true;
      co_return std::unexpected(std::move(failure));
    }
    note_content(environment_, id_, *arguments, *content);
    {
      MutexLock lock(mutex_);
      arguments_ = *std::move(arguments);
      is_changed_ = true;
    }
    changed_.notify();
    co_return *std::move(content);
  }

  Task<> run(std::function<Task<>(ConfigSource)> on_content,
             std::function<void(const Error&)> on_error, StopToken stop) override {
    while (!stop.stop_requested()) {
      const auto [arguments, trouble] = current();
      if (trouble) on_error(*trouble);
      const Duration pause =
          arguments.pull_frequency > Duration::zero() ? arguments.pull_frequency : Duration::max();
      const Wake wake = co_await changed_.wait(stop, pause);
      if (wake == Wake::stopped) break;
      if (wake == Wake::notified) continue;
      auto content = co_await poll(arguments, stop);
      // If the arguments changed during the pull, their evaluation has already fetched newer
      // content.
      if (stop.stop_requested() || is_changed()) continue;
      if (content)
        co_await on_content(*std::move(content));
      else
        on_error(content.error());
    }
  }

  Task<Result<ConfigSource>> install(ConfigSource content) override {
    if (content.module_path != next_clone_.folder()) co_return content;
    const auto hold = co_await pulling_.lock(AsyncLock::Mode::exclusive);
    const GitImport arguments = present_arguments();
    if (content.commit != installed_commit_ || !is_installed_whole_) {
      // The commit of a reload mustn't fail, so it doesn't depend on the remote.
      GitRevision wanted = at_commit(arguments.wanted(), content.commit);
      wanted.mirror = next_clone_.folder();
      CO_TRY(const auto update,
             co_await clone_.update(std::move(wanted), environment_.options.stop));
      installed_commit_ = update.commit;
      is_installed_whole_ = update.fetched.has_value();
    }
    co_return co_await read_module(&clone_, arguments.path, content.commit);
  }

  bool is_remote() const override { return true; }

 private:
  // A poll that has waited for an evaluation must not check the former revision out again.
  Task<Result<ConfigSource>> poll(GitImport arguments, StopToken stop) {
    const auto hold = co_await pulling_.lock(AsyncLock::Mode::exclusive);
    if (is_changed()) co_return fail("the arguments have changed");
    co_return co_await pull(std::move(arguments), std::move(stop), git_silence_max);
  }

  // Returns the newest available content. If the fetch fails but a clone exists, the error is
  // stored in `trouble_` and the clone is used. The caller holds `pulling_`.
  Task<Result<ConfigSource>> pull(GitImport arguments, StopToken stop, Duration silence_max) {
    ModuleLock* const module_lock = environment_.options.module_lock;
    const ModuleOrigin origin{hide_url_credentials(arguments.repository), arguments.revision,
                              arguments.path};
    GitRevision wanted = arguments.wanted();
    if (module_lock != nullptr) {
      CO_TRY(const auto locked, module_lock->find(origin));
      if (locked) wanted.revision = locked->commit;
      wanted.is_commit = locked.has_value();
    }
    if (const auto prepared = prepared_content(environment_, id_, arguments)) {
      wanted = at_commit(std::move(wanted), prepared->commit);
      wanted.mirror = prepared->module_path;
    }
    const bool keeps_apart = environment_.options.keeps_on_failure && !installed_commit_.empty();
    GitClone* clone = keeps_apart ? &next_clone_ : &clone_;
    auto updated = co_await clone->update(wanted, stop, silence_max);
    const bool is_same_revision = !wanted.is_commit && wanted == present_arguments().wanted();
    // Until a fetch succeeds, `next_clone_` is left over from an earlier process, and may be
    // outdated.
    has_fetched_next_ |= keeps_apart && updated && !updated->is_offline;
    if (keeps_apart && (!updated || (!has_fetched_next_ && is_same_revision))) {
      const Error reason = updated ? updated->fetched.error() : updated.error();
      if (is_same_revision) wanted = at_commit(std::move(wanted), installed_commit_);
      clone = &clone_;
      auto former = co_await clone_.update_offline(wanted, reason, stop);
      updated = former ? std::move(former) : std::unexpected(reason);
    }
    CO_TRY(const auto update, std::move(updated));
    if (clone == &clone_) {
      installed_commit_ = update.commit;
      is_installed_whole_ = update.fetched.has_value();
    }
    auto content = co_await read_module(clone, arguments.path, update.commit);
    if (content && module_lock != nullptr)
      CO_TRY(module_lock->admit(origin, *content, update.commit));
    MutexLock lock(mutex_);
    trouble_.reset();
    if (!update.fetched)
      trouble_ = Error(update.fetched.error()).with_context("failed to update repository");
    co_return content;
  }

  Task<Result<ConfigSource>> read_module(const GitClone* clone, std::string path,
                                         std::string commit) {
    CO_TRY(ConfigSource content,
           co_await run_blocking(environment_.options.executor.blocking(),
                                 [&] { return read_inside(clone->folder(), path); }));
    content.commit = std::move(commit);
    co_return content;
  }

  GitImport present_arguments() {
    MutexLock lock(mutex_);
    return arguments_;
  }
  std::pair<GitImport, std::optional<Error>> current() {
    MutexLock lock(mutex_);
    is_changed_ = false;
    return {arguments_, trouble_};
  }
  // A new lock file may name a commit that the clone lacks.
  bool has_pulled(const GitImport& arguments) {
    MutexLock lock(mutex_);
    return arguments_.wanted() == arguments.wanted() &&
           (environment_.options.module_lock == nullptr || trouble_);
  }
  bool is_changed() {
    MutexLock lock(mutex_);
    return is_changed_;
  }

  const std::string id_;
  Environment& environment_;
  GitClone clone_;
  // With --config.on-failure=keep, new commits come here until they are accepted. Running
  // components read the files in `clone_`, and so does a start without the network.
  GitClone next_clone_;
  AsyncLock pulling_;
  // The next two members describe the checkout in `clone_`. `pulling_` guards them.
  std::string installed_commit_;
  bool is_installed_whole_ = false;  // After a failed fetch, a submodule may be missing.
  bool has_fetched_next_ = false;    // Guarded by `pulling_`.
  Event changed_;
  Mutex mutex_;
  GitImport arguments_ GUARDED_BY(mutex_);
  bool is_changed_ GUARDED_BY(mutex_) = false;
  std::optional<Error> trouble_ GUARDED_BY(mutex_);
};

}  // namespace

const Schema& import_git_schema() { return schema_of<GitImport>; }

std::unique_ptr<ImportSource> make_git_import(const std::string& id, Environment& environment) {
  return std::make_unique<GitSource>(id, environment);
}

}  // namespace alloy::runtime
