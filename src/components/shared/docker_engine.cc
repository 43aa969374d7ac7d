// Docker's HTTP API.
#include "components/shared/docker_engine.h"

#include <cstdlib>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/shown_url.h"
#include "net/url.h"

namespace alloy {
namespace {

// The newest supported API version, and the version to use if the engine reports none.
constexpr std::string_view version_max = "1.51";
constexpr std::string_view version_oldest = "1.24";

bool is_newer(std::string_view left, std::string_view right) {
  const auto number = [](std::string_view version) {
    const size_t dot = version.find('.');
    return std::pair(std::atoi(std::string(version.substr(0, dot)).c_str()),
                     dot == std::string_view::npos
                         ? 0
                         : std::atoi(std::string(version.substr(dot + 1)).c_str()));
  };
  return number(left) > number(right);
}

}  // namespace

Error docker_engine_error(int status, std::string_view status_line, std::string_view body) {
  const auto document = JsonDocument::parse(body);
  const bool is_object = document && document->root().is_object();
  const std::string_view message =
      is_object ? document->root()["message"].text() : trim(document ? "" : body);
  return Error(
      fmt::format("Error response from daemon: {}", message.empty() ? status_line : message),
      status == 404 ? ErrorKind::not_found : ErrorKind::failed);
}

Result<DockerEngine> DockerEngine::create(const std::string& host,
                                          const HttpClientArguments& arguments, Duration timeout,
                                          std::string user_agent, const AnyExecutor& executor) {
  // The certificate settings tell whether the engine uses TLS.
  return create(host, arguments.options(std::move(user_agent)), arguments.tls ? "https" : "http",
                timeout, executor);
}

Result<DockerEngine> DockerEngine::create(const std::string& host, net::HttpClientOptions options,
                                          std::string_view tcp_scheme, Duration timeout,
                                          const AnyExecutor& executor) {
  // Any scheme is accepted here. Requests with an unsupported one fail.
  const size_t separator = host.find("://");
  if (separator == std::string::npos || separator + 3 == host.size())
    return fail(fmt::format("unable to parse docker host `{}`", host), ErrorKind::invalid);
  TRY(const net::Url url, net::parse_url(host));
  options.checks_tls_at_once = false;  // The certificate files may be created later.
  std::string base = host;
  if (url.scheme == "unix") {
    options.unix_socket = url.path;
    base = "http://localhost";
  } else if (url.scheme == "tcp") {
    base = fmt::format("{}://{}", tcp_scheme, url.host);
  }
  while (base.ends_with('/')) base.pop_back();
  TRY(auto client, net::HttpClient::create(executor, std::move(options)));
  return DockerEngine(host, std::move(base), timeout, std::move(client));
}

bool DockerEngine::has_api_before(std::string_view version) const {
  return version_ && is_newer(version, *version_);
}

Task<Result<>> DockerEngine::agree_on_version(StopToken stop) {
  if (version_) co_return Result<>();
  net::Request request{.method = "HEAD", .url = url_ + "/_ping", .timeout = timeout_};
  const auto response = co_await client_->fetch(std::move(request), std::move(stop));
  if (!response) {
    // Docker's own client has the same message.
    co_return fail(
        host_.starts_with("unix:")
            ? fmt::format("failed to connect to the docker API at {}; check if the path is correct "
                          "and if the daemon is running: {}",
                          host_, response.error().message())
            : fmt::format(
                  "Cannot connect to the Docker daemon at {}. Is the docker daemon running?",
                  shown_url(host_)));
  }
  is_podman_ = response->headers.contains("Libpod-API-Version");
  const auto version = response->headers.get("Api-Version");
  version_ = version.empty()                  ? version_oldest
             : is_newer(version, version_max) ? version_max
                                              : version;
  co_return Result<>();
}

Task<Result<std::string>> DockerEngine::url_of(std::string path, StopToken stop) {
  CO_TRY(co_await agree_on_version(std::move(stop)));
  co_return fmt::format("{}/v{}{}", url_, *version_, path);
}

Task<Result<JsonDocument>> DockerEngine::get(std::string path, StopToken stop) {
  CO_TRY(std::string url, co_await url_of(path, stop));
  net::Request request{.url = std::move(url), .timeout = timeout_};
  // Hundreds of containers may be asked at once.
  constexpr size_t container_answer_bytes_max = 8 << 20;
  if (path.starts_with("/containers/") && !path.starts_with("/containers/json"))
    request.body_size_max = container_answer_bytes_max;
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), std::move(stop)));
  if (response.status != 200)
    co_return std::unexpected(
        docker_engine_error(response.status, response.status_line, response.body));
  co_return JsonDocument::parse(response.body);
}

}  // namespace alloy
