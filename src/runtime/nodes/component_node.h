// A built-in component in the graph: builds it, updates it when its arguments change, and keeps
// what it exports and says about its health.
#pragma once

#include <memory>
#include <string>

#include "base/mutex.h"
#include "component/prepared_exports.h"
#include "component/singleton_host.h"
#include "runtime/environment.h"
#include "runtime/nodes/node.h"
#include "runtime/nodes/node_health.h"

namespace alloy::runtime {

class ComponentNode final : public Node, public SingletonHost, public PreparedHost {
 public:
  ComponentNode(Environment& environment, const ComponentType& type, std::string_view label,
                std::string module_id, std::weak_ptr<NodeOwner> owner);
  ~ComponentNode() override;

  const ComponentType& type() const { return type_; }
  bool is_authenticator() const;
  bool lets_nobody_in() const;  // True for an authenticator that refuses all clients.
  bool has_guard() const;
  // Returns the arguments and exports, or nothing before the component has been built.
  std::optional<ComponentValues> values() const;
  // Builds a trial copy of the component with its current arguments in `copies`, and destroys it.
  Task<> build_copy(Environment* copies) const;
  // Checks the arguments of a singleton that runs on another node, without building it.
  Outcome check_standby(const BlockContext& context) const;
  bool has_ended() const { return has_task() && !is_running_; }
  // Tells whether the component must be closed and rebuilt after a failed update. Its old port must
  // not keep serving with the key, labels or outputs meant for the new port, nor without
  // authentication that it was meant to get.
  bool is_half_moved() const { return is_half_moved_; }
  // Returns the numbers of the ports that the component's arguments name.
  std::set<std::string> ports() const;
  // Tells whether the copy has the same arguments, apart from durations and sizes in bytes. These
  // choose no destination.
  bool differs_only_in_amounts(const ComponentNode& copy) const;
  // Records the authentication settings that the component has, or would have if it were enabled.
  void note_guards(const BlockContext& context);
  // The following methods handle new file contents that wait to be applied; see text_offers.h.
  std::optional<TextOffer> open_offer();
  void read_again(std::shared_ptr<const void> hold, FileSnapshotPointer files);
  std::string mount() const;
  bool asks_server() const;
  void accept(const TextOffer& offer);
  void refuse(const TextOffer& offer, std::string_view reason);

  Task<Outcome> evaluate(BlockContext context) override;
  Task<std::string> shut_for_new_guards(BlockContext context) override;
  std::optional<Value> value() const override;
  bool lacks_export(std::string_view) const override;
  bool is_visible() const override { return true; }
  bool is_started() const override { return true; }
  bool is_component() const override { return true; }
  bool is_ready() const override { return instance() != nullptr; }
  bool has_task() const override;
  Task<> run(StopToken stop) override;
  void discard(WallTime now) override;
  AnyExecutor strand() const override { return strand_; }

  Health health() const override { return health_.get(); }
  std::vector<Health> health_history() const override { return health_.history(); }
  HealthState health_state() const override { return health_.state(); }
  bool has_only_outage() const override { return health_.has_only_outage(); }
  void evaluated(const Outcome& outcome, WallTime now) override;
  void started(WallTime now) override;
  void ended(std::string_view error, WallTime now) override;
  void describe(ComponentInfo& info, syntax::Body written) const override;
  void collect_metrics(MetricSink& out) const override;

 private:
  // A built component with its metrics, which it may refer to until its end.
  struct Instance {
    MetricRegistry metrics;
    std::unique_ptr<Component> component;
  };
  using Arguments = std::shared_ptr<const void>;

  // The API shows these parts of the component together, so they have to be of one moment.
  struct Shown {
    Health health;
    Arguments arguments;
    std::shared_ptr<const void> exports;
  };

  Shown shown() const REQUIRES(mutex_);
  std::expected<Arguments, Failure> decode_arguments(const BlockContext& context) const;
  Result<> check_without_building(const void* arguments) const;
  Task<Outcome> apply(BlockContext context, Arguments arguments);
  void warn_of_removed_guards(const void* before, const void* after);
  static Outcome outcome_of(std::string_view doing, const Result<>& result);
  Outcome forecast(Arguments arguments);
  Arguments borrow_from_running();
  void inherit_exports();
  bool has_read_held_text();
  Task<Outcome> prepare(Arguments arguments, Arguments running_arguments);
  Task<Result<>> apply_to(Instance* instance, Arguments arguments);
  Task<Result<>> build_instance(Arguments arguments);
  Task<Outcome> update(std::shared_ptr<Instance> instance, Arguments arguments);
  Logger make_logger() const;
  Options make_options(Instance& instance);
  std::shared_ptr<Instance> instance() const;
  void set_exports(std::shared_ptr<const void> exports) override;
  bool try_to_offer(const std::shared_ptr<const void>& exports) REQUIRES(mutex_);
  void withdraw_offer() REQUIRES(mutex_);
  void set_health(HealthState state, std::string message) override;
  void set_outage(std::string message) override;
  bool is_singleton() const override { return is_singleton_; }
  std::shared_ptr<const std::vector<uint64_t>> followed_singletons() const override {
    const MutexLock lock(mutex_);
    return followed_;
  }

  Environment& environment_;
  const ComponentType& type_;
  std::string module_id_;
  AnyExecutor strand_;
  NodeHealth health_;
  std::atomic<bool> is_running_ = false;
  std::atomic<bool> is_singleton_ = false;
  std::atomic<bool> is_half_moved_ = false;
  GuardsInText guards_in_text_;
  uint64_t pipeline_updates_ = 0;  // The pipeline update count at the last good evaluation.

  mutable Mutex mutex_;
  std::shared_ptr<Instance> instance_ GUARDED_BY(mutex_);
  Arguments arguments_ GUARDED_BY(mutex_);  // The arguments that were applied last.
  std::shared_ptr<const std::vector<uint64_t>> followed_ GUARDED_BY(mutex_);
  bool update_failed_ GUARDED_BY(mutex_) = false;
  std::shared_ptr<const void> exports_ GUARDED_BY(mutex_);
  std::shared_ptr<const void> offered_ GUARDED_BY(mutex_);
  std::shared_ptr<const std::set<std::string>> refused_change_ GUARDED_BY(mutex_);
  // The API shows this snapshot during an update, in which the live fields change one by one.
  std::unique_ptr<const Shown> before_update_ GUARDED_BY(mutex_);
  mutable std::optional<Value> exports_value_ GUARDED_BY(mutex_);
};

}  // namespace alloy::runtime
