#include "runtime/nodes/foreach_node.h"

#include "base/text.h"
#include "component/load_observer.h"
#include "runtime/graph/blocks.h"
#include "runtime/lifecycle.h"
#include "runtime/nodes/component_node.h"
#include "runtime/nodes/custom_node.h"
#include "runtime/reload/preparation.h"
#include "runtime/sketch/unknown.h"
#include "schema/check.h"
#include "schema/decode.h"
#include "schema/guards/guards.h"
#include "schema/json.h"
#include "syntax/literal.h"

namespace alloy::runtime {

struct ForeachArguments {
  std::vector<Value> collection;
  std::string var;
  std::string id;
  bool hash_string_id = false;
  bool enable_metrics = false;

  static constexpr auto schema() {
    return fields(
        required<&ForeachArguments::collection>("collection", "Items to go through."),
        required<&ForeachArguments::var>("var", "Name of the item inside the template."),
        optional<&ForeachArguments::id>("id", "Field that identifies an item."),
        optional<&ForeachArguments::hash_string_id>(
            "hash_string_id",
            "Whether to hash texts for the names of the children. A credential always is."),
        optional<&ForeachArguments::enable_metrics>(
            "enable_metrics", "Whether to export the metrics of the children."));
  }
};

namespace {

// Returns the value that identifies an item: the item itself, or one of its fields.
Value identity_of(const Value& item, std::string_view field, const Logger& logger) {
  if (field.empty()) return item;
  const ObjectPointer object = item.to_object();
  const Value* found = object != nullptr ? object->find(field) : nullptr;
  if (found == nullptr) logger.warn("specified id not found in collection item", {{"id", field}});
  return found != nullptr ? *found : item;
}

// Also gives the children their folders below `folder`.
std::vector<std::string> name_children(const ForeachArguments& arguments, const std::string& folder,
                                       const Logger& logger) {
  std::vector<std::string> spelled;
  std::vector<std::string> fingerprints;
  std::map<std::string, Value> first_with;
  bool are_alike = false;
  for (const Value& item : arguments.collection) {
    const Value identity = identity_of(item, arguments.id, logger);
    spelled.push_back(item_fingerprint(identity, arguments.hash_string_id));
    const bool is_secret =
        has_password(identity) || is_secret_name(item.is_string() ? arguments.var : arguments.id);
    fingerprints.push_back(is_secret ? item_fingerprint(identity, true) : spelled.back());
    const auto [first, is_new] = first_with.try_emplace(fingerprints.back(), identity);
    are_alike = are_alike || (!is_new && !is_same(first->second, identity));
  }
  if (are_alike)
    logger.warn(
        "different items get the same name, so one can inherit the unsent data of another; set "
        "hash_string_id, or an id that is no secret");
  take_over_former_folders(folder, fingerprints, spelled, logger);
  return child_names(fingerprints);
}

ModuleContent content_of(const syntax::BlockStatement& block, const std::string& var,
                         const Value& item, const BlockContext& context) {
  const auto variables = std::make_shared<ModuleVariables>(context.scope);
  variables->set(var, item);
  // A loop variable named `argument` hides the module's arguments, so forget which of them are
  // empty.
  if (var == "argument") variables->set(std::string(empty_choices_name), Value());
  return {.statements = statements_of(block.body, context.file),
          .outer_declares = context.declares,
          .module_path = context.declares->module_path(),
          .variables = variables,
          .occasion = context.occasion,
          .singleton = context.singleton};
}

// Finds the mistakes of a template that don't depend on its item.
syntax::Diagnostics check_template(Environment& environment, const syntax::BlockStatement& block,
                                   const std::string& var, const BlockContext& context) {
  const ModuleContent content = content_of(block, var, Value(), context);
  auto built = build_structure({environment, "", {}}, ModuleKind::foreach, nullptr, content);
  if (!built) return std::move(built).error();
  syntax::Diagnostics errors;
  for (const auto& [node, binding] : (*built)->members) {
    const auto* const component = dynamic_cast<const ComponentNode*>(node.get());
    if (component == nullptr) continue;
    const BlockText::Tree text = binding->text.tree();
    if (std::ranges::any_of(text.block->body, is_lifecycle))
      continue;  // A block with a lifecycle may never be evaluated.
    errors.merge(check_block(*component->type().arguments, *text.block, text.file->name()));
  }
  return errors;
}

Task<Outcome> sketch_child(Environment* environment, std::string module_id,
                           const syntax::BlockStatement* block, BlockContext context) {
  const auto* const written = find_attribute(context.block->body, "var");
  const Value var = written != nullptr ? value_or_unknown(*written, context) : Value();
  if (!var.is_string()) co_return Outcome();
  const auto child =
      Module::create(*environment, {.id = join_path(module_id, "*"), .kind = ModuleKind::foreach});
  auto loaded = co_await child->load(content_of(*block, var.as_string(), unknown_value(), context));
  if (loaded) co_return Outcome();
  co_return std::unexpected(failure_of(std::move(loaded).error(), "loading foreach children"));
}

// Returns the local values and the module's arguments that a foreach uses.
std::vector<Value> outer_values_in(const Scope& scope) {
  std::vector<Value> values;
  for (const std::string_view name : {std::string_view("argument"), locals_name})
    values.push_back(scope.resolve({&name, 1}).value);
  return values;
}

bool has_other_item(const Module& child, std::string_view var, const Value& item) {
  const StructurePointer running = child.structure();
  return running != nullptr && !is_same(running->content.variables->resolve({&var, 1}).value, item);
}

// Estimates the memory of a running child.
size_t bytes_of_child(const syntax::BlockStatement& block) {
  constexpr size_t statement_bytes = 16 << 10;
  return (1 + block.body.size()) * statement_bytes;
}

}  // namespace

const Schema& foreach_block_schema() { return schema_of<ForeachArguments>; }

ForeachNode::ForeachNode(Environment& environment, std::string_view label, std::string module_id,
                         std::weak_ptr<NodeOwner> owner)
    : Node(Kind::component, "foreach", label, std::move(owner)),
      environment_(environment),
      module_id_(join_path(module_id, id())),
      logger_(
          Logger(environment.options.log_sink)
              .with({{"component_path", fmt::format("/{}", module_id)}, {"component_id", id()}})),
      health_(foreach_words, environment.options.clock.wall()) {}

Task<Outcome> ForeachNode::evaluate(BlockContext context) {
  const auto statements = without_templates(context.block->body);
  const syntax::BlockStatement* const block = template_in(context.block->body);
  if (block == nullptr) co_return failed("the block template is missing in the foreach block");
  if (context.is_sketch)
    co_return co_await sketch_child(&environment_, module_id_, block, std::move(context));
  auto decoded =
      decode(schema_of<ForeachArguments>, syntax::Body(statements), context.evaluation());
  if (!decoded) co_return std::unexpected(Failure::decoding(decoded.error()));
  auto arguments = std::static_pointer_cast<const ForeachArguments>(*std::move(decoded));
  if (arguments->collection.empty() && awaits_first_items()) {
    auto errors = check_template(environment_, *block, arguments->var, context);
    if (errors.has_errors())
      co_return std::unexpected(failure_of({.is_structure = true, .diagnostics = std::move(errors)},
                                           "loading foreach children"));
  }
  co_return co_await load_children(std::move(context), block, std::move(arguments));
}

// Tells whether this is a trial copy whose items may only come after the commit, from a new
// discovery. If the running foreach has no items either, its template's errors aren't new.
bool ForeachNode::awaits_first_items() const {
  const Preparation* const preparation = environment_.preparation;
  if (preparation == nullptr || !preparation->lacks_exports) return false;
  const auto* const running = preparation->find_running<ForeachNode>(module_id_);
  return running == nullptr || !running->modules().empty();
}

// The foreach items are unknown here, so authentication that depends on one is uncertain.
Task<std::string> ForeachNode::shut_for_new_guards(BlockContext context) {
  const syntax::BlockStatement* const block = template_in(context.block->body);
  std::string reason;
  if (block == nullptr) co_return reason;
  for (const auto& child : modules()) {
    std::string own = co_await child->shut_for_new_guards(content_of(*block, "", Value(), context),
                                                          context.budget);
    if (reason.empty()) reason = std::move(own);
  }
  co_return reason;
}

Task<Outcome> ForeachNode::load_children(BlockContext context, const syntax::BlockStatement* block,
                                         std::shared_ptr<const ForeachArguments> arguments) {
  const ObservedLoad observed(environment_.options.services);
  Modules next;
  Modules previous;
  TargetRoom room(bytes_of_child(*block));
  {
    MutexLock lock(mutex_);
    previous = children_;
    room.keep_places(std::max(room_.places(), children_.size()));
  }

  // Between loads, outer values mostly change because the collection is built from them.
  const auto former_values = std::exchange(outer_values_, outer_values_in(*context.scope));
  const bool has_other_values = context.occasion == Occasion::load &&
                                !std::ranges::equal(former_values, outer_values_, is_same);
  Outcome outcome;
  const std::vector<std::string> names =
      name_children(*arguments, environment_.options.storage_path + "/" + module_id_, logger_);
  std::vector<std::shared_ptr<Module>> added;
  const auto staying = static_cast<size_t>(
      std::ranges::count_if(names, [&](const auto& name) { return previous.contains(name); }));
  room.begin(staying);
  const auto may_add = [&] {
    // A trial load builds all children, or the reload plan would show the missing ones as removed.
    if (environment_.preparation != nullptr) return true;
    room.look_again(staying + added.size());
    return room.admit();
  };
  bool is_full = false;
  for (size_t i = 0; i < names.size(); ++i) {
    const Value& item = arguments->collection[i];
    const std::string& name = names[i];
    if (!syntax::is_identifier(name)) {
      outcome = failed(fmt::format(
          "creating custom component: customComponent ID \"{}\" is not a valid identifier", name));
      continue;
    }
    const auto found = previous.find(name);
    if (found == previous.end() && (is_full || !may_add())) continue;
    auto module = found != previous.end()
                      ? found->second
                      : Module::create(environment_, {.id = join_path(module_id_, name),
                                                      .kind = ModuleKind::foreach});
    module->show_metrics(arguments->enable_metrics);
    if (found == previous.end()) {
      added.push_back(module);
      logger_.debug("a new foreach pipeline was created", {{"fingerprint", name}});
    }
    next.emplace(name, module);
    ModuleContent content = content_of(*block, arguments->var, item, context);
    content.has_other_variables = has_other_values || has_other_item(*module, arguments->var, item);
    auto loaded = co_await module->load(std::move(content));
    is_full = is_full || (!loaded && loaded.error().is_hopeless);
    if (!loaded && outcome)
      outcome = std::unexpected(failure_of(std::move(loaded).error(), "loading foreach children"));
  }
  keep_room(room);
  co_return co_await replace_children(std::move(next), std::move(added), std::move(arguments),
                                      std::move(outcome));
}

void ForeachNode::keep_room(const TargetRoom& room) {
  const MutexLock lock(mutex_);
  const bool have_waited = std::exchange(room_, room).waiting() > 0;
  if (room.waiting() == 0) {
    if (have_waited) health_.forget_report();
    return;
  }
  std::string problem = fmt::format("{} items wait, because memory is short", room.waiting());
  if (!have_waited) logger_.warn(problem);
  health_.report(HealthState::unhealthy, std::move(problem), environment_.options.clock.wall());
  items_wait_.notify();
}

bool ForeachNode::lacks_room() const {
  const MutexLock lock(mutex_);
  return room_.waiting() > 0 && !room_.is_worth_a_pass(children_.size());
}

Task<Outcome> ForeachNode::replace_children(Modules next,
                                            std::vector<std::shared_ptr<Module>> added,
                                            std::shared_ptr<const ForeachArguments> arguments,
                                            Outcome outcome) {
  std::vector<std::shared_ptr<Module>> removed;
  bool is_running = false;
  bool is_complete = false;
  {
    MutexLock lock(mutex_);
    for (const auto& [name, module] : children_)
      if (!next.contains(name)) removed.push_back(module);
    children_ = std::move(next);
    arguments_ = std::move(arguments);
    is_running = is_running_ && !is_stopping_;
    is_complete = room_.waiting() == 0;
  }
  co_await stop_all(&environment_.options.executor, std::move(removed));
  if (is_running) {
    for (const auto& module : added) co_await module->start();
    if (outcome && is_complete)
      health_.report(HealthState::healthy, "foreach children updated successfully",
                     environment_.options.clock.wall());
  }
  co_return outcome;
}

Task<> ForeachNode::stop_all(Executor* executor, std::vector<std::shared_ptr<Module>> modules) {
  TaskGroup group(executor->any());
  for (const auto& module : modules) group.spawn(module->stop());
  co_await group.join();
}

Task<> ForeachNode::run(StopToken stop) {
  std::vector<std::shared_ptr<Module>> children;
  {
    MutexLock lock(mutex_);
    is_running_ = true;
    for (const auto& [name, module] : children_) children.push_back(module);
  }
  for (const auto& module : children) co_await module->start();
  children.clear();  // A child that is removed later must give up its files and folders.
  while (co_await items_wait_.wait(stop) != Wake::stopped) {
    Wake wake = Wake::elapsed;
    do {
      wake = co_await environment_.options.clock.sleep(TargetRoom::pass_pause, stop);
    } while (wake == Wake::elapsed && lacks_room());
    if (wake == Wake::elapsed) notify_due();
  }
  co_await close();
}

Task<> ForeachNode::close() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  co_await stop_all(&environment_.options.executor, modules());
}

void ForeachNode::discard(WallTime now) {
  const auto ended = modules();  // Destroyed after the lock is released.
  health_.switched_off(now);
  MutexLock lock(mutex_);
  children_.clear();
  arguments_.reset();
  is_running_ = is_stopping_ = false;
}

void ForeachNode::describe(ComponentInfo& info, syntax::Body written) const {
  MutexLock lock(mutex_);
  info.arguments = lazy_body_json(&schema_of<ForeachArguments>, arguments_, written);
}

std::vector<std::shared_ptr<Module>> ForeachNode::modules() const {
  MutexLock lock(mutex_);
  std::vector<std::shared_ptr<Module>> list;
  for (const auto& [name, module] : children_) list.push_back(module);
  return list;
}

std::shared_ptr<Module> ForeachNode::item_named(std::string_view name) const {
  const MutexLock lock(mutex_);
  const auto found = children_.find(name);
  return found != children_.end() ? found->second : nullptr;
}

}  // namespace alloy::runtime
