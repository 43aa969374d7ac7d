// The common part of the discovery components for AWS: arguments and signed requests.
#pragma once

#include "components/discovery/shared/http_refresh.h"
#include "components/shared/aws/credentials.h"

namespace alloy::discovery {

// The arguments with the address and the credentials.
struct AwsPlace {
  std::string endpoint;
  std::string region;
  std::string access_key;
  Secret secret_key;
  std::string profile;
  std::string role_arn;
  // The following arguments aren't in every component, or are at another place in its schema.
  std::string external_id = {};
  HttpClientArguments client = {};

  static constexpr auto schema() {
    using T = AwsPlace;
    return fields(
        optional<&T::endpoint>("endpoint", "Endpoint to use instead of the region's."),
        optional<&T::region>("region", "Region; by default, from the environment or the machine."),
        optional<&T::access_key>("access_key", "Access key."),
        optional<&T::secret_key>("secret_key", "Secret key."),
        optional<&T::profile>("profile", "Profile in the files in ~/.aws."),
        optional<&T::role_arn>("role_arn", "Role to assume."));
  }
};

// Fills in the region from the environment or the profile; it may stay empty on a machine of AWS's,
// which can be asked later. `what` begins the error: "EC2 SD configuration".
Result<> complete_region(std::string& region, const std::string& profile, std::string_view what);

// AwsApi signs this request before it sends it.
struct AwsRequest {
  std::string method = "POST";
  std::string target = "/";  // The escaped path and query.
  net::Headers headers = {};
  std::string body = {};
};

class AwsApi {
 public:
  // `service` is "ec2", for the usual endpoint and the signature.
  static Result<AwsApi> create(AwsPlace place, std::string service,
                               const DiscoveryContext& context);

  // Returns the body of the answer, or what AWS says is wrong. Failures that may pass are tried
  // again.
  Task<Result<std::string>> send(AwsRequest request, StopToken stop);
  const std::string& region() const { return place_.region; }

 private:
  Task<Result<net::Response>> ask(AwsRequest request, StopToken stop);

  AwsApi(AwsPlace place, std::string service, const DiscoveryContext& context)
      : place_(std::move(place)), service_(std::move(service)), context_(&context) {}

  AwsPlace place_;
  std::string service_;
  const DiscoveryContext* context_;
  ClientPointer client_;
  std::unique_ptr<aws::CredentialSource> credentials_;
};

// The discoverers behind discovery.ec2, discovery.lightsail and discovery.aws.
struct Ec2Filter {
  std::string name;
  std::vector<std::string> values;

  static constexpr auto schema() {
    using T = Ec2Filter;
    return fields(required<&T::name>("name", "Name of the filter."),
                  required<&T::values>("values", "Accepted values."));
  }
};

struct Ec2Options {
  Duration refresh_interval = 1min;
  int port = 80;
  std::vector<Ec2Filter> filters;
};
Result<std::unique_ptr<Discoverer>> make_ec2(AwsPlace place, Ec2Options options,
                                             const DiscoveryContext& context);
Result<std::unique_ptr<Discoverer>> make_lightsail(AwsPlace place, Duration refresh_interval,
                                                   int port, const DiscoveryContext& context);

}  // namespace alloy::discovery
