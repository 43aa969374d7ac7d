// These are the receiver's queries of the statistics views. All of them block.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "components/otelcol/shared/receiving/scraping_receiver.h"
#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "components/shared/sql/connection.h"

namespace alloy::otelcol::receiver_postgresql {

// A query that fails is noted in `scraped`, and doesn't keep the others from being asked.
struct Report {
  std::string instance;  // The value of service.instance.id.
  SwitchedMetricsBuilder& builder;
  Scraped& scraped;
};

// Returns the databases that aren't templates and accept connections.
Result<std::vector<std::string>> list_databases(sql::Connection& connection);

// Adds the resource of the whole server.
void report_server(sql::Connection& connection, std::span<const std::string> databases,
                   const Report& report);
// Adds the resources of the connection's database, its tables and its indexes.
void report_database(sql::Connection& connection, const std::string& name, const Report& report);

}  // namespace alloy::otelcol::receiver_postgresql
