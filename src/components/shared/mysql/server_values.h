// Converts the status and variable lists of a MySQL server to metrics.
#pragma once

#include <string_view>

#include "components/shared/exporter/metrics.h"
#include "components/shared/sql/connection.h"

namespace alloy::mysql {

// Parses a status value as a number. Words such as "ON" become 1 or 0, and times become Unix
// seconds.
std::optional<double> read_status(std::string_view text);

// These add metrics from the rows of SHOW GLOBAL STATUS and SHOW GLOBAL VARIABLES.
void add_status(const sql::Rows& rows, Metrics& out);
void add_variables(const sql::Rows& rows, Metrics& out);
// Adds metrics from SHOW REPLICA STATUS, which has one row per channel.
void add_replica_status(const sql::Rows& rows, Metrics& out);
// Adds metrics from the columns subsystem, name, comment, type and count of
// information_schema.innodb_metrics.
void add_innodb_metrics(const sql::Rows& rows, Metrics& out);

}  // namespace alloy::mysql
