// One graph of nodes and what keeps it going: the root, and everything that is built like it (the
// inside of a custom component, a child of a foreach, the content of an import).
//
// Two things happen to a module. A load replaces its structure: it is built and checked aside, its
// nodes are evaluated in order, and it takes over. A change of a node's value makes those that
// directly depend on it be evaluated again, each with at most one evaluation running and one
// waiting. A load waits for such evaluations and keeps them waiting meanwhile.
//
// A change that switches a component on or off is treated like a load of the same structure. Its
// users then let go of it before it stops, and only ask for it once it is there.
#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/task.h"
#include "component/directory.h"
#include "net/socket/kept_ports.h"
#include "runtime/async_lock.h"
#include "runtime/environment.h"
#include "runtime/graph/structure.h"
#include "runtime/module_metrics.h"

namespace alloy {
class Span;
struct TraceContext;
}  // namespace alloy

namespace alloy::runtime {

class SingletonElection;
struct UpdateOrder;

struct ModuleOptions {
  std::string id;  // Joined by "/" from those of the modules around it; empty at the root.
  ModuleKind kind = ModuleKind::root;
  // The values of the export blocks, whenever they change.
  std::function<void(ObjectPointer)> on_exports = {};
  // Called when the available declarations have changed other than by a load.
  std::function<void()> on_declares = {};
};

struct ModuleFailure {
  bool is_structure = false;  // Nothing was changed. Otherwise some of the nodes have failed.
  syntax::Diagnostics diagnostics;
  bool may_pass = false;
  bool is_hopeless = false;  // No further module should be tried in this load.
};

class Module final : public NodeOwner, public std::enable_shared_from_this<Module> {
 public:
  static std::shared_ptr<Module> create(Environment& environment, ModuleOptions options);
  ~Module() override;

  const std::string& id() const { return options_.id; }

  // Applies a text. What is running and has not changed is left alone.
  Task<std::expected<void, ModuleFailure>> load(ModuleContent content);
  // Runs the nodes from now on, also those of later loads. Again: no effect.
  Task<> start();
  // Stops whatever runs, those that use others first, and ends everything else. Final.
  Task<> stop();
  // Stops a component and destroys it, so that its ports are free. The next load builds it again.
  Task<> stop_for_rebuilding(NodePointer node);

  // Whether /metrics has the metrics of the module and of what is inside it; at first it has them.
  void show_metrics(bool is_shown) { has_metrics_ = is_shown; }

  // The present structure; null before the first load. From any thread, as everything below.
  StructurePointer structure() const;
  std::vector<ComponentInfo> components() const;
  std::vector<std::string> unhealthy_components() const;
  std::optional<ComponentInfo> component(std::string_view local_id) const;
  bool has_component(std::string_view local_id) const;
  std::optional<ComponentValues> values_of(std::string_view local_id) const;
  // Returns this module or one inside it by its id, or null.
  std::shared_ptr<const Module> find(std::string_view module_id) const;
  void collect_metrics(MetricSink& out) const;
  // Only those of the components, whether or not the module shows metrics.
  void collect_component_metrics(MetricSink& out) const;

 private:
  Module(Environment& environment, ModuleOptions options);

  // Loading.
  std::optional<ModuleFailure> take_room(const Structure& next);
  enum class Extent : unsigned char { all_nodes, one_node };
  Task<syntax::Diagnostics> evaluate_all(StructurePointer structure, Occasion occasion,
                                         bool* may_pass);
  Task<Outcome> evaluate(StructurePointer structure, uint32_t index, Occasion occasion,
                         Extent extent);
  Task<Outcome> evaluate_with_lifecycle(NodePointer node, BlockContext context, Extent extent);
  Span start_span(std::string_view name, const TraceContext* parent) const;
  void report(const Member& member, const Failure& failure, syntax::Diagnostics& into) const;
  void log_warnings(const Structure& structure) const;
  void replace_structure(StructurePointer next);
  void publish_exports();

  // Propagating changes.
  void node_changed(Node& node) override;
  static Task<> propagate(std::shared_ptr<Module> self, LoadBudget::Change held);
  void request_evaluations(const StructurePointer& structure, const NodePointer& changed,
                           const AsyncLock::Hold& hold);
  void request_evaluation(const StructurePointer& structure, uint32_t index,
                          const AsyncLock::Hold& hold);
  static Task<> evaluate_again(std::shared_ptr<Module> self, StructurePointer structure,
                               uint32_t index, AsyncLock::Hold hold, LoadBudget::Change held);
  SteadyTime requested_at(const Node& node) const;
  bool finish_evaluation(const StructurePointer& structure, uint32_t index, const Outcome& outcome);
  void retry_later(const NodePointer& node);
  static Task<> retry(std::shared_ptr<Module> self, NodePointer node, Duration delay);
  void wake_propagation() REQUIRES(mutex_);
  void request_evaluation_of_all();
  static Task<> evaluate_all_again(std::shared_ptr<Module> self);

  // Running.
  Task<> run_instead(StructurePointer previous, StructurePointer next);
  Task<> stop_leaving_sources(const UpdateOrder* order);
  Task<> stop_and_discard(StructurePointer structure, std::vector<uint32_t> indices);
  Task<> close_if_half_moved(StructurePointer structure, uint32_t index);
  void discard_if_ended(Node& node);
  void start_nodes(const Structure& structure);
  void start_node(const NodePointer& node);
  void node_ended(Node& node, NodeTask& task, const std::exception_ptr& thrown);
  Task<> stop_nodes(StructurePointer structure, std::vector<uint32_t> indices);
  Task<> wait_for(NodePointer node, std::shared_ptr<NodeTask> task, SteadyTime deadline);

  Environment& environment_;
  ModuleOptions options_;
  ModuleRoom room_{environment_.blocks_in_modules};  // Only loads use it.
  std::unique_ptr<net::KeptPorts> kept_ports_;       // The same. Rebuilt sources get these.
  std::optional<NodeFactory> factory_;               // Set once the module can be pointed to.
  Logger logger_;
  ModuleMetrics metrics_;
  std::atomic<bool> has_metrics_ = true;
  TaskGroup tasks_;
  StopSource stop_;
  const std::unique_ptr<SingletonElection> election_;
  AsyncLock lock_;  // A load holds it exclusively, evaluations outside of loads share it.

  mutable Mutex mutex_;  // It also guards the schedules of the nodes.
  StructurePointer structure_ GUARDED_BY(mutex_);
  uint64_t time_ GUARDED_BY(mutex_) = 0;  // Counts changes; see NodeSchedule.
  std::vector<NodePointer> changed_ GUARDED_BY(mutex_);
  std::vector<NodePointer> overdue_ GUARDED_BY(mutex_);  // To be evaluated themselves.
  bool is_propagating_ GUARDED_BY(mutex_) = false;
  bool is_evaluation_of_all_due_ GUARDED_BY(mutex_) = false;
  bool is_running_ GUARDED_BY(mutex_) = false;
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  ObjectPointer exports_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
