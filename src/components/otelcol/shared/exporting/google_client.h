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
  std::string endpoint;    // The API's address, such as "pubsub.googleapis.com:443".
  bool is_plain = false;   // Emulators need calls without TLS and credentials.
  std::string user_agent;  // "{{version}}" is replaced by this program's version.
  std::string scope = "https://www.googleapis.com/auth/cloud-platform";
  // The service account to impersonate, if the credentials permit that.
  std::string impersonated = {};
  std::vector<std::string> delegates = {};
  std::string quota_project = {};  // If empty, the credentials' quota is used.
  net::grpc::Compression compression = net::grpc::Compression::none;
  size_t message_bytes_max = 4 << 20;  // The limit for responses.
  net::grpc::ClientKeepalive keepalive = {};
};

class GoogleClient {
 public:
  static Result<std::shared_ptr<GoogleClient>> create(GoogleClientOptions options,
                                                      const Options& component);

  // May be called from any strand. A failure to get credentials is returned as a gRPC status.
  Task<net::grpc::Response> call(std::string method, std::string_view message, Duration timeout,
                                 StopToken stop);
  // Returns the metadata for streaming calls. Fails without credentials.
  Task<Result<net::Headers>> metadata(StopToken stop);
  net::grpc::Client& grpc() { return *client_; }

 private:
  std::shared_ptr<net::grpc::Client> client_;
  std::shared_ptr<cloud_tokens::TokenSource> tokens_;  // Null if no credentials are needed.
  std::string quota_project_;
};

// Finds the Google Cloud project in GOOGLE_CLOUD_PROJECT, in the file that
// GOOGLE_APPLICATION_CREDENTIALS names, or by asking the machine if it runs at Google.
Task<Result<std::string>> find_google_project(std::shared_ptr<clouds::CloudContext> cloud_context,
                                              StopToken stop);

}  // namespace alloy::otelcol
