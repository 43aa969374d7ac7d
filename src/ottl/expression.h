// Expressions of OTTL, compiled: what names mean is settled, types are checked as far as the text
// tells them.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "ottl/context.h"
#include "ottl/paths.h"

namespace alloy::ottl {

class Expression;
using ExpressionPointer = std::unique_ptr<const Expression>;

class Expression {
 public:
  Expression() = default;
  virtual ~Expression() = default;
  Expression(const Expression&) = delete;
  Expression& operator=(const Expression&) = delete;

  // Values may borrow from the expression, the telemetry and the scratch memory.
  virtual Result<Value> evaluate(Context& context) const = 0;
  // Returns the value if the expression is a constant, or else null.
  virtual const Value* constant() const { return nullptr; }
  // The elements of a list that is written out.
  virtual const std::vector<ExpressionPointer>* elements() const { return nullptr; }
};

// A path with its keys, such as attributes["a"]. Editors change the value that it names.
class Path final : public Expression {
 public:
  Path(const Field& field, std::vector<ExpressionPointer> keys);

  Result<Value> evaluate(Context& context) const override;
  // Tells whether the field already has this value. Only texts, bytes, numbers and booleans are
  // compared.
  bool has(Context& context, const Value& value) const;
  // Tells whether reading the field returns exactly what was written to it.
  bool is_plain() const { return !keys_.empty() && !field_.get_key && !field_.set_key; }
  size_t keys_count() const { return keys_.size(); }
  // Stores a copy of the value at the path, and creates any missing maps and lists.
  Result<> set(Context& context, const Value& value) const;
  // Like evaluate(), but for changing the value in place: its parents are marked as changed.
  Result<Value> edit(Context& context) const;

 private:
  Result<Value> evaluate_keyed(Context& context) const;
  Result<> set_keyed(Context& context, const AnyValue& value) const;

  const Field& field_;
  std::vector<ExpressionPointer> keys_;
  // The key of a path such as attributes["name"], which most are. Owned by `keys_`.
  std::optional<std::string_view> attribute_;
};

enum class MissingKey : uint8_t { is_nil, is_error };
// The element of a map or list that a key names.
Result<Value> element_of(const Value& container, const Value& key, MissingKey missing);

}  // namespace alloy::ottl
