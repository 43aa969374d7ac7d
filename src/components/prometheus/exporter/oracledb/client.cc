#include "components/prometheus/exporter/oracledb/client.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/system/dynamic_library.h"
#include "base/text.h"
#include "net/socket/dial.h"
#include "text/go_strings.h"

namespace alloy::prometheus::exporter_oracledb {
namespace {

// The interface of Oracle's library (the Oracle Call Interface) as far as it is needed here; its
// header can't be had without an account.
namespace oci {

constexpr int success = 0;
constexpr int success_with_info = 1;
constexpr int no_data = 100;

constexpr uint32_t mode_default = 0;
constexpr uint32_t mode_threaded = 1;
constexpr uint16_t utf8 = 873;
constexpr uint32_t native_syntax = 1;
constexpr uint16_t fetch_next = 2;
constexpr uint16_t type_text = 5;  // A null-terminated string.

enum HandleType : uint32_t { error = 2, service = 3, statement = 4, parameter = 53 };
enum Attribute : uint32_t {
  data_size = 1,
  name = 4,
  prefetch_rows = 11,
  parameter_count = 18,
  call_timeout = 531
};

using CreateEnvironment = int(void** environment, uint32_t mode, void*, void*, void*, void*, size_t,
                              void**, uint16_t charset, uint16_t national_charset);
using AllocateHandle = int(const void* parent, void** handle, uint32_t type, size_t, void**);
using FreeHandle = int(void* handle, uint32_t type);
using LogOn = int(void* environment, void* error, void** service, const char* user, uint32_t,
                  const char* password, uint32_t, const char* database, uint32_t, uint32_t mode);
using LogOff = int(void* service, void* error);
using SetAttribute = int(void* target, uint32_t type, void* value, uint32_t size,
                         uint32_t attribute, void* error);
using GetAttribute = int(const void* target, uint32_t type, void* value, uint32_t* size,
                         uint32_t attribute, void* error);
using GetParameter = int(const void* handle, uint32_t type, void* error, void** parameter,
                         uint32_t position);
using Prepare = int(void* service, void** statement, void* error, const char* text, uint32_t size,
                    const char* key, uint32_t key_size, uint32_t language, uint32_t mode);
using Release = int(void* statement, void* error, const char* key, uint32_t key_size,
                    uint32_t mode);
using Execute = int(void* service, void* statement, void* error, uint32_t iterations,
                    uint32_t offset, const void* in, void* out, uint32_t mode);
using Define = int(void* statement, void** define, void* error, uint32_t position, void* value,
                   int32_t size, uint16_t type, void* indicator, uint16_t* length, uint16_t* code,
                   uint32_t mode);
using Fetch = int(void* statement, void* error, uint32_t rows, uint16_t orientation, int32_t offset,
                  uint32_t mode);
using GetError = int(void* handle, uint32_t record, char* state, int32_t* code, char* text,
                     uint32_t size, uint32_t type);

}  // namespace oci

struct Library {
  explicit Library(const DynamicLibrary& loaded) : file(loaded) {
    if (!file.load() ||
        create_environment(&environment, oci::mode_threaded, nullptr, nullptr, nullptr, nullptr, 0,
                           nullptr, oci::utf8, oci::utf8) != oci::success)
      environment = nullptr;
  }

  const DynamicLibrary& file;
  oci::CreateEnvironment* create_environment = file["OCIEnvNlsCreate"];
  oci::AllocateHandle* allocate_handle = file["OCIHandleAlloc"];
  oci::FreeHandle* free_handle = file["OCIHandleFree"];
  oci::FreeHandle* free_descriptor = file["OCIDescriptorFree"];
  oci::LogOn* log_on = file["OCILogon2"];
  oci::LogOff* log_off = file["OCILogoff"];
  oci::SetAttribute* set_attribute = file["OCIAttrSet"];
  oci::GetAttribute* get_attribute = file["OCIAttrGet"];
  oci::GetParameter* get_parameter = file["OCIParamGet"];
  oci::Prepare* prepare = file["OCIStmtPrepare2"];
  oci::Release* release = file["OCIStmtRelease"];
  oci::Execute* execute = file["OCIStmtExecute"];
  oci::Define* define = file["OCIDefineByPos"];
  oci::Fetch* fetch = file["OCIStmtFetch2"];
  oci::GetError* get_error = file["OCIErrorGet"];
  void* environment = nullptr;  // Shared by the whole process and never freed.
};

const DynamicLibrary& library_file() {
  static const DynamicLibrary file("libclntsh.so");
  return file;
}

// May only be called once library_file() has been loaded.
const Library& library() {
  static const Library bound(library_file());
  return bound;
}

bool worked(int code) { return code == oci::success || code == oci::success_with_info; }

// One column of an answer, and where its values go.
struct Column {
  static constexpr size_t size_max = 32'767;

  std::string name;
  std::vector<char> value;
  int16_t indicator = 0;  // -1 means that the value is NULL.
  uint16_t length = 0;
  uint16_t code = 0;  // The return code, which reports truncated values.
};

class OracleConnection final : public Client {
 public:
  explicit OracleConnection(sql::Limits limits) : limits_(std::move(limits)) {}
  ~OracleConnection() override {
    if (service_ != nullptr) library().log_off(service_, error_);
    if (error_ != nullptr) library().free_handle(error_, oci::error);
  }
  OracleConnection(const OracleConnection&) = delete;
  OracleConnection& operator=(const OracleConnection&) = delete;

  Result<> open(const Database& database);
  Result<sql::Rows> query(const std::string& text) override;
  void set_timeout(Duration timeout) override { timeout_ = timeout; }
  void set_limits(sql::Limits limits) override { limits_ = std::move(limits); }

 private:
  Result<> use_decimal_points();
  Duration time_left() const { return limits_.deadline - real_clock().steady(); }
  std::unexpected<Error> problem() const;
  Result<Column> describe_column(void* statement, uint32_t position) const;
  Result<sql::Rows> read(void* statement) const;

  sql::Limits limits_;
  Duration timeout_ = Duration::max();
  void* error_ = nullptr;
  void* service_ = nullptr;
};

std::unexpected<Error> OracleConnection::problem() const {
  int32_t code = 0;
  std::array<char, 1024> text{};
  library().get_error(error_, 1, nullptr, &code, text.data(), text.size() - 1, oci::error);
  return fail(std::string(trim(text.data())));
}

Result<> OracleConnection::open(const Database& database) {
  const Library& oracle = library();
  if (oracle.environment == nullptr) return fail("Oracle's client library can't start");
  if (!worked(oracle.allocate_handle(oracle.environment, &error_, oci::error, 0, nullptr)))
    return fail("Oracle's client library gives no handle");
  const std::string place = describe(database.address, time_left());
  const auto size = [](const std::string& text) { return static_cast<uint32_t>(text.size()); };
  if (!worked(oracle.log_on(oracle.environment, error_, &service_, database.user.data(),
                            size(database.user), database.password.data(), size(database.password),
                            place.data(), size(place), oci::mode_default))) {
    service_ = nullptr;
    return problem();
  }
  return use_decimal_points();
}

// Numbers come as texts, in which the environment may otherwise ask for commas ($NLS_LANG).
Result<> OracleConnection::use_decimal_points() {
  constexpr std::string_view text = "ALTER SESSION SET NLS_NUMERIC_CHARACTERS = '.,'";
  const Library& oracle = library();
  void* statement = nullptr;
  if (!worked(oracle.prepare(service_, &statement, error_, text.data(),
                             static_cast<uint32_t>(text.size()), nullptr, 0, oci::native_syntax,
                             oci::mode_default)))
    return problem();
  Result<> result;
  if (!worked(
          oracle.execute(service_, statement, error_, 1, 0, nullptr, nullptr, oci::mode_default)))
    result = problem();
  oracle.release(statement, error_, nullptr, 0, oci::mode_default);
  return result;
}

Result<Column> OracleConnection::describe_column(void* statement, uint32_t position) const {
  const Library& oracle = library();
  void* parameter = nullptr;
  if (!worked(oracle.get_parameter(statement, oci::statement, error_, &parameter, position)))
    return problem();
  const char* name = nullptr;
  uint32_t name_size = 0;
  uint16_t size = 0;
  const bool is_known = worked(oracle.get_attribute(parameter, oci::parameter, &name, &name_size,
                                                    oci::name, error_)) &&
                        worked(oracle.get_attribute(parameter, oci::parameter, &size, nullptr,
                                                    oci::data_size, error_));
  Column column;
  if (is_known) {
    column.name = to_lower(std::string_view(name, name_size));
    // Room for numbers and times as text, and for characters that are longer in UTF-8.
    column.value.resize(std::clamp<size_t>(size_t{size} * 4 + 1, 256, Column::size_max));
  }
  oracle.free_descriptor(parameter, oci::parameter);
  if (!is_known) return problem();
  return column;
}

Result<sql::Rows> OracleConnection::read(void* statement) const {
  const Library& oracle = library();
  if (!worked(
          oracle.execute(service_, statement, error_, 0, 0, nullptr, nullptr, oci::mode_default)))
    return problem();
  uint32_t count = 0;
  if (!worked(oracle.get_attribute(statement, oci::statement, &count, nullptr, oci::parameter_count,
                                   error_)))
    return problem();
  std::vector<Column> columns(count);
  std::vector<std::string> names;
  for (uint32_t i = 0; i < count; ++i) {
    Column& column = columns[i];
    TRY(column, describe_column(statement, i + 1));
    names.push_back(column.name);
    void* define = nullptr;
    if (!worked(oracle.define(statement, &define, error_, i + 1, column.value.data(),
                              static_cast<int32_t>(column.value.size()), oci::type_text,
                              &column.indicator, &column.length, &column.code, oci::mode_default)))
      return problem();
  }
  std::vector<sql::Rows::Value> values;
  while (count > 0) {
    TRY(limits_.check());
    const int code = oracle.fetch(statement, error_, 1, oci::fetch_next, 0, oci::mode_default);
    if (code == oci::no_data) break;
    if (!worked(code)) return problem();
    for (const Column& column : columns) {
      if (column.indicator == -1) {
        values.emplace_back();
      } else {
        values.emplace_back(std::string(column.value.data(),
                                        std::min<size_t>(column.length, column.value.size() - 1)));
      }
    }
  }
  return sql::Rows(std::move(names), std::move(values));
}

Result<sql::Rows> OracleConnection::query(const std::string& text) {
  TRY(limits_.check());
  const Library& oracle = library();
  auto milliseconds = static_cast<uint32_t>(
      std::chrono::ceil<std::chrono::milliseconds>(std::min(timeout_, time_left())).count());
  // Older libraries don't know the call timeout, and wait for as long as the server takes.
  oracle.set_attribute(service_, oci::service, &milliseconds, 0, oci::call_timeout, error_);
  void* statement = nullptr;
  if (!worked(oracle.prepare(service_, &statement, error_, text.data(),
                             static_cast<uint32_t>(text.size()), nullptr, 0, oci::native_syntax,
                             oci::mode_default)))
    return problem();
  uint32_t rows = 100;
  oracle.set_attribute(statement, oci::statement, &rows, 0, oci::prefetch_rows, error_);
  auto result = read(statement);
  oracle.release(statement, error_, nullptr, 0, oci::mode_default);
  return result;
}

}  // namespace

std::string describe(const std::string& address, Duration timeout) {
  const size_t slash = address.find('/');
  const std::string service = slash == address.npos ? "" : address.substr(slash + 1);
  const auto place = net::split_host_port(address.substr(0, slash), 1521);
  const bool is_plain = slash != address.npos && slash > 0 && place &&
                        address.find_first_of("()=?, ") == address.npos &&
                        service.find_first_of(":/") == service.npos;
  if (!is_plain) return address;
  const auto seconds =
      std::max<int64_t>(std::chrono::ceil<std::chrono::seconds>(timeout).count(), 1);
  return fmt::format(
      "(DESCRIPTION=(CONNECT_TIMEOUT={0})(TRANSPORT_CONNECT_TIMEOUT={0})(ADDRESS=(PROTOCOL=TCP)"
      "(HOST={1})(PORT={2}))(CONNECT_DATA=(SERVICE_NAME={3})))",
      seconds, place->host, place->port, service);
}

Result<> check_library() {
  if (const auto& loaded = library_file().load(library); !loaded)
    return fail("Oracle's Instant Client is needed: " + std::string(loaded.error().message()));
  return {};
}

Result<std::unique_ptr<Client>> connect(const Database& database, sql::Limits limits) {
  TRY(check_library());
  auto connection = std::make_unique<OracleConnection>(std::move(limits));
  TRY(connection->open(database));
  return connection;
}

}  // namespace alloy::prometheus::exporter_oracledb
