// Builds and connects everything that lives as long as the program runs.
#pragma once

#include "app/build_details.h"
#include "app/cluster_options.h"
#include "app/config_watcher.h"
#include "app/foreign_config.h"
#include "app/output/masked_source.h"
#include "app/output_limits.h"
#include "app/pages/configuration_api.h"
#include "app/process_setup.h"
#include "app/program/run_program.h"
#include "app/remotecfg/service.h"
#include "app/service_blocks.h"
#include "app/stop_watchdog.h"
#include "app/storage/unowned_folders.h"
#include "app/used_memory.h"
#include "base/linux/signals.h"
#include "base/memory/memory_limit.h"
#include "component/handover_gate.h"
#include "component/load_stop.h"
#include "component/log_readers.h"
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
#include "services/pages/recent_log.h"
#include "services/program_metrics.h"
#include "services/scrape_gate.h"
#include "services/scraped_targets.h"
#include "services/tracer.h"
#include "signals/series.h"

namespace alloy::app {

// Later members use earlier ones.
class Program {
 public:
  Program(const RunOptions& options, std::string config_path, Console& console, Signals& signals,
          std::unique_ptr<Executor> executor,
          std::shared_ptr<const net::TlsPeerContext> cluster_tls, MemoryLimit memory_limit,
          const OneShotRun* one_shot_run);

  // Blocks until the program has ended.
  Result<int> run();

 private:
  std::map<std::string, uint64_t> find_feeds() const;
  runtime::ControllerOptions controller_options();
  runtime::ControllerOptions remote_controller_options();
  HttpService make_http_service();
  std::optional<SupportBundleParts> support_bundle();

  // The following functions and run() are defined in run_program.cc.
  static Task<runtime::LoadResult> load(Program* self);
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
  std::shared_ptr<const net::TlsPeerContext> cluster_tls_;  // It is null without TLS.
  const MemoryLimit memory_limit_;
  Signals& signals_;
  std::shared_ptr<LogSink> log_sink_ = std::make_shared<LogSink>(options_.write_log);
  Logger logger_{log_sink_};
  StopWatchdog watchdog_;
  LogReaders log_readers_;
  HandoverGate handover_gate_;
  OwnPageRoom own_page_room_{memory_limit_.bytes};
  const std::unique_ptr<Executor> threads_;
  Executor& executor_ = *threads_;
  outgoing::SendingThreads sending_threads_{executor_};
  outgoing::GracePeriod grace_period_;
  outgoing::StoredData stored_data_{
      {.path = options_.storage_path,
       .is_synced = options_.storage_is_synced,
       .sends_by_command = one_shot_run_ != nullptr,
       .mask = masking_lines(may_refer_to_destinations(options_.source) ? references_ : nullptr),
       .find_feeds = [this] { return find_feeds(); }},
      real_clock()};
  file_tail::FileTable file_table_{options_.storage_path, &stored_data_};
  ScrapeThread scrape_thread_{executor_};
  pyroscope::ProfilesThread profiles_thread_{executor_};
  UsedMemory used_memory_{memory_limit_.bytes};
  MemoryBudget memory_{memory_limit_.bytes, real_clock(), [this] {
                         return used_memory_.measure(series_.bytes() + series_.trimmed_bytes());
                       }};
  otelcol::OutputLimits output_limits_ = output_limits_within(memory_limit_.bytes);
  MemoryWatch memory_watch_{memory_, real_clock(), logger_.with({{"service", "memory"}}),
                            freed_memory()};
  ScrapeGate scrape_gate_{real_clock(), memory_, core_count()};
  ProgramMetrics metrics_{build_labels()};
  SeriesStore series_;
  prometheus::aggregate::Neighbours aggregators_;
  SharedHttpClients http_clients_{core_count()};
  prometheus::scrape::ScrapeBuffers scrape_buffers_{core_count(), real_clock()};
  const std::shared_ptr<void> memory_is_tidied_ = memory_.on_rest([this] {
    scrape_buffers_.tidy();
    if (memory_.is_at_least(MemoryLevel::tight)) series_.trim();
  });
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
  HttpService http_ = make_http_service();
  ServiceBlocks blocks_{http_, live_debugging_, logger_};
  std::atomic<bool> has_loaded_ = false;
  SerialMutex storing_server_block_;                      // Two reloads may finish concurrently.
  StoredGuards converted_guards_{options_.storage_path};  // Access settings for --config.format.
  runtime::ModuleLock module_lock_;
  runtime::ModuleLock remote_module_lock_;  // Never enforced, so it allows any module.
  Services services_;
  std::unique_ptr<runtime::Controller> remote_controller_;  // Runs the remote configuration.
  std::unique_ptr<remotecfg::Service> remotecfg_;
  std::unique_ptr<runtime::Controller> controller_;
  Cluster::Subscription confirming_ways_;
  UnownedFolders unowned_folders_{{.storage_path = options_.storage_path,
                                   .has_component =
                                       [this](const std::string& id) {
                                         return controller_->has_component(id) ||
                                                remote_controller_->has_component(id);
                                       },
                                   .has_module =
                                       [this](const std::string& id) {
                                         auto found = controller_->list_components(id);
                                         if (!found)
                                           found = remote_controller_->list_components(id);
                                         return found && !found->empty();
                                       },
                                   .stored = stored_data_,
                                   .clock = real_clock(),
                                   .logger = logger_.with({{"service", "storage"}}),
                                   .metrics = metrics_.registry()}};
  Event reload_requested_;
  ConfigWatcher watcher_{{config_path_, options_.lock_file, executor_, real_clock(), logger_,
                          reload_requested_, [this] { return controller_->sources(); },
                          [this] { return controller_->tried_changes(); }}};
  Result<int> status_ = 0;
};

}  // namespace alloy::app
