#include "syntax/parts.h"

namespace alloy::syntax {
namespace {

struct Parts {
  using List = std::vector<const Expression*>;

  List operator()(const LiteralExpression&) { return {}; }
  List operator()(const IdentifierExpression&) { return {}; }
  List operator()(const AccessExpression& node) { return {node.value}; }
  List operator()(const IndexExpression& node) { return {node.value, node.index}; }
  List operator()(const UnaryExpression& node) { return {node.value}; }
  List operator()(const ParenExpression& node) { return {node.inner}; }
  List operator()(const ArrayExpression& node) {
    return {node.elements.begin(), node.elements.end()};
  }
  List operator()(const ObjectExpression& node) {
    List values;
    for (const ObjectField& field : node.fields) values.push_back(field.value);
    return values;
  }
  List operator()(const CallExpression& node) {
    List parts = {node.value};
    parts.insert(parts.end(), node.arguments.begin(), node.arguments.end());
    return parts;
  }
  List operator()(const BinaryExpression& node) {
    const auto chain = chain_of(node);
    List operands = {chain.front()->left};
    for (const BinaryExpression* step : chain) operands.push_back(step->right);
    return operands;
  }
  List operator()(const ConditionalExpression& node) {
    return {node.condition, node.when_true, node.when_false};
  }
  List operator()(const LoopExpression& node) {
    List parts = {node.collection, node.key, node.value, node.condition};
    std::erase(parts, nullptr);
    return parts;
  }
};

}  // namespace

std::vector<const Expression*> parts_of(const Expression& expression) {
  return visit(expression, Parts());
}

}  // namespace alloy::syntax
