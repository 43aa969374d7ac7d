// Holds the state of a trial load: the nodes of the running graph, and the results of comparing the
// new nodes with them (see load_or_keep.h).
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "net/socket/dry_run_ports.h"
#include "runtime/graph/structure.h"
#include "runtime/reload/copy_services.h"
#include "runtime/reload/reload_effects.h"

namespace alloy::runtime {

class Module;

struct RunningNode {
  std::shared_ptr<Module> module;
  Member member;
};

// Returns null if no node of this kind has the id.
template <class Kind>
Kind* find_node(const RunningNodes& nodes, const std::string& global_id) {
  const auto found = nodes.find(global_id);
  return found == nodes.end() ? nullptr : dynamic_cast<Kind*>(found->second.member.node.get());
}

// Returns the nodes of a module and of all modules in it, except those that are switched off
// and haven't failed.
RunningNodes nodes_of(const std::shared_ptr<Module>& root);

// Returns the nodes that are switched off, also in modules.
RunningNodes switched_off_nodes_of(const std::shared_ptr<Module>& root);

// Adds the ids of the enclosing modules, since a module only notices a node's failure when it
// loads.
std::set<std::string> with_their_modules(std::set<std::string> ids);

// Returns the options for a silent trial copy of the component graph.
ControllerOptions options_for_copies(const ControllerOptions& running, Executor& executor,
                                     const Services& services);

// Returns paths such as "endpoint[0].url".
std::vector<std::string> differing_arguments(const ComponentType& type, const void* before,
                                             const void* after);

// While a load is committed, returns the content that the component's trial copy read with these
// arguments. Otherwise returns null.
std::shared_ptr<const void> prepared_reading(const Environment& environment,
                                             const std::string& global_id, const Schema& schema,
                                             const void* arguments);

// The folder is deleted together with this object.
struct PreparationFolder {
  const std::string path;
  ~PreparationFolder();
};

// Selects which changed imports a trial load tries. With `none`, it only tries other new texts.
enum class OfferedModules : unsigned char { all, not_refused, none };

// A Preparation is only used on the one thread that runs the trial load.
struct Preparation {
  struct PortWish {
    std::string component;  // This is the component's global id.
    net::DryRunPorts::RefusedBind bind;
  };

  const RunningNodes running;
  const RunningNodes switched_off = {};
  const std::unique_ptr<CopyServices> services;
  net::DryRunPorts& ports;
  std::unique_ptr<const PreparationFolder> folder;
  const std::string running_storage_path;
  // A new lock file may forbid modules that have already been fetched.
  const bool has_new_lock = false;
  const OfferedModules offered_modules = OfferedModules::all;
  const TextOffers texts;
  const bool excuses_old_failures = true;

  std::unique_ptr<net::KeptPorts> kept_ports = std::make_unique<net::KeptPorts>();
  Readings readings = {};
  InheritedExports inherited = {};  // Exports inherited from running components.
  bool lacks_exports = false;  // A new component, such as a discovery, only exports once it runs.
  bool has_changed_guard = false;
  // Text sources whose arguments the new texts change. A trial load doesn't know their next
  // content.
  std::set<std::string> changed_readers = {};
  ReloadEffects effects = {};
  std::set<std::string> excused = {};
  ModuleContents modules = {};
  std::vector<PortWish> port_wishes = {};
  std::set<std::string> yielding = {};  // These running components have ports that others need.
  // These are the ports that the components in `yielding` give up.
  std::vector<net::DryRunPorts::RefusedBind> handed_over = {};
  // The key is the name of the service's block.
  std::map<std::string, std::shared_ptr<const void>, std::less<>> service_arguments = {};

  template <class Kind>
  Kind* find_running(const std::string& global_id) const {
    return find_node<Kind>(running, global_id);
  }
  // Returns true if the running node has already failed with the same text and values, so the load
  // isn't to blame. The ports that the node asks for are then ignored too.
  bool excuse(const std::string& global_id, const Member& copy);
  // Tells whether the node is switched off in the running graph and its text and values are
  // unchanged. Errors in them then aren't blamed on this load.
  bool stands_by_unchanged(const std::string& global_id, const Member& copy) const;
  // Notes how the arguments of a running component would change. Returns whether they do.
  bool compare(const std::string& global_id, const ComponentType& type, const void* before,
               const void* after);
  // Completes the effects, once all copies are evaluated.
  void note_added_and_removed(const RunningNodes& copies);
  // Adds the ids of the nodes whose values the nodes in `ids` use, directly or indirectly.
  std::set<std::string> with_used_values(std::set<std::string> ids,
                                         const RunningNodes& copies) const;
  // Like with_used_values(), but returns only the ids that are in `texts`.
  std::set<std::string> texts_used_by(std::set<std::string> ids, const RunningNodes& copies) const;
  bool tries_only_texts() const { return offered_modules == OfferedModules::none; }
  // Records a changed authentication setting, since refusing the change would keep the old password
  // valid. `before` may be null.
  void note_changed_guard(const Schema& schema, const void* before, const void* after);
  // Tells whether new file contents apply despite a failed trial, as they may revoke a password.
  bool may_revoke_password(const RunningNodes& copies) const;
  // Returns the servers' authenticators that would start to refuse all clients. It returns none if
  // only a watched text such as a file changes, since that may be meant to revoke a password.
  std::set<std::string> new_lockouts(const RunningNodes& copies) const;
  // Leaves out the failures that the yet unknown next content of a file or an import might fix.
  std::set<std::string> certain_failures(std::set<std::string> failing,
                                         const RunningNodes& copies) const;
  bool keeps(const std::string& global_id) const;
  // Returns the folder of a new component if it can't be made. The copy then gets this folder
  // instead of its own, so that it fails exactly if the component would.
  std::optional<std::string> impossible_folder_of(const std::string& global_id) const;
  // Collects the errors, queue readers and refused ports from building a trial copy. Fails on any
  // error other than a port that is in use.
  Result<> review_copy(const std::string& global_id);
};

}  // namespace alloy::runtime
