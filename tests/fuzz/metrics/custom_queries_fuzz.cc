// Files of queries whose answers become metrics: those for PostgreSQL, SQL Server and Oracle.
#include <cstddef>
#include <cstdint>

#include "components/prometheus/exporter/mssql/collector.h"
#include "components/prometheus/exporter/oracledb/queries.h"
#include "components/shared/postgres/custom_queries.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const alloy::sql::Rows rows({"a", "b"}, {"1", "x"});
  alloy::Metrics metrics;
  if (const auto queries = alloy::postgres::read_custom_queries(text))
    for (const auto& query : *queries) alloy::postgres::add_custom(query, rows, {}, metrics);
  if (const auto collector = alloy::prometheus::exporter_mssql::Collector::parse(text))
    for (const auto& query : collector->queries)
      (void)alloy::prometheus::exporter_mssql::add_metrics(query, rows, {}, metrics);
  if (const auto metric_queries = alloy::prometheus::exporter_oracledb::read_queries(text))
    for (const auto& metric_query : *metric_queries)
      alloy::prometheus::exporter_oracledb::add_metrics(metric_query, rows, {}, metrics);
  (void)metrics.write();
  return 0;
}
