// otelcol.receiver.kubeletstats asks a kubelet what its node, pods and containers use.
#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/receiver/kubeletstats/catalog.h"
#include "components/otelcol/receiver/kubeletstats/cluster_lookup.h"
#include "components/otelcol/receiver/kubeletstats/summary.h"
#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/kubernetes/api/connection.h"
#include "components/shared/kubernetes/api/informer.h"
#include "net/url.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_kubeletstats {
namespace {

enum class AuthType : unsigned char { tls, service_account, kube_config, none };
constexpr auto enum_names(AuthType) {
  return std::array{
      EnumName{AuthType::tls, "tls"}, EnumName{AuthType::service_account, "serviceAccount"},
      EnumName{AuthType::kube_config, "kubeConfig"}, EnumName{AuthType::none, "none"}};
}

struct Arguments {
  std::string endpoint;
  AuthType auth_type = AuthType::tls;
  std::string context;
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  bool insecure_skip_verify = false;
  std::string node;
  ScrapeSchedule timing = {.interval = 10s};
  Selection selection;
  std::optional<KubernetesArguments> api;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::endpoint>("endpoint",
                               "Address or URL of the kubelet; by default, this host's. With "
                               "`kubeConfig`, the name of the node.")
            .hidden(Secrecy::url),
        optional<&T::auth_type>("auth_type",
                                "Credentials: `tls`, `serviceAccount`, `kubeConfig` or `none`."),
        optional<&T::context>("context", "Context of the kubeconfig; by default the current one."),
        optional<&T::ca_file>("ca_file", "Path of the authority of the kubelet's certificate."),
        optional<&T::cert_file>("cert_file", "Path of the client's certificate."),
        optional<&T::key_file>("key_file", "Path of the client's key."),
        optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                           "Whether to trust any certificate."),
        optional<&T::node>("node", "Name of the node, for the shares of its capacity."),
        inlined<&T::timing>(), inlined<&T::selection>(),
        block<&T::api>("k8s_api_config", "How to ask the API server for claims and the node."),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const {
    TRY(timing.validate());
    TRY(selection.switches.check(catalog));
    if (auth_type == AuthType::tls && (cert_file.empty() || key_file.empty()))
      return fail("auth_type tls needs cert_file and key_file", ErrorKind::invalid);
    if (auth_type == AuthType::kube_config && endpoint.empty())
      return fail("auth_type kubeConfig needs the node's name as endpoint", ErrorKind::invalid);
    if (selection.needs_capacity() && node.empty())
      return fail("the metrics *.node.utilization need the argument node", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return timing; }
};

std::string kubelet_url(const Arguments& arguments) {
  const bool is_plain = arguments.auth_type == AuthType::none;
  std::string url = arguments.endpoint;
  if (url.empty()) url = host_name() + (is_plain ? ":10255" : ":10250");
  if (url.ends_with('/')) url.pop_back();
  return url.contains("://") ? url : (is_plain ? "http://" : "https://") + url;
}

Result<kubernetes::Connection> connection_to_kubelet(const Arguments& arguments) {
  if (arguments.auth_type == AuthType::kube_config) {
    TRY(auto proxy, kubernetes::connection_from_environment(arguments.context));
    proxy.url += "/api/v1/nodes/" + net::escape_path_segment(arguments.endpoint) + "/proxy";
    if (arguments.insecure_skip_verify) proxy.client.tls.insecure_skip_verify = true;
    return proxy;
  }
  kubernetes::Connection direct;
  direct.url = kubelet_url(arguments);
  direct.client.tls = {.ca_file = arguments.ca_file,
                       .cert_file = arguments.cert_file,
                       .key_file = arguments.key_file,
                       .insecure_skip_verify = arguments.insecure_skip_verify,
                       .includes_system_ca_certificates = true};
  if (arguments.auth_type != AuthType::service_account) return direct;
  const std::string folder(kubernetes::service_account_folder);
  direct.client.authorization = net::Authorization{.credentials_file = folder + "/token"};
  if (arguments.ca_file.empty()) direct.client.tls.ca_file = folder + "/ca.crt";
  return direct;
}

class KubeletScraper {
 public:
  using Arguments = receiver_kubeletstats::Arguments;
  static constexpr std::string_view type = "kubelet_stats";

  static Result<> check(const Arguments& arguments) {
    if (arguments.auth_type != AuthType::kube_config) TRY(net::parse_url(kubelet_url(arguments)));
    return {};
  }

  KubeletScraper(const Options& options, Arguments arguments)
      : options_(options),
        arguments_(std::move(arguments)),
        cluster_(options, arguments_.api.value_or(KubernetesArguments()),
                 arguments_.timing.collection_timeout()) {
    if (const auto* identity = options.services.find<Identity>()) version_ = identity->version;
  }

  Task<Scraped> scrape(StopToken stop) {
    const auto json = co_await get("/stats/summary", stop);
    if (!json) co_return Scraped::of(std::unexpected(json.error()));
    const WallTime now = options_.clock.wall();
    // The metrics that don't depend on a missing detail are still reported.
    NodeDetails details;
    const Result<> pods = co_await read_pods(&details.pods, stop);
    const Result<> node = co_await read_capacity(&details.capacity, stop);
    auto summary = read_summary(*json, arguments_.selection, details,
                                {.version = version_, .start = began_, .now = now});
    if (!summary) co_return Scraped::of(std::unexpected(std::move(summary).error()));
    Scraped scraped = {.metrics = std::move(summary->metrics)};
    if (!pods || !node) {
      scraped.problem = (pods ? node : pods).error().message();
      scraped.failures = std::max<size_t>(summary->unlabelled.size(), 1);
    } else if (!summary->unlabelled.empty()) {
      options_.logger.warn(
          "containers or volumes are left out until the kubelet knows their extra labels",
          {{"count", summary->unlabelled.size()}, {"first", summary->unlabelled.front()}});
    }
    co_return scraped;
  }

 private:
  Task<Result<>> read_pods(PodsByUid* pods, StopToken stop) {
    const Selection& selection = arguments_.selection;
    if (!selection.needs_pods()) co_return Result<>();
    CO_TRY(const auto json, co_await get("/pods", stop));
    CO_TRY(*pods, parse_pods(json));
    if (!arguments_.api || !contains(selection.groups, Group::volume) ||
        !contains(selection.extra_labels, ExtraLabel::volume_type))
      co_return Result<>();
    co_return co_await cluster_.add_claimed_volumes(pods, std::move(stop));
  }

  Task<Result<>> read_capacity(Amounts* capacity, StopToken stop) {
    if (!arguments_.selection.needs_capacity()) co_return Result<>();
    CO_TRY(*capacity, co_await cluster_.capacity_of(arguments_.node, std::move(stop)));
    co_return Result<>();
  }

  Task<Result<std::string>> get(std::string path, StopToken stop) {
    if (client_ == nullptr) {
      CO_TRY(auto connection, connection_to_kubelet(arguments_));
      CO_TRY(client_, net::HttpClient::create(options_.executor.any(), connection.client));
      url_ = std::move(connection.url);
    }
    constexpr size_t answer_bytes_max = size_t{64} << 20;
    CO_TRY(auto response,
           co_await client_->fetch({.url = url_ + path,
                                    .timeout = arguments_.timing.collection_timeout(),
                                    .body_size_max = answer_bytes_max},
                                   std::move(stop)));
    if (response.status == 200) co_return std::move(response.body);
    co_return std::unexpected(
        kubernetes::status_error(response.status, response.status_line, response.body)
            .with_context(path));
  }

  const Options& options_;
  const Arguments arguments_;
  const WallTime began_ = options_.clock.wall();
  ClusterLookup cluster_;
  std::string version_;
  std::string url_;
  std::unique_ptr<net::HttpClient> client_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_kubeletstats

namespace alloy {

extern constexpr ComponentType otelcol_receiver_kubeletstats = {
    .name = "otelcol.receiver.kubeletstats",
    .doc = "Reports what a Kubernetes node, its pods and their containers use.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_kubeletstats::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_kubeletstats::KubeletScraper>>,
};

}  // namespace alloy
