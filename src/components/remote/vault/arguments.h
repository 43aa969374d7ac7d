// The arguments of remote.vault.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/duration.h"
#include "schema/fields.h"
#include "values/secret.h"

namespace alloy::remote::vault {

struct TokenAuth {
  Secret token;

  static constexpr auto schema() {
    return fields(required<&TokenAuth::token>("token", "Token to use."));
  }
};

struct AppRoleAuth {
  std::string role_id;
  Secret secret;
  bool wrapping_token = false;
  std::string mount_path = "approle";

  static constexpr auto schema() {
    using A = AppRoleAuth;
    return fields(
        required<&A::role_id>("role_id", "Id of the role."),
        required<&A::secret>("secret", "Secret id."),
        optional<&A::wrapping_token>("wrapping_token",
                                     "Whether the secret is a token that unwraps the secret id."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
};

struct AwsAuth {
  std::string type = "iam";
  std::string region = "us-east-1";
  std::string role;
  std::string iam_server_id_header;
  std::string ec2_signature_type = "pkcs7";
  std::string mount_path = "aws";

  static constexpr auto schema() {
    using A = AwsAuth;
    return fields(
        required<&A::type>("type", "How to identify the machine: \"ec2\" or \"iam\"."),
        optional<&A::region>("region", "Region of the STS endpoint."),
        optional<&A::role>("role", "Role to log in with."),
        optional<&A::iam_server_id_header>("iam_server_id_header",
                                           "Value of the header X-Vault-AWS-IAM-Server-ID."),
        optional<&A::ec2_signature_type>(
            "ec2_signature_type", "Type of the machine's signature: \"pkcs7\" or \"identity\"."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
  Result<> validate() const;
};

struct AzureAuth {
  std::string role;
  std::string resource_url = "https://management.azure.com/";
  std::string mount_path = "azure";

  static constexpr auto schema() {
    using A = AzureAuth;
    return fields(
        required<&A::role>("role", "Role to log in with."),
        optional<&A::resource_url>("resource_url", "Resource that the machine's token is for."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
};

struct GcpAuth {
  std::string role;
  std::string type = "gce";
  std::string iam_service_account;
  std::string mount_path = "gcp";

  static constexpr auto schema() {
    using A = GcpAuth;
    return fields(
        required<&A::role>("role", "Role to log in with."),
        required<&A::type>("type", "How to identify the machine: \"gce\"."),
        optional<&A::iam_service_account>("iam_service_account",
                                          "Service account for the type \"iam\"."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
  Result<> validate() const;
};

struct KubernetesAuth {
  std::string role;
  std::string service_account_file = "/var/run/secrets/kubernetes.io/serviceaccount/token";
  std::string mount_path = "kubernetes";

  static constexpr auto schema() {
    using A = KubernetesAuth;
    return fields(
        required<&A::role>("role", "Role to log in with."),
        optional<&A::service_account_file>("service_account_file",
                                           "Path of a file with the service account's token."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
};

struct LdapAuth {
  std::string username;
  Secret password;
  std::string mount_path = "ldap";

  static constexpr auto schema() {
    using A = LdapAuth;
    return fields(
        required<&A::username>("username", "Name of the user."),
        required<&A::password>("password", "Password of the user."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
};

struct UserpassAuth {
  std::string username;
  Secret password;
  std::string mount_path = "userpass";

  static constexpr auto schema() {
    using A = UserpassAuth;
    return fields(
        required<&A::username>("username", "Name of the user."),
        required<&A::password>("password", "Password of the user."),
        optional<&A::mount_path>("mount_path", "Path where the authentication method is mounted."));
  }
};

struct CustomAuth {
  std::string path;
  std::map<std::string, Secret> data;
  std::string name_space;

  static constexpr auto schema() {
    using A = CustomAuth;
    return fields(required<&A::path>("path", "Path of the login, such as auth/x/login."),
                  required<&A::data>("data", "Data to send to the login."),
                  optional<&A::name_space>("namespace", "Namespace of the login."));
  }
};

// Exactly one of these authentication methods is set.
struct AuthArguments {
  std::optional<TokenAuth> token;
  std::optional<AppRoleAuth> approle;
  std::optional<AwsAuth> aws;
  std::optional<AzureAuth> azure;
  std::optional<GcpAuth> gcp;
  std::optional<KubernetesAuth> kubernetes;
  std::optional<LdapAuth> ldap;
  std::optional<UserpassAuth> userpass;
  std::optional<CustomAuth> custom;

  static constexpr auto schema() {
    using A = AuthArguments;
    return fields(block<&A::token>("token", "Uses an existing token."),
                  block<&A::approle>("approle", "Logs in with the id and secret of a role."),
                  block<&A::aws>("aws", "Logs in as an AWS machine or role."),
                  block<&A::azure>("azure", "Logs in as an Azure machine."),
                  block<&A::gcp>("gcp", "Logs in as a Google Cloud machine."),
                  block<&A::kubernetes>("kubernetes", "Logs in with a Kubernetes service account."),
                  block<&A::ldap>("ldap", "Logs in with an LDAP user."),
                  block<&A::userpass>("userpass", "Logs in with a user name and password."),
                  block<&A::custom>("custom", "Logs in with any other method."));
  }
};

struct ClientArguments {
  Duration min_retry_wait = 1000ms;
  Duration max_retry_wait = 1500ms;
  int64_t max_retries = 2;
  Duration timeout = 60s;

  static constexpr auto schema() {
    using C = ClientArguments;
    return fields(optional<&C::min_retry_wait>("min_retry_wait", "Delay before the first retry."),
                  optional<&C::max_retry_wait>("max_retry_wait", "Maximum delay between retries."),
                  optional<&C::max_retries>("max_retries", "Maximum number of retries."),
                  optional<&C::timeout>("timeout", "Timeout for a request."));
  }
};

struct Arguments {
  std::string server;
  std::string name_space;
  std::string path;
  std::string key;
  Duration reread_frequency{};
  ClientArguments client_options;
  std::vector<AuthArguments> auth;

  static constexpr auto schema() {
    using A = Arguments;
    return fields(
        required<&A::server>("server", "URL of the server."),
        optional<&A::name_space>("namespace", "Namespace of the secret."),
        required<&A::path>(
            "path", "Path of the secret: its mount and name, or only the mount if `key` is set."),
        optional<&A::key>("key", "Name of the secret within the mount."),
        optional<&A::reread_frequency>("reread_frequency",
                                       "How often to read the secret again; 0 means never."),
        block<&A::client_options>("client_options", "Settings of the HTTP client."),
        one_of<&A::auth>("auth", "How to log in; exactly one of the blocks."));
  }
  Result<> validate() const;
};

struct Exports {
  std::map<std::string, Secret> data;

  static constexpr auto schema() {
    return fields(required<&Exports::data>("data", "Members of the secret that are strings."));
  }
};

// The state of a token or secret for the API.
struct LeaseInfo {
  std::string latest_request_id;
  std::string last_update_time;
  std::string secret_expire_time;
  bool renewable = false;
  std::vector<std::string> warnings;

  static constexpr auto schema() {
    using L = LeaseInfo;
    return fields(required<&L::latest_request_id>("latest_request_id", "Id of the last request."),
                  required<&L::last_update_time>("last_update_time", "Time of the last update."),
                  required<&L::secret_expire_time>("secret_expire_time", "Time when it expires."),
                  required<&L::renewable>("renewable", "Whether it can be renewed."),
                  required<&L::warnings>("warnings", "Warnings of the server."));
  }
};

struct DebugInfo {
  LeaseInfo auth_token;
  LeaseInfo secret;

  static constexpr auto schema() {
    return fields(block<&DebugInfo::auth_token>("auth_token", "State of the token."),
                  block<&DebugInfo::secret>("secret", "State of the secret."));
  }
};

}  // namespace alloy::remote::vault
