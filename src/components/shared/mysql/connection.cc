#include "components/shared/mysql/connection.h"

#include <mariadb/errmsg.h>
#include <mariadb/mysql.h>
#include <poll.h>
#include <sys/socket.h>
#include <thread>

#include <fmt/format.h>

#include "base/system/dynamic_library.h"
#include "components/shared/sql/authority_file.h"
#include "net/socket/dial.h"
#include "net/socket/dns.h"
#include "net/tls/tls_names.h"

namespace alloy::mysql {
namespace {

// Each member is the function mysql_<name> of the dynamically loaded client library.
struct Library {
  const DynamicLibrary& file;

  decltype(&mysql_close) close = file["mysql_close"];
  decltype(&mysql_errno) errno_of = file["mysql_errno"];
  decltype(&mysql_error) error = file["mysql_error"];
  decltype(&mysql_fetch_fields) fetch_fields = file["mysql_fetch_fields"];
  decltype(&mysql_fetch_lengths) fetch_lengths = file["mysql_fetch_lengths"];
  decltype(&mysql_fetch_row) fetch_row = file["mysql_fetch_row"];
  decltype(&mysql_field_count) field_count = file["mysql_field_count"];
  decltype(&mysql_free_result) free_result = file["mysql_free_result"];
  decltype(&mysql_get_ssl_cipher) get_cipher = file["mysql_get_ssl_cipher"];
  decltype(&mysql_get_socket) get_socket = file["mysql_get_socket"];
  decltype(&mysql_init) init = file["mysql_init"];
  decltype(&mysql_num_fields) num_fields = file["mysql_num_fields"];
  decltype(&mysql_options) options = file["mysql_options"];
  decltype(&mysql_real_connect_cont) real_connect_cont = file["mysql_real_connect_cont"];
  decltype(&mysql_real_connect_start) real_connect_start = file["mysql_real_connect_start"];
  decltype(&mysql_real_query_cont) real_query_cont = file["mysql_real_query_cont"];
  decltype(&mysql_real_query_start) real_query_start = file["mysql_real_query_start"];
  decltype(&mysql_store_result_cont) store_result_cont = file["mysql_store_result_cont"];
  decltype(&mysql_store_result_start) store_result_start = file["mysql_store_result_start"];
};

const DynamicLibrary& library_file() {
  static const DynamicLibrary file("libmariadb.so.3");
  return file;
}

// Call this only after library_file() has been loaded.
const Library& library() {
  static const Library bound{library_file()};
  return bound;
}

// Returns the authentication plugins that a server may request. Some others reveal the password.
std::string allowed_logins(const DataSource& source) {
  std::string logins =
      "caching_sha2_password,sha256_password,client_ed25519,parsec,auth_gssapi_client";
  if (source.allows_native_passwords) logins += ",mysql_native_password";
  if (source.allows_old_passwords) logins += ",mysql_old_password";
  if (source.allows_cleartext) logins += ",mysql_clear_password,dialog";
  return logins;
}

// Tells from a server's greeting whether it offers TLS, or returns nothing if more bytes are
// needed. An error packet counts as true, so that the library reports the error.
std::optional<bool> offers_tls(std::string_view greeting) {
  constexpr size_t header_size = 4;
  // The thread's id, the first part of the challenge and a filler follow the server's version.
  constexpr size_t capabilities_offset = 1 + 4 + 8 + 1;
  if (greeting.size() <= header_size) return std::nullopt;
  const auto byte = [&](size_t at) {
    return static_cast<size_t>(static_cast<unsigned char>(greeting[at]));
  };
  if (byte(header_size) == 0xff) return true;
  const size_t end = header_size + (byte(0) | byte(1) << 8 | byte(2) << 16);
  const size_t at =
      std::min(greeting.find('\0', header_size + 1), greeting.size()) + capabilities_offset;
  if (at + 2 > end) return false;
  if (at + 2 > greeting.size()) return std::nullopt;
  return ((byte(at) | byte(at + 1) << 8) & CLIENT_SSL) != 0;
}

std::unexpected<Error> without_tls() {
  return fail("TLS requested but server does not support TLS");
}

class MysqlConnection final : public sql::Connection {
 public:
  explicit MysqlConnection(sql::Limits limits) : limits_(std::move(limits)) {}
  ~MysqlConnection() override {
    if (handle_ != nullptr) library().close(handle_);
  }
  MysqlConnection(const MysqlConnection&) = delete;
  MysqlConnection& operator=(const MysqlConnection&) = delete;

  Result<> open(const DataSource& source);
  Result<sql::Rows> query(const std::string& statement) override;
  void set_limits(sql::Limits limits) override { limits_ = std::move(limits); }

 private:
  Result<> set_options(const DataSource& source);
  // Waits for the socket events that the library wants, and returns those to report to it. When the
  // limits are exceeded, it reports a timeout, which makes the library abort the operation.
  int wait(int wanted);
  // Checks the server's greeting for TLS before the library reads it, because the library would
  // otherwise log in without TLS.
  Result<bool> peek_at_greeting();
  std::unexpected<Error> problem() const {
    if (!within_limits_) return std::unexpected(within_limits_.error());
    return fail(fmt::format("Error {}: {}", library().errno_of(handle_), library().error(handle_)));
  }

  sql::Limits limits_;
  MYSQL* handle_ = nullptr;
  Result<> within_limits_;
  std::unique_ptr<FileInMemory> ca_certificates_;
};

int MysqlConnection::wait(int wanted) {
  short events = 0;
  if ((wanted & MYSQL_WAIT_READ) != 0) events |= POLLIN;
  if ((wanted & MYSQL_WAIT_WRITE) != 0) events |= POLLOUT;
  if ((wanted & MYSQL_WAIT_EXCEPT) != 0) events |= POLLPRI;
  if (within_limits_)
    within_limits_ = limits_.wait_for(static_cast<int>(library().get_socket(handle_)), events);
  return within_limits_ ? wanted & ~MYSQL_WAIT_TIMEOUT : MYSQL_WAIT_TIMEOUT;
}

// Returns false if the connection has failed, so that the library may try another address.
Result<bool> MysqlConnection::peek_at_greeting() {
  const auto socket = static_cast<int>(library().get_socket(handle_));
  pollfd state{.fd = socket, .events = POLLRDHUP, .revents = 0};
  while (true) {
    TRY(limits_.wait_for(socket, POLLIN));
    // Using poll() doesn't clear the socket's pending error, which the library needs.
    const bool has_ended = ::poll(&state, 1, 0) > 0;
    if (has_ended && (state.revents & POLLERR) != 0) return false;
    char bytes[512];
    const ssize_t size = ::recv(socket, bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);
    const auto offered = offers_tls({bytes, static_cast<size_t>(std::max<ssize_t>(size, 0))});
    if (offered == true) return true;
    if (offered == false) return without_tls();
    if (has_ended) return false;
    // Polling would spin, as the peeked bytes keep the socket readable.
    std::this_thread::sleep_for(10ms);
  }
}

Result<> MysqlConnection::set_options(const DataSource& source) {
  const Library& mysql = library();
  const auto set = [&](mysql_option option, const void* value) {
    return mysql.options(handle_, option, value) == 0;
  };
  const my_bool yes = 1;
  const my_bool no = 0;
  // Otherwise the library takes "localhost" for the server's socket, and ignores the port.
  const unsigned tcp = MYSQL_PROTOCOL_TCP;
  bool is_good = set(MYSQL_OPT_NONBLOCK, nullptr) && set(MYSQL_SET_CHARSET_NAME, "utf8mb4");
  if (source.network != "unix") is_good = is_good && set(MYSQL_OPT_PROTOCOL, &tcp);
  // Despite its name, this option lets the library go on without TLS if the server has none, unless
  // the certificate has to be verified.
  if (source.tls != DataSource::Tls::off) is_good = is_good && set(MYSQL_OPT_SSL_ENFORCE, &yes);
  is_good = is_good && set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT,
                           source.tls == DataSource::Tls::verified ? &yes : &no);
  if (source.allows_cleartext) is_good = is_good && set(MYSQL_ENABLE_CLEARTEXT_PLUGIN, &yes);
  if (source.tls == DataSource::Tls::verified) {
    TRY(ca_certificates_, sql::authority_file(net::system_ca_certificates()));
    is_good = is_good && set(MYSQL_OPT_SSL_CA, ca_certificates_->path().c_str());
  }
  // LOCAL INFILE is disabled, because it lets a server read any of our files.
  const unsigned never = 0;
  is_good = is_good && set(MYSQL_OPT_LOCAL_INFILE, &never);
  if (!set(MARIADB_OPT_RESTRICTED_AUTH, allowed_logins(source).c_str()))
    return fail(
        "libmariadb.so.3 is too old to keep the password safe; upgrade the package libmariadb3 to "
        "3.3");
  for (const auto& [name, value] : source.variables) {
    // As in Go's driver, the value of a text variable includes its quotes.
    const std::string statement = fmt::format("SET {}={}", name, value);
    is_good = is_good && set(MYSQL_INIT_COMMAND, statement.c_str());
  }
  if (!is_good) return problem();
  return {};
}

Result<> MysqlConnection::open(const DataSource& source) {
  const Library& mysql = library();
  handle_ = mysql.init(nullptr);
  if (handle_ == nullptr) return fail("out of memory");
  TRY(set_options(source));
  const bool is_local = source.network == "unix";
  net::HostPort place;
  if (!is_local) {
    TRY(place, net::split_host_port(source.address, 3306));
    // While the name server fails, the library would ask it for 30 s, and hold up a stop.
    if (!place.host.empty()) TRY(net::lookup_host_now(place.host, net::AddressFamily::any));
  }
  // Without a path, the library uses its default socket.
  const char* const socket = is_local && !source.address.empty() ? source.address.c_str() : nullptr;
  MYSQL* connected = nullptr;
  int state = mysql.real_connect_start(&connected, handle_, is_local ? nullptr : place.host.c_str(),
                                       source.user.c_str(), source.password.c_str(),
                                       source.database.empty() ? nullptr : source.database.c_str(),
                                       place.port, socket, 0);
  const bool needs_tls =
      source.tls == DataSource::Tls::unverified || source.tls == DataSource::Tls::verified;
  bool may_go_on = !needs_tls;
  while (state != 0) {
    int happened = wait(state);
    if (!may_go_on && within_limits_ && !is_local) {
      const Result<bool> greeted = peek_at_greeting();
      may_go_on = greeted.value_or(false);
      if (!greeted) {
        within_limits_ = std::unexpected(greeted.error());
        ::shutdown(static_cast<int>(mysql.get_socket(handle_)), SHUT_RDWR);
        happened = MYSQL_WAIT_TIMEOUT;
      }
    }
    state = mysql.real_connect_cont(&connected, handle_, happened);
  }
  ca_certificates_.reset();
  // The library's own message is replaced, as it has login bytes in place of the plugin's name.
  if (connected == nullptr && mysql.errno_of(handle_) == CR_PLUGIN_NOT_ALLOWED)
    return fail(
        "the server asks for a login that isn't allowed; see allowCleartextPasswords, "
        "allowNativePasswords and allowOldPasswords");
  if (connected == nullptr) return problem();
  // TLS is checked again, because a login over a local socket skips the check of the greeting.
  if (needs_tls && mysql.get_cipher(handle_) == nullptr) return without_tls();
  return {};
}

Result<sql::Rows> MysqlConnection::query(const std::string& statement) {
  if (!within_limits_) return problem();
  const Library& mysql = library();
  int failed = 0;
  int state = mysql.real_query_start(&failed, handle_, statement.data(), statement.size());
  while (state != 0) state = mysql.real_query_cont(&failed, handle_, wait(state));
  if (failed != 0) return problem();
  MYSQL_RES* result = nullptr;
  state = mysql.store_result_start(&result, handle_);
  while (state != 0) state = mysql.store_result_cont(&result, handle_, wait(state));
  if (result == nullptr) {
    if (mysql.field_count(handle_) != 0) return problem();
    return sql::Rows();  // The statement has no result set.
  }
  std::vector<std::string> columns;
  const unsigned width = mysql.num_fields(result);
  const MYSQL_FIELD* fields = mysql.fetch_fields(result);
  for (unsigned i = 0; i < width; ++i) columns.emplace_back(fields[i].name, fields[i].name_length);
  std::vector<sql::Rows::Value> values;
  while (const MYSQL_ROW row = mysql.fetch_row(result)) {
    const unsigned long* lengths = mysql.fetch_lengths(result);
    for (unsigned i = 0; i < width; ++i) {
      if (row[i] == nullptr) {
        values.emplace_back();
      } else {
        values.emplace_back(std::string(row[i], lengths[i]));
      }
    }
  }
  mysql.free_result(result);
  return sql::Rows(std::move(columns), std::move(values));
}

}  // namespace

Result<> check_library() { return library_file().load(library); }

Result<std::unique_ptr<sql::Connection>> connect(const DataSource& source, sql::Limits limits) {
  TRY(check_library());
  auto connection = std::make_unique<MysqlConnection>(limits);
  const Result<> opened = connection->open(source);
  if (opened) return connection;
  // This machine's server may only accept connections through its socket.
  if (source.network == "tcp" && source.address == "localhost:3306") {
    DataSource by_socket = source;
    by_socket.network = "unix";
    by_socket.address.clear();
    auto local = std::make_unique<MysqlConnection>(std::move(limits));
    if (local->open(by_socket)) return local;
  }
  return std::unexpected(opened.error());
}

}  // namespace alloy::mysql
