// otelcol.exporter.loadbalancing spreads telemetry over several backends, so that what belongs
// together comes to the same one.
#include "components/otelcol/exporter/loadbalancing/balancer.h"
#include "components/otelcol/exporter/loadbalancing/resolver.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::otelcol::loadbalancing {
namespace {

class LoadBalancingExporter final : public ExporterComponent<Arguments> {
 public:
  explicit LoadBalancingExporter(Options options)
      : ExporterComponent(std::move(options), "load_balancing"),
        balancer_(std::make_shared<Balancer>(this->options(), input().outages())) {
    exporter_metrics().set_role(ExporterMetrics::Role::balancer);
  }

 private:
  Result<> check(const Arguments& arguments) const override {
    if (auto checked = arguments.resolver.check(); !checked) {
      return std::unexpected(std::move(checked).error().with_context(
          "cannot configure loadbalancing traces exporter"));
    }
    return {};
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    outgoing::DestinationIdentity destination;
    identify(arguments, destination);
    TRY(balancer_->configure(arguments, destination));
    if (!resolver_ || resolver_arguments_ != arguments.resolver) {
      const auto found = [this, number = resolvers_made_ + 1](std::vector<std::string> names,
                                                              std::string_view resolver) {
        if (number >= resolvers_made_) balancer_->set_backends(std::move(names), resolver);
      };
      TRY(next_resolver_, make_resolver(arguments.resolver, options(), found));
      ++resolvers_made_;
      // The old backends stay in use until the new ones are resolved, unless the tenant has
      // changed.
      if (resolver_ && !arguments.resolver.fixed && destination.address != destination_.address &&
          outgoing::changes_owner({destination_}, {destination}))
        balancer_->set_backends({}, resolver_->name());
      resolver_arguments_ = arguments.resolver;
      if (resolver_) has_new_resolver_.notify();
    }
    destination_ = std::move(destination);
    take_supported_signals(arguments);
    return BoundedSender::passing_otlp(balancer_);
  }

  // As in Grafana Alloy, metrics are experimental here.
  void take_supported_signals(const Arguments& arguments) {
    using otlp::Signal;
    const RoutingKey key = arguments.key();
    const bool has_metrics = options().stability_min == Stability::experimental;
    if (key == RoutingKey::trace_id) {
      input().take_only({Signal::traces, Signal::logs});
    } else if (key == RoutingKey::resource && arguments.collector_rules) {
      has_metrics ? input().take_only({Signal::logs, Signal::metrics})
                  : input().take_only({Signal::logs});
    } else if (key == RoutingKey::resource || key == RoutingKey::metric ||
               key == RoutingKey::stream_id) {
      has_metrics ? input().take_only({Signal::metrics}) : input().take_only({});
    } else if (has_metrics) {
      input().take_only({Signal::traces, Signal::logs, Signal::metrics});
    } else {
      input().take_only({Signal::traces, Signal::logs});
    }
  }

  SignalQueue::Settings queue_settings(const Arguments& arguments,
                                       std::shared_ptr<RequestSender> sender) override {
    // The backends have their own queues. Another one in front of them only exists if it is
    // configured.
    return {.queue = arguments.sending_queue.value_or(SendingQueueArguments{.enabled = false}),
            .retry = arguments.retry_on_failure.value_or(RetryArguments{.enabled = false}),
            .sender = std::move(sender)};
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    const auto& [fixed, dns, kubernetes, cloud_map] = arguments.resolver;
    if (fixed)
      for (const std::string& name : fixed->hostnames) destination.add_url(name);
    if (dns) destination.add_url(dns->hostname);
    if (kubernetes) destination.add_url(kubernetes->service);
    if (cloud_map) destination.add_url(cloud_map->service_name + "." + cloud_map->name_space);
    arguments.protocol.otlp.client.identify(destination);
  }

  Task<> support(StopToken stop) override {
    TaskGroup balancing(options().strand, TaskGroup::Strands::shared);
    balancing.spawn(balancer_->run(stop));
    while (!stop.stop_requested()) {
      if (next_resolver_) resolver_ = std::move(next_resolver_);
      StopSource replaced;
      const std::stop_callback pass_on(stop, [&replaced] { replaced.request_stop(); });
      TaskGroup resolving(options().strand, TaskGroup::Strands::shared);
      if (resolver_) resolving.spawn(resolver_->run(replaced.get_token()));
      co_await has_new_resolver_.wait(stop);
      replaced.request_stop();
      co_await resolving.join();
    }
    co_await balancing.join();
  }

  const std::shared_ptr<Balancer> balancer_;
  outgoing::DestinationIdentity destination_;
  ResolverArguments resolver_arguments_;
  std::atomic<uint64_t> resolvers_made_ = 0;  // A replaced resolver may still get its answer.
  std::unique_ptr<Resolver> resolver_;        // The running resolver.
  std::unique_ptr<Resolver> next_resolver_;
  Event has_new_resolver_;
};

Result<> check_resolver(const Arguments& arguments) { return arguments.resolver.check(); }

}  // namespace
}  // namespace alloy::otelcol::loadbalancing

namespace alloy {

extern constexpr ComponentType otelcol_exporter_loadbalancing = {
    .name = "otelcol.exporter.loadbalancing",
    .doc = "Distributes telemetry over several OTLP backends.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::loadbalancing::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::loadbalancing::LoadBalancingExporter>,
    .check_start =
        start_check<otelcol::loadbalancing::Arguments, otelcol::loadbalancing::check_resolver>,
};

}  // namespace alloy
