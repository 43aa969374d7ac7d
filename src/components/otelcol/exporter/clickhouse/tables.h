// The tables of telemetry, with the columns that the Collector's exporter and the tools for it
// know.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "components/otelcol/exporter/clickhouse/server.h"

namespace alloy::otelcol::exporter_clickhouse {

enum class Table : uint8_t { logs, traces, gauge, sum, histogram, exponential_histogram, summary };
inline constexpr size_t table_count = 7;

// Returns the statements that make the table and what belongs to it, unless these exist.
std::vector<std::string> create_statements(Table table, const Address& address,
                                           const Arguments& arguments);
// Returns the start of the INSERT statement, which the rows follow as lines of JSON.
std::string insert_head(Table table, const Address& address, const Arguments& arguments);

}  // namespace alloy::otelcol::exporter_clickhouse
