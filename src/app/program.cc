#include "app/program.h"

#include <fmt/format.h>

#include "app/build_details.h"
#include "app/cluster_options.h"
#include "app/collector/unchosen_storage.h"
#include "app/config_watcher.h"
#include "app/deploy_mode.h"
#include "app/foreign_config.h"
#include "app/metric_sources.h"
#include "app/output/bundle_parts.h"
#include "app/output/load_report.h"
#include "app/output/masked_source.h"
#include "app/output_limits.h"
#include "app/pages/configuration_api.h"
#include "app/pages/refused_api.h"
#include "app/pages/trial_api.h"
#include "app/peer_list.h"
#include "app/plan/plan_api.h"
#include "app/process_setup.h"
#include "app/remotecfg/service.h"
#include "app/seed.h"
#include "app/service_blocks.h"
#include "app/stop_watchdog.h"
#include "app/storage/unowned_folders.h"
#include "app/storage_lock.h"
#include "app/used_memory.h"
#include "app/version.h"
#include "base/linux/program_code.h"
#include "base/linux/signals.h"
#include "base/memory/memory_limit.h"
#include "component/load_stop.h"
#include "component/log_readers.h"
#include "component/registry.h"
#include "components/loki/process/own_page_room.h"
#include "components/prometheus/aggregate/neighbours.h"
#include "components/prometheus/scrape/scrape_buffers.h"
#include "components/pyroscope/shared/profiles_thread.h"
#include "components/shared/exporter/scrape_thread.h"
#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/outgoing/grace_period.h"
#include "components/shared/outgoing/sending_threads.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/shared_http_clients.h"
#include "runtime/controller.h"
#include "runtime/imports/module_lock.h"
#include "runtime/validation/validate.h"
#include "services/cluster/cluster_service.h"
#include "services/cluster/state_copies.h"
#include "services/cost/api.h"
#include "services/http/http_service.h"
#include "services/identity.h"
#include "services/memory_watch.h"
#include "services/own_logs.h"
#include "services/pages/page_files.h"
#include "services/pages/recent_log.h"
#include "services/program_metrics.h"
#include "services/scrape_gate.h"
#include "services/scraped_targets.h"
#include "services/tracer.h"
#include "signals/series.h"

namespace alloy::app {
namespace {

using runtime::Controller;
using runtime::LoadFailure;
using runtime::LoadResult;

// Everything that lives as long as the program runs; later members use earlier ones.
class Program {
 public:
  Program(const RunOptions& options, std::string config_path, Console& console, Signals& signals,
          std::unique_ptr<Executor> executor,
          std::shared_ptr<const net::TlsPeerContext> cluster_tls, MemoryLimit memory_limit,
          const OneShotRun* one_shot_run)
      : options_(options),
        config_path_(std::move(config_path)),
        one_shot_run_(one_shot_run),
        console_(console),
        cluster_tls_(std::move(cluster_tls)),
        memory_limit_(std::move(memory_limit)),
        signals_(signals),
        threads_(std::move(executor)) {
    services_.add<MemoryBudget>(memory_);
    if (memory_limit_.bytes != 0) services_.add<otelcol::OutputLimits>(output_limits_);
    services_.add<ScrapeGate>(scrape_gate_);
    if (memory_limit_.bytes != 0) memory_watch_.register_metrics(metrics_.registry());
    scrape_gate_.set_metrics(metrics_.registry());
    services_.add<outgoing::SendingThreads>(sending_threads_);
    services_.add<outgoing::GracePeriod>(grace_period_);
    services_.add<outgoing::StoredData>(stored_data_);
    services_.add<file_tail::FileTable>(file_table_);
    services_.add<LoadObserver>(stored_data_);
    services_.add<LogReaders>(log_readers_);
    services_.add<OwnPageRoom>(own_page_room_);
    services_.add<LoadStop>(load_stop_);
    services_.add<ScrapeThread>(scrape_thread_);
    services_.add<pyroscope::ProfilesThread>(profiles_thread_);
    services_.add<ComponentHttp>(http_);
    services_.add<Cluster>(cluster_);
    if (options_.cluster.enabled) services_.add<ClusterCalls>(cluster_.calls());
    if (options_.cluster.enabled) services_.add<StateCopies>(state_copies_);
    cluster_.register_metrics(metrics_.registry());
    http_.register_metrics(metrics_.registry());
    services_.add<SelfMetrics>(metrics_);
    services_.add<MetricRegistry>(metrics_.registry());
    services_.add<SeriesStore>(series_);
    services_.add<SharedHttpClients>(http_clients_);
    services_.add<prometheus::scrape::ScrapeBuffers>(scrape_buffers_);
    services_.add(aggregators_);
    services_.add<LiveDebugging>(live_debugging_);
    services_.add<Identity>(identity_);
    services_.add<OwnLogs>(own_logs_);
    services_.add<ScrapedTargets>(scraped_targets_);
    services_.add<cost::Meter>(cost_meter_);
    services_.add<Tracer>(tracer_);
    options_.add_services(services_);
    add_series_metrics(series_, logger_, metrics_.registry());
    remote_controller_ = Controller::create(remote_controller_options());
    remotecfg_ = std::make_unique<remotecfg::Service>(
        remotecfg::ServiceOptions{.executor = executor_,
                                  .logger = logger_.with({{"service", "remotecfg"}}),
                                  .metrics = metrics_.registry(),
                                  .controller = *remote_controller_,
                                  .services = services_,
                                  .storage_path = options_.storage_path,
                                  .module_path = runtime::module_path_of(config_path_),
                                  .keeps_on_failure = options_.keeps_on_failure});
    controller_ = Controller::create(controller_options());
    for (const Controller* controller : {controller_.get(), remote_controller_.get()})
      add_controller_metrics(*controller, references_, metrics_);
    http_.set_components(*controller_, *remote_controller_);
    cost_meter_.set_components({controller_.get(), remote_controller_.get()});
  }

  // Blocks until the program has ended.
  Result<int> run();

 private:
  runtime::ControllerOptions controller_options();
  static Task<LoadResult> load(Program* self);
  runtime::ControllerOptions remote_controller_options();
  static Task<> live(Program* self);
  void give_up(const std::string& what, const Error& why);
  void log_of_server(std::string_view message) const;
  void watch_load(TaskGroup& group, const StopToken& stop);
  Task<bool> load_first();
  Task<> work(TaskGroup* group);
  Task<> follow_reloads();
  Task<> finish_one_shot_run();
  static Task<Result<>> reload(Program* self);
  const RunOptions& options_;
  const std::string config_path_;
  const OneShotRun* const one_shot_run_;
  const ReferenceMask* const references_ = options_.source.references;
  const runtime::ValidateOptions validation_ = strict_validation(options_.source);
  Console& console_;
  std::shared_ptr<const net::TlsPeerContext> cluster_tls_;  // Null: plain connections.
  const MemoryLimit memory_limit_;
  Signals& signals_;
  std::shared_ptr<LogSink> log_sink_ = std::make_shared<LogSink>(options_.write_log);
  Logger logger_{log_sink_};
  StopWatchdog watchdog_;
  LogReaders log_readers_;
  OwnPageRoom own_page_room_{memory_limit_.bytes};
  const std::unique_ptr<Executor> threads_;
  Executor& executor_ = *threads_;
  outgoing::SendingThreads sending_threads_{executor_};
  outgoing::GracePeriod grace_period_;
  outgoing::StoredData stored_data_{{.path = options_.storage_path,
                                     .is_synced = options_.storage_is_synced,
                                     .sends_by_command = one_shot_run_ != nullptr,
                                     .mask = masking_lines(references_)},
                                    real_clock()};
  file_tail::FileTable file_table_{options_.storage_path, &stored_data_};
  ScrapeThread scrape_thread_{executor_};
  pyroscope::ProfilesThread profiles_thread_{executor_};
  UsedMemory used_memory_{memory_limit_.bytes};
  MemoryBudget memory_{memory_limit_.bytes, real_clock(),
                       [this] { return used_memory_.measure(series_.bytes()); }};
  otelcol::OutputLimits output_limits_ = output_limits_within(memory_limit_.bytes);
  MemoryWatch memory_watch_{memory_, real_clock(), logger_.with({{"service", "memory"}}),
                            freed_memory()};
  ScrapeGate scrape_gate_{real_clock(), memory_, core_count()};
  ProgramMetrics metrics_{build_labels()};
  SeriesStore series_;
  prometheus::aggregate::Neighbours aggregators_;
  SharedHttpClients http_clients_{core_count()};
  prometheus::scrape::ScrapeBuffers scrape_buffers_{core_count(), real_clock()};
  const std::shared_ptr<void> buffers_are_tidied_ =
      memory_.on_rest([this] { scrape_buffers_.tidy(); });
  Identity identity_;
  ClusterService cluster_{cluster_options(options_.cluster, executor_, cluster_tls_), executor_,
                          real_clock(), logger_.with({{"service", "cluster"}})};
  StateCopies state_copies_{cluster_, cluster_.calls(), real_clock(),
                            [this] { return cluster_.all_peers(); }};
  LiveDebugging live_debugging_;
  OwnLogs own_logs_{log_sink_, series_, metrics_.registry(), masking_log(references_)};
  pages::RecentLog recent_log_{*log_sink_};
  ScrapedTargets scraped_targets_;
  cost::Meter cost_meter_{real_clock(), memory_limit_.bytes, masking_lines(references_)};
  cost::ClusterRows cluster_costs_{cluster_, cluster_.calls(), cost_meter_};
  ConfigurationApi configuration_api_{real_clock(), schema_of_block, scraped_targets_};
  StopSource stop_;
  LoadStop load_stop_{stop_.get_token()};
  const pages::ClientEvaluations clients_{executor_.blocking(), real_clock(), stop_.get_token()};
  Tracer tracer_{identity_, executor_, real_clock(), logger_.with({{"service", "tracing"}}),
                 metrics_.registry()};
  HttpService http_{
      {.listen_address = options_.listen_address,
       .memory_address = options_.memory_address,
       .ui_path_prefix = options_.ui_path_prefix,
       .enable_pprof = options_.enable_pprof,
       .executor = executor_,
       .logger = logger_.with({{"service", "http"}}),
       .metrics = metrics_,
       .reload = [this] { return reload(this); },
       .peers = [this] { return describe_peers(cluster_); },
       .live_debugging = live_debugging_,
       .tracer = &tracer_,
       .cluster_transport = std::bind_front(&ClusterService::handle, &cluster_),
       .is_clustered = options_.cluster.enabled,
       .cluster = &cluster_,
       .support_bundle = options_.disable_support_bundle
                             ? std::optional<SupportBundleParts>()
                             : bundle_parts({options_, controller_, remote_controller_, cluster_,
                                             metrics_, *log_sink_}),
       .version = std::string(version().version),
       .graphql = graphql_options(options_),
       .page_files = pages::embedded_files(),
       .recent_log = &recent_log_,
       .scraped_targets = &scraped_targets_,
       .memory = &memory_,
       .last_load = [this] { return configuration_api_.summary(); },
       .restate = masking(references_),
       .add_more_routes =
           [this](HttpRouter& router, const std::string& api) {
             configuration_api_.add_routes(router, api, validation_, clients_);
             cost::add_routes(router, api, cost_meter_, cluster_costs_, clients_);
             add_trial_routes(router, api, series_, clients_);
             add_refused_route(router, api, options_.storage_path, clients_, masking(references_));
             plan::add_routes(router, clients_,
                              {controller_, schema_of_block, validation_, options_.storage_path,
                               executor_, stored_data_, references_});
           }}};
  ServiceBlocks blocks_{http_, live_debugging_, logger_};
  runtime::ModuleLock module_lock_;
  runtime::ModuleLock remote_module_lock_;  // It allows any module.
  Services services_;
  std::unique_ptr<Controller> remote_controller_;  // Runs the remote configuration.
  std::unique_ptr<remotecfg::Service> remotecfg_;
  std::unique_ptr<Controller> controller_;
  UnownedFolders unowned_folders_{{.storage_path = options_.storage_path,
                                   .has_component =
                                       [this](const std::string& id) {
                                         return controller_->has_component(id) ||
                                                remote_controller_->has_component(id);
                                       },
                                   .stored = stored_data_,
                                   .clock = real_clock(),
                                   .logger = logger_.with({{"service", "storage"}}),
                                   .metrics = metrics_.registry()}};
  Event reload_requested_;
  ConfigWatcher watcher_{{config_path_, options_.lock_file, executor_, real_clock(), logger_,
                          reload_requested_, [this] { return controller_->sources(); }}};
  Result<int> status_ = 0;
};

runtime::ControllerOptions Program::controller_options() {
  auto services = blocks_.all();
  services.push_back(remotecfg_.get());
  return {.id = "",
          .components = built_in_components(),
          .components_left_out = components_left_out(),
          .executor = executor_,
          .log_sink = log_sink_,
          .services = services_,
          .configured_services = std::move(services),
          .storage_path = options_.storage_path,
          .stability_min = options_.source.stability,
          .community_enabled = options_.source.community_components,
          .cluster_name = options_.cluster.name,
          .shutdown_deadline = options_.shutdown_deadline,
          .keeps_on_failure = options_.keeps_on_failure,
          .module_lock = &module_lock_,
          .lock_file = options_.lock_file,
          .read = [this](const std::string& path) -> Result<runtime::ConfigSource> {
            if (one_shot_run_ != nullptr) return one_shot_run_->source;
            return read_any_config(options_.source, path, [this](const std::string& text) {
              logger_.warn(options_.source.warning_prefix() + text);
            });
          },
          .stop = stop_.get_token()};
}

// Loads the configuration, and tells the cluster which one is in force afterwards: what was refused
// is not.
Task<LoadResult> Program::load(Program* self) {
  self->configuration_api_.loading();
  LoadResult loaded = co_await self->controller_->load_path(self->config_path_);
  if (!loaded && !loaded.error().diagnostics.empty()) {
    LoadFailure& failure = loaded.error();
    runtime::add_notes(failure.diagnostics, {.files = failure.sources}, self->validation_);
    if (self->options_.source.restate) self->options_.source.restate(failure);
  }
  self->configuration_api_.loaded(loaded, masked(self->references_, self->controller_->sources()));
  const bool may_pass =
      !loaded && loaded.error().may_pass && loaded.error().stage == LoadFailure::Stage::refused;
  self->watcher_.loaded(may_pass ? ConfigWatcher::Retry::may_help : ConfigWatcher::Retry::useless);
  if (const std::string hash = self->controller_->hash(); !hash.empty())
    self->cluster_.set_configuration(hash);
  self->unowned_folders_.configuration_loaded();
  co_return loaded;
}

// The same program, but no services: they belong to the local configuration.
runtime::ControllerOptions Program::remote_controller_options() {
  runtime::ControllerOptions options = controller_options();
  options.id = "remotecfg";
  options.configured_services.clear();
  options.module_lock = &remote_module_lock_;
  options.lock_file.clear();
  for (const runtime::ServiceBlock& block : describe_service_blocks())
    options.services_elsewhere.emplace_back(block.name);
  return options;
}

Result<int> Program::run() {
  TaskGroup group(executor_.any());
  group.spawn(live(this));
  signals_.handle_until_finished({.on_hangup = [this] { reload_requested_.notify(); },
                                  .on_stop =
                                      [this] {
                                        watchdog_.start(options_.shutdown_deadline);
                                        stop_.request_stop();
                                      }});
  executor_.run(group.join());
  return status_;
}

// Ends the program before it has begun.
void Program::give_up(const std::string& what, const Error& why) {
  log_sink_->configure(LogLevel::info, LogFormat::logfmt);
  if (why.kind() != ErrorKind::stopped) {
    logger_.error(what, {{"err", why}});
    status_ = 1;
  }
  signals_.finish();
}

Task<> Program::live(Program* self) {
  const Version& v = version();
  self->logger_.info("Alloy is starting", {{"version", v.version},
                                           {"own_version", v.own_version},
                                           {"branch", v.branch},
                                           {"revision", v.revision}});
  const auto tell = [self](std::string_view what, const Error& why) {
    // At once, whatever the configuration will say of logging.
    self->log_sink_->configure(LogLevel::info, LogFormat::logfmt);
    self->logger_.warn(what, {{"err", why}});
  };
  auto storage = co_await take_storage(self->options_.storage_path, real_clock(), tell,
                                       self->stop_.get_token());
  if (!storage) co_return self->give_up("failed to lock the storage folder", storage.error());
  const Seed seed = load_seed(self->options_.storage_path, v.version, real_clock());
  if (!seed.is_written)
    self->logger_.warn("failed to keep the installation's id", {{"err", seed.is_written.error()}});
  self->identity_ = {seed.uid, std::string(v.version),
                     fmt::format("Alloy/{} (linux; {})", v.version, deploy_mode())};
  if (auto listening = self->options_.listens ? self->http_.listen() : Result<>(); !listening)
    co_return self->give_up("failed to listen on " + self->options_.listen_address,
                            listening.error());
  StopSource load_stop;
  TaskGroup load_group(self->executor_.any());
  StopSource http_stop;
  TaskGroup http_group(self->executor_.any());
  self->watch_load(load_group, load_stop.get_token());
  http_group.spawn(self->http_.run(http_stop.get_token()));
  self->log_of_server("now listening for http traffic");
  http_group.spawn(keep_storage(*std::move(storage), self->options_.storage_path,
                                self->identity_.uid, self->executor_, self->logger_,
                                http_stop.get_token()));
  TaskGroup remote_group(self->executor_.any());
  StopSource log_stop;
  TaskGroup log_group(self->executor_.any());
  StopSource cluster_stop;
  TaskGroup cluster_group(self->executor_.any());
  if (auto prepared = co_await self->cluster_.prepare(self->http_.port()); !prepared) {
    self->log_sink_->configure(LogLevel::info, LogFormat::logfmt);
    self->logger_.error("failed to create cluster node", {{"err", prepared.error()}});
    self->status_ = 1;
  } else {
    cluster_group.spawn(self->cluster_.run(cluster_stop.get_token()));
    log_group.spawn(self->own_logs_.run(log_stop.get_token()));
    log_group.spawn(self->tracer_.run(log_stop.get_token()));
    if (co_await self->load_first()) co_await self->work(&remote_group);
  }
  const Duration grace = co_await time_for_stop(&self->options_, &self->metrics_, &real_clock());
  self->grace_period_.last_until(real_clock().steady() + grace);
  // The others take over our share before we let go of it.
  cluster_stop.request_stop();
  co_await cluster_group.join();
  co_await remote_group.join();
  // Its receivers are still there.
  log_stop.request_stop();
  co_await log_group.join();
  co_await self->remote_controller_->shutdown();
  co_await self->controller_->shutdown();
  co_await self->cluster_.calls().close();
  load_stop.request_stop();
  co_await load_group.join();
  http_stop.request_stop();
  co_await http_group.join();
  self->log_of_server("http server closed");
  self->signals_.finish();
}

void Program::log_of_server(std::string_view message) const {
  if (options_.listens)
    logger_.with({{"service", "http"}}).info(message, {{"addr", http_.address()}});
}

void Program::watch_load(TaskGroup& group, const StopToken& stop) {
  if (memory_limit_.bytes != 0)
    logger_.info("memory is limited",
                 {{"limit_bytes", memory_limit_.bytes}, {"source", memory_limit_.source}});
  group.spawn(memory_watch_.run(executor_.blocking(), stop));
  group.spawn(scrape_gate_.run(stop));
  if (options_.cluster.enabled) group.spawn(cluster_costs_.run(&http_, stop));
  if (options_.cluster.enabled)
    group.spawn(state_copies_.resume(options_.storage_path, executor_, logger_, stop));
  group.spawn(cost_meter_.resume(options_.storage_path, executor_.blocking(), logger_, stop));
  if (options_.always_counts_cost) cost_meter_.count_always();
}

// Returns whether the program can run.
Task<bool> Program::load_first() {
  if (options_.watches_config) co_await watcher_.begin();
  const LoadResult loaded = co_await load(this);
  if (loaded) {
    cluster_.become_participant();
    http_.set_ready();
    logger_.info("{^_^} Alloy is running");
    // Most of the code that has run so far won't run again.
    co_await run_blocking(executor_.blocking(), release_program_code);
    co_return true;
  }
  if (stop_.stop_requested()) co_return false;
  if (loaded.error().stage != LoadFailure::Stage::evaluation) log_sink_->discard_pending();
  status_ = report_first_load(loaded.error(), config_path_, console_);
  co_return false;
}

// Returns when the program is to stop. The tasks in `group` then end too.
Task<> Program::work(TaskGroup* group) {
  group->spawn(remotecfg_->run(stop_.get_token()));
  group->spawn(unowned_folders_.run(executor_.blocking(), stop_.get_token()));
  if (options_.watches_config) group->spawn(watcher_.run(stop_.get_token()));
  co_await (one_shot_run_ != nullptr ? finish_one_shot_run() : follow_reloads());
}

Task<> Program::follow_reloads() {
  const StopToken stop = stop_.get_token();
  std::stop_callback on_stop(stop, [this] { controller_->refuse_loads(); });
  while (co_await reload_requested_.wait(stop) == Wake::notified) (void)co_await reload(this);
}

Task<> Program::finish_one_shot_run() {
  while (co_await real_clock().sleep(250ms, stop_.get_token()) == Wake::elapsed)
    if (co_await run_blocking(executor_.blocking(), one_shot_run_->is_done)) stop_.request_stop();
}

Task<Result<>> Program::reload(Program* self) {
  const LoadResult loaded = co_await load(self);
  if (loaded) {
    self->logger_.info("config reloaded");
    co_return Result<>();
  }
  Error error(describe_load_failure(loaded.error(), self->config_path_), ErrorKind::invalid);
  self->logger_.error("failed to reload config", {{"err", error}});
  co_return std::unexpected(std::move(error));
}

}  // namespace

Result<int> run_program(const RunOptions& options, const std::string& config_path, Console& console,
                        const OneShotRun* one_shot_run) {
  TRY(auto tls, cluster_tls(options.cluster));
  TRY(MemoryLimit memory_limit, find_memory_limit(memory_limit_sources()));
  set_up_process(memory_limit.bytes);
  Signals signals;  // Before any thread, so that all of them have the signals blocked.
  TRY(auto executor, Executor::create());
  return Program(options, config_path, console, signals, std::move(executor), std::move(tls),
                 std::move(memory_limit), one_shot_run)
      .run();
}

}  // namespace alloy::app
