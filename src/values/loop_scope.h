// Offers the names of a loop, for one element after the other.
#pragma once

#include "syntax/ast.h"
#include "text/evaluation_budget.h"
#include "values/elements.h"
#include "values/scope.h"
#include "values/value_size.h"

namespace alloy {

class LoopScope final : public Scope {
 public:
  LoopScope(const syntax::LoopExpression& loop, const Elements& elements, const Scope& outer,
            EvaluationBudget& budget)
      : loop_(loop), elements_(elements), outer_(outer), budget_(budget) {}

  void move_to(size_t index) {
    index_ = index;
    value_ = elements_.value(index);
  }
  Found resolve(std::span<const std::string_view> path) const override {
    if (path.front() == loop_.value_name.name) return {value_, 1};
    if (path.front() != loop_.key_name.name) return outer_.resolve(path);
    Value key = elements_.key(index_);
    budget_.take_bytes(unshared_size(key).bytes);
    return {std::move(key), 1};
  }

 private:
  const syntax::LoopExpression& loop_;
  const Elements& elements_;
  const Scope& outer_;
  EvaluationBudget& budget_;
  size_t index_ = 0;
  Value value_;
};

}  // namespace alloy
