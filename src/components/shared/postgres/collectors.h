// The collectors of PostgreSQL by the names that enabled_collectors takes.
#pragma once

#include <string_view>
#include <vector>

#include "components/shared/exporter/metrics.h"
#include "components/shared/postgres/arguments.h"
#include "components/shared/sql/connection.h"

namespace alloy::postgres {

// The server to query.
struct Server {
  int version = 0;  // Version 15.18 is stored as 150018.
  std::string version_text;
};
Result<Server> identify(sql::Connection& connection);

// Returns the collectors to run: the given ones, or the default ones. Fails for unknown names.
Result<std::vector<std::string_view>> choose_collectors(const std::vector<std::string>& names);

// Runs one collector.
Result<> collect(std::string_view collector, sql::Connection& connection, const Server& server,
                 const ExporterArguments& arguments, Metrics& out);

// Adds the server's numeric and boolean settings as gauges with the given labels.
Result<> collect_settings(sql::Connection& connection, LabelViews labels, Metrics& out);

}  // namespace alloy::postgres
