// The nodes of argument and export blocks, which pass values into and out of a module, of local
// values, and of declare blocks, which only stand for the imports and declares they use.
#pragma once

#include <optional>
#include <string>

#include "base/mutex.h"
#include "runtime/environment.h"
#include "runtime/nodes/node.h"

namespace alloy::runtime {

// A node that has no task of its own.
class PassiveNode : public Node {
 public:
  PassiveNode(Environment& environment, std::string_view name, std::string_view label,
              std::weak_ptr<NodeOwner> owner, Kind kind = Kind::config_block)
      : Node(kind, name, label, std::move(owner)), executor_(environment.options.executor) {}
  AnyExecutor strand() const override { return executor_.any(); }

 private:
  Executor& executor_;
};

// The node of an `argument` block. Expressions read it as argument.NAME.value.
class ArgumentNode final : public PassiveNode {
 public:
  using PassiveNode::PassiveNode;
  Task<Outcome> evaluate(BlockContext context) override;
  std::optional<Value> value() const override;
  bool is_visible() const override { return true; }

 private:
  mutable Mutex mutex_;
  std::optional<Value> value_ GUARDED_BY(mutex_);
};

// The node of an `export` block, which passes a value out of its module.
class ExportNode final : public PassiveNode {
 public:
  using PassiveNode::PassiveNode;
  Task<Outcome> evaluate(BlockContext context) override;
  std::optional<Value> value() const override;

 private:
  mutable Mutex mutex_;
  std::optional<Value> value_ GUARDED_BY(mutex_);
};

// The node of one attribute of a `locals` block. Expressions read it as locals.NAME.
class LocalNode final : public PassiveNode {
 public:
  using PassiveNode::PassiveNode;
  Task<Outcome> evaluate(BlockContext context) override;
  std::optional<Value> value() const override;
  void evaluated(const Outcome& outcome, WallTime) override;
  bool lacks_export(std::string_view) const override { return !value(); }
  bool is_visible() const override { return true; }

 private:
  mutable Mutex mutex_;
  std::optional<Value> value_ GUARDED_BY(mutex_);
};

class DeclareNode final : public PassiveNode {
 public:
  using PassiveNode::PassiveNode;
  Task<Outcome> evaluate(BlockContext) override { co_return Outcome(); }
  bool is_transparent() const override { return true; }
};

}  // namespace alloy::runtime
