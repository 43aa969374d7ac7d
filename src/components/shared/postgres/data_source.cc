#include "components/shared/postgres/data_source.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <unistd.h>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/formats/stray_password.h"
#include "base/text.h"
#include "net/url.h"

namespace alloy::postgres {
namespace {

constexpr auto libpq_keywords = std::to_array<std::string_view>({"application_name",
                                                                 "channel_binding",
                                                                 "client_encoding",
                                                                 "connect_timeout",
                                                                 "dbname",
                                                                 "fallback_application_name",
                                                                 "gssencmode",
                                                                 "gsslib",
                                                                 "host",
                                                                 "hostaddr",
                                                                 "keepalives",
                                                                 "keepalives_count",
                                                                 "keepalives_idle",
                                                                 "keepalives_interval",
                                                                 "krbsrvname",
                                                                 "options",
                                                                 "passfile",
                                                                 "password",
                                                                 "port",
                                                                 "replication",
                                                                 "requirepeer",
                                                                 "service",
                                                                 "ssl_max_protocol_version",
                                                                 "ssl_min_protocol_version",
                                                                 "sslcert",
                                                                 "sslcompression",
                                                                 "sslcrl",
                                                                 "sslcrldir",
                                                                 "sslkey",
                                                                 "sslmode",
                                                                 "sslpassword",
                                                                 "sslrootcert",
                                                                 "sslsni",
                                                                 "target_session_attrs",
                                                                 "tcp_user_timeout",
                                                                 "user"});

// Options that only another client library knows and that have no meaning here.
constexpr auto ignored =
    std::to_array<std::string_view>({"binary_parameters", "disable_prepared_binary_result"});

constexpr std::string_view blanks = " \t\r\n\f\v";

// Consumes a plain or single-quoted value at the start of `text`, and resolves backslash escapes.
Result<std::string> take_value(std::string_view& text) {
  const bool is_quoted = text.starts_with('\'');
  if (is_quoted) text.remove_prefix(1);
  std::string value;
  while (!text.empty()) {
    const char c = text.front();
    if (is_quoted ? c == '\'' : blanks.contains(c)) break;
    text.remove_prefix(1);
    if (c == '\\' && !text.empty()) {
      value += text.front();
      text.remove_prefix(1);
    } else {
      value += c;
    }
  }
  if (!is_quoted) return value;
  if (text.empty()) return fail("unterminated quoted string literal", ErrorKind::invalid);
  text.remove_prefix(1);
  return value;
}

}  // namespace

void DataSource::set(std::string_view keyword, std::string value) {
  if (contains(ignored, keyword)) return;
  if (keyword == "database") keyword = "dbname";  // Go's driver accepts both.
  if (contains(libpq_keywords, keyword)) {
    if (!keyword.ends_with("password") && keyword != "options")
      value = without_stray_password(value);
    options_.insert_or_assign(std::string(keyword), std::move(value));
    return;
  }
  // Any other keyword is passed to the server as a session setting.
  std::string escaped;
  for (const char c : value) {
    if (c == ' ' || c == '\\') escaped += '\\';
    escaped += c;
  }
  std::string& all = options_["options"];
  if (!all.empty()) all += ' ';
  all += fmt::format("-c {}={}", keyword, escaped);
}

Result<DataSource> DataSource::parse(std::string_view text) {
  DataSource source;
  // A text from a file usually ends with a line break.
  text = trim(text, "\r\n");
  if (text.starts_with("postgresql://") || text.starts_with("postgres://")) {
    const auto url = net::parse_url(without_stray_host(text));
    if (!url) return fail("the URL can't be read", ErrorKind::invalid);
    if (!url->host_name().empty()) source.set("host", url->host_name());
    if (!url->port().empty()) source.set("port", url->port());
    if (!url->user.empty()) source.set("user", url->user);
    if (url->password) source.set("password", *url->password);
    if (url->path.size() > 1) source.set("dbname", url->path.substr(1));
    for (auto& [name, value] : net::parse_query(url->query)) source.set(name, std::move(value));
  } else {
    const size_t scheme = text.find("://");
    // The error only quotes a plain scheme, since other text before "://" may contain a password.
    const bool has_scheme = scheme != text.npos && text.find_first_of("=:@ \t\r\n") == scheme;
    if (scheme != text.npos || !text.contains('='))
      return fail(
          fmt::format("invalid connection protocol: {}", has_scheme ? text.substr(0, scheme) : ""),
          ErrorKind::invalid);
    while (true) {
      text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
      if (text.empty()) break;
      const size_t end = text.find('=');
      if (end == text.npos) return fail("missing \"=\" after a keyword", ErrorKind::invalid);
      std::string_view keyword = text.substr(0, end);
      keyword = keyword.substr(0, keyword.find_first_of(blanks));
      text.remove_prefix(end + 1);
      text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
      TRY(std::string value, take_value(text));
      source.set(keyword, std::move(value));
    }
  }
  // A password is never sent unencrypted over the network unless the user allows it.
  if (!source.options_.contains("sslmode") && std::getenv("PGSSLMODE") == nullptr)
    source.options_["sslmode"] =
        source.setting("sslrootcert", "PGSSLROOTCERT") == "system" ? "verify-full" : "require";
  return source;
}

std::string_view DataSource::get(std::string_view keyword) const {
  const auto found = options_.find(keyword);
  return found == options_.end() ? std::string_view() : std::string_view(found->second);
}

std::string DataSource::setting(std::string_view keyword, const char* variable) const {
  if (!get(keyword).empty()) return std::string(get(keyword));
  const char* value = std::getenv(variable);
  return value != nullptr ? value : "";
}

std::string DataSource::ca_certificates() const {
  // A service definition may name the CA file, and only libpq reads those definitions.
  const bool has_service = !setting("service", "PGSERVICE").empty();
  std::string named = setting("sslrootcert", "PGSSLROOTCERT");
  const std::string mode = setting("sslmode", "PGSSLMODE");
  if (mode == "disable") return {};
  if (!named.empty() || has_service) return named;
  const char* home = std::getenv("HOME");
  std::string own = fmt::format("{}/.postgresql/root.crt", home != nullptr ? home : "");
  if (::access(own.c_str(), F_OK) == 0) return own;
  return mode.starts_with("verify-") ? "system" : "";
}

DataSource::Options DataSource::connection_options() const {
  Options options = options_;
  // Without this option, the server would use the encoding of the database.
  options["client_encoding"] = "UTF8";
  // The default host is localhost, where libpq would use a Unix socket. A service may name the
  // host.
  const bool is_named_elsewhere =
      !get("hostaddr").empty() || !get("service").empty() ||
      std::ranges::any_of(std::to_array({"PGHOST", "PGHOSTADDR", "PGSERVICE"}),
                          [](const char* name) {
                            const char* value = std::getenv(name);
                            return value != nullptr && *value != '\0';
                          });
  if (get("host").empty() && !is_named_elsewhere) options["host"] = "localhost";
  return options;
}

std::string DataSource::instance() const {
  std::string server(get("host"));
  std::string port(get("port"));
  if (server.empty()) {
    server = "localhost";
    port = "5432";
  }
  if (!port.empty()) server += ":" + port;
  return fmt::format("postgresql://{}/{}", server, get("dbname"));
}

std::string DataSource::server() const {
  const std::string_view host = get("host");
  const std::string_view port = get("port");
  return fmt::format("{}:{}", host.empty() ? "localhost" : host, port.empty() ? "5432" : port);
}

DataSource DataSource::with_database(std::string name) const {
  DataSource other = *this;
  other.options_.insert_or_assign("dbname", std::move(name));
  return other;
}

}  // namespace alloy::postgres
