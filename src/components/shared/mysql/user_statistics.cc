// Reads the statistics of clients and users in MariaDB and Percona Server, if userstat is enabled.
#include <array>

#include "components/shared/mysql/queries.h"

namespace alloy::mysql {
namespace {

using enum MetricKind;
using sql::ColumnMetric;

constexpr auto of_clients = std::to_array<ColumnMetric>({
    {"access_denied_total", counter,
     "The number of times this client’s connections issued commands that were denied."},
    {"binlog_bytes_written_total", counter,
     "The number of bytes written to the binary log from this client’s connections."},
    {"busy_seconds_total", counter,
     "The cumulative number of seconds there was activity on connections from this client."},
    {"bytes_received_total", counter,
     "The number of bytes received from this client’s connections."},
    {"bytes_sent_total", counter, "The number of bytes sent to this client’s connections."},
    {"commit_transactions_total", counter,
     "The number of COMMIT commands issued by this client’s connections."},
    {"concurrent_connections", gauge, "The number of concurrent connections for this client."},
    {"connected_time_seconds_total", counter,
     "The cumulative number of seconds elapsed while there were connections from this client."},
    {"cpu_time_seconds_total", counter,
     "The cumulative CPU time elapsed, in seconds, while servicing this client's connections."},
    {"denied_connections_total", counter, "The number of connections denied to this client."},
    {"empty_queries_total", counter,
     "The number of times this client’s connections sent empty queries to the server."},
    {"lost_connections_total", counter,
     "The number of this client’s connections that were terminated uncleanly."},
    {"max_statement_time_exceeded_total", counter,
     "The number of times a statement was aborted, because it was executed longer than its "
     "MAX_STATEMENT_TIME threshold."},
    {"other_commands_total", counter,
     "The number of other commands executed from this client’s connections."},
    {"rollback_transactions_total", counter,
     "The number of ROLLBACK commands issued by this client’s connections."},
    {"rows_deleted_total", counter, "The number of rows deleted by this client’s connections."},
    {"rows_inserted_total", counter, "The number of rows inserted by this client’s connections."},
    {"rows_read_total", counter, "The number of rows read by this client’s connections."},
    {"rows_sent_total", counter, "The number of rows sent by this client’s connections."},
    {"rows_updated_total", counter, "The number of rows updated by this client’s connections."},
    {"select_commands_total", counter,
     "The number of SELECT commands executed from this client’s connections."},
    {"total_connections", counter, "The number of connections created for this client."},
    {"total_ssl_connections_total", counter,
     "The number of times this client’s connections connected using SSL to the server."},
    {"update_commands_total", counter,
     "The number of UPDATE commands executed from this client’s connections."},
});

constexpr auto of_users = std::to_array<ColumnMetric>({
    {"access_denied_total", counter,
     "The number of times this user’s connections issued commands that were denied."},
    {"binlog_bytes_written_total", counter,
     "The number of bytes written to the binary log from this user’s connections."},
    {"busy_seconds_total", counter,
     "The cumulative number of seconds there was activity on connections from this user."},
    {"bytes_received_total", counter, "The number of bytes received from this user’s connections."},
    {"bytes_sent_total", counter, "The number of bytes sent to this user’s connections."},
    {"commit_transactions_total", counter,
     "The number of COMMIT commands issued by this user’s connections."},
    {"concurrent_connections", gauge, "The number of concurrent connections for this user."},
    {"connected_time_seconds_total", counter,
     "The cumulative number of seconds elapsed while there were connections from this user."},
    {"cpu_time_seconds_total", counter,
     "The cumulative CPU time elapsed, in seconds, while servicing this user's connections."},
    {"denied_connections_total", counter, "The number of connections denied to this user."},
    {"empty_queries_total", counter,
     "The number of times this user’s connections sent empty queries to the server."},
    {"lost_connections_total", counter,
     "The number of this user’s connections that were terminated uncleanly."},
    {"max_statement_time_exceeded", untyped,
     "Unsupported metric from column MAX_STATEMENT_TIME_EXCEEDED"},
    {"other_commands_total", counter,
     "The number of other commands executed from this user’s connections."},
    {"rollback_transactions_total", counter,
     "The number of ROLLBACK commands issued by this user’s connections."},
    {"rows_deleted_total", counter, "The number of rows deleted by this user's connections."},
    {"rows_inserted_total", counter, "The number of rows inserted by this user's connections."},
    {"rows_read_total", counter, "The number of rows read by this user's connections."},
    {"rows_sent_total", counter, "The number of rows sent by this user's connections."},
    {"rows_updated_total", counter, "The number of rows updated by this user’s connections."},
    {"select_commands_total", counter,
     "The number of SELECT commands executed from this user’s connections."},
    {"total_connections", counter, "The number of connections created for this user."},
    {"total_ssl_connections_total", counter,
     "The number of times this user’s connections connected using SSL to the server."},
    {"update_commands_total", counter,
     "The number of UPDATE commands executed from this user’s connections."},
});

}  // namespace

std::span<const ColumnMetric> client_statistics() { return of_clients; }
std::span<const ColumnMetric> user_statistics() { return of_users; }

}  // namespace alloy::mysql
