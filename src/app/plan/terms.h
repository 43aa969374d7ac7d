// What a plan can know about an expression. Its text comes from a client, so it sees only what
// TrialScope allows: no environment, no files and no exports of components. An expression that
// needs more is compared by its text.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "syntax/ast.h"
#include "text/evaluation_budget.h"
#include "values/scope.h"

namespace alloy::app::plan {

struct Term {
  std::optional<Value> value;  // Nothing if only the running program knows it.
  std::string meaning;         // Equal meanings have equal values. It may contain secrets.
  std::string masked;          // The text of an unknown value, without its strings.

  static Term of(Value value);
};

// The local values, arguments and variables that the expressions of a block see.
class Names final : public Scope {
 public:
  Names(EvaluationBudget& budget, Names* outer) : budget_(budget), outer_(outer) {}

  // `name` is "item", "locals.a" or "argument.a.value".
  void set(std::string name, Term term);
  // The expression is evaluated when it is needed. Its file must outlive this object.
  void define(std::string name, const syntax::Expression& expression, const syntax::File& file);
  Term term_of(const syntax::Expression& expression, const syntax::File& file, int depth = 0);

  Found resolve(std::span<const std::string_view> path) const override;

 private:
  struct Entry {
    std::optional<Term> term;
    const syntax::Expression* expression = nullptr;  // Null once its evaluation has begun.
    const syntax::File* file = nullptr;
  };

  Found look_up(std::span<const std::string_view> path) const;
  // Adds the meanings of all names that begin with the path, or that it begins with.
  void add_meanings(const std::string& path, int depth, std::string& meanings);

  EvaluationBudget& budget_;
  Names* const outer_;
  std::map<std::string, Entry, std::less<>> entries_;
  // TrialScope answers with a function for what it hides, also for constants.os.
  mutable bool has_met_hidden_name_ = false;
};

// Returns the value as an expression on one line. Only a meaning has the texts of secrets.
enum class Strings : unsigned char { shown, masked, meaning };
std::string text_of(const Value& value, Strings strings);

}  // namespace alloy::app::plan
