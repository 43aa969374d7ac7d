#include "components/shared/mssql/connection.h"

#include <algorithm>
#include <sql.h>
#include <sqlext.h>

#include <fmt/format.h>

#include "base/system/dynamic_library.h"

namespace alloy::mssql {
namespace {

// The ODBC functions, which are resolved from the dynamically loaded library.
struct Library {
  const DynamicLibrary& file;

  decltype(&SQLAllocHandle) alloc_handle = file["SQLAllocHandle"];
  decltype(&SQLDescribeCol) describe_column = file["SQLDescribeCol"];
  decltype(&SQLDisconnect) disconnect = file["SQLDisconnect"];
  decltype(&SQLDriverConnect) driver_connect = file["SQLDriverConnect"];
  decltype(&SQLExecDirect) execute = file["SQLExecDirect"];
  decltype(&SQLFetch) fetch = file["SQLFetch"];
  decltype(&SQLFreeHandle) free_handle = file["SQLFreeHandle"];
  decltype(&SQLGetData) get_data = file["SQLGetData"];
  decltype(&SQLGetDiagRec) get_diagnosis = file["SQLGetDiagRec"];
  decltype(&SQLMoreResults) more_results = file["SQLMoreResults"];
  decltype(&SQLNumResultCols) count_columns = file["SQLNumResultCols"];
  decltype(&SQLSetConnectAttr) set_connection_option = file["SQLSetConnectAttr"];
  decltype(&SQLSetEnvAttr) set_environment_option = file["SQLSetEnvAttr"];
  decltype(&SQLSetStmtAttr) set_statement_option = file["SQLSetStmtAttr"];
};

const DynamicLibrary& library_file() {
  static const DynamicLibrary file("libodbc.so.2");
  return file;
}

// Call this only after library_file() has been loaded.
const Library& library() {
  static const Library bound{library_file()};
  return bound;
}

bool worked(SQLRETURN code) { return code == SQL_SUCCESS || code == SQL_SUCCESS_WITH_INFO; }

SQLCHAR* characters(std::string& text) { return reinterpret_cast<SQLCHAR*>(text.data()); }

// ODBC takes integer attributes in pointer arguments.
SQLPOINTER as_pointer(uintptr_t number) { return reinterpret_cast<SQLPOINTER>(number); }

class Handle {
 public:
  explicit Handle(SQLSMALLINT type) : type_(type) {}
  ~Handle() {
    if (handle_ != SQL_NULL_HANDLE) library().free_handle(type_, handle_);
  }
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

  Result<> create(SQLHANDLE parent) {
    if (worked(library().alloc_handle(type_, parent, &handle_))) return {};
    return fail("ODBC gives no handle");
  }
  SQLHANDLE get() const { return handle_; }

  // Returns the last error.
  std::unexpected<Error> problem() const {
    SQLCHAR state[6] = {};
    std::string text(1024, '\0');
    SQLINTEGER number = 0;
    SQLSMALLINT size = 0;
    if (!worked(library().get_diagnosis(type_, handle_, 1, state, &number, characters(text),
                                        static_cast<SQLSMALLINT>(text.size()), &size)))
      return fail("ODBC failed and does not say why");
    text.resize(std::min<size_t>(text.size() - 1, std::max<SQLSMALLINT>(size, 0)));
    return fail(std::move(text));
  }

 private:
  const SQLSMALLINT type_;
  SQLHANDLE handle_ = SQL_NULL_HANDLE;
};

class OdbcConnection final : public sql::Connection {
 public:
  explicit OdbcConnection(sql::Limits limits) : limits_(std::move(limits)) {}
  ~OdbcConnection() override {
    if (is_open_) library().disconnect(connection_.get());
  }

  Result<> open(const DataSource& source);
  Result<sql::Rows> query(const std::string& statement) override;
  void set_limits(sql::Limits limits) override { limits_ = std::move(limits); }

 private:
  // Returns the remaining time in the form that ODBC requires.
  SQLPOINTER seconds_left() const;

  sql::Limits limits_;
  Handle environment_{SQL_HANDLE_ENV};
  Handle connection_{SQL_HANDLE_DBC};
  bool is_open_ = false;
};

SQLPOINTER OdbcConnection::seconds_left() const {
  const auto left =
      std::chrono::ceil<std::chrono::seconds>(limits_.deadline - real_clock().steady());
  return as_pointer(static_cast<uintptr_t>(std::max<int64_t>(left.count(), 1)));
}

Result<> OdbcConnection::open(const DataSource& source) {
  const Library& odbc = library();
  TRY(environment_.create(SQL_NULL_HANDLE));
  if (!worked(odbc.set_environment_option(environment_.get(), SQL_ATTR_ODBC_VERSION,
                                          as_pointer(SQL_OV_ODBC3), 0)))
    return environment_.problem();
  TRY(connection_.create(environment_.get()));
  for (const SQLINTEGER option : {SQL_ATTR_LOGIN_TIMEOUT, SQL_ATTR_CONNECTION_TIMEOUT})
    odbc.set_connection_option(connection_.get(), option, seconds_left(), 0);
  std::string text = source.connection_string();
  is_open_ = worked(odbc.driver_connect(connection_.get(), nullptr, characters(text),
                                        static_cast<SQLSMALLINT>(text.size()), nullptr, 0, nullptr,
                                        SQL_DRIVER_NOPROMPT));
  if (is_open_) return {};
  if (!source.has_login_beyond_latin1()) return connection_.problem();
  return fail(fmt::format(
      "{}; the driver can only log in with a user, password and database in Latin-1's characters",
      connection_.problem().error().message()));
}

// Reads one column of the current row.
Result<sql::Rows::Value> read_value(const Handle& statement, SQLUSMALLINT column) {
  std::string value;
  std::string piece(1024, '\0');
  while (true) {
    SQLLEN size = 0;
    const SQLRETURN code = library().get_data(statement.get(), column, SQL_C_CHAR, piece.data(),
                                              static_cast<SQLLEN>(piece.size()), &size);
    if (code == SQL_NO_DATA) return value;
    if (!worked(code)) return statement.problem();
    if (size == SQL_NULL_DATA) return std::nullopt;
    const bool is_whole = size >= 0 && static_cast<size_t>(size) < piece.size();
    value.append(piece.data(), is_whole ? static_cast<size_t>(size) : piece.size() - 1);
    if (is_whole) return value;
  }
}

Result<std::vector<std::string>> read_columns(const Handle& statement) {
  SQLSMALLINT count = 0;
  if (!worked(library().count_columns(statement.get(), &count))) return statement.problem();
  std::vector<std::string> columns;
  for (SQLSMALLINT i = 1; i <= count; ++i) {
    std::string name(256, '\0');
    SQLSMALLINT size = 0;
    if (!worked(library().describe_column(statement.get(), static_cast<SQLUSMALLINT>(i),
                                          characters(name), static_cast<SQLSMALLINT>(name.size()),
                                          &size, nullptr, nullptr, nullptr, nullptr)))
      return statement.problem();
    name.resize(std::min<size_t>(name.size() - 1, std::max<SQLSMALLINT>(size, 0)));
    columns.push_back(std::move(name));
  }
  return columns;
}

Result<sql::Rows> OdbcConnection::query(const std::string& text) {
  TRY(limits_.check());
  const Library& odbc = library();
  Handle statement(SQL_HANDLE_STMT);
  TRY(statement.create(connection_.get()));
  odbc.set_statement_option(statement.get(), SQL_ATTR_QUERY_TIMEOUT, seconds_left(), 0);
  std::string copy = text;
  SQLRETURN code =
      odbc.execute(statement.get(), characters(copy), static_cast<SQLINTEGER>(copy.size()));
  std::vector<std::string> columns;
  while (code != SQL_NO_DATA) {
    if (!worked(code)) return statement.problem();
    TRY(columns, read_columns(statement));
    if (!columns.empty()) break;
    code = odbc.more_results(statement.get());  // Statements such as SET have no result set.
  }
  std::vector<sql::Rows::Value> values;
  while (!columns.empty()) {
    TRY(limits_.check());
    code = odbc.fetch(statement.get());
    if (code == SQL_NO_DATA) break;
    if (!worked(code)) return statement.problem();
    for (size_t i = 1; i <= columns.size(); ++i) {
      TRY(auto value, read_value(statement, static_cast<SQLUSMALLINT>(i)));
      values.push_back(std::move(value));
    }
  }
  return sql::Rows(std::move(columns), std::move(values));
}

}  // namespace

Result<> check_library() { return library_file().load(library); }

Result<std::unique_ptr<sql::Connection>> connect(const DataSource& source, sql::Limits limits) {
  TRY(check_library());
  auto connection = std::make_unique<OdbcConnection>(std::move(limits));
  TRY(connection->open(source));
  return connection;
}

}  // namespace alloy::mssql
