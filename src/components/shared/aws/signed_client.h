// Asks a service of AWS: finds out where it is, signs each request, and tries again what may pass.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/executor.h"
#include "components/shared/aws/credentials.h"
#include "components/shared/clouds/retries.h"
#include "net/http/client/http_client.h"

namespace alloy::aws {

// From any strand.
class SignedClient {
 public:
  struct Options {
    std::string service;   // As signatures call it: "s3".
    std::string host;      // The beginning of its host, if that is another.
    std::string endpoint;  // Its URL, in place of the region's.
    std::string region;    // Empty: that of the environment, the profile or the machine.
    CredentialOptions credentials;
    net::HttpClientOptions http = {.proxy = {.from_environment = true}};
    clouds::RetryPolicy retry_policy = {};
  };
  static Result<std::unique_ptr<SignedClient>> create(Options options, Executor& executor,
                                                      Clock& clock);

  Task<Result<std::string>> region(StopToken stop);
  // Returns the URL of the service without a trailing slash.
  Task<Result<std::string>> url(StopToken stop);
  // The last answer, whatever its status. All fields of the request are signed.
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
  std::unique_ptr<CredentialSource> credentials_;  // On the strand, as the region.
  std::string region_;
};

// Tells whether an error's code means that there are too many requests, whatever the status says.
bool is_throttling(std::string_view code);

// Returns AWS's error in XML or JSON if the status isn't a success; not_found for 404.
Result<> check_answer(const net::Response& response);

}  // namespace alloy::aws
