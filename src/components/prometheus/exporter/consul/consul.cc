// prometheus.exporter.consul exposes what a Consul agent knows of its cluster and its services.
#include <fmt/format.h>

#include "base/file.h"
#include "base/system/environment.h"
#include "base/text.h"
#include "components/prometheus/exporter/consul/answers.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "text/url_escape.h"

namespace alloy::prometheus::exporter_consul {
namespace {

constexpr size_t requests_usual = 16;  // The default number of parallel requests.

struct Arguments {
  std::string server = "http://localhost:8500";
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  std::string server_name;
  Duration timeout = 500ms;
  bool insecure_skip_verify = false;
  int concurrent_request_limit = 0;
  bool allow_stale = true;
  bool require_consistent = false;
  std::string kv_prefix;
  std::string kv_filter = ".*";
  bool generate_health_summary = true;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::server>("server", "URL of the agent."),
        optional<&T::ca_file>("ca_file", "Path of a file with certificate authorities."),
        optional<&T::cert_file>("cert_file", "Path of the client certificate."),
        optional<&T::key_file>("key_file", "Path of the private key."),
        optional<&T::server_name>("server_name", "Name in the server's certificate."),
        optional<&T::timeout>("timeout", "Timeout for a response."),
        optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                           "Whether to accept any certificate of the server."),
        optional<&T::concurrent_request_limit>("concurrent_request_limit",
                                               "Maximum number of parallel requests; 0 means 16."),
        optional<&T::allow_stale>("allow_stale",
                                  "Whether any server may answer, not only the leader."),
        optional<&T::require_consistent>(
            "require_consistent", "Whether the leader must confirm its role before it answers."),
        optional<&T::kv_prefix>("kv_prefix",
                                "Prefix of the keys whose numeric values are exported."),
        optional<&T::kv_filter>("kv_filter", "Regular expression for these keys."),
        optional<&T::generate_health_summary>(
            "generate_health_summary", "Whether to export the health and tags of each service."));
  }
};

// The token comes from the environment: there is no argument for it.
Result<net::Headers> token_headers() {
  std::string token = environment("CONSUL_HTTP_TOKEN");
  if (const std::string file = environment("CONSUL_HTTP_TOKEN_FILE"); !file.empty()) {
    auto text = read_file(file);
    if (!text) return std::unexpected(std::move(text).error().with_context("token file " + file));
    token = trim(*text);
  }
  net::Headers headers;
  if (!token.empty()) headers.add("X-Consul-Token", token);
  return headers;
}

void keep_first(Result<> done, Result<>* first) {
  if (*first && !done) *first = std::move(done);
}

class Consul final : public MetricsSource {
 public:
  Consul(Arguments arguments, std::string base, SearchExpression filter,
         std::unique_ptr<net::HttpClient> client, Logger logger)
      : arguments_(std::move(arguments)),
        base_(std::move(base)),
        filter_(std::move(filter)),
        client_(std::move(client)),
        problems_(std::move(logger)) {
    // These environment variables apply as in all programs that use Consul's own client.
    for (const auto& [parameter, variable] :
         {std::pair("ns", "CONSUL_NAMESPACE"), std::pair("partition", "CONSUL_PARTITION")})
      if (std::string value = environment(variable); !value.empty())
        cloud_context_.emplace_back(parameter, std::move(value));
  }

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  enum class Consistency : unsigned char { of_agent, of_servers };
  using Add = void (*)(JsonNode, Metrics&);
  struct Query {
    std::string_view path;
    Consistency consistency;
    Add add;
  };
  Task<Result<JsonDocument>> ask(Scrape scrape, std::string path, Consistency consistency);
  Task<Result<>> read(Scrape scrape, Metrics* out);
  Task<Result<>> read_answer(Scrape scrape, std::string path, Consistency consistency, Add add,
                             Metrics* out);
  Task<Result<>> read_values(Scrape scrape, Metrics* out);
  // These run side by side and keep the first error in `result`.
  Task<> read_query(Scrape scrape, const Query* query, Metrics* out, Result<>* result);
  Task<> read_service_names(Scrape scrape, std::vector<std::string>* names, Metrics* out,
                            Result<>* result);
  Task<> read_service(Scrape scrape, std::string name, Metrics* out, Result<>* result);

  const Arguments arguments_;
  const std::string base_;
  const SearchExpression filter_;
  std::vector<std::pair<std::string, std::string>> cloud_context_;  // Parameters of each request.
  const std::unique_ptr<net::HttpClient> client_;
  Problems problems_;
};

Task<Result<JsonDocument>> Consul::ask(Scrape scrape, std::string path, Consistency consistency) {
  net::Request request;
  request.url = base_ + path;
  if (consistency == Consistency::of_servers) {
    const char separator = path.contains('?') ? '&' : '?';
    if (arguments_.require_consistent) {
      request.url += fmt::format("{}consistent=", separator);
    } else if (arguments_.allow_stale) {
      request.url += fmt::format("{}stale=", separator);
    }
  }
  request.timeout = std::min(arguments_.timeout, scrape.time_left());
  request.decoding = net::Decoding::none;  // The agent is near, so compression wouldn't pay.
  for (const auto& [name, value] : cloud_context_)
    request.url += fmt::format("{}{}={}", request.url.contains('?') ? '&' : '?', name,
                               net::escape_query(value));
  CO_TRY(request.headers, token_headers());
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), scrape.stop));
  if (response.status == 404 && path.starts_with("/v1/kv/")) co_return JsonDocument::parse("[]");
  if (response.status != 200)
    co_return fail(fmt::format("GET {}: {}", path, response.status_line), ErrorKind::invalid);
  co_return JsonDocument::parse(response.body);
}

Task<Result<>> Consul::read_answer(Scrape scrape, std::string path, Consistency consistency,
                                   Add add, Metrics* out) {
  CO_TRY(const auto answer, co_await ask(std::move(scrape), std::move(path), consistency));
  add(answer.root(), *out);
  co_return answer.check();
}

Task<Result<>> Consul::read_values(Scrape scrape, Metrics* out) {
  const std::string prefix = escape_url_part(arguments_.kv_prefix, UrlPart::path);
  CO_TRY(const auto answer,
         co_await ask(std::move(scrape), fmt::format("/v1/kv/{}?recurse=", prefix),
                      Consistency::of_servers));
  add_values(answer.root(), filter_, *out);
  co_return answer.check();
}

Task<Result<>> Consul::read(Scrape scrape, Metrics* out) {
  static constexpr Query queries[] = {
      {"/v1/status/leader", Consistency::of_agent, add_leader},
      {"/v1/catalog/nodes", Consistency::of_servers, add_nodes},
      {"/v1/agent/members", Consistency::of_agent, add_lan_members},
      {"/v1/agent/members?wan=1", Consistency::of_agent, add_wan_members},
      {"/v1/health/state/any", Consistency::of_servers, add_checks}};
  constexpr size_t count = std::size(queries);
  const size_t limit = arguments_.concurrent_request_limit > 0
                           ? static_cast<size_t>(arguments_.concurrent_request_limit)
                           : requests_usual;
  // A refused request doesn't stop the others; an unreachable server does.
  Result<> first;
  const auto is_reachable = [&first] {
    return first || first.error().kind() == ErrorKind::invalid;
  };
  first = co_await read_answer(scrape, "/v1/status/peers", Consistency::of_agent, add_peers, out);
  if (!is_reachable()) co_return first;
  std::vector<std::string> services;
  co_await run_side_by_side(count + 1, limit, [&](size_t i) {
    return i < count ? read_query(scrape, &queries[i], out, &first)
                     : read_service_names(scrape, &services, out, &first);
  });
  if (arguments_.generate_health_summary && is_reachable())
    co_await run_side_by_side(services.size(), limit, [&](size_t i) {
      return read_service(scrape, services[i], out, &first);
    });
  if (!arguments_.kv_prefix.empty() && is_reachable())
    keep_first(co_await read_values(scrape, out), &first);
  co_return first;
}

Task<> Consul::read_query(Scrape scrape, const Query* query, Metrics* out, Result<>* result) {
  keep_first(co_await read_answer(std::move(scrape), std::string(query->path), query->consistency,
                                  query->add, out),
             result);
}

Task<> Consul::read_service_names(Scrape scrape, std::vector<std::string>* names, Metrics* out,
                                  Result<>* result) {
  const auto answer =
      co_await ask(std::move(scrape), "/v1/catalog/services", Consistency::of_servers);
  if (!answer) co_return keep_first(std::unexpected(answer.error()), result);
  for (const auto& [name, tags] : answer->root().members()) names->emplace_back(name);
  out->gauge("consul_catalog_services", "How many services are in the cluster.", {},
             static_cast<double>(names->size()));
  std::erase_if(*names, [](const std::string& name) { return name.starts_with('/'); });
  keep_first(answer->check(), result);
}

Task<> Consul::read_service(Scrape scrape, std::string name, Metrics* out, Result<>* result) {
  const auto answer = co_await ask(
      std::move(scrape), fmt::format("/v1/health/service/{}", net::escape_path_segment(name)),
      Consistency::of_servers);
  if (!answer) co_return keep_first(std::unexpected(answer.error()), result);
  add_service(answer->root(), *out);
  keep_first(answer->check(), result);
}

Task<Result<>> Consul::collect(Scrape scrape, Metrics* out) {
  const auto done = co_await read(std::move(scrape), out);
  problems_.note("the agent", done);
  out->gauge("consul_up", "Was the last query of Consul successful.", {}, done ? 1 : 0);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  std::string server = arguments.server;
  if (!server.contains("://")) server = "http://" + server;
  const auto url = net::parse_url(server);
  if (!url || url->host.empty() || (url->scheme != "http" && url->scheme != "https"))
    return fail("invalid consul URL: " + server);
  auto filter = SearchExpression::create(arguments.kv_filter);
  if (!filter) return std::unexpected(std::move(filter).error().with_context("kv_filter"));
  if (arguments.cert_file.empty() != arguments.key_file.empty())
    return fail("both client cert and client key must be provided");
  if (!arguments.ca_file.empty())
    if (const auto file = read_file(arguments.ca_file); !file)
      return fail("Error loading CA File: " + file.error().message());
  net::HttpClientOptions client{.tls = {.ca_file = arguments.ca_file,
                                        .cert_file = arguments.cert_file,
                                        .key_file = arguments.key_file,
                                        .server_name = arguments.server_name,
                                        .insecure_skip_verify = arguments.insecure_skip_verify},
                                .proxy = {.from_environment = true}};
  if (url->has_user)
    client.basic_auth = {.username = url->user, .password = url->password.value_or("")};
  const AnyExecutor strand = scraping_strand(options.services, options.executor);
  TRY(auto http, net::HttpClient::create(strand, std::move(client)));
  const std::string instance = arguments.server.contains("://") ? url->host : "";
  return Exporter{
      .instance = instance,
      .source = std::make_shared<Consul>(std::move(arguments), url->scheme + "://" + url->host,
                                         *std::move(filter), std::move(http), options.logger),
      .program = "consul_exporter",
      .strand = strand};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_consul

namespace alloy {

extern constexpr ComponentType prometheus_exporter_consul =
    exporter_type<prometheus::exporter_consul::Arguments, prometheus::exporter_consul::make>(
        "prometheus.exporter.consul",
        "Exports metrics from a Consul agent about its cluster and services.");

}  // namespace alloy
