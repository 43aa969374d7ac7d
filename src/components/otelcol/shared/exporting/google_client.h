// Calls services of Google Cloud by gRPC, with the credentials that Google's own clients find.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/shared/cloud_tokens/google.h"
#include "net/grpc/client.h"
#include "signals/delivery.h"

namespace alloy::otelcol {

struct GoogleClientOptions {
  std::string endpoint;    // "pubsub.googleapis.com:443"
  bool is_plain = false;   // Without TLS and credentials, as emulators want it.
  std::string user_agent;  // "{{version}}" in it becomes that of this program.
  std::string scope = "https://www.googleapis.com/auth/cloud-platform";
  // A service account to speak for, if the credentials may.
  std::string impersonated = {};
  std::vector<std::string> delegates = {};
  std::string quota_project = {};  // Whose quota is used; empty: that of the credentials.
  net::grpc::Compression compression = net::grpc::Compression::none;
  size_t message_bytes_max = 4 << 20;  // The limit for responses.
  net::grpc::ClientKeepalive keepalive = {};
};

class GoogleClient {
 public:
  static Result<std::shared_ptr<GoogleClient>> create(GoogleClientOptions options,
                                                      const Options& component);

  // From any strand. A failure to get credentials is a status, too.
  Task<net::grpc::Response> call(std::string method, std::string_view message, Duration timeout,
                                 StopToken stop);
  // Returns the metadata for streaming calls. Fails without credentials.
  Task<Result<net::Headers>> metadata(StopToken stop);
  net::grpc::Client& grpc() { return *client_; }

 private:
  std::shared_ptr<net::grpc::Client> client_;
  std::shared_ptr<cloud_tokens::TokenSource> tokens_;  // Null: none are needed.
  std::string quota_project_;
};

// The project of the credentials: as GOOGLE_CLOUD_PROJECT says, the file that
// GOOGLE_APPLICATION_CREDENTIALS names, or the machine if it is Google's.
Task<Result<std::string>> find_google_project(std::shared_ptr<clouds::CloudContext> cloud_context,
                                              StopToken stop);

}  // namespace alloy::otelcol
