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

  // `new_lock` is null unless the lock file has changed. It takes effect with the configuration.
  Task<std::expected<void, Refusal>> load(std::shared_ptr<Module> root, ModuleContent next,
                                          ModuleLock* new_lock);

 private:
  Environment& environment_;
  std::unique_ptr<Executor> executor_;  // The copies live on it. It is made at the first reload.
};

}  // namespace alloy::runtime
