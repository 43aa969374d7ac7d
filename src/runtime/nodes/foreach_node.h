// A foreach block: one module for each item of a collection, all made from the same template.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/memory/target_room.h"
#include "base/mutex.h"
#include "runtime/environment.h"
#include "runtime/module.h"
#include "runtime/nodes/node.h"
#include "runtime/nodes/node_health.h"

namespace alloy::runtime {

struct ForeachArguments;

class ForeachNode final : public Node {
 public:
  ForeachNode(Environment& environment, std::string_view label, std::string module_id,
              std::weak_ptr<NodeOwner> owner);

  Task<Outcome> evaluate(BlockContext context) override;
  Task<std::string> shut_for_new_guards(BlockContext context) override;
  bool is_component() const override { return true; }
  // Expressions can refer to a foreach block, but it exports nothing.
  bool is_visible() const override { return true; }
  std::optional<Value> value() const override { return Value::object(Object::sorted({})); }
  bool is_started() const override { return true; }
  bool has_task() const override { return true; }
  Task<> run(StopToken stop) override;
  Task<> close() override;
  void discard(WallTime now) override;
  AnyExecutor strand() const override { return environment_.options.executor.strand(); }

  Health health() const override { return health_.get(); }
  std::vector<Health> health_history() const override { return health_.history(); }
  HealthState health_state() const override { return health_.state(); }
  void evaluated(const Outcome& outcome, WallTime now) override { health_.evaluated(outcome, now); }
  void started(WallTime now) override { health_.started(now); }
  void ended(std::string_view error, WallTime now) override { health_.ended(error, now); }
  void describe(ComponentInfo& info, syntax::Body written) const override;
  std::vector<std::shared_ptr<Module>> modules() const override;
  std::shared_ptr<Module> item_named(std::string_view name) const override;

 private:
  using Modules = std::map<std::string, std::shared_ptr<Module>, std::less<>>;

  bool awaits_first_items() const;
  Task<Outcome> load_children(BlockContext context, const syntax::BlockStatement* block,
                              std::shared_ptr<const ForeachArguments> arguments);
  Task<Outcome> replace_children(Modules next, std::vector<std::shared_ptr<Module>> added,
                                 std::shared_ptr<const ForeachArguments> arguments,
                                 Outcome outcome);
  void keep_room(const TargetRoom& room);
  bool lacks_room() const;
  static Task<> stop_all(Executor* executor, std::vector<std::shared_ptr<Module>> modules);

  Environment& environment_;
  std::string module_id_;
  Logger logger_;
  NodeHealth health_;
  std::vector<Value> outer_values_;  // Only evaluations use this member.
  Event items_wait_;

  mutable Mutex mutex_;
  // The key is the name that distinguishes the children: "foreach_a_1".
  Modules children_ GUARDED_BY(mutex_);
  TargetRoom room_ GUARDED_BY(mutex_){1};  // The memory for children, as of the last evaluation.
  bool is_running_ GUARDED_BY(mutex_) = false;
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  std::shared_ptr<const ForeachArguments> arguments_ GUARDED_BY(mutex_);
};

// Returns the part of a child's name that represents its item. Equal items have equal parts.
std::string item_fingerprint(const Value& item, bool hash_strings);
// Tells whether the item is a URL with a password, which must not appear in a child's name.
bool has_password(const Value& item);
// Numbers the items that have the same fingerprint: "foreach_a_1", "foreach_a_2".
std::vector<std::string> child_names(std::span<const std::string> fingerprints);

// Renames the children's folders below `folder` that have outdated names. Storage format 1 left out
// non-ASCII letters, and up to format 3 items with a password weren't hashed (`spelled`).
void take_over_former_folders(const std::string& folder, std::span<const std::string> fingerprints,
                              std::span<const std::string> spelled, const Logger& logger);

}  // namespace alloy::runtime
