#include "runtime/validation/validate_portable.h"

#include <set>

#include "runtime/graph/blocks.h"
#include "runtime/graph/model.h"
#include "runtime/lifecycle.h"
#include "runtime/testing/test_files.h"
#include "schema/find_field.h"
#include "syntax/dynamic_block.h"
#include "syntax/literal.h"
#include "syntax/parser.h"
#include "syntax/parts.h"
#include "syntax/printer.h"
#include "values/references.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

// Recognises `x != null && x.a`: the right side looks into what the left one compares with null.
// Other uses only differ from Grafana Alloy for certain values, which the text doesn't show.
bool relies_on_stopping_early(const syntax::BinaryExpression& step) {
  using syntax::TokenKind;
  if (step.operation != TokenKind::logical_and && step.operation != TokenKind::logical_or)
    return false;
  const syntax::Expression* left = step.left;
  while (const auto* paren = syntax::as<syntax::ParenExpression>(*left)) left = paren->inner;
  const auto* test = syntax::as<syntax::BinaryExpression>(*left);
  if (test != nullptr && test->operation == step.operation)
    test = syntax::as<syntax::BinaryExpression>(*test->right);
  const auto* with = test ? syntax::as<syntax::LiteralExpression>(*test->right) : nullptr;
  if (with == nullptr || with->literal_kind != TokenKind::null) return false;
  const std::string tested = syntax::print(*test->left);
  constexpr size_t name_bytes_max = 1024;  // A search for a longer text can take minutes.
  if (tested.size() > name_bytes_max) return false;
  const std::string right = syntax::print(*step.right);
  return right.contains(tested + ".") || right.contains(tested + "[");
}

class UnportableFinder {
 public:
  explicit UnportableFinder(std::span<const ComponentType* const> types) : types_(types) {}

  syntax::Diagnostics find_in(std::span<const syntax::FilePointer> files) {
    const auto model = Model::of(statements_of(files));
    // The names that the files define hide the functions that we have added.
    model->for_each_block(
        [&](const Model&, const ModelBlock& block) { defined_.insert(block.defined_name()); });
    model->for_each_block([&](const Model&, const ModelBlock& block) { visit_block(block); });
    return std::move(found_);
  }

 private:
  void visit_block(const ModelBlock& block) {
    file_ = block.file->name();
    const std::string name(block.statement->name);
    const ComponentType* const type = block.type_among(types_);
    if (block.kind == BlockKind::locals || (type != nullptr && type->is_ours))
      add(block.statement->name_span(), name);
    if (const auto* text = block.imported_text()) visit_imported(*block.statement, *text);
    std::vector<const syntax::Statement*> settings;
    const auto offset = [](const syntax::Statement* each) { return each->start.offset; };
    std::ranges::merge(block.body, block.lifecycle, std::back_inserter(settings), {}, offset,
                       offset);
    visit_settings(settings, name, type != nullptr ? type->arguments : config_block_schema(name));
    for (const Reference& reference : block.references()) {
      const std::string_view first = reference.names.front().name;
      if (is_added_standard(first) && !defined_.contains(first))
        add(reference.span(), "function " + reference.to_string());
    }
  }

  // The schema is null if it isn't known.
  void visit_settings(syntax::Body body, const std::string& path, const Schema* schema) {
    const auto field_of = [schema](std::string_view name) -> const Field* {
      const FoundField found =
          schema == nullptr ? FoundField() : find_field(*schema, nullptr, name);
      return found.alternative != nullptr ? found.alternative : found.field;
    };
    for (const syntax::Statement* statement : body) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
        if (const Field* field = field_of(attribute->name.name); field != nullptr && field->is_ours)
          add({attribute->name.position, attribute->name.end()},
              fmt::format("argument \"{}\" in {}", attribute->name.name, path));
        visit(*attribute->value);
        continue;
      }
      const Field* const field = field_of(block->name);
      if (syntax::is_dynamic(*block) || is_lifecycle(block) || (field != nullptr && field->is_ours))
        add(block->name_span(), fmt::format("block \"{}\"", block->name));
      visit_settings(block->body, fmt::format("{}/{}", path, block->name),
                     field != nullptr ? schema_inside(*field) : nullptr);
    }
  }

  void visit_imported(const syntax::BlockStatement& import, const syntax::Expression& text) {
    const auto* content = syntax::as<syntax::LiteralExpression>(text);
    if (content == nullptr || content->literal_kind != syntax::TokenKind::string) return;
    const auto file =
        syntax::parse_file(std::string(import.label), syntax::unquote(content->text).value_or(""));
    if (!file) return;
    for (const syntax::Diagnostic& found : UnportableFinder(types_).find_in({&*file, 1}))
      found_.add_error({file_, import.start, import.left_curly},
                       "in the imported text, " + found.to_string());
  }

  void visit(const syntax::Expression& expression) {
    const syntax::Span start{expression.start, expression.start.plus(1)};
    if (expression.kind == syntax::ExpressionKind::conditional) add(start, "conditions with if");
    if (expression.kind == syntax::ExpressionKind::loop) add(start, "loops with for");
    if (const auto* last = syntax::as<syntax::BinaryExpression>(expression)) {
      for (const syntax::BinaryExpression* step : syntax::chain_of(*last))
        if (relies_on_stopping_early(*step))
          add({step->operation_position, step->operation_position.plus(1)},
              fmt::format("{} that stops early", syntax::name_of(step->operation)));
    }
    for (const syntax::Expression* part : syntax::parts_of(expression)) visit(*part);
  }

  void add(syntax::Span span, std::string_view what) {
    found_.add_error({file_, span.start, span.end}, fmt::format("Grafana Alloy has no {}", what));
  }

  const std::span<const ComponentType* const> types_;  // The registry owns the types.
  std::set<std::string, std::less<>> defined_;
  std::string file_;
  syntax::Diagnostics found_;
};

}  // namespace

syntax::Diagnostics find_unportable(const ConfigSource& source,
                                    std::span<const ComponentType* const> types) {
  std::vector<syntax::FilePointer> files;
  syntax::Diagnostics found;
  for (const syntax::SourcePointer& text : source.files) {
    if (is_test_file(*text)) {
      found.add_error({text->name, {}, {}},
                      "Grafana Alloy would load this test file as a configuration");
    } else if (const auto file = syntax::parse_file(text)) {
      files.push_back(*file);
    }
  }
  found.merge(UnportableFinder(types).find_in(files));
  return found;
}

}  // namespace alloy::runtime
