// A node of the graph: a block of the configuration that is evaluated, and what came out of it.
//
// A node lives as long as reloads keep a block of its name and kind; what changes with each load
// (its text, its references) is its Binding.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/current.h"
#include "base/executor.h"
#include "base/metrics.h"
#include "component/directory.h"
#include "component/file_snapshot.h"
#include "component/health.h"
#include "runtime/graph/declares.h"
#include "runtime/graph/searchable_scope.h"
#include "runtime/outcome.h"
#include "schema/guards/guards_in_text.h"
#include "syntax/ast.h"
#include "values/same_value.h"

namespace alloy::runtime {

// equal() is deleted here, because the graph must use is_same() to detect changes.
bool equal(const Value& left, const Value& right) = delete;

class Module;
class Node;
using NodePointer = std::shared_ptr<Node>;

// The module a node is in, as the node sees it. From any thread.
class NodeOwner {
 public:
  virtual ~NodeOwner() = default;
  // Called when the node's value, or the components that can be declared with it, have changed.
  virtual void node_changed(Node& node) = 0;
  // Called when the node needs another evaluation, although no value has changed.
  virtual void node_due(Node& node) = 0;
};

// The singleton settings that a block passes down to the blocks inside it.
struct SingletonContext {
  bool is_inside = false;  // The block is a singleton, or is inside one.
  // The components that the singletons must run together with (cluster/offers.h), or null.
  std::shared_ptr<const std::vector<uint64_t>> group = nullptr;
  // The block runs on all cluster nodes, but only gets data from the components in `group`.
  bool is_follower = false;
};

// The context of an evaluation.
struct BlockContext {
  // Null if the configuration has no such block, and defaults apply.
  const syntax::BlockStatement* block;
  // The node of a local value has an attribute instead of a `block`.
  const syntax::AttributeStatement* attribute = nullptr;
  syntax::FilePointer file;
  std::shared_ptr<const SearchableScope> scope;
  DeclareScopePointer declares;
  ObjectPointer arguments;  // The arguments from the user of the module; null at the root.
  Occasion occasion = Occasion::load;
  SingletonContext singleton = {};
  std::shared_ptr<EvaluationBudget> budget;
  // Stops the sources that send to the node. Null unless all nodes are being evaluated.
  std::function<Task<>()> stop_senders = nullptr;
  FileSnapshotPointer files = nullptr;  // The file snapshot; only set in a full evaluation.
  bool is_sketch = false;               // Values may be unknown (sketch/unknown.h).

  Evaluation evaluation() const { return {*scope, file->name(), *budget}; }
  // Between loads, a failing value doesn't close a server that deliberately has no authentication.
  GuardsInText::Switch wanted_guards() const {
    return occasion == Occasion::load ? GuardsInText::Switch::in_doubt : GuardsInText::Switch::on;
  }
};

// A running node.
struct NodeTask {
  StopSource stop;
  // Set when the node reports its end, so that it can start again. Guarded by the module's mutex.
  bool has_ended = false;
  std::atomic<bool> is_done = false;  // The task has ended and released its references to the node.
  Event done;
};

// The module's information about a node. Guarded by the module's mutex.
struct NodeSchedule {
  uint64_t changed_at = 0;    // When value() last changed, by the module's logical clock.
  uint64_t evaluated_at = 0;  // When the last evaluation began.
  SteadyTime requested_at{};  // When a changed dependency last requested an evaluation.
  bool is_busy = false;       // An evaluation outside of a load is under way.
  bool is_pending = false;    // Another evaluation is needed after the current one.
  Duration retry_delay{};     // The delay before a temporarily failed evaluation is retried.
  bool is_retrying = false;
  bool is_postponed = false;  // A full evaluation skipped the node; see find_postponed().
  bool is_waiting = false;    // The last evaluation needed an export that is missing.
  // An evaluation failed temporarily before the module ran, so it is retried at the start.
  bool is_retried_at_start = false;
  // Why the old block is disabled until the next load, e.g. its new version adds authentication.
  std::string shut_reason;
  std::shared_ptr<NodeTask> task;  // Null if the node isn't started.
};

// Says why the last evaluation of a node has failed.
struct NodeFailure {
  Health health;
  // The root cause. A node that waits for a failed node has the message of the first failure.
  std::string cause;
};

class Node : public std::enable_shared_from_this<Node> {
 public:
  // Determines the words in which a failure is reported.
  enum class Kind : unsigned char { component, config_block, service, local };

  Node(Kind kind, std::string_view name, std::string_view label, std::weak_ptr<NodeOwner> owner);
  virtual ~Node() = default;
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  Kind kind() const { return kind_; }
  // Returns the block's name, such as "prometheus.scrape".
  std::string_view name() const { return std::string_view(id_).substr(0, name_size_); }
  // Returns the block's label, which may be empty.
  std::string_view label() const {
    return std::string_view(id_).substr(std::min(name_size_ + 1, id_.size()));
  }
  // Returns the block's id, such as "prometheus.scrape.a".
  const std::string& id() const { return id_; }
  // Returns the id split at its dots, which is how expressions refer to the node.
  std::vector<std::string_view> path() const;

  // Brings the node up to date with its block. It is never called concurrently for one node.
  virtual Task<Outcome> evaluate(BlockContext context) = 0;
  // Is called with a block that has failed. Each server in the node that lacks one of the block's
  // access settings refuses clients from now on. Returns the reason, or "" if none has to.
  virtual Task<std::string> shut_for_new_guards(BlockContext) { co_return ""; }
  // Returns the value for expressions. If there is none, not even the name exists. Thread-safe.
  virtual std::optional<Value> value() const { return std::nullopt; }
  // Tells whether an export (any, if the name is empty) was never set because the node has failed.
  // Unlike an empty export, it keeps dependent blocks from being evaluated. Thread-safe.
  virtual bool lacks_export(std::string_view) const { return false; }

  // A node that failed in the middle of a swap still has its old configuration, so nothing is
  // evaluated with its exports until it has succeeded. Thread-safe.
  bool is_left_behind() const { return is_left_behind_; }
  void set_left_behind(bool is_left_behind) {
    if (is_left_behind_.exchange(is_left_behind) && !is_left_behind) notify_changed();
  }

  // Tells whether expressions can refer to the node.
  virtual bool is_visible() const { return false; }
  // Tells whether the API lists the node as a component.
  virtual bool is_component() const { return false; }
  // Tells whether the node is started and stopped, and counted by
  // alloy_component_controller_running_components.
  virtual bool is_started() const { return false; }
  // Tells whether the node only stands for its dependencies, so that their changes count as its
  // own.
  virtual bool is_transparent() const { return false; }

  // Tells whether the node can be started, because an evaluation has succeeded at least once.
  virtual bool is_ready() const { return true; }
  // Works until asked to stop. Only called if is_started(), after the first load has succeeded.
  virtual Task<> run(StopToken stop);
  // Tells whether run() has anything to do.
  virtual bool has_task() const { return false; }
  // Releases what evaluations have created. If run() was started, this is called after its end.
  virtual Task<> close();
  // Tells whether the node's lifecycle block says that it mustn't run. Thread-safe.
  bool is_switched_off() const { return is_switched_off_; }
  void toggle_switch() {
    is_switched_off_ = !is_switched_off_;
    notify_changed();
  }
  // Drops what evaluations have built, after the node was switched off and closed.
  virtual void discard(WallTime) {}
  // Returns the strand on which run() is started.
  virtual AnyExecutor strand() const = 0;

  // Returns the node's worst known health. This and the following functions are thread-safe.
  virtual Health health() const;
  virtual std::vector<Health> health_history() const { return {}; }
  virtual HealthState health_state() const { return health().state; }
  virtual bool has_only_outage() const { return false; }
  virtual void evaluated(const Outcome&, WallTime) {}
  virtual void started(WallTime) {}
  // Records the end of run(). The error text is empty if run() returned normally.
  virtual void ended(std::string_view, WallTime) {}
  // Adds the node's details for the API. The body holds the statements of its block.
  virtual void describe(ComponentInfo&, syntax::Body) const {}
  virtual void collect_metrics(MetricSink&) const {}
  // Returns the slot for the content of an import; null for all other nodes.
  virtual std::shared_ptr<ImportSlot> import_slot() const { return nullptr; }
  // Returns the modules that the node contains.
  virtual std::vector<std::shared_ptr<Module>> modules() const { return {}; }
  // Returns the module of a foreach item; null for all other names and nodes.
  virtual std::shared_ptr<Module> item_named(std::string_view) const { return nullptr; }

  NodeSchedule schedule;
  Current<NodeFailure> failure;  // The last evaluation's error; null if it succeeded.
  // The nodes that the last successful evaluation referred to. This node may still send to them.
  Current<std::vector<std::weak_ptr<const Node>>> used_nodes;

 protected:
  // Tells the module that value() or the declares behind it have changed.
  void notify_changed();
  // Asks the module to evaluate the node again.
  void notify_due();

 private:
  const Kind kind_;
  std::atomic<bool> is_switched_off_ = false;
  std::atomic<bool> is_left_behind_ = false;
  const std::string id_;  // Name and label are views of the id, to save memory with many nodes.
  const size_t name_size_;
  const std::weak_ptr<NodeOwner> owner_;
};

}  // namespace alloy::runtime
