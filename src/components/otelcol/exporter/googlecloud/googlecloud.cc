// otelcol.exporter.googlecloud sends metrics to Cloud Monitoring, spans to Cloud Trace and log
// records to Cloud Logging.
#include <set>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "base/mutex.h"
#include "components/otelcol/exporter/googlecloud/partial_refusal.h"
#include "components/otelcol/exporter/googlecloud/requests.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/google_client.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/shared/outgoing/storage/owners.h"

namespace alloy::otelcol::exporter_googlecloud {
namespace {

constexpr Duration call_timeout = 12s;

struct GoogleClients {
  std::shared_ptr<GoogleClient> metrics;
  std::shared_ptr<GoogleClient> traces;
  std::shared_ptr<GoogleClient> logs;

  GoogleClient& of(otlp::Signal signal) const {
    return signal == otlp::Signal::metrics ? *metrics
           : signal == otlp::Signal::logs  ? *logs
                                           : *traces;
  }
};

class GoogleSender final : public PieceWriter {
 public:
  struct Parts {
    GoogleClients clients;
    ResourceLabels metric_labels;
    ResourceLabels log_labels;
    std::shared_ptr<clouds::CloudContext> cloud_context;
    std::shared_ptr<StartTimes> start_times;
  };
  GoogleSender(Parts parts, const Arguments& arguments, const Options& component)
      : parts_(std::move(parts)),
        arguments_(arguments),
        clock_(component.clock),
        logger_(component.logger),
        project_(arguments.project) {}

  Sending prepare(StopToken stop) override {
    const auto project = co_await find_project(stop);
    if (!project) {
      co_return Refusal{.message = project.error().message()};
    }
    co_return std::nullopt;
  }

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    const std::string project = known_project();
    const MetricArguments& metric = arguments_.metric;
    std::vector<MetricDescriptor> descriptors;
    if (piece.signal == otlp::Signal::metrics && !metric.skip_create_descriptor &&
        !metric.create_service_timeseries)
      descriptors =
          metric_descriptors(piece.encoded, metric, parts_.metric_labels, project, budget);
    GoogleSender& first = first_writer(piece, *this);
    return send(piece, std::move(descriptors),
                first.make_requests(piece, first.known_project(), budget), stop);
  }

 private:
  Sending send(ExportRequest request, std::vector<MetricDescriptor> descriptors,
               GoogleRequests made, StopToken stop) {
    co_await describe_metrics(std::move(descriptors), stop);
    while (*request.parts_sent < made.requests.size()) {
      const GoogleRequest& next = made.requests[*request.parts_sent];
      const auto response = co_await parts_.clients.of(request.signal)
                                .call(next.method, next.message, call_timeout, stop);
      std::optional<Refusal> refusal;
      if (!response.status.is_ok()) refusal = refusal_of(response.status);
      const size_t refused = refusal ? refused_items(response.status, next.items) : 0;
      if (!request.is_done_with_part(refusal ? refused : next.items, refusal)) co_return refusal;
      if (refused > 0 && refused < next.items) {
        request.left_out->taken_items += next.items - refused;
        request.left_out->has_taken_parts = true;
      }
    }
    request.left_out->add_rest(made.refused, made.problem);
    co_return std::nullopt;
  }

  std::string known_project() {
    const MutexLock lock(mutex_);
    return project_;
  }

  GoogleRequests make_requests(const ExportRequest& request, const std::string& project,
                               OutputBudget& budget) {
    switch (request.signal) {
      case otlp::Signal::metrics:
        return metric_requests(request.encoded, arguments_.metric, parts_.metric_labels, project,
                               *parts_.start_times, budget);
      case otlp::Signal::logs:
        return log_requests(request.encoded, arguments_.log, parts_.log_labels, project,
                            clock_.wall(), budget);
      case otlp::Signal::traces:
        return span_requests(request.encoded, arguments_.trace, project, budget);
    }
    return {};
  }

  Task<Result<std::string>> find_project(StopToken stop) {
    {
      const MutexLock lock(mutex_);
      if (!project_.empty()) co_return project_;
    }
    CO_TRY(std::string project,
           co_await find_google_project(parts_.cloud_context, std::move(stop)));
    const MutexLock lock(mutex_);
    project_ = std::move(project);
    co_return project_;
  }

  // Describes each metric once. A metric whose description fails is still sent.
  Task<> describe_metrics(std::vector<MetricDescriptor> descriptors, StopToken stop) {
    constexpr size_t described_max = 100'000;
    for (const MetricDescriptor& descriptor : descriptors) {
      if (stop.stop_requested()) break;
      const otlp::Digest key = otlp::Digest().add(descriptor.project).add(descriptor.type);
      {
        const MutexLock lock(mutex_);
        if (described_.contains(key)) continue;
        // The set is limited because clients choose the names. Describing a metric twice is
        // harmless.
        if (described_.size() >= described_max) described_.clear();
        described_.insert(key);
      }
      const auto response = co_await parts_.clients.metrics->call(
          "/google.monitoring.v3.MetricService/CreateMetricDescriptor", descriptor.message,
          call_timeout, stop);
      if (response.status.is_ok()) continue;
      logger_.warn("can't describe a metric",
                   {{"metric", descriptor.type}, {"err", response.status.to_string()}});
      const MutexLock lock(mutex_);
      if (!refusal_of(response.status).is_permanent) {
        described_.erase(key);
      }
    }
  }

  const Parts parts_;
  const Arguments arguments_;
  Clock& clock_;
  const Logger logger_;
  Mutex mutex_;
  std::string project_ GUARDED_BY(mutex_);
  std::set<otlp::Digest> described_ GUARDED_BY(mutex_);
};

class GoogleCloudExporter final : public ExporterComponent<Arguments> {
 public:
  explicit GoogleCloudExporter(Options options)
      : ExporterComponent(std::move(options), "googlecloud") {}

 private:
  // An endpoint that is set to nothing, as converted configurations have it, is the usual one.
  Result<std::shared_ptr<GoogleClient>> make_client(const Arguments& arguments,
                                                    const std::string& endpoint,
                                                    const std::string& usual_endpoint,
                                                    bool is_plain,
                                                    const std::string& compression) const {
    GoogleClientOptions client{.endpoint = endpoint.empty() ? usual_endpoint : endpoint,
                               .is_plain = is_plain,
                               .user_agent = arguments.user_agent};
    if (arguments.destination_project_quota) client.quota_project = arguments.project;
    if (const auto& impersonate = arguments.impersonate) {
      if (!impersonate->subject.empty()) return fail("impersonate: subject is not supported");
      client.impersonated = impersonate->target_principal;
      client.delegates = impersonate->delegates;
    }
    if (!compression.empty()) {
      if (compression != "gzip") {
        return fail(fmt::format("unknown compression option '{}', allowed values: '', 'gzip'",
                                compression));
      }
      client.compression = net::grpc::Compression::gzip;
    }
    return GoogleClient::create(std::move(client), options());
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    destination.add_url(arguments.metric.endpoint);
    destination.add_tenant(arguments.project);
    if (arguments.impersonate) add_owner(destination, {arguments.impersonate->target_principal});
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    const MetricArguments& metric = arguments.metric;
    const TraceArguments& trace = arguments.trace;
    const LogArguments& log = arguments.log;
    GoogleSender::Parts parts{.start_times = start_times_};
    TRY(parts.clients.metrics, make_client(arguments, metric.endpoint, MetricArguments().endpoint,
                                           metric.use_insecure, metric.compression));
    TRY(parts.clients.traces,
        make_client(arguments, trace.endpoint, TraceArguments().endpoint, trace.use_insecure, ""));
    TRY(parts.clients.logs, make_client(arguments, log.endpoint, LogArguments().endpoint,
                                        log.use_insecure, log.compression));
    TRY(parts.metric_labels,
        ResourceLabels::create(metric.resource_filters, metric.service_resource_labels));
    TRY(parts.log_labels,
        ResourceLabels::create(log.resource_filters, log.service_resource_labels));
    TRY(parts.cloud_context, clouds::make_context(options().executor, clock()));
    return BoundedSender::writing(
        std::make_shared<GoogleSender>(std::move(parts), arguments, options()));
  }

  const std::shared_ptr<StartTimes> start_times_ = std::make_shared<StartTimes>(
      clock(), bytes_of_share(options().services.find<MemoryBudget>(),
                              {.parts = 4, .bytes_max = StartTimes::state_bytes_max}));
};

}  // namespace
}  // namespace alloy::otelcol::exporter_googlecloud

namespace alloy {

extern constexpr ComponentType otelcol_exporter_googlecloud = {
    .name = "otelcol.exporter.googlecloud",
    .doc = "Sends metrics, spans and log records to Google Cloud.",
    .stability = Stability::generally_available,
    .is_community = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_googlecloud::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_googlecloud::GoogleCloudExporter>,
};

}  // namespace alloy
