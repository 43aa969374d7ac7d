// The `client` block for a Kubernetes API server, and the resulting client.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "component/component.h"
#include "components/shared/http_client_arguments.h"
#include "components/shared/kubernetes/api/connection.h"
#include "net/http/client/http_client.h"

namespace alloy::kubernetes {

// The `client` block. Without a server or a kubeconfig file, the pod's own credentials are used.
struct ClientArguments {
  UrlArgument api_server;
  std::string kubeconfig_file;
  HttpClientArguments http;

  static constexpr auto schema() {
    using T = ClientArguments;
    return fields(
        optional<&T::api_server>("api_server", "URL of the API server."),
        optional<&T::kubeconfig_file>(
            "kubeconfig_file", "Path of a kubeconfig file with the API server and credentials."),
        inlined<&T::http>());
  }
  Result<> validate();
  bool operator==(const ClientArguments&) const = default;
};

// Returns the connection for the arguments. Reads small files immediately.
Result<Connection> find_connection(const UrlArgument& api_server,
                                   const std::string& kubeconfig_file,
                                   const HttpClientArguments& http, const Logger& logger);

// A client for a Kubernetes API server. It may be used from any strand.
class ApiClient {
 public:
  static Result<std::shared_ptr<ApiClient>> create(const ClientArguments& arguments,
                                                   const Options& options);
  // Finds the API server as command-line tools do: by KUBECONFIG, inside a pod by its own
  // credentials, or by ~/.kube/config. `context` selects one from the file; if it is empty, the
  // current one is used.
  static Result<std::shared_ptr<ApiClient>> create_from_environment(const Options& options,
                                                                    std::string_view context = {});

  const std::string& url() const { return url_; }
  net::HttpClient& http() { return *http_; }

  // Returns the response body for a path such as "/api/v1/…". Any status but 200 is an error with
  // the server's message, and 404 has the kind not_found.
  Task<Result<std::string>> get(std::string path, Duration timeout, StopToken stop);

 private:
  static Result<std::shared_ptr<ApiClient>> create(Connection connection, const Options& options);
  ApiClient(std::string url, std::unique_ptr<net::HttpClient> http)
      : url_(std::move(url)), http_(std::move(http)) {}

  std::string url_;
  std::unique_ptr<net::HttpClient> http_;
};

// Returns the path "/api/v1/namespaces/<namespace>/<plural>/<name>".
std::string core_path(std::string_view name_space, std::string_view plural, std::string_view name);

}  // namespace alloy::kubernetes
