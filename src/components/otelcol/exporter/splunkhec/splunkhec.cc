// otelcol.exporter.splunkhec sends telemetry to the HTTP event collector of Splunk.
#include <unistd.h>

#include <fmt/format.h>

#include "components/otelcol/exporter/splunkhec/arguments.h"
#include "components/otelcol/exporter/splunkhec/events.h"
#include "components/otelcol/exporter/splunkhec/fields.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/order_of_parts.h"
#include "net/http/body_codec.h"
#include "net/url.h"

namespace alloy::otelcol::exporter_splunkhec {
namespace {

constexpr std::string_view path_usual = "/services/collector";
// Statuses for requests that would be refused again: invalid events, and an invalid token.
constexpr std::array permanent_statuses = {400};
constexpr Duration health_pause = 10s;

EventSettings event_settings_of(const Arguments& arguments) {
  const SplunkArguments& splunk = arguments.splunk;
  const MetadataAttributes& keys = arguments.otel_attrs_to_hec_metadata;
  EventSettings settings{.source = splunk.source,
                         .source_type = splunk.sourcetype,
                         .index = splunk.index,
                         .source_key = keys.source,
                         .source_type_key = keys.sourcetype,
                         .index_key = keys.index,
                         .host_key = keys.host,
                         .is_raw = splunk.export_raw,
                         .joins_metrics = splunk.use_multi_metric_format,
                         .has_logs = splunk.log_data_enabled,
                         .has_profiles = splunk.profiling_data_enabled};
  if (const auto& fields = splunk.otel_to_hec_fields) {
    if (!fields->severity_text.empty()) settings.severity_text_field = fields->severity_text;
    if (!fields->severity_number.empty()) settings.severity_number_field = fields->severity_number;
  }
  return settings;
}

// Events that go out together.
struct Post {
  std::string body;
  std::string token;
  bool is_profile = false;
  size_t items = 0;
};

class HecSender final : public PieceWriter {
 public:
  struct Parts {
    std::unique_ptr<net::HttpClient> client;
    std::string url;
    std::string health_url;
    std::string version;  // The version of the application that is reported to Splunk.
  };
  HecSender(Parts parts, const Arguments& arguments, const Options& component)
      : parts_(std::move(parts)),
        splunk_(arguments.splunk),
        timeout_(arguments.client.common.timeout),
        keeps_cookies_(arguments.client.cookies && arguments.client.cookies->enabled),
        events_(event_settings_of(arguments)),
        clock_(component.clock),
        logger_(component.logger) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    const EventSettings& settings = first_writer(piece, *this).events_;
    return send(piece, make_events(piece.signal, piece.encoded, settings, budget), stop);
  }

  Sending send(ExportRequest request, HecEvents events, StopToken stop) {
    const std::vector<Post> posts = first_writer(request, *this).pack(request.signal, events);
    const auto order = order_of_parts(posts, &Post::body);
    while (*request.parts_sent < posts.size()) {
      const Post& next = posts[order[*request.parts_sent]];
      const auto refusal = co_await post(&next, stop);
      if (!request.is_done_with_part(next.items, refusal)) co_return refusal;
    }
    if (events.disabled > 0) {
      logger_.debug("records of a kind that is switched off", {{"dropped", events.disabled}});
    }
    request.left_out->add_rest(events.refused,
                               "Splunk takes no events that are empty or too large");
    co_return std::nullopt;
  }

  // Returns nothing if the collector accepted the request.
  Task<std::optional<Refusal>> post(const Post* post, StopToken stop) {
    if (post->token.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      co_return Refusal{.code = StatusCode::invalid_argument,
                        .message = "an access token contains a line break",
                        .is_permanent = true};
    }
    net::Request request{
        .method = "POST", .url = parts_.url, .body = post->body, .timeout = timeout_};
    request.expect_receipt();
    add_credentials(request, post->token);
    request.headers.set("Content-Type", "application/json");
    request.headers.set("Connection", "keep-alive");
    if (post->is_profile) request.headers.set("X-Splunk-Instrumentation-Library", "otel.profiling");
    std::string packed;
    if (!splunk_.disable_compression) {
      auto body = net::pack_body("gzip", post->body, 0);
      if (!body) co_return refusal_of(body.error());
      packed = *std::move(body);
      request.body = packed;
      request.headers.set("Content-Encoding", "gzip");
    }
    const auto response = co_await parts_.client->fetch(std::move(request), std::move(stop));
    if (response && keeps_cookies_) cookies_.take(response->headers);
    auto refusal = judge_vendor_answer(response, permanent_statuses, clock_.wall());
    // A rejected token that came with the data isn't retried, as it would hold up other senders'
    // data.
    using enum StatusCode;
    if (refusal && !post->token.empty())
      refusal->is_permanent |=
          refusal->code == unauthenticated || refusal->code == permission_denied;
    co_return refusal;
  }

  Task<Result<>> check_health(StopToken stop) {
    net::Request request{.url = parts_.health_url, .timeout = timeout_};
    add_credentials(request, "");
    CO_TRY(const auto response, co_await parts_.client->fetch(std::move(request), std::move(stop)));
    if (response.is_success()) co_return Result<>();
    co_return fail("the collector is not healthy: " + response.status_line);
  }

  Post heartbeat(const std::string& program_version) const {
    char host[256] = "unknownhost";
    gethostname(host, sizeof host - 1);
    const std::string text =
        fmt::format("HeartbeatInfo version={} description=Alloy os=linux arch={}", program_version,
                    go_architecture());
    return {.body = fmt::format(R"({{"event":{},"host":{},"source":"otelcol",)"
                                R"("sourcetype":"heartbeat","index":"_internal"}})",
                                json_text(text), json_text(host)),
            .token = {},
            .is_profile = false,
            .items = 0};
  }

 private:
  void add_credentials(net::Request& request, const std::string& own_token) const {
    const std::string& token = own_token.empty() ? splunk_.token.value : own_token;
    request.headers.set("Authorization", "Splunk " + token);
    request.headers.set("__splunk_app_name", splunk_.splunk_app_name);
    request.headers.set("__splunk_app_version", parts_.version);
    cookies_.add_to(request.headers);
  }

  uint64_t content_length_max(otlp::Signal signal) const {
    const uint64_t max = signal == otlp::Signal::logs      ? splunk_.max_content_length_logs
                         : signal == otlp::Signal::metrics ? splunk_.max_content_length_metrics
                                                           : splunk_.max_content_length_traces;
    return max == 0 ? std::numeric_limits<uint64_t>::max() : max;
  }

  // Packs events into requests, and counts those that are too large as refused.
  std::vector<Post> pack(otlp::Signal signal, HecEvents& events) const {
    const uint64_t length_max = content_length_max(signal);
    const uint64_t event_max = std::min(splunk_.max_event_size, length_max);
    std::vector<Post> posts;
    for (const bool is_profile : {false, true}) {
      bool is_open = false;
      for (const HecEvent& event : events.events) {
        if (event.is_profile != is_profile) continue;
        if (event.json.size() > event_max) {
          events.refused += event.items;
          continue;
        }
        const bool fits = is_open && posts.back().token == event.token &&
                          posts.back().body.size() + event.json.size() < length_max;
        if (!fits) posts.push_back({.body = {}, .token = event.token, .is_profile = is_profile});
        is_open = true;
        posts.back().body += event.json;
        posts.back().body += '\n';
        posts.back().items += event.items;
      }
    }
    return posts;
  }

  const Parts parts_;
  const SplunkArguments splunk_;
  const Duration timeout_;
  const bool keeps_cookies_;
  CookieJar cookies_;
  const EventSettings events_;
  Clock& clock_;
  const Logger logger_;
};

Result<> check_arguments(const Arguments& arguments) {
  if (arguments.client.endpoint.empty()) return fail(R"(requires a non-empty "endpoint")");
  if (arguments.splunk.token.value.empty()) return fail(R"(requires a non-empty "token")");
  return {};
}

class SplunkHecExporter final : public ExporterComponent<Arguments> {
 public:
  explicit SplunkHecExporter(Options options)
      : ExporterComponent(std::move(options), "splunk_hec") {}

 private:
  Result<> check(const Arguments& arguments) const override { return check_arguments(arguments); }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    destination.add_url(arguments.client.endpoint);
    destination.add_tenant(arguments.splunk.index);
    destination.add_secret(arguments.splunk.token.value);
    arguments.client.common.identify(destination);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    const std::string version = arguments.splunk.splunk_app_version.empty()
                                    ? options().services.get<Identity>().version
                                    : arguments.splunk.splunk_app_version;
    TRY(net::HttpClientOptions client_options,
        arguments.client.common.options(
            fmt::format("{}/{}", arguments.splunk.splunk_app_name, version)));
    client_options.enable_http2 = arguments.client.force_attempt_http2;
    std::string url = arguments.client.endpoint;
    TRY(const net::Url parsed, net::parse_url(url));
    const std::string origin = url.substr(0, url.find('/', url.find("//") + 2));
    if (parsed.path.empty() || parsed.path == "/") url = origin + std::string(path_usual);
    TRY(auto client, net::HttpClient::create(options().executor.any(), std::move(client_options)));
    sender_ = std::make_shared<HecSender>(
        HecSender::Parts{.client = std::move(client),
                         .url = std::move(url),
                         .health_url = origin + arguments.splunk.health_path,
                         .version = version},
        arguments, options());
    splunk_ = arguments.splunk;
    changed_.notify();
    return BoundedSender::writing(sender_);
  }

  Task<> support(StopToken stop) override {
    if (splunk_.health_check_enabled) co_await wait_for_health(stop);
    bool is_due = splunk_.heartbeat && splunk_.heartbeat->startup;
    while (!stop.stop_requested()) {
      if (is_due) co_await send_heartbeat(stop);
      const Duration interval = splunk_.heartbeat ? splunk_.heartbeat->interval : 0s;
      if (interval <= 0s) {
        co_await changed_.wait(stop);
        continue;
      }
      is_due = co_await clock().sleep(interval, stop) == Wake::elapsed;
    }
  }

  Task<> wait_for_health(StopToken stop) {
    for (bool was_unhealthy = false;; was_unhealthy = true) {
      const auto healthy = co_await sender_->check_health(stop);
      if (stop.stop_requested()) co_return;
      if (healthy) {
        if (was_unhealthy) report_healthy("the collector is healthy");
        co_return;
      }
      report_outage(healthy.error().message());
      if (co_await clock().sleep(health_pause, stop) == Wake::stopped) co_return;
    }
  }

  Task<> send_heartbeat(StopToken stop) {
    const auto sender = sender_;
    const Post post = sender->heartbeat(options().services.get<Identity>().version);
    const auto refusal = co_await sender->post(&post, std::move(stop));
    if (refusal) logger().warn("a heartbeat failed", {{"err", refusal->message}});
    const auto& telemetry = splunk_.telemetry;
    if (!telemetry || !telemetry->enabled) co_return;
    std::string name = refusal ? "otelcol_exporter_splunkhec_heartbeats_failed"
                               : "otelcol_exporter_splunkhec_heartbeats_sent";
    const auto other = telemetry->override_metrics_names.find(name);
    if (other != telemetry->override_metrics_names.end()) name = other->second;
    const MetricLabels labels(telemetry->extra_attributes.begin(),
                              telemetry->extra_attributes.end());
    options().metrics.counter(name + "_total", "Number of heartbeats.", labels).add(1);
  }

  std::shared_ptr<HecSender> sender_;
  SplunkArguments splunk_;
  Event changed_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_splunkhec

namespace alloy {

extern constexpr ComponentType otelcol_exporter_splunkhec = {
    .name = "otelcol.exporter.splunkhec",
    .doc = "Sends telemetry to Splunk's HTTP Event Collector.",
    .stability = Stability::generally_available,
    .is_community = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_splunkhec::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_splunkhec::SplunkHecExporter>,
    .check_start = start_check<otelcol::exporter_splunkhec::Arguments,
                               otelcol::exporter_splunkhec::check_arguments>,
};

}  // namespace alloy
