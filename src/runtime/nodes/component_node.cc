#include "runtime/nodes/component_node.h"

#include "base/formats/url_credentials.h"
#include "base/memory/memory_ceiling.h"
#include "component/handover_gate.h"
#include "component/load_observer.h"
#include "component/refuses_clients.h"
#include "component/role.h"
#include "net/socket/stopping_servers.h"
#include "net/socket/system_error.h"
#include "runtime/nodes/apply_arguments.h"
#include "runtime/reload/preparation.h"
#include "runtime/reload/standstill.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/guards/guards.h"
#include "schema/json.h"
#include "schema/warnings.h"
#include "text/patterns/compile_pattern.h"

namespace alloy::runtime {
namespace {

// Adds the component's labels during collection, so that its registry needn't store them.
class LabellingSink final : public MetricSink {
 public:
  LabellingSink(MetricSink& out, MetricLabels labels) : out_(out), labels_(std::move(labels)) {}
  using MetricSink::add;
  void add(const MetricView& metric) override {
    MetricView labelled = metric;
    labelled.constant = labels_;
    out_.add(labelled);
  }

 private:
  MetricSink& out_;
  const MetricLabels labels_;
};

Building building(const std::shared_ptr<const void>& instance) {
  return instance != nullptr ? Building::existing_node : Building::new_node;
}

}  // namespace

ComponentNode::ComponentNode(Environment& environment, const ComponentType& type,
                             std::string_view label, std::string module_id,
                             std::weak_ptr<NodeOwner> owner)
    : Node(Kind::component, type.name, label, std::move(owner)),
      environment_(environment),
      type_(type),
      module_id_(std::move(module_id)),
      strand_(environment.options.executor.strand()),
      health_(component_words, environment.options.clock.wall()) {}

ComponentNode::~ComponentNode() = default;

Outcome ComponentNode::outcome_of(std::string_view doing, const Result<>& result) {
  if (result) return {};
  const std::string reason = hide_url_secrets(result.error().message());
  // A failure at the memory ceiling isn't retried, since a retry after the load would bypass it.
  const bool may_pass = reason != component_ceiling_error().message();
  return std::unexpected(
      Failure{.message = fmt::format("{} component: {}", doing, reason), .may_pass = may_pass});
}

// Decoding compiles the patterns of rules, which may take much time and memory.
std::expected<ComponentNode::Arguments, Failure> ComponentNode::decode_arguments(
    const BlockContext& context) const {
  try {
    const CompilationStop compilation_stop(environment_.options.stop);
    const uint64_t ceiling_bytes = component_ceiling_bytes(environment_, building(instance()));
    auto decoded = under_ceiling(ceiling_bytes, [&] {
      return decode(*type_.arguments, context.block->body, context.evaluation());
    });
    if (!decoded) return failed("decoding configuration: " + component_ceiling_error().message());
    if (!*decoded) return std::unexpected(Failure::decoding(decoded->error()));
    return **std::move(decoded);
  } catch (const std::runtime_error& thrown) {
    return failed(fmt::format("decoding configuration: {}", thrown.what()));
  }
}

Task<Outcome> ComponentNode::evaluate(BlockContext context) {
  // A running component keeps its exports when its block fails, so its trial copy does too.
  const Arguments borrowed = environment_.preparation != nullptr ? borrow_from_running() : nullptr;
  auto decoded = decode_arguments(context);
  if (!decoded) co_return std::unexpected(std::move(decoded).error());
  is_singleton_ = context.singleton.is_inside;
  if (environment_.forecast_of != nullptr) co_return forecast(*std::move(decoded));
  files_of_load = context.files;
  if (environment_.preparation != nullptr)
    co_return co_await prepare(*std::move(decoded), borrowed);
  // The values may change during the update, so they are noted first.
  const bool is_new = instance() == nullptr;
  GuardsInText former = guards_in_text_;
  note_guards(context);
  const Outcome applied = co_await apply(context, *std::move(decoded));
  files_of_load = nullptr;
  if (applied) pipeline_updates_ = environment_.pipeline_updates;
  if (!applied && !is_new) guards_in_text_ = std::move(former);
  if (is_new && is_authenticator()) note_guards(context);
  co_return applied;
}

std::set<std::string> ComponentNode::ports() const {
  const MutexLock lock(mutex_);
  std::set<std::string> numbers;
  if (arguments_ == nullptr) return numbers;
  for (const auto& [port, guards] : guards_by_port(*type_.arguments, arguments_.get()))
    numbers.insert(port);
  return numbers;
}

bool ComponentNode::has_guard() const {
  const MutexLock lock(mutex_);
  return arguments_ != nullptr &&
         has_new_guard(*type_.arguments, type_.arguments->create().get(), arguments_.get());
}

bool ComponentNode::is_authenticator() const {
  const auto built = instance();
  return built != nullptr && dynamic_cast<const Authenticator*>(built->component.get()) != nullptr;
}

bool ComponentNode::lets_nobody_in() const {
  const auto built = instance();
  const auto* const authenticator =
      built != nullptr ? dynamic_cast<const Authenticator*>(built->component.get()) : nullptr;
  return authenticator != nullptr && authenticator->has_only_empty_credentials();
}

void ComponentNode::note_guards(const BlockContext& context) {
  using Fields = GuardsInText::Fields;
  guards_in_text_.note(*type_.arguments, context.block->body, context.evaluation(),
                       is_authenticator() ? Fields::all : Fields::marked);
}

// Builds the component or updates it, unless it has these arguments.
Task<Outcome> ComponentNode::apply(BlockContext context, Arguments arguments) {
  std::shared_ptr<Instance> instance;
  Arguments running;
  // Downstream components have been updated by now, and upstream ones come next.
  const LoadObserver* const stores = environment_.options.services.find<LoadObserver>();
  const bool is_outdated = is_running_ && stores != nullptr &&
                           stores->stores_for_former_owner(join_path(module_id_, id()));
  {
    MutexLock lock(mutex_);
    followed_ = context.singleton.is_follower ? context.singleton.group : nullptr;
    instance = instance_;
    running = arguments_;
    // A failed update may have left a partial state, which only another update can repair.
    if (instance != nullptr && !update_failed_ && !is_outdated &&
        equal(*type_.arguments, arguments_.get(), arguments.get()))
      co_return Outcome();
    before_update_ = std::make_unique<const Shown>(shown());
  }
  const bool is_loaded = instance == nullptr || context.occasion == Occasion::load;
  log_warnings(*type_.arguments, context.block->body, context.evaluation(),
               is_loaded ? WarnOf::everything : WarnOf::values, make_logger());
  warn_of_removed_guards(running.get(), arguments.get());
  if (instance == nullptr)
    co_return outcome_of("building", co_await build_instance(std::move(arguments)));
  co_return co_await update(std::move(instance), std::move(arguments));
}

Task<std::string> ComponentNode::shut_for_new_guards(BlockContext context) {
  const std::string warning = guards_in_text_.find_new(
      *type_.arguments, context.block->body, context.evaluation(), context.wanted_guards());
  const auto built = instance();
  if (warning.empty() || built == nullptr) co_return warning;
  make_logger().warn(warning);
  auto* const staying = dynamic_cast<RefusesClients*>(built->component.get());
  if (staying != nullptr) staying->refuse_clients();
  const MutexLock lock(mutex_);
  update_failed_ = true;
  is_half_moved_ = staying == nullptr;
  co_return warning;
}

// Warns of authentication settings that were removed. `before` is null for a new component.
void ComponentNode::warn_of_removed_guards(const void* before, const void* after) {
  auto warnings = environment_.guarded_ports.take_over(guards_by_port(*type_.arguments, after));
  if (environment_.is_first_load_of_program) return;
  // After an update, compare with the old arguments, as two addresses may share a port number.
  if (before != nullptr) {
    const auto own = find_removed_guards(*type_.arguments, before, after);
    warnings = {own.begin(), own.end()};
  }
  for (const std::string& warning : warnings) make_logger().warn(warning);
}

Task<Result<>> ComponentNode::apply_to(Instance* instance, Arguments arguments) {
  Component* const component = instance->component.get();
  const uint64_t ceiling_bytes = component_ceiling_bytes(environment_, building(this->instance()));
  const StopToken& stop = environment_.options.stop;
  if (exports_only_texts(type_))
    exports_of_copy = prepared_reading(environment_, join_path(module_id_, id()), *type_.arguments,
                                       arguments.get());
  if (is_running_ && is_in_standstill(strand_))
    return apply_arguments(component, std::move(arguments), ceiling_bytes, stop, strand_);
  auto applying = apply_arguments(component, std::move(arguments), ceiling_bytes, stop);
  if (!is_running_) return applying;
  // A running component is updated on its own strand, where its other work runs.
  return boost::asio::co_spawn(strand_, std::move(applying), boost::asio::use_awaitable);
}

Task<Result<>> ComponentNode::build_instance(Arguments arguments) {
  health_.forget_report();
  auto instance = std::make_shared<Instance>();
  instance->component = type_.create(make_options(*instance));
  CO_TRY(co_await apply_to(instance.get(), arguments));
  {
    MutexLock lock(mutex_);
    instance_.swap(instance);
    arguments_ = std::move(arguments);
  }
  if (type_.exports == nullptr) co_return Result<>();
  inherit_exports();
  // Dependent nodes may be waiting for this component, even if it hasn't exported anything yet.
  notify_changed();
  co_return Result<>();
}

Task<Outcome> ComponentNode::update(std::shared_ptr<Instance> instance, Arguments arguments) {
  HandoverGate::Closure closure;
  if (type_.exports != nullptr && takes_telemetry(type_)) {
    ++environment_.pipeline_updates;
    auto* const gate = environment_.options.services.find<HandoverGate>();
    // While a load has frozen the pipelines, the gate is already closed, and waiting would unfreeze
    // them.
    if (gate != nullptr && is_running_ && !is_in_standstill()) closure = co_await gate->close();
  }
  const Result<> updated = co_await apply_to(instance.get(), arguments);
  const bool is_stricter = [&] {
    MutexLock lock(mutex_);
    return has_new_guard(*type_.arguments, arguments_.get(), arguments.get());
  }();
  if (is_stricter) net::StoppingServers::revoke_all();
  MutexLock lock(mutex_);
  update_failed_ = !updated;
  if (!updated && type_.exports == nullptr && net::is_address_in_use(updated.error()) &&
      reuses_own_port(*type_.arguments, arguments_.get(), arguments.get())) {
    Outcome blocked = outcome_of("updating", updated);
    blocked.error().needs_rebuilding = true;
    co_return blocked;
  }
  const auto changes_more = [&](const void* before) {
    return pipeline_updates_ != environment_.pipeline_updates ||
           std::ranges::any_of(
               differing_arguments(type_, before, arguments.get()), [this](std::string_view path) {
                 return !is_listening_argument(type_, path.substr(0, path.find_first_of(".[")));
               });
  };
  is_half_moved_ =
      !updated && type_.exports == nullptr && listens(type_) &&
      (is_stricter || (net::is_address_in_use(updated.error()) && changes_more(arguments_.get())));
  if (!updated) co_return outcome_of("updating", updated);
  arguments_ = std::move(arguments);
  co_return Outcome();
}

// Nothing runs after a failed first load, so empty exports can't disable an access guard. Other
// blocks are then evaluated with them and report their own errors, as in Grafana Alloy.
bool ComponentNode::lacks_export(std::string_view) const {
  return instance() == nullptr && !environment_.is_first_load_of_program &&
         environment_.forecast_of == nullptr;
}

// A component with an empty access guard runs but refuses all clients, so it counts as unhealthy.
void ComponentNode::evaluated(const Outcome& outcome, WallTime now) {
  Arguments arguments;
  {
    MutexLock lock(mutex_);
    arguments = arguments_;
  }
  const Result<> guarded = outcome && arguments != nullptr
                               ? check_guards(*type_.arguments, arguments.get())
                               : Result<>();
  if (!guarded) make_logger().warn(guarded.error().message());
  health_.evaluated(guarded ? outcome : Outcome(failed(guarded.error().message())), now);
  std::unique_ptr<const Shown> outdated;  // Destroyed after the lock is released.
  const MutexLock lock(mutex_);
  outdated.swap(before_update_);
}

Logger ComponentNode::make_logger() const {
  return Logger(environment_.options.log_sink)
      .with({{"component_path", fmt::format("/{}", module_id_)}, {"component_id", id()}});
}

Options ComponentNode::make_options(Instance& instance) {
  const auto& options = environment_.options;
  const std::string path = join_path(module_id_, id());
  std::string folder = fmt::format("{}{}{}", options.storage_path,
                                   options.storage_path.ends_with('/') ? "" : "/", path);
  if (const Preparation* const trial = environment_.preparation)
    folder = trial->impossible_folder_of(path).value_or(folder);
  return {.id = id(),
          .label = std::string(label()),
          .module_path = module_id_,
          .data_path = std::move(folder),
          .logger = make_logger(),
          .metrics = instance.metrics,
          .executor = options.executor,
          .strand = strand_,
          .clock = options.clock,
          .services = options.services,
          .stability_min = options.stability_min,
          .host = *this};
}

std::shared_ptr<ComponentNode::Instance> ComponentNode::instance() const {
  MutexLock lock(mutex_);
  return instance_;
}

bool ComponentNode::has_task() const {
  const auto built = instance();
  return built != nullptr && built->component->is_running_kind();
}

void ComponentNode::started(WallTime now) {
  is_running_ = has_task();
  health_.started(now);
}

// This needn't be a coroutine that holds the instance, because the node keeps the instance alive.
Task<> ComponentNode::run(StopToken stop) {
  const auto built = instance();
  ASSERT(built != nullptr);
  return built->component->run(std::move(stop));
}

void ComponentNode::ended(std::string_view error, WallTime now) {
  is_running_ = false;
  health_.ended(error, now);
  const MutexLock lock(mutex_);
  withdraw_offer();
}

void ComponentNode::discard(WallTime now) {
  {
    // These are destroyed outside of the lock, because a component's destructor may report health.
    std::shared_ptr<Instance> instance;
    Arguments arguments;
    std::shared_ptr<const void> exports;
    std::optional<Value> exports_value;
    std::unique_ptr<const Shown> before_update;
    MutexLock lock(mutex_);
    before_update.swap(before_update_);
    instance.swap(instance_);
    arguments.swap(arguments_);
    exports.swap(exports_);
    exports_value.swap(exports_value_);
    update_failed_ = false;
  }
  // A component that was closed after a failed update keeps that failure as its health.
  is_half_moved_.exchange(false) ? health_.started(now) : health_.switched_off(now);
}

void ComponentNode::set_exports(std::shared_ptr<const void> exports) {
  {
    MutexLock lock(mutex_);
    if (try_to_offer(exports)) return;
    if (exports_ != nullptr && equal(*type_.exports, exports_.get(), exports.get())) return;
    exports_ = std::move(exports);
    exports_value_.reset();
  }
  notify_changed();
}

std::optional<Value> ComponentNode::value() const {
  MutexLock lock(mutex_);
  if (!exports_value_) {
    if (type_.exports == nullptr) {
      exports_value_ = Value::object(Object::sorted({}));
    } else {
      const auto exports = exports_ != nullptr ? exports_ : type_.exports->create();
      exports_value_ = encode(*type_.exports, exports.get());
    }
  }
  return exports_value_;
}

std::optional<ComponentValues> ComponentNode::values() const {
  Arguments arguments;
  {
    MutexLock lock(mutex_);
    arguments = arguments_;
  }
  if (arguments == nullptr) return std::nullopt;
  return ComponentValues{.arguments = encode(*type_.arguments, arguments.get()),
                         .exports = *value()};
}

void ComponentNode::set_health(HealthState state, std::string message) {
  health_.report(state, hide_url_secrets(std::move(message)), environment_.options.clock.wall());
}

void ComponentNode::set_outage(std::string message) {
  health_.report_outage(hide_url_secrets(std::move(message)), environment_.options.clock.wall());
}

ComponentNode::Shown ComponentNode::shown() const {
  return before_update_ != nullptr ? *before_update_ : Shown{health_.get(), arguments_, exports_};
}

void ComponentNode::describe(ComponentInfo& info, syntax::Body written) const {
  MutexLock lock(mutex_);
  const std::shared_ptr<Instance> built = instance_;
  auto [health, arguments, exports] = shown();
  lock.unlock();
  info.health = std::move(health);
  if (built != nullptr && arguments != nullptr)
    arguments = built->component->shown(std::move(arguments));
  info.arguments = lazy_body_json(type_.arguments, arguments, written);
  if (type_.exports != nullptr && exports == nullptr) exports = type_.exports->create();
  info.exports = lazy_body_json(type_.exports, exports);
  if (built == nullptr) return;
  if (const auto debug_info = built->component->debug_info())
    info.debug_info = lazy_body_json(debug_info->schema, debug_info->value);
}

void ComponentNode::collect_metrics(MetricSink& out) const {
  const auto built = instance();
  if (built == nullptr) return;
  LabellingSink labelled(
      out, {{"component_id", id()}, {"component_path", fmt::format("/{}", module_id_)}});
  built->metrics.collect(labelled);
}

}  // namespace alloy::runtime
