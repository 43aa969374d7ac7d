#include "components/shared/mysql/data_source.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/formats/stray_password.h"
#include "net/url.h"
#include "text/go_strings.h"

namespace alloy::mysql {
namespace {

// Options that only affect Go's driver.
constexpr auto ignored = std::to_array<std::string_view>({"allowAllFiles",
                                                          "allowFallbackToPlaintext",
                                                          "charset",
                                                          "checkConnLiveness",
                                                          "clientFoundRows",
                                                          "collation",
                                                          "columnsWithAlias",
                                                          "compress",
                                                          "connectionAttributes",
                                                          "interpolateParams",
                                                          "loc",
                                                          "maxAllowedPacket",
                                                          "multiStatements",
                                                          "parseTime",
                                                          "readTimeout",
                                                          "rejectReadOnly",
                                                          "serverPubKey",
                                                          "timeTruncate",
                                                          "timeout",
                                                          "writeTimeout"});

bool is_yes(std::string_view value) { return value == "1" || to_lower(value) == "true"; }

Result<> read_parameter(std::string_view name, std::string value, DataSource& out) {
  if (name == "tls") {
    if (is_yes(value)) {
      out.tls = DataSource::Tls::verified;
    } else if (value == "skip-verify") {
      out.tls = DataSource::Tls::unverified;
    } else if (value == "preferred") {
      out.tls = DataSource::Tls::preferred;
    } else if (to_lower(value) != "false" && value != "0") {
      return fail("invalid value / unknown config name: " + value, ErrorKind::invalid);
    }
  } else if (name == "allowCleartextPasswords") {
    out.allows_cleartext = is_yes(value);
  } else if (name == "allowNativePasswords") {
    out.allows_native_passwords = is_yes(value);
  } else if (name == "allowOldPasswords") {
    out.allows_old_passwords = is_yes(value);
  } else if (!contains(ignored, name)) {
    out.variables.insert_or_assign(std::string(name), std::move(value));
  }
  return {};
}

}  // namespace

Result<DataSource> DataSource::parse(std::string_view text) {
  DataSource source;
  const size_t slash = text.rfind('/');
  if (slash == text.npos)
    return fail("invalid DSN: missing the slash separating the database name", ErrorKind::invalid);
  const std::string before_database = without_stray_host(text.substr(0, slash));
  std::string_view place = before_database;
  std::string_view rest = text.substr(slash + 1);
  const size_t at = place.rfind('@');  // The password may contain "@" too.
  if (at != place.npos) {
    const std::string_view who = place.substr(0, at);
    const size_t colon = who.find(':');
    source.user = who.substr(0, colon);
    if (colon != who.npos) source.password = who.substr(colon + 1);
    place.remove_prefix(at + 1);
  }
  const size_t open = place.find('(');
  if (open != place.npos) {
    if (!place.ends_with(')'))
      return fail("invalid DSN: network address not terminated (missing closing brace)",
                  ErrorKind::invalid);
    if (open > 0) source.network = place.substr(0, open);
    source.address = place.substr(open + 1, place.size() - open - 2);
  } else if (!place.empty()) {
    source.network = place;
    if (place == "unix") source.address = "/tmp/mysql.sock";
  }
  for (std::string* name : {&source.user, &source.network, &source.address})
    *name = without_stray_password(*name);
  if (source.network == "tcp" && !source.address.contains(':')) source.address += ":3306";
  if (source.network != "tcp" && source.network != "unix")
    return fail("invalid DSN: default addr for network '" + source.network + "' unknown",
                ErrorKind::invalid);
  const size_t query = rest.find('?');
  // In the database name, "+" isn't a space, and a "%" that begins no escape is literal.
  const std::string database = without_stray_password(rest.substr(0, query));
  source.database = net::unescape_query(replace_text(database, "+", "%2B", -1)).value_or(database);
  if (query == rest.npos) return source;
  bool may_fall_back = false;
  for (auto& [name, value] : net::parse_query(rest.substr(query + 1))) {
    if (name == "allowFallbackToPlaintext") may_fall_back = is_yes(value);
    TRY(read_parameter(name, std::move(value), source));
  }
  if (may_fall_back && source.tls == Tls::unverified) source.tls = Tls::preferred;
  return source;
}

std::string DataSource::instance() const {
  return fmt::format("{}({})/{}", network, address, database);
}

}  // namespace alloy::mysql
