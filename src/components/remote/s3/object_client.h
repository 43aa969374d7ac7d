// Gets one object from S3 or a store that speaks its protocol.
#pragma once

#include <memory>
#include <string>

#include "base/executor.h"
#include "components/shared/aws/credentials.h"
#include "net/http/client/http_client.h"
#include "schema/fields.h"
#include "values/secret.h"

namespace alloy::remote::s3 {

struct ClientArguments {
  std::string key;
  Secret secret;
  std::string endpoint;
  bool disable_ssl = false;
  bool use_path_style = false;
  std::string region;
  std::string signing_region;

  static constexpr auto schema() {
    using C = ClientArguments;
    return fields(
        optional<&C::key>(
            "key", "Access key; by default, the credentials are found as AWS's own tools do."),
        optional<&C::secret>("secret", "The secret key."),
        optional<&C::endpoint>("endpoint", "URL of another store than AWS."),
        optional<&C::disable_ssl>("disable_ssl", "Whether to accept any certificate of the store."),
        optional<&C::use_path_style>(
            "use_path_style",
            "Whether the bucket is part of the URL's path instead of the host name."),
        optional<&C::region>("region", "Region of the bucket."),
        optional<&C::signing_region>("signing_region",
                                     "Region for signing requests to the endpoint."));
  }
};

struct ObjectPath {
  std::string bucket;
  std::string key;
};

// Parses "s3://bucket/dir/key".
Result<ObjectPath> parse_object_path(std::string_view path);

// Returns the URL of an object. The bucket is part of the host name if possible.
std::string object_url(const ObjectPath& path, const ClientArguments& arguments);

// All methods must be called on the same strand.
class ObjectClient {
 public:
  static Result<std::unique_ptr<ObjectClient>> create(ObjectPath path, ClientArguments arguments,
                                                      Executor& executor, Clock& clock);
  // Retries transient failures a few times.
  Task<Result<std::string>> get(StopToken stop);

 private:
  ObjectClient(ObjectPath path, ClientArguments arguments, Clock& clock)
      : path_(std::move(path)), arguments_(std::move(arguments)), clock_(clock) {}
  std::string_view signing_region() const;
  Task<Result<net::Response>> ask(StopToken stop);

  const ObjectPath path_;
  ClientArguments arguments_;
  Clock& clock_;
  std::unique_ptr<net::HttpClient> client_;
  std::unique_ptr<aws::CredentialSource> credentials_;
};

}  // namespace alloy::remote::s3
