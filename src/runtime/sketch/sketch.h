// Loads a text into a graph that builds no component and reads nothing, so anybody may send it. The
// graph's own nodes evaluate local values, arguments and modules, as far as the text decides them;
// other values are unknown (unknown.h). A component whose switch is unknown counts as on, and a
// foreach has one item, with the name "*".
#pragma once

#include <functional>
#include <string>

#include "runtime/graph/structure.h"

namespace alloy::runtime {

struct SketchedBlock {
  std::string global_id;
  const BlockContext& context;  // Excludes the `lifecycle` and `template` blocks.
  Value enabled;
  // True for a foreach or an imported component, whose components are only known when it runs.
  bool has_hidden_components = false;
};

class Sketch {
 public:
  // Called for each enabled block, after the blocks that it uses. Blocks that only define names or
  // pass arguments on are left out.
  using Visit = std::function<void(const SketchedBlock&)>;

  Sketch(EvaluationBudget& budget, Visit visit)
      : budget_(std::shared_ptr<void>(), &budget), visit_(std::move(visit)) {}

  // Does all work on the calling thread, under its budget and its ceiling of memory. Fails if a
  // load would refuse the structure of a module, and with ErrorKind::full at a limit of its own.
  Result<> load(const ControllerOptions& running, const std::vector<syntax::SourcePointer>& files);
  // A module of the sketch calls this instead of evaluating the node.
  Task<Outcome> evaluate(std::string global_id, NodePointer node, BlockContext context);

 private:
  Task<> evaluate_module(NodePointer node, BlockContext context,
                         const syntax::BlockStatement* text);

  const std::shared_ptr<EvaluationBudget> budget_;  // The pointer doesn't own the budget.
  const Visit visit_;
  Result<> result_;
  uint64_t open_text_bytes_ = 0;  // The size of the modules that are being loaded.
  int depth_ = 0;
};

}  // namespace alloy::runtime
