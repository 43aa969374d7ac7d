#include "components/prometheus/exporter/databricks/queries.h"

namespace alloy::prometheus::exporter_databricks {
namespace {

using enum MetricKind;
using sql::ColumnMetric;
using sql::Query;

constexpr auto usage = std::to_array<ColumnMetric>({
    {"dbus_sliding", gauge, "Databricks units used, by workspace and SKU."},
});
constexpr auto cost = std::to_array<ColumnMetric>({
    {"cost_estimate_usd_sliding", gauge, "What they cost by list price."},
});
constexpr auto price_changes = std::to_array<ColumnMetric>({
    {"value", gauge, "Changes of a SKU's price."},
});
constexpr auto job_runs = std::to_array<ColumnMetric>({
    {"runs_sliding", gauge, "Runs of a job."},
    {"sla_miss_sliding", gauge, "Runs that took longer than they should."},
});
constexpr auto job_states = std::to_array<ColumnMetric>({
    {"value", gauge, "Runs of a job by how they ended."},
});
constexpr auto job_durations = std::to_array<ColumnMetric>({
    {"value", gauge, "How long runs of a job took."},
});
constexpr auto task_retries = std::to_array<ColumnMetric>({
    {"value", gauge, "How often a job's task was tried again."},
});
constexpr auto pipeline_runs = std::to_array<ColumnMetric>({
    {"runs_sliding", gauge, "Updates of a pipeline."},
    {"retry_events_sliding", gauge, "How often updates were tried again."},
    {"freshness_lag_seconds_sliding", gauge, "Time since the last complete update ended."},
});
constexpr auto pipeline_states = std::to_array<ColumnMetric>({
    {"value", gauge, "Updates of a pipeline by how they ended."},
});
constexpr auto pipeline_durations = std::to_array<ColumnMetric>({
    {"value", gauge, "How long updates of a pipeline took."},
});
constexpr auto query_counts = std::to_array<ColumnMetric>({
    {"queries_sliding", gauge, "Queries of a warehouse."},
    {"query_errors_sliding", gauge, "Queries that failed."},
});
constexpr auto query_durations = std::to_array<ColumnMetric>({
    {"value", gauge, "How long queries took."},
});
constexpr auto query_running = std::to_array<ColumnMetric>({
    {"value", gauge, "The most queries that ran at the same time."},
});

// Runs of jobs, with the jobs' latest names.
constexpr std::string_view jobs =
    "WITH names AS (SELECT workspace_id, job_id, max_by(name, change_time) AS job_name "
    "FROM system.lakeflow.jobs GROUP BY workspace_id, job_id), "
    "runs AS (SELECT workspace_id, job_id, run_id, max(result_state) AS status, "
    "timestampdiff(SECOND, min(period_start_time), max(period_end_time)) AS duration "
    "FROM system.lakeflow.job_run_timeline "
    "WHERE period_end_time > now() - INTERVAL @window SECOND "
    "GROUP BY workspace_id, job_id, run_id), "
    "named AS (SELECT runs.*, coalesce(job_name, '') AS job_name FROM runs "
    "LEFT JOIN names USING (workspace_id, job_id)) ";

// Updates of pipelines, with the pipelines' latest names.
constexpr std::string_view pipelines =
    "WITH names AS (SELECT workspace_id, pipeline_id, max_by(name, change_time) AS pipeline_name "
    "FROM system.lakeflow.pipelines GROUP BY workspace_id, pipeline_id), "
    "runs AS (SELECT workspace_id, pipeline_id, update_id, max(result_state) AS status, "
    "count(DISTINCT request_id) - 1 AS retries, max(period_end_time) AS finish, "
    "timestampdiff(SECOND, min(period_start_time), max(period_end_time)) AS duration "
    "FROM system.lakeflow.pipeline_update_timeline "
    "WHERE period_end_time > now() - INTERVAL @window SECOND "
    "GROUP BY workspace_id, pipeline_id, update_id), "
    "named AS (SELECT runs.*, coalesce(pipeline_name, '') AS pipeline_name FROM runs "
    "LEFT JOIN names USING (workspace_id, pipeline_id)) ";

// Turns the array `p` of a subquery into a row for each quantile.
constexpr std::string_view quantiles =
    " LATERAL VIEW stack(3, '0.50', p[0], '0.95', p[1], '0.99', p[2]) AS quantile, value";

constexpr auto all = std::to_array<Query>({
    {"billing",
     "SELECT workspace_id, sku_name, sum(usage_quantity) AS dbus_sliding FROM system.billing.usage "
     "WHERE usage_end_time > now() - INTERVAL @window SECOND GROUP BY workspace_id, sku_name",
     2, "databricks_billing_", usage},
    {"billing",
     "SELECT workspace_id, usage.sku_name, "
     "sum(usage_quantity * prices.pricing.default) AS cost_estimate_usd_sliding "
     "FROM system.billing.usage usage JOIN system.billing.list_prices prices "
     "ON usage.sku_name = prices.sku_name AND usage.cloud = prices.cloud "
     "AND usage.usage_end_time >= prices.price_start_time "
     "AND (prices.price_end_time IS NULL OR usage.usage_end_time < prices.price_end_time) "
     "WHERE usage_end_time > now() - INTERVAL @window SECOND "
     "GROUP BY workspace_id, usage.sku_name",
     2, "databricks_billing_", cost},
    {"billing",
     "SELECT sku_name, count(*) AS value FROM system.billing.list_prices "
     "WHERE price_start_time > now() - INTERVAL @window SECOND GROUP BY sku_name",
     1, "databricks_price_change_events_sliding", price_changes},
    {"jobs",
     "@jobs SELECT workspace_id, job_id, job_name, count(*) AS runs_sliding, "
     "count_if(duration > @limit) AS sla_miss_sliding FROM named GROUP BY ALL",
     3, "databricks_job_", job_runs},
    {"jobs",
     "@jobs SELECT workspace_id, job_id, job_name, status, count(*) AS value FROM named "
     "WHERE status IS NOT NULL GROUP BY ALL",
     4, "databricks_job_run_status_sliding", job_states},
    {"jobs",
     "@jobs SELECT workspace_id, job_id, job_name, quantile, value FROM ("
     "SELECT workspace_id, job_id, job_name, percentile(duration, array(0.5, 0.95, 0.99)) "
     "AS p FROM named GROUP BY ALL)@quantiles",
     4, "databricks_job_run_duration_seconds_sliding", job_durations},
    {"pipelines",
     "@pipelines SELECT workspace_id, pipeline_id, pipeline_name, count(*) AS runs_sliding, "
     "sum(retries) AS retry_events_sliding, "
     "timestampdiff(SECOND, max(finish) FILTER (WHERE status = 'COMPLETED'), now()) "
     "AS freshness_lag_seconds_sliding "
     "FROM named GROUP BY ALL",
     3, "databricks_pipeline_", pipeline_runs},
    {"pipelines",
     "@pipelines SELECT workspace_id, pipeline_id, pipeline_name, status, count(*) AS value "
     "FROM named WHERE status IS NOT NULL GROUP BY ALL",
     4, "databricks_pipeline_run_status_sliding", pipeline_states},
    {"pipelines",
     "@pipelines SELECT workspace_id, pipeline_id, pipeline_name, quantile, value FROM ("
     "SELECT workspace_id, pipeline_id, pipeline_name, "
     "percentile(duration, array(0.5, 0.95, 0.99)) AS p "
     "FROM named GROUP BY ALL)@quantiles",
     4, "databricks_pipeline_run_duration_seconds_sliding", pipeline_durations},
    {"queries",
     "SELECT workspace_id, coalesce(compute.warehouse_id, '') AS warehouse_id, "
     "count(*) AS queries_sliding, count_if(execution_status = 'FAILED') AS query_errors_sliding "
     "FROM system.query.history WHERE start_time > now() - INTERVAL @window SECOND GROUP BY ALL",
     2, "databricks_", query_counts},
    {"queries",
     "SELECT workspace_id, warehouse_id, quantile, value FROM ("
     "SELECT workspace_id, coalesce(compute.warehouse_id, '') AS warehouse_id, "
     "percentile(total_duration_ms / 1000, array(0.5, 0.95, 0.99)) AS p "
     "FROM system.query.history WHERE start_time > now() - INTERVAL @window SECOND "
     "GROUP BY ALL)@quantiles",
     3, "databricks_query_duration_seconds_sliding", query_durations},
    {"queries",
     "WITH queries AS (SELECT workspace_id, coalesce(compute.warehouse_id, '') AS warehouse_id, "
     "start_time, coalesce(end_time, now()) AS end_time FROM system.query.history "
     "WHERE start_time > now() - INTERVAL @window SECOND), "
     "changes AS (SELECT workspace_id, warehouse_id, start_time AS at, 1 AS change FROM queries "
     "UNION ALL SELECT workspace_id, warehouse_id, end_time, -1 FROM queries) "
     "SELECT workspace_id, warehouse_id, max(running) AS value FROM (SELECT *, sum(change) OVER "
     "(PARTITION BY workspace_id, warehouse_id ORDER BY at, change ROWS UNBOUNDED PRECEDING) "
     "AS running FROM changes) GROUP BY ALL",
     2, "databricks_queries_running_sliding", query_running},
});

constexpr auto task_queries = std::to_array<Query>({
    {"jobs",
     "WITH names AS (SELECT workspace_id, job_id, max_by(name, change_time) AS job_name "
     "FROM system.lakeflow.jobs GROUP BY workspace_id, job_id), "
     "tasks AS (SELECT workspace_id, job_id, job_run_id, task_key, "
     "count(DISTINCT run_id) - 1 AS retries FROM system.lakeflow.job_task_run_timeline "
     "WHERE period_end_time > now() - INTERVAL @window SECOND "
     "GROUP BY workspace_id, job_id, job_run_id, task_key) "
     "SELECT workspace_id, job_id, coalesce(job_name, '') AS job_name, task_key, "
     "sum(retries) AS value FROM tasks LEFT JOIN names USING (workspace_id, job_id) GROUP BY ALL",
     4, "databricks_task_retries_sliding", task_retries},
});

void replace_all(std::string& text, std::string_view from, std::string_view to) {
  for (size_t at = text.find(from); at != text.npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
}

}  // namespace

std::string statement(const Query& query, int64_t window, int64_t limit) {
  std::string text(query.query);
  replace_all(text, "@jobs", jobs);
  replace_all(text, "@pipelines", pipelines);
  replace_all(text, "@quantiles", quantiles);
  replace_all(text, "@window", std::to_string(window));
  replace_all(text, "@limit", std::to_string(limit));
  return text;
}

std::span<const Query> queries() { return all; }
std::span<const Query> queries_about_tasks() { return task_queries; }

}  // namespace alloy::prometheus::exporter_databricks
