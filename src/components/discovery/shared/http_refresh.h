// A discoverer that asks an HTTP server at an interval.
#pragma once

#include "components/discovery/shared/refresh.h"
#include "components/shared/clouds/cloud_context.h"
#include "components/shared/http_client_arguments.h"
#include "net/http/client/http_client.h"
#include "text/json_document.h"

namespace alloy::discovery {

// The HTTP client arguments of discovery components that handle credentials themselves.
struct TransportArguments {
  ProxyArguments proxy;
  TlsClientArguments tls;
  bool follow_redirects = true;
  bool enable_http2 = true;
  HeaderArguments http_headers;

  static constexpr auto schema() {
    using T = TransportArguments;
    return fields(
        inlined<&T::proxy>(),
        block<&T::tls>("tls_config", "TLS settings for requests to the server."),
        optional<&T::follow_redirects>("follow_redirects", "Whether to follow redirects."),
        optional<&T::enable_http2>("enable_http2", "Whether to allow HTTP/2 over TLS."),
        optional<&T::http_headers>("http_headers", "Headers to send with every request."));
  }
  Result<> validate() const {
    TRY(tls.validate());
    return proxy.validate();
  }
  HttpClientArguments client() const {
    return {.proxy = proxy,
            .tls = tls,
            .follow_redirects = follow_redirects,
            .enable_http2 = enable_http2,
            .http_headers = http_headers};
  }
};

using ClientPointer = std::unique_ptr<net::HttpClient>;

// Resolves conflicting HTTP settings with a warning, where Grafana Alloy doesn't check them.
void settle_client(HttpClientArguments& arguments, const DiscoveryContext& context);

Result<ClientPointer> make_client(const HttpClientArguments& arguments,
                                  const DiscoveryContext& context);

class HttpRefreshDiscoverer : public RefreshDiscoverer {
 public:
  HttpRefreshDiscoverer(std::string mechanism, Duration interval, ClientPointer client,
                        const DiscoveryContext& context)
      : RefreshDiscoverer(std::move(mechanism), interval, context), client_(std::move(client)) {}

 protected:
  // Returns the response whatever its status is. It may take as long as the interval, at least ten
  // seconds.
  Task<Result<net::Response>> fetch(net::Request request, StopToken stop) const;
  // Fails unless the status is 2xx: "<what>: server returned HTTP status 500 Internal Server
  // Error".
  Task<Result<net::Response>> fetch_good(net::Request request, StopToken stop) const;
  // Fetches a URL, and parses a 2xx response as JSON.
  Task<Result<JsonDocument>> fetch_json(std::string url, net::Headers headers,
                                        StopToken stop) const;
  const ClientPointer& client() const { return client_; }

 private:
  virtual Task<Result<net::Response>> send(net::Request request, StopToken stop) const;

  ClientPointer client_;
};

// The base class for clouds, which limit the rate of requests. It retries temporary failures;
// otherwise, a large account could never be read completely.
class CloudDiscoverer : public HttpRefreshDiscoverer {
 public:
  using HttpRefreshDiscoverer::HttpRefreshDiscoverer;

 private:
  Task<Result<net::Response>> send(net::Request request, StopToken stop) const override;
};

// Creates the environment for finding credentials. Requests for them use the proxy in the
// environment.
Result<std::shared_ptr<clouds::CloudContext>> make_cloud_context(const DiscoveryContext& context);

// A URL without slashes at its end, for paths to be added.
std::string without_slashes(std::string url);

}  // namespace alloy::discovery
