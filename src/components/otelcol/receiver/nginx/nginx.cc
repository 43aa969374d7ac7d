// otelcol.receiver.nginx reads metrics off NGINX's status page.
#include <fmt/format.h>

#include "components/otelcol/shared/receiving/metrics_builder.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "services/identity.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_nginx {
namespace {

struct Arguments {
  std::string endpoint = "http://localhost:80/status";
  Duration collection_interval = 10s;
  Duration initial_delay = 1s;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::endpoint>("endpoint", "URL of the page with `stub_status`."),
        optional<&T::collection_interval>("collection_interval", "How often to read the page."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first request."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return {collection_interval, initial_delay}; }
};

using enum MetricKind::Type;
constexpr MetricKind requests = {"nginx.requests",
                                 "Total number of requests made to the server since it started",
                                 "{requests}", counter};
constexpr MetricKind accepted = {"nginx.connections_accepted",
                                 "The total number of accepted client connections", "{connections}",
                                 counter};
constexpr MetricKind handled = {
    "nginx.connections_handled",
    "The total number of handled connections. Generally, the parameter value is the same as "
    "nginx.connections_accepted unless some resource limits have been reached (for example, the "
    "worker_connections limit).",
    "{connections}", counter};
constexpr MetricKind current = {"nginx.connections_current",
                                "The current number of nginx connections by state", "{connections}",
                                sum};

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
    if (const auto* identity = options.services.find<Identity>()) version_ = identity->version;
  }

  Task<Scraped> scrape(StopToken stop) {
    if (client_ == nullptr) {
      auto client = net::HttpClient::create(options_.executor.any(), {});
      if (!client) co_return failed(std::string(client.error().message()));
      client_ = *std::move(client);
    }
    constexpr size_t page_bytes_max = 64 << 10;
    const auto response = co_await client_->fetch({.url = arguments_.endpoint,
                                                   .timeout = arguments_.collection_interval,
                                                   .body_size_max = page_bytes_max},
                                                  std::move(stop));
    if (!response) co_return failed(std::string(response.error().message()));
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

  otlp::Part tell(const std::array<int64_t, 7>& numbers) const {
    MetricsBuilder builder(
        {.scope =
             "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/nginxreceiver",
         .version = version_,
         .start = start_},
        options_.clock.wall());
    builder.add(accepted, numbers[1]);
    builder.add(handled, numbers[2]);
    builder.add(requests, numbers[3]);
    builder.add(current, numbers[0], {{"state", "active"}});
    builder.add(current, numbers[4], {{"state", "reading"}});
    builder.add(current, numbers[5], {{"state", "writing"}});
    builder.add(current, numbers[6], {{"state", "waiting"}});
    return builder.build();
  }

  const Options& options_;
  const Arguments arguments_;
  const WallTime start_;
  std::string version_;
  std::unique_ptr<net::HttpClient> client_;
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
