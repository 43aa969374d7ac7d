// otelcol.receiver.nginx reads metrics off NGINX's status page.
#include <fmt/format.h>

#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "services/identity.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_nginx {
namespace {

using enum MetricKind::Type;
constexpr MetricKind metric_kinds[] = {
    {"nginx.requests", "Total number of requests made to the server since it started", "{requests}",
     counter},
    {"nginx.connections_accepted", "The total number of accepted client connections",
     "{connections}", counter},
    {"nginx.connections_handled",
     "The total number of handled connections. Generally, the parameter value is the same as "
     "nginx.connections_accepted unless some resource limits have been reached (for example, the "
     "worker_connections limit).",
     "{connections}", counter},
    {.name = "nginx.connections_current",
     .description = "The current number of nginx connections by state",
     .unit = "{connections}",
     .type = sum,
     .attributes = "state"}};
constexpr MetricCatalog catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/nginxreceiver",
    metric_kinds};

struct Arguments {
  std::string endpoint = "http://localhost:80/status";
  Duration collection_interval = 10s;
  Duration initial_delay = 1s;
  Duration timeout = 0s;
  std::map<std::string, Secret> headers;
  std::string proxy_url;
  std::optional<TlsClientArguments> tls;
  AuthHandlerPointer auth;
  std::optional<CookiesArguments> cookies;
  std::map<std::string, MetricSwitch> metrics;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::endpoint>("endpoint", "URL of the page with `stub_status`."),
        optional<&T::collection_interval>("collection_interval", "How often to read the page."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first request."),
        optional<&T::timeout>("timeout", "Timeout for a request; 0 means the interval.").ours(),
        optional<&T::headers>("headers", "Headers of the request.").ours(),
        optional<&T::proxy_url>("proxy_url", "URL of a proxy.").hidden(Secrecy::url).ours(),
        block<&T::tls>("tls", "TLS settings of the client.").ours(),
        optional<&T::auth>("auth", "Credentials: the handler of an otelcol.auth component.").ours(),
        optional<&T::metrics>(
            "metrics", "[Switches](../reference/metric-switches.md) of metrics, by their names.")
            .ours(),
        block<&T::cookies>("cookies", "Settings for cookies.").ours(),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const { return Switches{.metrics = metrics}.check(catalog); }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return {collection_interval, initial_delay}; }
};

// The numbers of the page, in its order:
//   Active connections: 291
//   server accepts handled requests
//    16630948 16630948 31070465
//   Reading: 6 Writing: 179 Waiting: 106
Result<std::array<int64_t, 7>> read_page(std::string_view page) {
  constexpr std::array<std::string_view, 7> words_before = {"Active connections:",
                                                            "server accepts handled requests",
                                                            "",
                                                            "",
                                                            "Reading:",
                                                            "Writing:",
                                                            "Waiting:"};
  std::array<int64_t, 7> numbers{};
  for (size_t i = 0; i < numbers.size(); ++i) {
    const auto skip_blanks = [&] {
      page.remove_prefix(std::min(page.find_first_not_of(" \t\r\n"), page.size()));
    };
    skip_blanks();
    if (!page.starts_with(words_before[i]))
      return fail(fmt::format("failed to parse response body: no \"{}\"", words_before[i]));
    page.remove_prefix(words_before[i].size());
    skip_blanks();
    const std::string_view digits = page.substr(0, page.find_first_not_of("0123456789"));
    const auto number = parse_integer(digits);
    if (!number) return fail("failed to parse response body: a number is missing");
    numbers[i] = *number;
    page.remove_prefix(digits.size());
  }
  return numbers;
}

class StatusPage {
 public:
  using Arguments = receiver_nginx::Arguments;
  static constexpr std::string_view type = "nginx";

  static Result<> check(const Arguments& arguments) {
    TRY(net::parse_url(arguments.endpoint));
    return {};
  }

  StatusPage(const Options& options, Arguments arguments)
      : options_(options), arguments_(std::move(arguments)), start_(options.clock.wall()) {
    if (const auto* identity = options.services.find<Identity>()) identity_ = *identity;
  }

  Task<Scraped> scrape(StopToken stop) {
    const auto response = co_await fetch_page(std::move(stop));
    if (!response) co_return failed(std::string(response.error().message()));
    if (arguments_.cookies && arguments_.cookies->enabled) cookies_.take(response->headers);
    if (response->status != 200)
      co_return failed(fmt::format("expected 200 response, got {}", response->status));
    const auto numbers = read_page(response->body);
    if (!numbers) co_return failed(std::string(numbers.error().message()));
    co_return Scraped{.metrics = tell(*numbers), .problem = {}};
  }

 private:
  static Scraped failed(std::string problem) {
    return {.metrics = {}, .problem = std::move(problem), .failures = 1};
  }

  Task<Result<net::Response>> fetch_page(StopToken stop) {
    if (client_ == nullptr) {
      const HttpClientArguments client{
          .proxy_url = arguments_.proxy_url, .tls = arguments_.tls, .auth = arguments_.auth};
      CO_TRY(auto settings, client.options(identity_));
      settings.proxy.from_environment = false;  // Proxies usually can't access the status page.
      CO_TRY(client_, net::HttpClient::create(options_.executor.any(), std::move(settings)));
    }
    constexpr size_t page_bytes_max = 64 << 10;
    net::Request request{
        .url = arguments_.endpoint,
        .timeout = arguments_.timeout > 0s ? arguments_.timeout : arguments_.collection_interval,
        .body_size_max = page_bytes_max};
    for (const auto& [name, secret] : arguments_.headers) request.headers.set(name, secret.value);
    cookies_.add_to(request.headers);
    if (arguments_.auth) {
      CO_TRY(co_await arguments_.auth->authorize(
          request.headers, {.method = request.method, .url = request.url, .body = request.body},
          stop));
    }
    co_return co_await client_->fetch(std::move(request), std::move(stop));
  }

  otlp::Part tell(const std::array<int64_t, 7>& numbers) const {
    const Switches switches{.metrics = arguments_.metrics};
    SwitchedMetricsBuilder builder(catalog, switches,
                                   {identity_.version, start_, options_.clock.wall()});
    builder.begin_resource();
    builder.add("nginx.connections_accepted", numbers[1]);
    builder.add("nginx.connections_handled", numbers[2]);
    builder.add("nginx.requests", numbers[3]);
    constexpr std::string_view current = "nginx.connections_current";
    builder.add(current, numbers[0], {{"state", "active"}});
    builder.add(current, numbers[4], {{"state", "reading"}});
    builder.add(current, numbers[5], {{"state", "writing"}});
    builder.add(current, numbers[6], {{"state", "waiting"}});
    return builder.build();
  }

  const Options& options_;
  const Arguments arguments_;
  const WallTime start_;
  Identity identity_;
  std::unique_ptr<net::HttpClient> client_;
  CookieJar cookies_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_nginx

namespace alloy {

extern constexpr ComponentType otelcol_receiver_nginx = {
    .name = "otelcol.receiver.nginx",
    .doc = "Reads metrics from NGINX's status page.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_nginx::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_nginx::StatusPage>>,
    .check_start =
        start_check<otelcol::receiver_nginx::Arguments, otelcol::receiver_nginx::StatusPage::check>,
};

}  // namespace alloy
