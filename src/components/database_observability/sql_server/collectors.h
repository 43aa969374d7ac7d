// The collectors for a SQL Server. Its statements come from the Query Store of each database that
// has it enabled.
#pragma once

#include "components/database_observability/shared/cloud_provider.h"
#include "components/database_observability/shared/collector.h"
#include "signals/logs_receiver.h"
#include "signals/targets.h"

namespace alloy::database_observability::sql_server {

struct IntervalArguments {
  Duration collect_interval = 1min;

  static constexpr auto schema() {
    return fields(optional<&IntervalArguments::collect_interval>("collect_interval",
                                                                 "How often to collect."));
  }
};

struct QueryMetricArguments {
  Duration collect_interval = 1min;
  int64_t statements_limit = 50;
  Duration statements_lookback = 1h;

  static constexpr auto schema() {
    using T = QueryMetricArguments;
    return fields(optional<&T::collect_interval>("collect_interval", "How often to collect."),
                  optional<&T::statements_limit>("statements_limit",
                                                 "Maximum number of statements per database."),
                  optional<&T::statements_lookback>("statements_lookback",
                                                    "How recently a statement must have run."));
  }
};

struct Arguments {
  using Names = std::vector<std::string>;

  Secret data_source_name;
  std::vector<LogsReceiverPointer> forward_to;
  TargetList targets;
  Names enable_collectors;
  Names disable_collectors;
  Names exclude_schemas = {"alloydbadmin", "alloydbmetadata", "azure_maintenance",
                           "azure_sys",    "cloudsqladmin",   "rdsadmin"};
  Names exclude_databases = exclude_schemas;
  std::optional<CloudArguments> cloud_provider;
  IntervalArguments schema_details;
  QueryMetricArguments query_metrics;
  IntervalArguments query_details;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::data_source_name>(
            "data_source_name", "Address and login of the server: sqlserver://user:password@host."),
        required<&T::forward_to>("forward_to", "Components that receive the log entries."),
        optional<&T::targets>("targets", "Targets with further metrics of the server."),
        optional<&T::enable_collectors>("enable_collectors", "Collectors to enable."),
        optional<&T::disable_collectors>("disable_collectors", "Collectors to disable."),
        optional<&T::exclude_schemas>("exclude_schemas", "Schemas to exclude."),
        optional<&T::exclude_databases>("exclude_databases", "Databases to exclude."),
        block<&T::cloud_provider>("cloud_provider", "Cloud in which the server runs."),
        block<&T::schema_details>("schema_details", "Tables and their definitions."),
        block<&T::query_metrics>("query_metrics",
                                 "Number and duration of executions of each statement."),
        block<&T::query_details>("query_details", "Texts of statements, and the tables they use."));
  }
};

std::unique_ptr<Collector> make_schema_details(const Arguments& arguments);
std::unique_ptr<Collector> make_query_metrics(const Arguments& arguments);
std::unique_ptr<Collector> make_query_details(const Arguments& arguments);

}  // namespace alloy::database_observability::sql_server
