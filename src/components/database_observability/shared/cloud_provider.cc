#include "components/database_observability/shared/cloud_provider.h"

#include "base/text.h"

namespace alloy::database_observability {

Result<CloudPlace> find_cloud_place(const std::optional<CloudArguments>& arguments) {
  if (!arguments) return CloudPlace();
  if (arguments->aws) {
    // An ARN has the form arn:partition:rds:region:account:db:name.
    const auto parts = split(arguments->aws->arn, ':');
    if (parts.size() < 6 || parts[0] != "arn")
      return fail("failed to parse AWS cloud provider ARN: " + quote(arguments->aws->arn));
    return CloudPlace{.provider = "aws",
                      .region = std::string(parts[3]),
                      .account = std::string(parts[4]),
                      .instance = std::string(parts.back())};
  }
  if (arguments->azure)
    return CloudPlace{.provider = "azure",
                      .region = arguments->azure->resource_group,
                      .account = arguments->azure->subscription_id,
                      .instance = arguments->azure->server_name};
  if (arguments->gcp) {
    const auto parts = split(arguments->gcp->connection_name, ':');
    if (parts.size() != 3)
      return fail("connection_name has to be <project>:<region>:<instance>, not " +
                  quote(arguments->gcp->connection_name));
    return CloudPlace{.provider = "gcp",
                      .region = std::string(parts[1]),
                      .account = std::string(parts[0]),
                      .instance = std::string(parts[2])};
  }
  return CloudPlace();
}

}  // namespace alloy::database_observability
