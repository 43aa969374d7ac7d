// Loads a configuration as a whole or not at all (--config.on-failure=keep).
//
// The text is first loaded into a second graph, which never runs and which no data meets. Its nodes
// borrow the exports of running components whose arguments stay, and build a copy of the others. A
// failure there refuses the load, and there is nothing to undo. Otherwise, the text is loaded into
// the running graph in the usual way.
#pragma once

#include <expected>
#include <memory>

#include "runtime/module.h"
#include "runtime/reload/preparation.h"

namespace alloy::runtime {

struct Refusal {
  ModuleFailure failure;
  // Otherwise, the new configuration runs. A server or a file has changed since it was prepared.
  bool is_former_kept = true;
};

// One load at a time.
class LoadOrKeep {
 public:
  // The environment is that of the running graph, and outlives this.
  explicit LoadOrKeep(Environment& environment) : environment_(environment) {}

  struct Next {
    ModuleContent content;
    // It is null unless the lock file has changed, and takes effect with the configuration.
    std::shared_ptr<ModuleLock> new_lock;
    bool is_text_new = true;
    std::optional<StopToken> stop = {};  // Only a plan has one, in place of the program's.
  };
  Task<std::expected<void, Refusal>> load(std::shared_ptr<Module> root, Next next);

  using Prepared = std::expected<std::unique_ptr<Preparation>, ModuleFailure>;
  // This is the first half of load(), which changes nothing.
  Task<Prepared> prepare(std::shared_ptr<Module> root, Next next);

 private:
  Task<Prepared> prepare_once(std::shared_ptr<Module> root, Next next,
                              RefusedModules refused_modules);

  Environment& environment_;
  std::unique_ptr<Executor> executor_;  // The copies live on it. It is made at the first reload.
};

}  // namespace alloy::runtime
