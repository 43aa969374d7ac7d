#include "components/shared/kafka/configuration.h"

#include <array>

#include <fmt/format.h>

namespace alloy::kafka {
namespace {

// These librdkafka versions (0xMMmmrrxx) fixed SCRAM logins and certificate chains in PEM strings,
// according to its change log.
constexpr int first_with_right_scram = 0x02060100;
constexpr int first_with_chains_in_text = 0x02080000;

bool is_chain(std::string_view pem) { return pem.find("-----BEGIN") != pem.rfind("-----BEGIN"); }

int verify_certificate(rd_kafka_t*, const char*, int32_t, int* problem, int, const char*, size_t,
                       char*, size_t, void*) {
  return accept_chain_result(problem) ? 1 : 0;
}

}  // namespace

bool accept_chain_result(int* problem) {
  // This is X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT. OpenSSL reports it only for a chain that has
  // reached a trusted certificate which isn't a root. Go trusts every certificate in the file.
  constexpr int ends_at_trusted_intermediate = 2;
  if (*problem == ends_at_trusted_intermediate) *problem = 0;
  return *problem == 0;
}

std::string explained(std::string_view message, int version) {
  if (version >= first_with_right_scram || !message.contains("invalid credentials") ||
      !message.contains("SCRAM"))
    return std::string(message);
  return fmt::format(
      "{}. The password may be right: the installed librdkafka {}.{}.{} can't log in to Kafka 4 "
      "with SCRAM. Install version 2.6.1 or later, or use PLAIN over TLS",
      message, version >> 24, (version >> 16) & 0xff, (version >> 8) & 0xff);
}

Result<Configuration> Configuration::create(const Settings& settings) {
  TRY(load_library());
  Configuration made;
  made.configuration_ = {library().conf_new(), library().conf_destroy};
  // Load balancers silently drop idle connections; Azure's does so after four minutes.
  TRY(made.set("socket.keepalive.enable", "true"));
  // An unanswered request ends its connection after this time.
  TRY(made.set("socket.timeout.ms", "30000"));
  library().conf_set_ssl_cert_verify_cb(made.get(), verify_certificate);
  for (const auto& [name, value] : settings) {
    const bool needs_file = name == "ssl.certificate.pem" && is_chain(value) &&
                            library().version() < first_with_chains_in_text;
    if (needs_file) {
      TRY(made.certificates_, FileInMemory::create(value));
      TRY(made.set("ssl.certificate.location", made.certificates_->path()));
    } else {
      TRY(made.set(name, value));
    }
  }
  return made;
}

Result<> Configuration::set(const std::string& name, const std::string& value) {
  std::array<char, 512> why{};
  if (library().conf_set(get(), name.c_str(), value.c_str(), why.data(), why.size()) ==
      RD_KAFKA_CONF_OK)
    return {};
  return fail(why.data(), ErrorKind::invalid);
}

Result<rd_kafka_t*> Configuration::make_client(rd_kafka_type_t type) {
  std::array<char, 512> why{};
  rd_kafka_conf_t* const given = configuration_.release();
  if (rd_kafka_t* client = library().make(type, given, why.data(), why.size())) return client;
  configuration_.reset(given);  // librdkafka only takes ownership on success.
  return fail(why.data(), ErrorKind::invalid);
}

}  // namespace alloy::kafka
