#include "runtime/validation/validate.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <fmt/ranges.h>

#include "base/formats/closest_name.h"
#include "base/formats/url_credentials.h"
#include "base/system/hidden_machine.h"
#include "base/text.h"
#include "runtime/graph/argument_type.h"
#include "runtime/graph/blocks.h"
#include "runtime/graph/graph.h"
#include "runtime/lifecycle.h"
#include "runtime/testing/test_files.h"
#include "runtime/validation/block_checks.h"
#include "runtime/validation/diagnostics_budget.h"
#include "runtime/validation/validate_strict.h"
#include "schema/check.h"
#include "schema/check_expression.h"
#include "schema/describe.h"
#include "syntax/parser.h"
#include "text/patterns/compile_pattern.h"
#include "values/references.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

using syntax::BlockStatement;
using syntax::Diagnostics;

// Returns the syntax trees of all files, or the errors that keep them from being a configuration.
std::expected<std::vector<syntax::FilePointer>, Diagnostics> parse(const ConfigSource& source,
                                                                   const ValidateOptions& options,
                                                                   EvaluationBudget& budget) {
  std::vector<syntax::FilePointer> files;
  Diagnostics found;
  for (const syntax::SourcePointer& text : source.files) {
    if (options.check_test_file != nullptr && is_test_file(*text)) {
      // A test file can read the environment, so it is skipped when the machine must stay hidden.
      if (!options.hides_machine) found.merge(options.check_test_file(text, budget));
      continue;
    }
    auto file = syntax::parse_file(text);
    if (!file) {
      found.merge(std::move(file).error());
      continue;
    }
    if (const auto* attribute = find_stray_attribute((*file)->body())) {
      found.add(stray_attribute_error(*attribute, text->name));
      continue;
    }
    files.push_back(*file);
  }
  if (!found.empty()) return std::unexpected(std::move(found));
  return files;
}

// Limits the name comparisons for "did you mean" hints in one check. It suffices for some hundred
// unknown names in an ordinary configuration, and for the first few in a large one.
constexpr size_t comparisons_max = 200'000;
constexpr uint64_t steps_per_block = 20;
// The number of members that a message about a cycle lists.
constexpr size_t members_shown = 10;

// Returns a "did you mean" hint that replaces the unknown id in a reference with the closest one.
std::string did_you_mean_node(const Model& module, const std::string& reference,
                              size_t& comparisons) {
  if (comparisons >= comparisons_max) return "";
  std::vector<std::string_view> ids;
  for (const Model* m = &module; m != nullptr;
       m = m->kind == Model::Kind::foreach ? m->outer : nullptr) {
    for (const ModelBlock& node : m->blocks)
      if (node.kind != BlockKind::locals) ids.push_back(node.id);
  }
  // The reference continues after the id, so each of its prefixes is tried, the longest first.
  for (size_t end = reference.size(); end != std::string::npos && end > 0;
       end = reference.rfind('.', end - 1)) {
    comparisons += ids.size();
    const std::string_view found = closest_name(reference.substr(0, end), ids);
    if (!found.empty())
      return fmt::format("did you mean {}?", quote(std::string(found) + reference.substr(end)));
  }
  return "";
}

struct CustomArgument {
  std::string_view name;
  bool is_optional = false;
  ArgumentType type = {};
};

class Validator {
 public:
  Validator(const ValidateOptions& options, EvaluationBudget& budget)
      : options_(options), budget_(budget) {}

  Diagnostics run(const std::vector<syntax::FilePointer>& files) {
    const auto is_service = [&](std::string_view name) {
      return std::ranges::count(options_.services, name, &ServiceBlock::name) > 0;
    };
    const auto root = Model::of(statements_of(files), {.is_service = is_service});
    root->for_each_block(std::bind_front(&Validator::learn_names, this));
    check(*root);
    if (options_.is_strict) validate_strictly(*root, options_, variables_, budget_, found_);
    return std::move(found_);
  }

 private:
  void learn_names(const Model& module, const ModelBlock& node);
  void check(const Model& module);
  void check_component_block(const Model& module, const ModelBlock& node);
  void check_schema(const Schema& schema, const ModelBlock& node, syntax::Body body);
  void check_argument(const CustomArgument& argument, const syntax::Expression& given,
                      const ModelBlock& node);
  void check_custom(const std::vector<CustomArgument>& arguments, const ModelBlock& node);
  void check_reference(const Model& module, size_t from, const Reference& reference, Graph& graph);
  void check_standard(const ModelBlock& node, const Reference& reference);
  void check_cycles(const Model& module, const Graph& graph);
  std::vector<std::string_view> names_of_components(const Model& module) const;
  void error(const ModelBlock& node, syntax::Span span, std::string message,
             std::string note = "") {
    syntax::Diagnostic diagnostic{.range = {node.file->name(), span.start, span.end},
                                  .message = std::move(message)};
    if (!note.empty()) diagnostic.notes.push_back(std::move(note));
    if (found_budget_.has_room()) found_.add(std::move(diagnostic));
  }
  void warning(const ModelBlock& node, syntax::Span span, std::string message) {
    found_.add_warning({node.file->name(), span.start, span.end}, std::move(message));
  }

  const ValidateOptions& options_;
  EvaluationBudget& budget_;
  VariableNames variables_ = {"module_path"};
  std::map<const Model*, std::vector<CustomArgument>> arguments_;
  Diagnostics found_;
  DiagnosticsBudget found_budget_{found_, budget_};
  size_t comparisons_ = 0;
};

void Validator::learn_names(const Model& module, const ModelBlock& node) {
  const BlockStatement& block = *node.statement;
  if (node.kind == BlockKind::foreach && node.module) variables_.insert(node.defined_name());
  if (block.label.empty()) return;
  if (node.kind == BlockKind::declare) variables_.insert("argument");
  if (node.kind != BlockKind::argument || node.repeats != nullptr) return;
  const auto* optional = literal_of(block, "optional", syntax::TokenKind::boolean);
  arguments_[&module].push_back({block.label, optional != nullptr && optional->text == "true",
                                 ArgumentType::written_in(block)});
}

void Validator::check(const Model& module) {
  Graph graph(module.blocks.size());
  for (size_t i = 0; i < module.blocks.size(); ++i) {
    const ModelBlock& node = module.blocks[i];
    if (!budget_.take_steps(steps_per_block) || !found_budget_.has_room()) return;
    const uint64_t bytes_before = budget_.bytes();
    found_.merge(check_form(module, node, options_));
    if (node.kind == BlockKind::component) {
      check_component_block(module, node);
    } else if (node.kind == BlockKind::custom) {
      // Validation fetches no import, so it can only check the arguments of a declare.
      const auto& declared = module.definition_of(node.statement->name)->block->module;
      if (declared != nullptr) check_custom(arguments_[declared.get()], node);
    } else if (const Schema* schema = arguments_of(node, options_)) {
      check_schema(*schema, node, node.body);
    }
    if (!node.lifecycle.empty()) check_schema(lifecycle_holder_schema(), node, node.lifecycle);
    if (node.module != nullptr) check(*node.module);
    for (const Reference& reference : node.references())
      if (budget_.pass_time(1)) check_reference(module, i, reference, graph);
    budget_.release_down_to(bytes_before);
  }
  check_cycles(module, graph);
}

void Validator::check_component_block(const Model& module, const ModelBlock& node) {
  const BlockStatement& block = *node.statement;
  const ComponentType* found = node.type_among(options_.components);
  const ComponentGate gate{options_.components_left_out, options_.stability_min,
                           options_.community_enabled};
  const auto allowed = check_component(found, block.name, gate);
  if (!allowed) {
    std::string note;
    if (allowed.error().kind() == ErrorKind::not_found && comparisons_ < comparisons_max) {
      const std::vector<std::string_view> names = names_of_components(module);
      comparisons_ += names.size();
      note = did_you_mean(block.name, names);
    }
    return error(node, block.name_span(), allowed.error().message(), note);
  }
  check_schema(*found->arguments, node, node.body);
}

std::vector<std::string_view> Validator::names_of_components(const Model& module) const {
  std::vector<std::string_view> names;
  for (const ComponentType* type : options_.components) names.push_back(type->name);
  for (const Model* m = &module; m != nullptr; m = m->outer) {
    for (const auto& [name, block] : m->declares) names.push_back(name);
    for (const auto& [name, block] : m->imports) names.push_back(name);
  }
  return names;
}

void Validator::check_schema(const Schema& schema, const ModelBlock& node, syntax::Body body) {
  BlockStatement block = *node.statement;
  block.body = body;
  found_.merge(check_block(schema, block, node.file->name()));
}

// Checks an argument's type, which is only possible here if its expression has no references.
void Validator::check_argument(const CustomArgument& argument, const syntax::Expression& given,
                               const ModelBlock& node) {
  check_expression(member_type<Value>, given, node.file->name(), found_);
  if (!references(given).empty()) return;
  const Variables none;
  const Evaluation evaluation{none, node.file->name(), budget_};
  const auto value = evaluate(given, evaluation);
  if (!value) return;
  const auto accepted = argument.type.accept(given, *value, evaluation);
  if (!accepted) found_.add(accepted.error().diagnostic());
}

// Checks the arguments of a declare, for which there is no schema.
void Validator::check_custom(const std::vector<CustomArgument>& arguments, const ModelBlock& node) {
  constexpr uint64_t comparisons_per_step = 32;
  if (!budget_.take_steps(arguments.size() * (node.body.size() + 1) / comparisons_per_step)) return;
  std::set<std::string_view> seen;
  for (const auto* statement : node.body) {
    const bool is_block = statement->kind == syntax::StatementKind::block;
    const std::string_view name =
        is_block ? static_cast<const BlockStatement&>(*statement).name
                 : static_cast<const syntax::AttributeStatement&>(*statement).name.name;
    const auto argument = std::ranges::find(arguments, name, &CustomArgument::name);
    if (argument == arguments.end()) {
      error(node, statement->span(),
            fmt::format("unrecognized {} name \"{}\"", is_block ? "block" : "attribute", name));
    } else if (is_block) {
      error(node, statement->span(),
            fmt::format("\"{}\" must be an attribute, but is used as a block", name));
    } else if (!seen.insert(name).second) {
      error(node, statement->span(),
            fmt::format("attribute \"{}\" may only be provided once", name));
    } else {
      check_argument(*argument, *static_cast<const syntax::AttributeStatement&>(*statement).value,
                     node);
    }
  }
  for (const CustomArgument& argument : arguments) {
    if (argument.is_optional || seen.contains(argument.name)) continue;
    error(node, node.statement->span(),
          fmt::format("missing required attribute \"{}\"", argument.name));
  }
}

void Validator::check_reference(const Model& module, size_t from, const Reference& reference,
                                Graph& graph) {
  const ModelBlock& node = module.blocks[from];
  const syntax::Identifier& first = reference.names.front();
  if (const auto target = module.find(reference)) {
    if (warns_of_shadowing(first.name)) {
      warning(node, {first.position, first.end()},
              "a component is shadowing an existing stdlib name");
    }
    if (target->module == &module) {
      graph.add_edge(static_cast<uint32_t>(from),
                     static_cast<uint32_t>(target->block - module.blocks.data()));
      // Using a singleton is only a note, because it works without a cluster. A declare may itself
      // be used as a singleton.
      if (options_.finds_notes && module.kind == Model::Kind::root &&
          may_be_singleton(target->block->lifecycle) && !may_be_singleton(node.lifecycle))
        warning(node, reference.span(), describe_use_of_singleton(target->block->id));
    }
    return;
  }
  if (!variables_.contains(first.name) && find_standard(first.name) == nullptr) {
    const std::string name = reference.to_string();
    return error(node, reference.span(),
                 fmt::format("component {} does not exist or is out of scope", quote(name)),
                 did_you_mean_node(module, name, comparisons_));
  }
  check_standard(node, reference);
}

void Validator::check_standard(const ModelBlock& node, const Reference& reference) {
  if (is_deprecated_standard(reference.names.front().name)) {
    return warning(node, reference.span(),
                   "this stdlib function is deprecated; please refer to the documentation for "
                   "updated usage and alternatives");
  }
  const std::string name = reference.to_string();
  if (!is_experimental_standard(name)) return;
  const auto allowed = check_stability(name, Stability::experimental, options_.stability_min);
  if (!allowed) error(node, reference.span(), allowed.error().message());
}

void Validator::check_cycles(const Model& module, const Graph& graph) {
  std::vector<size_t> selfish;
  for (const auto& cycle : graph.cycles()) {
    auto locals = cycle | std::views::filter([&](uint32_t index) {
                    return module.blocks[index].local != nullptr;
                  });
    if (const auto local = std::ranges::min_element(locals); local != locals.end()) {
      std::vector<std::string_view> ids;
      for (const uint32_t step : graph.way_round(*local, cycle))
        ids.push_back(module.blocks[step].id);
      const ModelBlock& node = module.blocks[*local];
      error(node, node.body.front()->span(), describe_way_round(ids));
      continue;
    }
    if (cycle.size() == 1) {
      selfish.push_back(cycle.front());
      continue;
    }
    std::vector<std::pair<std::string_view, size_t>> members;
    for (const uint32_t index : cycle) members.emplace_back(module.blocks[index].id, index);
    std::ranges::sort(members);
    const size_t shown = std::min(members.size(), members_shown);
    std::string message =
        fmt::format("cycle detected: {}",
                    fmt::join(members | std::views::keys | std::views::take(shown), ", "));
    if (shown < members.size()) message += fmt::format(" and {} more", members.size() - shown);
    for (const size_t index : members | std::views::values | std::views::take(shown)) {
      const ModelBlock& node = module.blocks[index];
      error(node, node.statement->header_span(), message);
    }
  }
  for (const size_t index : selfish) {
    const ModelBlock& node = module.blocks[index];
    error(node, node.statement->header_span(), "cannot reference self");
  }
}

}  // namespace

Diagnostics validate(const ConfigSource& source, const ValidateOptions& options,
                     EvaluationBudget& budget) {
  budget.allow_for_input(source.size());
  const ThreadBudget charged(&budget);
  const HiddenMachine machine(options.hides_machine);
  const KeptPatterns patterns;  // Compile a pattern once, even if many blocks use it.
  const auto files = parse(source, options, budget);
  if (!files) return files.error();
  Diagnostics found = Validator(options, budget).run(*files);
  for (syntax::Diagnostic& each : found)
    each.message = hide_url_credentials(std::move(each.message));
  const auto names_limit = [&](const auto& one) { return one.message.contains(budget.refusal()); };
  if (budget.is_spent() && std::ranges::none_of(found, names_limit))
    found.add_error({.file = source.files.front()->name}, budget.refusal());
  return found;
}

Diagnostics validate(const ConfigSource& source, const ValidateOptions& options) {
  EvaluationBudget budget(validation_limits);
  return validate(source, options, budget);
}

void add_notes(Diagnostics& errors, const ConfigSource& source, ValidateOptions options) {
  EvaluationBudget budget(check_limits);
  budget.limit_time(real_clock(), check_time_max);
  options.is_strict = true;
  std::map<std::pair<std::string, uint32_t>, std::vector<std::string>> notes_by_line;
  for (const syntax::Diagnostic& found : validate(source, options, budget)) {
    if (found.notes.empty()) continue;
    notes_by_line.try_emplace({found.range.file, found.range.start.line}, found.notes);
  }
  for (syntax::Diagnostic& mistake : errors) {
    const auto notes = notes_by_line.find({mistake.range.file, mistake.range.start.line});
    if (notes != notes_by_line.end() && mistake.notes.empty()) mistake.notes = notes->second;
  }
}

}  // namespace alloy::runtime
