// The only ways in which a function can make its result. Each charges the budget before it takes
// memory. Once the budget is spent they make nothing more, and the evaluator discards the result.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "text/evaluation_budget.h"
#include "values/value.h"

namespace alloy {

// A value whose memory has been paid for.
class ChargedValue {
 public:
  // Wraps a function argument or a part of it, which costs no memory budget.
  static ChargedValue existing(const Value& value) { return ChargedValue(value); }
  static ChargedValue existing(Value&&) = delete;
  static ChargedValue boolean(bool value) { return ChargedValue(Value::boolean(value)); }
  static ChargedValue number(Number value) { return ChargedValue(Value::number(value)); }
  // Calls `make` only if the budget has paid for its result, of which `bytes` is an upper bound.
  template <class Make>
  static ChargedValue make(EvaluationBudget& budget, uint64_t bytes, Make make) {
    return ChargedValue(budget.take_bytes(bytes) ? make() : Value());
  }

  const Value& value() const { return value_; }

 private:
  explicit ChargedValue(Value value) : value_(std::move(value)) {}

  Value value_;
};

enum class TextKind : unsigned char { plain, secret };

class TextBuilder {
 public:
  explicit TextBuilder(EvaluationBudget& budget) : budget_(budget) {}

  // Returns false if the budget is spent.
  bool append(std::string_view text);
  ChargedValue finish(TextKind kind = TextKind::plain);

 private:
  EvaluationBudget& budget_;
  std::string text_;
};

ChargedValue copy_text(EvaluationBudget& budget, std::string_view text,
                       TextKind kind = TextKind::plain);

class ListBuilder {
 public:
  explicit ListBuilder(EvaluationBudget& budget) : budget_(budget) {}

  // The add methods return false if the budget is spent. An element must exist or be charged
  // already.
  bool add(Value element);
  bool add_text(std::string_view text) { return add(copy_text(budget_, text).value()); }
  ChargedValue finish();

 private:
  EvaluationBudget& budget_;
  std::vector<Value> elements_;
  uint64_t unshared_bytes_ = 0;
};

// Builds an object. A later member replaces an earlier one with the same key.
class ObjectBuilder {
 public:
  explicit ObjectBuilder(EvaluationBudget& budget) : budget_(budget) {}

  // These return false if the budget is spent.
  bool add(std::string_view key, Value value);
  bool add_all(const Object& object);
  ChargedValue finish();

 private:
  EvaluationBudget& budget_;
  std::vector<Object::Member> members_;
};

}  // namespace alloy
