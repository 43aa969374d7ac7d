// Converts the users' settings for brokers, groups and authentication to those of librdkafka, for
// all components that talk to Kafka.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "net/http/client/http_client_options.h"

namespace alloy::kafka {

using Settings = std::vector<std::pair<std::string, std::string>>;
using ConsumerSettings = Settings;

// Returns the settings that apply to every consumer.
ConsumerSettings common_settings();

// Returns the common settings plus the brokers and the assignor, which is "range" (the default),
// "roundrobin" or "sticky".
Result<ConsumerSettings> make_settings(const std::vector<std::string>& brokers,
                                       const std::string& assignor);

// Settings for a Kerberos login with credentials from a keytab file.
struct Kerberos {
  std::string service_name;
  std::string realm;
  std::string keytab_file;
  std::string config_file;
};

struct Sasl {
  // The mechanism is PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.
  std::string mechanism;
  std::string user;
  std::string password;
  std::optional<Kerberos> kerberos;  // The mechanism GSSAPI requires these settings.
};

struct Security {
  std::optional<net::TlsClientOptions> tls;
  std::optional<Sasl> sasl;
};
// Adds the TLS and SASL settings, and fails for those that librdkafka doesn't support. It blocks
// briefly to read CA files.
Result<> add_security(const Security& security, Settings& settings);

}  // namespace alloy::kafka
