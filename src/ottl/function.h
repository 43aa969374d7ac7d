// The functions of OTTL, and calls of them.
//
// A function says in `parameters` what it takes, in order: "target:map key:text start?:int". A
// parameter with two names is written "first|second". Errors in literal arguments show when the
// statement is compiled, all others when it runs. The kinds:
//
//   path            something that can be set
//   any             any value, nil too
//   text int real bool list map time duration    a value of the type
//   like            anything that has a text; nil stays nil
//   number          what Int(), Double() and Bool() convert: no lists, maps and bytes
//   data            texts and bytes
//   pattern         a regular expression
//   texts anys      a list; of texts, or of anything
//   "text" "int" "real" "bool" "texts" "reals"   written out in the statement
//   function        the name of a converter that takes one argument
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ottl/expression.h"
#include "text/patterns/search_expression.h"

namespace alloy::ottl {

class Call;

// The kinds of expressions in which a function is allowed, besides its context levels.
enum class Dialect : uint8_t {
  statements,  // Statements of otelcol.processor.transform.
  conditions,  // Conditions of filters and samplers; only converters are allowed.
  values,      // Expressions of otelcol.connector.signaltometrics.
};

// A set of levels is a bit mask.
inline constexpr uint8_t every_level = 0xff;
template <class... Levels>
constexpr uint8_t only(Levels... levels) {
  return static_cast<uint8_t>((0U | ... | (1U << static_cast<unsigned>(levels))));
}

struct Function {
  std::string_view name;
  std::string_view parameters;
  Result<Value> (*run)(const Call& call, Context& context) = nullptr;
  // Checks literal arguments and keeps what is made of them for Call::prepared().
  Result<std::shared_ptr<const void>> (*prepare)(const Call& call) = nullptr;
  uint8_t levels = every_level;
  std::optional<Dialect> only_in = std::nullopt;
  // Describes an error in literal arguments that doesn't keep the statement from being compiled,
  // because configurations with it have always loaded. Returns an empty text if there is none.
  std::string (*find_warning)(const Call& call) = nullptr;

  bool is_editor() const { return name[0] >= 'a'; }
};

const Function* find_function(std::string_view name, Level level, Dialect dialect);

// Each subject has one table of functions, see the files *_functions.cc.
std::vector<std::span<const Function>> all_functions();
std::span<const Function> map_editors();
std::span<const Function> text_editors();
std::span<const Function> metric_editors();
std::span<const Function> histogram_editors();
std::span<const Function> aggregate_editors();
std::span<const Function> span_functions();
std::span<const Function> text_functions();
std::span<const Function> type_functions();
std::span<const Function> time_functions();
std::span<const Function> digest_functions();
std::span<const Function> list_functions();
std::span<const Function> parsing_functions();
std::span<const Function> log_format_functions();
std::span<const Function> network_functions();
std::span<const Function> xml_functions();

struct Argument {
  ExpressionPointer expression;                     // Null if the argument was omitted.
  std::shared_ptr<const SearchExpression> pattern;  // Only set if the pattern is a literal.
  ExpressionPointer function;
  bool is_pattern_from_data = false;
};

class Call final : public Expression {
 public:
  Call(const Function& function, std::vector<Argument> arguments);
  // Runs the function's prepare().
  Result<> prepare();
  void index_with(std::vector<ExpressionPointer> keys) { keys_ = std::move(keys); }

  Result<Value> evaluate(Context& context) const override;

  std::string_view name() const { return function_.name; }
  bool has(size_t index) const { return arguments_[index].expression != nullptr; }
  Result<Value> value(size_t index, Context& context) const {
    return arguments_[index].expression->evaluate(context);
  }
  const Path& path(size_t index) const {
    return static_cast<const Path&>(*arguments_[index].expression);
  }

  // These getters evaluate an argument, and fail if it has another type.
  Result<std::string_view> text(size_t index, Context& context) const;
  Result<int64_t> integer(size_t index, Context& context) const;
  Result<double> real(size_t index, Context& context) const;
  // Converts an argument as Double() does, to a number or nil.
  Result<Value> as_real(size_t index, Context& context) const;
  Result<bool> boolean(size_t index, Context& context) const;
  Result<Attributes*> map(size_t index, Context& context) const;
  Result<AnyArray*> list(size_t index, Context& context) const;
  Result<Moment> time(size_t index, Context& context) const;
  Result<int64_t> duration(size_t index, Context& context) const;
  Result<std::string_view> data(size_t index, Context& context) const;
  Result<std::shared_ptr<const SearchExpression>> pattern(size_t index, Context& context) const;
  // The map that a path leads to, to be changed in place.
  Result<Attributes*> edit_map(size_t index, Context& context) const;
  // The elements of a list, each a value of any kind.
  Result<std::vector<Value>> values(size_t index, Context& context) const;
  Result<std::vector<std::string_view>> texts(size_t index, Context& context) const;
  const std::vector<ExpressionPointer>* elements_of(size_t index) const {
    return arguments_[index].expression->elements();
  }
  // Calls the function that argument `index` names, with `argument` as its input.
  Result<Value> apply(size_t index, const Value& argument, Context& context) const;

  // Returns the value of the literal argument at `index`, or `otherwise` if there is none.
  std::string_view literal_text(size_t index, std::string_view otherwise = {}) const;
  int64_t literal_integer(size_t index, int64_t otherwise = 0) const;
  double literal_real(size_t index, double otherwise = 0) const;
  bool literal_boolean(size_t index, bool otherwise = false) const;
  std::vector<std::string_view> literal_texts(size_t index) const;
  std::vector<double> literal_reals(size_t index) const;
  // Returns the text of an argument of any kind if it is a string literal.
  std::optional<std::string_view> constant_text(size_t index) const;
  std::optional<double> constant_number(size_t index) const;
  // Tells whether the value is known before anything runs.
  bool is_constant(size_t index) const { return constant_of(index) != nullptr; }
  const SearchExpression* constant_pattern(size_t index) const {
    return arguments_[index].pattern.get();
  }

  template <class T>
  const T& prepared() const {
    return *static_cast<const T*>(prepared_.get());
  }

 private:
  Result<Value> run_within_pattern_budget(Context& context) const;
  const Value* constant_of(size_t index) const {
    return has(index) ? arguments_[index].expression->constant() : nullptr;
  }

  const Function& function_;
  std::vector<Argument> arguments_;
  const bool has_pattern_from_data_;
  std::vector<ExpressionPointer> keys_;
  std::shared_ptr<const void> prepared_;
};

// An editor returns this if it has changed nothing, so that no change is counted. Otherwise it
// returns nothing.
inline Value unchanged() { return Value::boolean(false); }

// A text that a function made, kept as long as the telemetry.
inline Value made_text(std::string_view text, Context& context) {
  return Value::text(context.scratch.keep(text));
}

}  // namespace alloy::ottl
