// otelcol.receiver.httpcheck requests URLs at an interval and reports how they answer.
#include <deque>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "components/otelcol/receiver/httpcheck/catalog.h"
#include "components/otelcol/receiver/httpcheck/validation.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "components/shared/exporter/side_by_side.h"
#include "components/shared/shown_url.h"
#include "net/http/body_codec.h"
#include "net/http/client/exchange_trace.h"
#include "net/http/client/http_client.h"
#include "net/http/client/kept_body.h"

namespace alloy::otelcol::receiver_httpcheck {
namespace {

struct Target {
  std::string endpoint;
  std::vector<std::string> endpoints;
  std::string method = "GET";
  std::map<std::string, Secret> headers;
  std::string body;
  bool auto_content_type = false;
  CompressionName compression = {""};
  std::optional<CompressionParameters> compression_params;
  std::optional<CookiesArguments> cookies;
  Duration timeout = 30s;
  std::string proxy_url;
  std::optional<TlsClientArguments> tls;
  AuthHandlerPointer auth;
  std::vector<Validation> validations;

  static constexpr auto schema() {
    using T = Target;
    return fields(
        optional<&T::endpoint>("endpoint", "URL to request.").hidden(Secrecy::url),
        optional<&T::endpoints>("endpoints", "Further URLs with the same settings.")
            .hidden(Secrecy::url),
        optional<&T::method>("method", "Method of the request."),
        optional<&T::headers>("headers", "Headers of the request."),
        optional<&T::body>("body", "Body of the request.").hidden(),
        optional<&T::auto_content_type>("auto_content_type",
                                        "Whether to guess a missing Content-Type from the body."),
        optional<&T::compression>(
            "compression", "Compression of the body: gzip, zstd, snappy, zlib, deflate or none."),
        block<&T::compression_params>("compression_params", "Settings of the compression."),
        block<&T::cookies>("cookies", "Settings for cookies."),
        optional<&T::timeout>("timeout", "Timeout for a request; 0 means 30 seconds."),
        optional<&T::proxy_url>("proxy_url",
                                "URL of the proxy; by default, the proxy in the environment.")
            .hidden(Secrecy::url),
        block<&T::tls>("tls", "TLS settings of the client."),
        optional<&T::auth>("auth", "Credentials: the handler of an otelcol.auth component."),
        blocks<&T::validations>("validation", "What to expect of the response's body."));
  }
  Result<> validate() const {
    if (urls().empty()) return fail("a target needs endpoint or endpoints", ErrorKind::invalid);
    for (const std::string& text : urls()) {
      const auto url = net::parse_url(text);
      if (url && !url->host.empty() && (url->scheme == "http" || url->scheme == "https")) continue;
      return fail("an endpoint must be a URL that begins with http:// or https:// and a host",
                  ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Target&) const = default;

  std::vector<std::string> urls() const {
    std::vector<std::string> all = endpoints;
    if (!endpoint.empty()) all.push_back(endpoint);
    return all;
  }
  std::string verb() const { return method.empty() ? "GET" : method; }
  std::string guessed_content_type() const {
    if (trim(body).starts_with('{') || trim(body).starts_with('[')) return "application/json";
    return body.contains('=') ? "application/x-www-form-urlencoded" : "text/plain";
  }
  Result<net::HttpClientOptions> client_options(const Identity& identity) const {
    return HttpClientArguments{.proxy_url = proxy_url, .tls = tls, .auth = auth}.options(identity);
  }
};

struct Arguments {
  std::vector<Target> targets;
  ScrapeSchedule timing;
  Switches switches;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required_blocks<&T::targets>("target", "What to request."), inlined<&T::timing>(),
                  inlined<&T::switches>(),
                  required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    TRY(timing.validate());
    return switches.check(catalog);
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return timing; }
};

// One URL of a target. Each has its own client, so that none profits from another's connection.
struct Check {
  const Target* target = nullptr;
  std::string url;
  std::unique_ptr<net::HttpClient> client = {};
  CookieJar cookies = {};
};

struct Outcome {
  Result<int> status = 0;
  Duration duration{};
  size_t body_bytes = 0;
  Verdicts verdicts;
  net::ExchangeTrace trace;
};

void add_phases(const net::ExchangeTrace& trace, const MetricsBuilder::Pair& url,
                SwitchedMetricsBuilder& builder) {
  // A phase that wasn't reached has no end.
  const auto between = [](Duration start, Duration end) {
    return std::chrono::nanoseconds(std::max(end - start, Duration::zero())).count();
  };
  builder.add("httpcheck.dns.lookup.duration", between({}, trace.name_resolved), {url});
  builder.add("httpcheck.client.connection.duration", between(trace.name_resolved, trace.connected),
              {url, {"network.transport", "tcp"}});
  builder.add("httpcheck.tls.handshake.duration", between(trace.connected, trace.tls_done), {url});
  builder.add("httpcheck.client.request.duration", between({}, trace.sending), {url});
  builder.add("httpcheck.response.duration",
              trace.answered > 0s ? between(trace.answered, trace.ended) : 0, {url});
}

void add_certificate(const net::ExchangeTrace& trace, const MetricsBuilder::Pair& url, WallTime now,
                     SwitchedMetricsBuilder& builder) {
  if (!trace.tls || !trace.certificate) return;
  Scratch scratch;
  const otlp::AnyValue names = otlp::AnyValue::array(scratch);
  for (const std::string& name : trace.certificate->alternative_names)
    names.as_array().push_back(scratch, otlp::AnyValue::text(name));
  const auto since_epoch = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  builder.add("httpcheck.tls.cert_remaining", trace.certificate->expiry - since_epoch.count(),
              {url,
               {"http.tls.issuer", trace.tls->issuer},
               {"http.tls.cn", trace.certificate->common_name},
               {"http.tls.san", names}});
}

void add_outcome(const Check& check, const Outcome& outcome, WallTime now,
                 SwitchedMetricsBuilder& builder) {
  const std::string shown = hide_url_credentials(shown_url(check.url));
  const std::string verb = check.target->verb();
  const MetricsBuilder::Pair url("http.url", shown);
  const MetricsBuilder::Pair method("http.method", verb);
  builder.add("httpcheck.duration", outcome.duration / 1ms, {url});
  if (!outcome.status) {
    const std::string problem = hide_url_credentials(outcome.status.error().message());
    builder.add("httpcheck.error", 1, {url, {"error.message", problem}});
  }
  const int64_t status = outcome.status.value_or(0);
  for (const std::string_view name : {"1xx", "2xx", "3xx", "4xx", "5xx"}) {
    const MetricsBuilder::Pair status_class("http.status_class", name);
    if (status / 100 == name[0] - '0') {
      builder.add("httpcheck.status", 1, {url, {"http.status_code", status}, method, status_class});
    } else {
      builder.add("httpcheck.status", 0, {url, method, status_class});
    }
  }
  if (outcome.status) builder.add("httpcheck.response.size", outcome.body_bytes, {url});
  for (const auto& [type, count] : outcome.verdicts.passed)
    builder.add("httpcheck.validation.passed", count, {url, {"validation.type", type}});
  for (const auto& [type, count] : outcome.verdicts.failed)
    builder.add("httpcheck.validation.failed", count, {url, {"validation.type", type}});
  add_phases(outcome.trace, url, builder);
  add_certificate(outcome.trace, url, now, builder);
}

class HttpChecker {
 public:
  using Arguments = receiver_httpcheck::Arguments;
  static constexpr std::string_view type = "http_check";

  static Result<> check(const Arguments& arguments) {
    for (const Target& target : arguments.targets) TRY(target.client_options({}));
    return {};
  }

  HttpChecker(const Options& options, Arguments arguments)
      : options_(options),
        arguments_(std::move(arguments)),
        identity_(identity_of(options)),
        start_(options.clock.wall()) {
    for (const Target& target : arguments_.targets)
      for (std::string& url : target.urls()) checks_.emplace_back(&target, std::move(url));
    // Measuring timings or TLS needs a new connection per check, so it is only done if enabled.
    is_traced_ = std::ranges::any_of(arguments_.switches.metrics, [](const auto& entry) {
      const auto& [name, given] = entry;
      return given.enabled && (catalog.find(name)->unit == "ns" || name.contains(".tls."));
    });
  }

  Task<Scraped> scrape(StopToken stop) {
    constexpr size_t parallel_checks_max = 100;
    const WallTime now = options_.clock.wall();
    std::vector<Outcome> outcomes(checks_.size());
    co_await run_side_by_side(checks_.size(), parallel_checks_max,
                              [&](size_t i) { return perform(&checks_[i], &outcomes[i], stop); });
    SwitchedMetricsBuilder builder(catalog, arguments_.switches, {identity_.version, start_, now});
    Scraped scraped;
    for (size_t i = 0; i < checks_.size(); ++i) {
      add_outcome(checks_[i], outcomes[i], now, builder);
      // A failed request leaves no metric missing, so it doesn't count as a failed scrape.
      if (!outcomes[i].status) scraped.problem = outcomes[i].status.error().message();
    }
    scraped.metrics = builder.build();
    co_return scraped;
  }

 private:
  Task<> perform(Check* check, Outcome* outcome, StopToken stop) {
    const SteadyTime begin = options_.clock.steady();
    std::string body;
    const auto take = [&](std::string_view piece) {
      outcome->body_bytes += piece.size();
      return check->target->validations.empty() ? Result<>()
                                                : net::append_within_memory(body, piece);
    };
    const auto response =
        co_await request(check, take, is_traced_ ? &outcome->trace : nullptr, std::move(stop));
    outcome->duration = options_.clock.steady() - begin;
    if (!response) {
      outcome->status = std::unexpected(response.error());
      co_return;
    }
    if (check->target->cookies && check->target->cookies->enabled)
      check->cookies.take(response->headers);
    outcome->status = response->status;
    outcome->verdicts = judge_body(body, check->target->validations);
  }

  Task<Result<net::Response>> request(Check* check, std::function<Result<>(std::string_view)> take,
                                      net::ExchangeTrace* trace, StopToken stop) {
    const Target& target = *check->target;
    if (check->client == nullptr) {
      CO_TRY(auto settings, target.client_options(identity_));
      CO_TRY(check->client, net::HttpClient::create(options_.executor.any(), std::move(settings)));
    }
    constexpr size_t body_bytes_max = 32 << 20;
    net::Request request{.method = target.verb(),
                         .url = check->url,
                         .body = target.body,
                         .timeout = target.timeout > 0s ? target.timeout : 30s,
                         .body_size_max = body_bytes_max,
                         .trace = trace};
    request.on_body = std::move(take);
    if (target.auto_content_type && !target.body.empty())
      request.headers.set("Content-Type", target.guessed_content_type());
    for (const auto& [name, secret] : target.headers) request.headers.set(name, secret.value);
    check->cookies.add_to(request.headers);
    CO_TRY(const std::string encoding,
           HttpClientArguments{.compression = target.compression}.content_encoding());
    std::string packed;
    if (!encoding.empty() && request.headers.get("Content-Encoding").empty()) {
      const int64_t level = target.compression_params ? target.compression_params->level : 0;
      CO_TRY(packed, net::pack_body(encoding, request.body, static_cast<int>(level)));
      request.body = packed;
      request.headers.set("Content-Encoding", encoding);
    }
    if (target.auth) {
      CO_TRY(co_await target.auth->authorize(
          request.headers, {.method = request.method, .url = request.url, .body = request.body},
          stop));
    }
    co_return co_await check->client->fetch(std::move(request), std::move(stop));
  }

  const Options& options_;
  const Arguments arguments_;
  const Identity identity_;
  const WallTime start_;
  std::deque<Check> checks_;
  bool is_traced_ = false;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_httpcheck

namespace alloy {

extern constexpr ComponentType otelcol_receiver_httpcheck = {
    .name = "otelcol.receiver.httpcheck",
    .doc = "Requests URLs and reports how they answer.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_httpcheck::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_httpcheck::HttpChecker>>,
};

}  // namespace alloy
