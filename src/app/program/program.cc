#include "app/program/program.h"

#include "app/metric_sources.h"
#include "app/output/bundle_parts.h"
#include "app/pages/refused_api.h"
#include "app/pages/trial_api.h"
#include "app/peer_list.h"
#include "app/plan/plan_api.h"
#include "app/version.h"
#include "component/registry.h"
#include "services/cluster/same_ways.h"
#include "services/pages/page_files.h"

namespace alloy::app {

using runtime::Controller;

Program::Program(const RunOptions& options, std::string config_path, Console& console,
                 Signals& signals, std::unique_ptr<Executor> executor,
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
  services_.add<HandoverGate>(handover_gate_);
  services_.add<OwnPageRoom>(own_page_room_);
  services_.add<LoadStop>(load_stop_);
  services_.add<ScrapeThread>(scrape_thread_);
  services_.add<pyroscope::ProfilesThread>(profiles_thread_);
  services_.add<ComponentHttp>(http_);
  services_.add<Cluster>(cluster_);
  if (options_.cluster.enabled) services_.add<ClusterCalls>(cluster_.calls());
  if (options_.cluster.enabled) services_.add<ClusterPoll>(cluster_.calls());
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
  confirming_ways_ = cluster_.calls().serve(
      WaysQuery::call, [this, started = real_clock().wall()](std::string_view query) {
        return confirm_ways(query, cost_meter_.components(), started);
      });
}

std::map<std::string, uint64_t> Program::find_feeds() const {
  return WayGraph(cost_meter_.components()).feeds();
}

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
            const auto warn = [this](const std::string& text) {
              logger_.warn(options_.source.warning_prefix() + text);
            };
            TRY(runtime::ConfigSource source,
                read_any_config(options_.source, path, warn, &converted_guards_));
            TRY(check_server_block(source, controller_->sources(), options_.storage_path));
            // Other formats have their own rules for files that are cut off.
            if (has_loaded_ || options_.source.format != "alloy" || options_.source.read)
              return source;
            TRY(const std::string shut, shut_emptied_server_block(source, options_.storage_path));
            if (!shut.empty()) logger_.warn(shut);
            return source;
          },
          .stop = stop_.get_token()};
}

// The remote controller configures no services, since they belong to the local configuration.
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

HttpService Program::make_http_service() {
  return HttpService(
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
       .support_bundle = support_bundle(),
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
             decltype(plan::PlanContext::convert) convert;
             if (is_converted(options_.source, config_path_)) {
               convert = [this](const syntax::Source& file) {
                 return convert_for_plan(options_.source, file, converted_guards_);
               };
             }
             plan::add_routes(router, clients_,
                              {controller_, schema_of_block, validation_, options_.storage_path,
                               executor_, stored_data_, references_, convert});
           }});
}

std::optional<SupportBundleParts> Program::support_bundle() {
  if (options_.disable_support_bundle) return std::nullopt;
  return bundle_parts({options_, controller_, remote_controller_, cluster_, metrics_, *log_sink_});
}

}  // namespace alloy::app
