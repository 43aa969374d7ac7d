// A connection to a MySQL or MariaDB server through MariaDB's client library, which is loaded when
// the first exporter needs it.
#pragma once

#include <memory>

#include "components/shared/mysql/data_source.h"
#include "components/shared/sql/connection.h"

namespace alloy::mysql {

// Checks whether the client library exists.
Result<> check_library();

// Connects and logs in, with a single attempt within `limits`.
Result<std::unique_ptr<sql::Connection>> connect(const DataSource& source, sql::Limits limits);

}  // namespace alloy::mysql
