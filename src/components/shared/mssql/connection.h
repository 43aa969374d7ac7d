// A connection to a SQL Server through ODBC and the driver of FreeTDS, which are loaded when the
// first component needs them.
#pragma once

#include <memory>

#include "components/shared/mssql/data_source.h"
#include "components/shared/sql/connection.h"

namespace alloy::mssql {

// Checks whether the client library exists.
Result<> check_library();

// Connects and logs in, with a single attempt within `limits`.
Result<std::unique_ptr<sql::Connection>> connect(const DataSource& source, sql::Limits limits);

}  // namespace alloy::mssql
