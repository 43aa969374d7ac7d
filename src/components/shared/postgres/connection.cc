#include "components/shared/postgres/connection.h"

#include <poll.h>
#include <postgresql/libpq-fe.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/memory/memory_share.h"
#include "base/system/dynamic_library.h"
#include "base/text.h"
#include "components/shared/sql/authority_file.h"
#include "net/tls/tls_names.h"

namespace alloy::postgres {
namespace {

struct Library {
  const DynamicLibrary& file;

  decltype(&PQclear) clear = file["PQclear"];
  decltype(&PQconnectPoll) connect_poll = file["PQconnectPoll"];
  decltype(&PQconnectStartParams) connect_start = file["PQconnectStartParams"];
  decltype(&PQconsumeInput) consume_input = file["PQconsumeInput"];
  decltype(&PQerrorMessage) error_message = file["PQerrorMessage"];
  decltype(&PQfname) field_name = file["PQfname"];
  decltype(&PQftype) field_type = file["PQftype"];
  decltype(&PQnfields) fields = file["PQnfields"];
  decltype(&PQfinish) finish = file["PQfinish"];
  decltype(&PQflush) flush = file["PQflush"];
  decltype(&PQgetlength) get_length = file["PQgetlength"];
  decltype(&PQgetResult) get_result = file["PQgetResult"];
  decltype(&PQgetvalue) get_value = file["PQgetvalue"];
  decltype(&PQisBusy) is_busy = file["PQisBusy"];
  decltype(&PQgetisnull) is_null = file["PQgetisnull"];
  decltype(&PQresultErrorField) result_error = file["PQresultErrorField"];
  decltype(&PQresultStatus) result_status = file["PQresultStatus"];
  decltype(&PQntuples) rows = file["PQntuples"];
  decltype(&PQsendQueryParams) send_one = file["PQsendQueryParams"];
  decltype(&PQsendQuery) send_query = file["PQsendQuery"];
  decltype(&PQsetnonblocking) set_nonblocking = file["PQsetnonblocking"];
  decltype(&PQsetNoticeProcessor) set_notice_processor = file["PQsetNoticeProcessor"];
  decltype(&PQsetSingleRowMode) set_single_row_mode = file["PQsetSingleRowMode"];
  decltype(&PQsocket) socket = file["PQsocket"];
  decltype(&PQstatus) status = file["PQstatus"];
};

const DynamicLibrary& library_file() {
  static const DynamicLibrary file("libpq.so.5");
  return file;
}

// Call this only after library_file() has been loaded.
const Library& library() {
  static const Library bound{library_file()};
  return bound;
}

// Returns the first line of a libpq message, which is enough to explain the error.
std::string first_line(const char* text) {
  std::string_view line = text == nullptr ? "unknown error" : text;
  return std::string(trim(line.substr(0, line.find('\n'))));
}

class PostgresConnection final : public sql::Connection {
 public:
  explicit PostgresConnection(sql::Limits limits) : limits_(std::move(limits)) {}
  ~PostgresConnection() override {
    if (handle_ != nullptr) library().finish(handle_);
  }
  PostgresConnection(const PostgresConnection&) = delete;
  PostgresConnection& operator=(const PostgresConnection&) = delete;

  Result<> open(const DataSource::Options& options);
  Result<sql::Rows> query(const std::string& statement) override;
  Result<sql::Rows> query_one(const std::string& statement) override;
  void set_limits(sql::Limits limits) override { limits_ = std::move(limits); }

 private:
  Result<> wait_for_result();
  Result<sql::Rows> read_results();
  std::unexpected<Error> problem() const {
    if (handle_ == nullptr) return fail("the connection was closed, because an answer didn't fit");
    return fail(first_line(library().error_message(handle_)));
  }

  sql::Limits limits_;
  PGconn* handle_ = nullptr;
};

Result<> PostgresConnection::open(const DataSource::Options& options) {
  std::vector<const char*> keywords;
  std::vector<const char*> values;
  for (const auto& [keyword, value] : options) {
    keywords.push_back(keyword.c_str());
    values.push_back(value.c_str());
  }
  keywords.push_back(nullptr);
  values.push_back(nullptr);
  const Library& pq = library();
  handle_ = pq.connect_start(keywords.data(), values.data(), 0);
  if (handle_ == nullptr) return fail("out of memory");
  pq.set_notice_processor(handle_, [](void*, const char*) {}, nullptr);
  PostgresPollingStatusType state = PGRES_POLLING_WRITING;
  while (pq.status(handle_) != CONNECTION_BAD && state != PGRES_POLLING_OK) {
    TRY(limits_.wait_for(pq.socket(handle_), state == PGRES_POLLING_READING ? POLLIN : POLLOUT));
    state = pq.connect_poll(handle_);
    if (state == PGRES_POLLING_FAILED) break;
  }
  if (pq.status(handle_) != CONNECTION_OK) return problem();
  if (pq.set_nonblocking(handle_, 1) != 0) return problem();
  return {};
}

// Checks the whole process, since several servers may answer at once and callers process the rows.
bool fits_again(size_t bytes) {
  return program_memory_limit() == 0 || resident_bytes() + bytes <= program_memory_limit();
}

std::unexpected<Error> no_memory() {
  return fail("there is no memory for the answer", ErrorKind::full);
}

Result<> PostgresConnection::wait_for_result() {
  const Library& pq = library();
  std::optional<uint64_t> resident_before;
  while (true) {
    const int unsent = pq.flush(handle_);
    if (unsent < 0) return problem();
    if (unsent == 0 && pq.is_busy(handle_) == 0) return {};
    TRY(limits_.wait_for(pq.socket(handle_),
                         static_cast<short>(unsent == 0 ? POLLIN : POLLIN | POLLOUT)));
    if (!resident_before) resident_before = resident_bytes();
    if (pq.consume_input(handle_) == 0) return problem();
    // The library gathers a whole row before it tells its size, and then two copies are made.
    const uint64_t grown = std::max(resident_bytes(), *resident_before) - *resident_before;
    if (grown <= program_memory_limit() / 16 || fits_again(2 * grown)) continue;
    pq.finish(std::exchange(handle_, nullptr));  // Only closing frees libpq's buffer.
    return no_memory();
  }
}

// The ids of the built-in types never change (pg_type.dat).
sql::ColumnType column_type_of(Oid type) {
  switch (type) {
    case 16:
      return sql::ColumnType::boolean;
    case 700:  // The type `real`.
    case 701:  // The type `double precision`.
      return sql::ColumnType::floating;
    case 1082:  // The type `date`.
    case 1114:  // The type `timestamp`.
    case 1184:  // The type `timestamptz`.
      return sql::ColumnType::time;
    default:
      return sql::ColumnType::other;
  }
}

// Returns the memory that the new values take.
size_t add_values(const PGresult* result, std::vector<sql::Rows::Value>& values) {
  const Library& pq = library();
  size_t bytes = 0;
  for (int row = 0; row < pq.rows(result); ++row) {
    for (int i = 0; i < pq.fields(result); ++i) {
      const auto size = static_cast<size_t>(pq.get_length(result, row, i));
      bytes += sizeof(sql::Rows::Value) + size;
      values.emplace_back();
      if (pq.is_null(result, row, i) == 0)
        values.back() = std::string(pq.get_value(result, row, i), size);
    }
  }
  return bytes;
}

// Builds the rows from the collected values and the final result of a statement.
Result<sql::Rows> read_result(const PGresult* result, std::vector<sql::Rows::Value> values) {
  const Library& pq = library();
  const ExecStatusType status = pq.result_status(result);
  if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK && status != PGRES_EMPTY_QUERY) {
    return fail(first_line(pq.result_error(result, PG_DIAG_MESSAGE_PRIMARY)));
  }
  std::vector<std::string> columns;
  const int width = pq.fields(result);
  std::vector<sql::ColumnType> types;
  for (int i = 0; i < width; ++i) {
    columns.emplace_back(pq.field_name(result, i));
    types.push_back(column_type_of(pq.field_type(result, i)));
  }
  return sql::Rows(std::move(columns), std::move(values), std::move(types));
}

Result<sql::Rows> PostgresConnection::query(const std::string& statement) {
  const Library& pq = library();
  // The server also stops when the timeout has passed. The limit applies to the statement, so it
  // has no effect on other users of a pooled session.
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(limits_.deadline - real_clock().steady());
  const std::string text = fmt::format("SET LOCAL statement_timeout = {}; {}",
                                       std::max<int64_t>(left.count(), 1), statement);
  if (handle_ == nullptr || pq.send_query(handle_, text.c_str()) == 0) return problem();
  return read_results();
}

// The extended protocol accepts only one statement, so quotes or comments can't hide a second one.
Result<sql::Rows> PostgresConnection::query_one(const std::string& statement) {
  if (handle_ == nullptr ||
      library().send_one(handle_, statement.c_str(), 0, nullptr, nullptr, nullptr, nullptr, 0) == 0)
    return problem();
  return read_results();
}

Result<sql::Rows> PostgresConnection::read_results() {
  const Library& pq = library();
  constexpr size_t answer_bytes_max = 256 << 20;
  const size_t bytes_max = bytes_of_share({.parts = 2, .bytes_max = answer_bytes_max});
  // Without single-row mode, libpq would buffer a result of any size before we could limit it.
  pq.set_single_row_mode(handle_);
  Result<sql::Rows> last;
  std::vector<sql::Rows::Value> values;
  size_t bytes = 0;
  while (true) {
    TRY(wait_for_result());
    PGresult* result = pq.get_result(handle_);
    if (result == nullptr) return last;
    // The remaining rows are still read, so that the connection can be used again.
    const size_t former_bytes = bytes;
    if (last) bytes += add_values(result, values);
    if (last && bytes > bytes_max)
      last = fail(fmt::format("the answer takes more than {} MiB", bytes_max >> 20));
    if (last && bytes >> 20 != former_bytes >> 20 && !fits_again(bytes)) last = no_memory();
    if (!last) values = std::vector<sql::Rows::Value>();
    if (last && pq.result_status(result) != PGRES_SINGLE_TUPLE)
      last = read_result(result, std::exchange(values, {}));
    pq.clear(result);
  }
}

}  // namespace

Result<> check_library() { return library_file().load(library); }

Result<std::unique_ptr<sql::Connection>> connect(const DataSource& source, sql::Limits limits) {
  TRY(check_library());
  DataSource::Options options = source.connection_options();
  std::unique_ptr<FileInMemory> ca_certificates;
  const std::string named = source.ca_certificates();
  // If the CA file can't be read, its path is left for libpq to handle.
  if (const auto pem = named == "system" ? net::system_ca_certificates() : read_file(named)) {
    TRY(ca_certificates, sql::authority_file(*pem));
    options["sslrootcert"] = ca_certificates->path();
  }
  auto connection = std::make_unique<PostgresConnection>(limits);
  const Result<> opened = connection->open(options);
  if (opened) return connection;
  // Where no host is named, the server may only accept connections through its socket.
  if (source.get("host").empty() && options.erase("host") > 0) {
    auto local = std::make_unique<PostgresConnection>(std::move(limits));
    if (local->open(options)) return local;
  }
  return std::unexpected(opened.error());
}

}  // namespace alloy::postgres
