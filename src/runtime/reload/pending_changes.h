// Decides which of the new texts and modules a controller applies next, and which have to wait.
//
// Whatever lies in one mount (component/file_snapshot.h) is of one generation. So a text goes
// together with the blocks that have changed with it (outdated_blocks.h), and waits for the reload
// if the configuration has changed.
#pragma once

#include <optional>

#include "runtime/reload/text_changes.h"

namespace alloy::runtime {

// Only export_lone_texts() may be called without the controller's lock for loads.
class PendingChanges {
 public:
  // `environment` must outlive this object.
  explicit PendingChanges(Environment& environment) : environment_(environment) {}

  // Sets Environment::files while the result lives, which the next three methods require.
  [[nodiscard]] std::shared_ptr<void> take_snapshot();
  Task<Result<ConfigSource>> read_config(std::string path);
  // Returns all new texts, since any of them may belong to the next configuration.
  Task<TextOffers> for_load(std::shared_ptr<Module> root, StopToken stop);
  // Returns what can be applied now.
  Task<TextChange> take(std::shared_ptr<Module> root, StopToken stop);
  // Tells whether take() has left something out, and has to be called again after the pause.
  bool has_waiting() const { return has_waiting_; }
  static constexpr Duration retry_pause = std::chrono::milliseconds(500);

  // The next two methods are for controllers without --config.on-failure=keep.
  static Task<> apply(std::shared_ptr<Module> root, TextChange change);
  bool export_lone_texts(const std::shared_ptr<Module>& root) const;

 private:
  std::set<std::string> mounts_with_blocks(const RunningNodes& all) const;
  Task<TextOffers> settle(std::shared_ptr<Module> root, std::set<std::string> readers,
                          StopToken stop);
  Task<bool> awaits_reload();
  bool may_wait(std::optional<SteadyTime>& since, Duration limit) const;

  Environment& environment_;
  std::string config_path_;
  std::set<std::string> config_files_;  // Excludes files converted from other formats.
  std::string config_hash_;  // With this config hash, changed files needn't await a reload.
  std::optional<SteadyTime> awaits_reload_since_;
  std::optional<SteadyTime> awaits_server_since_;
  bool has_waiting_ = false;
};

}  // namespace alloy::runtime
