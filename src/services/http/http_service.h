// The program's HTTP server: readiness, health, reload, metrics, the API, and the handlers of
// components. It listens before the first configuration is loaded, so that early requests get a
// response.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/log.h"
#include "component/directory.h"
#include "net/tls/tls_server_options.h"
#include "services/graphql/api.h"
#include "services/http/basic_auth.h"
#include "services/http/component_http.h"
#include "services/http/support_bundle.h"
#include "services/http/web_api.h"
#include "services/live_debugging.h"
#include "services/pages/page_files.h"
#include "services/pages/recent_log.h"
#include "services/scraped_targets.h"
#include "services/self_metrics.h"

namespace alloy {

class Cluster;
class MemoryBudget;
class Tracer;

struct HttpServiceOptions {
  std::string listen_address = "127.0.0.1:12345";
  std::string memory_address = "alloy.internal:12345";
  std::string ui_path_prefix = "/";
  bool enable_pprof = true;
  Executor& executor;
  Logger logger;
  const SelfMetrics& metrics;
  // Reads the configuration again; the error is what the client gets.
  std::function<Task<Result<>>()> reload;
  std::function<std::vector<Peer>()> peers;
  LiveDebugging& live_debugging;
  Tracer* tracer = nullptr;  // Gets a span for each request.
  // Handles messages of other nodes in the cluster.
  net::Handler cluster_transport;
  bool is_clustered = false;
  const Cluster* cluster = nullptr;  // Says which node scrapes what.
  // The parts of /-/support; empty if it is disabled.
  std::optional<SupportBundleParts> support_bundle;
  std::string version;
  graphql::ApiOptions graphql = {};
  std::span<const pages::PageFile> page_files;  // The UI's files; none in builds without Node.js.
  pages::RecentLog* recent_log = nullptr;       // The program's log, for the pages.
  ScrapedTargets* scraped_targets = nullptr;
  MemoryBudget* memory = nullptr;
  // The result of the last load as JSON for the pages, and routes that need more than the services.
  std::function<std::string()> last_load;
  // An optional filter that rewrites the API's responses.
  std::function<std::string(std::string)> restate = nullptr;
  std::function<void(HttpRouter&, const std::string& api)> add_more_routes;
  Clock& clock = real_clock();
};

class HttpService final : public ComponentHttp {
 public:
  explicit HttpService(HttpServiceOptions options);
  ~HttpService() override;

  // Binds the public address. Errors: "listen tcp 127.0.0.1:80: bind: permission denied".
  Result<> listen();
  // The server's own counters.
  void register_metrics(MetricRegistry& registry) const;
  // The address that the server listens on, with the actual port if it was 0. It is empty without
  // listen().
  std::string address() const;
  uint16_t port() const;
  // Returns the path below which the web UI and its API are served. It is empty for the root.
  std::string ui_path() const;
  // Tells whether other nodes may reach it without credentials.
  bool is_clustered() const;
  // Tells whether other nodes may see what the pages show. They may not if a stranger could get
  // around `auth` by joining the cluster.
  bool trusts_nodes() const;
  enum class NodeTrust : unsigned char { refused, none, as_clients };
  void set_node_trust(NodeTrust trust);

  // Makes the components available to requests. They must outlive the service's last request.
  void set_components(const ComponentDirectory& directory, const ComponentDirectory& remote);
  // Until this is called, only /-/ready is served, since the authentication settings aren't known
  // yet.
  void open();
  // Requests to /-/ready succeed from now on.
  void set_ready();

  // Serves until asked to stop, then lets requests in progress finish for a moment.
  Task<> run(StopToken stop);

  // Sets how clients authenticate (none: not at all), and the certificate of the server (none:
  // plain HTTP).
  void set_auth(std::optional<HttpAuth> auth);
  // Until the next set_auth(), only probes, reloads and other nodes get an answer.
  void refuse_all_but_reloads();
  Result<> set_tls(std::optional<net::TlsServerOptions> tls);

  // The answer to a request from outside. Public for tests, which need no socket.
  Task<net::ServerResponse> answer(net::ServerRequest request) const;

  const std::string& memory_address() const override;
  std::string listen_address() const override { return address(); }
  std::string path_of(std::string_view global_id) const override;
  Registration serve(std::string global_id, net::Handler handler) override;
  Task<net::ServerResponse> call(net::ServerRequest request) override;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace alloy
