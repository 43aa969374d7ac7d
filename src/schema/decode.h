// Decodes blocks and values into structs.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "schema/fields.h"
#include "syntax/ast.h"
#include "values/evaluate.h"

namespace alloy {

// Evaluates the statements of a body into `into`, a struct that the schema describes: defaults
// first, then what is given, then its validate(). The label of the block is not looked at. Errors
// stop it at the first one, like Grafana Alloy.
Evaluated<void> decode_into(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                            void* into);
// This overload also decodes the block's label, which the schema must declare.
Evaluated<void> decode_into(const Schema& schema, const syntax::BlockStatement& block,
                            const Evaluation& evaluation, void* into);

// Decodes a body into a new struct of the type that the schema describes.
Evaluated<std::shared_ptr<void>> decode(const Schema& schema, syntax::Body body,
                                        const Evaluation& evaluation);

// Returns the value to take instead of an attribute's expression, or nothing to evaluate it.
using StandIn = std::function<std::optional<Value>(const syntax::AttributeStatement& attribute,
                                                   const MemberType& type)>;

// Decodes a body only to see whether it can be decoded.
Evaluated<void> decode_with_stand_ins(const Schema& schema, syntax::Body body,
                                      const Evaluation& evaluation, const StandIn& stand_in);

template <Structure T>
Evaluated<T> decode(syntax::Body body, const Evaluation& evaluation) {
  T object{};
  auto decoded = decode_into(schema_of<T>, body, evaluation, &object);
  if (!decoded) return std::unexpected(std::move(decoded).error());
  return object;
}

// Decodes a value into a member of the given type.
Converted<> decode_value(const MemberType& type, const Value& value, void* member);

template <class T>
Converted<T> decode_value(const Value& value) {
  T member{};
  auto decoded = decode_value(member_type<T>, value, &member);
  if (!decoded) return std::unexpected(std::move(decoded).error());
  return member;
}

}  // namespace alloy
