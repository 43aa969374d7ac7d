// Runs templates.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "text/template/allowance.h"
#include "text/template/node.h"

namespace alloy::go_template {

class Executor {
 public:
  Executor(const Program& program, std::string& out, Allowance* allowance = nullptr,
           size_t work = 0)
      : program_(program), out_(out), allowance_(allowance), work_(work) {}

  // Executes the nodes. Returns false on failure, and keeps the output written so far.
  bool run(const std::vector<Node>& nodes, const Value& dot);
  bool run(const Value& dot) {
    variables_.push_back({"$", dot});
    return run(program_.main, dot);
  }
  const std::string& error() const { return failure_.message; }
  bool is_beyond_limits() const;
  size_t work() const { return work_; }

 private:
  enum class Flow : uint8_t { normal, break_, continue_ };
  struct Variable {
    std::string_view name;
    Value value;
  };

  bool node(const Node& node, const Value& dot);
  bool branch(const Node& node, const Value& dot);
  bool range(const Node& node, const Value& dot);
  bool range_step(const Node& node, const Value& key, const Value& element, bool& stops);
  bool call(const Node& node, const Value& dot);
  bool pipeline(const Pipeline& pipeline, const Value& dot, Value& out);
  bool command(const Command& command, const Value& dot, const Value* final, Value& out);
  bool operand(const Operand& operand, const Value& dot, Value& out);
  // A command's operands after the first; empty if there is no command.
  using Operands = std::span<const Operand>;
  bool fields(Value receiver, const std::vector<std::string>& names, size_t first, Operands rest,
              const Value& dot, const Value* final, Value& out);
  bool variable(const Operand& operand, Operands rest, const Value& dot, const Value* final,
                Value& out);
  bool chain(const Operand& operand, Operands rest, const Value& dot, const Value* final,
             Value& out);
  bool function(const Function& function, Operands rest, const Value& dot, const Value* final,
                Value& out);
  bool lazy(const Function& function, Operands rest, const Value& dot, const Value* final,
            Value& out);
  bool arguments(Operands rest, const Value& dot, const Value* final, std::vector<Value>& values,
                 std::vector<const Operand*>& operands);
  bool convert(const Function& function, std::vector<Value>& values,
               const std::vector<const Operand*>& operands);
  bool fail(std::string message) { return failure_(std::move(message)); }
  // Charges the work done so far. Returns false once it exceeds the limit for one log line.
  bool spend(size_t work);
  bool spend_on(std::span<const Value> values);
  // Pays only for texts, because a copy of a list or map shares its elements.
  bool spend_on_copies(std::span<const Value> values);
  // Charges in advance for the largest result that a call in an untrusted template can have.
  bool allows(const Function& function, std::span<const Value> values);
  bool refuse(std::string why);

  const Program& program_;
  std::string& out_;
  Allowance* const allowance_;  // Null for the templates of the configuration.
  std::vector<Variable> variables_;
  Flow flow_ = Flow::normal;
  Failure failure_;
  int depth_ = 0;
  size_t work_;
};

}  // namespace alloy::go_template
