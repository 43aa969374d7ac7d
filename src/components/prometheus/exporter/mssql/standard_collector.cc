// The default queries for a SQL Server, used when the user configures none.
#include "components/prometheus/exporter/mssql/collector.h"

namespace alloy::prometheus::exporter_mssql {
namespace {

// The server's own counters, a column for each.
constexpr const char* counters = R"(
SELECT
  MAX(CASE WHEN counter_name = 'Batch Requests/sec' THEN cntr_value END) AS batches,
  MAX(CASE WHEN counter_name = 'Checkpoint pages/sec' THEN cntr_value END) AS checkpoints,
  MAX(CASE WHEN counter_name = 'Page life expectancy' AND object_name LIKE '%:Buffer Manager%'
    THEN cntr_value END) AS page_life,
  MAX(CASE WHEN counter_name = 'Number of Deadlocks/sec' AND instance_name = '_Total'
    THEN cntr_value END) AS deadlocks,
  MAX(CASE WHEN counter_name = 'Errors/sec' AND instance_name = 'User Errors'
    THEN cntr_value END) AS user_errors,
  MAX(CASE WHEN counter_name = 'Errors/sec' AND instance_name = 'Kill Connection Errors'
    THEN cntr_value END) AS killing_errors,
  100.0 * MAX(CASE WHEN counter_name = 'Buffer cache hit ratio' THEN cntr_value END) /
    NULLIF(MAX(CASE WHEN counter_name = 'Buffer cache hit ratio base' THEN cntr_value END), 0)
    AS hit_ratio,
  DATEDIFF(second, '19700101', GETUTCDATE()) AS unix_time
FROM sys.dm_os_performance_counters)";

constexpr const char* log_growths = R"(
SELECT RTRIM(instance_name) AS db, cntr_value AS growths FROM sys.dm_os_performance_counters
WHERE counter_name = 'Log Growths' AND instance_name <> '_Total')";

constexpr const char* connections = R"(
SELECT DB_NAME(dbid) AS db, COUNT(*) AS connections FROM sys.sysprocesses GROUP BY DB_NAME(dbid))";

constexpr const char* stalls = R"(
SELECT DB_NAME(stats.database_id) AS db, SUM(io_stall_read_ms) / 1000.0 AS [read],
  SUM(io_stall_write_ms) / 1000.0 AS [write]
FROM sys.dm_io_virtual_file_stats(NULL, NULL) AS stats GROUP BY DB_NAME(stats.database_id))";

constexpr const char* process_memory = R"(
SELECT physical_memory_in_use_kb * 1024 AS resident,
  virtual_address_space_committed_kb * 1024 AS virtual, memory_utilization_percentage AS used,
  page_fault_count AS faults, available_commit_limit_kb * 1024 AS available
FROM sys.dm_os_process_memory)";

constexpr const char* server_memory = R"(
SELECT committed_kb * 1024 AS committed, committed_target_kb * 1024 AS target
FROM sys.dm_os_sys_info)";

constexpr const char* system_memory = R"(
SELECT (total_physical_memory_kb - available_physical_memory_kb) * 1024 AS used,
  available_physical_memory_kb * 1024 AS available FROM sys.dm_os_sys_memory)";

constexpr const char* page_file = R"(
SELECT (total_page_file_kb - available_page_file_kb) * 1024 AS used,
  available_page_file_kb * 1024 AS available FROM sys.dm_os_sys_memory)";

QueryMetric gauge(std::string name, std::string value, std::string help) {
  return {.name = std::move(name), .help = std::move(help), .values = {std::move(value)}};
}

QueryMetric counter(std::string name, std::string value, std::string help) {
  QueryMetric metric = gauge(std::move(name), std::move(value), std::move(help));
  metric.kind = MetricKind::counter;
  return metric;
}

QueryMetric by_database(QueryMetric metric) {
  metric.key_labels = {"db"};
  return metric;
}

QueryMetric with_values(std::string label, std::vector<std::string> values, QueryMetric metric) {
  metric.value_label = std::move(label);
  metric.values = std::move(values);
  return metric;
}

std::vector<QueryMetric> counter_metrics() {
  return {
      gauge("mssql_local_time_seconds", "unix_time",
            "Local time in seconds since epoch (Unix time)."),
      counter("mssql_batch_requests_total", "batches", "Number of command batches received."),
      gauge("mssql_checkpoint_pages_sec", "checkpoints", "Checkpoint Pages Per Second"),
      gauge("mssql_page_life_expectancy_seconds", "page_life",
            "The minimum number of seconds a page will stay in the buffer pool on this node "
            "without references."),
      counter("mssql_deadlocks_total", "deadlocks",
              "Number of lock requests that resulted in a deadlock."),
      counter("mssql_user_errors_total", "user_errors", "Number of user errors."),
      counter("mssql_kill_connection_errors_total", "killing_errors",
              "Number of severe errors that caused SQL Server to kill the connection."),
      gauge("mssql_buffer_cache_hit_ratio", "hit_ratio",
            "Ratio of requests that hit the buffer cache"),
  };
}

std::vector<QueryMetric> process_metrics() {
  return {
      gauge("mssql_resident_memory_bytes", "resident",
            "SQL Server resident memory size (AKA working set)."),
      gauge("mssql_virtual_memory_bytes", "virtual", "SQL Server committed virtual memory size."),
      gauge("mssql_available_commit_memory_bytes", "available",
            "SQL Server available to be committed memory size."),
      gauge("mssql_memory_utilization_percentage", "used",
            "The percentage of committed memory that is in the working set."),
      counter("mssql_page_fault_count_total", "faults",
              "The number of page faults that were incurred by the SQL Server process."),
  };
}

}  // namespace

Collector Collector::standard() {
  const std::vector<std::string> states = {"used", "available"};
  return {
      .name = "mssql_standard",
      .queries = {
          {"counters", counters, counter_metrics()},
          {"log growths",
           log_growths,
           {by_database(
               counter("mssql_log_growths_total", "growths",
                       "Number of times the transaction log has been expanded, per database."))}},
          {"connections",
           connections,
           {by_database(
               gauge("mssql_connections", "connections", "Number of active connections."))}},
          {"stalls",
           stalls,
           {by_database(
               with_values("operation", {"read", "write"},
                           counter("mssql_io_stall_seconds_total", "",
                                   "Stall time in seconds per database and I/O operation.")))}},
          {"process memory", process_memory, process_metrics()},
          {"server memory",
           server_memory,
           {gauge("mssql_server_total_memory_bytes", "committed",
                  "SQL Server committed memory in the memory manager."),
            gauge("mssql_server_target_memory_bytes", "target",
                  "SQL Server target committed memory set for the memory manager.")}},
          {"system memory",
           system_memory,
           {with_values("state", states,
                        gauge("mssql_os_memory", "", "OS physical memory, used and available."))}},
          {"page file",
           page_file,
           {with_values("state", states,
                        gauge("mssql_os_page_file", "", "OS page file, used and available."))}}}};
}

}  // namespace alloy::prometheus::exporter_mssql
