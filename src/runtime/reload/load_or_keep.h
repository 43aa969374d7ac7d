// Loads a configuration as a whole or not at all (--config.on-failure=keep).
//
// The text is first loaded into a second graph, which never runs and receives no data. Its nodes
// borrow the exports of running components whose arguments are unchanged, and build trial copies of
// the other components. A failure there refuses the load, and there is nothing to undo. Otherwise,
// the text is loaded into the running graph, whose readers and imports take what their copies have
// read (Reading).
#pragma once

#include <expected>
#include <memory>

#include "runtime/module.h"
#include "runtime/reload/preparation.h"

namespace alloy::runtime {

struct Refusal {
  ModuleFailure failure;
  // If this is false, the new configuration runs despite the failure, which arose because
  // something that only a component's update() reads, such as a certificate, changed meanwhile.
  bool is_former_kept = true;
};

// Only one load may be in progress at a time.
class LoadOrKeep {
 public:
  // `environment` belongs to the running graph, and must outlive this object.
  explicit LoadOrKeep(Environment& environment) : environment_(environment) {}

  struct Next {
    ModuleContent content;
    // The new module lock is null unless the lock file has changed. It takes effect together with
    // the configuration.
    std::shared_ptr<ModuleLock> new_lock;
    bool is_text_new = true;
    // Replaces the program's stop token. It is only set if the trial needn't be followed by a load.
    std::optional<StopToken> stop = {};
    // If set, the trial load fails when another text changes authentication (giving_way.h).
    std::optional<TextOffers> gives_way_beyond = {};
    OfferedModules offered_modules = OfferedModules::all;
    TextOffers texts = {};
  };
  Task<std::expected<void, Refusal>> load(std::shared_ptr<Module> root, Next next);
  // Accepts or refuses each offered text. Returns whether a refused one may succeed on a retry.
  Task<bool> decide_texts(std::shared_ptr<Module> root, ModuleContent in_force, TextOffers texts,
                          OfferedModules modules = OfferedModules::none);

  using Prepared = std::expected<std::unique_ptr<Preparation>, ModuleFailure>;
  // Does the first half of load(): it tries the configuration without changing anything.
  Task<Prepared> prepare(std::shared_ptr<Module> root, Next next);

 private:
  Task<Prepared> prepare_once(std::shared_ptr<Module> root, Next next);
  Task<Prepared> prepare_with_modules(std::shared_ptr<Module> root, Next next);
  Task<Prepared> prepare_with_texts(std::shared_ptr<Module> root, Next next, Prepared prepared);
  Task<std::expected<void, Refusal>> commit(std::shared_ptr<Module> root, Next next,
                                            std::unique_ptr<Preparation> preparation);

  Environment& environment_;
  // The trial copies run on this executor, which is created at the first reload.
  std::unique_ptr<Executor> executor_;
  int interruptions_in_a_row_ = 0;
};

}  // namespace alloy::runtime
