// Describes the cloud provider that hosts a database, for its labels.
#pragma once

#include <optional>
#include <string>

#include "schema/fields.h"

namespace alloy::database_observability {

struct AwsArguments {
  std::string arn;

  static constexpr auto schema() {
    return fields(required<&AwsArguments::arn>("arn", "ARN of the database."));
  }
};

struct AzureArguments {
  std::string subscription_id;
  std::string resource_group;
  std::string server_name;

  static constexpr auto schema() {
    using T = AzureArguments;
    return fields(required<&T::subscription_id>("subscription_id", "Id of the subscription."),
                  required<&T::resource_group>(
                      "resource_group",
                      "Name of the resource group, which becomes the label provider_region."),
                  optional<&T::server_name>("server_name", "Name of the server."));
  }
};

struct GcpArguments {
  std::string connection_name;

  static constexpr auto schema() {
    return fields(required<&GcpArguments::connection_name>(
        "connection_name", "Connection name of the instance: <project>:<region>:<name>."));
  }
};

struct CloudArguments {
  std::optional<AwsArguments> aws;
  std::optional<AzureArguments> azure;
  std::optional<GcpArguments> gcp;

  static constexpr auto schema() {
    using T = CloudArguments;
    return fields(block<&T::aws>("aws", "A database in AWS."),
                  block<&T::azure>("azure", "A database in Azure."),
                  block<&T::gcp>("gcp", "A database in Google Cloud."));
  }
};

struct CloudPlace {
  std::string provider;  // Empty if no cloud is configured.
  std::string region;
  std::string account;
  std::string instance;
};
Result<CloudPlace> find_cloud_place(const std::optional<CloudArguments>& arguments);

}  // namespace alloy::database_observability
