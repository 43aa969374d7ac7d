#include "components/prometheus/exporter/mongodb/driver_uri.h"

#include <vector>

#include <fmt/ranges.h>

#include "base/file.h"
#include "base/text.h"
#include "net/url.h"
#include "text/go_strings.h"

namespace alloy::prometheus::exporter_mongodb {

Result<DriverUri> make_driver_uri(std::string_view uri) {
  // The library would take the rest of the password for a host, and quote that in its errors.
  const std::string_view behind_login = uri.substr(uri.find('@') + 1);
  if (behind_login.substr(0, behind_login.find_first_of("/?")).contains('@'))
    return fail("an @ in the login of mongodb_uri must be written as %40", ErrorKind::invalid);
  const size_t query = uri.find('?');
  if (query == std::string_view::npos) return DriverUri{.text = std::string(uri)};
  std::vector<std::string> options;
  std::string certificate_file;
  std::string key_file;
  for (const std::string_view option : split(uri.substr(query + 1), '&')) {
    const size_t equals = std::min(option.find('='), option.size());
    const std::string name = to_lower(option.substr(0, equals));
    const std::string_view value = option.substr(std::min(equals + 1, option.size()));
    if (name == "sslinsecure") {
      options.push_back(fmt::format("tlsInsecure={}", value));
    } else if (name == "tlscertificatefile") {
      TRY(certificate_file, net::unescape_query(value));
    } else if (name == "tlsprivatekeyfile") {
      TRY(key_file, net::unescape_query(value));
    } else {
      options.emplace_back(option);
    }
  }
  if (certificate_file.empty() != key_file.empty()) {
    return fail("mongodb_uri needs both tlsCertificateFile and tlsPrivateKeyFile, or neither",
                ErrorKind::invalid);
  }
  DriverUri made;
  if (!certificate_file.empty()) {
    TRY(const std::string certificate, read_file(certificate_file));
    TRY(const std::string key, read_file(key_file));
    TRY(made.identity, FileInMemory::create(certificate + "\n" + key));
    options.push_back("tlsCertificateKeyFile=" + net::escape_query(made.identity->path()));
  }
  made.text = fmt::format("{}?{}", uri.substr(0, query), fmt::join(options, "&"));
  return made;
}

}  // namespace alloy::prometheus::exporter_mongodb
