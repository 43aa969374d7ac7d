// A component's node uses these functions when it is a copy, in a trial load or a port forecast.
#include "component/role.h"
#include "runtime/nodes/component_node.h"
#include "runtime/nodes/node_scope.h"
#include "runtime/reload/preparation.h"
#include "schema/encode.h"
#include "schema/find_field.h"
#include "schema/guards/guards.h"

namespace alloy::runtime {
namespace {

bool equal_but_for_amounts(const MemberType& type, const void* left, const void* right);

bool equal_but_for_amounts(const Schema& schema, const void* left, const void* right) {
  return std::ranges::all_of(schema.fields, [&](const Field& field) {
    return equal_but_for_amounts(*field.type, field.member_of(left), field.member_of(right));
  });
}

bool equal_but_for_amounts(const MemberType& type, const void* left, const void* right) {
  const MemberKind kind = type.kind == MemberKind::optional ? type.element->kind : type.kind;
  if (kind == MemberKind::duration || kind == MemberKind::byte_size) return true;
  if (type.kind == MemberKind::structure) return equal_but_for_amounts(type.schema(), left, right);
  void* const a = const_cast<void*>(left);
  void* const b = const_cast<void*>(right);
  if (type.kind == MemberKind::optional && type.optional->get(a) && type.optional->get(b))
    return equal_but_for_amounts(*type.element, type.optional->get(a), type.optional->get(b));
  if (type.kind != MemberKind::list || type.list->size(a) != type.list->size(b))
    return equal_members(type, left, right);
  for (size_t i = 0; i < type.list->size(a); ++i)
    if (!equal_but_for_amounts(*type.element, type.list->element(a, i), type.list->element(b, i)))
      return false;
  return true;
}

}  // namespace

bool ComponentNode::differs_only_in_amounts(const ComponentNode& copy) const {
  const MutexPairLock locks(mutex_, copy.mutex_);
  return arguments_ != nullptr && copy.arguments_ != nullptr &&
         equal_but_for_amounts(*type_.arguments, arguments_.get(), copy.arguments_.get());
}

Outcome ComponentNode::forecast(Arguments arguments) {
  const auto* const running =
      find_node<ComponentNode>(*environment_.forecast_of, join_path(module_id_, id()));
  std::optional<Value> exports = running != nullptr ? running->value() : std::nullopt;
  // A component that reads text inside a module only exports the new text when that module loads.
  const auto texts = running != nullptr ? running->environment_.prepared_texts.get() : nullptr;
  if (const std::string global_id = join_path(module_id_, id());
      texts && texts->contains(global_id))
    exports = encode(*type_.exports, texts->at(global_id).exports.get());
  const MutexLock lock(mutex_);
  arguments_ = std::move(arguments);
  exports_value_ = exports;
  return {};
}

// Takes over the running node's instance and exports. Returns that node's arguments, or null.
ComponentNode::Arguments ComponentNode::borrow_from_running() {
  const Preparation& preparation = *environment_.preparation;
  const std::string global_id = join_path(module_id_, id());
  const auto* const running = preparation.find_running<ComponentNode>(global_id);
  if (running == nullptr) return nullptr;
  const MutexPairLock locks(mutex_, running->mutex_);
  instance_ = running->instance_;
  const auto offer = preparation.texts.find(global_id);
  exports_ = offer != preparation.texts.end() ? offer->second.exports : running->exports_;
  exports_value_ = offer != preparation.texts.end() ? std::nullopt : running->exports_value_;
  return running->arguments_;
}

// A discovery only exports once it runs. A renamed one starts with its former targets, so that its
// dependants are checked with them, and lose none when the reload is applied.
void ComponentNode::inherit_exports() {
  Preparation* const preparation = environment_.preparation;
  const auto prepared = environment_.inherited_exports.get();
  if (preparation == nullptr && prepared == nullptr) return;
  const std::string global_id = join_path(module_id_, id());
  if (const MutexLock lock(mutex_); exports_ != nullptr) return;
  if (preparation == nullptr) {
    if (prepared->contains(global_id)) set_exports(prepared->at(global_id));
    return;
  }
  if (!find_field(*type_.exports, nullptr, "targets") || !preparation->excuses_old_failures) return;
  const std::string prefix = join_path(module_id_, type_.name) + ".";
  for (auto at = preparation->running.lower_bound(prefix);
       at != preparation->running.end() && at->first.starts_with(prefix); ++at) {
    const auto* const former = dynamic_cast<const ComponentNode*>(at->second.member.node.get());
    if (former == nullptr || &former->type_ != &type_) continue;
    const MutexPairLock locks(mutex_, former->mutex_);
    if (former->exports_ == nullptr || former->arguments_ == nullptr ||
        !equal(*type_.arguments, former->arguments_.get(), arguments_.get()))
      continue;
    preparation->inherited[global_id] = exports_ = former->exports_;
    return;
  }
  preparation->lacks_exports = true;
}

// Tells whether this trial copy of a component has read content that the running one has refused,
// and that the trial reload excludes.
bool ComponentNode::has_read_held_text() {
  const Preparation& preparation = *environment_.preparation;
  const std::string global_id = join_path(module_id_, id());
  auto* const running = preparation.find_running<ComponentNode>(global_id);
  const auto offer = running != nullptr ? running->open_offer() : std::nullopt;
  if (!offer || !offer->is_refused || preparation.texts.contains(global_id)) return false;
  const MutexLock lock(mutex_);
  return equal(*type_.exports, offer->exports.get(), exports_.get());
}

// Builds a copy if the arguments differ from those of the running node.
Task<Outcome> ComponentNode::prepare(Arguments arguments, Arguments running_arguments) {
  Preparation& preparation = *environment_.preparation;
  const std::string global_id = join_path(module_id_, id());
  std::shared_ptr<const void> running_exports;
  if (running_arguments) {
    MutexLock lock(mutex_);
    running_exports = exports_;
  }
  if (running_arguments &&
      !preparation.compare(global_id, type_, running_arguments.get(), arguments.get()))
    co_return Outcome();
  // A server that is down must not keep a new token from reaching the token's other users.
  if (preparation.tries_only_texts() && running_arguments && exports_only_texts(type_)) {
    preparation.changed_readers.insert(global_id);
    co_return Outcome();
  }
  preparation.note_changed_guard(*type_.arguments, running_arguments.get(), arguments.get());
  Result<> accepted = check_without_building(arguments.get());
  if (accepted) accepted = co_await build_instance(arguments);
  // If a dry-run copy has read no text, it still has the exports of the running node.
  if (accepted && exports_only_texts(type_) && health_state() != HealthState::unhealthy) {
    const MutexLock lock(mutex_);
    preparation.readings[global_id] = {arguments, exports_of_copy ? exports_of_copy : exports_};
  }
  // A trial copy reports `stopped` if starting would use up credentials. That is no failure; the
  // users of a new component then wait and aren't tried.
  if (!accepted && accepted.error().kind() == ErrorKind::stopped) accepted = {};
  if (Result<> met = preparation.review_copy(global_id); accepted) accepted = std::move(met);
  // An update keeps a component's receiver, so the running exports stay valid and its users need no
  // trial copy. The exports also stay if the new arguments read a text that is held back.
  if (running_exports && (takes_telemetry(type_) || has_read_held_text()))
    set_exports(std::move(running_exports));
  co_return outcome_of(running_arguments ? "updating" : "building", accepted);
}

Outcome ComponentNode::check_standby(const BlockContext& context) const {
  auto arguments = decode_arguments(context);
  // Skip the check if the arguments use another singleton's exports, which are unknown here.
  const auto* const scope = dynamic_cast<const NodeScope*>(context.scope.get());
  if (scope != nullptr && !scope->lacking_path().empty()) return {};
  if (!arguments) return std::unexpected(std::move(arguments).error());
  return outcome_of("building", check_without_building(arguments->get()));
}

Result<> ComponentNode::check_without_building(const void* arguments) const {
  TRY(check_guards(*type_.arguments, arguments));
  if (type_.check_start == nullptr) return {};
  return type_.check_start(arguments, environment_.options.stability_min);
}

Task<> ComponentNode::build_copy(Environment* copies) const {
  Arguments arguments;
  {
    MutexLock lock(mutex_);
    arguments = arguments_;
  }
  if (arguments == nullptr) co_return;
  const auto copy = std::make_shared<ComponentNode>(*copies, type_, label(), module_id_,
                                                    std::weak_ptr<NodeOwner>());
  (void)co_await copy->build_instance(std::move(arguments));
}

}  // namespace alloy::runtime
