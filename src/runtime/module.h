// A module evaluates and runs one graph of nodes. The root configuration is a module, and so are
// the body of a custom component, each child of a foreach and the content of an import.
//
// A load replaces the module's structure: the new structure is built and checked separately, its
// nodes are evaluated in order, and then it takes over. When a node's value changes, the nodes that
// directly depend on it are evaluated again, each with at most one evaluation running and one
// waiting. A load waits for running evaluations, and blocks new ones until it is done.
//
// A change that switches a component on or off is treated like a load of the same structure. Its
// users then drop their references before it stops, and only use it once it exists. So is a change
// that needs an order (see update_order.h).
//
// The module around a custom component or a foreach ends their loads together with its own. Until
// then, its nodes may still send to what they have replaced, and hold the ports that they need.
#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <memory>
#include <set>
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
class ObservedLoad;
class Span;
struct TraceContext;
}  // namespace alloy

namespace alloy::runtime {

class PortForecast;
class SingletonElection;
struct NodeForecast;
struct UpdateOrder;

struct ModuleOptions {
  // The id includes the ids of the enclosing modules, joined by "/". It is empty at the root.
  std::string id;
  ModuleKind kind = ModuleKind::root;
  // This callback receives the values of the export blocks whenever they change.
  std::function<void(ObjectPointer)> on_exports = {};
  // This callback is called when the available declarations change other than by a load.
  std::function<void()> on_declares = {};
};

struct ModuleFailure {
  // If true, the structure was refused and nothing was changed. Otherwise, some nodes have failed.
  bool is_structure = false;
  syntax::Diagnostics diagnostics;
  bool may_pass = false;
  bool is_hopeless = false;                    // No further module should be tried in this load.
  bool needs_senders_stopped = false;          // Nothing was changed, for lack of `stop_senders`.
  bool has_given_way = false;                  // A trial load was cut short, and must be repeated.
  std::set<std::string> suspected_texts = {};  // The changed inputs that a trial load blames.
};

class Module final : public NodeOwner, public std::enable_shared_from_this<Module> {
 public:
  static std::shared_ptr<Module> create(Environment& environment, ModuleOptions options);
  ~Module() override;

  const std::string& id() const { return options_.id; }

  // Applies a configuration. Running nodes that have not changed are left alone.
  Task<std::expected<void, ModuleFailure>> load(ModuleContent content);
  // Shuts the nodes that would gain authentication from content that can't be loaded. They refuse
  // clients until the next load; see Node::shut_for_new_guards.
  Task<std::string> shut_for_new_guards(ModuleContent content,
                                        std::shared_ptr<EvaluationBudget> budget);
  // Evaluates the current structure as a load does. If `texts` are given, which may belong to inner
  // modules, it exports them and skips the nodes that no change reaches. The imports named in
  // `modules` read their files again.
  static Task<> evaluate_all_again(std::shared_ptr<Module> self, TextOffers texts = {},
                                   ModuleContents modules = {});
  // Runs the nodes from now on, including those of later loads. A second call has no effect.
  Task<> start();
  // Stops all running nodes, each before the nodes that it uses, and ends all other tasks. The
  // module can't be started again.
  Task<> stop();
  // Stops a component and destroys it, so that its ports are free. The next load builds it again.
  Task<> stop_for_rebuilding(NodePointer node);

  // Sets whether /metrics shows the metrics of the module and its contents. By default it does.
  void show_metrics(bool is_shown) { has_metrics_ = is_shown; }

  // Returns the current structure, or null before the first load. This method and the public
  // methods below are thread-safe.
  StructurePointer structure() const;
  // Tells whether an evaluation of all nodes would first have to wait for a server.
  bool is_asking_server() const;
  std::vector<ComponentInfo> components() const;
  std::vector<std::string> unhealthy_components() const;
  std::optional<ComponentInfo> component(std::string_view local_id) const;
  bool has_component(std::string_view local_id) const;
  std::optional<ComponentValues> values_of(std::string_view local_id) const;
  // Returns this module or one inside it by its id, or null.
  std::shared_ptr<const Module> find(std::string_view module_id) const;
  void collect_metrics(MetricSink& out) const;
  // Collects only the metrics of the components, regardless of show_metrics().
  void collect_component_metrics(MetricSink& out) const;

 private:
  Module(Environment& environment, ModuleOptions options);

  // These methods load a configuration.
  std::optional<ModuleFailure> take_room(const Structure& next);
  enum class Extent : unsigned char { all_nodes, one_node };
  Task<syntax::Diagnostics> evaluate_all(StructurePointer structure, UpdateOrder order,
                                         Occasion occasion, bool* may_pass);
  Task<Outcome> evaluate(StructurePointer structure, uint32_t index, Occasion occasion,
                         Extent extent);
  Task<Outcome> evaluate_block(StructurePointer structure, uint32_t index, BlockContext context,
                               Extent extent);
  Task<Outcome> evaluate_with_lifecycle(Member member, BlockContext context, Extent extent);
  Span start_span(std::string_view name, const TraceContext* parent) const;
  static void end_span(Span span, const Node& node, const Outcome& outcome);
  syntax::Diagnostics errors_of(const Member& member, const Failure& failure) const;
  bool is_waiting(const Node& node) const;
  void log_warnings(const Structure& structure) const;
  void replace_structure(StructurePointer next);
  void publish_exports();

  // These methods propagate changed values to dependent nodes.
  void node_changed(Node& node) override;
  void node_due(Node& node) override;
  static Task<> propagate(std::shared_ptr<Module> self, LoadBudget::Change held);
  void request_evaluations(const StructurePointer& structure,
                           const std::vector<NodePointer>& changed, const AsyncLock::Hold& hold);
  void request_evaluation(const StructurePointer& structure, uint32_t index,
                          const AsyncLock::Hold& hold);
  static Task<> evaluate_again(std::shared_ptr<Module> self, StructurePointer structure,
                               uint32_t index, AsyncLock::Hold hold, LoadBudget::Change held);
  void accept_prepared_texts(const Structure& structure) const;
  std::set<uint32_t> find_holders_of_change(const Structure& structure) const;
  std::vector<uint32_t> find_outdated(const Structure& structure) const;
  UpdateOrder order_change(const Structure* previous, const Structure& next) const;
  void postpone(const Structure& structure, const std::set<uint32_t>& nodes);
  void stop_postponing_if_ended(const Structure& structure, const Node& node,
                                bool was_switched_off);
  void release_postponed(const Structure& structure);
  SteadyTime requested_at(const Node& node) const;
  bool finish_evaluation(const StructurePointer& structure, uint32_t index, const Outcome& outcome);
  void retry_later(const NodePointer& node);
  static Task<> retry(std::shared_ptr<Module> self, NodePointer node, Duration delay);
  void wake_propagation() REQUIRES(mutex_);
  void request_evaluation_of_all();

  // These methods keep clients out of servers that have failed.
  Task<std::string> shut_failed_node(StructurePointer structure, uint32_t index,
                                     BlockContext context);
  void shut(Node& node, const std::string& reason);
  void forget_shut_nodes(const Structure& structure);

  // These methods start and stop nodes.
  Task<> run_instead(StructurePointer previous, StructurePointer next);
  Task<> leave_end_to_outer(StructurePointer previous, StructurePointer next);
  Task<> end_inner_loads(NodePointer node);
  bool has_replaced_nodes() const;
  Task<> stop_replaced();
  Task<> start_new();
  Task<> stop_leaving_sources(const UpdateOrder* order);
  Task<> stop_moving_servers(StructurePointer next, const UpdateOrder* order);
  Task<std::set<uint32_t>> find_redirected(StructurePointer next, const UpdateOrder* order);
  Task<bool> moves_inner_ports(StructurePointer present, uint32_t index);
  Task<NodeForecast> add_to(PortForecast* forecast, StructurePointer next, uint32_t index);
  Task<> stop_senders_of(StructurePointer next, NodePointer module);
  Task<> stop_keeping_ports(std::vector<uint32_t> sources);
  Task<> stop_pipelines(std::vector<uint32_t> indices);
  Task<> stop_and_discard(StructurePointer structure, std::vector<uint32_t> indices);
  void discard_if_ended(Node& node);
  void start_nodes(const Structure& structure);
  void start_node(const NodePointer& node);
  void node_ended(Node& node, NodeTask& task, const std::exception_ptr& thrown);
  // The nodes in `staying` keep running, and only stop the replaced components inside them.
  Task<> stop_nodes(StructurePointer structure, std::vector<uint32_t> indices,
                    std::set<uint32_t> staying = {});
  Task<> wait_for(NodePointer node, std::shared_ptr<NodeTask> task, SteadyTime deadline);

  Environment& environment_;
  ModuleOptions options_;
  ModuleRoom room_{environment_.blocks_in_modules};  // Only configuration loads use this member.
  // These ports are kept open for sources that are rebuilt. Only loads use this member.
  std::vector<std::unique_ptr<net::KeptPorts>> kept_ports_;
  // The next three members are only used while all nodes are evaluated. `users_of_swaps_` has the
  // nodes that send to a module whose components are being replaced.
  FileSnapshotPointer files_;
  std::function<Task<>()> stop_outer_senders_;
  std::set<uint32_t> users_of_swaps_;
  // Set while the outer module has yet to finish a load. Guarded by `lock_`.
  std::unique_ptr<ObservedLoad> unfinished_load_;
  // The factory is set in create(), because it needs a shared pointer to the module.
  std::optional<NodeFactory> factory_;
  Logger logger_;
  ModuleMetrics metrics_;
  std::atomic<bool> has_metrics_ = true;
  TaskGroup tasks_;
  StopSource stop_;
  const std::unique_ptr<SingletonElection> election_;
  AsyncLock lock_;  // A load holds this lock exclusively; other evaluations share it.

  mutable Mutex mutex_;  // This mutex also guards the schedules of the nodes.
  StructurePointer structure_ GUARDED_BY(mutex_);
  struct Replaced {
    StructurePointer structure;
    std::vector<uint32_t> ending;  // These nodes have yet to stop.
  };
  std::vector<Replaced> replaced_ GUARDED_BY(mutex_);
  // This logical clock orders changes and evaluations; see NodeSchedule.
  uint64_t time_ GUARDED_BY(mutex_) = 0;
  std::vector<NodePointer> changed_ GUARDED_BY(mutex_);
  // These nodes are due for a retry, so they are evaluated themselves rather than their dependants.
  std::vector<NodePointer> overdue_ GUARDED_BY(mutex_);
  bool is_propagating_ GUARDED_BY(mutex_) = false;
  // Postponed nodes wait for the end of the outermost load, which needs this module's lock again.
  bool holds_postponed_ GUARDED_BY(mutex_) = false;
  bool is_evaluation_of_all_due_ GUARDED_BY(mutex_) = false;
  bool is_running_ GUARDED_BY(mutex_) = false;
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  ObjectPointer exports_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
