// The Kafka arguments of OpenTelemetry components: credentials, and requests for topics.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/auth.h"
#include "schema/fields.h"
#include "values/secret.h"

namespace alloy::otelcol {

struct KafkaPlaintextArguments {
  std::string username;
  Secret password;

  static constexpr auto schema() {
    using T = KafkaPlaintextArguments;
    return fields(required<&T::username>("username", "User name."),
                  required<&T::password>("password", "Password."));
  }
  bool operator==(const KafkaPlaintextArguments&) const = default;
};

struct KafkaAwsMskArguments {
  std::string region;

  static constexpr auto schema() {
    return fields(required<&KafkaAwsMskArguments::region>("region", "Region of the cluster."));
  }
  bool operator==(const KafkaAwsMskArguments&) const = default;
};

struct KafkaSaslArguments {
  std::string username;
  Secret password;
  std::string mechanism;
  int64_t version = 0;
  std::optional<KafkaAwsMskArguments> aws_msk;
  AuthHandlerPointer oauthbearer_token_source = {};

  static constexpr auto schema() {
    using T = KafkaSaslArguments;
    return fields(
        required<&T::username>("username", "User name."),
        required<&T::password>("password", "Password."),
        required<&T::mechanism>(
            "mechanism",
            "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM_OAUTHBEARER."),
        optional<&T::version>("version", "Version of the SASL handshake.")
            .ignored("Brokers report the versions that they support."),
        block<&T::aws_msk>("aws_msk", "Settings for AWS_MSK_IAM_OAUTHBEARER."),
        optional<&T::oauthbearer_token_source>(
            "oauthbearer_token_source",
            "Handler of the otelcol.auth component that has the tokens for OAUTHBEARER.")
            .ours());
  }
  bool operator==(const KafkaSaslArguments&) const = default;
};

struct KafkaKerberosArguments {
  std::string service_name;
  std::string realm;
  bool use_keytab = false;
  std::string username;
  Secret password;
  std::string config_file;
  std::string keytab_file;
  bool disable_fast_negotiation = false;

  static constexpr auto schema() {
    using T = KafkaKerberosArguments;
    return fields(
        optional<&T::service_name>("service_name", "Kerberos service name of the brokers."),
        optional<&T::realm>("realm", "Kerberos realm."),
        optional<&T::use_keytab>("use_keytab", "Whether the credentials are in a keytab."),
        required<&T::username>("username", "Principal without the realm."),
        optional<&T::password>("password", "Password of the principal.")
            .refused("Kerberos needs a keytab: set use_keytab and keytab_file."),
        optional<&T::config_file>("config_file", "Path of the Kerberos configuration."),
        optional<&T::keytab_file>("keytab_file", "Path of the keytab."),
        optional<&T::disable_fast_negotiation>("disable_fast_negotiation",
                                               "Whether to disable FAST in Kerberos.")
            .ignored("The configuration of Kerberos decides."));
  }
  bool operator==(const KafkaKerberosArguments&) const = default;
};

struct KafkaAuthenticationArguments {
  std::optional<KafkaPlaintextArguments> plaintext;
  std::optional<KafkaSaslArguments> sasl;
  std::optional<TlsClientArguments> tls;
  std::optional<KafkaKerberosArguments> kerberos;

  static constexpr auto schema() {
    using T = KafkaAuthenticationArguments;
    return fields(block<&T::plaintext>("plaintext", "Authenticates with a user name and password."),
                  block<&T::sasl>("sasl", "Authenticates with SASL."),
                  block<&T::tls>("tls", "TLS settings."),
                  block<&T::kerberos>("kerberos", "Authenticates with Kerberos."));
  }
  bool operator==(const KafkaAuthenticationArguments&) const = default;
};

struct KafkaMetadataRetryArguments {
  int64_t max_retries = 3;
  Duration backoff = 250ms;

  static constexpr auto schema() {
    using T = KafkaMetadataRetryArguments;
    return fields(optional<&T::max_retries>("max_retries", "Number of retries.")
                      .ignored("Requests are retried until they succeed."),
                  optional<&T::backoff>("backoff", "Delay before a retry."));
  }
  bool operator==(const KafkaMetadataRetryArguments&) const = default;
};

struct KafkaMetadataArguments {
  bool full = true;
  Duration refresh_interval = 10min;
  std::optional<KafkaMetadataRetryArguments> retry;

  static constexpr auto schema() {
    using T = KafkaMetadataArguments;
    return fields(
        optional<&T::full>("full", "Whether to request all topics."),
        optional<&T::refresh_interval>("refresh_interval", "How often to request the topics."),
        block<&T::retry>("retry", "Retries of failed requests."));
  }
  bool operator==(const KafkaMetadataArguments&) const = default;
};

}  // namespace alloy::otelcol
