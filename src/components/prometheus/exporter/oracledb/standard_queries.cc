// The queries asked of every Oracle database, in the notation of the user's own.
#include <algorithm>
#include <iterator>

#include "components/prometheus/exporter/oracledb/queries.h"

namespace alloy::prometheus::exporter_oracledb {
namespace {

// The queries about the server as a whole.
constexpr std::string_view of_server =
    R"(
[[metric]]
labels = []
metricsdesc = { dbtype = "Type of database the exporter is connected to (0=non-CDB, 1=CDB, )"
    R"(>1=PDB)." }
request = "SELECT SYS_CONTEXT('USERENV', 'CON_ID') AS dbtype FROM dual"

[[metric]]
context = "sessions"
labels = ["inst_id", "status", "type"]
metricsdesc = { value = "Gauge metric with count of sessions by inst_id, status and type." }
request = '''
SELECT inst_id, status, type, COUNT(*) AS value FROM gv$session GROUP BY inst_id, status, type'''

[[metric]]
context = "process"
labels = ["inst_id"]
metricsdesc = { count = "Gauge metric with count of processes." }
request = "SELECT inst_id, COUNT(*) AS count FROM gv$process GROUP BY inst_id"

[[metric]]
context = "resource"
labels = ["inst_id", "resource_name"]
metricsdesc = { current_utilization = "Generic counter metric from gv$resource_limit view in )"
    R"(Oracle (current value).", limit_value = "Generic counter metric from v$resource_limit )"
    R"(view in Oracle (UNLIMITED: -1)." }
ignorezeroresult = true
request = '''
SELECT inst_id, resource_name, current_utilization,
  CASE TRIM(limit_value) WHEN 'UNLIMITED' THEN '-1' ELSE TRIM(limit_value) END AS limit_value
FROM gv$resource_limit'''

[[metric]]
context = "activity"
labels = ["inst_id"]
metricsdesc = { value = "Generic counter metric from gv$sysstat view in Oracle." }
fieldtoappend = "name"
request = '''
SELECT inst_id, name, value FROM gv$sysstat
WHERE name IN ('parse count (total)', 'execute count', 'user commits', 'user rollbacks')'''

[[metric]]
context = "wait_time"
labels = ["inst_id", "wait_class", "con_id"]
metricsdesc = { time_waited_sec_total = "counter metric from system_wait_class view in Oracle." }
metricstype = { time_waited_sec_total = "counter" }
fieldtoappend = "wait_class"
request = '''
SELECT inst_id, wait_class, con_id, ROUND(time_waited / 100, 3) AS time_waited_sec_total
FROM gv$system_wait_class WHERE wait_class <> 'Idle' '''

[[metric]]
context = "cache_hit_ratio"
labels = ["inst_id", "cache_hit_type"]
metricsdesc = { value = "Cache Hit Ratio" }
ignorezeroresult = true
request = '''
SELECT inst_id, metric_name AS cache_hit_type, value FROM gv$con_sysmetric
WHERE group_id = 18 AND metric_name LIKE '%Hit Ratio' '''

[[metric]]
context = "db_system"
labels = ["inst_id", "name"]
metricsdesc = { value = "Database system resources metric" }
request = '''
SELECT inst_id, name, value FROM gv$parameter
WHERE name IN ('cpu_count', 'sga_max_size', 'pga_aggregate_limit')'''

[[metric]]
context = "db_platform"
labels = ["inst_id", "platform_name"]
metricsdesc = { value = "Database platform" }
request = "SELECT inst_id, platform_name, 1 AS value FROM gv$database"

[[metric]]
context = "top_sql"
labels = ["inst_id", "sql_id", "sql_text"]
metricsdesc = { elapsed = "SQL statement elapsed time running" }
ignorezeroresult = true
request = '''
SELECT * FROM (
  SELECT inst_id, sql_id, elapsed_time / 1000000 AS elapsed, SUBSTRB(sql_text, 1, 55) AS sql_text
  FROM gv$sqlstats ORDER BY elapsed_time DESC)
WHERE ROWNUM <= 15'''
)";

// The queries about storage.
constexpr std::string_view of_storage =
    R"(
[[metric]]
context = "tablespace"
labels = ["tablespace", "type"]
metricsdesc = { bytes = "Generic counter metric of tablespaces bytes in Oracle.", max_bytes = )"
    R"("Generic counter metric of tablespaces max bytes in Oracle.", free = "Generic counter )"
    R"(metric of tablespaces free bytes in Oracle.", used_percent = "Gauge metric showing as a )"
    R"(percentage of how much of the tablespace has been used." }
request = '''
SELECT spaces.tablespace_name AS tablespace, spaces.contents AS type,
  NVL(temporary.tablespace_size - temporary.free_space, usage.used_space * spaces.block_size)
    AS bytes,
  usage.tablespace_size * spaces.block_size AS max_bytes,
  NVL(temporary.free_space, (usage.tablespace_size - usage.used_space) * spaces.block_size) AS free,
  usage.used_percent
FROM dba_tablespace_usage_metrics usage
JOIN dba_tablespaces spaces ON spaces.tablespace_name = usage.tablespace_name
LEFT JOIN dba_temp_free_space temporary ON temporary.tablespace_name = usage.tablespace_name'''

[[metric]]
context = "asm_diskgroup"
labels = ["inst_id", "name"]
metricsdesc = { total = "Total size of ASM disk group.", free = "Free space available on ASM )"
    R"(disk group." }
ignorezeroresult = true
request = '''
SELECT inst_id, name, total_mb * 1048576 AS total, free_mb * 1048576 AS free
FROM gv$asm_diskgroup_stat
WHERE EXISTS (SELECT 1 FROM v$datafile WHERE name LIKE '+%')'''
)";

}  // namespace

std::vector<Query> standard_queries() {
  std::vector<Query> queries;
  for (const std::string_view text : {of_server, of_storage}) {
    auto some = read_queries(text);
    ASSERT(some.has_value());
    std::ranges::move(*some, std::back_inserter(queries));
  }
  return queries;
}

}  // namespace alloy::prometheus::exporter_oracledb
