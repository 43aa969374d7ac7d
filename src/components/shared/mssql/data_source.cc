#include "components/shared/mssql/data_source.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/formats/stray_password.h"
#include "net/socket/dial.h"
#include "net/url.h"
#include "text/go_strings.h"

namespace alloy::mssql {
namespace {

constexpr uint16_t port_usual = 1433;

Result<> read_parameter(std::string_view name, const std::string& value, DataSource& out) {
  const std::string key = to_lower(name);
  if (key == "database") {
    out.database = value;
  } else if (key == "user id") {
    out.user = value;
  } else if (key == "password") {
    out.password = value;
  } else if (key == "app name") {
    out.application = value;
  } else if (key == "applicationintent") {
    out.is_read_only = to_lower(value) == "readonly";
  } else if (key == "certificate" || key == "servercertificate" || key == "hostnameincertificate") {
    out.names_certificate = true;
  } else if (key == "trustservercertificate") {
    const std::string said = to_lower(value);
    out.trusts_server = said == "true" || said == "1" || said == "t" || said == "yes";
  } else if (key == "encrypt") {
    const std::string wanted = to_lower(value);
    if (wanted == "strict")
      return fail("encrypt=strict isn't supported; encrypt=true encrypts everything, too",
                  ErrorKind::invalid);
    if (wanted == "true" || wanted == "1" || wanted == "t" || wanted == "yes" ||
        wanted == "mandatory" || wanted == "required")
      out.encryption = DataSource::Encryption::everything;
  }
  return {};  // Other parameters only tune Go's driver and are ignored.
}

// Quotes a value for an ODBC connection string. Within braces, only "}" needs escaping.
std::string braced(std::string_view text) {
  std::string result = "{";
  for (const char c : text) {
    result += c;
    if (c == '}') result += c;
  }
  return result + "}";
}

// Until it is connected, FreeTDS takes all text for Latin-1, whatever ClientCharset says
// (odbc_mb2utf() in its source). Characters that Latin-1 doesn't have stay as they are.
std::string as_latin1(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool has_two_bytes = (text[i] == '\xc2' || text[i] == '\xc3') && i + 1 < text.size();
    if (has_two_bytes) {
      result += static_cast<char>((text[i] & 0x03) << 6 | (text[i + 1] & 0x3f));
      ++i;
    } else {
      result += text[i];
    }
  }
  return result;
}

}  // namespace

Result<DataSource> DataSource::parse(std::string_view text) {
  const auto url = net::parse_url(without_stray_host(text));
  if (!url)  // The parser's error is dropped, because it would show the password.
    return fail("failed to parse connection_string: it is no URL", ErrorKind::invalid);
  if (url->scheme != "sqlserver")
    return fail("scheme of provided connection_string URL must be sqlserver", ErrorKind::invalid);
  DataSource source;
  source.address = url->host;
  source.user = url->user;
  source.password = url->password.value_or("");
  source.server_instance = url->path.starts_with('/') ? url->path.substr(1) : url->path;
  TRY(const net::HostPort place,
      net::split_host_port(url->host, source.server_instance.empty() ? port_usual : 0));
  source.host = place.host.empty() ? "localhost" : place.host;
  source.port = place.port;
  for (const auto& [name, value] : net::parse_query(url->query))
    TRY(read_parameter(name, value, source));
  for (std::string* name :
       {&source.address, &source.host, &source.server_instance, &source.user, &source.database})
    *name = without_stray_password(*name);
  return source;
}

bool DataSource::expects_verification() const {
  if (trusts_server) return !*trusts_server;
  return names_certificate || encryption == Encryption::everything;
}

void warn_if_unverified(const DataSource& source, const Logger& logger) {
  if (!source.expects_verification()) return;
  logger.warn(
      "the connection string can't make the driver verify the server's certificate: unless "
      "freetds.conf names a `ca file`, whoever answers at this address gets the password",
      {{"server", source.address}});
}

std::string DataSource::connection_string() const {
  std::string server = host;
  if (port == 0 && !server_instance.empty()) server += "\\" + server_instance;
  std::string result = fmt::format(
      "DRIVER=FreeTDS;SERVER={};TDS_Version=7.4;ClientCharset=UTF-8;APP={};Encryption={}",
      braced(server), braced(application),
      encryption == Encryption::everything ? "require" : "request");
  if (port != 0) result += fmt::format(";PORT={}", port);
  if (!database.empty()) result += ";DATABASE=" + braced(database);
  if (is_read_only) result += ";ApplicationIntent=ReadOnly";
  return as_latin1(fmt::format("{};UID={};PWD={}", result, braced(user), braced(password)));
}

bool DataSource::has_login_beyond_latin1() const {
  constexpr unsigned char first_byte_of_u0100 = 0xc4;
  return std::ranges::any_of(user + password + database, [](char c) {
    return static_cast<unsigned char>(c) >= first_byte_of_u0100;
  });
}

}  // namespace alloy::mssql
