// Turns telemetry into the rows of its tables, in ClickHouse's format JSONEachRow.
#pragma once

#include <array>
#include <string_view>

#include "components/otelcol/exporter/clickhouse/tables.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_clickhouse {

// Holds each table's encoded rows and their count, indexed by table.
using Rows = std::array<otlp::Part, table_count>;

Rows rows_of(otlp::Signal signal, std::string_view encoded, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_clickhouse
