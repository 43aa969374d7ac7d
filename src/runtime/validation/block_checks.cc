#include "runtime/validation/block_checks.h"

#include "runtime/graph/blocks.h"

namespace alloy::runtime {
namespace {

bool is_outside_of_declares(const Model& module) {
  return module.kind == Model::Kind::root ||
         (module.kind == Model::Kind::foreach && is_outside_of_declares(*module.outer));
}

}  // namespace

// The errors come in the order in which Grafana Alloy prints them.
syntax::Diagnostics check_form(const Model& module, const ModelBlock& block,
                               const ValidateOptions& options) {
  using enum BlockKind;
  const syntax::BlockStatement& text = *block.statement;
  const BlockKind kind = block.kind;
  if (kind == locals) return check_locals_block(text, block.file->name());
  syntax::Diagnostics found;
  const auto report = [&](syntax::Span span, std::string message) {
    found.add_error({block.file->name(), span.start, span.end}, std::move(message));
  };
  const auto check_label = [&] {
    if (text.label.empty())
      report(text.name_span(), fmt::format("{} block must have a label", text.name));
  };
  if (kind == declare) check_label();
  if ((kind == component || kind == custom) && text.label.empty())
    report(text.name_span(), fmt::format("component \"{}\" must have a label", text.name));
  if (block.repeats != nullptr) found.add(repetition_error(block, block.repeats));
  const bool is_of_program = kind == logging || kind == tracing || kind == service;
  if (is_of_program && module.kind != Model::Kind::root) {
    report(id_span(text), fmt::format("{} not allowed in {}", block.id,
                                      is_outside_of_declares(module) ? "foreach" : "module"));
  }
  if (kind == service && arguments_of(block, options) == nullptr)
    report(text.span(), fmt::format("service \"{}\" does not support being configured", text.name));
  if ((kind == argument || kind == export_) && is_outside_of_declares(module))
    report(text.span(), fmt::format("{} blocks only allowed inside a module", text.name));
  if (kind == foreach) {
    const auto allowed = check_stability("foreach block \"foreach\"", Stability::experimental,
                                         options.stability_min);
    if (!allowed) report(text.name_span(), allowed.error().message());
  }
  if (block.is_config() && !is_of_program) check_label();
  if (kind == foreach && block.module == nullptr)
    report(text.span(), "missing required block \"template\"");
  if (block.module == nullptr) return found;
  for (const auto& [stray, file] : block.module->stray_attributes) {
    report(stray->span(), fmt::format("unrecognized attribute {}",
                                      syntax::as<syntax::AttributeStatement>(*stray)->name.name));
  }
  return found;
}

const Schema* arguments_of(const ModelBlock& block, const ValidateOptions& options) {
  const std::string_view name = block.statement->name;
  if (block.kind == BlockKind::service)
    return std::ranges::find(options.services, name, &ServiceBlock::name)->arguments;
  const ComponentType* const type = block.type_among(options.components);
  return type != nullptr ? type->arguments : config_block_schema(name);
}

}  // namespace alloy::runtime
