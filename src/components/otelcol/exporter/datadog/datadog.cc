// otelcol.exporter.datadog sends metrics, spans and log records to Datadog, and tells it of this
// host.
#include <array>
#include <deque>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/mutex.h"
#include "components/otelcol/exporter/datadog/host_name.h"
#include "components/otelcol/exporter/datadog/log_items.h"
#include "components/otelcol/exporter/datadog/metric_payloads.h"
#include "components/otelcol/exporter/datadog/tags.h"
#include "components/otelcol/exporter/datadog/trace_payloads.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/order_of_parts.h"
#include "net/http/body_codec.h"
#include "signals/otlp/messages.h"
#include "text/json/json_builder.h"
#include "text/patterns/compile_pattern.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

// These statuses aren't retried, since the same request would get the same answer.
constexpr std::array permanent_answers = {400, 405, 413};
constexpr Duration metadata_interval = 30min;
// This exceeds the 256 failed requests that a sender retries together during an outage.
constexpr size_t remembered_max = 400;

std::string url_of(const std::string& endpoint, std::string_view prefix, const std::string& site) {
  std::string url = endpoint.empty() ? fmt::format("https://{}.{}", prefix, site) : endpoint;
  while (url.ends_with('/')) url.pop_back();
  return url.contains("://") ? url : "https://" + url;
}

// Returns the host of the request's first resource.
std::string first_host(const ExportRequest& request) {
  Scratch scratch;
  // Resources are encoded alike in all signals, so any request can be read as logs.
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> telemetry(request.encoded, scratch);
  for (const auto& resource : telemetry.read().resources) {
    return host_of(resource.read().resource.read().attributes);
  }
  return {};
}

// Converting a counter twice would lose its increase, so a request's payloads are kept until they
// are sent, even across a reload.
struct OpenConversions {
  Mutex mutex;
  std::deque<std::pair<size_t, std::shared_ptr<const Payloads>>> by_hash GUARDED_BY(mutex);
};

class DatadogSender final : public PieceWriter {
 public:
  struct Parts {
    std::unique_ptr<net::HttpClient> client;
    std::shared_ptr<HostName> host;
    std::shared_ptr<Deltas> deltas;
    std::shared_ptr<OpenConversions> open;
    std::shared_ptr<Event> changed;  // Notified when the information about this host changes.
    std::string version;
    uint64_t running_since = 0;
  };
  DatadogSender(Parts parts, const Arguments& arguments, const Options& component)
      : parts_(std::move(parts)),
        arguments_(arguments),
        metrics_url_(url_of(arguments.metrics.endpoint, "api", arguments.api.site)),
        traces_url_(url_of(arguments.traces.endpoint, "trace.agent", arguments.api.site)),
        logs_url_(url_of(arguments.logs.endpoint, "http-intake.logs", arguments.api.site)),
        clock_(component.clock) {}

  Sending prepare(StopToken stop) override {
    std::string host = co_await parts_.host->get(std::move(stop));
    const MutexLock lock(mutex_);
    host_ = std::move(host);
    co_return std::nullopt;
  }

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    notice_resource(piece, own_host());
    if (arguments_.only_metadata) return send(piece, nullptr, stop);
    DatadogSender& first = first_writer(piece, *this);
    return send(piece, first.convert(piece, first.own_host(), budget), stop);
  }

  Sending send(ExportRequest request, std::shared_ptr<const Payloads> made, StopToken stop) {
    if (made == nullptr) co_return std::nullopt;
    const std::string& url = request.signal == otlp::Signal::metrics ? metrics_url_
                             : request.signal == otlp::Signal::logs  ? logs_url_
                                                                     : traces_url_;
    const auto order = order_of_parts(made->payloads, &Payload::body);
    while (*request.parts_sent < made->payloads.size()) {
      const Payload& payload = made->payloads[order[*request.parts_sent]];
      const auto refusal = co_await post(&url, &payload, stop);
      const bool may_be_halved =
          refusal && (refusal->is_too_large || refusal->code == StatusCode::resource_exhausted);
      if (may_be_halved && *request.parts_sent == 0 && payload.items > 1) {
        // The request's halves will be converted again, so the counters are rolled back.
        parts_.deltas->undo(made->changes);
        forget(request);
        co_return refusal;
      }
      if (!request.is_done_with_part(payload.items, refusal)) co_return refusal;
    }
    request.left_out->add_rest(made->refused, "Datadog has no form for them");
    forget(request);
    co_return std::nullopt;
  }

  // Returns whether Datadog accepts the key. Fails if there is no clear response.
  Task<Result<bool>> knows_key(StopToken stop) {
    net::Request request{.url = metrics_url_ + "/api/v1/validate",
                         .timeout = arguments_.client.timeout};
    request.headers.set("DD-API-KEY", arguments_.api.api_key.value);
    CO_TRY(const auto answer, co_await parts_.client->fetch(std::move(request), std::move(stop)));
    if (answer.status == 403) co_return false;
    if (answer.is_success()) co_return !answer.body.contains(R"("valid":false)");
    co_return fail("asking about the key: " + answer.status_line);
  }

  Task<std::optional<Refusal>> tell_of_host(std::string host, StopToken stop) {
    const std::string tags = JsonList().texts(arguments_.host_metadata.tags).json();
    const Payload payload{
        "/intake", "application/json",
        fmt::format(R"({{"meta":{{"hostname":{0},"socket-hostname":{0},"host_aliases":[]}},)"
                    R"("internalHostname":{0},"otel_version":{1},"agent-flavor":"alloy",)"
                    R"("host-tags":{{"otel":{2}}}}})",
                    json_string(host), json_string(parts_.version), tags),
        0};
    co_return co_await post(&metrics_url_, &payload, std::move(stop));
  }

  // Returns the host to report, or an empty text if it depends on telemetry that hasn't arrived.
  Task<std::string> reported_host(StopToken stop) {
    if (arguments_.host_metadata.hostname_source != "first_resource") {
      co_return co_await parts_.host->get(std::move(stop));
    }
    const MutexLock lock(mutex_);
    co_return first_host_;
  }

 private:
  // Returns nothing if Datadog accepted the payload.
  Task<std::optional<Refusal>> post(const std::string* url, const Payload* payload,
                                    StopToken stop) {
    net::Request request{.method = "POST",
                         .url = *url + payload->path,
                         .body = payload->body,
                         .timeout = arguments_.client.timeout};
    request.expect_receipt();
    request.headers.set("DD-API-KEY", arguments_.api.api_key.value);
    request.headers.set("Content-Type", payload->content_type);
    std::string packed;
    const bool is_log = url == &logs_url_;
    if (payload->is_packed) {
      request.headers.set("Content-Encoding", "gzip");
    } else if (!is_log || arguments_.logs.use_compression) {
      const int level = is_log ? static_cast<int>(arguments_.logs.compression_level) : 0;
      auto body = net::pack_body("gzip", payload->body, level);
      if (!body) co_return refusal_of(body.error());
      packed = *std::move(body);
      request.body = packed;
      request.headers.set("Content-Encoding", "gzip");
    }
    const auto response = co_await parts_.client->fetch(std::move(request), std::move(stop));
    co_return judge_vendor_answer(response, permanent_answers, clock_.wall());
  }

  std::string own_host() {
    const MutexLock lock(mutex_);
    return host_;
  }

  void notice_resource(const ExportRequest& request, const std::string& usual) {
    if (arguments_.host_metadata.hostname_source != "first_resource") return;
    const MutexLock lock(mutex_);
    if (!first_host_.empty()) return;
    first_host_ = first_host(request);
    if (first_host_.empty()) first_host_ = usual;
    parts_.changed->notify();
  }

  std::shared_ptr<const Payloads> convert(const ExportRequest& request, const std::string& host,
                                          OutputBudget& budget) {
    if (request.signal == otlp::Signal::logs) {
      return std::make_shared<Payloads>(log_payloads(request.encoded, host, budget));
    }
    if (request.signal == otlp::Signal::traces) {
      const TraceContext context{.host = host, .program_version = parts_.version};
      return std::make_shared<Payloads>(
          trace_payloads(request.encoded, arguments_.traces, context, budget));
    }
    OpenConversions& open = *parts_.open;
    const MutexLock lock(open.mutex);
    const size_t key = std::hash<std::string_view>()(request.encoded);
    for (const auto& [known, payloads] : open.by_hash) {
      if (known == key) return payloads;
    }
    const MetricContext context{.host = host, .running_since = parts_.running_since};
    auto made = std::make_shared<Payloads>(
        metric_payloads(request.encoded, arguments_.metrics, context, *parts_.deltas, budget));
    if (budget.is_exceeded()) return nullptr;
    open.by_hash.emplace_back(key, made);
    if (open.by_hash.size() > remembered_max) open.by_hash.pop_front();
    return made;
  }

  void forget(const ExportRequest& request) {
    if (request.signal != otlp::Signal::metrics) return;
    OpenConversions& open = *parts_.open;
    const MutexLock lock(open.mutex);
    const size_t key = std::hash<std::string_view>()(request.encoded);
    std::erase_if(open.by_hash, [&](const auto& each) { return each.first == key; });
  }

  const Parts parts_;
  const Arguments arguments_;
  const std::string metrics_url_;
  const std::string traces_url_;
  const std::string logs_url_;
  Clock& clock_;
  Mutex mutex_;
  std::string host_ GUARDED_BY(mutex_);
  std::string first_host_ GUARDED_BY(mutex_);
};

Result<> check_arguments(const Arguments& arguments) {
  if (arguments.api.api_key.value.empty()) return fail("missing API key");
  for (const std::string& expression : arguments.traces.ignore_resources) {
    TRY(const auto pattern, compile_pattern(expression));
    if (pattern->ok()) continue;
    return fail(fmt::format("'{}' is not valid resource filter regular expression", expression));
  }
  return {};
}

class DatadogExporter final : public ExporterComponent<Arguments> {
 public:
  explicit DatadogExporter(Options options) : ExporterComponent(std::move(options), "datadog") {
    running_since_ = static_cast<uint64_t>(clock().wall().time_since_epoch() / 1ns);
  }

 private:
  Result<> check(const Arguments& arguments) const override { return check_arguments(arguments); }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    for (const std::string* part : {&arguments.api.site, &arguments.traces.endpoint,
                                    &arguments.metrics.endpoint, &arguments.logs.endpoint})
      destination.add_url(*part);
    destination.add_secret(arguments.api.api_key.value);
    arguments.client.identify(destination);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    const Identity& identity = options().services.get<Identity>();
    TRY(auto client_options, arguments.client.options(identity.user_agent));
    TRY(auto client, net::HttpClient::create(options().executor.any(), std::move(client_options)));
    deltas_->set_lifetime(std::chrono::seconds(arguments.metrics.delta_ttl));
    sender_ = std::make_shared<DatadogSender>(
        DatadogSender::Parts{
            .client = std::move(client),
            .host = std::make_shared<HostName>(arguments.hostname,
                                               arguments.hostname_detection_timeout, options()),
            .deltas = deltas_,
            .open = open_,
            .changed = changed_,
            .version = identity.version,
            .running_since = running_since_},
        arguments, options());
    api_ = arguments.api;
    tells_of_host_ = arguments.host_metadata.enabled;
    changed_->notify();
    return BoundedSender::writing(sender_);
  }

  Task<> support(StopToken stop) override {
    std::shared_ptr<DatadogSender> known;
    while (co_await changed_->wait(stop, metadata_interval) != Wake::stopped) {
      if (known != sender_) {
        known = sender_;
        co_await check_key(known, stop);
      }
      if (!tells_of_host_) continue;
      const std::string host = co_await known->reported_host(stop);
      if (host.empty() || stop.stop_requested()) continue;
      if (const auto refusal = co_await known->tell_of_host(host, stop)) {
        logger().warn("can't tell Datadog of this host", {{"err", refusal->message}});
      }
    }
  }

  Task<> check_key(std::shared_ptr<DatadogSender> sender, StopToken stop) {
    const auto known = co_await sender->knows_key(std::move(stop));
    if (!known) {
      logger().warn("can't ask Datadog about the API key", {{"err", known.error().message()}});
    } else if (!*known) {
      logger().error("API key validation failed");
      if (api_.fail_on_invalid_key) report_unhealthy("API key validation failed");
    }
  }

  const std::shared_ptr<Deltas> deltas_ = std::make_shared<Deltas>(
      options().clock, options().metrics, options().services.find<MemoryBudget>());
  const std::shared_ptr<OpenConversions> open_ = std::make_shared<OpenConversions>();
  uint64_t running_since_ = 0;
  std::shared_ptr<DatadogSender> sender_;
  ApiArguments api_;
  bool tells_of_host_ = false;
  const std::shared_ptr<Event> changed_ = std::make_shared<Event>();
};

}  // namespace
}  // namespace alloy::otelcol::exporter_datadog

namespace alloy {

extern constexpr ComponentType otelcol_exporter_datadog = {
    .name = "otelcol.exporter.datadog",
    .doc = "Sends metrics, spans and log records to Datadog.",
    .stability = Stability::generally_available,
    .is_community = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_datadog::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_datadog::DatadogExporter>,
    .check_start = start_check<otelcol::exporter_datadog::Arguments,
                               otelcol::exporter_datadog::check_arguments>,
};

}  // namespace alloy
