// The parts that expressions are made of.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/operators/expression_values.h"

namespace alloy::otelcol::operators {

NodePointer make_constant(AnyValue value);
// An unknown name is nil.
NodePointer make_variable(std::string_view name);
// Creates a reference to a variable that make_let() has bound.
NodePointer make_local(std::string name);
NodePointer make_let(std::string name, NodePointer value, NodePointer inner);
NodePointer make_member(NodePointer object, NodePointer key);
// Creates a slice expression. `from` and `to` may be null.
NodePointer make_slice(NodePointer object, NodePointer from, NodePointer to);
NodePointer make_not(NodePointer operand);
// Fails for an invalid regular expression.
Result<NodePointer> make_binary(std::string_view operation, NodePointer left, NodePointer right);
NodePointer make_conditional(NodePointer condition, NodePointer yes, NodePointer no);
NodePointer make_array(std::vector<NodePointer> elements);
NodePointer make_map(std::vector<NodePointer> keys, std::vector<NodePointer> values);

}  // namespace alloy::otelcol::operators
