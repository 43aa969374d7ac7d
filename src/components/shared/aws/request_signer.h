// Signs requests for AWS with credentials that it keeps fresh.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/executor.h"
#include "components/shared/aws/credentials.h"

namespace alloy::aws {

// The request to sign. Borrowed until sign() has returned.
struct UnsignedRequest {
  std::string_view method;
  std::string_view url;
  const net::Headers& headers;
  std::string_view body;
  // The signature covers these headers. Other headers may change in transit.
  std::span<const std::string_view> covered;
  std::string service;
  std::string region;  // If this is empty, the configured region or the machine's region is used.
};

// The methods may be called from any thread.
class RequestSigner {
 public:
  // The region in `options` may be empty if the EC2 metadata service can supply it.
  static Result<std::shared_ptr<RequestSigner>> create(CredentialOptions options,
                                                       Executor& executor, Clock& clock);

  // Fails while there are no credentials.
  Task<Result<>> check(StopToken stop);
  // Returns the headers that authenticate the request.
  Task<Result<net::Headers>> sign(UnsignedRequest request, StopToken stop);

 private:
  struct Identity {
    Credentials credentials;
    std::string region;
  };

  RequestSigner(std::unique_ptr<CredentialSource> credentials, std::string region,
                AnyExecutor strand, Clock& clock)
      : credentials_(std::move(credentials)),
        strand_(std::move(strand)),
        clock_(clock),
        region_(std::move(region)) {}
  static Task<Result<Identity>> find(RequestSigner* self, bool needs_region, StopToken stop);

  const std::unique_ptr<CredentialSource> credentials_;  // Only used on the strand.
  const AnyExecutor strand_;
  Clock& clock_;
  std::string region_;  // The region is only accessed on the strand.
};

}  // namespace alloy::aws
