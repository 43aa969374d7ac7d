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

// Brokers, the way partitions are assigned ("range", "roundrobin", "sticky"; empty: range), and
// the common settings.
Result<ConsumerSettings> make_settings(const std::vector<std::string>& brokers,
                                       const std::string& assignor);

// The credentials are in a keytab.
struct Kerberos {
  std::string service_name;
  std::string realm;
  std::string keytab_file;
  std::string config_file;
};

struct Sasl {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI.
  std::string user;
  std::string password;
  std::optional<Kerberos> kerberos;  // For GSSAPI.
};

struct Security {
  std::optional<net::TlsClientOptions> tls;
  std::optional<Sasl> sasl;
};
// Fails for what the library can't do. Reads small files immediately.
Result<> add_security(const Security& security, Settings& settings);

}  // namespace alloy::kafka
