#include "components/shared/mysql/connection.h"

#include <mariadb/mysql.h>
#include <poll.h>

#include <fmt/format.h>

#include "base/dynamic_library.h"
#include "net/socket/dial.h"

namespace alloy::mysql {
namespace {

// Each is mysql_<name>.
struct Library {
  Library() {
    if (!file.load()) return;
    file.bind(close, "mysql_close");
    file.bind(errno_of, "mysql_errno");
    file.bind(error, "mysql_error");
    file.bind(fetch_fields, "mysql_fetch_fields");
    file.bind(fetch_lengths, "mysql_fetch_lengths");
    file.bind(fetch_row, "mysql_fetch_row");
    file.bind(field_count, "mysql_field_count");
    file.bind(free_result, "mysql_free_result");
    file.bind(get_socket, "mysql_get_socket");
    file.bind(init, "mysql_init");
    file.bind(num_fields, "mysql_num_fields");
    file.bind(options, "mysql_options");
    file.bind(real_connect_cont, "mysql_real_connect_cont");
    file.bind(real_connect_start, "mysql_real_connect_start");
    file.bind(real_query_cont, "mysql_real_query_cont");
    file.bind(real_query_start, "mysql_real_query_start");
    file.bind(store_result_cont, "mysql_store_result_cont");
    file.bind(store_result_start, "mysql_store_result_start");
  }

  DynamicLibrary file{"libmariadb.so.3"};
  decltype(&mysql_close) close = nullptr;
  decltype(&mysql_errno) errno_of = nullptr;
  decltype(&mysql_error) error = nullptr;
  decltype(&mysql_fetch_fields) fetch_fields = nullptr;
  decltype(&mysql_fetch_lengths) fetch_lengths = nullptr;
  decltype(&mysql_fetch_row) fetch_row = nullptr;
  decltype(&mysql_field_count) field_count = nullptr;
  decltype(&mysql_free_result) free_result = nullptr;
  decltype(&mysql_get_socket) get_socket = nullptr;
  decltype(&mysql_init) init = nullptr;
  decltype(&mysql_num_fields) num_fields = nullptr;
  decltype(&mysql_options) options = nullptr;
  decltype(&mysql_real_connect_cont) real_connect_cont = nullptr;
  decltype(&mysql_real_connect_start) real_connect_start = nullptr;
  decltype(&mysql_real_query_cont) real_query_cont = nullptr;
  decltype(&mysql_real_query_start) real_query_start = nullptr;
  decltype(&mysql_store_result_cont) store_result_cont = nullptr;
  decltype(&mysql_store_result_start) store_result_start = nullptr;
};

const Library& library() {
  static const Library loaded;
  return loaded;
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
  // Waits for what the library asks for, and gives what has come of it. Beyond the limits that is a
  // timeout, with which the library ends whatever it is doing.
  int wait(int wanted);
  std::unexpected<Error> problem() const {
    if (!within_limits_) return std::unexpected(within_limits_.error());
    return fail(fmt::format("Error {}: {}", library().errno_of(handle_), library().error(handle_)));
  }

  sql::Limits limits_;
  MYSQL* handle_ = nullptr;
  Result<> within_limits_;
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
  }
  // Without a path, the library looks where servers usually have it.
  const char* const socket = is_local && !source.address.empty() ? source.address.c_str() : nullptr;
  MYSQL* connected = nullptr;
  int state = mysql.real_connect_start(&connected, handle_, is_local ? nullptr : place.host.c_str(),
                                       source.user.c_str(), source.password.c_str(),
                                       source.database.empty() ? nullptr : source.database.c_str(),
                                       place.port, socket, 0);
  while (state != 0) state = mysql.real_connect_cont(&connected, handle_, wait(state));
  if (connected == nullptr) return problem();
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
    return sql::Rows();  // The statement has no answer.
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

Result<> check_library() { return library().file.load(); }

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
