// A client for an AWS service. It finds the endpoint, signs each request and retries transient
// failures.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/executor.h"
#include "components/shared/aws/credentials.h"
#include "components/shared/clouds/retries.h"
#include "net/http/client/http_client.h"

namespace alloy::aws {

// The methods may be called from any strand.
class SignedClient {
 public:
  struct Options {
    std::string service;   // The service's name in signatures, such as "s3".
    std::string host;      // The prefix of the host name, if it differs from `service`.
    std::string endpoint;  // This URL overrides the regional endpoint.
    // If this is empty, the environment, the profile or the machine supplies the region.
    std::string region;
    CredentialOptions credentials;
    net::HttpClientOptions http = {.proxy = {.from_environment = true}};
    clouds::RetryPolicy retry_policy = {};
  };
  static Result<std::unique_ptr<SignedClient>> create(Options options, Executor& executor,
                                                      Clock& clock);

  Task<Result<std::string>> region(StopToken stop);
  // Returns the URL of the service without a trailing slash.
  Task<Result<std::string>> url(StopToken stop);
  // Sends the request with retries and returns the last response, whatever its status. All headers
  // are signed.
  Task<Result<net::Response>> send(net::Request request, StopToken stop);

 private:
  SignedClient(Options options, AnyExecutor strand, Clock& clock)
      : options_(std::move(options)), strand_(std::move(strand)), clock_(clock) {}
  static Task<Result<std::string>> find_region(SignedClient* self, StopToken stop);
  static Task<Result<Credentials>> find_credentials(SignedClient* self, StopToken stop);
  static Task<> forget_credentials(SignedClient* self);

  const Options options_;
  const AnyExecutor strand_;
  Clock& clock_;
  std::unique_ptr<net::HttpClient> client_;
  // The credentials and the region are only accessed on the strand.
  std::unique_ptr<CredentialSource> credentials_;
  std::string region_;
};

// Tells whether an error's code means that there are too many requests, whatever the status says.
bool is_throttling(std::string_view code);

// Returns AWS's error in XML or JSON if the status isn't a success; not_found for 404.
Result<> check_answer(const net::Response& response);

}  // namespace alloy::aws
