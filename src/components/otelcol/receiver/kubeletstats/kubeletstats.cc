// otelcol.receiver.kubeletstats asks a kubelet what its node, pods and containers use.
#include <fmt/format.h>

#include "components/otelcol/receiver/kubeletstats/summary.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/shared/kubernetes/connection.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_kubeletstats {
namespace {

enum class AuthType : unsigned char { tls, service_account, none };
constexpr auto enum_names(AuthType) {
  return std::array{EnumName{AuthType::tls, "tls"},
                    EnumName{AuthType::service_account, "serviceAccount"},
                    EnumName{AuthType::none, "none"}};
}

struct Arguments {
  std::string endpoint;
  AuthType auth_type = AuthType::tls;
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  bool insecure_skip_verify = false;
  std::vector<Group> metric_groups = {Group::container, Group::pod, Group::node};
  Duration collection_interval = 10s;
  Duration initial_delay = 1s;
  Duration timeout = 0s;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::endpoint>("endpoint", "Address or URL of the kubelet.").hidden(Secrecy::url),
        optional<&T::auth_type>("auth_type", "Credentials: `tls`, `serviceAccount` or `none`."),
        optional<&T::ca_file>("ca_file", "Path of the authority of the kubelet's certificate."),
        optional<&T::cert_file>("cert_file", "Path of the client's certificate."),
        optional<&T::key_file>("key_file", "Path of the client's key."),
        optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                           "Whether to trust any certificate."),
        optional<&T::metric_groups>("metric_groups",
                                    "What to report: `container`, `pod`, `node`, `volume`."),
        optional<&T::collection_interval>("collection_interval", "How often to ask."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first request."),
        optional<&T::timeout>("timeout", "Timeout for a request; 0 means the interval."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    if (collection_interval <= 0s)
      return fail("collection_interval must be greater than 0", ErrorKind::invalid);
    if (auth_type == AuthType::tls && (cert_file.empty() || key_file.empty()))
      return fail("auth_type tls needs cert_file and key_file", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return {collection_interval, initial_delay, timeout}; }
  std::string url() const {
    const std::string_view scheme = auth_type == AuthType::none ? "http://" : "https://";
    return fmt::format("{}{}{}stats/summary", endpoint.contains("://") ? "" : scheme, endpoint,
                       endpoint.ends_with('/') ? "" : "/");
  }
  net::HttpClientOptions client_options() const {
    net::HttpClientOptions client;
    client.tls = {.ca_file = ca_file,
                  .cert_file = cert_file,
                  .key_file = key_file,
                  .insecure_skip_verify = insecure_skip_verify};
    if (auth_type != AuthType::service_account) return client;
    const std::string folder(kubernetes::service_account_folder);
    client.authorization = net::Authorization{.credentials_file = folder + "/token"};
    if (ca_file.empty()) client.tls.ca_file = folder + "/ca.crt";
    return client;
  }
};

class KubeletScraper {
 public:
  using Arguments = receiver_kubeletstats::Arguments;
  static constexpr std::string_view type = "kubelet_stats";

  static Result<> check(const Arguments& arguments) {
    TRY(net::parse_url(arguments.url()));
    return {};
  }

  KubeletScraper(const Options& options, Arguments arguments)
      : options_(options), arguments_(std::move(arguments)) {
    if (const auto* identity = options.services.find<Identity>()) version_ = identity->version;
  }

  Task<Scraped> scrape(StopToken stop) {
    auto metrics = co_await ask(std::move(stop));
    if (!metrics) {
      options_.host.set_health(HealthState::unhealthy, metrics.error().message());
      co_return Scraped{.problem = metrics.error().message(), .failures = 1};
    }
    options_.host.set_health(HealthState::healthy, "the kubelet answers");
    co_return Scraped{.metrics = *std::move(metrics)};
  }

 private:
  Task<Result<otlp::Part>> ask(StopToken stop) {
    if (client_ == nullptr) {
      CO_TRY(client_,
             net::HttpClient::create(options_.executor.any(), arguments_.client_options()));
    }
    constexpr size_t summary_bytes_max = 32 << 20;
    CO_TRY(const auto response,
           co_await client_->fetch(
               {.url = arguments_.url(),
                .timeout = std::max(arguments_.collection_interval, arguments_.timeout),
                .body_size_max = summary_bytes_max},
               std::move(stop)));
    if (response.status != 200) co_return fail("the kubelet answered " + response.status_line);
    co_return read_summary(response.body, arguments_.metric_groups, version_,
                           options_.clock.wall());
  }

  const Options& options_;
  const Arguments arguments_;
  std::string version_;
  std::unique_ptr<net::HttpClient> client_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_kubeletstats

namespace alloy {

extern constexpr ComponentType otelcol_receiver_kubeletstats = {
    .name = "otelcol.receiver.kubeletstats",
    .doc = "Reports what a Kubernetes node, its pods and their containers use.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_kubeletstats::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_kubeletstats::KubeletScraper>>,
};

}  // namespace alloy
