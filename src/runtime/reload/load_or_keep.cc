#include "runtime/reload/load_or_keep.h"

#include <cstdlib>
#include <filesystem>
#include <ranges>

#include "component/role.h"
#include "net/socket/kept_ports.h"
#include "net/socket/served_ports.h"
#include "runtime/imports/module_lock.h"
#include "runtime/nodes/component_node.h"
#include "runtime/nodes/config_nodes.h"
#include "runtime/reload/giving_way.h"
#include "runtime/reload/module_offers.h"
#include "runtime/reload/outdated_blocks.h"
#include "runtime/reload/text_changes.h"

namespace alloy::runtime {
namespace {

using Loaded = std::expected<void, ModuleFailure>;

// The holder id of a port that belongs to a service, which releases the port by itself.
constexpr const char* held_by_service = "";

std::unexpected<ModuleFailure> refused(std::string_view id, std::string_view message) {
  ModuleFailure failure{.may_pass = true};
  failure.diagnostics.add_error({}, fmt::format("{}: {}", id, message));
  return std::unexpected(std::move(failure));
}

// Falls back to a temporary folder, so that a full disk doesn't block the reload that would empty
// the queues on it.
std::string make_folder_for_copies(const ControllerOptions& running) {
  const std::string usual = fmt::format("{}/preparing{}{}", running.storage_path,
                                        running.id.empty() ? "" : "-", running.id);
  std::error_code problem;
  std::filesystem::remove_all(usual, problem);
  constexpr uintmax_t room_bytes_min = 4 << 20;
  if (std::filesystem::space(running.storage_path, problem).available >= room_bytes_min &&
      std::filesystem::create_directory(usual, problem))
    return usual;
  std::string other = std::filesystem::temp_directory_path(problem) / "alloy-preparing-XXXXXX";
  return !problem && ::mkdtemp(other.data()) != nullptr ? other : usual;
}

// Finds the ports that the components which are changed or removed hold now. A port of the process
// belongs to the running component whose arguments name its number. Unix sockets, and numbers that
// several components or sockets have, are told apart by the binds that fail for a copy.
Task<std::vector<Preparation::PortWish>> find_held_ports(Environment* copies) {
  Preparation& preparation = *copies->preparation;
  std::map<std::string, const ComponentNode*> listeners;
  std::multiset<std::string> named;
  for (const std::string& id : preparation.running | std::views::keys) {
    const auto* const component = preparation.find_running<ComponentNode>(id);
    if (component == nullptr || !listens(component->type()) || component->has_ended()) continue;
    named.merge(component->ports());
    if (!preparation.keeps(id)) listeners[id] = component;
  }
  const std::vector<net::BoundPort> served = net::served_ports();
  std::vector<Preparation::PortWish> held;
  for (const ConfiguredService* service : copies->options.configured_services) {
    const auto arguments = preparation.service_arguments.find(service->block_name());
    if (arguments == preparation.service_arguments.end()) continue;
    const std::set<std::string> freed = service->ports_freed_by(arguments->second.get());
    for (const net::BoundPort& bound : served) {
      const std::string number = net::port_number_of(bound);
      if (freed.contains(number) && !named.contains(number))
        held.push_back({held_by_service, {bound.port, bound.host, Error("")}});
    }
  }
  for (const auto& [id, component] : listeners) {
    co_await component->build_copy(copies);
    preparation.ports.take_bound();
    const std::vector<net::DryRunPorts::RefusedBind> refused = preparation.ports.take();
    for (const auto& bind : refused)
      if (bind.port.starts_with("unix ")) held.push_back({id, bind});
    const std::set<std::string> numbers = component->ports();
    for (const net::BoundPort& bound : served) {
      const net::DryRunPorts::RefusedBind bind{bound.port, bound.host, Error("")};
      const std::string number = net::port_number_of(bound);
      if ((numbers.contains(number) && named.count(number) == 1 &&
           std::ranges::count(served, number, net::port_number_of) == 1) ||
          std::ranges::any_of(refused, [&](const auto& each) { return each.overlaps(bind); }))
        held.push_back({id, bind});
    }
  }
  co_return held;
}

// Listening on all addresses conflicts with other servers that use the port on any one address.
bool is_shared_with_others(const net::DryRunPorts::RefusedBind& wanted,
                           const std::vector<Preparation::PortWish>& held) {
  std::set<std::string_view> hosts;
  for (const Preparation::PortWish& holder : held)
    if (wanted.overlaps(holder.bind)) hosts.insert(holder.bind.host);
  return wanted.host.empty() && !hosts.contains("") &&
         net::count_listeners(wanted.port) > hosts.size();
}

// Checks that each needed port that is in use is held either by the component that needs it, or by
// a component that is changed or removed. Holders that must give up a port are added to `yielding`.
Task<Loaded> settle_ports(Environment* copies) {
  Preparation& preparation = *copies->preparation;
  const std::vector<Preparation::PortWish>& wishes = preparation.port_wishes;
  if (wishes.empty()) co_return Loaded();
  const std::vector<Preparation::PortWish> held = co_await find_held_ports(copies);
  for (const Preparation::PortWish& wish : wishes) {
    const auto overlaps = [&](const auto& other) { return wish.bind.overlaps(other.bind); };
    if (std::ranges::count_if(wishes, overlaps) > 1 || std::ranges::none_of(held, overlaps) ||
        is_shared_with_others(wish.bind, held))
      co_return refused(wish.component, wish.bind.error.message());
    for (const Preparation::PortWish& holder : held)
      if (overlaps(holder) && holder.component != wish.component)
        preparation.yielding.insert(holder.component);
  }
  for (const Preparation::PortWish& holder : held) {
    const auto wants = [&](const auto& wish) { return wish.bind.overlaps(holder.bind); };
    if (preparation.yielding.contains(holder.component) && std::ranges::any_of(wishes, wants))
      preparation.handed_over.push_back(holder.bind);
  }
  preparation.yielding.erase(held_by_service);
  co_return Loaded();
}

// A waiting node reports no error, because the node that it waits for does. That node's failure may
// be excused, so this check refuses the load if a waiting node isn't excused itself.
Loaded find_new_waiting(const RunningNodes& copies, const Preparation& preparation) {
  for (const auto& [id, copy] : copies) {
    const auto failure = copy.member.node->failure.get();
    if (failure != nullptr && !failure->cause.empty() && !preparation.excused.contains(id))
      return refused(id, failure->health.message);
  }
  return {};
}

std::set<std::string> failed_ids_of(const RunningNodes& nodes) {
  std::set<std::string> ids;
  for (const auto& [id, running] : nodes)
    if (running.member.node->failure.get() != nullptr) ids.insert(id);
  return ids;
}

// If no component failed in the dry run, only a port in use can still make the load fail.
std::set<std::string> suspected_texts(const RunningNodes& copies, const Preparation& preparation) {
  std::set<std::string> failing = failed_ids_of(copies);
  std::erase_if(failing, [&](const std::string& id) { return preparation.excused.contains(id); });
  failing.merge(preparation.new_lockouts(copies));
  if (failing.empty())
    for (const Preparation::PortWish& wish : preparation.port_wishes)
      failing.insert(wish.component);
  auto suspects = preparation.texts_used_by(with_their_modules(failing), copies);
  if (!preparation.tries_only_texts()) return suspects;
  if (preparation.may_revoke_password(copies)) failing.clear();
  const auto certain = preparation.texts_used_by(
      with_their_modules(preparation.certain_failures(std::move(failing), copies)), copies);
  std::erase_if(suspects, [&](const std::string& id) {
    return !preparation.texts.at(id).is_refused && !certain.contains(id);
  });
  return suspects;
}

// This function runs on the executor of the trial copies, so that they are also destroyed there.
Task<Loaded> load_copies(Environment* copies, ModuleContent next) {
  const std::string& id = copies->options.id;
  auto graph = Module::create(
      *copies, {.id = id, .kind = id.empty() ? ModuleKind::root : ModuleKind::isolated});
  Loaded prepared = co_await graph->load(std::move(next));
  if (prepared) {
    const RunningNodes nodes = nodes_of(graph);
    copies->preparation->note_added_and_removed(nodes);
    prepared = find_new_waiting(nodes, *copies->preparation);
    for (const std::string& each : copies->preparation->new_lockouts(nodes))
      prepared = refused(each, "its credentials are empty, so every client is refused");
  }
  std::set<std::string> suspects;
  if (!copies->preparation->texts.empty())
    suspects = suspected_texts(nodes_of(graph), *copies->preparation);
  // No other process may take a new port before the commit.
  for (const net::BoundPort& port : copies->preparation->ports.take_bound())
    copies->preparation->kept_ports->keep(port);
  co_await graph->stop();
  graph.reset();
  if (prepared) prepared = co_await settle_ports(copies);
  if (!prepared) prepared.error().suspected_texts = std::move(suspects);
  std::error_code ignored;
  std::filesystem::remove_all(copies->options.storage_path, ignored);
  co_return prepared;
}

// A service can't be tried as a copy, but no telemetry passes through it, so its former arguments
// can be restored on failure. The last service (remotecfg) waits for its server, so it goes first:
// no protection that another service provides may be switched off during that wait.
Task<Loaded> configure_services(const ControllerOptions* options, const Preparation* preparation) {
  std::vector<std::pair<ServiceNode*, std::shared_ptr<const void>>> former;
  for (const ConfiguredService* service : options->configured_services | std::views::reverse) {
    const std::string name(service->block_name());
    const auto arguments = preparation->service_arguments.find(name);
    auto* const node = preparation->find_running<ServiceNode>(join_path(options->id, name));
    if (node == nullptr || arguments == preparation->service_arguments.end()) continue;
    former.emplace_back(node, node->arguments());
    const Outcome configured = co_await node->configure(arguments->second);
    if (configured) continue;
    for (const auto& [each, its_arguments] : former | std::views::reverse)
      if (its_arguments != nullptr) (void)co_await each->configure(its_arguments);
    co_return refused(name, configured.error().message);
  }
  co_return Loaded();
}

}  // namespace

Task<LoadOrKeep::Prepared> LoadOrKeep::prepare_once(std::shared_ptr<Module> root, Next next) {
  const ControllerOptions& options = environment_.options;
  if (executor_ == nullptr) {
    auto made = Executor::create(1, 1);
    if (!made) co_return refused("preparing", made.error().message());
    executor_ = *std::move(made);
  }
  std::unique_ptr<Preparation> preparation(new Preparation{
      .running = nodes_of(root),
      .switched_off = switched_off_nodes_of(root),
      .services = std::make_unique<CopyServices>(options.services, options.storage_path,
                                                 next.stop.value_or(options.stop)),
      .ports = net::DryRunPorts::add_to(executor_->any()),
      .folder = std::make_unique<PreparationFolder>(make_folder_for_copies(options)),
      .running_storage_path = options.storage_path,
      .has_new_lock = next.new_lock != nullptr,
      .offered_modules = next.offered_modules,
      .texts = std::move(next.texts),
      .excuses_old_failures = options.keeps_on_failure});
  Environment copies(options_for_copies(options, *executor_, preparation->services->services()));
  copies.options.storage_path = preparation->folder->path + "/copies";
  copies.options.stop = next.stop.value_or(options.stop);
  if (next.new_lock != nullptr) copies.options.module_lock = next.new_lock.get();
  copies.preparation = preparation.get();
  copies.files.set(environment_.files.get());
  Loaded loaded = co_await boost::asio::co_spawn(executor_->strand(),
                                                 load_copies(&copies, std::move(next.content)),
                                                 boost::asio::use_awaitable);
  if (!loaded) co_return std::unexpected(std::move(loaded).error());
  co_return preparation;
}

// A load may need the newly read texts, but a failing text must not block it, unless it is tied to
// blocks of the load. `prepared` is returned if the result is clear without a trial load.
Task<LoadOrKeep::Prepared> LoadOrKeep::prepare_with_texts(std::shared_ptr<Module> root, Next next,
                                                          Prepared prepared) {
  const auto stays = [&](const std::string& id) {
    if (id.empty()) return !next.is_text_new;
    if (next.offered_modules == OfferedModules::all) return false;
    const RunningNodes all = nodes_of(root);
    const auto* const import = find_node<ImportNode>(all, id);
    const auto offer = import != nullptr ? import->open_offer() : std::nullopt;
    return offer && !offer->refusal.empty();
  };
  const auto is_dispensable = [&](const auto& text) {
    return std::ranges::all_of(text.second.ties, stays);
  };
  for (TextOffers left_out = take_held(next.texts, stays);
       std::ranges::all_of(left_out, is_dispensable);) {
    prepared = co_await prepare_once(root, next);
    if (prepared || prepared.error().suspected_texts.empty()) break;
    left_out = take_suspects(next.texts, prepared.error().suspected_texts);
  }
  co_return prepared;
}

// Module content that was refused earlier is tried again, because it may work with the new change.
// If that fails, the change is tried without that content, which must not block it.
Task<LoadOrKeep::Prepared> LoadOrKeep::prepare_with_modules(std::shared_ptr<Module> root,
                                                            Next next) {
  Prepared prepared = co_await prepare_with_texts(root, next, refused("waiting", held_reason));
  if (prepared || next.new_lock != nullptr) co_return prepared;
  const ModuleOffers offers(root);
  if (!offers.has_refused() || !(next.is_text_new || offers.has_new())) co_return prepared;
  next.offered_modules = OfferedModules::not_refused;
  co_return co_await prepare_with_texts(root, std::move(next), std::move(prepared));
}

Task<LoadOrKeep::Prepared> LoadOrKeep::prepare(std::shared_ptr<Module> root, Next next) {
  if (!next.gives_way_beyond) co_return co_await prepare_with_modules(root, std::move(next));
  // A constantly changing input would otherwise interrupt a slow trial load for ever.
  constexpr int interruptions_max = 4;
  const int interruptions = std::exchange(interruptions_in_a_row_, 0);
  if (interruptions == interruptions_max)
    co_return co_await prepare_with_modules(root, std::move(next));
  StopSource trial;
  const StopToken outer = next.stop.value_or(environment_.options.stop);
  const std::stop_callback pass_on(outer, [&] { trial.request_stop(); });
  next.stop = trial.get_token();
  StopSource end;
  TaskGroup watch(environment_.options.executor.any());
  watch.spawn(stop_for_guard_text(root, *next.gives_way_beyond, trial, end.get_token()));
  Prepared prepared = co_await prepare_with_modules(root, std::move(next));
  end.request_stop();
  co_await watch.join();
  if (!trial.stop_requested() || outer.stop_requested()) co_return prepared;
  interruptions_in_a_row_ = interruptions + 1;
  auto interrupted = refused("waiting", "a text that changes a guard goes first");
  interrupted.error().has_given_way = true;
  co_return interrupted;
}

Task<std::expected<void, Refusal>> LoadOrKeep::load(std::shared_ptr<Module> root, Next next) {
  Prepared prepared = co_await prepare(root, next);
  if (!prepared) co_return std::unexpected(Refusal{std::move(prepared).error()});
  co_return co_await commit(root, std::move(next), *std::move(prepared));
}

// Accepts or refuses changed texts, such as watched files. Unrelated failures don't block them.
Task<bool> LoadOrKeep::decide_texts(std::shared_ptr<Module> root, ModuleContent in_force,
                                    TextOffers texts, OfferedModules modules) {
  const StopToken stop = environment_.options.stop;
  Next next{.content = std::move(in_force),
            .stop = stop,
            .offered_modules = modules,
            .texts = std::move(texts)};
  bool may_pass = false;
  for (const auto& [id, offer] : take_held(next.texts, [](const std::string&) { return true; })) {
    offer.node->refuse(offer, held_reason);
    may_pass = true;
  }
  while (!next.texts.empty()) {
    Prepared prepared = co_await prepare_once(root, next);
    if (stop.stop_requested()) break;
    if (!prepared && !prepared.error().suspected_texts.empty()) {
      may_pass |= prepared.error().may_pass;
      for (const auto& [id, offer] : take_suspects(next.texts, prepared.error().suspected_texts))
        offer.node->refuse(offer, prepared.error().diagnostics.summary());
      continue;
    }
    // Only a full load moves ports between components; otherwise just dependents are evaluated.
    if (prepared && !(*prepared)->yielding.empty()) {
      (void)co_await commit(root, next, *std::move(prepared));
      break;
    }
    const auto kept_ports = prepared ? std::move((*prepared)->kept_ports) : nullptr;
    prepared = nullptr;
    co_await export_texts(root, {.texts = std::exchange(next.texts, {})});
    if (kept_ports != nullptr) co_await kept_ports->wait_until_taken(stop);
  }
  co_return may_pass;
}

Task<std::expected<void, Refusal>> LoadOrKeep::commit(std::shared_ptr<Module> root, Next next,
                                                      std::unique_ptr<Preparation> preparation) {
  const ControllerOptions& options = environment_.options;
  const std::unique_ptr<net::KeptPorts> kept_ports = std::move(preparation->kept_ports);
  for (const auto& bind : preparation->handed_over) kept_ports->keep({bind.port, bind.host});
  Loaded configured = co_await configure_services(&options, preparation.get());
  if (!configured) co_return std::unexpected(Refusal{std::move(configured).error()});

  const std::set<std::string> failed_before =
      with_their_modules(failed_ids_of(preparation->running));
  for (const std::string& id : preparation->yielding) {
    const RunningNode& holder = preparation->running.at(id);
    co_await holder.module->stop_for_rebuilding(holder.member.node);
  }
  environment_.prepared_modules.set(std::make_shared<const ModuleContents>(preparation->modules));
  environment_.prepared_texts.set(std::make_shared<const TextOffers>(preparation->texts));
  environment_.prepared_readings.set(std::make_shared<const Readings>(preparation->readings));
  environment_.inherited_exports.set(
      std::make_shared<const InheritedExports>(preparation->inherited));
  const auto folder_with_clones = std::move(preparation->folder);
  preparation.reset();  // The trial's state would keep removed components alive.
  if (next.new_lock != nullptr)
    options.module_lock->enforce(next.new_lock->entries(), options.lock_file);
  Loaded loaded = co_await root->load(std::move(next.content));
  environment_.prepared_modules.set(nullptr);
  environment_.prepared_texts.set(nullptr);
  environment_.prepared_readings.set(nullptr);
  environment_.inherited_exports.set(nullptr);
  co_await kept_ports->wait_until_taken(options.stop);
  if (loaded) co_return std::expected<void, Refusal>();
  const std::set<std::string> failed_now = failed_ids_of(nodes_of(root));
  if (!failed_now.empty() && std::ranges::includes(failed_before, failed_now))
    co_return std::expected<void, Refusal>();
  co_return std::unexpected(Refusal{std::move(loaded).error(), /*is_former_kept=*/false});
}

}  // namespace alloy::runtime
