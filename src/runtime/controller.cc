#include "runtime/controller.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/mutex.h"
#include "runtime/config_content.h"
#include "runtime/config_metrics.h"
#include "runtime/environment.h"
#include "runtime/heap_room.h"
#include "runtime/imports/module_lock.h"
#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/load_or_keep.h"
#include "runtime/reload/module_offers.h"
#include "runtime/reload/pending_changes.h"

namespace alloy::runtime {
namespace {

std::unexpected<LoadFailure> failure(LoadFailure::Stage stage, syntax::Diagnostics diagnostics,
                                     std::vector<syntax::SourcePointer> sources) {
  std::string message = diagnostics.summary();
  return std::unexpected(LoadFailure{.stage = stage,
                                     .message = std::move(message),
                                     .diagnostics = std::move(diagnostics),
                                     .sources = std::move(sources)});
}

// Converts a module's failure to one of the load, at `stage` unless the structure is wrong.
std::unexpected<LoadFailure> failure(ModuleFailure of_module, LoadFailure::Stage stage) {
  auto failed = failure(of_module.is_structure ? LoadFailure::Stage::structure : stage,
                        std::move(of_module.diagnostics), {});
  failed.error().may_pass = of_module.may_pass;
  failed.error().has_given_way = of_module.has_given_way;
  return failed;
}

bool has_given_way(const auto& result) { return !result && result.error().has_given_way; }

// The components of a usual configuration take this much heap per byte of its text.
constexpr size_t heap_bytes_per_byte = 26;

const std::string no_hash(64, '0');

Task<> calculate_hash(ConfigSource source, std::shared_ptr<std::string> result) {
  *result = source.sha256();
  co_return;
}

}  // namespace

struct Controller::State {
  explicit State(ControllerOptions options)
      : environment(std::move(options)), metrics(environment.options.cluster_name) {}

  bool is_root() const { return environment.options.id.empty(); }
  bool keeps_former() const;
  bool has_refused_content() const;
  void note_attempt(const std::string& tried_hash, bool is_success);
  void note_refusal(LoadFailure::Stage stage);
  void forget_mended_refusal();
  Task<Result<ModuleLock::Entries>> read_lock();
  void enforce_lock(const ModuleLock::Entries& entries);
  Task<LoadResult> apply(ModuleContent content, ModuleLock::Entries locked, TextOffers texts);
  LoadOrKeep::Next next_of(ModuleContent content, ModuleLock::Entries locked,
                           const std::string& its_hash) const;
  Task<LoadResult> apply_or_keep(LoadOrKeep::Next next);
  Task<LoadResult> load(ConfigSource source);
  Task<TextOffers> settled_texts() { return changes.for_load(root, following_stop.get_token()); }
  Task<> follow_lone_texts();
  Task<> follow_offers();
  Task<bool> load_offers();
  Task<LoadResult> decide_offers(ConfigSource in_force, TextOffers known);
  Task<std::expected<ReloadEffects, LoadFailure>> plan(ConfigSource source, StopToken stop);

  Environment environment;
  std::shared_ptr<Module> root;
  AsyncLock loading;
  LoadOrKeep load_or_keep{environment};
  PendingChanges changes{environment};
  ConfigMetrics metrics;
  // These are the lock file entries of the configuration in force. `loading` guards them.
  ModuleLock::Entries locked_modules;
  // `loading` also guards the next two members.
  std::string module_path;
  bool is_last_text_accepted = true;
  std::atomic<uint64_t> tried_changes = 0;
  StopSource following_stop;
  TaskGroup following{environment.options.executor.any()};

  mutable Mutex mutex;
  std::vector<syntax::SourcePointer> sources GUARDED_BY(mutex);
  std::string hash GUARDED_BY(mutex);  // The SHA-256 of `sources`.
  bool is_started GUARDED_BY(mutex) = false;
  bool is_shut_down GUARDED_BY(mutex) = false;
  bool is_applied_in_part GUARDED_BY(mutex) = false;  // Only some nodes failed in the last load.
};

// Tells whether a failed load keeps the running configuration. That needs one successful load.
bool Controller::State::keeps_former() const {
  MutexLock lock(mutex);
  return environment.options.keeps_on_failure && is_started;
}

bool Controller::State::has_refused_content() const {
  return ModuleOffers(root).has_refused() ||
         std::ranges::any_of(text_offers_of(root),
                             [](const auto& each) { return each.second.is_refused; });
}

// Grafana Alloy shows the hash of the last attempt, even if another configuration is running.
void Controller::State::note_attempt(const std::string& tried_hash, bool is_success) {
  const bool shows_running = keeps_former();
  const bool has_refused = shows_running && has_refused_content();
  MutexLock lock(mutex);
  // If the running configuration is refused, a module is at fault; fixing it needs no reload.
  is_last_text_accepted = is_success || tried_hash == hash;
  is_applied_in_part = false;
  metrics.tried(shows_running ? hash : tried_hash, is_success && !has_refused,
                environment.options.clock.wall());
}

void Controller::State::note_refusal(LoadFailure::Stage stage) {
  MutexLock lock(mutex);
  is_applied_in_part = stage == LoadFailure::Stage::evaluation;
  metrics.note_refusal();
}

// Failed nodes are tried again, such as a renamed listener whose port has since become free. Once
// all have succeeded, the whole text is in force.
void Controller::State::forget_mended_refusal() {
  const auto has_failed = [](const Member& member) {
    return member.node->failure.get() != nullptr;
  };
  MutexLock lock(mutex);
  const auto structure = is_applied_in_part ? root->structure() : nullptr;
  if (structure != nullptr && std::ranges::none_of(structure->members, has_failed))
    metrics.forget_refusal();
}

Task<Result<ModuleLock::Entries>> Controller::State::read_lock() {
  const ControllerOptions& options = environment.options;
  if (options.lock_file.empty()) co_return ModuleLock::Entries();
  auto entries = co_await run_blocking(options.executor.blocking(),
                                       [&] { return read_lock_file(options.lock_file); });
  if (entries) co_return entries;
  co_return std::unexpected(std::move(entries).error().with_context("reading the lock file"));
}

void Controller::State::enforce_lock(const ModuleLock::Entries& entries) {
  const ControllerOptions& options = environment.options;
  if (!options.lock_file.empty()) options.module_lock->enforce(entries, options.lock_file);
}

Task<LoadResult> Controller::State::apply(ModuleContent content, ModuleLock::Entries locked,
                                          TextOffers texts) {
  enforce_lock(locked);
  environment.is_first_load_of_program = is_root() && root->structure() == nullptr;
  environment.prepared_texts.set(std::make_shared<const TextOffers>(std::move(texts)));
  auto loaded = co_await root->load(std::move(content));
  environment.prepared_texts.set(nullptr);
  environment.is_first_load_of_program = false;
  if (loaded) co_return LoadResult();
  if (loaded.error().is_structure) enforce_lock(locked_modules);
  co_return failure(std::move(loaded).error(), LoadFailure::Stage::evaluation);
}

LoadOrKeep::Next Controller::State::next_of(ModuleContent content, ModuleLock::Entries locked,
                                            const std::string& its_hash) const {
  const std::string& lock_file = environment.options.lock_file;
  std::shared_ptr<ModuleLock> new_lock;
  if (!lock_file.empty() && locked != locked_modules) {
    new_lock = std::make_shared<ModuleLock>();
    new_lock->enforce(std::move(locked), lock_file);
  }
  MutexLock lock(mutex);
  return {std::move(content), std::move(new_lock), its_hash != hash};
}

Task<LoadResult> Controller::State::apply_or_keep(LoadOrKeep::Next next) {
  using Stage = LoadFailure::Stage;
  auto loaded = co_await load_or_keep.load(root, std::move(next));
  if (loaded) co_return LoadResult();
  const Stage stage = loaded.error().is_former_kept ? Stage::refused : Stage::evaluation;
  co_return failure(std::move(loaded).error().failure, stage);
}

Task<> Controller::State::follow_lone_texts() {
  while (co_await environment.text_offered.wait(following_stop.get_token()) == Wake::notified)
    if (changes.export_lone_texts(root)) environment.content_offered.notify();
}

Task<> Controller::State::follow_offers() {
  Backoff backoff(1s, 5min);
  Duration pause = Duration::max();
  while (true) {
    const Wake wake = co_await environment.content_offered.wait(following_stop.get_token(), pause);
    if (wake == Wake::stopped) break;
    if (wake == Wake::notified) backoff.reset();
    if (keeps_former()) co_await sleep_for(offers_settle_time, following_stop.get_token());
    const bool may_pass = co_await load_offers();
    pause = changes.has_waiting() ? PendingChanges::retry_pause
            : may_pass            ? backoff.next()
                                  : Duration::max();
  }
}

// Reloads the running configuration with new module contents, and refuses those that fail.
Task<LoadResult> Controller::State::decide_offers(ConfigSource in_force, TextOffers known) {
  const ModuleOffers offers(root);
  LoadOrKeep::Next next{.content = *parse_content(in_force), .is_text_new = false};
  next.texts = co_await settled_texts();
  next.gives_way_beyond = std::move(known);
  LoadResult loaded = co_await apply_or_keep(std::move(next));
  if (has_given_way(loaded)) co_return loaded;  // The new contents will be tried again later.
  offers.refuse_new(loaded ? "the block of its import can't be evaluated" : loaded.error().message);
  co_return loaded;
}

// Loads changed file contents and modules. Returns whether a refused change may succeed on a retry.
Task<bool> Controller::State::load_offers() {
  const auto hold = co_await loading.lock(AsyncLock::Mode::exclusive);
  ConfigSource in_force{.module_path = module_path};
  {
    MutexLock lock(mutex);
    if (is_shut_down) co_return false;
    in_force.files = sources;
  }
  const auto snapshot = changes.take_snapshot();
  TextChange change = co_await changes.take(root, following_stop.get_token());
  if (!keeps_former()) {
    co_await PendingChanges::apply(root, std::move(change));
    co_return false;
  }
  const TextOffers known = change.texts;
  TextOffers with_modules = take_changes_of(change.texts, change.with_modules);
  bool may_text_pass =
      co_await load_or_keep.decide_texts(root, *parse_content(in_force), std::move(change.texts));
  LoadResult loaded;
  const ModuleOffers offers(root);
  if (offers.has_new() || !known.empty()) ++tried_changes;
  // No load starts while some changed texts have to wait, since it would apply them too.
  if ((offers.has_new() || offers.has_refused() || !with_modules.empty()) && !changes.has_waiting())
    loaded = co_await decide_offers(in_force, known);
  // If several modules changed and the load failed, try each alone so that the good ones get in.
  const size_t tried_alone = !loaded && offers.count_new() > 1 ? offers.count_new() : 0;
  bool is_cut_short = has_given_way(loaded);
  for (size_t i = 0; i < tried_alone && !following_stop.stop_requested(); ++i) {
    offers.renew(i);
    if (!is_cut_short) is_cut_short = has_given_way(co_await decide_offers(in_force, known));
  }
  if (is_cut_short) co_return true;
  // Apply texts that may revoke a password even if the module is refused. Other texts wait for it.
  std::erase_if(with_modules, [](const auto& each) {
    const auto open = each.second.node->open_offer();
    return !open || open->exports != each.second.exports;
  });
  if (TextOffers tied = take_changes_of(with_modules, change.for_imports); !tied.empty())
    may_text_pass |= co_await load_or_keep.decide_texts(
        root, *parse_content(in_force), std::move(tied), OfferedModules::not_refused);
  if (!with_modules.empty())
    may_text_pass |=
        co_await load_or_keep.decide_texts(root, *parse_content(in_force), with_modules);
  metrics.set_successful(is_last_text_accepted && !has_refused_content());
  co_return may_text_pass ||
      (ModuleOffers(root).has_refused() && (loaded || loaded.error().may_pass));
}

std::unique_ptr<Controller> Controller::create(ControllerOptions options) {
  auto state = std::make_unique<State>(std::move(options));
  state->root = Module::create(
      state->environment, {.id = state->environment.options.id,
                           .kind = state->is_root() ? ModuleKind::root : ModuleKind::isolated});
  return std::unique_ptr<Controller>(new Controller(std::move(state)));
}

Controller::Controller(std::unique_ptr<State> state) : state_(std::move(state)) {}

Controller::~Controller() { ASSERT(state_->is_shut_down || state_->root->structure() == nullptr); }

Task<LoadResult> Controller::load_path(std::string path) {
  const auto hold = co_await state_->loading.lock(AsyncLock::Mode::exclusive);
  const auto snapshot = state_->changes.take_snapshot();
  auto source = co_await state_->changes.read_config(std::move(path));
  if (source) co_return co_await state_->load(*std::move(source));
  state_->note_attempt(no_hash, false);
  co_return std::unexpected(LoadFailure{.message = source.error().message()});
}

Task<LoadResult> Controller::load(ConfigSource source) {
  const auto hold = co_await state_->loading.lock(AsyncLock::Mode::exclusive);
  const auto snapshot = state_->changes.take_snapshot();
  co_return co_await state_->load(std::move(source));
}

// Loads a configuration. The caller holds the `loading` lock and a snapshot of the files.
Task<LoadResult> Controller::State::load(ConfigSource source) {
  using Stage = LoadFailure::Stage;
  {
    MutexLock lock(mutex);
    if (is_shut_down)
      co_return std::unexpected(LoadFailure{.message = "the program is shutting down"});
  }
  // Hashing takes a third as long as parsing, so another thread does it meanwhile.
  const auto next_hash = std::make_shared<std::string>();
  TaskGroup hashing(environment.options.executor.blocking());
  hashing.spawn(calculate_hash(source, next_hash));
  auto content = parse_content(source);
  co_await hashing.join();
  if (!content) {
    note_attempt(*next_hash, false);
    co_return failure(Stage::parsing, std::move(content).error(), std::move(source.files));
  }
  auto locked = co_await read_lock();
  if (!locked) {
    note_attempt(*next_hash, false);
    co_return std::unexpected(LoadFailure{.message = locked.error().message()});
  }

  TextOffers texts = co_await settled_texts();
  const HeapRoom room(heap_bytes_per_byte * source.size());
  const bool keeps = keeps_former();
  LoadResult loaded;
  if (keeps) {
    LoadOrKeep::Next next = next_of(*std::move(content), *std::move(locked), *next_hash);
    next.texts = std::move(texts);
    loaded = co_await apply_or_keep(std::move(next));
  } else {
    // Grafana Alloy counts a load as successful once its text is parsed.
    note_attempt(*next_hash, true);
    loaded = co_await apply(*std::move(content), *std::move(locked), std::move(texts));
    if (!loaded) note_refusal(loaded.error().stage);
  }
  bool is_first = false;
  if (loaded || loaded.error().stage == Stage::evaluation) {
    if (const ModuleLock* modules = environment.options.module_lock)
      locked_modules = modules->entries();
    MutexLock lock(mutex);
    sources = source.files;
    module_path = source.module_path;
    hash = *next_hash;
    is_first = loaded && !std::exchange(is_started, true);
  }
  if (keeps) note_attempt(*next_hash, loaded.has_value());
  if (is_first) {
    co_await root->start();
    following.spawn(follow_lone_texts());
    following.spawn(follow_offers());
  }
  if (!loaded) loaded.error().sources = std::move(source.files);
  co_return loaded;
}

Task<std::expected<ReloadEffects, LoadFailure>> Controller::State::plan(ConfigSource source,
                                                                        StopToken stop) {
  using Stage = LoadFailure::Stage;
  const auto hold = co_await loading.lock(AsyncLock::Mode::exclusive);
  {
    MutexLock lock(mutex);
    if (is_shut_down || !is_started)
      co_return std::unexpected(LoadFailure{.message = "no configuration is running"});
  }
  source.module_path = module_path;
  auto content = parse_content(source);
  if (!content) co_return failure(Stage::parsing, std::move(content).error(), {});
  auto locked = co_await read_lock();
  if (!locked) co_return std::unexpected(LoadFailure{.message = locked.error().message()});
  LoadOrKeep::Next next = next_of(*std::move(content), *std::move(locked), source.sha256());
  next.stop = std::move(stop);
  next.texts = text_offers_of(root);
  next.gives_way_beyond.emplace();
  auto prepared = co_await load_or_keep.prepare(root, std::move(next));
  if (!prepared) co_return failure(std::move(prepared).error(), Stage::refused);
  co_return std::move((*prepared)->effects);
}

Task<std::expected<ReloadEffects, LoadFailure>> Controller::plan(
    std::vector<syntax::SourcePointer> files, StopToken stop) {
  const ConfigSource source{.files = std::move(files), .module_path = ""};
  auto effects = co_await state_->plan(source, stop);
  while (has_given_way(effects) &&
         co_await sleep_for(PendingChanges::retry_pause, stop) == Wake::elapsed)
    effects = co_await state_->plan(source, stop);
  co_return effects;
}

void Controller::refuse_loads() {
  MutexLock lock(state_->mutex);
  state_->is_shut_down = true;
}

Task<> Controller::shutdown() {
  refuse_loads();
  state_->following_stop.request_stop();
  {
    const auto hold = co_await state_->loading.lock(AsyncLock::Mode::exclusive);
    co_await state_->root->stop();
  }
  co_await state_->following.join();
}

Result<std::vector<ComponentInfo>> Controller::list_components(std::string_view module_id) const {
  const auto module =
      state_->root->find(module_id.empty() && !state_->is_root() ? state_->root->id() : module_id);
  if (module == nullptr) return fail("module not found", ErrorKind::not_found);
  return module->components();
}

std::set<std::string> Controller::ports() const {
  std::set<std::string> numbers;
  const RunningNodes nodes = nodes_of(state_->root);
  for (const auto& [id, running] : nodes)
    if (const auto* const component = find_node<ComponentNode>(nodes, id))
      numbers.merge(component->ports());
  return numbers;
}

std::vector<std::string> Controller::unhealthy_components() const {
  return state_->root->unhealthy_components();
}

std::vector<ComponentInfo> Controller::unhealthy_blocks() const {
  std::vector<ComponentInfo> blocks;
  for (const auto& [id, running] : nodes_of(state_->root)) {
    const Node& node = *running.member.node;
    if (node.is_component() || node.health_state() != HealthState::unhealthy) continue;
    blocks.push_back({.name = std::string(node.name()),
                      .local_id = node.id(),
                      .module_id = running.module->id(),
                      .label = std::string(node.label()),
                      .health = node.health()});
  }
  return blocks;
}

std::optional<ComponentInfo> Controller::find_component(std::string_view global_id) const {
  const size_t slash = global_id.rfind('/');
  const bool is_inside = slash != std::string_view::npos;
  const auto module = state_->root->find(is_inside ? global_id.substr(0, slash) : "");
  if (module == nullptr) return std::nullopt;
  return module->component(is_inside ? global_id.substr(slash + 1) : global_id);
}

bool Controller::has_component(std::string_view global_id) const {
  const size_t slash = global_id.rfind('/');
  const bool is_inside = slash != std::string_view::npos;
  const auto module = state_->root->find(is_inside ? global_id.substr(0, slash) : "");
  return module != nullptr &&
         module->has_component(is_inside ? global_id.substr(slash + 1) : global_id);
}

void Controller::collect_metrics(MetricSink& out) const {
  state_->forget_mended_refusal();
  if (state_->is_root()) state_->metrics.collect(out);
  state_->root->collect_metrics(out);
}

std::optional<ComponentValues> Controller::values_of(std::string_view global_id) const {
  const size_t slash = global_id.rfind('/');
  const bool is_inside = slash != std::string_view::npos;
  const auto module = state_->root->find(is_inside ? global_id.substr(0, slash) : "");
  if (module == nullptr) return std::nullopt;
  return module->values_of(is_inside ? global_id.substr(slash + 1) : global_id);
}

void Controller::collect_component_metrics(MetricSink& out) const {
  state_->root->collect_component_metrics(out);
}

std::unique_ptr<Scope> Controller::scope_of(std::string_view module_id) const {
  const auto module = state_->root->find(module_id);
  const StructurePointer structure = module != nullptr ? module->structure() : nullptr;
  if (structure == nullptr) return nullptr;
  auto everything = std::make_shared<Binding>();
  for (const Member& member : structure->members)
    if (member.node->is_visible()) everything->references.push_back(member.node);
  std::ranges::sort(everything->references, {}, &Node::id);
  return std::make_unique<NodeScope>(std::move(everything), structure->content.variables);
}

std::vector<syntax::SourcePointer> Controller::sources() const {
  MutexLock lock(state_->mutex);
  return state_->sources;
}

uint64_t Controller::tried_changes() const { return state_->tried_changes; }

const ControllerOptions& Controller::options() const { return state_->environment.options; }

std::string Controller::hash() const {
  MutexLock lock(state_->mutex);
  return state_->hash;
}

}  // namespace alloy::runtime
