// Templates as trees.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "text/template/functions.h"
#include "text/template/value.h"

namespace alloy::go_template {

// An operand of a command.
struct Operand {
  enum class Kind : uint8_t {
    dot,
    nil,
    boolean,
    text,
    number,
    field,     // A path of fields such as .a.b, stored in `names`.
    variable,  // A variable such as $x.a; the first name is the variable's.
    chain,     // Fields of an inner pipeline's result: (pipeline).a
    pipeline,  // A pipeline in parentheses.
    function,  // The name of a function.
  };
  Kind kind = Kind::dot;
  std::vector<std::string> names;
  const Function* function = nullptr;
  Value constant;
  bool is_ideal_integer = false;  // Only set for number constants.
  bool is_ideal_float = false;
  std::vector<struct Pipeline> pipeline;  // Holds at most one inner pipeline.
};

struct Command {
  std::vector<Operand> operands;
};

struct Pipeline {
  std::vector<Command> commands;
  std::vector<std::string> variables;  // The variables that it declares or assigns.
  bool is_assignment = false;
  int line = 0;
};

struct Node {
  enum class Kind : uint8_t { text, action, if_, with, range, call, break_, continue_ };
  Kind kind = Kind::text;
  std::string text;  // The literal text, or the name of the called template.
  bool has_pipeline = true;
  Pipeline pipeline;
  std::vector<Node> body;
  std::vector<Node> otherwise;
};

struct Program {
  std::vector<Node> main;
  std::map<std::string, std::vector<Node>, std::less<>> defined;
};

// Errors read "template: pipeline_template:1: ...".
Result<Program> parse(std::string_view text);

}  // namespace alloy::go_template
