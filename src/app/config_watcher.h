// --config.watch: asks for a reload when the configuration's files have a new content.
#pragma once

#include <atomic>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/task.h"
#include "runtime/config_source.h"
#include "syntax/source.h"

namespace alloy::app {

// Tells whether the files have lost the `http` block that remember_server_block() recorded.
bool has_lost_server_block(std::span<const syntax::SourcePointer> files,
                           const std::string& storage_path);

// Refuses a configuration that would lose the HTTP server's authentication or TLS because one of
// its files is only half written. Blocks.
Result<> check_server_block(const runtime::ConfigSource& next,
                            std::span<const syntax::SourcePointer> in_force,
                            const std::string& storage_path);
// A writer that failed before a start may have emptied the file that had the `http` block. This
// gives that file a block which refuses everybody, and returns a warning if so. It fails if that
// block had TLS, which nothing can stand in for. Blocks.
Result<std::string> shut_emptied_server_block(runtime::ConfigSource& first,
                                              const std::string& storage_path);
// Stores what the two functions above need at the next start. Blocks, and returns warnings.
std::vector<std::string> remember_server_block(std::span<const syntax::SourcePointer> in_force,
                                               const std::string& storage_path);

class ConfigWatcher {
 public:
  struct Options {
    std::string path;       // The configuration's file or folder.
    std::string lock_file;  // The path is empty if there is no lock file.
    Executor& executor;
    Clock& clock;
    Logger logger;
    Event& reload_requested;
    std::function<std::vector<syntax::SourcePointer>()> files_in_force;
    std::function<uint64_t()> tried_changes;  // See Controller::tried_changes().
  };

  explicit ConfigWatcher(Options options) : options_(std::move(options)) {}

  // Remembers the present content. It comes before the first load, so that no change is missed.
  Task<> begin();
  // A server that shut_emptied_server_block() has shut refuses requests for a reload too, so its
  // files are watched even without --config.watch.
  enum class Watching : unsigned char { always, while_server_is_shut };
  Task<> run(Watching watching, StopToken stop);

  // Says whether the last load was refused for a reason outside of the files, such as a file that
  // `local.file` doesn't find yet. It may be called from any thread.
  // Any other refusal may be due to a module or a text whose new version is yet to come.
  enum class Retry : unsigned char { useless, after_a_change, may_help };
  void loaded(Retry retry) { retry_ = retry; }

 private:
  struct Contents {
    std::string hash;  // The hash of the files' contents, or of the error from reading them.
    std::vector<std::string> files_without_blocks = {};
    bool is_empty = false;
    bool configures_server = false;
    bool has_writer = false;

    bool operator==(const Contents&) const = default;
  };

  Task<Contents> read() const;
  bool is_server_shut() const;
  bool may_be_unfinished(const Contents& contents) const;
  Task<Contents> wait_for_writer(Contents written, StopToken stop);
  bool is_retry_due();
  void request_reload(const Contents& contents, std::string_view why);

  const Options options_;
  Contents seen_;
  std::atomic<Retry> retry_ = Retry::useless;
  Duration retry_pause_{};
  SteadyTime requested_at_;
  uint64_t changes_at_request_ = 0;
};

}  // namespace alloy::app
