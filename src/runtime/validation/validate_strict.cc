#include "runtime/validation/validate_strict.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/formats/closest_name.h"
#include "runtime/lifecycle.h"
#include "runtime/validation/diagnostics_budget.h"
#include "schema/check_strictly.h"
#include "schema/warnings.h"
#include "values/references.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

// Standard names whose values are those of the machine that a configuration runs on.
bool depends_on_machine(std::string_view name) {
  return name == "sys" || name == "env" || name == "file";
}

class StrictValidator {
 public:
  StrictValidator(const ValidateOptions& options, const VariableNames& variables,
                  EvaluationBudget& budget, syntax::Diagnostics& found)
      : options_(options), variables_(variables), budget_(budget), found_(found) {}

  void check(const Model& module);
  void mark_used(const Model& module);
  void warn_of_unused(const Model& module);

 private:
  void check_node(const Model& module, const ModelBlock& node);
  StrictChecker::Referent referent_of(const Model& module, const Reference& reference) const;
  void check_export(const ModelBlock& target, const ModelBlock& from, const Reference& reference,
                    size_t names);
  void check_standard(const ModelBlock& from, const Reference& reference);
  void add_error(const ModelBlock& node, syntax::Span span, std::string message, std::string note);

  const ValidateOptions& options_;
  const VariableNames& variables_;
  EvaluationBudget& budget_;
  syntax::Diagnostics& found_;
  DiagnosticsBudget found_budget_{found_, budget_};
  std::set<const ModelBlock*> used_;
};

// Describes the component or the export that the reference names, if it names no more than that.
StrictChecker::Referent StrictValidator::referent_of(const Model& module,
                                                     const Reference& reference) const {
  const auto target = module.find(reference);
  const ComponentType* type = target ? target->block->type_among(options_.components) : nullptr;
  if (type == nullptr || type->exports == nullptr) return {};
  if (target->names == reference.names.size()) return {.exports = type->exports};
  if (target->names + 1 != reference.names.size()) return {};
  const FoundField found = find_field(*type->exports, nullptr, reference.names.back().name);
  return {.type = found ? found.field->type : nullptr};
}

void StrictValidator::check_node(const Model& module, const ModelBlock& node) {
  const auto is_known = [&](const Reference& reference) {
    const std::string_view first = reference.names.front().name;
    if (variables_.contains(first) || depends_on_machine(first)) return false;
    if (options_.hides_machine && is_standard_of_machine(first)) return false;
    return find_standard(first) != nullptr && !module.find(reference);
  };
  const auto type_of = [&](const Reference& reference) { return referent_of(module, reference); };
  StrictChecker checker(node.file->name(), is_known, type_of, budget_, found_);
  syntax::BlockStatement block = *node.statement;
  block.body = node.lifecycle;
  if (!node.lifecycle.empty()) checker.check(lifecycle_holder_schema(), block);
  block.body = node.body;
  if (const Schema* schema = arguments_of(node, options_)) {
    checker.check(*schema, block);
    if (options_.finds_notes) found_.merge(find_warnings(*schema, block.body, node.file->name()));
    return;
  }
  for (const syntax::Statement* statement : node.body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute != nullptr) checker.check(*attribute->value);
  }
}

void StrictValidator::check(const Model& module) {
  for (const ModelBlock& node : module.blocks) {
    if (!found_budget_.has_room()) return;
    const uint64_t bytes_before = budget_.bytes();
    check_node(module, node);
    budget_.release_down_to(bytes_before);
    if (node.module != nullptr) check(*node.module);
  }
}

void StrictValidator::add_error(const ModelBlock& node, syntax::Span span, std::string message,
                                std::string note) {
  syntax::Diagnostic diagnostic{.range = {node.file->name(), span.start, span.end},
                                .message = std::move(message)};
  if (!note.empty()) diagnostic.notes.push_back(std::move(note));
  if (found_budget_.has_room()) found_.add(std::move(diagnostic));
}

// Checks whether the target exports the name that follows its id.
void StrictValidator::check_export(const ModelBlock& target, const ModelBlock& from,
                                   const Reference& reference, size_t names) {
  const ComponentType* type = target.type_among(options_.components);
  if (type == nullptr || reference.names.size() == names) return;
  const syntax::Identifier& name = reference.names[names];
  std::vector<std::string_view> known;
  if (type->exports != nullptr) {
    for (const Field& field : type->exports->fields) known.push_back(field.name);
  }
  if (std::ranges::find(known, name.name) != known.end()) return;
  const std::string similar = did_you_mean(name.name, known);
  add_error(from, {name.position, name.end()},
            fmt::format("{} has no export named \"{}\"", target.id, name.name),
            similar.empty() ? hint_at_exports(type->exports).front() : similar);
}

// Checks whether the namespace contains the name.
void StrictValidator::check_standard(const ModelBlock& from, const Reference& reference) {
  const std::string_view space = reference.names.front().name;
  const Value* standard = find_standard(space);
  if (standard == nullptr || !standard->is_object() || reference.names.size() < 2) return;
  if (variables_.contains(space)) return;
  const syntax::Identifier& name = reference.names[1];
  std::vector<std::string_view> known;
  for (const auto& member : standard->as_object()->members()) known.push_back(member.key);
  if (std::ranges::find(known, name.name) != known.end()) return;
  add_error(from, {name.position, name.end()},
            fmt::format("there is no {}.{} in the standard library", space, name.name),
            did_you_mean(name.name, known));
}

void StrictValidator::mark_used(const Model& module) {
  for (const ModelBlock& node : module.blocks) {
    for (const Reference& reference : node.references()) {
      if (!budget_.pass_time(1)) return;
      if (const auto target = module.find(reference)) {
        used_.insert(target->block);
        check_export(*target->block, node, reference, target->names);
      } else {
        check_standard(node, reference);
      }
    }
    if (node.module != nullptr) mark_used(*node.module);
  }
}

void StrictValidator::warn_of_unused(const Model& module) {
  for (const ModelBlock& node : module.blocks) {
    if (node.module != nullptr) warn_of_unused(*node.module);
    const ComponentType* type = node.type_among(options_.components);
    if (type == nullptr || type->exports == nullptr || used_.contains(&node)) continue;
    std::vector<std::string_view> names;
    for (const Field& field : type->exports->fields) names.push_back(field.name);
    if (names.empty()) continue;
    const syntax::Span header = node.statement->header_span();
    found_.add_warning(
        {node.file->name(), header.start, header.end},
        fmt::format("nothing uses what {} exports: {}", node.id, fmt::join(names, ", ")));
  }
}

}  // namespace

void validate_strictly(const Model& root, const ValidateOptions& options,
                       const VariableNames& variables, EvaluationBudget& budget,
                       syntax::Diagnostics& found) {
  StrictValidator validator(options, variables, budget, found);
  validator.mark_used(root);
  validator.check(root);
  if (!budget.is_spent()) validator.warn_of_unused(root);
}

}  // namespace alloy::runtime
