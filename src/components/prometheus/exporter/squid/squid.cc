// prometheus.exporter.squid exposes what the cache manager of a Squid proxy says.
#include "components/prometheus/exporter/squid/pages.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "net/http/client/http_client.h"
#include "net/socket/dial.h"

namespace alloy::prometheus::exporter_squid {
namespace {

constexpr size_t page_size_max = 16 << 20;

struct Arguments {
  std::string address;
  std::string username;
  Secret password;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required<&T::address>("address", "Address of the proxy, as host:port."),
                  optional<&T::username>("username", "User of the cache manager."),
                  optional<&T::password>("password", "Password of the user."));
  }
  Result<> validate() const {
    if (address.empty()) return fail("address must be set");
    if (!address.contains(':')) return fail("address " + address + ": missing port in address");
    return {};
  }
};

class Squid final : public MetricsSource {
 public:
  Squid(std::string address, std::string host, std::unique_ptr<net::HttpClient> client,
        Logger logger)
      : address_(std::move(address)),
        host_(std::move(host)),
        client_(std::move(client)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  using Add = void (*)(std::string_view, Metrics&);
  Task<Result<>> read(Scrape scrape, std::string page, Add add, Metrics* out);

  const std::string address_;
  const std::string host_;
  const std::unique_ptr<net::HttpClient> client_;
  Problems problems_;
};

Task<Result<>> Squid::read(Scrape scrape, std::string page, Add add, Metrics* out) {
  net::Request request;
  request.url = "http://" + address_ + "/squid-internal-mgr/" + page;
  request.timeout = scrape.time_left();
  request.body_size_max = page_size_max;
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), scrape.stop));
  if (response.status != 200)
    co_return fail("the page " + page + " has status " + response.status_line, ErrorKind::invalid);
  add(response.body, *out);
  co_return Result<>();
}

Task<Result<>> Squid::collect(Scrape scrape, Metrics* out) {
  const auto counted = co_await read(scrape, "counters", add_counters, out);
  problems_.note("counters", counted);
  out->gauge("squid_up", "Was the last query of squid successful?", {{"host", host_}},
             counted ? 1 : 0);
  // If Squid is unreachable, the remaining pages aren't requested.
  if (!counted && counted.error().kind() != ErrorKind::invalid) co_return Result<>();
  problems_.note("service_times", co_await read(scrape, "service_times", add_service_times, out));
  problems_.note("info", co_await read(scrape, "info", add_information, out));
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(net::HostPort place, net::split_host_port(arguments.address, 3128));
  net::HttpClientOptions client{.proxy = {.from_environment = false}};
  if (!arguments.username.empty() && !arguments.password.empty())
    client.basic_auth = {.username = arguments.username, .password = arguments.password.value};
  const AnyExecutor strand = scraping_strand(options.services, options.executor);
  TRY(auto http, net::HttpClient::create(strand, std::move(client)));
  return Exporter{.instance = arguments.address,
                  .source = std::make_shared<Squid>(arguments.address, std::move(place.host),
                                                    std::move(http), options.logger),
                  .program = "squid",
                  .strand = strand};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_squid

namespace alloy {

extern constexpr ComponentType prometheus_exporter_squid =
    exporter_type<prometheus::exporter_squid::Arguments, prometheus::exporter_squid::make>(
        "prometheus.exporter.squid", "Exports metrics from the cache manager of a Squid proxy.");

}  // namespace alloy
