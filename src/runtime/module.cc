#include "runtime/module.h"

#include <random>

#include "base/text.h"
#include "component/load_observer.h"
#include "component/log_readers.h"
#include "component/removal_listener.h"
#include "runtime/lifecycle.h"
#include "runtime/nodes/component_node.h"
#include "runtime/nodes/definitions.h"
#include "runtime/nodes/node_failure.h"
#include "runtime/nodes/quoted_secrets.h"
#include "runtime/nodes/value_nodes.h"
#include "runtime/reload/port_forecast.h"
#include "runtime/reload/preparation.h"
#include "runtime/reload/update_order.h"
#include "runtime/singleton_election.h"
#include "runtime/sketch/sketch.h"
#include "services/tracer.h"
#include "signals/otlp/consumer.h"
#include "text/hex.h"
#include "values/value_size.h"

namespace alloy::runtime {
namespace {

std::string random_trace_id() {
  static std::atomic<uint64_t> counter = std::random_device{}();
  std::mt19937_64 random(counter.fetch_add(0x9e3779b97f4a7c15));
  return fmt::format("{:016x}{:016x}", random(), random());
}

Task<> await_readers(const Environment& environment) {
  return LogReaders::await_last_load(environment.options.services.find<LogReaders>(),
                                     environment.options.stop);
}

ObservedLoad observe_load(const Services& services) {
  if (auto* const readers = services.find<LogReaders>()) readers->announce_load();
  return ObservedLoad(services);
}

void announce_order(const Environment& environment, std::string_view id, const UpdateOrder& order) {
  auto* const observer = environment.options.services.find<LoadObserver>();
  if (observer != nullptr && order.changes_sources) observer->note_changing_sources();
  if (observer != nullptr && id == environment.options.id) observer->note_new_configuration();
}

// A module that loads by itself, as for a discovered target, also reads one generation of files.
FileSnapshotPointer snapshot_for_load(const Environment& environment) {
  FileSnapshotPointer files = environment.files.get();
  return files != nullptr ? files : std::make_shared<FileSnapshot>();
}

void announce_removal(const Node& node) {
  for (const std::shared_ptr<Module>& inner : node.modules())
    if (const StructurePointer inside = inner->structure())
      for (const Member& member : inside->members) announce_removal(*member.node);
  if (dynamic_cast<const ComponentNode*>(&node) == nullptr || !may_take_telemetry(node)) return;
  const Value exports = *node.value();
  const Value* const input = exports.as_object()->find("input");
  if (input == nullptr || !input->is_capsule()) return;
  if (const auto* handle =
          dynamic_cast<const Handle<Receiver<otlp::Batch>>*>(&*input->as_capsule()))
    if (auto* const listener = dynamic_cast<RemovalListener*>(handle->target().get()))
      listener->prepare_removal();
}

// Tells whether an existing component that may receive telemetry could now route it elsewhere.
bool may_reroute(const Node& node, const Structure& previous) {
  return dynamic_cast<const ComponentNode*>(&node) != nullptr && may_take_telemetry(node) &&
         previous.find(node) != nullptr;
}

std::string_view failure_prefix(Node::Kind kind) {
  switch (kind) {
    case Node::Kind::component:
      return "Failed to build component";
    case Node::Kind::config_block:
      return "Failed to evaluate node for config block";
    case Node::Kind::service:
      return "Failed to evaluate service";
    case Node::Kind::local:
      return "Failed to evaluate local value";
  }
  return "";
}

// Returns the path of the enclosing modules' ids, as shown in logs and metrics.
std::string controller_path(std::string_view module_id) {
  const size_t slash = module_id.rfind('/');
  return fmt::format("/{}", slash == std::string_view::npos ? "" : module_id.substr(0, slash));
}
// Returns the last part of a module's id; controller_path() returns the other parts.
std::string controller_id(const std::string& module_id) {
  return module_id.substr(module_id.rfind('/') + 1);
}

// Local values and modules don't count as input, or a chain of them could grow without limit.
uint64_t input_bytes(const Binding& binding, const syntax::Statement* block,
                     const syntax::Statement* attribute) {
  const syntax::Statement* const text = block != nullptr ? block : attribute;
  uint64_t bytes = text != nullptr ? text->end.offset - text->start.offset : 0;
  for (const NodePointer& node : binding.references) {
    if (dynamic_cast<const ComponentNode*>(node.get()) == nullptr) continue;
    if (const std::optional<Value> exports = node->value()) bytes += unshared_size(*exports).bytes;
  }
  return bytes;
}

}  // namespace

std::shared_ptr<Module> Module::create(Environment& environment, ModuleOptions options) {
  std::shared_ptr<Module> module(new Module(environment, std::move(options)));
  module->factory_.emplace(environment, module->options_.id, module);
  return module;
}

Module::Module(Environment& environment, ModuleOptions options)
    : environment_(environment),
      options_(std::move(options)),
      logger_(Logger(environment.options.log_sink)
                  .with({{"controller_path", controller_path(options_.id)},
                         {"controller_id", controller_id(options_.id)}})),
      metrics_(options_.id),
      tasks_(environment.options.executor.any()),
      election_(std::make_unique<SingletonElection>(environment.options.services.find<Cluster>(),
                                                    options_.id)) {}

Module::~Module() = default;

StructurePointer Module::structure() const {
  MutexLock lock(mutex_);
  return structure_;
}

Task<std::expected<void, ModuleFailure>> Module::load(ModuleContent content) {
  const auto hold = co_await lock_.lock(AsyncLock::Mode::exclusive);
  const StructurePointer previous = structure();
  if (previous != nullptr) co_await await_readers(environment_);
  auto trees = content.statements;  // The evaluations below need the syntax trees alive.
  auto stop_senders = std::exchange(content.stop_senders, nullptr);
  const auto variables = content.variables;
  auto built = build_structure(*factory_, options_.kind, previous.get(), std::move(content));
  if (!built) {
    hide_quoted_secrets(built.error(), variables.get());
    co_return std::unexpected(
        ModuleFailure{.is_structure = true, .diagnostics = std::move(built).error()});
  }
  const StructurePointer next = *std::move(built);
  accept_prepared_texts(*next);
  UpdateOrder order = order_change(previous.get(), *next);
  if (order.reroutes_exports && options_.kind == ModuleKind::custom && !stop_senders)
    co_return std::unexpected(ModuleFailure{.needs_senders_stopped = true});
  if (auto refusal = take_room(*next)) co_return std::unexpected(*std::move(refusal));
  log_warnings(*next);
  election_->find_groups(*next);
  forget_shut_nodes(*next);

  const ObservedLoad observed = observe_load(environment_.options.services);
  announce_order(environment_, options_.id, order);
  if (previous != nullptr)
    for (const Member& member : previous->members)
      if (next->find(*member.node) == nullptr) announce_removal(*member.node);
  bool may_pass = false;
  const bool is_outermost = options_.id == environment_.options.id;
  if (is_outermost) environment_.load_budget.begin_load();
  stop_outer_senders_ = std::move(stop_senders);
  syntax::Diagnostics diagnostics =
      co_await evaluate_all(next, std::move(order), next->content.occasion, &may_pass);
  stop_outer_senders_ = nullptr;
  if (is_outermost) environment_.load_budget.end_load();
  election_->withdraw_removed(*next);
  trees = {};
  replace_structure(next);
  publish_exports();
  const bool is_inner = options_.kind == ModuleKind::custom || options_.kind == ModuleKind::foreach;
  co_await (is_inner && previous != nullptr ? leave_end_to_outer(previous, next)
                                            : run_instead(previous, next));

  if (diagnostics.empty()) co_return std::expected<void, ModuleFailure>();
  co_return std::unexpected(
      ModuleFailure{.diagnostics = std::move(diagnostics), .may_pass = may_pass});
}

void Module::log_warnings(const Structure& structure) const {
  for (const auto& [message, fields] : structure.warnings) {
    Logger logger = logger_;
    for (const auto& [key, value] : fields) logger = logger.with({{std::string(key), value}});
    logger.warn(message);
  }
}

void Module::replace_structure(StructurePointer next) {
  MutexLock lock(mutex_);
  structure_ = std::move(next);
}

Span Module::start_span(std::string_view name, const TraceContext* parent) const {
  Tracer* const tracer = environment_.options.services.find<Tracer>();
  return tracer != nullptr ? tracer->start(name, SpanKind::internal, parent) : Span();
}

void Module::end_span(Span span, const Node& node, const Outcome& outcome) {
  span.set("node_id", node.id());
  span.set_status(outcome ? SpanStatus::ok : SpanStatus::error,
                  outcome ? "" : outcome.error().message);
}

Task<syntax::Diagnostics> Module::evaluate_all(StructurePointer structure, UpdateOrder order,
                                               Occasion occasion, bool* may_pass) {
  const SteadyTime began = environment_.options.clock.steady();
  Span whole = start_span("GraphEvaluate", nullptr);
  const std::string trace_id =
      whole.context().exists() ? to_hex(whole.context().trace_id) : random_trace_id();
  const Logger logger = logger_.with({{"trace_id", trace_id}});
  metrics_.evaluating.set(1);
  logger.info("starting complete graph evaluation");
  std::map<uint32_t, syntax::Diagnostics> failures;  // Errors are reported in graph order.
  size_t diagnostics_left = syntax::Diagnostics::kept_max;
  users_of_swaps_.clear();
  files_ = snapshot_for_load(environment_);
  postpone(*structure, order.postponed);
  auto* const readers = environment_.options.services.find<LogReaders>();
  auto* const gate = environment_.options.services.find<HandoverGate>();
  const StructurePointer previous = this->structure();
  std::shared_ptr<void> pause;
  for (size_t step = 0; step < order.places.size(); ++step) {
    if (step == order.pipelines_at) co_await stop_moving_servers(structure, &order);
    if (step == order.stop_at) co_await stop_leaving_sources(&order);
    const uint32_t place = order.places[step];
    const uint32_t index = structure->order[place];
    if (order.left_out.contains(index)) continue;
    const Member& member = structure->members[index];
    // Log readers are paused, since one that waited out a standstill wouldn't recheck its route.
    if (!pause && readers && previous && order.changes[index] &&
        may_reroute(*member.node, *previous))
      pause = readers->pause();
    if (const auto found = order.standstills.find(step); found != order.standstills.end())
      co_await begin_standstill(&found->second, gate, logger);
    const SteadyTime node_began = environment_.options.clock.steady();
    Span span = start_span("EvaluateNode", &whole.context());
    const Outcome outcome = co_await evaluate(structure, index, occasion, Extent::all_nodes);
    end_span(std::move(span), *member.node, outcome);
    if (!outcome) {
      // The former route of an unchanged node is its new one, unless a node on it is left behind.
      const bool is_late =
          step >= order.stop_at || users_of_swaps_.contains(index) ||
          (order.reroutes_exports && dynamic_cast<const ExportNode*>(member.node.get()) != nullptr);
      if (is_late && (order.changes[index] || is_waiting(*member.node)))
        member.node->set_left_behind(true);
      // Each instance of a declare repeats all its mistakes.
      failures[place].merge(errors_of(member, outcome.error()), std::max(diagnostics_left, 1UZ));
      diagnostics_left -= std::min(diagnostics_left, failures[place].size());
      *may_pass = *may_pass || outcome.error().may_pass;
      logger.error("failed to evaluate config",
                   {{"node", member.node->id()}, {"err", outcome.error().message}});
      if (outcome.error().may_pass) retry_later(member.node);
    }
    logger.info("finished node evaluation",
                {{"node_id", member.node->id()},
                 {"duration", environment_.options.clock.steady() - node_began}});
    if (order.standstill_ends.contains(step)) co_await end_standstill();
    if (!is_in_standstill()) pause.reset();
    // Only a trial or first load may stop early: a running graph needs all its nodes.
    if ((environment_.preparation != nullptr || environment_.is_first_load_of_program) &&
        environment_.options.stop.stop_requested()) {
      failures[place].add_error(member.binding->text.range(), "the evaluation was stopped");
      break;
    }
  }
  logger.info("finished complete graph evaluation",
              {{"duration", environment_.options.clock.steady() - began}});
  metrics_.evaluating.set(0);
  files_ = nullptr;
  syntax::Diagnostics diagnostics;
  for (auto& [place, found] : failures) diagnostics.merge(std::move(found));
  whole.set_status(diagnostics.empty() ? SpanStatus::ok : SpanStatus::error);
  co_return diagnostics;
}

Task<NodeForecast> Module::add_to(PortForecast* forecast, StructurePointer next, uint32_t index) {
  const Member& member = next->members[index];
  auto [file, block, attribute] = member.binding->text.tree();
  const LoadBudget::Share share = environment_.load_budget.share_for_block(
      input_bytes(*member.binding, block, attribute), environment_.options.stop);
  co_return co_await forecast->add(
      {shared_from_this(), member},
      {.block = block,
       .attribute = attribute,
       .file = std::move(file),
       .scope = std::make_shared<NodeScope>(member.binding, next->content.variables),
       .declares = next->declares,
       .occasion = next->content.occasion,
       .budget = share.budget});
}

// Evaluates one node. It must not be called concurrently for the same node.
Task<Outcome> Module::evaluate(StructurePointer structure, uint32_t index, Occasion occasion,
                               Extent extent) {
  const Member& member = structure->members[index];
  {
    MutexLock lock(mutex_);
    NodeSchedule& schedule = member.node->schedule;
    if (schedule.is_postponed && extent == Extent::all_nodes) co_return Outcome();
    schedule.evaluated_at = ++time_;
    schedule.is_retried_at_start = false;
    if (!schedule.shut_reason.empty()) co_return failed(schedule.shut_reason);
  }
  auto [file, block, attribute] = member.binding->text.tree();
  const auto scope = std::make_shared<NodeScope>(member.binding, variables_for(member, structure));
  const LoadBudget::Share share = environment_.load_budget.share_for_block(
      input_bytes(*member.binding, block, attribute), environment_.options.stop);
  BlockContext context{.block = block,
                       .attribute = attribute,
                       .file = std::move(file),
                       .scope = scope,
                       .declares = structure->declares,
                       .arguments = structure->content.arguments,
                       .occasion = occasion,
                       .singleton = election_->context_of(*structure, index),
                       .budget = share.budget};
  if (extent == Extent::all_nodes && !member.node->modules().empty())
    context.stop_senders = std::bind_front(&Module::stop_senders_of, this, structure, member.node);
  Outcome outcome = co_await evaluate_block(structure, index, context, extent);
  if (!outcome && outcome.error().needs_senders_stopped) {
    request_evaluation_of_all();
    co_return Outcome();
  }
  if (outcome) environment_.load_budget.keep(share);
  note_evaluation(*structure, member, outcome);
  const std::string lacking = outcome ? std::string() : scope->lacking_path();
  if (const auto* component = dynamic_cast<const ComponentNode*>(member.node.get()); !outcome)
    hide_quoted_secrets(outcome.error(), component ? component->type().arguments : nullptr,
                        context);
  if (!outcome && !outcome.error().is_of_inner_nodes)
    co_await shut_failed_node(structure, index, std::move(context));
  const Node* const awaited = lacking.empty() ? nullptr : scope->node_at(split(lacking, '.'));
  const bool lacks_switched_off = awaited != nullptr && awaited->is_switched_off();
  const bool is_waiting = !lacking.empty() && !lacks_switched_off;
  if (lacks_switched_off && extent == Extent::one_node) {
    // The same change may be about to enable the component that this node needs.
    request_evaluation_of_all();
    co_return Outcome();
  }
  if (lacks_switched_off && election_->is_elsewhere(*awaited)) {
    outcome = failed(describe_use_of_singleton(awaited->id()));
  } else if (lacks_switched_off) {
    outcome = failed(fmt::format(
        "{} is of a component that is switched off; refer to it under the same condition",
        lacking));
  } else if (is_waiting) {
    outcome = waiting_for(lacking, awaited);
  }
  note_outcome(*member.node, outcome, is_waiting ? awaited : nullptr, environment_.options.clock);
  if (environment_.preparation != nullptr &&
      environment_.preparation->excuse(join_path(id(), member.node->id()), member))
    outcome = {};
  {
    MutexLock lock(mutex_);
    member.node->schedule.is_waiting = is_waiting;
  }
  if (!outcome || !member.node->is_switched_off()) {
    member.node->evaluated(outcome, environment_.options.clock.wall());
  } else if (extent == Extent::one_node) {
    discard_if_ended(*member.node);
  }
  co_return outcome;
}

Task<Outcome> Module::evaluate_block(StructurePointer structure, uint32_t index,
                                     BlockContext context, Extent extent) {
  const NodePointer node = structure->members[index].node;
  if (extent == Extent::all_nodes) context.files = files_;
  if (environment_.sketch != nullptr)
    co_return co_await environment_.sketch->evaluate(join_path(id(), node->id()), node, context);
  const bool has_lifecycle =
      node->is_component() && std::ranges::any_of(context.block->body, is_lifecycle);
  const auto attempt = [&] {
    return has_lifecycle || node->is_switched_off()
               ? evaluate_with_lifecycle(structure->members[index], context, extent)
               : node->evaluate(context);
  };
  const bool was_switched_off = node->is_switched_off();
  const Outcome outcome = co_await attempt();
  if (extent == Extent::all_nodes) stop_postponing_if_ended(*structure, *node, was_switched_off);
  if (outcome || !outcome.error().needs_rebuilding) co_return outcome;
  co_await stop_and_discard(structure, {index});
  co_return co_await attempt();
}

// A disabled component's arguments are only evaluated in the trial load of a cluster singleton.
Task<Outcome> Module::evaluate_with_lifecycle(Member member, BlockContext context, Extent extent) {
  const NodePointer& node = member.node;
  const auto lifecycle = decode_lifecycle(context.block->body, context.evaluation());
  if (!lifecycle) co_return std::unexpected(Failure::decoding(lifecycle.error()));
  const bool is_candidate =
      lifecycle->is_enabled && lifecycle->is_singleton && !context.singleton.is_inside;
  if (!is_candidate) election_->withdraw(*node);
  const bool runs =
      is_candidate ? election_->is_elected(*node, context.singleton) : lifecycle->is_enabled;
  if (runs == node->is_switched_off()) {
    if (extent == Extent::one_node) {
      request_evaluation_of_all();
      co_return Outcome();
    }
    if (!runs) announce_removal(*node);
    node->toggle_switch();
  }
  auto* const component = dynamic_cast<ComponentNode*>(node.get());
  if (!runs && component != nullptr) component->note_guards(context);
  const auto own_statements = without_lifecycle(context.block->body);
  syntax::BlockStatement block = *context.block;
  block.body = own_statements;
  context.block = &block;
  // A standby node checks a singleton's arguments too, or it might fail when it has to take over.
  if (!runs && is_candidate && component != nullptr && environment_.preparation != nullptr &&
      !environment_.preparation->stands_by_unchanged(join_path(id(), node->id()), member))
    co_return component->check_standby(context);
  if (!runs) co_return Outcome();
  if (lifecycle->is_singleton) context.singleton.is_inside = true;
  co_return co_await node->evaluate(std::move(context));
}

void Module::request_evaluation_of_all() {
  MutexLock lock(mutex_);
  if (is_stopping_ || std::exchange(is_evaluation_of_all_due_, true)) return;
  tasks_.spawn(evaluate_all_again(shared_from_this()));
}

Task<> Module::evaluate_all_again(std::shared_ptr<Module> self, TextOffers texts,
                                  ModuleContents modules) {
  const auto hold = co_await self->lock_.lock(AsyncLock::Mode::exclusive);
  {
    MutexLock lock(self->mutex_);
    if (texts.empty()) self->is_evaluation_of_all_due_ = false;
    if (self->is_stopping_) co_return;
  }
  co_await await_readers(self->environment_);
  const ObservedLoad observed = observe_load(self->environment_.options.services);
  const LoadBudget::Change change = self->environment_.load_budget.join_change();
  const StructurePointer present = self->structure();
  bool may_pass = false;
  if (!texts.empty()) {
    self->environment_.prepared_texts.set(std::make_shared<const TextOffers>(texts));
    self->environment_.prepared_modules.set(std::make_shared<const ModuleContents>(modules));
    self->accept_prepared_texts(*present);
  }
  UpdateOrder order = self->order_change(present.get(), *present);
  announce_order(self->environment_, self->options_.id, order);
  if (!texts.empty()) order.left_out = find_unreached(*present, order.changes);
  co_await self->evaluate_all(present, std::move(order), Occasion::change, &may_pass);
  if (!texts.empty()) {
    self->environment_.prepared_texts.set(nullptr);
    self->environment_.prepared_modules.set(nullptr);
  }
  self->publish_exports();
  co_await self->run_instead(present, present);
}

bool Module::is_waiting(const Node& node) const {
  const MutexLock lock(mutex_);
  return node.schedule.is_waiting;
}

// Components and services report an error's location; config blocks put it into their message.
syntax::Diagnostics Module::errors_of(const Member& member, const Failure& failure) const {
  // A waiting node reports no error, because the node that it waits for does.
  if (is_waiting(*member.node)) return {};
  const bool shows_place = member.node->kind() != Node::Kind::config_block;
  if (shows_place && !failure.diagnostics.empty()) return failure.diagnostics;
  return syntax::Diagnostics(
      {.range = member.binding->text.range(),
       .message = fmt::format("{}: {}", failure_prefix(member.node->kind()), failure.message)});
}

void Module::publish_exports() {
  if (!options_.on_exports) return;
  const StructurePointer present = structure();
  std::vector<Object::Member> values;
  for (const auto& member : present->members) {
    const auto* node = dynamic_cast<const ExportNode*>(member.node.get());
    // Users of an export that kept its old configuration must wait, like users within the module.
    if (node == nullptr || node->is_left_behind()) continue;
    if (auto value = node->value())
      values.push_back({std::string(node->label()), *std::move(value)});
  }
  const ObjectPointer exports = Object::sorted(std::move(values));
  {
    MutexLock lock(mutex_);
    if (exports_ != nullptr && is_same(Value::object(exports_), Value::object(exports))) return;
    exports_ = exports;
  }
  options_.on_exports(exports);
}

}  // namespace alloy::runtime
