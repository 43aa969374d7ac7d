// prometheus.exporter.elasticsearch exposes the health and the statistics of an Elasticsearch
// cluster.
#include <array>
#include <atomic>

#include <fmt/format.h>

#include "base/file.h"
#include "base/formats/url_credentials.h"
#include "base/mutex.h"
#include "components/prometheus/exporter/elasticsearch/answers.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "net/http/client/http_client.h"
#include "net/url.h"

namespace alloy::prometheus::exporter_elasticsearch {
namespace {

constexpr size_t answer_size_max = 256 << 20;

struct BasicAuthArguments {
  std::string username;
  Secret password;
  std::string password_file;

  static constexpr auto schema() {
    using T = BasicAuthArguments;
    return fields(
        optional<&T::username>("username", "User name."),
        optional<&T::password>("password", "Password."),
        optional<&T::password_file>("password_file", "Path of a file with the password."));
  }
  Result<> validate() const {
    if (!password.empty() && !password_file.empty())
      return fail("at most one of basic_auth password & password_file must be configured");
    return {};
  }
};

struct Arguments {
  std::string address = "http://localhost:9200";
  Duration timeout = 5s;
  bool all = false;
  std::string node = "_local";
  bool indices = false;
  bool indices_settings = false;
  bool cluster_settings = false;
  bool shards = false;
  bool aliases = true;
  bool snapshots = false;
  Duration clusterinfo_interval = 5min;
  std::string ca;
  std::string client_private_key;
  std::string client_cert;
  bool ssl_skip_verify = false;
  bool data_stream = false;
  bool slm = false;
  std::optional<BasicAuthArguments> basic_auth;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::address>("address", "URL of a node."),
        optional<&T::timeout>("timeout", "Timeout for a response."),
        optional<&T::all>("all", "Whether to query all nodes instead of a single one."),
        optional<&T::node>("node", "Name of the node to query."),
        optional<&T::indices>("indices", "Whether to export statistics of indices."),
        optional<&T::indices_settings>("indices_settings",
                                       "Whether to export settings of indices."),
        optional<&T::cluster_settings>("cluster_settings",
                                       "Whether to export settings of the cluster."),
        optional<&T::shards>(
            "shards", "Whether to export statistics of shards, which includes those of indices."),
        optional<&T::aliases>("aliases", "Whether to include the aliases of indices."),
        optional<&T::snapshots>("snapshots", "Whether to export statistics of snapshots."),
        optional<&T::clusterinfo_interval>("clusterinfo_interval",
                                           "How often to request the cluster's name and version."),
        optional<&T::ca>("ca", "Path of a file with certificate authorities."),
        optional<&T::client_private_key>("client_private_key", "Path of the private key."),
        optional<&T::client_cert>("client_cert", "Path of the client certificate."),
        optional<&T::ssl_skip_verify>("ssl_skip_verify",
                                      "Whether to accept any certificate of the server."),
        optional<&T::data_stream>("data_stream", "Whether to export statistics of data streams."),
        optional<&T::slm>("slm",
                          "Whether to export statistics of the snapshot lifecycle management."),
        block<&T::basic_auth>("basic_auth", "User name and password."));
  }
};

// A group of metrics with its own request, a metric that reports its success, and two counters.
struct Section {
  std::string_view name;
  std::string_view up_help;
  std::string_view scrapes_help;
};

enum SectionNumber : size_t {
  health,
  nodes,
  indices,
  index_settings,
  cluster_settings,
  data_streams,
  lifecycle,
  snapshots,
  section_count
};

constexpr std::array<Section, section_count> sections = {
    {{"cluster_health",
      "Was the last scrape of the Elasticsearch cluster health endpoint successful.",
      "Current total Elasticsearch cluster health scrapes."},
     {"node_stats", "Was the last scrape of the Elasticsearch nodes endpoint successful.",
      "Current total Elasticsearch node scrapes."},
     {"index_stats", "Was the last scrape of the Elasticsearch index endpoint successful.",
      "Current total Elasticsearch index scrapes."},
     {"indices_settings_stats",
      "Was the last scrape of the Elasticsearch Indices Settings endpoint successful.",
      "Current total Elasticsearch Indices Settings scrapes."},
     {"clustersettings_stats",
      "Was the last scrape of the Elasticsearch cluster settings endpoint successful.",
      "Current total Elasticsearch cluster settings scrapes."},
     {"data_stream_stats",
      "Was the last scrape of the ElasticSearch Data Stream stats endpoint successful.",
      "Current total ElasticSearch Data STream scrapes."},
     {"slm_stats", "Was the last scrape of the Elasticsearch SLM endpoint successful.",
      "Current total Elasticsearch SLM scrapes."},
     {"snapshot_stats", "Was the last scrape of the Elasticsearch snapshots endpoint successful.",
      "Current total Elasticsearch snapshots scrapes."}}};

struct Counts {
  std::atomic<uint64_t> scrapes = 0;
  std::atomic<uint64_t> broken_answers = 0;
};

class Elasticsearch final : public MetricsSource {
 public:
  Elasticsearch(Arguments arguments, const net::Url& url, std::unique_ptr<net::HttpClient> client,
                Logger logger)
      : arguments_(std::move(arguments)),
        url_(without_user(url)),
        base_(url_.substr(0, url_.find_last_not_of('/') + 1)),
        client_(std::move(client)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  static std::string without_user(net::Url url) {
    url.has_user = false;
    url.user.clear();
    url.password.reset();
    return url.to_string();
  }
  // Sends one API request for a section (a group of metrics).
  Task<Result<JsonDocument>> ask(Scrape scrape, SectionNumber section, std::string path);
  // Adds the metrics that report a section's success or failure.
  void finish(SectionNumber section, const Result<>& result, Metrics& out);

  Task<Result<>> read(SectionNumber section, Scrape scrape, Metrics* out);
  Task<Result<>> read_indices(Scrape scrape, Metrics* out);
  Task<Result<>> read_lifecycle(Scrape scrape, Metrics* out);
  Task<Result<>> read_snapshots(Scrape scrape, Metrics* out);
  // Refreshes the cluster's identity if it is old. Returns whether the server is reachable.
  Task<bool> refresh_information(Scrape scrape);
  void add_information(Metrics& out);

  // The last response to GET /.
  struct Information {
    SteadyTime asked{};
    double succeeded = 0;  // The last success, in Unix seconds.
    double failed = 0;
    bool is_up = false;
    std::string cluster = "unknown_cluster";
    std::map<std::string, std::string> labels;
  };

  const Arguments arguments_;
  const std::string url_;  // The configured URL without credentials.
  const std::string base_;
  const std::unique_ptr<net::HttpClient> client_;
  Problems problems_;
  std::array<Counts, section_count> counts_;
  Mutex mutex_;
  Information information_ GUARDED_BY(mutex_);
};

Task<Result<JsonDocument>> Elasticsearch::ask(Scrape scrape, SectionNumber section,
                                              std::string path) {
  net::Request request;
  request.url = base_ + path;
  request.timeout = std::min(arguments_.timeout, scrape.time_left());
  request.body_size_max = answer_size_max;
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), scrape.stop));
  if (response.status != 200)
    co_return fail(fmt::format("HTTP Request to {} failed with code {}", path, response.status),
                   ErrorKind::invalid);
  auto document = JsonDocument::parse(response.body);
  if (!document && section < section_count) ++counts_[section].broken_answers;
  co_return document;
}

void Elasticsearch::finish(SectionNumber section, const Result<>& result, Metrics& out) {
  const auto& [name, up_help, scrapes_help] = sections[section];
  const std::string prefix = fmt::format("elasticsearch_{}_", name);
  problems_.note(name, result);
  out.gauge(prefix + "up", up_help, {}, result ? 1 : 0);
  out.counter(prefix + "total_scrapes", scrapes_help, {},
              static_cast<double>(++counts_[section].scrapes));
  out.counter(prefix + "json_parse_failures", "Number of errors while parsing JSON.", {},
              static_cast<double>(counts_[section].broken_answers));
}

// Tells whether further requests are useful.
bool is_there(const Result<>& result) {
  return result || result.error().kind() != ErrorKind::failed;
}

Task<bool> Elasticsearch::refresh_information(Scrape scrape) {
  const SteadyTime now = real_clock().steady();
  {
    const MutexLock lock(mutex_);
    if (information_.is_up && now - information_.asked < arguments_.clusterinfo_interval)
      co_return true;
    information_.asked = now;
  }
  const auto answer = co_await ask(std::move(scrape), section_count, "/");
  const double seconds = static_cast<double>(to_unix_milliseconds(real_clock().wall()) / 1000);
  const MutexLock lock(mutex_);
  information_.is_up = answer.has_value();
  (answer ? information_.succeeded : information_.failed) = seconds;
  if (!answer) co_return is_there(std::unexpected(answer.error()));
  const JsonNode root = answer->root();
  const JsonNode version = root["version"];
  information_.cluster = root["cluster_name"].scalar_text();
  information_.labels = {{"cluster", information_.cluster},
                         {"cluster_uuid", root["cluster_uuid"].scalar_text()},
                         {"build_date", version["build_date"].scalar_text()},
                         {"build_hash", version["build_hash"].scalar_text()},
                         {"version", version["number"].scalar_text()},
                         {"lucene_version", version["lucene_version"].scalar_text()}};
  co_return true;
}

void Elasticsearch::add_information(Metrics& out) {
  const MutexLock lock(mutex_);
  const std::string shown = hide_url_credentials(url_);
  const Metrics::Pairs url = {{"url", shown}};
  out.gauge("elasticsearch_clusterinfo_up", "Up metric for the cluster info collector", url,
            information_.is_up ? 1 : 0);
  if (information_.succeeded > 0)
    out.gauge("elasticsearch_clusterinfo_last_retrieval_success_ts",
              "Timestamp of the last successful cluster info retrieval", url,
              information_.succeeded);
  if (information_.failed > 0)
    out.gauge("elasticsearch_clusterinfo_last_retrieval_failure_ts",
              "Timestamp of the last failed cluster info retrieval", url, information_.failed);
  if (information_.labels.empty()) return;
  const std::vector<LabelView> labels(information_.labels.begin(), information_.labels.end());
  out.add(MetricKind::gauge, "elasticsearch_clusterinfo_version_info",
          "Constant metric with ES version information as labels", labels, 0);
}

Task<Result<>> Elasticsearch::read_indices(Scrape scrape, Metrics* out) {
  std::string cluster;
  {
    const MutexLock lock(mutex_);
    cluster = information_.cluster;
  }
  CO_TRY(const auto answer,
         co_await ask(scrape, indices,
                      arguments_.shards ? "/_all/_stats?ignore_unavailable=true&level=shards"
                                        : "/_all/_stats?ignore_unavailable=true"));
  add_indices(answer.root(), cluster, *out);
  if (arguments_.aliases) {
    CO_TRY(const auto aliases, co_await ask(scrape, indices, "/_alias"));
    add_aliases(aliases.root(), cluster, *out);
  }
  co_return answer.check();
}

Task<Result<>> Elasticsearch::read_lifecycle(Scrape scrape, Metrics* out) {
  CO_TRY(const auto statistics, co_await ask(scrape, lifecycle, "/_slm/stats"));
  CO_TRY(const auto status, co_await ask(scrape, lifecycle, "/_slm/status"));
  add_lifecycle(statistics.root(), status.root(), *out);
  co_return statistics.check();
}

Task<Result<>> Elasticsearch::read_snapshots(Scrape scrape, Metrics* out) {
  CO_TRY(const auto repositories, co_await ask(scrape, snapshots, "/_snapshot"));
  for (const auto& [name, repository] : repositories.root().members()) {
    const std::string label(name);
    const auto answer = co_await ask(
        scrape, snapshots, fmt::format("/_snapshot/{}/_all", net::escape_path_segment(label)));
    problems_.note("snapshots in " + label,
                   answer ? Result<>() : Result<>(std::unexpected(answer.error())));
    if (!answer) continue;  // The other snapshot repositories may still answer.
    add_snapshots(answer->root(), label, *out);
    CO_TRY(answer->check());
  }
  co_return Result<>();
}

Task<Result<>> Elasticsearch::read(SectionNumber section, Scrape scrape, Metrics* out) {
  if (section == indices) co_return co_await read_indices(std::move(scrape), out);
  if (section == lifecycle) co_return co_await read_lifecycle(std::move(scrape), out);
  if (section == snapshots) co_return co_await read_snapshots(std::move(scrape), out);
  struct Plain {
    std::string path;
    void (*add)(JsonNode, Metrics&);
  };
  Plain plain;
  if (section == health) plain = {"/_cluster/health", add_health};
  if (section == nodes)
    plain = {arguments_.all
                 ? "/_nodes/stats"
                 : fmt::format("/_nodes/{}/stats", net::escape_path_segment(arguments_.node)),
             add_nodes};
  if (section == index_settings) plain = {"/_all/_settings", add_index_settings};
  if (section == cluster_settings)
    plain = {"/_cluster/settings?include_defaults=true", add_cluster_settings};
  if (section == data_streams) plain = {"/_data_stream/*/_stats", add_data_streams};
  CO_TRY(const auto answer, co_await ask(std::move(scrape), section, plain.path));
  plain.add(answer.root(), *out);
  co_return answer.check();
}

Task<Result<>> Elasticsearch::collect(Scrape scrape, Metrics* out) {
  const std::array<bool, section_count> wanted = {true,
                                                  true,
                                                  arguments_.indices || arguments_.shards,
                                                  arguments_.indices_settings,
                                                  arguments_.cluster_settings,
                                                  arguments_.data_stream,
                                                  arguments_.slm,
                                                  arguments_.snapshots};
  bool answers = co_await refresh_information(scrape);
  for (size_t i = 0; i < section_count; ++i) {
    if (!wanted[i]) continue;
    const auto section = static_cast<SectionNumber>(i);
    // Once the server has failed to respond, the remaining requests are skipped.
    Result<> done = fail("the server did not answer");
    if (answers) done = co_await read(section, scrape, out);
    answers = answers && is_there(done);
    finish(section, done, *out);
    if (done) continue;
    // The settings metrics are exposed even if their request has failed.
    if (section == index_settings) add_index_settings(JsonNode(), *out);
    if (section == cluster_settings) add_cluster_settings(JsonNode(), *out);
  }
  add_information(*out);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  if (arguments.address.empty()) return fail("empty elasticsearch_address provided");
  const auto url = net::parse_url(arguments.address);
  if (!url) return fail("could not parse url: " + url.error().message());
  net::HttpClientOptions client{.tls = {.ca_file = arguments.ca,
                                        .cert_file = arguments.client_cert,
                                        .key_file = arguments.client_private_key,
                                        .insecure_skip_verify = arguments.ssl_skip_verify},
                                .proxy = {.from_environment = true}};
  if (arguments.basic_auth) {
    if (const std::string& path = arguments.basic_auth->password_file; !path.empty())
      if (const auto file = read_file(path); !file)
        return fail(
            fmt::format("unable to load password file {}: {}", path, file.error().message()));
    client.basic_auth = {.username = arguments.basic_auth->username,
                         .password = arguments.basic_auth->password.value,
                         .password_file = arguments.basic_auth->password_file};
  } else if (url->has_user) {
    client.basic_auth = {.username = url->user, .password = url->password.value_or("")};
  }
  const AnyExecutor strand = scraping_strand(options.services, options.executor);
  TRY(auto http, net::HttpClient::create(strand, std::move(client)));
  return Exporter{.instance = url->host,
                  .source = std::make_shared<Elasticsearch>(std::move(arguments), *url,
                                                            std::move(http), options.logger),
                  .program = "elasticsearch_exporter",
                  .strand = strand};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_elasticsearch

namespace alloy {

extern constexpr ComponentType prometheus_exporter_elasticsearch =
    exporter_type<prometheus::exporter_elasticsearch::Arguments,
                  prometheus::exporter_elasticsearch::make>(
        "prometheus.exporter.elasticsearch",
        "Exports the health and statistics of an Elasticsearch cluster.");

}  // namespace alloy
