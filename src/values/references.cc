#include "values/references.h"

#include <algorithm>

#include "syntax/dynamic_block.h"

namespace alloy {
namespace {

void collect(const syntax::Expression& expression, std::vector<Reference>& found);

// Collects the names of an access such as a.b.c. Returns false if it has more than names.
bool collect_path(const syntax::Expression& expression, Reference& reference) {
  if (const auto* identifier = syntax::as<syntax::IdentifierExpression>(expression)) {
    reference.names.push_back(identifier->identifier);
    return true;
  }
  const auto* access = syntax::as<syntax::AccessExpression>(expression);
  if (access == nullptr || !collect_path(*access->value, reference)) return false;
  reference.names.push_back(access->name);
  return true;
}

// Removes the references to a loop's or dynamic block's variable, from index `first` on.
void remove_bound(std::string_view name, size_t first, std::vector<Reference>& found) {
  const auto is_bound = [&](const Reference& each) { return each.names.front().name == name; };
  found.erase(std::remove_if(found.begin() + static_cast<ptrdiff_t>(first), found.end(), is_bound),
              found.end());
}

struct Collector {
  std::vector<Reference>& found;

  void operator()(const syntax::LiteralExpression&) {}
  void operator()(const syntax::IdentifierExpression& node) {
    found.push_back({{node.identifier}});
  }
  void operator()(const syntax::AccessExpression& node) {
    Reference reference;
    if (collect_path(node, reference)) {
      found.push_back(std::move(reference));
    } else {
      collect(*node.value, found);
    }
  }
  void operator()(const syntax::ArrayExpression& node) {
    for (const auto* element : node.elements) collect(*element, found);
  }
  void operator()(const syntax::ObjectExpression& node) {
    for (const auto& field : node.fields) collect(*field.value, found);
  }
  void operator()(const syntax::IndexExpression& node) {
    collect(*node.value, found);
    collect(*node.index, found);
  }
  void operator()(const syntax::CallExpression& node) {
    collect(*node.value, found);
    for (const auto* argument : node.arguments) collect(*argument, found);
  }
  void operator()(const syntax::UnaryExpression& node) { collect(*node.value, found); }
  void operator()(const syntax::BinaryExpression& node) {
    const auto chain = syntax::chain_of(node);
    collect(*chain.front()->left, found);
    for (const auto* step : chain) collect(*step->right, found);
  }
  void operator()(const syntax::ParenExpression& node) { collect(*node.inner, found); }
  void operator()(const syntax::ConditionalExpression& node) {
    for (const auto* part : {node.condition, node.when_true, node.when_false})
      collect(*part, found);
  }
  void operator()(const syntax::LoopExpression& node) {
    collect(*node.collection, found);
    const size_t inside = found.size();
    for (const auto* part : {node.key, node.value, node.condition})
      if (part != nullptr) collect(*part, found);
    remove_bound(node.key_name.name, inside, found);
    remove_bound(node.value_name.name, inside, found);
  }
};

void collect(const syntax::Expression& expression, std::vector<Reference>& found) {
  syntax::visit(expression, Collector{found});
}

void collect(syntax::Body body, std::vector<Reference>& found);

void collect_dynamic(const syntax::BlockStatement& block, std::vector<Reference>& found) {
  const auto dynamic = syntax::DynamicBlock::read(block);
  if (dynamic) {
    collect(*dynamic->for_each, found);
    const size_t inside = found.size();
    if (dynamic->label != nullptr) collect(*dynamic->label, found);
    collect(dynamic->generated.body, found);
    return remove_bound(dynamic->iterator, inside, found);
  }
  // A custom component may have this name. A malformed block is reported when it is decoded.
  const auto is_block = [](const auto* each) { return each->kind == syntax::StatementKind::block; };
  if (std::ranges::none_of(block.body, is_block)) collect(block.body, found);
}

void collect(syntax::Body body, std::vector<Reference>& found) {
  for (const syntax::Statement* statement : body) {
    if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
      collect(*attribute->value, found);
    } else if (const auto* block = syntax::as<syntax::BlockStatement>(*statement)) {
      if (syntax::is_dynamic(*block)) {
        collect_dynamic(*block, found);
      } else {
        collect(block->body, found);
      }
    }
  }
}

}  // namespace

std::string Reference::to_string() const {
  std::string text;
  for (const syntax::Identifier& name : names) {
    if (!text.empty()) text += '.';
    text += name.name;
  }
  return text;
}

std::vector<Reference> references(const syntax::Expression& expression) {
  std::vector<Reference> found;
  collect(expression, found);
  return found;
}

std::vector<Reference> references(syntax::Body body) {
  std::vector<Reference> found;
  collect(body, found);
  return found;
}

}  // namespace alloy
