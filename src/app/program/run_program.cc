#include "app/program/run_program.h"

#include <fmt/format.h>

#include "app/collector/unchosen_storage.h"
#include "app/deploy_mode.h"
#include "app/output/load_report.h"
#include "app/program/program.h"
#include "app/seed.h"
#include "app/service_blocks.h"
#include "app/storage_lock.h"
#include "app/version.h"
#include "base/linux/program_code.h"

namespace alloy::app {

using runtime::LoadFailure;
using runtime::LoadResult;

// Loads the configuration, and tells the cluster which one is in force afterwards. After a refusal,
// that is still the old one.
Task<LoadResult> Program::load(Program* self) {
  self->configuration_api_.loading();
  LoadResult loaded = co_await self->controller_->load_path(self->config_path_);
  if (!loaded && !loaded.error().diagnostics.empty()) {
    LoadFailure& failure = loaded.error();
    self->converted_guards_.add_replaced();
    runtime::add_notes(failure.diagnostics, {.files = failure.sources}, self->validation_);
    if (self->options_.source.restate) self->options_.source.restate(failure);
    const auto mask = masking_unquoted_secrets(failure.sources, schema_of_block);
    mask(failure.message);
    mask_messages(failure.diagnostics, mask);
  }
  // Values of ${...} references are masked in errors here, unless `restate` has done that.
  if (!loaded && self->references_ != nullptr && !self->options_.source.restate) {
    const auto mask = [&](std::string& text) { text = self->references_->apply_within(text); };
    mask(loaded.error().message);
    mask_messages(loaded.error().diagnostics, mask);
    // An excerpt can't be masked, since the columns of its error would no longer fit.
    std::erase_if(loaded.error().sources, [&](const syntax::SourcePointer& source) {
      return self->references_->apply(source->text) != source->text;
    });
  }
  self->configuration_api_.loaded(loaded, masked(self->references_, self->controller_->sources()));
  using enum ConfigWatcher::Retry;
  const bool is_refused = !loaded && loaded.error().stage == LoadFailure::Stage::refused;
  self->watcher_.loaded(!is_refused               ? useless
                        : loaded.error().may_pass ? may_help
                                                  : after_a_change);
  if (const std::string hash = self->controller_->hash(); !hash.empty())
    self->cluster_.set_configuration(hash);
  self->unowned_folders_.configuration_loaded();
  // A reload takes effect even if components fail, but the first load doesn't.
  const bool is_start = loaded && !self->has_loaded_.exchange(true);
  if (!loaded && (!self->has_loaded_ || loaded.error().stage != LoadFailure::Stage::evaluation))
    co_return loaded;
  co_await run_blocking(self->executor_.blocking(), [self, is_start] {
    const SerialLock lock(self->storing_server_block_);
    if (is_start &&
        has_lost_server_block(self->controller_->sources(), self->options_.storage_path))
      self->logger_.warn("the block http of the last run is gone, and with it the server's guards");
    for (const std::string& warning :
         remember_server_block(self->controller_->sources(), self->options_.storage_path))
      self->logger_.warn(warning);
  });
  co_return loaded;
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

// Ends the program after an error during startup.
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
    // Log the warning at once, without waiting for the configuration's logging settings.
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
  // The other nodes take over this node's targets before it stops its components.
  cluster_stop.request_stop();
  co_await cluster_group.join();
  co_await remote_group.join();
  // Log forwarding stops while its receivers still exist.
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
  using enum ConfigWatcher::Watching;
  group->spawn(
      watcher_.run(options_.watches_config ? always : while_server_is_shut, stop_.get_token()));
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

Result<int> run_program(const RunOptions& options, const std::string& config_path, Console& console,
                        const OneShotRun* one_shot_run) {
  TRY(auto tls, cluster_tls(options.cluster));
  TRY(MemoryLimit memory_limit, find_memory_limit(memory_limit_sources()));
  set_up_process(memory_limit.bytes);
  Signals signals;  // Create this before any thread, so that all threads block the signals.
  TRY(auto executor, Executor::create());
  return Program(options, config_path, console, signals, std::move(executor), std::move(tls),
                 std::move(memory_limit), one_shot_run)
      .run();
}

}  // namespace alloy::app
