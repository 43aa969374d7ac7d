// Matches the arguments of a call to its parameters, and checks the literal ones.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/compile.h"

namespace alloy::ottl {
namespace {

// Evaluates to the argument of a function that was passed by name to another function.
class AppliedArgument final : public Expression {
 public:
  Result<Value> evaluate(Context& context) const override { return context.argument; }
};

// Stands in for a function passed by name that doesn't take one argument. It always fails.
class UnfitFunction final : public Expression {
 public:
  explicit UnfitFunction(size_t parameters) : parameters_(parameters) {}
  Result<Value> evaluate(Context&) const override {
    return fail(
        fmt::format("incorrect number of arguments. Expected: {} Received: 1", parameters_));
  }

 private:
  size_t parameters_;
};

struct Parameter {
  std::string_view name;
  std::string_view kind;
  bool is_optional = false;
};

std::vector<Parameter> parameters_of(const Function& function) {
  std::vector<Parameter> parameters;
  for (const std::string_view word : split(function.parameters, ' ')) {
    if (word.empty()) continue;
    const size_t colon = word.find(':');
    Parameter parameter{.name = word.substr(0, colon), .kind = word.substr(colon + 1)};
    if (parameter.name.ends_with('?')) {
      parameter.is_optional = true;
      parameter.name.remove_suffix(1);
    }
    parameters.push_back(parameter);
  }
  return parameters;
}

bool is_one_of(AnyKind kind, std::initializer_list<AnyKind> kinds) {
  return std::ranges::find(kinds, kind) != kinds.end();
}

// Tells whether a literal is valid for a parameter that accepts any expression.
bool fits(const Value& literal, std::string_view kind) {
  using enum AnyKind;
  const AnyKind is = literal.any().kind();
  if (kind == "text" || kind == "pattern") return is == text;
  if (kind == "int") return is == integer;
  if (kind == "real") return is == real;
  if (kind == "bool") return is == boolean;
  if (kind == "list" || kind == "texts" || kind == "anys") return is == array;
  if (kind == "map") return is == map;
  if (kind == "data") return is_one_of(is, {text, bytes});
  if (kind == "number") return !is_one_of(is, {array, map, bytes});
  return kind != "time" && kind != "duration";
}

bool are_all(const Value& list, AnyKind kind) {
  if (!list.is(AnyKind::array)) return false;
  return std::ranges::all_of(list.any().as_array(),
                             [kind](const AnyValue& each) { return each.is(kind); });
}

// Returns the description of the literal that a parameter requires, or an empty text if the
// argument is one.
std::string_view missing_literal(const Value* literal, std::string_view kind) {
  const bool exists = literal != nullptr;
  if (kind == "\"text\"") return exists && literal->is(AnyKind::text) ? "" : "must be a string";
  if (kind == "\"int\"") return exists && literal->is(AnyKind::integer) ? "" : "must be an int";
  if (kind == "\"real\"") return exists && literal->is(AnyKind::real) ? "" : "must be a float";
  if (kind == "\"bool\"") return exists && literal->is(AnyKind::boolean) ? "" : "must be a bool";
  if (kind == "\"reals\"") {
    return exists && are_all(*literal, AnyKind::real) ? "" : "must be a list of floats";
  }
  return exists && are_all(*literal, AnyKind::text) ? "" : "must be a list of strings";
}

Result<ExpressionPointer> find_applied(const Node& node, const Environment& environment) {
  if (node.kind != Node::Kind::symbol) return fail("invalid function name given");
  const Function* function = find_function(node.text, environment.level, environment.dialect);
  if (function == nullptr) return fail("undefined function " + node.text);
  const auto parameters = parameters_of(*function);
  if (parameters.size() != 1) return std::make_unique<UnfitFunction>(parameters.size());
  std::vector<Argument> arguments(1);
  arguments[0].expression = std::make_unique<AppliedArgument>();
  auto call = std::make_unique<Call>(*function, std::move(arguments));
  TRY(call->prepare());
  return call;
}

Result<Argument> bind(const Node& node, const Parameter& parameter, const Function& function,
                      const Environment& environment) {
  Argument argument;
  if (parameter.kind == "function") {
    TRY(argument.function, find_applied(node, environment));
    argument.expression = std::make_unique<AppliedArgument>();
    return argument;
  }
  if (parameter.kind == "path" && node.kind != Node::Kind::path) return fail("must be a path");
  TRY(argument.expression, compile_value(node, environment));
  const Value* literal = argument.expression->constant();
  if (parameter.kind.starts_with('"')) {
    const std::string_view problem = missing_literal(literal, parameter.kind);
    if (!problem.empty()) return fail(std::string(problem));
    return argument;
  }
  if (literal == nullptr) {
    // Globs and Grok's patterns are of the kind `text`, and become regular expressions too.
    argument.is_pattern_from_data = parameter.kind == "pattern" || parameter.name == "pattern";
    return argument;
  }
  if (!fits(*literal, parameter.kind)) {
    return fail(fmt::format("unsupported type: {}", type_name(*literal)));
  }
  if (parameter.kind == "pattern") {
    const std::string_view source = literal->any().as_text();
    auto expression = SearchExpression::create(source);
    if (!expression) {
      return fail(fmt::format("the regex pattern supplied to {} {} is not a valid pattern: {}",
                              function.name, quote(source), expression.error().message()));
    }
    argument.pattern = std::make_shared<const SearchExpression>(*std::move(expression));
  }
  return argument;
}

// Returns the parameter that an argument belongs to.
Result<size_t> place_of(const Node& call, size_t index, const std::vector<Parameter>& parameters) {
  if (call.names[index].empty()) {
    if (index > 0 && !call.names[index - 1].empty()) {
      return fail("unnamed argument used after named argument");
    }
    return index;
  }
  const auto found = std::ranges::find_if(parameters, [&](const Parameter& parameter) {
    const auto names = split(parameter.name, '|');
    return std::ranges::find(names, call.names[index]) != names.end();
  });
  if (found == parameters.end()) return fail("no such parameter: " + call.names[index]);
  return static_cast<size_t>(found - parameters.begin());
}

Result<std::vector<Argument>> bind_all(const Node& call, const Function& function,
                                       const Environment& environment) {
  const std::vector<Parameter> parameters = parameters_of(function);
  const auto needed =
      static_cast<size_t>(std::ranges::count(parameters, false, &Parameter::is_optional));
  if (call.children.size() < needed || call.children.size() > parameters.size()) {
    return fail(fmt::format("incorrect number of arguments. Expected: {} Received: {}",
                            call.children.size() < needed ? needed : parameters.size(),
                            call.children.size()));
  }
  std::vector<Argument> arguments(parameters.size());
  for (size_t i = 0; i < call.children.size(); ++i) {
    TRY(const size_t place, place_of(call, i, parameters));
    auto argument = bind(call.children[i], parameters[place], function, environment);
    if (!argument) {
      return std::unexpected(std::move(argument).error().with_context(
          fmt::format("invalid argument at position {}", i)));
    }
    arguments[place] = *std::move(argument);
  }
  for (size_t i = 0; i < parameters.size(); ++i) {
    if (!parameters[i].is_optional && arguments[i].expression == nullptr) {
      return fail(fmt::format("the argument {} is missing", split(parameters[i].name, '|')[0]));
    }
  }
  return arguments;
}

}  // namespace

Result<std::unique_ptr<Call>> compile_call(const Node& node, const Environment& environment) {
  const Function* function = find_function(node.text, environment.level, environment.dialect);
  if (function == nullptr) return fail("undefined function " + quote(node.text));
  auto arguments = bind_all(node, *function, environment);
  if (!arguments) {
    return std::unexpected(std::move(arguments).error().with_context(
        "error while parsing arguments for call to " + quote(node.text)));
  }
  auto call = std::make_unique<Call>(*function, *std::move(arguments));
  if (auto prepared = call->prepare(); !prepared) {
    return std::unexpected(std::move(prepared).error().with_context("couldn't create function"));
  }
  if (function->find_warning != nullptr && environment.warnings != nullptr) {
    std::string warning = function->find_warning(*call);
    if (!warning.empty()) environment.warnings->push_back({node.offset, std::move(warning)});
  }
  std::vector<ExpressionPointer> keys;
  for (const Node& key : node.keys) {
    TRY(ExpressionPointer compiled, compile_value(key, environment));
    keys.push_back(std::move(compiled));
  }
  call->index_with(std::move(keys));
  return call;
}

}  // namespace alloy::ottl
