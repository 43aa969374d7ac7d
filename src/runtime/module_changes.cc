// Evaluates a module's nodes again between loads: when a value that they use has changed, and after
// a failure that may pass.
#include "base/backoff.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/nodes/value_nodes.h"
#include "runtime/reload/update_order.h"
#include "services/tracer.h"

namespace alloy::runtime {
namespace {

// An evaluation that failed temporarily is retried after a delay that grows between these limits.
constexpr Duration retry_delay_min = 1s;
constexpr Duration retry_delay_max = 1min;
constexpr Duration slow_evaluation = 1min;

double seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

void Module::node_changed(Node& node) {
  if (environment_.sketch != nullptr) return;  // A static check evaluates once, and runs no tasks.
  MutexLock lock(mutex_);
  node.schedule.changed_at = ++time_;
  changed_.push_back(node.shared_from_this());
  wake_propagation();
}

void Module::node_due(Node& node) {
  const MutexLock lock(mutex_);
  overdue_.push_back(node.shared_from_this());
  wake_propagation();
}

// A nested module gets its changed texts when it is loaded, together with its new arguments.
void Module::accept_prepared_texts(const Structure& structure) const {
  if (const auto texts = environment_.prepared_texts.get())
    for (const auto& [id, offer] : *texts)
      if (structure.find(*offer.node) != nullptr) offer.node->accept(offer);
}

void Module::wake_propagation() {
  if (is_propagating_ || is_stopping_) return;
  is_propagating_ = true;
  tasks_.spawn(propagate(shared_from_this(), environment_.load_budget.join_change()));
}

Task<> Module::propagate(std::shared_ptr<Module> self, LoadBudget::Change /*held*/) {
  while (true) {
    const auto hold = co_await self->lock_.lock(AsyncLock::Mode::shared);
    std::vector<NodePointer> changed;
    std::vector<NodePointer> overdue;
    StructurePointer structure;
    {
      MutexLock lock(self->mutex_);
      changed = std::move(self->changed_);
      overdue = std::move(self->overdue_);
      self->changed_.clear();
      self->overdue_.clear();
      structure = self->structure_;
      if ((changed.empty() && overdue.empty()) || structure == nullptr || self->is_stopping_) {
        self->is_propagating_ = false;
        co_return;
      }
    }
    const bool exports_changed = std::ranges::any_of(changed, [](const NodePointer& node) {
      return dynamic_cast<const ExportNode*>(node.get()) != nullptr;
    });
    self->request_evaluations(structure, changed, hold);
    for (const auto& node : overdue) {
      // A second evaluation for the same change would query a failing server twice.
      if (const MutexLock lock(self->mutex_); node->schedule.is_postponed && node->schedule.is_busy)
        continue;
      if (const uint32_t* index = structure->find(*node))
        self->request_evaluation(structure, *index, hold);
    }
    if (exports_changed) self->publish_exports();
  }
}

// Schedules the evaluation of each dependant of the nodes that has not seen their change yet.
void Module::request_evaluations(const StructurePointer& structure,
                                 const std::vector<NodePointer>& changed,
                                 const AsyncLock::Hold& hold) {
  std::set<uint32_t> outdated;
  bool is_judged = true;  // A change of a local value only repeats one that was already checked.
  bool has_import = false;
  for (const NodePointer& cause : changed) {
    const uint32_t* const cause_index = structure->find(*cause);
    if (cause_index == nullptr) continue;
    is_judged &= cause->kind() == Node::Kind::local;
    has_import |= cause->import_slot() != nullptr;
    for (std::vector<uint32_t> open = {*cause_index}; !open.empty();) {
      const uint32_t at = open.back();
      open.pop_back();
      for (const uint32_t index : structure->graph.dependants(at)) {
        const NodePointer& node = structure->members[index].node;
        if (node->is_transparent()) open.push_back(index);
        const MutexLock lock(mutex_);
        if (node->schedule.evaluated_at < cause->schedule.changed_at) outdated.insert(index);
      }
    }
  }
  if (!is_judged && needs_update_order(*structure, {outdated.begin(), outdated.end()})) {
    request_evaluation_of_all();
  } else {
    for (const uint32_t index : outdated) request_evaluation(structure, index, hold);
  }
  if (has_import && options_.on_declares) options_.on_declares();
}

void Module::request_evaluation(const StructurePointer& structure, uint32_t index,
                                const AsyncLock::Hold& hold) {
  MutexLock lock(mutex_);
  NodeSchedule& schedule = structure->members[index].node->schedule;
  const auto is_postponed = [&](uint32_t used) {
    return structure->members[used].node->schedule.is_postponed;
  };
  if (schedule.is_postponed &&
      (holds_postponed_ || std::ranges::any_of(structure->graph.dependencies(index), is_postponed)))
    return;
  if (schedule.is_busy) {
    if (!std::exchange(schedule.is_pending, true))
      schedule.requested_at = environment_.options.clock.steady();
    return;
  }
  schedule.is_busy = true;
  schedule.requested_at = environment_.options.clock.steady();
  metrics_.queue_size.add(1);
  tasks_.spawn(evaluate_again(shared_from_this(), structure, index, hold,
                              environment_.load_budget.join_change()));
}

Task<> Module::evaluate_again(std::shared_ptr<Module> self, StructurePointer structure,
                              uint32_t index, AsyncLock::Hold hold, LoadBudget::Change /*held*/) {
  Clock& clock = self->environment_.options.clock;
  const NodePointer node = structure->members[index].node;
  self->metrics_.queue_size.add(-1);
  bool again = true;
  while (again) {
    const SteadyTime began = clock.steady();
    self->metrics_.dependencies_wait_seconds.observe(seconds(began - self->requested_at(*node)));
    Span span = self->start_span("EvaluateNode", nullptr);
    Outcome outcome;
    if (co_await self->moves_inner_ports(structure, index))
      self->request_evaluation_of_all();
    else
      outcome = co_await self->evaluate(structure, index, Occasion::change, Extent::one_node);
    co_await self->end_inner_loads(node);
    end_span(std::move(span), *node, outcome);
    const Duration duration = clock.steady() - began;
    self->metrics_.evaluation_seconds.observe(seconds(duration));
    if (duration >= slow_evaluation) self->metrics_.add_slow(node->id(), seconds(duration));
    if (!outcome)
      self->logger_.error("failed to evaluate config",
                          {{"node", node->id()}, {"err", outcome.error().message}});
    self->logger_.debug("finished node evaluation",
                        {{"node_id", node->id()}, {"duration", duration}});
    again = self->finish_evaluation(structure, index, outcome);
  }
}

// Returns the modules that contain a changed configuration text, and the imports that change too.
std::set<uint32_t> Module::find_holders_of_change(const Structure& structure) const {
  std::set<uint32_t> holders;
  const auto texts = environment_.prepared_texts.get();
  if (texts == nullptr || texts->empty()) return holders;
  // After a trial load, the prepared modules include all imports, not only the changed ones.
  const auto modules =
      environment_.options.keeps_on_failure ? nullptr : environment_.prepared_modules.get();
  for (const uint32_t index : structure.order) {
    const std::string own = join_path(id(), structure.members[index].node->id());
    const auto has_inside = [inside = own + "/"](const auto& by_id) {
      const auto first = by_id.lower_bound(inside);
      return first != by_id.end() && first->first.starts_with(inside);
    };
    if (has_inside(*texts) || (modules && (modules->contains(own) || has_inside(*modules))))
      holders.insert(index);
  }
  return holders;
}

// Nodes are only postponed for new texts, and only while the module keeps the same nodes.
UpdateOrder Module::order_change(const Structure* previous, const Structure& next) const {
  const std::set<uint32_t> holders = find_holders_of_change(next);
  std::vector<uint32_t> outdated = find_outdated(next);
  outdated.insert(outdated.end(), holders.begin(), holders.end());
  UpdateOrder order = order_updates(previous, next, outdated);
  const auto texts = environment_.prepared_texts.get();
  if (previous == nullptr || texts == nullptr) return order;
  const auto is_own = [&](const auto& text) { return text.first.starts_with(join_path(id(), "")); };
  const auto stays = [&](const Member& member) { return next.find(*member.node) != nullptr; };
  if ((previous == &next || next.content.occasion == Occasion::change) &&
      std::ranges::any_of(*texts, is_own) && previous->members.size() == next.members.size() &&
      std::ranges::all_of(previous->members, stays))
    order.postponed = find_postponed(next, order.changes, outdated, holders);
  return order;
}

// Postpones these nodes. Those that were postponed before but aren't now are due at once.
void Module::postpone(const Structure& structure, const std::set<uint32_t>& nodes) {
  const MutexLock lock(mutex_);
  holds_postponed_ = !nodes.empty();
  for (uint32_t index = 0; index < structure.members.size(); ++index) {
    const NodePointer& node = structure.members[index].node;
    if (!std::exchange(node->schedule.is_postponed, nodes.contains(index))) continue;
    overdue_.push_back(node);
    wake_propagation();
  }
}

// A postponed node must not go on sending to one that is about to stop.
void Module::stop_postponing_if_ended(const Structure& structure, const Node& node,
                                      bool was_switched_off) {
  if (const MutexLock lock(mutex_); !holds_postponed_) return;
  if (was_switched_off != node.is_switched_off() ||
      std::ranges::any_of(node.modules(), &Module::has_replaced_nodes))
    postpone(structure, {});
}

void Module::release_postponed(const Structure& structure) {
  const MutexLock lock(mutex_);
  if (!std::exchange(holds_postponed_, false)) return;
  for (const Member& member : structure.members)
    if (member.node->schedule.is_postponed) overdue_.push_back(member.node);
  wake_propagation();
}

bool Module::is_asking_server() const {
  const StructurePointer present = structure();
  return present != nullptr && std::ranges::any_of(present->members, [&](const Member& member) {
           if (!may_wait_for_server(*member.node)) return false;
           if (const MutexLock lock(mutex_); member.node->schedule.is_busy) return true;
           return std::ranges::any_of(member.node->modules(), &Module::is_asking_server);
         });
}

std::vector<uint32_t> Module::find_outdated(const Structure& structure) const {
  std::vector<uint32_t> outdated;
  const MutexLock lock(mutex_);
  for (const uint32_t index : structure.order) {
    const uint64_t changed_at = structure.members[index].node->schedule.changed_at;
    for (const uint32_t user : structure.graph.dependants(index))
      if (structure.members[user].node->schedule.evaluated_at < changed_at)
        outdated.push_back(user);
  }
  return outdated;
}

SteadyTime Module::requested_at(const Node& node) const {
  MutexLock lock(mutex_);
  return node.schedule.requested_at;
}

// Returns whether the node has to be evaluated again.
bool Module::finish_evaluation(const StructurePointer& structure, uint32_t index,
                               const Outcome& outcome) {
  const NodePointer& node = structure->members[index].node;
  bool may_start = false;
  bool may_retry = false;
  bool again = false;
  {
    MutexLock lock(mutex_);
    NodeSchedule& schedule = node->schedule;
    again = std::exchange(schedule.is_pending, false);
    if (!again) schedule.is_busy = false;
    // As in a load, a module runs although some of its nodes have failed.
    may_start = (outcome || outcome.error().is_of_inner_nodes) && is_running_ && !is_stopping_ &&
                !is_evaluation_of_all_due_ && schedule.task == nullptr;
    may_retry = !outcome && outcome.error().may_pass;
    if (outcome) schedule.retry_delay = Duration::zero();
    if (std::exchange(schedule.is_postponed, false)) {
      for (const uint32_t user : structure->graph.dependants(index))
        if (const NodePointer& next = structure->members[user].node; next->schedule.is_postponed)
          overdue_.push_back(next);
      wake_propagation();
    }
  }
  if (may_start && node->is_started()) start_node(node);
  if (may_retry) retry_later(node);
  return again;
}

void Module::retry_later(const NodePointer& node) {
  MutexLock lock(mutex_);
  NodeSchedule& schedule = node->schedule;
  schedule.is_retried_at_start = !is_running_;
  if (schedule.is_retrying || is_stopping_ || !is_running_) return;
  schedule.is_retrying = true;
  schedule.retry_delay = grown_pause(schedule.retry_delay, retry_delay_min, retry_delay_max);
  tasks_.spawn(retry(shared_from_this(), node, schedule.retry_delay));
}

Task<> Module::retry(std::shared_ptr<Module> self, NodePointer node, Duration delay) {
  co_await self->environment_.options.clock.sleep(delay, self->stop_.get_token());
  MutexLock lock(self->mutex_);
  node->schedule.is_retrying = false;
  if (self->is_stopping_) co_return;
  self->overdue_.push_back(node);
  self->wake_propagation();
}

}  // namespace alloy::runtime
