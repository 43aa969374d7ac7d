// A client for the API of a Docker engine, over a Unix socket or TCP.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "components/shared/http_client_arguments.h"
#include "net/http/client/http_client.h"
#include "text/json_document.h"

namespace alloy {

class DockerEngine {
 public:
  // `host` is a URL: unix:///path, tcp://host:port, http://…, https://…. `timeout` is that of
  // get().
  static Result<DockerEngine> create(const std::string& host, const HttpClientArguments& arguments,
                                     Duration timeout, std::string user_agent,
                                     const AnyExecutor& executor);
  // Creates a client from HTTP options. `tcp_scheme` ("http" or "https") replaces the scheme tcp.
  static Result<DockerEngine> create(const std::string& host, net::HttpClientOptions options,
                                     std::string_view tcp_scheme, Duration timeout,
                                     const AnyExecutor& executor);

  // Returns the API's response for a path such as "/containers/json?all=true". Errors come from the
  // engine, with not_found for unknown objects. Use it on one strand.
  Task<Result<JsonDocument>> get(std::string path, StopToken stop);
  // Returns the full URL of an API path, for other requests with client(). Call it on the same
  // strand as get().
  Task<Result<std::string>> url_of(std::string path, StopToken stop);
  const std::shared_ptr<net::HttpClient>& client() const { return client_; }
  // The engine's API version and kind are known once a request has been answered.
  bool has_api_before(std::string_view version) const;
  bool is_podman() const { return is_podman_; }

 private:
  DockerEngine(std::string host, std::string url, Duration timeout,
               std::shared_ptr<net::HttpClient> client)
      : host_(std::move(host)),
        url_(std::move(url)),
        timeout_(timeout),
        client_(std::move(client)) {}
  Task<Result<>> agree_on_version(StopToken stop);

  std::string host_;  // The host as it was configured.
  std::string url_;
  Duration timeout_;
  std::shared_ptr<net::HttpClient> client_;
  std::optional<std::string> version_;  // The negotiated API version, such as "1.44".
  bool is_podman_ = false;
};

// Converts an error response of the Docker engine to an Error.
Error docker_engine_error(int status, std::string_view status_line, std::string_view body);

}  // namespace alloy
