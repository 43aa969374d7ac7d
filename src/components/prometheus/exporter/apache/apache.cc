// prometheus.exporter.apache exposes what the status page of an Apache web server says.
#include <atomic>

#include "components/prometheus/exporter/apache/status_page.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "net/http/client/http_client.h"
#include "net/url.h"

namespace alloy::prometheus::exporter_apache {
namespace {

constexpr size_t page_size_max = 16 << 20;

struct Arguments {
  std::string scrape_uri = "http://localhost/server-status?auto";
  std::string host_override;
  bool insecure = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::scrape_uri>("scrape_uri", "URL of the status page, including ?auto."),
        optional<&T::host_override>("host_override",
                                    "Value of the header Host, instead of the host in the URL."),
        optional<&T::insecure>("insecure", "Whether to accept any certificate of the server."));
  }
};

class Apache final : public MetricsSource {
 public:
  Apache(Arguments arguments, std::unique_ptr<net::HttpClient> client, Logger logger)
      : arguments_(std::move(arguments)),
        client_(std::move(client)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  Task<Result<>> ask(Scrape scrape, MetricFamilies* families);

  const Arguments arguments_;
  const std::unique_ptr<net::HttpClient> client_;
  Problems problems_;
  std::atomic<uint64_t> failures_ = 0;
};

Task<Result<>> Apache::ask(Scrape scrape, MetricFamilies* families) {
  net::Request request;
  request.url = arguments_.scrape_uri;
  request.timeout = scrape.time_left();
  request.body_size_max = page_size_max;
  if (!arguments_.host_override.empty()) request.headers.set("Host", arguments_.host_override);
  const auto response = co_await client_->fetch(std::move(request), std::move(scrape.stop));
  set_metric(*families, "apache_up", response ? 1 : 0);
  if (!response) co_return fail("error scraping apache: " + response.error().message());
  if (response->status != 200)
    co_return fail("status " + response->status_line + ": " + response->body.substr(0, 200));
  co_return read_status_page(response->body, *families);
}

Task<Result<>> Apache::collect(Scrape scrape, Metrics* out) {
  MetricFamilies families;
  const auto asked = co_await ask(std::move(scrape), &families);
  problems_.note("the server", asked);
  if (!asked)
    set_metric(families, "apache_exporter_scrape_failures_total", static_cast<double>(++failures_));
  out->add(families);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(const net::Url url, net::parse_url(arguments.scrape_uri));
  if (url.scheme.empty())
    return fail("parse \"" + arguments.scrape_uri + "\": invalid URI for request");
  const AnyExecutor strand = scraping_strand(options.services, options.executor);
  TRY(auto client,
      net::HttpClient::create(strand, {.tls = {.insecure_skip_verify = arguments.insecure},
                                       .proxy = {.from_environment = false}}));
  return Exporter{
      .instance = url.host,
      .source = std::make_shared<Apache>(std::move(arguments), std::move(client), options.logger),
      .program = "apache_http",
      .strand = strand};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_apache

namespace alloy {

extern constexpr ComponentType prometheus_exporter_apache =
    exporter_type<prometheus::exporter_apache::Arguments, prometheus::exporter_apache::make>(
        "prometheus.exporter.apache",
        "Exports metrics from the status page of an Apache web server.");

}  // namespace alloy
