#include "runtime/nodes/custom_node.h"

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "runtime/graph/argument_type.h"
#include "runtime/graph/blocks.h"
#include "runtime/nodes/value_nodes.h"
#include "runtime/reload/preparation.h"
#include "runtime/sketch/unknown.h"
#include "schema/guards/guards.h"
#include "schema/json.h"

namespace alloy::runtime {
namespace {

// Checks the arguments before the module gets them, so that an error is shown at the caller.
Evaluated<ObjectPointer> with_declared_types(const Object& arguments, syntax::Body declared,
                                             const BlockContext& caller) {
  std::vector<Object::Member> members(arguments.members().begin(), arguments.members().end());
  for (const auto* statement : declared) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    if (block == nullptr || kind_of(block->name) != BlockKind::argument) continue;
    const auto given = std::ranges::find(members, block->label, &Object::Member::key);
    if (given == members.end()) continue;
    auto accepted = ArgumentType::written_in(*block).accept(
        *find_attribute(caller.block->body, block->label), given->value, caller.evaluation());
    if (!accepted) return std::unexpected(std::move(accepted).error());
    given->value = *std::move(accepted);
  }
  return Object::ordered(std::move(members));
}

// The statements of a module, and the declares around them.
struct ModuleText {
  std::vector<SourcedStatement> statements;
  DeclareScopePointer scope;
};

ModuleText text_of(const Template& source) {
  return {statements_of(source.block->body, source.file), source.scope};
}

ModuleText text_of(const Structure& running) {
  ModuleText text{.statements = {}, .scope = running.content.outer_declares};
  for (const Member& member : running.members)
    if (const auto tree = member.binding->text.tree(); tree.block != nullptr)
      text.statements.push_back({tree.block, tree.file});
  return text;
}

ModuleContent content_of(ModuleText text, const BlockContext& caller) {
  std::vector<const syntax::Statement*> body;
  for (const SourcedStatement& each : text.statements) body.push_back(each.statement);
  const auto variables = std::make_shared<ModuleVariables>(text.scope->variables());
  variables->set("module_path", Value::string(text.scope->module_path()));
  // A declare may import the file that it is in, since an import makes no instance of it.
  variables->set(std::string(import_digests_name), Value::string(""));
  variables->set(std::string(empty_choices_name),
                 empty_choices_of(body, *variables, caller.block->body, *caller.scope));
  return {.statements = std::move(text.statements),
          .outer_declares = text.scope,
          .module_path = text.scope->module_path(),
          .variables = variables,
          .occasion = caller.occasion,
          .singleton = caller.singleton};
}

// Returns the value of `argument` inside the module, without the arguments that fail.
Value working_arguments(const ModuleContent& content, const BlockContext& caller) {
  std::vector<Object::Member> members;
  for (const auto& [statement, file] : content.statements) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    if (block == nullptr || kind_of(block->name) != BlockKind::argument) continue;
    Evaluated<Value> value = Value();
    if (const auto* given = find_attribute(caller.block->body, block->label))
      value = evaluate(*given, caller.evaluation());
    else if (const auto* otherwise = find_attribute(block->body, "default"))
      value = evaluate(*otherwise, {*content.variables, file->name(), *caller.budget});
    if (!value || std::ranges::count(members, block->label, &Object::Member::key) > 0) continue;
    if (const auto typed = ArgumentType::written_in(*block).accept(*value))
      members.push_back(
          {std::string(block->label), Value::object(Object::sorted({{"value", *typed}}))});
  }
  return Value::object(Object::sorted(std::move(members)));
}

}  // namespace

CustomNode::CustomNode(Environment& environment, std::string_view name, std::string_view label,
                       std::string module_id, std::weak_ptr<NodeOwner> owner)
    : Node(Kind::component, name, label, std::move(owner)),
      environment_(environment),
      module_id_(join_path(module_id, id())),
      health_(custom_component_words, environment.options.clock.wall()),
      exports_(Object::sorted({})) {}

Task<Outcome> CustomNode::evaluate(BlockContext context) {
  // A running component keeps its exports when its block fails, so its trial copy does too.
  if (environment_.preparation != nullptr && module() == nullptr) {
    if (const auto* running = environment_.preparation->find_running<CustomNode>(module_id_))
      set_exports(running->value()->as_object());
  }
  const Template source = context.declares->find(name(), context.occasion);
  auto arguments = evaluate_attributes(context);
  if (arguments && source.block != nullptr && !context.is_sketch)
    arguments = with_declared_types(**arguments, source.block->body, context);
  if (!arguments) co_return std::unexpected(Failure::decoding(arguments.error()));
  {
    MutexLock lock(mutex_);
    arguments_ = *arguments;
  }
  if (source.block == nullptr || source.block->body.empty()) {
    const auto [space, declared] = split_namespace(name());
    co_return failed(
        fmt::format("loading custom component controller: custom component config not found in "
                    "the registry, namespace: {}, componentName: {}",
                    quote(space), quote(declared)));
  }
  const auto inner = find_or_make_module();
  const bool is_first = inner->structure() == nullptr;
  ModuleContent content = content_of(text_of(source), context);
  content.arguments = *std::move(arguments);
  content.stop_senders = context.stop_senders;
  auto loaded = co_await inner->load(std::move(content));
  if (!loaded && loaded.error().needs_senders_stopped)
    co_return std::unexpected(Failure{.needs_senders_stopped = true});
  if (!loaded)
    co_return std::unexpected(
        failure_of(std::move(loaded).error(),
                   is_first ? "loading custom component controller" : "updating custom component"));
  co_return Outcome();
}

Task<std::string> CustomNode::shut_for_new_guards(BlockContext context) {
  const Template source = context.declares->find(name(), context.occasion);
  const auto inner = module();
  const StructurePointer running = inner != nullptr ? inner->structure() : nullptr;
  if (running == nullptr) co_return "";
  // Without its declare block, the module can only get new access settings through its arguments.
  const bool is_declared = source.block != nullptr && !source.block->body.empty();
  ModuleContent content = content_of(is_declared ? text_of(source) : text_of(*running), context);
  if (!is_declared) content.occasion = Occasion::change;
  const auto variables = std::make_shared<ModuleVariables>(content.variables);
  variables->set("argument", working_arguments(content, context));
  content.variables = variables;
  co_return co_await inner->shut_for_new_guards(std::move(content), context.budget);
}

std::shared_ptr<Module> CustomNode::module() const {
  MutexLock lock(mutex_);
  return module_;
}

std::shared_ptr<Module> CustomNode::find_or_make_module() {
  MutexLock lock(mutex_);
  if (module_ != nullptr) return module_;
  std::weak_ptr<Node> weak = weak_from_this();
  const auto on_exports = [weak](ObjectPointer exports) {
    if (const auto self = weak.lock())
      static_cast<CustomNode*>(self.get())->set_exports(std::move(exports));
  };
  module_ = Module::create(
      environment_, {.id = module_id_, .kind = ModuleKind::custom, .on_exports = on_exports});
  return module_;
}

void CustomNode::set_exports(ObjectPointer exports) {
  {
    MutexLock lock(mutex_);
    exports_ = std::move(exports);
  }
  notify_changed();
}

std::optional<Value> CustomNode::value() const {
  MutexLock lock(mutex_);
  return Value::object(exports_);
}

bool CustomNode::lacks_export(std::string_view name) const {
  const auto inner = module();
  const StructurePointer structure = inner != nullptr ? inner->structure() : nullptr;
  MutexLock lock(mutex_);
  if (exports_->find(name) != nullptr) return false;
  if (structure == nullptr) return true;
  const Object& exports = *exports_;
  return std::ranges::any_of(structure->members, [&](const Member& member) {
    const std::string_view label = member.node->label();
    return dynamic_cast<const ExportNode*>(member.node.get()) != nullptr &&
           (name.empty() || label == name) && exports.find(label) == nullptr;
  });
}

Task<> CustomNode::run(StopToken stop) {
  const auto inner = module();
  co_await inner->start();
  Event never;
  while (co_await never.wait(stop) != Wake::stopped) continue;
  co_await inner->stop();
}

Task<> CustomNode::close() {
  if (const auto inner = module()) co_await inner->stop();
}

void CustomNode::discard(WallTime now) {
  const auto ended = module();  // The module is destroyed after the lock is released.
  health_.switched_off(now);
  MutexLock lock(mutex_);
  module_.reset();
  arguments_.reset();
  exports_ = Object::sorted({});
}

void CustomNode::describe(ComponentInfo& info, syntax::Body) const {
  MutexLock lock(mutex_);
  if (arguments_ != nullptr) info.arguments = lazy_attributes_json(*arguments_);
  info.exports = lazy_attributes_json(*exports_);
}

std::vector<std::shared_ptr<Module>> CustomNode::modules() const {
  if (auto inner = module()) return {std::move(inner)};
  return {};
}

Evaluated<ObjectPointer> evaluate_attributes(const BlockContext& context) {
  Evaluation evaluation = context.evaluation();
  std::vector<Object::Member> members;
  for (const auto* statement : context.block->body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr) {
      return std::unexpected(
          EvaluationError::at({.range = {context.file->name(), statement->start, statement->end},
                               .message = "nested blocks not supported here"}));
    }
    evaluation.quoting =
        carries_credentials(attribute->name.name) ? Quoting::masked : Quoting::shown;
    Evaluated<Value> value = context.is_sketch ? value_or_unknown(*attribute->value, context)
                                               : alloy::evaluate(*attribute->value, evaluation);
    if (!value) return std::unexpected(std::move(value).error());
    // If several members have the same name, the last one counts.
    std::erase_if(members, [&](const auto& m) { return m.key == attribute->name.name; });
    members.push_back({std::string(attribute->name.name), *std::move(value)});
  }
  return Object::ordered(std::move(members));
}

Failure failure_of(ModuleFailure failure, std::string_view doing) {
  std::string message = fmt::format("{}: {}", doing, failure.diagnostics.summary());
  return {.message = std::move(message),
          .diagnostics = std::move(failure.diagnostics),
          .may_pass = failure.may_pass,
          .is_of_inner_nodes = !failure.is_structure};
}

}  // namespace alloy::runtime
