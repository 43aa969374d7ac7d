#include "components/prometheus/exporter/snowflake/queries.h"

namespace alloy::prometheus::exporter_snowflake {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto storage = std::to_array<ColumnMetric>({
    {"storage_bytes", gauge,
     "Number of bytes of table storage used, including bytes for data currently in Time Travel."},
    {"stage_bytes", gauge,
     "Number of bytes of stage storage used by files in all internal stages (named, table, and "
     "user)."},
    {"failsafe_bytes", gauge, "Number of bytes of data in Fail-safe."},
});

constexpr auto databases = std::to_array<ColumnMetric>({
    {"database_bytes", gauge,
     "Average number of bytes of database storage used, including data in Time Travel."},
    {"database_failsafe_bytes", gauge, "Average number of bytes of Fail-safe storage used."},
});

constexpr auto credits = std::to_array<ColumnMetric>({
    {"compute_credits", gauge,
     "Average overall credits billed per hour for virtual warehouses over the last 24 hours."},
    {"cloud_services_credits", gauge,
     "Average overall credits billed per hour for cloud services over the last 24 hours."},
});

constexpr auto warehouse_credits = std::to_array<ColumnMetric>({
    {"used_compute_credits", gauge,
     "Average overall credits billed per hour for the warehouse over the last 24 hours."},
    {"used_cloud_service_credits", gauge,
     "Average overall credits billed per hour for cloud services for the warehouse over the last "
     "24 hours."},
});

constexpr auto logins = std::to_array<ColumnMetric>({
    {"login_rate", gauge, "Rate of logins per-hour over the last 24 hours."},
    {"successful_login_rate", gauge, "Rate of successful logins per-hour over the last 24 hours."},
    {"failed_login_rate", gauge, "Rate of failed logins per-hour over the last 24 hours."},
});

constexpr auto warehouse_load = std::to_array<ColumnMetric>({
    {"executed_queries", gauge, "Average query load for queries executed over the last 24 hours."},
    {"overloaded_queue_size", gauge,
     "Average load value for queries queued because the warehouse was being overloaded over the "
     "last 24 hours."},
    {"provisioning_queue_size", gauge,
     "Average load value for queries queued because the warehouse was being provisioned over the "
     "last 24 hours."},
    {"blocked_queries", gauge,
     "Average load value for queries blocked by a transaction lock over the last 24 hours."},
});

constexpr auto clustering = std::to_array<ColumnMetric>({
    {"credits", gauge,
     "Sum of the number of credits billed for automatic reclustering over the last 24 hours."},
    {"bytes", gauge,
     "Sum of the number of bytes reclustered during automatic reclustering over the last 24 "
     "hours."},
    {"rows", gauge,
     "Sum of the number of rows clustered during automatic reclustering over the last 24 hours."},
});

constexpr auto replication = std::to_array<ColumnMetric>({
    {"used_credits", gauge,
     "Sum of the number of credits used for database replication over the last 24 hours."},
    {"transferred_bytes", gauge,
     "Sum of the number of transferred bytes for database replication over the last 24 hours."},
});

constexpr auto tables = std::to_array<ColumnMetric>({
    {"active_bytes", gauge, "Sum of active bytes owned by the table."},
    {"time_travel_bytes", gauge, "Sum of bytes in Time Travel state owned by the table."},
    {"failsafe_bytes", gauge, "Sum of bytes in Fail-Safe state owned by the table."},
    {"clone_bytes", gauge,
     "Sum of bytes owned by the table that are retained after deletion because they are referenced "
     "by one or more clones."},
});

constexpr auto deleted_tables = std::to_array<ColumnMetric>({
    {"deleted_tables", gauge, "Number of tables that have been purged from storage."},
});

constexpr auto general = std::to_array<Query>({
    {"storage",
     "SELECT storage_bytes, stage_bytes, failsafe_bytes FROM ACCOUNT_USAGE.STORAGE_USAGE "
     "ORDER BY usage_date DESC LIMIT 1",
     0, "snowflake_", storage},
    {"databases",
     "SELECT database_name AS name, database_id AS id, AVG(average_database_bytes) AS "
     "database_bytes, AVG(average_failsafe_bytes) AS database_failsafe_bytes FROM "
     "ACCOUNT_USAGE.DATABASE_STORAGE_USAGE_HISTORY WHERE usage_date >= DATEADD(day, -1, "
     "CURRENT_DATE()) GROUP BY database_name, database_id",
     2, "snowflake_", databases},
    {"credits",
     "SELECT service_type, name AS service, AVG(credits_used_compute) AS compute_credits, "
     "AVG(credits_used_cloud_services) AS cloud_services_credits FROM "
     "ACCOUNT_USAGE.METERING_HISTORY WHERE start_time > DATEADD(hour, -24, "
     "CURRENT_TIMESTAMP()) GROUP BY service_type, name",
     2, "snowflake_used_", credits},
    {"warehouse_credits",
     "SELECT warehouse_name AS name, warehouse_id AS id, AVG(credits_used_compute) AS "
     "used_compute_credits, AVG(credits_used_cloud_services) AS used_cloud_service_credits "
     "FROM ACCOUNT_USAGE.WAREHOUSE_METERING_HISTORY WHERE start_time > DATEADD(hour, -24, "
     "CURRENT_TIMESTAMP()) GROUP BY warehouse_name, warehouse_id",
     2, "snowflake_warehouse_", warehouse_credits},
    {"logins",
     "SELECT reported_client_type AS client_type, reported_client_version AS client_version, "
     "COUNT(*) / 24 AS login_rate, COUNT_IF(is_success = 'YES') / 24 AS "
     "successful_login_rate, COUNT_IF(is_success = 'NO') / 24 AS failed_login_rate FROM "
     "ACCOUNT_USAGE.LOGIN_HISTORY WHERE event_timestamp > DATEADD(hour, -24, "
     "CURRENT_TIMESTAMP()) GROUP BY reported_client_type, reported_client_version",
     2, "snowflake_", logins},
    {"warehouse_load",
     "SELECT warehouse_name AS name, warehouse_id AS id, AVG(avg_running) AS "
     "executed_queries, AVG(avg_queued_load) AS overloaded_queue_size, "
     "AVG(avg_queued_provisioning) AS provisioning_queue_size, AVG(avg_blocked) AS "
     "blocked_queries FROM ACCOUNT_USAGE.WAREHOUSE_LOAD_HISTORY WHERE start_time > "
     "DATEADD(hour, -24, CURRENT_TIMESTAMP()) GROUP BY warehouse_name, warehouse_id",
     2, "snowflake_warehouse_", warehouse_load},
    {"clustering",
     "SELECT table_name, table_id, schema_name, schema_id, database_name, database_id, "
     "SUM(credits_used) AS credits, SUM(num_bytes_reclustered) AS bytes, "
     "SUM(num_rows_reclustered) AS \"ROWS\" FROM ACCOUNT_USAGE.AUTOMATIC_CLUSTERING_HISTORY "
     "WHERE start_time > DATEADD(hour, -24, CURRENT_TIMESTAMP()) GROUP BY table_name, "
     "table_id, schema_name, schema_id, database_name, database_id",
     6, "snowflake_auto_clustering_", clustering},
    {"replication",
     "SELECT database_name, database_id, SUM(credits_used) AS used_credits, "
     "SUM(bytes_transferred) AS transferred_bytes FROM "
     "ACCOUNT_USAGE.REPLICATION_USAGE_HISTORY WHERE start_time > DATEADD(hour, -24, "
     "CURRENT_TIMESTAMP()) GROUP BY database_name, database_id",
     2, "snowflake_db_replication_", replication},
});

// The second query only runs if deleted tables are included.
constexpr auto about_tables = std::to_array<Query>({
    {"tables",
     "SELECT table_name, id AS table_id, table_schema AS schema_name, table_schema_id AS "
     "schema_id, table_catalog AS database_name, table_catalog_id AS database_id, "
     "SUM(active_bytes) AS active_bytes, SUM(time_travel_bytes) AS time_travel_bytes, "
     "SUM(failsafe_bytes) AS failsafe_bytes, SUM(retained_for_clone_bytes) AS clone_bytes "
     "FROM ACCOUNT_USAGE.TABLE_STORAGE_METRICS GROUP BY 1, 2, 3, 4, 5, 6",
     6, "snowflake_table_", tables},
    {"deleted_tables",
     "SELECT COUNT(*) AS deleted_tables FROM ACCOUNT_USAGE.TABLE_STORAGE_METRICS WHERE "
     "deleted",
     0, "snowflake_table_", deleted_tables},
});

constexpr auto about_present_tables = std::to_array<Query>({
    {"tables",
     "SELECT table_name, id AS table_id, table_schema AS schema_name, table_schema_id AS "
     "schema_id, table_catalog AS database_name, table_catalog_id AS database_id, "
     "SUM(active_bytes) AS active_bytes, SUM(time_travel_bytes) AS time_travel_bytes, "
     "SUM(failsafe_bytes) AS failsafe_bytes, SUM(retained_for_clone_bytes) AS clone_bytes "
     "FROM ACCOUNT_USAGE.TABLE_STORAGE_METRICS WHERE NOT deleted GROUP BY 1, 2, 3, 4, 5, 6",
     6, "snowflake_table_", tables},
});

}  // namespace

std::span<const Query> queries() { return general; }

std::span<const Query> table_queries(bool with_deleted) {
  if (with_deleted) return about_tables;
  return about_present_tables;
}

}  // namespace alloy::prometheus::exporter_snowflake
