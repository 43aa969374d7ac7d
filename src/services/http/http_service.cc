#include "services/http/http_service.h"

#include <algorithm>
#include <atomic>
#include <charconv>

#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/mutex.h"
#include "cluster/gossip/http_transport.h"
#include "component/components_within.h"
#include "component/switched_off.h"
#include "net/http/server/http_server.h"
#include "net/url.h"
#include "services/http/browser_guard.h"
#include "services/http/component_routes.h"
#include "services/http/http_router.h"
#include "services/http/http_server_metrics.h"
#include "services/http/live_streams.h"
#include "services/http/metrics_endpoint.h"
#include "services/pages/discovery_api.h"
#include "services/pages/pages_api.h"
#include "services/pages/targets_api.h"
#include "services/profiling/pprof_endpoints.h"
#include "services/tracer.h"

namespace alloy {
namespace {

using net::ServerRequest;
using net::ServerResponse;

constexpr std::string_view no_support_bundle =
    "support bundle generation is disabled; it can be re-enabled by removing the "
    "--server.http.disable-support-bundle flag";

// The UI's path without the slash at its end: "" for the root.
std::string ui_base(std::string prefix) {
  prefix = clean_path("/" + prefix);
  while (prefix.ends_with('/')) prefix.pop_back();
  return prefix;
}

ServerResponse not_ready() {
  return plain_text(503, "Alloy is not ready.\nThe configuration is still being loaded.\n");
}

// Lists the types of the root module's unhealthy components, with repeats. Probes restart the
// program on failure, which can't fix a server's outage, so such failures only count with `?all`.
// So do components in modules and those that have given up, which Grafana Alloy leaves out.
ServerResponse health(const ComponentDirectory* directory, const ServerRequest& request) {
  std::vector<std::string> unhealthy;
  if (directory != nullptr && !query_parameter(request.query, "all")) {
    unhealthy = directory->unhealthy_components();
  } else if (directory != nullptr) {
    for (ComponentInfo& component : components_within(*directory, ""))
      if (component.health.state == HealthState::unhealthy || has_given_up(component.health))
        unhealthy.push_back(std::move(component.name));
    for (ComponentInfo& block : directory->unhealthy_blocks())
      unhealthy.push_back(std::move(block.name));
  }
  if (unhealthy.empty()) return plain_text(200, "All Alloy components are healthy.\n");
  return net::text_response(500,
                            fmt::format("unhealthy components: {}", fmt::join(unhealthy, ", ")));
}

// Each chunk of the API's streams ends between two strings. An error ends the stream.
using ChunkFilter = std::function<Result<std::string>(std::string)>;

class FilteringWriter final : public net::BodyWriter {
 public:
  FilteringWriter(std::shared_ptr<net::BodyWriter> out, ChunkFilter filter)
      : out_(std::move(out)), filter_(std::move(filter)) {}
  Task<Result<>> write(std::string chunk) override {
    CO_TRY(std::string filtered, filter_(std::move(chunk)));
    co_return co_await out_->write(std::move(filtered));
  }
  void set_trailers(net::Headers trailers) override { out_->set_trailers(std::move(trailers)); }

 private:
  const std::shared_ptr<net::BodyWriter> out_;
  const ChunkFilter filter_;
};

void filter_stream(ServerResponse& response, ChunkFilter filter) {
  if (!response.stream) return;
  response.stream = [stream = std::move(response.stream),
                     filter = std::move(filter)](std::shared_ptr<net::BodyWriter> out) {
    return stream(std::make_shared<FilteringWriter>(std::move(out), filter));
  };
}

Task<ServerResponse> restated(Task<ServerResponse> answering, const HttpServiceOptions* options) {
  ServerResponse response = co_await std::move(answering);
  if (response.headers.contains("Content-Encoding")) co_return response;
  response.body = options->restate(std::move(response.body));
  filter_stream(response, options->restate);
  co_return response;
}

Task<ServerResponse> streamed_while(std::function<bool()> is_allowed,
                                    Task<ServerResponse> answering) {
  ServerResponse response = co_await std::move(answering);
  filter_stream(response, [is_allowed](std::string chunk) -> Result<std::string> {
    if (!is_allowed()) return fail("the rules for clients have changed");
    return chunk;
  });
  co_return response;
}

// All routes of our own API are guarded like the components API, so none can be forgotten.
std::string counterpart_of(const std::string& path, const std::string& base) {
  if (path == base + "/api/v1/configuration/reload") return "/-/reload";
  const bool is_ours = path.starts_with(base + "/api/v1/") || path.starts_with(base + "/graphql");
  return is_ours ? base + "/api/v0/web/components/" : path;
}

}  // namespace

struct HttpService::State {
  explicit State(HttpServiceOptions o)
      : options(std::move(o)),
        watch({.clock = options.clock,
               .components = [this] { return directory.load(); },
               .remote_components = [this] { return remote_directory.load(); },
               .log = options.recent_log,
               .targets = options.scraped_targets,
               .cluster = options.is_clustered ? options.cluster : nullptr}) {}

  HttpServiceOptions options;
  pages::ProgramWatch watch;
  std::unique_ptr<net::HttpServer> server;
  HttpRouter router;
  ComponentRoutes component_routes;
  std::atomic<const net::HttpServerStats*> server_stats = nullptr;
  std::atomic<const ComponentDirectory*> directory = nullptr;
  std::atomic<const ComponentDirectory*> remote_directory = nullptr;
  std::atomic<bool> is_open = false;
  std::atomic<bool> takes_only_reloads = false;
  std::atomic<bool> is_ready = false;
  std::atomic<NodeTrust> node_trust = NodeTrust::none;
  StopSource closing;
  mutable Mutex mutex;
  std::shared_ptr<const HttpAuth> auth GUARDED_BY(mutex);

  void add_routes();
  void add_ui_routes(const std::string& base);
  void add_way_to_pages(const std::string& base);
  void add_pages_api(const std::string& api, const pages::ClientEvaluations& clients);
  void add_graphql(const std::string& base);
  Task<ServerResponse> reload();
  Task<ServerResponse> serve(ServerRequest request) const;
  Task<ServerResponse> serve_restated(ServerRequest request) const;
  std::shared_ptr<const HttpAuth> current_auth() const {
    MutexLock lock(mutex);
    return auth;
  }
};

Task<ServerResponse> HttpService::State::reload() {
  options.logger.info("reload requested via /-/reload endpoint");
  if (auto done = co_await options.reload(); !done)
    co_return net::text_response(400, done.error().message());
  co_return plain_text(200, "config reloaded\n");
}

std::optional<int> port_in(const std::string& address) {
  const auto url = net::parse_url("http://" + address);
  const std::string text = url ? url->port() : std::string();
  int port = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), port).ec != std::errc()) return {};
  return port;
}

// A span lasts until the answer begins.
Task<ServerResponse> traced(const HttpRouter* router, Span span, ServerRequest request) {
  const std::string route(router->route_of(request));
  span.set("http.method", request.method);
  span.set("http.scheme", "http");
  span.set("http.route", route);
  span.set("net.host.name", "alloy");
  if (const auto port = port_in(request.host)) span.set("net.host.port", *port);
  span.set("http.flavor", request.http_major == 2 ? "2.0" : "1.1");
  if (const auto peer = net::parse_url("http://" + request.remote_address))
    span.set("net.sock.peer.addr", peer->host_name());
  if (const auto port = port_in(request.remote_address)) span.set("net.sock.peer.port", *port);
  if (const std::string_view agent = request.headers.get("User-Agent"); !agent.empty())
    span.set("http.user_agent", std::string(agent));
  ServerResponse response = co_await router->handle(std::move(request));
  span.set("http.status_code", response.status);
  if (response.status >= 500) span.set_status(SpanStatus::error);
  co_return response;
}

Task<ServerResponse> HttpService::State::serve(ServerRequest request) const {
  Tracer* const tracer = options.tracer;
  if (tracer == nullptr || !tracer->is_on()) return router.handle(std::move(request));
  const auto parent = tracer->sends_context()
                          ? parse_traceparent(request.headers.get("traceparent"))
                          : std::nullopt;
  Span span =
      tracer->start(router.route_of(request), SpanKind::server, parent ? &*parent : nullptr);
  return traced(&router, std::move(span), std::move(request));
}

void HttpService::State::add_routes() {
  const std::string base = ui_base(options.ui_path_prefix);
  // With the UI at the root, a wrong method falls through to it.
  if (!base.empty()) router.set_wrong_method(HttpRouter::WrongMethod::refused);

  router.add("/-/ready", [this](ServerRequest) {
    return ready(is_ready ? plain_text(200, "Alloy is ready.\n") : not_ready());
  });
  router.add("/-/healthy",
             [this](const ServerRequest& request) { return ready(health(directory, request)); });
  router.add("/-/reload", [this](ServerRequest) { return reload(); }, {"GET", "POST"});
  router.add("/-/support",
             [this](ServerRequest request) {
               return options.support_bundle
                          ? support_bundle_response(&*options.support_bundle, std::move(request))
                          : ready(plain_text(403, std::string(no_support_bundle)));
             },
             {"GET"});
  router.add("/metrics", [this](ServerRequest request) {
    return ready(metrics_response(options.metrics, request.headers, options.memory));
  });
  if (options.enable_pprof) add_pprof_routes(router);
  router.add_prefix(std::string(ComponentRoutes::prefix), [this](ServerRequest request) {
    return component_routes.handle(std::move(request), directory);
  });
  if (options.cluster_transport)
    router.add_prefix(std::string(cluster::transport_path), options.cluster_transport);
  add_ui_routes(base);
}

void HttpService::State::add_ui_routes(const std::string& base) {
  const pages::ClientEvaluations clients{options.executor.blocking(), options.clock,
                                         closing.get_token()};
  WebApi{.components = [this] { return directory.load(); },
         .remote_components = [this] { return remote_directory.load(); },
         .peers = options.peers,
         .memory = options.memory}
      .add_routes(router, base, clients);
  LiveStreams{.debugging = options.live_debugging,
              .components = [this] { return directory.load(); },
              .remote_components = [this] { return remote_directory.load(); },
              .closing = closing.get_token()}
      .add_routes(router, base + "/api/v0/web/");
  add_pages_api(base + "/api/v1/", clients);
  if (options.graphql.is_enabled) add_graphql(base);
  router.set_links(Links::welcome);
  pages::add_page_routes(router, base, options.page_files);
  if (!base.empty()) add_way_to_pages(base);
  router.set_links(Links::refused);
}

void HttpService::State::add_way_to_pages(const std::string& base) {
  router.add(base, [base](ServerRequest) {
    ServerResponse response{.status = 302};
    response.headers.set("Location", base + "/");
    response.headers.set("Content-Type", "text/html; charset=utf-8");
    response.body = fmt::format("<a href=\"{}/\">Found</a>.\n\n", base);
    return ready(std::move(response));
  });
}

void HttpService::State::add_graphql(const std::string& base) {
  const auto view = [this] {
    return graphql::ProgramView{.build = options.graphql.build,
                                .is_ready = is_ready,
                                .components = directory,
                                .remote_components = remote_directory,
                                .memory = std::make_shared<PageMemory>(options.memory)};
  };
  graphql::Api{.view = view,
               .executor = options.executor,
               .clock = options.clock,
               .closing = closing.get_token()}
      .add_routes(router, base, options.graphql.has_playground);
}

void HttpService::State::add_pages_api(const std::string& api,
                                       const pages::ClientEvaluations& clients) {
  const auto directory_of = [this](std::string_view id) {
    return id.starts_with("remotecfg/") ? remote_directory.load() : directory.load();
  };
  pages::PagesApi{.version = options.version,
                  .started = options.clock.wall(),
                  .watch = watch,
                  .log = options.recent_log,
                  .directory_of = directory_of,
                  .peers = options.peers,
                  .is_clustered = options.is_clustered,
                  .cluster = options.cluster,
                  .last_load = options.last_load,
                  .clock = options.clock,
                  .closing = closing.get_token(),
                  .restate = options.restate}
      .add_routes(router, api, clients);
  pages::DiscoveryApi{.watch = watch, .directory_of = directory_of, .restate = options.restate}
      .add_routes(router, api, clients);
  // This does the same as /-/reload, which can't be reached through a proxy that only forwards the
  // pages' prefix.
  router.add(api + "configuration/reload", [this](ServerRequest) { return reload(); }, {"POST"});
  if (options.add_more_routes) options.add_more_routes(router, api);
  if (options.scraped_targets != nullptr)
    pages::TargetsApi{.watch = watch,
                      .targets = *options.scraped_targets,
                      .directory_of = directory_of,
                      .restate = options.restate}
        .add_routes(router, api, clients);
}

HttpService::HttpService(HttpServiceOptions options)
    : state_(std::make_shared<State>(std::move(options))) {
  state_->add_routes();
}

HttpService::~HttpService() = default;

Result<> HttpService::listen() {
  net::HttpServerOptions options{.listen_address = state_->options.listen_address,
                                 .logger = state_->options.logger};
  options.on_rejected = [logger = state_->options.logger](net::Rejection reason,
                                                          std::string_view remote_address,
                                                          std::string_view detail) {
    const bool is_our_fault = reason == net::Rejection::handler_failed;
    logger.log(is_our_fault ? LogLevel::error : LogLevel::debug, "turned an HTTP client away",
               {{"reason", net::rejection_name(reason)},
                {"remote_addr", remote_address},
                {"err", detail}});
  };
  TRY(state_->server, net::HttpServer::create(
                          state_->options.executor.any(), std::move(options),
                          [this](ServerRequest request) { return answer(std::move(request)); }));
  state_->server_stats = &state_->server->stats();
  return {};
}

void HttpService::register_metrics(MetricRegistry& registry) const {
  register_http_server_metrics(registry, [weak = std::weak_ptr(state_)] {
    const auto state = weak.lock();
    return state ? state->server_stats.load() : nullptr;
  });
}

std::string HttpService::address() const { return state_->server ? state_->server->address() : ""; }

uint16_t HttpService::port() const { return state_->server ? state_->server->port() : 0; }

void HttpService::set_components(const ComponentDirectory& directory,
                                 const ComponentDirectory& remote) {
  state_->directory = &directory;
  state_->remote_directory = &remote;
}

void HttpService::open() { state_->is_open = true; }

void HttpService::set_ready() {
  state_->options.logger.debug("serving routes",
                               {{"paths", fmt::to_string(fmt::join(state_->router.paths(), " "))}});
  state_->is_ready = true;
}

Task<> HttpService::run(StopToken stop) {
  const auto state = state_;
  std::stop_callback on_stop(stop, [&state] { state->closing.request_stop(); });
  TaskGroup watching(state->options.executor.any());
  watching.spawn(state->watch.run(stop));
  if (state->server) co_await state->server->run(stop);
  co_await watching.join();
}

bool HttpService::trusts_nodes() const { return state_->node_trust == NodeTrust::as_clients; }

void HttpService::set_node_trust(NodeTrust trust) { state_->node_trust = trust; }

void HttpService::set_auth(std::optional<HttpAuth> auth) {
  auto shared = auth ? std::make_shared<const HttpAuth>(*std::move(auth)) : nullptr;
  MutexLock lock(state_->mutex);
  state_->auth = std::move(shared);
  state_->takes_only_reloads = false;
}

void HttpService::refuse_all_but_reloads() { state_->takes_only_reloads = true; }

Result<> HttpService::set_tls(std::optional<net::TlsServerOptions> tls) {
  return state_->server ? state_->server->set_tls(std::move(tls)) : Result<>();
}

Task<ServerResponse> HttpService::answer(ServerRequest request) const {
  if (!state_->is_open) return ready(not_ready());
  constexpr std::string_view kept_routes[] = {"/-/reload", "/-/ready", "/-/healthy"};
  const auto is_shut = [this, is_kept = contains(kept_routes, std::string_view(request.path))] {
    return state_->takes_only_reloads && !is_kept;
  };
  const bool was_shut = is_shut();  // Read before `auth`, as set_auth() clears the flag last.
  const auto auth = state_->current_auth();
  // The other nodes are not the user's clients, and have no credentials to send.
  const bool is_cluster = request.path.starts_with(cluster::transport_path);
  const std::string base = ui_base(state_->options.ui_path_prefix);
  if (is_cluster
          ? state_->node_trust == NodeTrust::refused
          : was_shut || (auth && !auth->allows(request, counterpart_of(request.path, base)))) {
    state_->options.logger.info("failed to authenticate request", {{"path", request.path}});
    ServerResponse refused{.status = 401};
    refused.headers.set("WWW-Authenticate", "Basic realm=\"Restricted\"");
    return ready(std::move(refused));
  }
  // A server with a password can have any name: pages of other sites don't know the password.
  const bool is_open_to_all = !auth && is_loopback_address(state_->options.listen_address);
  const auto passed = check_browser(request, is_open_to_all ? Reach::loopback : Reach::network,
                                    state_->router.links_to(request));
  if (!passed) return ready(plain_text(403, passed.error().message() + "\n"));
  return streamed_while(
      [=, this] { return is_cluster || (state_->current_auth() == auth && !is_shut()); },
      state_->serve_restated(std::move(request)));
}

// Only API responses pass through `restate`. Data that components serve stays unchanged.
Task<ServerResponse> HttpService::State::serve_restated(ServerRequest request) const {
  const bool is_restated =
      options.restate && !request.path.starts_with("/api/v0/component/") &&
      (request.path.contains("/api/") || request.path.starts_with("/-/reload") ||
       request.path.contains("/graphql"));
  auto response = serve(std::move(request));
  if (!is_restated) return response;
  return restated(std::move(response), &options);
}

std::string HttpService::ui_path() const { return ui_base(state_->options.ui_path_prefix); }

bool HttpService::is_clustered() const { return state_->options.is_clustered; }

const std::string& HttpService::memory_address() const { return state_->options.memory_address; }

std::string HttpService::path_of(std::string_view global_id) const {
  return fmt::format("{}{}/", ComponentRoutes::prefix, global_id);
}

ComponentHttp::Registration HttpService::serve(std::string global_id, net::Handler handler) {
  return state_->component_routes.add(std::move(global_id), std::move(handler));
}

// The process's own requests need no authentication.
Task<ServerResponse> HttpService::call(ServerRequest request) {
  return state_->serve_restated(std::move(request));
}

}  // namespace alloy
