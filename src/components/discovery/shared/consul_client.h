// Asking a Consul agent.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "components/discovery/shared/discovery.h"
#include "net/http/client/http_client.h"
#include "text/json_document.h"

namespace alloy::discovery {

struct ConsulAnswer {
  int status = 0;
  uint64_t index = 0;  // The index of this response. The next request can wait for a newer one.
  JsonDocument document;
};

class ConsulClient {
 public:
  // `server` is "host:port", a URL that overrides the scheme, or "unix:///path". What is not given
  // comes from the environment, as with all programs that use Consul's own client: the token, the
  // namespace and the partition.
  static Result<ConsulClient> create(std::string_view scheme, std::string_view server,
                                     std::string token, net::HttpClientOptions options,
                                     const DiscoveryContext& context);

  // Fails unless the status is 200 (or `expects` says it is fine). The timeout is longer than
  // Consul may hold a blocking query.
  Task<Result<ConsulAnswer>> ask(std::string path,
                                 std::multimap<std::string, std::string> parameters, StopToken stop,
                                 bool (*expects)(int status) = nullptr) const;

 private:
  ConsulClient(std::string url, std::string token, std::unique_ptr<net::HttpClient> client);

  std::string url_;
  std::string token_;
  std::multimap<std::string, std::string> usual_parameters_;  // A request may override these.
  std::unique_ptr<net::HttpClient> client_;
};

// Consul may delay a response for this long until something changes. The second value is the pause
// after a failure.
inline constexpr Duration consul_wait = 2min;
inline constexpr Duration consul_retry = 15s;

}  // namespace alloy::discovery
